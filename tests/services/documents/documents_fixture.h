// Documents at two nodes, with a core that only stores strokes and passes them on, and people who read what they get.
#pragma once

#include <gtest/gtest.h>

#include <algorithm>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include "base/close_codes.h"
#include "base/websocket_frame.h"
#include "services/documents/documents.h"
#include "services/yjs/messages.h"
#include "services/yjs/summary.h"

namespace inkmesh::node {

/// An update in which a Yjs client writes `letter` into the text `t`: its first letter, if `clock` is 0.
inline std::string letter(char client, char clock, char letter) {
  if (clock == 0) return {1, 1, client, 0, 4, 1, 1, 't', 1, letter, 0};
  return {1, 1, client, clock, static_cast<char>(0x84), client, static_cast<char>(clock - 1), 1, letter, 0};
}

/// An update in which a Yjs client writes so many letters into the text `t`, as its first ones.
inline std::string text(char client, std::size_t letters) {
  std::string update = {1, 1, client, 0, 4, 1, 1, 't'};
  for (std::size_t size = letters; size > 0; size >>= 7U)
    update += static_cast<char>((size & 127U) | (size > 127 ? 128U : 0U));
  return update + std::string(letters, client) + '\0';
}

inline ConnId person(ConnId number) {
  return conn_as(ConnKind::binary, number);
}

inline const ConnId kAnn = person(1);
inline const ConnId kBob = person(2);
inline const ConnId kCem = person(3);
/// The room, as a Hocuspocus client names it.
inline const std::string kName = "plan";
/// An update without content.
inline const std::string kNothing(2, '\0');

class DocumentsTest : public ::testing::Test {
 protected:
  static constexpr const char* kDrawing = "yjs:plan";
  const Channel channel_ = document_channel(kDrawing);

  struct Node {
    explicit Node(const ClientName& name)
        : documents(name, [this](const Channel& /*channel*/) { return visible; }), origin("ws~" + name) {}
    Documents documents;
    Origin origin;
    Seq last_seq = 0;
    Cursor visible;                        ///< strokes that the core has, beside those that it has delivered
    std::map<ConnId, std::string> frames;  ///< of each person, not read yet
    std::map<ConnId, std::vector<std::string>> messages;  ///< the same
    std::map<ConnId, std::uint16_t> closed;
    std::map<ConnId, std::size_t> unsent;
    std::vector<Event> events;         ///< all that the core got
    bool reads = true;                 ///< people do
    bool complete = true;              ///< its history is
    bool acknowledges = true;          ///< the core answers publishes
    std::vector<SendAck> acks;         ///< that it has not sent
    std::optional<ErrorCode> refuses;  ///< the core takes no new strokes
    std::map<ConnId, bool> paused;
    ConnId subscriber = 0;  ///< the document's connection
    /// Gets the output first.
    std::function<void(DocumentOutput&)> also = [](DocumentOutput& /*output*/) {};
  };

