// What the server tells the node's documents about Yjs clients. A client may have several rooms open, and the same one twice: it tells
// them apart by the names that it gives them. The server checks tokens and bytes, and reports the result. What the client is told
// about it is decided in person.h.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <variant>

#include "base/close_codes.h"
#include "inkmesh/problem.h"
#include "inkmesh/types.h"
#include "services/yjs/awareness.h"
#include "services/yjs/clocks.h"
#include "services/yjs/outline.h"

namespace inkmesh {

/// An update that Yjs clients can read.
struct CheckedUpdate {
  /// The update, or the reason why it is refused.
  static std::variant<std::shared_ptr<const CheckedUpdate>, yjs::Refusal> check(std::string_view bytes) {
    auto outline = yjs::outline_of(bytes);
    if (const auto* refusal = std::get_if<yjs::Refusal>(&outline)) return *refusal;
    return std::make_shared<const CheckedUpdate>(
        CheckedUpdate{std::string(bytes), std::move(std::get<yjs::Outline>(outline))});
  }

  std::string bytes;
  yjs::Outline outline;
};
using CheckedUpdatePtr = std::shared_ptr<const CheckedUpdate>;

/// The kinds of clients.
enum class Dialect {
  y_websocket,  ///< has one room. It takes the echo of an edit as its confirmation
  hocuspocus,   ///< has several rooms, and counts the answers to its edits
  request,      ///< an HTTP request that reads or stores a document
};

/// Why a client cannot stay in a room.
struct Rejection {
  std::uint16_t code = 0;        ///< of base/close_codes.h. From 4400 to 4499, the same attempt would fail again
  std::string reason;            ///< for developers
  std::uint64_t size_limit = 0;  ///< see SendError::limit
  std::optional<ProblemCode> problem = {};
};

inline Rejection not_stored(std::uint16_t code, const std::string& reason) {
  return {code, "an edit was not stored: " + reason};
}
inline Rejection rejection_of(const yjs::Refusal& refusal) {
  return not_stored(refusal.too_large ? kCloseTooLarge : kCloseBadRequest, refusal.reason);
}

/// The beginning of each request.
struct OfDocument {
  ConnId conn = 0;
  Channel channel;   ///< the document's drawing
  std::string name;  ///< as a Hocuspocus client wrote it. Empty for other clients
};

/// A request that may be the first one for its name, or of its connection.
struct OfNewcomer : OfDocument {
  Dialect dialect = Dialect::y_websocket;
  ClientName client;
  std::uint64_t share = 0;  ///< see ConnOpened
};

/// The client has a valid token for the room, or needs none. This comes again with each token, and when its rights change.
struct Admit : OfNewcomer {
  std::string room;  ///< as the app names it
  bool may_write = true;
  std::string user;                  ///< see Stroke
  bool is_writers_download = false;  ///< its token may write, so it gets deleted content like those who do
  bool lacks_admin = false;          ///< see Publish
};
/// The client may not be in the room, or not any more.
struct Deny : OfNewcomer {
  std::optional<Rejection> rejection;  ///< none: the client is not told, because it will be asked for another token
};
/// The client is asked for another token. Its rights, if it has any, stay until Admit or Deny follows, or the connection ends.
struct TokenExpired : OfDocument {};
/// The client has left the room.
struct CloseDocument : OfDocument {
  /// False: it may be the queued message of a provider that has been replaced by another one. If that one answers the node's sync step 1
  /// or sends a token, Admit or Deny follows. Otherwise a final one does.
  bool is_final = true;
};

/// Sync step 1: the client wants what it lacks.
struct SyncRequest : OfDocument {
  yjs::StateVector vector;
};
/// An update from a client that may write.
struct EditRequest : OfDocument {
  CheckedUpdatePtr update;
  bool is_step2 = false;  ///< the answer to the node's sync step 1: all that the client has, and the node lacks
};
/// The same for an update whose check would delay other clients, see long_edits.h.
struct LongEdit : OfNewcomer {
  SharedBytes update;  ///< nobody else holds it
  bool is_step2 = false;
};
/// An update that must not be stored, because its client may not write or because it is invalid.
struct DroppedEdit : OfDocument {
  std::variant<yjs::Outline, Rejection> update;
  bool is_step2 = false;  ///< see EditRequest
};
struct AwarenessChange : OfDocument {
  yjs::AwarenessEntries entries;
  std::size_t left_out = 0;  ///< see yjs::read_awareness()
};
/// The client wants the awareness of all people.
struct AwarenessRequest : OfDocument {};
/// Of a stateless message. Encoded, it fits into one signal.
constexpr std::size_t kStatelessBytesMax = std::size_t{32} << 10;
struct StatelessMessage : OfDocument {
  std::optional<std::string> text;  ///< nothing: it was longer than kStatelessBytesMax
};

using DocumentRequest = std::variant<Admit, Deny, TokenExpired, CloseDocument, SyncRequest, EditRequest, LongEdit,
                                     DroppedEdit, AwarenessChange, AwarenessRequest, StatelessMessage>;

/// The memory of a request that grows with the client's message.
inline std::size_t content_bytes(const OfDocument& /*request*/) {
  return 0;
}
inline std::size_t content_bytes(const SyncRequest& request) {
  return request.vector.size() * sizeof(yjs::Id);
}
inline std::size_t content_bytes(const EditRequest& request) {
  return request.update->bytes.size() + request.update->outline.ranges() * sizeof(yjs::ClockRange);
}
inline std::size_t content_bytes(const LongEdit& request) {
  return request.update->size();
}
inline std::size_t content_bytes(const DroppedEdit& request) {
  const auto* const outline = std::get_if<yjs::Outline>(&request.update);
  return outline == nullptr ? 0 : outline->ranges() * sizeof(yjs::ClockRange);
}
inline std::size_t content_bytes(const AwarenessChange& request) {
  std::size_t bytes = 0;
  for (const yjs::AwarenessEntry& entry : request.entries)
    bytes += sizeof entry + entry.state.size();
  return bytes;
}
inline std::size_t content_bytes(const StatelessMessage& request) {
  return request.text ? request.text->size() : 0;
}

}  // namespace inkmesh
