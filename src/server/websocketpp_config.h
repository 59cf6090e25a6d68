// How websocketpp's processor of RFC 6455 is set up: our own messages, and compression that it only lets pass. Nothing else of the library
// is used for connections.
#pragma once

#include <algorithm>
#include <cstdint>
#include <cstring>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include <websocketpp/extensions/permessage_deflate/disabled.hpp>
#include <websocketpp/http/request.hpp>
#include <websocketpp/http/response.hpp>
#include <websocketpp/processors/hybi13.hpp>
#include <websocketpp/random/none.hpp>

#include "base/websocket_frame.h"
#include "inkmesh/types.h"

namespace inkmesh::server {

/// A message from a client, or a control frame that websocketpp makes.
class Message {
 public:
  using ptr = std::shared_ptr<Message>;
  using opcode = websocketpp::frame::opcode::value;

  Message() = default;
  Message(opcode op, std::size_t size) : opcode_(op) {
    // A header can announce 96 KiB and send nothing, so the size is not trusted.
    payload_.reserve(std::min<std::size_t>(size, 2048));
  }

  void set_prepared(bool /*value*/) {}
  /// For websocketpp, which would unpack the payload of such a message. WebSocketSession does that.
  bool get_compressed() const {
    return false;
  }
  void set_compressed(bool value) {
    compressed_ = value;
  }
  bool is_compressed() const {
    return compressed_;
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
  bool compressed_ = false;
  bool truncated_ = false;
};

/// Makes messages. Nothing is kept for reuse.
struct MessageSource {
  using ptr = const MessageSource*;

  static Message::ptr get_message(Message::opcode op, std::size_t size) {
    return std::make_shared<Message>(op, size);
  }
};

/// permessage-deflate, as far as websocketpp knows it: whether frames may have the bit that marks compressed messages.
class CompressedBit : public websocketpp::extensions::permessage_deflate::disabled<CompressedBit> {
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

struct ServerConfig {
  using request_type = websocketpp::http::parser::request;
  using response_type = websocketpp::http::parser::response;
  using message_type = Message;
  using con_msg_manager_type = MessageSource;
  using permessage_deflate_type = CompressedBit;
  /// Only clients need random numbers, for their masks.
  using rng_type = websocketpp::random::none::int_generator<std::uint32_t>;

  static const bool enable_extensions = false;  ///< accept_deflate() negotiates
  static const size_t max_message_size = kFrameBytesMax;
};

using Processor = websocketpp::processor::hybi13<ServerConfig>;

inline Processor make_processor() {
  static const MessageSource messages;
  static ServerConfig::rng_type no_random_numbers;
  return Processor(false, true, &messages, no_random_numbers);
}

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
