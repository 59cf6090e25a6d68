// The needs of the requests for documents; see server/client_requests.h.
#pragma once

#include "server/client_requests.h"
#include "services/documents/document_requests.h"

namespace inkmesh::server {

// A client gets nothing of a document, and nothing of its own reaches others, unless Admit has let it in. So most requests need no
// right: they also tell what a client has that is waiting for a token. Clients know no error for too many messages, so none counts for
// a rate here.
template <>
inline constexpr Needs<Admit> needs<Admit>{Right::read, CountsAs::nothing, no_bytes, no_fault};
template <>
inline constexpr Needs<EditRequest> needs<EditRequest>{Right::write, CountsAs::nothing, content_bytes, no_fault};
template <>
inline constexpr Needs<LongEdit> needs<LongEdit>{Right::write, CountsAs::nothing, content_bytes, no_fault};
template <>
inline constexpr Needs<Deny> needs<Deny>{Right::none, CountsAs::nothing, no_bytes, no_fault};
template <>
inline constexpr Needs<TokenExpired> needs<TokenExpired>{Right::none, CountsAs::nothing, no_bytes, no_fault};
template <>
inline constexpr Needs<CloseDocument> needs<CloseDocument>{Right::none, CountsAs::nothing, no_bytes, no_fault};
template <>
inline constexpr Needs<SyncRequest> needs<SyncRequest>{Right::none, CountsAs::nothing, content_bytes, no_fault};
template <>
inline constexpr Needs<DroppedEdit> needs<DroppedEdit>{Right::none, CountsAs::nothing, content_bytes, no_fault};
template <>
inline constexpr Needs<AwarenessChange> needs<AwarenessChange>{Right::none, CountsAs::nothing, content_bytes, no_fault};
template <>
inline constexpr Needs<AwarenessRequest> needs<AwarenessRequest>{Right::none, CountsAs::nothing, no_bytes, no_fault};
template <>
inline constexpr Needs<StatelessMessage> needs<StatelessMessage>{Right::none, CountsAs::nothing, content_bytes,
                                                                 no_fault};

}  // namespace inkmesh::server
