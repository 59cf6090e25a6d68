// The requests that wait for somebody to show their code. A wrong code keeps its place for the whole wait, even if its client has left.
// That limits the rate of guesses, and docs/reference/http_access.md calculates with these constants.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "inkmesh/types.h"

namespace inkmesh::node {

/// A request for POST /codes/open.
struct CodeWanted {
  ConnId conn = 0;
  std::uint64_t share = 0;  ///< see ConnOpened
  std::string code;
};

class CodeWaiters {
 public:
  /// Pages repeat their code every second.
  static constexpr MonotonicMs kWaitMs = 3'000;
  static constexpr std::size_t kWaitingMax = 600;
  static constexpr std::size_t kWaitingOfShareMax = 50;

  /// False: too many are waiting.
  bool add(CodeWanted&& wanted, MonotonicMs now_ms);
  /// Removes those that wait for this code, and returns them.
  std::vector<ConnId> take_waiting_for(std::string_view code);
  /// The same for those whose time is up.
  std::vector<ConnId> take_expired(MonotonicMs now_ms);
  /// When take_expired() has the next one. Nothing: nobody waits.
  std::optional<MonotonicMs> next_ms() const;

 private:
  struct Waiter {
    CodeWanted wanted;
    MonotonicMs until_ms = 0;
  };

  std::deque<Waiter> waiters_;  ///< by `until_ms`
};

}  // namespace inkmesh::node
