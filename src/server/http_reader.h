// Reads the HTTP requests of a connection from its bytes, one after the other. No sockets. websocketpp parses only their first lines.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include <websocketpp/http/request.hpp>

#include "inkmesh/config.h"
#include "server/chunked_body.h"
#include "server/refusal_texts.h"
#include "server/routes.h"

namespace inkmesh::server {

class HttpReader {
 public:
  using Request = websocketpp::http::parser::request;

  enum class State : std::uint8_t {
    head,      ///< the request line or headers are missing
    body,      ///< a part of the body is missing
    complete,  ///< bytes that follow wait for next()
    refused,   ///< the request is not valid. Its end is unknown, so the connection must close
  };

  /// For the requests whose head is not complete yet. `routes` must outlive the reader. `document_bytes_max`: limits.document_message.
  void set_limits(const Routes& routes, std::size_t document_bytes_max) {
    routes_ = &routes;
    document_bytes_max_ = document_bytes_max;
  }

  State read(std::string_view bytes);
  /// Drops the request and reads the one behind it.
  State next();

  State state() const {
    return state_;
  }
  /// True while no byte of a request has arrived.
  bool idle() const {
    return head_.empty();
  }
  /// The bytes that are here of the query of a channel's URL, and of the value of Last-Event-ID. Each may hold a long cursor, so it has a
  /// limit of its own.
  std::size_t cursor_bytes() const {
    return query_.size() + event_id_.size();
  }
  /// From State::body on: the request line and the headers as they arrived.
  std::string_view head() const {
    return head_;
  }
  /// From State::body on.
  const Request& request() const {
    return request_;
  }
  /// kNoRoute until a valid head is complete.
  const Route& route() const {
    return *route_;
  }
  /// The missing bytes of the body, also of one that is refused for its length or its form. An estimate for a chunked body.
  std::size_t body_left() const {
    return body_left_;
  }
  /// The bytes of the body that are here.
  std::size_t body_bytes() const {
    return body_.size();
  }
  /// From State::body on: the most that the whole body can have.
  std::size_t body_bytes_max() const {
    return chunks_ && state_ == State::body ? body_limit().bytes : body_.size() + body_left_;
  }
  std::string take_body() {
    return std::move(body_);
  }
  /// State::complete: all bytes behind the head, for another reader.
  std::string bytes_after_head() const {
    return body_ + rest_;
  }

  /// State::refused: the HTTP status, and the reason for developers.
  int status() const {
    return status_;
  }
  const std::string& reason() const {
    return reason_;
  }
  /// State::refused: both as the node's answer.
  HttpResponse refusal() const;

 private:
  /// A part of `head_`.
  struct Span {
    std::size_t begin = 0;  ///< 0: the head has none so far
    std::size_t end = 0;

    std::size_t size() const {
      return end - begin;
    }
  };

  void find_query();
  void find_event_id(std::size_t new_from, std::size_t head_size);
  State parse_head();
  void parse_line(std::string line);
  State begin_body(bool has_length, bool has_coding);
  void read_chunks(std::string_view& bytes);
  State refuse_long_body();
  SizeLimit body_limit() const;
  State refuse(int status, std::string reason);

  const Routes* routes_ = nullptr;
  const Route* route_ = &kNoRoute;
  std::size_t document_bytes_max_ = LimitSettings().document_message_bytes;
  State state_ = State::head;
  std::string head_;
  Span query_;
  Span event_id_;
  Request request_;
  std::size_t body_left_ = 0;
  std::optional<ChunkedBody> chunks_;
  std::string body_;
  std::string rest_;
  int status_ = 0;
  std::string reason_;
};

/// True if the client may send another request on the connection (RFC 9112, section 9.3).
bool keeps_connection(const HttpReader::Request& request);

/// True if the client sends the body only when it is told to, or after a while (RFC 9110, section 10.1.1).
bool awaits_continue(const HttpReader::Request& request);

}  // namespace inkmesh::server
