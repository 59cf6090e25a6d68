// The requests of Yjs clients for the node's open documents. A client may have several documents open, and the same one twice: it tells
// them apart by the names that it gives them.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <variant>

#include "inkmesh/types.h"
#include "server/client_requests.h"
#include "yjs/awareness.h"
#include "yjs/clocks.h"
#include "yjs/update.h"

namespace inkmesh::server {

/// An update that every Yjs client can read.
class CheckedUpdate {
 public:
  /// The update, or the reason why it is refused.
  static std::variant<std::shared_ptr<const CheckedUpdate>, yjs::Refusal> check(std::string_view bytes) {
    const std::shared_ptr<CheckedUpdate> checked(new CheckedUpdate(bytes));
    auto read = yjs::read(checked->bytes_);
    if (const auto* refusal = std::get_if<yjs::Refusal>(&read)) return *refusal;
    checked->update_ = std::move(std::get<yjs::Update>(read));
    return checked;
  }
  CheckedUpdate(const CheckedUpdate&) = delete;
  CheckedUpdate& operator=(const CheckedUpdate&) = delete;

  const std::string& bytes() const {
    return bytes_;
  }
  const yjs::Update& update() const {
    return update_;
  }

 private:
  explicit CheckedUpdate(std::string_view bytes) : bytes_(bytes) {}

  const std::string bytes_;
  yjs::Update update_;  ///< refers to `bytes_`
};
using CheckedUpdatePtr = std::shared_ptr<const CheckedUpdate>;

/// The beginning of each request.
struct OfDocument {
  ConnId conn = 0;
  Channel channel;  ///< the document's drawing
  std::string
      name;  ///< as the client wrote it. Its answers begin with this. Empty: it has one document, and answers have no name
};

/// A request that may be the first one of its connection.
struct OfClient : OfDocument {
  ClientName client;
  std::string user;         ///< see Stroke
  std::uint64_t share = 0;  ///< see ConnOpened
};

/// The first request for a document.
struct OpenDocument : OfClient {};
/// The client gets this message, in turn with those of the node.
struct DocumentAnswer : OfClient {
  std::string message;  ///< without the name
};
struct CloseDocument : OfDocument {};
/// The client wants what it lacks.
struct SyncRequest : OfDocument {
  yjs::StateVector vector;
};
/// An update from a client.
struct OfUpdate : OfDocument {
  CheckedUpdatePtr update;
  bool unasked = false;  ///< it is no answer to the node's sync step 1
  bool confirm = false;  ///< the client wants to know when the edit is safe
};
struct EditRequest : OfUpdate {};
/// A reader's client also sends updates. They tell what it knows, and nothing is stored.
struct EditOfReader : OfUpdate {};
struct AwarenessChange : OfDocument {
  yjs::AwarenessEntries entries;
};
/// The client wants the awareness of all people.
struct AwarenessRequest : OfDocument {};

using DocumentRequest = std::variant<OpenDocument, DocumentAnswer, CloseDocument, SyncRequest, EditRequest,
                                     EditOfReader, AwarenessChange, AwarenessRequest>;

inline std::size_t vector_bytes(const SyncRequest& request) {
  return request.vector.size() * sizeof(yjs::Id);
}
inline std::size_t answer_bytes(const DocumentAnswer& answer) {
  return answer.message.size();
}
template <typename Request>
std::size_t update_bytes(const Request& request) {
  return request.update->bytes().size() + request.update->update().parts() * sizeof(yjs::Struct);
}
inline std::size_t entry_bytes(const AwarenessChange& request) {
  std::size_t bytes = 0;
  for (const yjs::AwarenessEntry& entry : request.entries)
    bytes += sizeof entry + entry.state.size();
  return bytes;
}

// Clients know no error for too many edits. So these do not count for a rate here: the connection is not read for a while.
template <>
inline constexpr Needs<OpenDocument> needs<OpenDocument>{Right::read, CountsAs::nothing, no_bytes, no_fault};
template <>
inline constexpr Needs<DocumentAnswer> needs<DocumentAnswer>{Right::none, CountsAs::nothing, answer_bytes, no_fault};
template <>
inline constexpr Needs<CloseDocument> needs<CloseDocument>{Right::none, CountsAs::nothing, no_bytes, no_fault};
template <>
inline constexpr Needs<SyncRequest> needs<SyncRequest>{Right::read, CountsAs::nothing, vector_bytes, no_fault};
template <>
inline constexpr Needs<EditRequest> needs<EditRequest>{Right::write, CountsAs::nothing, update_bytes, no_fault};
template <>
inline constexpr Needs<EditOfReader> needs<EditOfReader>{Right::read, CountsAs::nothing, update_bytes, no_fault};
template <>
inline constexpr Needs<AwarenessChange> needs<AwarenessChange>{Right::write, CountsAs::nothing, entry_bytes, no_fault};
template <>
inline constexpr Needs<AwarenessRequest> needs<AwarenessRequest>{Right::read, CountsAs::nothing, no_bytes, no_fault};

}  // namespace inkmesh::server
