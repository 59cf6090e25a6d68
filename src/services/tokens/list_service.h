// With `auth.sign_in`, the node that answers a deletion removes the drawing from its owner's list of boards. A daily sweep
// finds the titles that were left.
#pragma once

#include <algorithm>
#include <vector>

#include "node/service.h"
#include "server/fair_thread.h"
#include "services/tokens/held_answers.h"
#include "services/tokens/list_cleaner.h"

namespace inkmesh::node {

class ListService : public Service {
 public:
  explicit ListService(Host& host);

  bool take_request(server::ServiceRequest& request) override;
  bool take_effect(Effect& effect) override;
  MonotonicMs next_ms() const override {
    return std::min({cleaner_.due_ms().value_or(kNoDeadline), answers_.due_ms().value_or(kNoDeadline), sweep_ms_});
  }
  void run() override;
  void end_turn() override;

 private:
  bool has_lists() const;
  void clean(const Channel& deleted);
  void sweep();
  void send(const SendDeleted& answer);

  Host& host_;
  ListCleaner cleaner_;
  HeldAnswers answers_;
  MonotonicMs sweep_ms_;            ///< when the sweep takes its next step. kNoDeadline: a step is running
  std::vector<HashRange> unswept_;  ///< empty: no sweep has begun
  server::FairThread thread_{"lists", 5};
};

}  // namespace inkmesh::node
