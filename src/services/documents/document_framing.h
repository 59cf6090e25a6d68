// The bytes of a DocumentMessage for a WebSocket client.
#pragma once

#include <string>
#include <string_view>
#include <variant>

#include "inkmesh/types.h"
#include "services/documents/document_message.h"
#include "services/documents/document_requests.h"

namespace inkmesh::node {

/// A binary message: `head`, and then `body`, which connections may share. Null: `head` alone.
struct EncodedMessage {
  std::string head;
  SharedBytes body = nullptr;
};

/// What the client gets: nothing if its kind does not know the message, bytes, or a close frame. `name`: see OfDocument.
std::variant<std::monostate, EncodedMessage, Rejection> encode_for(Dialect dialect, std::string_view name,
                                                                   const DocumentMessage& message);

}  // namespace inkmesh::node