  /// `name`: for a Hocuspocus client.
  static Admit admit(ConnId conn, const std::string& name = {}, bool may_write = true) {
    auto request = newcomer<Admit>(conn, name);
    request.room = "plan";
    request.may_write = may_write;
    return request;
  }
  template <typename Request>
  static Request newcomer(ConnId conn, const std::string& name) {
    auto request = of<Request>(conn, name);
    request.dialect = name.empty() ? Dialect::y_websocket : Dialect::hocuspocus;
    request.client = "c" + std::to_string(conn);
    return request;
  }
  void open(Node& node, ConnId conn, const std::string& name = {}) {
    ask(node, admit(conn, name));
  }
  template <typename Request>
  void ask(Node& node, Request request) {
    node.documents.take(std::move(request), now_ms_);
    settle();
  }
  template <typename Request>
  static Request of(ConnId conn, const std::string& name = {}) {
    Request request;
    request.conn = conn;
    request.channel = kDrawing;
    request.name = name;
    return request;
  }
  void sync(Node& node, ConnId conn, yjs::StateVector vector = {}, const std::string& name = {}) {
    auto request = of<SyncRequest>(conn, name);
    request.vector = std::move(vector);
    ask(node, std::move(request));
  }
  static CheckedUpdatePtr checked(const std::string& update) {
    return std::get<CheckedUpdatePtr>(CheckedUpdate::check(update));
  }
  void edit(Node& node, ConnId conn, const std::string& update, const std::string& name = {}) {
    ask(node, EditRequest{of<OfDocument>(conn, name), checked(update), false});
  }
  /// The client's sync step 2.
  void reply(Node& node, ConnId conn, const std::string& update, const std::string& name = {}) {
    ask(node, EditRequest{of<OfDocument>(conn, name), checked(update), true});
  }
  /// An update of a client that may not write.
  void drop(Node& node, ConnId conn, const std::string& update, bool is_step2, const std::string& name = {}) {
    ask(node, DroppedEdit{of<OfDocument>(conn, name), checked(update)->outline, is_step2});
  }
  void show(Node& node, ConnId conn, yjs::AwarenessEntries entries, const std::string& name = {}) {
    ask(node, AwarenessChange{of<OfDocument>(conn, name), std::move(entries)});
  }
  void apply(const DocumentSettings& settings) {
    for (Node* const node : {&one_, &two_})
      node->documents.apply(settings);
    settle();
  }
  static yjs::Summary summary_of(const std::vector<std::string>& updates) {
    yjs::Summary summary;
    for (const std::string& update : updates)
      summary.add(checked(update)->outline);
    return summary;
  }
  /// How many messages to the person begin as this one does. They are taken.
  static std::size_t take_count(Node& node, ConnId conn, const std::string& begin) {
    std::vector<std::string>& all = node.messages[conn];
    const auto rest = std::remove_if(all.begin(), all.end(),
                                     [&begin](const std::string& message) { return message.rfind(begin, 0) == 0; });
    const auto count = static_cast<std::size_t>(all.end() - rest);
    all.erase(rest, all.end());
    return count;
  }
  /// The answers to edits: whether they are safe.
  std::vector<bool> answers(Node& node, ConnId conn, const std::string& name) {
    std::vector<bool> found;
    for (const bool saved : {true, false})
      found.insert(found.end(), take_count(node, conn, yjs::with_name(name, yjs::encode(yjs::SyncStatus{saved}))),
                   saved);
    return found;
  }
  void acknowledge(Node& node) {
    for (SendAck& ack : std::exchange(node.acks, {}))
      node.documents.take(std::move(ack), now_ms_);
    settle();
  }
  /// The strokes that no other one has removed.
  Strokes kept_strokes() const {
    RangeSet removed;
    for (const StrokePtr& stroke : strokes_)
      if (stroke->removes != nullptr) removed.add(*stroke->removes);
    Strokes kept;
    for (const StrokePtr& stroke : strokes_)
      if (!removed.has(stroke->origin, stroke->seq)) kept.push_back(stroke);
    return kept;
  }
  /// A person who has everything.
  void join(Node& node, ConnId conn, const std::string& name = {}) {
    open(node, conn, name);
    sync(node, conn, {}, name);
    reply(node, conn, yjs::write({}), name);
    node.messages.clear();
  }

  void pass(MonotonicMs ms) {
    for (const MonotonicMs until_ms = now_ms_ + ms; now_ms_ < until_ms;) {
      now_ms_ = std::min(until_ms, now_ms_ + 100);
      settle();
    }
  }

  /// Turns of both nodes, until nothing happens any more.
  void settle() {
    for (bool again = true; again;) {
      again = false;
      for (Node* const node : {&one_, &two_})
        again = turn(*node) || again;
    }
  }

  void give_to_core(Node& node, std::vector<Event> events) {
    for (Event& event : events) {
      node.events.push_back(event);
      std::visit([&](auto& one) { step(node, one); }, event);
    }
  }

  void deliver_all(Node& node) {
    deliver(node, strokes_);
  }

  /// The messages of that kind that the person got, which are taken.
  template <typename Message>
  std::vector<std::string> got(Node& node, ConnId conn, const std::string& name = {}) {
    std::vector<std::string> found;
    std::vector<std::string>& all = node.messages[conn];
    for (auto next = all.begin(); next != all.end();) {
      const auto parsed = yjs::parse_message(std::string_view(*next).substr(name.empty() ? 0 : 1 + name.size()));
      const auto* const message = std::get_if<Message>(std::get_if<yjs::ClientMessage>(&parsed));
      if (message == nullptr) {
        ++next;
        continue;
      }
      found.emplace_back(content(*message));
      next = all.erase(next);
    }
    return found;
  }
  /// The names and cursors that the person was told.
  yjs::AwarenessEntries cursors(Node& node, ConnId conn, const std::string& name = {}) {
    yjs::AwarenessEntries entries;
    for (const std::string& bytes : got<yjs::AwarenessSent>(node, conn, name)) {
      const auto read = yjs::read_awareness(bytes);
      const auto& some = std::get<yjs::AwarenessEntries>(read);
      entries.insert(entries.end(), some.begin(), some.end());
    }
    return entries;
  }

  template <typename One>
  static std::size_t count(const Node& node) {
    return static_cast<std::size_t>(std::count_if(
        node.events.begin(), node.events.end(), [](const Event& event) { return std::holds_alternative<One>(event); }));
  }

  MonotonicMs now_ms_ = 1'000;
  bool away_ = false;  ///< another node
  Node one_{"aaaaaaaa"};
  Node two_{"bbbbbbbb"};
  Strokes strokes_;

