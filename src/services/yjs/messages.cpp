#include "services/yjs/messages.h"

#include <initializer_list>

#include "services/yjs/lib0.h"

namespace inkmesh::yjs {
namespace {

enum Type : std::uint8_t {
  kSync = 0,
  kAwareness = 1,
  kAuth = 2,
  kAwarenessWanted = 3,
  kStateless = 5,
  kClose = 7,
  kSyncStatus = 8,
  kPing = 9,
  kPong = 10,
};
enum SyncType : std::uint8_t { kStep1 = 0, kStep2 = 1, kUpdate = 2 };
enum AuthType : std::uint8_t { kToken = 0, kDenied = 1, kAuthenticated = 2 };

std::string message(std::initializer_list<std::uint8_t> types) {
  return {types.begin(), types.end()};
}

std::string message(std::initializer_list<std::uint8_t> types, std::string_view bytes) {
  std::string out = message(types);
  out.reserve(out.size() + bytes.size() + 4);
  put_bytes(out, bytes);
  return out;
}

ClientMessage parse_sync(Lib0Reader& in) {
  const std::uint64_t type = in.number();
  const std::string_view bytes = in.bytes();
  switch (type) {
    case kStep1:
      return SyncStep1{bytes};
    case kStep2:
      return SyncStep2{bytes};
    case kUpdate:
      return Edit{bytes};
    default:
      in.fail("a sync message of an unknown kind");
      return UnknownMessage{kSync};
  }
}

ClientMessage parse_auth(Lib0Reader& in) {
  if (in.number() != kToken) in.fail("an auth message of an unknown kind");
  return TokenSent{in.text()};
}

ClientMessage parse(Lib0Reader& in) {
  const std::uint64_t type = in.number();
  switch (type) {
    case kSync:
      return parse_sync(in);
    case kAwareness:
      return AwarenessSent{in.bytes()};
    case kAuth:
      return parse_auth(in);
    case kAwarenessWanted:
      return AwarenessWanted{};
    case kStateless:
      return Stateless{in.text()};
    case kClose:
      return DocumentClosed{in.at_end() ? std::string_view() : in.text()};
    case kPing:
      return Ping{};
    case kPong:
      return Pong{};
    default:
      return UnknownMessage{type};
  }
}

}  // namespace

std::variant<NamedMessage, Refusal> parse_named(std::string_view frame) {
  if (frame.size() == 1 && (frame[0] == kPing || frame[0] == kPong)) return NamedMessage{{}, frame};
  Lib0Reader in(frame);
  const std::string_view name = in.text();
  if (in.ok() && document_of(name).empty()) in.fail("a message without the name of a document");
  if (!in.ok()) return in.refusal();
  return NamedMessage{name, frame.substr(in.since(frame.data()).size())};
}

std::string with_name(std::string_view name, std::string_view message) {
  std::string frame;
  frame.reserve(name.size() + message.size() + 2);
  put_bytes(frame, name);
  frame += message;
  return frame;
}

std::string_view document_of(std::string_view name) {
  return name.substr(0, name.find('\0'));
}

std::variant<ClientMessage, Refusal> parse_message(std::string_view message) {
  return take_message(message);
}

std::variant<ClientMessage, Refusal> take_message(std::string_view& bytes) {
  Lib0Reader in(bytes);
  ClientMessage parsed = parse(in);
  if (!in.ok()) return in.refusal();
  bytes.remove_prefix(std::holds_alternative<UnknownMessage>(parsed) ? bytes.size() : in.since(bytes.data()).size());
  return parsed;
}

std::string encode(const SyncStep1& step) {
  return message({kSync, kStep1}, step.vector);
}
std::string encode(const SyncStep2& step) {
  return message({kSync, kStep2}, step.update);
}
std::string encode(const Edit& edit) {
  return message({kSync, kUpdate}, edit.update);
}
std::string encode(const AwarenessSent& awareness) {
  return message({kAwareness}, awareness.entries);
}
std::string encode(const AwarenessWanted& /*wanted*/) {
  return message({kAwarenessWanted});
}
std::string encode(const PermissionDenied& denied) {
  constexpr std::uint8_t kPermissionDenied = 0;  // of y-protocols
  return message({kAuth, kPermissionDenied}, denied.reason);
}
std::string encode(const TokenSent& sent) {
  return message({kAuth, kToken}, sent.token);
}
std::string encode(const TokenWanted& /*wanted*/) {
  return message({kAuth, kToken});
}
std::string encode(const Denied& denied) {
  return message({kAuth, kDenied}, denied.reason);
}
std::string encode(const Authenticated& authenticated) {
  return message({kAuth, kAuthenticated}, authenticated.read_only ? "readonly" : "read-write");
}
std::string encode(const SyncStatus& status) {
  return message({kSyncStatus, status.saved ? std::uint8_t{1} : std::uint8_t{0}});
}
std::string encode(const Stateless& stateless) {
  return message({kStateless}, stateless.text);
}
std::string encode(const DocumentClosed& closed) {
  return message({kClose}, closed.reason);
}
std::string encode(const Ping& /*ping*/) {
  return message({kPing});
}
std::string encode(const Pong& /*pong*/) {
  return message({kPong});
}

}  // namespace inkmesh::yjs
