// Runs the long computations of one document on another thread, one at a time.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <utility>

#include "services/documents/document_context.h"

namespace inkmesh::node {

class DocumentWorker {
 public:
  /// `on_idle` is called after the result of each job.
  DocumentWorker(DocumentContext& context, std::function<void()> on_idle)
      : context_(context), state_(std::make_shared<State>(State{false, std::move(on_idle)})) {}

  bool is_busy() const {
    return state_->is_busy;
  }

  /// Runs `work()`, which must use nothing but what it owns, and then its result: at once, or for many `bytes` as a DocumentJob. The
  /// result is dropped if the document has been closed by then. `share`: see ConnOpened. Not while is_busy().
  void run(std::uint64_t share, std::size_t bytes, std::function<DocumentResult()> work) {
    if (bytes <= context_.sizes.read_here_bytes) {
      context_.served_bytes += bytes;
      return work()();
    }
    state_->is_busy = true;
    context_.output.jobs.push_back({share, [weak = std::weak_ptr(state_), work = std::move(work)] {
                                      return [weak, result = work()] {
                                        const auto state = weak.lock();
                                        if (state == nullptr) return;
                                        state->is_busy = false;
                                        result();
                                        state->on_idle();
                                      };
                                    }});
  }

 private:
  struct State {
    bool is_busy;
    std::function<void()> on_idle;
  };

  DocumentContext& context_;
  const std::shared_ptr<State> state_;
};

}  // namespace inkmesh::node