 private:
  static std::string_view content(const yjs::SyncStep1& message) {
    return message.vector;
  }
  static std::string_view content(const yjs::SyncStep2& message) {
    return message.update;
  }
  static std::string_view content(const yjs::Edit& message) {
    return message.update;
  }
  static std::string_view content(const yjs::AwarenessSent& message) {
    return message.entries;
  }
  static std::string_view content(const yjs::Stateless& message) {
    return message.text;
  }

  bool turn(Node& node) {
    std::vector<Event> events = node.documents.take_events();
    give_to_core(node, events);
    node.documents.advance(now_ms_, away_);
    DocumentOutput output = node.documents.take_output();
    node.also(output);
    for (const DocumentOutput::Frames& frames : output.frames) {
      for (const ConnId conn : *frames.to) {
        node.frames[conn] += *frames.bytes;
        node.unsent[conn] += frames.bytes->size();
      }
    }
    for (const DocumentOutput::Close& close : output.closes)
      node.closed[close.conn] = close.code;
    for (const DocumentOutput::Pause& pause : output.pauses)
      node.paused[pause.conn] = pause.paused;
    for (const DocumentJob& job : output.jobs)
      node.documents.take(job.run(), now_ms_);
    return read(node) || node.documents.has_events() || !events.empty() || !output.frames.empty() ||
           !output.jobs.empty() || !output.answers.empty() || node.documents.next_ms() <= now_ms_;
  }

  /// The people read their frames.
  bool read(Node& node) {
    if (!node.reads) return false;
    for (auto& [conn, frames] : node.frames) {
      std::string& message = partial_[{&node, conn}];
      while (!frames.empty()) {
        websocket::Frame frame;
        std::size_t used = 0;
        if (websocket::parse_frame(frames.data(), frames.size(), frames.size(), frame, used) !=
            websocket::Parsed::frame) {
          ADD_FAILURE() << "a broken frame";
          return false;
        }
        message += frame.payload;
        if (frame.fin) node.messages[conn].push_back(std::exchange(message, {}));
        frames.erase(0, used);
      }
    }
    bool some = false;
    for (auto& [conn, bytes] : node.unsent) {
      if (bytes == 0) continue;
      some = true;
      node.documents.on_credit({conn, std::exchange(bytes, 0)}, now_ms_);
    }
    return some;
  }

  void deliver(Node& node, Strokes strokes) {
    if (node.subscriber == 0 || strokes.empty()) return;
    node.documents.take(
        DeliverStrokes{std::make_shared<const std::vector<ConnId>>(1, node.subscriber), std::move(strokes), 1},
        now_ms_);
  }

  void step(Node& node, Subscribe& event) {
    node.subscriber = event.conn;
    deliver(node, strokes_);
    node.documents.take(SendLive{event.conn, event.channel, {}, node.complete}, now_ms_);
  }
  void step(Node& node, Publish& event) {
    const auto known = std::find_if(strokes_.begin(), strokes_.end(), [&](const StrokePtr& one) {
      return one->client == event.client && one->op == event.op;
    });
    if (known != strokes_.end()) return answer(node, event, **known);
    if (node.refuses)
      return node.documents.take(SendError{event.conn, event.id, *node.refuses, "not now", 250}, now_ms_);
    Stroke stroke;
    stroke.channel = event.channel;
    stroke.origin = node.origin;
    stroke.seq = ++node.last_seq;
    stroke.client = event.client;
    stroke.op = event.op;
    stroke.data = event.data;
    stroke.removes = event.removes;
    strokes_.push_back(std::make_shared<const Stroke>(stroke));
    deliver(one_, {strokes_.back()});
    deliver(two_, {strokes_.back()});
    answer(node, event, stroke);
  }
  void answer(Node& node, const Publish& event, const Stroke& stroke) {
    SendAck ack{event.conn, event.id, event.channel, stroke.origin, stroke.seq, 0, 2};
    if (!node.acknowledges) return node.acks.push_back(std::move(ack));
    node.documents.take(std::move(ack), now_ms_);
  }
  void step(Node& node, SignalSent& event) {
    Node& other = &node == &one_ ? two_ : one_;
    if (other.subscriber == 0) return;
    other.documents.take(
        DeliverSignals{
            std::make_shared<const std::vector<ConnId>>(1, other.subscriber), event.channel, {event.signal}, 1},
        now_ms_);
  }
  void step(Node& node, ConnClosed& event) {
    if (event.conn == node.subscriber) node.subscriber = 0;
  }
  template <typename Other>
  void step(Node& /*node*/, Other& /*event*/) {}

  std::map<std::pair<Node*, ConnId>, std::string> partial_;  ///< messages whose fragments have not all come
};

}  // namespace inkmesh::node
