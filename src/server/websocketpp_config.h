// How websocketpp is set up: one thread, no locks, a small read buffer, no logging, and our own transport, messages,
// connections and compression.
#pragma once

#include <algorithm>
#include <cstdint>
#include <cstring>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include <websocketpp/concurrency/none.hpp>
#include <websocketpp/config/core.hpp>
#include <websocketpp/frame.hpp>
#include <websocketpp/logger/stub.hpp>
#include <websocketpp/server.hpp>

#include "base/clock.h"
#include "base/websocket_frame.h"
#include "inkmesh/types.h"
#include "server/connection.h"
#include "server/deflate.h"
#include "server/http.h"
#include "server/http_reader.h"
#include "server/limits.h"

namespace inkmesh::server {

/// A message from a client, or a control frame that websocketpp sends.
class Message {
 public:
  using ptr = std::shared_ptr<Message>;
  using opcode = websocketpp::frame::opcode::value;

  Message() = default;
  Message(opcode op, std::size_t size) : opcode_(op) {
    // A header can announce 96 KiB and send nothing, so the size is not trusted.
    payload_.reserve(std::min<std::size_t>(size, 2048));
  }

  bool get_prepared() const {
    return prepared_;
  }
  void set_prepared(bool value) {
    prepared_ = value;
  }
  /// For websocketpp, which would unpack the payload of such a message. Connection does that.
  bool get_compressed() const {
    return false;
  }
  void set_compressed(bool value) {
    compressed_ = value;
  }
  bool is_compressed() const {
    return compressed_;
  }
  bool get_terminal() const {
    return terminal_;
  }
  void set_terminal(bool value) {
    terminal_ = value;
  }
  bool get_fin() const {
    return true;
  }
  /// For websocketpp, which would take compressed text for broken UTF-8.
  opcode get_opcode() const {
    return compressed_ ? opcode::binary : opcode_;
  }
  bool is_binary() const {
    return opcode_ == opcode::binary;
  }
  void set_opcode(opcode op) {
    opcode_ = op;
  }
  const std::string& get_header() const {
    return header_;
  }
  void set_header(const std::string& header) {
    header_ = header;
  }
  const std::string& get_payload() const {
    return payload_;
  }
  std::string& get_raw_payload() {
    return payload_;
  }
  void set_payload(const std::string& payload) {
    payload_ = payload;
  }
  void append_payload(const std::string& payload) {
    payload_ += payload;
  }
  void append_payload(const void* payload, std::size_t size) {
    payload_.append(static_cast<const char*>(payload), size);
  }

  /// Drops what has arrived behind the first `bytes`. Returns true the first time that there are so many.
  bool truncate(std::size_t bytes) {
    if (payload_.size() < bytes) return false;
    payload_.resize(bytes);
    if (std::exchange(truncated_, true)) return false;
    payload_.shrink_to_fit();
    return true;
  }
  bool is_truncated() const {
    return truncated_;
  }

 private:
  std::string header_;
  std::string payload_;
  opcode opcode_ = websocketpp::frame::opcode::text;
  bool prepared_ = false;
  bool terminal_ = false;
  bool compressed_ = false;
  bool truncated_ = false;
};

/// Makes the messages of one connection. Nothing is kept for reuse.
class MessageSource {
 public:
  using ptr = std::shared_ptr<MessageSource>;

  Message::ptr get_message() {
    return std::make_shared<Message>();
  }
  /// With the opcode `continuation`, which websocketpp never asks for: the message that is arriving, or null. websocketpp has no other
  /// access to it.
  Message::ptr get_message(Message::opcode op, std::size_t size) {
    if (op == Message::opcode::continuation) return arriving_.lock();
    auto message = std::make_shared<Message>(op, size);
    if (op == Message::opcode::binary) arriving_ = message;
    return message;
  }

 private:
  std::weak_ptr<Message> arriving_;  // only binary messages are skipped
};

/// websocketpp requires this type and never uses it.
class EndpointMessageSource {};

}  // namespace inkmesh::server

namespace websocketpp::processor {

/// Only RFC 6455. websocketpp has no setting that turns off the drafts before it.
template <>
inline int get_websocket_version<inkmesh::server::HttpReader::Request>(inkmesh::server::HttpReader::Request& request) {
  return request.get_header("Sec-WebSocket-Version") == "13" ? 13 : -1;
}

/// The node ignores the host name, so a malformed one is no error.
template <>
inline uri_ptr get_uri_from_host<inkmesh::server::HttpReader::Request>(inkmesh::server::HttpReader::Request& request,
                                                                       std::string scheme) {
  return lib::make_shared<uri>(scheme, "localhost", request.get_uri());
}

}  // namespace websocketpp::processor

namespace inkmesh::server {

/// The answer to a WebSocket handshake. Unless it is accepted, the connection closes.
class ServerResponse : public websocketpp::http::parser::response {
 public:
  using ptr = std::shared_ptr<ServerResponse>;

