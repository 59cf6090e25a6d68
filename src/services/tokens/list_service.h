// With `auth.sign_in`, the node that answers a deletion removes the drawing from its owner's list of boards.
#pragma once

#include "node/service.h"
#include "services/tokens/list_cleaner.h"

namespace inkmesh::node {

class ListService : public Service {
 public:
  explicit ListService(Host& host);

  bool take_effect(Effect& effect) override;
  MonotonicMs next_ms() const override {
    return cleaner_.due_ms().value_or(kNoDeadline);
  }
  void run() override;

 private:
  Host& host_;
  ListCleaner cleaner_;
};

}  // namespace inkmesh::node
