// With `auth.sign_in`, the node that answers a deletion removes the drawing from its owner's list of boards.
#pragma once

#include <algorithm>

#include "node/service.h"
#include "services/tokens/held_answers.h"
#include "services/tokens/list_cleaner.h"

namespace inkmesh::node {

class ListService : public Service {
 public:
  explicit ListService(Host& host);

  bool take_effect(Effect& effect) override;
  MonotonicMs next_ms() const override {
    return std::min(cleaner_.due_ms().value_or(kNoDeadline), answers_.due_ms().value_or(kNoDeadline));
  }
  void run() override;
  void end_turn() override;

 private:
  void send(const SendDeleted& answer);

  Host& host_;
  ListCleaner cleaner_;
  HeldAnswers answers_;
};

}  // namespace inkmesh::node
