// The binary frames of Yjs clients: those of y-websocket, and those of Hocuspocus. A frame of Hocuspocus begins with the
// name of its document, and is otherwise the same:
//
//     y-websocket   message
//     Hocuspocus    name message, or one byte for the whole connection: 9 (ping) or 10 (pong)
//
// A frame of Hocuspocus holds one message, and later clients may add to it. yrs puts several messages of y-websocket into one
// frame. The texts and bytes in messages are parts of the frame, which must outlive them.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <variant>

#include "services/yjs/clocks.h"

namespace inkmesh::yjs {

/// A frame of Hocuspocus.
struct NamedMessage {
  /// As the client wrote it. Answers need the same name. Empty: the message is a ping or pong.
  std::string_view name;
  std::string_view message;  ///< for parse_message()
};
std::variant<NamedMessage, Refusal> parse_named(std::string_view frame);
/// The frame for a Hocuspocus client that opened the document as `name`. `message`: of encode().
std::string with_name(std::string_view name, std::string_view message);
/// The document that a client means with `name`. Clients that open a document several times write `document 0x00
/// session`.
std::string_view document_of(std::string_view name);

/// `0 0 vector`, from both sides: the sender wants what a document with this state vector lacks. The answer is SyncStep2.
struct SyncStep1 {
  std::string_view vector;  ///< of write_state_vector()
};
/// `0 1 update`, from both sides. A client calls the document synced when it gets this. What clients send is often
/// without news.
struct SyncStep2 {
  std::string_view update;  ///< see outline_of()
};
/// `0 2 update`, from both sides: an edit.
struct Edit {
  std::string_view update;
};
/// `1 entries`, from both sides.
struct AwarenessSent {
  std::string_view entries;  ///< of write_awareness(); for read_awareness()
};
/// `3`, from clients: the answer is the awareness of all people.
struct AwarenessWanted {};

/// `2 0 reason`, from the node to y-websocket, which writes it to the console.
struct PermissionDenied {
  std::string_view reason;
};

// The rest is for Hocuspocus alone.

/// `2 0 token version`, from clients: the first message for a document, and the answer to TokenWanted.
struct TokenSent {
  std::string_view token;
};
/// `2 0`, from the node.
struct TokenWanted {};
/// `2 1 reason`, from the node: the token was refused. The client keeps its connection.
struct Denied {
  std::string_view reason;
};
/// `2 2 scope`, from the node: the token was accepted.
struct Authenticated {
  bool read_only = false;
};
/// `8 1` or `8 0`, from the node: the answer to each SyncStep2 and Edit. After `8 0` the client goes on to call it
/// unsaved.
struct SyncStatus {
  bool saved = false;
};
/// `5 text`, from both sides: a message of the app, which is no part of the document.
struct Stateless {
  std::string_view text;
};
/// `7` from clients, `7 reason` from the node: the document is closed, and the connection stays open.
struct DocumentClosed {
  std::string_view reason;
};
/// `9`, from the node, without a name. The clients 2.15 and 3.4 report an error instead of answering.
struct Ping {};
/// `10`, from clients, without a name.
struct Pong {};

/// A message of a type that this node does not know. Ignore it.
struct UnknownMessage {
  std::uint64_t type = 0;
};

/// Messages from clients.
using ClientMessage = std::variant<SyncStep1, SyncStep2, Edit, AwarenessSent, AwarenessWanted, TokenSent, Stateless,
                                   DocumentClosed, Ping, Pong, UnknownMessage>;
std::variant<ClientMessage, Refusal> parse_message(std::string_view message);
/// The same, and removes the message from `bytes`. An UnknownMessage takes all of them.
std::variant<ClientMessage, Refusal> take_message(std::string_view& bytes);

std::string encode(const SyncStep1& message);
std::string encode(const SyncStep2& message);
std::string encode(const Edit& message);
std::string encode(const AwarenessSent& message);
std::string encode(const AwarenessWanted& message);
std::string encode(const PermissionDenied& message);
std::string encode(const TokenSent& message);
std::string encode(const TokenWanted& message);
std::string encode(const Denied& message);
std::string encode(const Authenticated& message);
std::string encode(const SyncStatus& message);
std::string encode(const Stateless& message);
std::string encode(const DocumentClosed& message);
std::string encode(const Ping& message);
std::string encode(const Pong& message);

}  // namespace inkmesh::yjs