  std::string raw() const {
    const int status = get_status_code();
    if (status == 101) {
      std::string out = "HTTP/1.1 101 Switching Protocols\r\nDate: " + http_date(wall_s()) + "\r\n";
      for (const auto& [name, value] : get_headers())
        out.append(name).append(": ").append(value).append("\r\n");
      out += "\r\n";
      out.shrink_to_fit();  // websocketpp keeps it with the connection
      return out;
    }
    // websocketpp refuses some handshakes by itself, without a reason.
    const std::string unnamed = status == 400 ? "this is no WebSocket handshake of version 13" : reason_of(status);
    HttpResponse refusal = http_error(status, get_body().empty() ? unnamed : get_body());
    if (status == 400) refusal.headers.emplace_back("Sec-WebSocket-Version", "13");
    return head_of(refusal, false) + refusal.body;
  }
};

/// websocketpp's endpoint side of the transport policy. Shard accepts connections itself.
class TransportEndpoint {
 public:
  using transport_con_type = Connection;
  using transport_con_ptr = std::shared_ptr<Connection>;

  bool is_secure() const {
    return false;
  }

 protected:
  template <typename Logger>
  void init_logging(const Logger&, const Logger&) {}
  websocketpp::lib::error_code init(const transport_con_ptr&) {
    return {};
  }
};

/// permessage-deflate, as far as websocketpp knows it: whether frames may have the bit that marks compressed messages.
class CompressedBit : public websocketpp::extensions::permessage_deflate::disabled<
                          websocketpp::config::core::permessage_deflate_config> {
 public:
  void allow() {
    allowed_ = true;
  }
  bool is_enabled() const {
    return allowed_;
  }

 private:
  bool allowed_ = false;
};

struct ServerConfig : websocketpp::config::core {
  using type = ServerConfig;
  using permessage_deflate_type = CompressedBit;
  using concurrency_type = websocketpp::concurrency::none;
  using response_type = ServerResponse;
  using message_type = Message;
  using con_msg_manager_type = MessageSource;
  using endpoint_msg_manager_type = EndpointMessageSource;
  using elog_type = websocketpp::log::stub;
  using alog_type = websocketpp::log::stub;
  using transport_type = TransportEndpoint;

  static const bool enable_multithreading = false;
  static const long timeout_open_handshake = kHandshakeMs;
  static const long timeout_close_handshake = kCloseHandshakeMs;
  static const websocketpp::log::level elog_level = websocketpp::log::elevel::none;
  static const websocketpp::log::level alog_level = websocketpp::log::alevel::none;
  static const size_t connection_read_buffer_size = kReadBytes;
  static const size_t max_message_size = kFrameBytesMax;
};

using WsServer = websocketpp::server<ServerConfig>;

/// Looks at eight bytes at a time.
inline bool is_ascii(std::string_view text) {
  std::uint64_t bits = 0;
  std::size_t at = 0;
  for (std::uint64_t word = 0; at + sizeof word <= text.size(); at += sizeof word) {
    std::memcpy(&word, text.data() + at, sizeof word);
    bits |= word;
  }
  for (; at < text.size(); ++at)
    bits |= static_cast<unsigned char>(text[at]);
  return (bits & 0x8080'8080'8080'8080U) == 0;
}

}  // namespace inkmesh::server

namespace websocketpp::processor {

/// websocketpp would refuse a handshake whose offers it cannot read.
template <>
inline hybi13<inkmesh::server::ServerConfig>::err_str_pair hybi13<inkmesh::server::ServerConfig>::negotiate_extensions(
    const request_type& request) {
  std::string answer =
      inkmesh::server::accept_deflate(request.get_header("Sec-WebSocket-Extensions"), request.get_header("User-Agent"));
  if (!answer.empty()) m_permessage_deflate.allow();
  return {lib::error_code(), std::move(answer)};
}

/// websocketpp would unmask and check one byte at a time. It unpacks nothing, see Message::get_compressed().
template <>
inline size_t hybi13<inkmesh::server::ServerConfig>::process_payload_bytes(uint8_t* buf, size_t len,
                                                                           lib::error_code& ec) {
  char* const bytes = reinterpret_cast<char*>(buf);
  msg_metadata& current = *m_current_msg;
  if (frame::get_masked(m_basic_header)) {
    frame::uint32_converter key;
    key.i = static_cast<std::uint32_t>(current.prepared_key);
    inkmesh::websocket::apply_mask(bytes, len, reinterpret_cast<const char*>(key.c));
    current.prepared_key = frame::circshift_prepared_key(current.prepared_key, len % sizeof key.c);
  }
  current.msg_ptr->append_payload(bytes, len);
  if (current.msg_ptr->get_opcode() == frame::opcode::text) {
    const bool is_plain = current.validator.complete() && inkmesh::server::is_ascii({bytes, len});
    if (!is_plain && !current.validator.decode(bytes, bytes + len)) {
      ec = make_error_code(error::invalid_utf8);
      return 0;
    }
  }
  m_bytes_needed -= len;
  return len;
}

}  // namespace websocketpp::processor
