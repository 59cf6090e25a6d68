#include "sim_client.h"

#include <algorithm>
#include <utility>
#include <variant>

#include "describe.h"

namespace inkmesh::sim {
namespace {

/// JSON data that no other op has.
std::string make_data(const ClientName& client, Op op, std::size_t bytes) {
  std::string data = "{\"by\":\"" + client + "\",\"op\":" + std::to_string(op) + ",\"p\":\"";
  data.append(bytes, static_cast<char>('a' + op % 26));
  return data + "\"}";
}

}  // namespace

SimClient::SimClient(const Wiring& wiring, ClientName name, NodeIndex node, Random random)
    : wiring_(wiring), name_(std::move(name)), random_(random), node_(node) {}

void SimClient::violation(const Channel& channel, const std::string& text) {
  wiring_.checker.violation(channel, name_ + " at " + wiring_.nodes[node_]->id() + ": " + text);
}

void SimClient::record(const Channel& channel, const std::string& text) {
  wiring_.trace.line(wiring_.agenda.now(), channel, "  " + name_ + " " + text);
}

// ---- the connection

void SimClient::start() {
  if (state_ != State::idle) return;
  connect();
  retry_later();
}

void SimClient::stop() {
  leave(true);
  state_ = State::idle;
}

void SimClient::connect() {
  state_ = State::connecting;
  ++session_;
  wiring_.agenda.after(random_.between(100, 2 * wiring_.options.client_us_max), [this, session = session_] {
    if (session != session_ || state_ != State::connecting) return;
    SimNode& node = *wiring_.nodes[node_];
    if (node.up() && node.server().takes_clients()) {
      opened(node.server().open(*this, session_, is_stream_ ? ConnKind::stream : ConnKind::text));
      return;
    }
    if (!stay_) node_ = static_cast<NodeIndex>((node_ + 1) % wiring_.nodes.size());
    wiring_.agenda.after(random_.between(5'000, 100'000), [this, session] {
      if (session == session_ && state_ == State::connecting) connect();
    });
  });
}

void SimClient::opened(ConnId conn) {
  state_ = State::open;
  conn_ = conn;
  last_sent_ = wiring_.agenda.now();
  if (wiring_.trace.recording()) record({}, "connects to " + wiring_.nodes[node_]->id());
  const bool publish_first = random_.chance(300);
  if (publish_first) pump();
  for (auto& [channel, subscription] : subscriptions_) {
    if (subscription.wanted) send_subscribe(channel, subscription);
  }
  for (const Channel& channel : deleting_)
    send_delete(channel);
  pump();
}

void SimClient::leave(bool node_notices) {
  if (state_ == State::open) {
    // The node notices a lost connection later.
    const SimUs later = node_notices ? 0 : random_.below(1'000'000);
    wiring_.agenda.after(later,
                         [node = wiring_.nodes[node_].get(), starts = wiring_.nodes[node_]->starts(), conn = conn_] {
                           if (node->up() && node->starts() == starts) node->server().close(conn);
                         });
  }
  ++session_;
  conn_ = 0;
  requests_.clear();
  for (auto& [channel, subscription] : subscriptions_) {
    subscription.answered = subscription.live = subscription.complete = subscription.overlaps = false;
    subscription.request = 0;
    subscription.present.reset();
  }
  for (auto& [op, pending] : outbox_)
    pending.sent_at = 0;
}

void SimClient::reconnect(std::optional<NodeIndex> node) {
  if (state_ == State::idle) return;
  if (wiring_.trace.recording()) record({}, "loses its connection");
  leave(false);
  if (node) {
    node_ = *node;
  } else if (!stay_) {
    node_ = static_cast<NodeIndex>(random_.below(wiring_.nodes.size()));
  }
  connect();
}

void SimClient::lost(std::uint64_t session) {
  if (session != session_ || state_ != State::open) return;
  if (wiring_.trace.recording()) record({}, "is disconnected");
  leave(true);
  if (!stay_) node_ = static_cast<NodeIndex>((node_ + 1) % wiring_.nodes.size());
  connect();
}

/// The node closes the connection with it.
void SimClient::on(const SendGoAway& /*away*/) {
  lost(session_);
}

void SimClient::send(Event&& event) {
  last_sent_ = std::max(last_sent_, wiring_.agenda.now() + 20 + random_.below(wiring_.options.client_us_max));
  SimNode* const node = wiring_.nodes[node_].get();
  wiring_.agenda.at(last_sent_, [this, node, starts = node->starts(), conn = conn_, session = session_,
                                 event = std::move(event)]() mutable {
    if (session != session_ || !node->up() || node->starts() != starts || !node->server().is_open(conn)) return;
    node->feed(std::move(event));
  });
}

// ---- subscriptions

void SimClient::subscribe(const Channel& channel, const StartAt& from) {
  Subscription& subscription = subscriptions_[channel];
  subscription.wanted = true;
  if (!subscription.ever) subscription.from = from;
  if (state_ == State::open) send_subscribe(channel, subscription);
}

void SimClient::send_subscribe(const Channel& channel, Subscription& subscription) {
  subscription.overlaps = subscription.request != 0;
  subscription.request = ++last_request_;
  subscription.answered = subscription.live = subscription.complete = false;
  StartAt start = subscription.from;
  if (subscription.ever) start = StartAt{StartAt::Kind::cursor, subscription.seen, 0};
  if (!keeps_labels_) start.cursor.set_label(0);
  subscription.asked = start.cursor;
  if (start.kind == StartAt::Kind::last || start.cursor.label() != 0) {
    Cursor& at_node = start.kind == StartAt::Kind::last ? subscription.at_node : subscription.at_resume;
    at_node = {};
    for (const StoredHead& head : wiring_.nodes[node_]->store().heads()) {
      if (head.channel == channel) at_node.set(head.origin, head.seq);
    }
  }
  requests_[last_request_] = Request{channel, 0};
  send(Subscribe{conn_, last_request_, channel, start, true});
}

void SimClient::unsubscribe(const Channel& channel) {
  const auto found = subscriptions_.find(channel);
  if (found == subscriptions_.end() || !found->second.wanted) return;
  found->second.wanted = false;
  if (state_ == State::open) send(Unsubscribe{conn_, ++last_request_, channel});
}

void SimClient::on(const SendSubscribed& subscribed) {
  const auto found = subscriptions_.find(subscribed.channel);
  if (found == subscriptions_.end())
    return violation(subscribed.channel, "subscribed to a channel that it did not open");
  Subscription& subscription = found->second;
  // The answer to an earlier request: that to the later one follows.
  if (subscribed.id != subscription.request) return;
  const bool from_cursor = subscription.ever || subscription.from.kind == StartAt::Kind::cursor;
  if (from_cursor && subscribed.mode == Mode::delta && !(subscribed.cursor == subscription.asked)) {
    violation(subscribed.channel, "delta begins at " + sim::describe(subscribed.cursor) + ", its cursor was " +
                                      sim::describe(subscription.asked));
  }
  if (subscribed.mode == Mode::full && subscription.asked.label() != 0) {
    start_over(subscribed.channel, subscription);
  } else if (from_cursor && subscribed.mode != Mode::delta && !subscription.asked.empty()) {
    violation(subscribed.channel, "the answer to its cursor is not a delta");
  }
  if (subscribed.mode == Mode::full && !subscribed.cursor.empty()) {
    violation(subscribed.channel, "full begins at " + sim::describe(subscribed.cursor));
  }
  if (!subscription.ever) subscription.start = subscribed.cursor;
  subscription.answered = true;
  subscription.ever = true;
  subscription.seen = subscribed.cursor;
}

/// A cursor of this channel may be refused only for a stroke that the node lacks, and whose origin has ended or left the cluster.
void SimClient::start_over(const Channel& channel, Subscription& subscription) {
  const SimNode& at = *wiring_.nodes[node_];
  const auto is_listed = [&at](const NodeId& id) {
    if (!at.up()) return true;
    const std::vector<NodeId>& listed = at.core().list_in_force().nodes;
    return std::find(listed.begin(), listed.end(), id) != listed.end();
  };
  const auto is_past_end = [&](const auto& entry) {
    const auto runs = [&](const auto& node) {
      return node->up() && node->origin() == entry.first && is_listed(node->id());
    };
    return subscription.at_resume.at(entry.first) < entry.second &&
           std::none_of(wiring_.nodes.begin(), wiring_.nodes.end(), runs);
  };
  const Cursor::Map& asked = subscription.asked.seqs();
  if (subscription.asked.label() == label_of(channel_hash(channel)) &&
      std::none_of(asked.begin(), asked.end(), is_past_end)) {
    violation(channel, "it must start over, although its cursor " + sim::describe(subscription.asked) + " fits");
  }
  ++subscription.restarts;
  subscription.from = {};
  subscription.start = {};
  subscription.strokes.clear();
  subscription.removed = {};
}

void SimClient::on(const SendUnsubscribed& unsubscribed) {
  const auto found = subscriptions_.find(unsubscribed.channel);
  if (found == subscriptions_.end())
    return violation(unsubscribed.channel, "unsubscribed from a channel that it did not open");
  // Presence updates end here, even if the client has subscribed again meanwhile.
  found->second.present.reset();
  if (found->second.wanted && unsubscribed.id < found->second.request) return;
  found->second.answered = found->second.live = false;
}

void SimClient::on(const SendLive& live) {
  const auto found = subscriptions_.find(live.channel);
  if (found == subscriptions_.end() || !found->second.wanted) return;
  Subscription& subscription = found->second;
  if (!subscription.answered) return;
  if (!(live.cursor == subscription.seen)) {
    violation(live.channel,
              "live at " + sim::describe(live.cursor) + ", its cursor is " + sim::describe(subscription.seen));
  }
  if (subscription.complete) violation(live.channel, "live again after it was complete");
  if (subscription.live && !live.complete) violation(live.channel, "live again without being complete");
  subscription.live = true;
  subscription.complete = live.complete;
}

void SimClient::on(const DeliverStrokes& deliver) {
  const Channel& channel = deliver.strokes.front()->channel;
  const auto found = subscriptions_.find(channel);
  if (found == subscriptions_.end()) return violation(channel, "strokes of a channel that it did not open");
  Subscription& subscription = found->second;
  if (!subscription.answered) {
    // The previous subscription may go on until the next one is answered.
    if (subscription.overlaps) return;
    return violation(channel, "strokes before subscribed");
  }
  if (is_stream_ && (deliver.cursor == nullptr || *deliver.cursor != subscription.seen)) {
    violation(channel, "its event ids continue from " + (deliver.cursor ? sim::describe(*deliver.cursor) : "nothing") +
                           ", its cursor is " + sim::describe(subscription.seen));
  }
  for (const StrokePtr& stroke : deliver.strokes) {
    const Seq seen = subscription.seen.at(stroke->origin);
    if (stroke->channel != channel) violation(channel, "strokes of two channels in one batch");
    if (first_seq(*stroke) > seen + 1 || stroke->seq <= seen || (stroke->gap == nullptr && stroke->seq != seen + 1)) {
      violation(channel, stroke->origin + ":" + std::to_string(stroke->seq) + " after " + std::to_string(seen));
      return;
    }
    subscription.seen.set(stroke->origin, stroke->seq);
    if (stroke->removes != nullptr) subscription.removed.add(*stroke->removes);
    subscription.strokes.push_back(stroke);
  }
}

// ---- publishing

Op SimClient::publish(const Channel& channel, std::size_t data_bytes) {
  return publish(channel, Checker::Sent{make_data(name_, last_op_ + 1, data_bytes), nullptr});
}

Op SimClient::remove(const Channel& channel, RangeSet strokes, std::optional<std::size_t> data_bytes) {
  return publish(channel, Checker::Sent{data_bytes ? make_data(name_, last_op_ + 1, *data_bytes) : std::string(),
                                        std::make_shared<const RangeSet>(std::move(strokes))});
}

Op SimClient::replace(const Channel& channel, RangeSet strokes) {
  return publish(channel, Checker::Sent{make_data(name_, last_op_ + 1, 8),
                                        std::make_shared<const RangeSet>(std::move(strokes)), true});
}

void SimClient::clear(const Channel& channel) {
  RangeSet strokes;
  for (const auto& [origin, seq] : subscriptions_[channel].seen.seqs())
    strokes.add(origin, {1, seq});
  if (!strokes.empty()) remove(channel, std::move(strokes));
}

Op SimClient::publish(const Channel& channel, Checker::Sent content) {
  const Op op = ++last_op_;
  wiring_.checker.published(channel, name_, op, content);
  outbox_[op] = Pending{channel, std::move(content), false, 0, 0};
  if (state_ == State::open) pump();
  return op;
}

void SimClient::delete_channel(const Channel& channel) {
  wiring_.checker.delete_asked(channel);
  deleting_.insert(channel);
  if (state_ == State::open) send_delete(channel);
}

void SimClient::send_delete(const Channel& channel) {
  requests_[++last_request_] = Request{channel, 0};
  send(DeleteChannel{conn_, last_request_, channel});
}

void SimClient::forget(const Channel& channel) {
  if (!wiring_.checker.channels().at(channel).delete_asked)
    violation(channel, "it is called deleted, and nobody has deleted it");
  const auto subscription = subscriptions_.find(channel);
  if (subscription != subscriptions_.end()) {
    subscription->second.wanted = subscription->second.answered = subscription->second.live = false;
    subscription->second.present.reset();
  }
  for (auto it = outbox_.begin(); it != outbox_.end();)
    it = it->second.channel == channel ? outbox_.erase(it) : std::next(it);
}

void SimClient::publish_again(const Channel& channel, Op op, std::optional<std::string> other_data) {
  Publish publish{conn_, ++last_request_, channel, name_, op, {}, true, std::nullopt};
  const Checker::Sent& sent = wiring_.checker.channels().at(channel).sent.at({name_, op});
  publish.data = other_data ? *other_data : sent.data;
  publish.removes = sent.removes;
  publish.replaces = sent.replaces;
  requests_[publish.id] = Request{channel, op};
  send(std::move(publish));
}

void SimClient::send_publish(Op op, Pending& pending) {
  const bool retry = std::exchange(pending.sent, true);
  pending.sent_at = wiring_.agenda.now();
  requests_[++last_request_] = Request{pending.channel, op};
  Publish publish{conn_, last_request_, pending.channel, name_, op, pending.content.data, retry};
  publish.removes = pending.content.removes;
  publish.replaces = pending.content.replaces;
  send(std::move(publish));
}

void SimClient::pump() {
  std::size_t in_flight = 0;
  for (auto& [op, pending] : outbox_) {
    if (++in_flight > kInFlightMax) return;
    if (pending.sent_at == 0 && wiring_.agenda.now() >= pending.not_before) send_publish(op, pending);
  }
}

void SimClient::retry_later() {
  wiring_.agenda.after(250_ms, [this] {
    if (state_ == State::idle) return;
    if (state_ == State::open && !outbox_.empty()) {
      Pending& oldest = outbox_.begin()->second;
      const bool impatient = oldest.sent_at != 0 && wiring_.agenda.now() > oldest.sent_at + kPatienceUs;
      if (impatient && random_.chance(300)) {
        reconnect();
      } else {
        if (impatient) oldest.sent_at = 0;
        pump();
      }
    }
    retry_later();
  });
}

void SimClient::on(const SendAck& ack) {
  const auto request = requests_.find(ack.id);
  if (request == requests_.end() || request->second.op == 0 || request->second.channel != ack.channel) {
    return violation(ack.channel, "an ack for an op that it did not publish");
  }
  outbox_.erase(request->second.op);
  requests_.erase(request);
  acks_.push_back(ack);
  pump();
}

void SimClient::on(const SendDeleted& deleted) {
  if (deleted.id) {
    requests_.erase(*deleted.id);
    deleting_.erase(deleted.channel);
    wiring_.checker.deleted(deleted.channel);
  }
  forget(deleted.channel);
}

void SimClient::on(const SendError& error) {
  errors_.push_back(error);
  const auto request = error.id ? requests_.find(*error.id) : requests_.end();
  if (request == requests_.end()) return;
  const auto [channel, op] = request->second;
  requests_.erase(request);
  if (error.code == ErrorCode::deleted) return forget(channel);
  const bool passing = error.code == ErrorCode::storage_full || error.code == ErrorCode::unavailable ||
                       error.code == ErrorCode::rate_limited;
  const auto pending = outbox_.find(op);
  if (!passing) {
    // Another client with its name has used the op first.
    if (error.code == ErrorCode::op_reused && wiring_.checker.channels().at(channel).clashing.count({name_, op}) != 0) {
      outbox_.erase(op);
      return;
    }
    if (op == 0 || pending != outbox_.end()) violation(channel, "error " + sim::describe(error.code));
    return;
  }
  const SimUs again_us = std::max<SimUs>(error.retry_ms, 50) * 1000;
  if (pending != outbox_.end()) {
    pending->second.sent_at = 0;
    pending->second.not_before = wiring_.agenda.now() + again_us;
    return;
  }
  if (op != 0) return;
  wiring_.agenda.after(again_us, [this, channel = channel, session = session_] {
    if (session != session_ || state_ != State::open) return;
    if (deleting_.count(channel) != 0) send_delete(channel);
    Subscription& subscription = subscriptions_[channel];
    if (subscription.wanted && !subscription.answered) send_subscribe(channel, subscription);
  });
}

std::string SimClient::signal_data() const {
  return "{\"session\":" + std::to_string(session_) + "}";
}

void SimClient::signal(const Channel& channel) {
  if (state_ == State::open) send(SignalSent{conn_, channel, {name_, random_.chance(500) ? "at" : "", signal_data()}});
}

void SimClient::ask_presence(const Channel& channel) {
  if (state_ == State::open && !is_stream_) send(PresenceRequest{conn_, ++last_request_, channel});
}

void SimClient::on(const SendPresence& presence) {
  const auto found = subscriptions_.find(presence.channel);
  if (found == subscriptions_.end()) return violation(presence.channel, "presence of a channel that it did not open");
  const auto& view = found->second.present.emplace(Subscription::PresenceView{presence.clients, {}, presence.total});
  const auto not_ascending = [](const Present& a, const Present& b) { return a.client >= b.client; };
  const auto end = presence.clients->end();
  const auto one = std::adjacent_find(presence.clients->begin(), end, not_ascending);
  if (one == end || view.clients().size() == presence.clients->size()) return;
  violation(presence.channel, one->client + " or another client is present twice");
}

SimClient::Subscription::PresentClients SimClient::Subscription::PresenceView::clients() const {
  PresentClients clients;
  for (const Present& each : *list)
    clients.emplace(each.client, each.node);
  for (const auto& [each, joined] : since)
    joined ? static_cast<void>(clients.insert(each)) : static_cast<void>(clients.erase(each));
  return clients;
}

void SimClient::on(const SendPresenceChange& change) {
  const auto found = subscriptions_.find(change.channel);
  if (found == subscriptions_.end() || !found->second.present) return;
  found->second.present->total = change.total;
  for (const Present& left : change.left)
    found->second.present->since[{left.client, left.node}] = false;
  for (const Present& joined : change.joined)
    found->second.present->since[{joined.client, joined.node}] = true;
}

// ---- receiving

void SimClient::receive(std::uint64_t session, const Effect& effect) {
  if (session != session_ || state_ != State::open) return;
  if (wiring_.trace.recording())
    record(channel_of(effect), "receives " + replace_conns(sim::describe(effect), [](auto) { return std::string(); }));
  if (on_receive) on_receive(effect);
  std::visit([this](const auto& value) { on(value); }, effect);
}

void SimClient::on(const DeliverSignals& deliver) {
  for (const Signal& signal : deliver.signals) {
    ++signals_;
    if (signal.client == name_ && signal.data == signal_data()) violation(deliver.channel, "its own signal came back");
  }
  const auto found = subscriptions_.find(deliver.channel);
  if (found == subscriptions_.end()) violation(deliver.channel, "a signal of a channel that it did not open");
}

std::string SimClient::describe(const Channel& channel) const {
  std::string text = name_ + " at " + wiring_.nodes[node_]->id() + (connected() ? "" : " (not connected)");
  if (!outbox_.empty()) {
    text += ", " + std::to_string(outbox_.size()) + " without an ack, the first " + name_ + "/" +
            std::to_string(outbox_.begin()->first);
  }
  for (const auto& [name, subscription] : subscriptions_) {
    if (!channel.empty() && name != channel) continue;
    text += "; " + (channel.empty() ? name + " " : "") + (subscription.answered ? "" : "un") + "answered " +
            (subscription.live ? "live " : "not live ") + (subscription.complete ? "complete" : "incomplete");
    if (channel.empty()) text += " " + sim::describe(subscription.seen);
  }
  return text;
}

}  // namespace inkmesh::sim
