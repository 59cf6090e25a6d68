#include "services/documents/document_framing.h"

#include <utility>

#include "base/close_codes.h"
#include "base/json_writer.h"
#include "model/coded_reason.h"
#include "services/yjs/lib0.h"
#include "services/yjs/messages.h"

namespace inkmesh::node {
namespace {

using Framed = std::variant<std::monostate, EncodedMessage, Rejection>;

class MessageEncoder {
 public:
  MessageEncoder(Dialect dialect, std::string_view name)
      : is_hocuspocus_(dialect == Dialect::hocuspocus), name_(name) {}

  Framed operator()(const told::Admitted& admitted) const {
    return only_for_hocuspocus(yjs::Authenticated{!admitted.may_write});
  }
  Framed operator()(const told::TokenWanted& /*wanted*/) const {
    return only_for_hocuspocus(yjs::TokenWanted{});
  }
  /// A Hocuspocus client comes back after every close code, and its other rooms share the connection. So it is closed only if coming
  /// back helps.
  Framed operator()(const told::Rejected& rejected) const {
    if (!is_hocuspocus_ || rejected.code == kCloseTryAgainLater) return rejected;
    return plain(yjs::Denied{coded_reason(rejected.reason, rejected.problem)});
  }
  Framed operator()(const told::StateWanted& wanted) const {
    return with_body(yjs::SyncStep1{}, wanted.vector);
  }
  Framed operator()(const told::Content& content) const {
    return content.is_synced ? with_body(yjs::SyncStep2{}, content.update) : with_body(yjs::Edit{}, content.update);
  }
  Framed operator()(const told::Saved& /*saved*/) const {
    return only_for_hocuspocus(yjs::SyncStatus{true});
  }
  Framed operator()(const told::NotSaved& /*not_saved*/) const {
    if (is_hocuspocus_) return plain(yjs::SyncStatus{false});
    return plain(yjs::PermissionDenied{"edits are not stored: the client may only read this room"});
  }
  Framed operator()(const told::Awareness& awareness) const {
    return plain(yjs::AwarenessSent{yjs::write_awareness(awareness.entries)});
  }
  Framed operator()(const told::AwarenessWanted& /*wanted*/) const {
    return plain(yjs::AwarenessWanted{});
  }
  /// Hocuspocus has no warnings, and a denial would end the room. Apps commonly parse their stateless messages as JSON.
  Framed operator()(const told::AwarenessDropped& dropped) const {
    const std::string text = "others do not see this awareness state: " + dropped.reason;
    if (!is_hocuspocus_) return plain(yjs::PermissionDenied{text});
    JsonWriter json;
    json.begin_object().member("type", "inkmesh.awareness_dropped").member("message", text);
    return plain(yjs::Stateless{json.end_object().take()});
  }
  Framed operator()(const told::Stateless& stateless) const {
    return only_for_hocuspocus(yjs::Stateless{stateless.text});
  }

 private:
  template <typename Message>
  EncodedMessage plain(const Message& message) const {
    return {is_hocuspocus_ ? yjs::with_name(name_, yjs::encode(message)) : yjs::encode(message)};
  }
  template <typename Message>
  Framed only_for_hocuspocus(const Message& message) const {
    return is_hocuspocus_ ? Framed(plain(message)) : Framed();
  }
  /// `empty`: ends with empty bytes, in whose place `body` is sent.
  template <typename Message>
  EncodedMessage with_body(const Message& empty, const SharedBytes& body) const {
    EncodedMessage encoded = plain(empty);
    encoded.head.pop_back();  // the length, which was 0
    yjs::put_number(encoded.head, body->size());
    encoded.body = body;
    return encoded;
  }

  const bool is_hocuspocus_;
  const std::string_view name_;
};

}  // namespace

Framed encode_for(Dialect dialect, std::string_view name, const DocumentMessage& message) {
  return std::visit(MessageEncoder(dialect, name), message);
}

}  // namespace inkmesh::node
