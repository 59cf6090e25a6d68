// What one HTTP request holds of the ClientMemory, from its head to the last byte of its answer, and whether it moves those bytes fast
// enough to keep them while others wait.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <utility>

#include "inkmesh/types.h"
#include "server/client_memory.h"
#include "server/http_messages.h"

namespace inkmesh::server {

class RequestMemory {
 public:
  explicit RequestMemory(ClientMemory& memory) : memory_(memory), hold_(memory) {}

  /// Holds `bytes` in place of the present ones, for a request that will take `bytes_max`. False: they do not fit now.
  bool hold(std::uint64_t share, std::size_t bytes, std::size_t bytes_max);
  /// Holds the body of an answer in place of the present bytes. A long one moves to `shared_body`. False: it does not fit now.
  bool hold_answer(std::uint64_t share, HttpResponse& response);
  /// See ClientMemory::Hold::await().
  void await(std::uint64_t share, std::size_t bytes, std::function<void()> on_granted) {
    hold_.await({share, ClientMemory::lane_for(bytes), bytes}, std::move(on_granted));
  }
  bool waits() const {
    return hold_.waits();
  }
  void release();
  bool is_empty() const {
    return body_ == nullptr && hold_.bytes() == 0;
  }

  /// The client has moved so many bytes of a body, in either direction, by this time.
  struct Progress {
    std::size_t bytes = 0;
    MonotonicMs at_ms = 0;
  };
  /// is_in_the_way() measures from here.
  void begin_transfer(const Progress& progress) {
    measured_ = progress;
  }
  /// Time in which the node did not read.
  void discount(MonotonicMs stalled_ms) {
    measured_.at_ms += stalled_ms;
  }
  /// True if others wait for this memory, and the client is too slow to keep it.
  bool is_in_the_way(const Progress& progress, bool is_upload);

 private:
  ClientMemory& memory_;
  ClientMemory::Hold hold_;
  std::shared_ptr<const ClientMemory::Body> body_;  // in place of `hold_`
  Progress measured_;
};

}  // namespace inkmesh::server
