// What a person in a room can be told. document_framing.h turns it into the bytes of each kind of client.
#pragma once

#include <string>
#include <variant>

#include "inkmesh/types.h"
#include "services/documents/document_requests.h"
#include "services/yjs/awareness.h"

namespace inkmesh::node {
namespace told {

/// The token was accepted.
struct Admitted {
  bool may_write = false;
};
/// The token has expired: the client should send another one.
struct TokenWanted {};
/// The person is not in the room any more.
using Rejected = Rejection;

/// Sync step 1: the client should send what a document with this state vector lacks.
struct StateWanted {
  SharedBytes vector;
};
struct Content {
  SharedBytes update;
  bool is_synced = false;  ///< with this update the client has the document that it has asked for
};
/// One of the edits that the client counts is on `ack` disks.
struct Saved {};
/// The client has edits that are not stored, because it may only read.
struct NotSaved {};

struct Awareness {
  yjs::AwarenessEntries entries;
};
struct AwarenessWanted {};
/// Others do not get a state that the client has sent. The person stays in the room.
struct AwarenessDropped {
  std::string reason;
};
struct Stateless {
  std::string text;
};

}  // namespace told

using DocumentMessage =
    std::variant<told::Admitted, told::TokenWanted, told::Rejected, told::StateWanted, told::Content, told::Saved,
                 told::NotSaved, told::Awareness, told::AwarenessWanted, told::AwarenessDropped, told::Stateless>;

}  // namespace inkmesh::node
