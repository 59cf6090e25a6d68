// The queues of the main loop: one for events of clients, HTTP requests and the order to stop, and one for the store's
// answers. Any thread may add to them. Only the loop takes from them.
#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <variant>
#include <vector>

#include "access/node_key.h"
#include "inkmesh/config.h"
#include "inkmesh/event.h"
#include "node/mailbox.h"
#include "node/status/snapshot.h"
#include "server/server.h"

namespace inkmesh::node {

/// Asks the loop to end, after unfinished commits and acknowledgements.
struct StopLoop {};

/// The settings that a running node takes from changed files.
struct NewSettings {
  ClusterConfig config;  ///< all that is in use from now on
  server::ServerPolicy server;
  std::uint64_t memory_max_bytes = 0;
  std::shared_ptr<const access::NodeKey> key;  ///< null: it stays, or links are not encrypted
};

using Mail = std::variant<Event, std::vector<SendCredit>, server::HttpRequest, server::AnswerDemand,
                          server::ServiceRequest, NewSettings, ReloadState, StopLoop>;

class Inbox {
 public:
  /// `loop`: the io_context that the loop runs. New items wake it. It must outlive the inbox.
  explicit Inbox(asio::io_context& loop) : mail_(loop, {65'536, std::size_t{64} << 20}), answers_(loop, {0}) {}

  /// The functions that a Server calls. The inbox must outlive the server. `woken`: yes if the server has its own
  /// threads. Requests are refused when too many wait. Events about connections are always accepted, because the server
  /// limits the number of connections.
  server::ServerSink sink(Woken woken);

  /// Adds an answer of the store. It is never refused, because the core limits its requests to the store.
  void answer(Event&& event, Woken woken = Woken::yes) {
    answers_.push(std::move(event), woken);
  }
  /// Adds an item that must not be refused.
  void put(Mail&& mail) {
    mail_.push(std::move(mail));
  }

  /// While paused, the server's threads take no requests from clients.
  void set_paused(bool paused) {
    paused_.store(paused, std::memory_order_relaxed);
  }

  /// The loop calls it with each turn. See ServerSink::alive.
  void note_turn(MonotonicMs now_ms) {
    turned_ms_.store(now_ms, std::memory_order_relaxed);
  }

  /// Moves all waiting items into an empty list. Only the loop calls these.
  void take_answers(std::vector<Event>& answers) {
    answers_.take(answers);
  }
  void take_mail(std::vector<Mail>& mail) {
    mail_.take(mail);
  }

  std::uint64_t waiting() const {
    return mail_.size() + answers_.size();
  }
  std::uint64_t refused() const {
    return refused_.load(std::memory_order_relaxed);
  }

 private:
  bool try_put(Mail&& mail, std::size_t bytes, Woken woken);

  Mailbox<Mail> mail_;
  Mailbox<Event> answers_;
  std::atomic<std::uint64_t> refused_{0};
  std::atomic<bool> paused_{false};
  std::atomic<MonotonicMs> turned_ms_{0};  ///< 0: the loop has not begun
};

}  // namespace inkmesh::node
