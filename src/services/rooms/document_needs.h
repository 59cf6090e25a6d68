// The needs of the requests for documents; see server/client_requests.h.
#pragma once

#include <cstddef>
#include <variant>

#include "server/client_requests.h"
#include "services/documents/document_requests.h"

namespace inkmesh::server {

inline std::size_t vector_bytes(const SyncRequest& request) {
  return request.vector.size() * sizeof(yjs::Id);
}
template <typename Request>
std::size_t update_bytes(const Request& request) {
  return request.update->bytes.size() + request.update->outline.ranges() * sizeof(yjs::ClockRange);
}
inline std::size_t outline_bytes(const DroppedEdit& request) {
  const auto* const outline = std::get_if<yjs::Outline>(&request.update);
  return outline == nullptr ? 0 : outline->ranges() * sizeof(yjs::ClockRange);
}
inline std::size_t entry_bytes(const AwarenessChange& request) {
  std::size_t bytes = 0;
  for (const yjs::AwarenessEntry& entry : request.entries)
    bytes += sizeof entry + entry.state.size();
  return bytes;
}
inline std::size_t text_bytes(const StatelessMessage& request) {
  return request.text ? request.text->size() : 0;
}

// A client gets nothing of a document, and nothing of its own reaches others, unless Admit has let it in. So most requests need no
// right: they also tell what a client has that is waiting for a token. Clients know no error for too many messages, so none counts for
// a rate here.
template <>
inline constexpr Needs<Admit> needs<Admit>{Right::read, CountsAs::nothing, no_bytes, no_fault};
template <>
inline constexpr Needs<EditRequest> needs<EditRequest>{Right::write, CountsAs::nothing, update_bytes, no_fault};
template <>
inline constexpr Needs<Deny> needs<Deny>{Right::none, CountsAs::nothing, no_bytes, no_fault};
template <>
inline constexpr Needs<TokenExpired> needs<TokenExpired>{Right::none, CountsAs::nothing, no_bytes, no_fault};
template <>
inline constexpr Needs<CloseDocument> needs<CloseDocument>{Right::none, CountsAs::nothing, no_bytes, no_fault};
template <>
inline constexpr Needs<SyncRequest> needs<SyncRequest>{Right::none, CountsAs::nothing, vector_bytes, no_fault};
template <>
inline constexpr Needs<DroppedEdit> needs<DroppedEdit>{Right::none, CountsAs::nothing, outline_bytes, no_fault};
template <>
inline constexpr Needs<AwarenessChange> needs<AwarenessChange>{Right::none, CountsAs::nothing, entry_bytes, no_fault};
template <>
inline constexpr Needs<AwarenessRequest> needs<AwarenessRequest>{Right::none, CountsAs::nothing, no_bytes, no_fault};
template <>
inline constexpr Needs<StatelessMessage> needs<StatelessMessage>{Right::none, CountsAs::nothing, text_bytes, no_fault};

}  // namespace inkmesh::server
