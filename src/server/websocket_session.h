// An open WebSocket: the client's messages with their rates and limits, pings, and the closing handshake.
//
// FrameWalk sees each byte first, and decides how many FrameReader gets.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

#include "base/token_bucket.h"
#include "server/client_session.h"
#include "server/frame_reader.h"
#include "server/frame_walk.h"
#include "server/http_reader.h"

namespace inkmesh::server {

class WebSocketSession final : public ClientSession {
 public:
  /// Answers a handshake that nothing refuses, and takes the connection over from its HttpSession. `handshake` has that request.
  static void accept(Connection& connection, ClientProtocol& protocol, const HttpReader& handshake);

  WebSocketSession(Connection& connection, ClientProtocol& protocol, bool compressed);

  bool deliver(const Outgoing& one, bool crowd) override;
  void flush() override;
  void pause(bool paused) override;
  void close(std::uint16_t code, std::string reason) override;
  void stop_if_read() override;

  void on_input(char* data, std::size_t size) override;
  void check_deadlines(MonotonicMs now_ms) override;
  void on_end() override;

 private:
  /// Until it is due the connection works as usual, because its other rooms have done nothing wrong.
  struct PlannedClose {
    MonotonicMs due_ms;
    Close close;
  };

  void send_message(std::string_view message) override;
  void send_close(const Close& close) override;
  void update_reading() override;

  void begin(const HttpReader::Request& request);
  void read_frames(char* data, std::size_t size, const FrameLimits& limits);
  void refuse_input(FrameWalk::Verdict verdict);
  void on_frame(const Message& message);
  void on_message(const Message& message);
  void unpack(std::string_view payload);
  void skip_long_message();
  Reply refuse_long_message(std::string_view start);
  void handle(std::string_view message);
  void act_on(Reply&& reply);
  void count_mistakes(std::uint32_t mistakes);
  void slow_down(std::uint32_t pause_ms);
  void on_ping(const std::string& payload);

  void discount_stall();
  MonotonicMs check_activity(MonotonicMs now_ms);

  void hold_close_frame();
  void release_close_frame();
  void on_close_frame(const std::string& payload);
  void close_for_abuse(const char* reason);
  void close_at_once(std::uint16_t code, std::string_view reason);
  void send_close_frame(const CloseFrame& close, MonotonicMs wait_ms = kCloseHandshakeMs);
  bool has_close_frame() const {
    return answer_due_ms_ != 0;
  }

  const bool reads_compressed_;          // the client does (permessage-deflate)
  bool over_rate_ = false;               // not read until its message rate allows, and `read_again_ms_` has come
  bool held_up_ = false;                 // not read until the node has finished what it sent
  bool ends_with_close_frame_ = false;   // the answer to the server's close frame is not awaited
  bool is_leaving_ = false;              // the client has begun the closing handshake
  SharedBytes control_frame_;            // waits for a stalled write: the last pong, or the close frame
  MonotonicMs close_held_until_ms_ = 0;  // see hold_close_frame(); 0: none is held
  MonotonicMs answer_due_ms_ = 0;        // of the server's close frame; 0: it has made none
  MonotonicMs pinged_ms_ = 0;            // when the server last sent a ping
  MonotonicMs read_again_ms_ = 0;
  MonotonicMs unattended_ms_ = 0;  // when the node last kept the client's bytes waiting
  std::unique_ptr<PlannedClose> planned_close_;
  TokenBucket pings_;
  FrameWalk walk_;
  FrameReader reader_;
};

}  // namespace inkmesh::server
