// An event stream or a long poll: the answer to GET /channels/{channel}/events.
//
//   subscribed ---- the first event ----> open ---- close() ----> the last chunk
//       |
//       +---- the core refuses: an ordinary HTTP error
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string_view>

#include "server/client_session.h"
#include "server/long_poll.h"

namespace inkmesh::server {

class EventSession final : public ClientSession {
 public:
  /// Takes the connection over from its HttpSession, which must wait for the node. See Server::follow().
  static void follow(Connection& connection, FollowEvents&& request);

  EventSession(Connection& connection, const FollowEvents& request);
  ~EventSession() override;

  bool deliver(const Outgoing& events, bool crowd) override;
  void flush() override;
  void stop_if_read() override;

  void on_input(char* data, std::size_t size) override;
  void check_deadlines(MonotonicMs now_ms) override;
  void answer(HttpResponse&& response) override;
  void on_end() override;

 private:
  void send_message(std::string_view message) override;
  void send_close(const Close& close) override;
  void refuse(const char* reason) override;

  void open_stream();
  void await_hangup();
  void send_chunks(const SharedBytes& chunks, std::size_t events = 0, std::size_t credit_bytes = 0, bool crowd = false);
  void end_poll_if_due(MonotonicMs now_ms);
  void end_events();
  HttpSession& leave();

  bool is_chunked_ = true;    // false for HTTP/1.0
  bool is_complete_ = false;  // the last chunk is on its way, and no request follows
  std::optional<LongPoll> poll_;
  std::unique_ptr<HttpSession> http_;  // gets the connection back. Null: the stream ends with the connection
  MonotonicMs commented_ms_ = 0;       // when the last comment was due
  MonotonicMs unstalled_ms_ = 0;       // when a check last found no stalled write
};

}  // namespace inkmesh::server
