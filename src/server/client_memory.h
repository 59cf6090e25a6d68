// The memory that clients make the server hold: unfinished messages, bodies of requests, and answers from the request to their last
// byte. It is a part of the headroom, which is what limits.memory has left.
//
// There are three lanes, so that large transfers block neither small ones nor WebSockets. A lane may hold half of the headroom that the
// other lanes leave. Within a lane, an address may hold as much as it leaves free: at most half, or a third if another one does the same
// (dynamic thresholds: Choudhury and Hahne, 1998).
//
// A request that does not fit waits. The address that holds the least is served first, equal ones take turns, and each one's requests keep
// their order. If all holders of a lane wait, the first one gets what it needs, however much that is. So a waiter must ask for all that it
// needs to finish.
//
// Any thread may call.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <unordered_map>
#include <utility>

#include "base/mutex.h"

namespace inkmesh::server {

class ClientMemory {
 public:
  enum class Lane : std::uint8_t { messages, small, large };

  /// What somebody holds, or wants to hold.
  struct Claim {
    std::uint64_t share = 0;  ///< see share_of()
    Lane lane = Lane::small;
    std::size_t bytes = 0;
    /// The holder needs more to finish. Such claims only fit into a quarter of a lane, so that halted uploads cannot fill it.
    bool is_partial = false;
  };

  /// Who waits for memory that a holder could free.
  enum class Rival : std::uint8_t { none, same_address, poorer_address };

  /// One holder's part. One thread at a time may call it, and it must be released before the ClientMemory ends.
  class Hold {
   public:
    explicit Hold(ClientMemory& memory) : memory_(memory) {}
    ~Hold() {
      release();
    }
    Hold(const Hold&) = delete;
    Hold& operator=(const Hold&) = delete;

    /// Holds `claim` in place of the present one. False: it does not fit, or others wait ahead, and nothing has changed. A smaller claim
    /// always fits. Not while it waits().
    bool resize(const Claim& claim);
    /// Keeps its bytes, and waits for `claim`. `on_granted` must only post a handler: it runs on any thread, under the lock.
    void await(const Claim& claim, std::function<void()> on_granted);
    /// Also ends a wait.
    void release();

    bool waits() const;
    std::size_t bytes() const;
    Rival rival() const;

   private:
    friend class ClientMemory;

    ClientMemory& memory_;
    // Under the memory's lock.
    Claim claim_;
    std::uint64_t turn_ = 0;  // 0: it does not wait
    bool is_used_ = false;    // only for its own thread, which it spares the lock
  };

  /// The body of a long answer. Clients that get the same bytes at the same time share one.
  struct Body {
    explicit Body(ClientMemory& memory) : hold(memory) {}
    std::string bytes;
    Hold hold;
  };

  /// For an HTTP request or answer that takes so many bytes in all.
  static Lane lane_for(std::size_t bytes);

  /// See Server::set_free_memory().
  void set_headroom(std::uint64_t bytes);
  /// False if so much would not fit even without all other holders.
  bool could_fit(std::size_t bytes) const;

  /// Returns the Body that has these bytes. A new one takes them, and takes the place of `reserved`. Null: they do not fit, and nothing
  /// has changed.
  std::shared_ptr<const Body> share_body(std::string& bytes, std::uint64_t share, Hold& reserved);

 private:
  struct Waiter {
    Hold* hold;
    std::size_t bytes;
    std::function<void()> on_granted;
  };
  struct Sum {
    std::uint64_t held = 0;
    std::uint64_t active = 0;  ///< of holders that do not wait, and so will free it
  };
  /// One address in one lane.
  struct Account : Sum {
    std::map<std::uint64_t, Waiter> waiters;  ///< by turn
    std::uint64_t turn = 0;                   ///< when it began to wait, or was served last
  };
  struct Ledger : Sum {
    std::unordered_map<std::uint64_t, Account> accounts;  ///< by share
    /// The accounts with waiters, by their active bytes and their turn.
    std::map<std::pair<std::uint64_t, std::uint64_t>, Account*> queue;
  };

  Ledger& ledger_of(Lane lane) REQUIRES(mutex_) {
    return ledgers_[static_cast<std::size_t>(lane)];
  }
  std::uint64_t held_bytes() const REQUIRES(mutex_);
  /// Calls `change(Account&)`, and keeps the sums and the order of the queue.
  template <typename Change>
  void update(const Claim& of, Change&& change) REQUIRES(mutex_);
  /// Ends the wait of `hold`, if it waits.
  void assign(Hold& hold, const Claim& claim) REQUIRES(mutex_);
  bool fits(const Hold& hold, const Claim& claim) REQUIRES(mutex_);
  bool resize(Hold& hold, const Claim& claim) REQUIRES(mutex_);
  void serve_waiters() REQUIRES(mutex_);
  std::shared_ptr<const Body> find_body(const std::string& bytes);

  mutable Mutex mutex_;
  std::uint64_t headroom_ GUARDED_BY(mutex_) = UINT64_MAX / 4;
  std::array<Ledger, 3> ledgers_ GUARDED_BY(mutex_);
  std::uint64_t last_turn_ GUARDED_BY(mutex_) = 0;
  /// By size. Expired ones stay until the next body comes.
  std::multimap<std::size_t, std::weak_ptr<const Body>> bodies_ GUARDED_BY(mutex_);
};

}  // namespace inkmesh::server
