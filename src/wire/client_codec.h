// The client protocol (docs/reference/protocol.md): JSON text to requests, and answers to JSON text.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "inkmesh/effect.h"
#include "inkmesh/event.h"

namespace inkmesh::wire {

/// The message of an ErrorCode::bad_channel.
constexpr const char* kChannelRule = "channel must be 1 to 128 of A-Z a-z 0-9 _ . : -";

struct ClientHello {
  std::optional<ClientName> client;
  std::optional<std::string> token;
  std::string name;   ///< of the person, see User
  std::string color;  ///< the same
};
struct Ping {};
/// A new token for an open connection.
struct TokenRenewal {
  RequestId id = 0;
  std::string token;
};

/// A request, or the error that answers an invalid one. The caller fills in `conn` and, for Publish and SignalSent,
/// the client's name.
using ParsedRequest = std::variant<SendError, ClientHello, Ping, TokenRenewal, Subscribe, Unsubscribe, Publish,
                                   DeleteChannel, SignalSent, PresenceRequest>;

/// Parses one text message. Limits its depth, checks that it is UTF-8, and keeps `data` byte for byte.
ParsedRequest parse_request(std::string_view text);

/// The body of POST /channels/{channel}/strokes, as a Publish with its client. Without both `client` and `op`, these stay empty and 0.
std::variant<Publish, SendError> parse_http_publish(std::string_view channel, std::string_view body);
/// The body of POST /channels/{channel}/signals. Without `client`, the signal's stays empty.
std::variant<SignalSent, SendError> parse_http_signal(std::string_view channel, std::string_view body);

/// The `before` of a page, as append() has written it. Nothing when it is not one.
std::optional<PaintingPlace> parse_place(std::string_view text);

/// A cursor as JSON, as in `?cursor=`. Nothing when it is not one.
std::optional<Cursor> parse_cursor(std::string_view json);

struct Limits {
  std::size_t message_bytes = 0;
  std::size_t channels = 0;
  std::size_t publish_per_s = 0;
  std::size_t signal_per_s = 0;
};

/// `token_expires_in_s`: nothing without a token.
std::string encode_welcome(const NodeId& node, const ClientName& client, const Limits& limits,
                           std::optional<std::uint64_t> token_expires_in_s);
/// The answer to a TokenRenewal.
std::string encode_renewed(RequestId id, std::uint64_t token_expires_in_s);
std::string encode_pong();
std::string encode_goaway(unsigned retry_ms);

// Each append() adds one message's JSON text to `out`, in place: to a WebSocket frame (see frames.h) or an HTTP
// body.

void append(std::string& out, const SendSubscribed&);
void append(std::string& out, const SendLive&);
void append(std::string& out, const SendUnsubscribed&);
/// Without type and id if the connection is an HTTP request.
void append(std::string& out, const SendAck&);
void append(std::string& out, const SendDeleted&);
void append(std::string& out, const SendFrozen&);
void append(std::string& out, const SendError&);
void append(std::string& out, const SendPresence&);
void append(std::string& out, const SendPresenceChange&);
/// One of the signals of a DeliverSignals.
void append(std::string& out, const Channel& channel, const Signal& signal);
/// The page as GET /channels/{channel}/strokes answers it.
void append(std::string& out, const HistoryPage&);

/// Appends `{"type":"removed",…}`, by which a plain stream learns that the entry removes strokes.
void append_removed(std::string& out, const Stroke& entry);

/// Appends a cursor as JSON, which parse_cursor() reads.
void append_cursor(std::string& out, const Cursor& cursor);

/// Appends one message with the strokes from index `from` on: as many as fit into 32 KiB, and at least one. All strokes are
/// of one channel. The message is a `stroke` if `strokes` has one element, else `strokes`. Returns the index after the
/// last appended stroke.
std::size_t append_strokes(std::string& out, const Strokes& strokes, std::size_t from);

/// One stroke, removal or gap as a page of the history has it.
std::string encode_stroke(const Stroke& stroke);

/// The JSON text alone.
template <typename Answer>
std::string encode(const Answer& answer) {
  std::string out;
  append(out, answer);
  return out;
}

/// The protocol's name of a code, and its HTTP status.
std::string_view name_of(ErrorCode code);
int http_status_of(ErrorCode code);

}  // namespace inkmesh::wire
