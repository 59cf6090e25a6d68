#include "describe.h"

#include <algorithm>
#include <array>
#include <cctype>
#include <sstream>
#include <type_traits>
#include <variant>

namespace inkmesh::sim {
namespace {

template <typename... Cases>
struct Overloaded : Cases... {
  using Cases::operator()...;
};
template <typename... Cases>
Overloaded(Cases...) -> Overloaded<Cases...>;

template <typename... Parts>
std::string join(const Parts&... parts) {
  std::ostringstream out;
  (out << ... << parts);
  return out.str();
}

std::string conn_text(ConnId conn) {
  return join(is_http(conn) ? "http" : "conn", conn & kConnCounterMax);
}

std::string mode_text(Mode mode) {
  constexpr std::array names{"delta", "full", "since", "live", "last"};
  return names.at(static_cast<std::size_t>(mode));
}

std::string start_text(const StartAt& start) {
  switch (start.kind) {
    case StartAt::Kind::full:
      return "full";
    case StartAt::Kind::cursor:
      return "cursor " + describe(start.cursor);
    case StartAt::Kind::since:
      return join("since ", start.since);
    case StartAt::Kind::live:
      return "live";
    case StartAt::Kind::last:
      return join("last ", start.last);
  }
  return "?";
}

template <typename T, typename = void>
struct HasChannel : std::false_type {};
template <typename T>
struct HasChannel<T, std::enable_if_t<std::is_same_v<decltype(T::channel), Channel>>> : std::true_type {};

template <typename Variant>
Channel member_channel(const Variant& variant) {
  return std::visit(
      [](const auto& value) -> Channel {
        if constexpr (HasChannel<std::decay_t<decltype(value)>>::value) {
          return value.channel;
        } else {
          return {};
        }
      },
      variant);
}

std::string query_text(const IndexQuery& query) {
  constexpr std::array names = {"look-up",     "list",      "filter",      "list-due",      "sum",
                                "put-to-rest", "give-away", "revocations", "add-to-history"};
  static_assert(names.size() == std::variant_size_v<IndexQuery>);
  std::string text = names.at(query.index());
  if (const auto* const look_up = std::get_if<LookUp>(&query)) {
    for (const Channel& channel : look_up->channels)
      text += " " + channel;
  } else if (const auto* const give = std::get_if<GiveAway>(&query)) {
    for (const GiveAway::Item& item : give->items)
      text += " " + item.channel;
  }
  return text;
}

template <typename Item, typename Get>
std::string groups_text(const std::vector<Item>& items, Get get) {
  Strokes strokes;
  for (const Item& item : items)
    strokes.push_back(get(item));
  return describe(strokes);
}

}  // namespace

std::string describe(const Cursor& cursor) {
  if (cursor.empty()) return "-";
  std::string text;
  for (const auto& [origin, seq] : cursor.seqs()) {
    if (!text.empty()) text += ' ';
    text += join(origin, ":", seq);
  }
  return text;
}

std::string describe(const Strokes& strokes) {
  std::string text;
  for (std::size_t i = 0; i < strokes.size();) {
    std::size_t last = i;
    while (last + 1 < strokes.size() && strokes[last + 1]->origin == strokes[i]->origin &&
           strokes[last + 1]->channel == strokes[i]->channel &&
           first_seq(*strokes[last + 1]) == strokes[last]->seq + 1) {
      ++last;
    }
    text += join(i == 0 ? "" : ", ", strokes[i]->channel, " ", strokes[i]->origin, ":", first_seq(*strokes[i]));
    if (strokes[last]->seq != first_seq(*strokes[i])) text += join("..", strokes[last]->seq);
    i = last + 1;
  }
  return text.empty() ? "-" : text;
}

std::string describe(ErrorCode code) {
  constexpr std::array<const char*, 13> names{
      "bad_message",       "bad_channel",  "too_large", "rate_limited", "forbidden", "unauthorized", "not_subscribed",
      "too_many_channels", "storage_full", "op_reused", "not_found",    "deleted",   "unavailable"};
  return names.at(static_cast<std::size_t>(code));
}

std::string describe(const Confirm& m) {
  return join(m.channel, " ", describe(m.heads));
}

std::string describe(const Offer& m) {
  return join("offer ", m.channel, " ", describe(m.heads));
}

std::string describe(const HeadsWanted& m) {
  return join("wanted ", m.channel);
}

std::string describe(const LinkMessage& message) {
  return std::visit(
      Overloaded{
          [](const InterestWant&) -> std::string { return "interest-want"; },
          [](const InterestFull& m) { return join("interest-full v", m.version, " ", m.channels.size(), " channels"); },
          [](const StrokeRun& m) { return join(m.repair ? "repair " : "run ", describe(m.strokes)); },
          [](const Pull& m) {
            return join("pull #", m.request, " ", m.channel, " past ", describe(m.cursor),
                        m.interested ? " interested" : "");
          },
          [](const PullDone& m) {
            return join("pull-done #", m.request, " ", m.channel, " heads ", describe(m.heads), m.more ? " more" : "",
                        m.complete ? " complete" : "", m.needs_resync ? " needs-resync" : "");
          },
          [](const Heads& m) {
            std::ostringstream out;
            out << "heads";
            for (const Heads::Entry& entry : m.entries)
              out << ' ' << std::visit([](const auto& one) { return describe(one); }, entry);
            return out.str();
          },
          [](const Fetch& m) { return join("fetch ", m.channel, " ", m.origin, ":", m.first, "..", m.last); },
          [](const StoreFull&) -> std::string { return "store-full"; },
          [](const Digest& m) { return join("digest #", m.comparison, " ", m.nodes.size(), " nodes"); },
          [](const DigestReply& m) {
            return join("digest-reply #", m.comparison, " ", m.children.size(), " children");
          },
          [](const HandoverQuery& m) { return join("handover-query #", m.token); },
          [](const HandoverDone& m) { return join("handover-done #", m.token); },
          [](const OpQuery& m) { return join("op-query #", m.request, " ", m.channel, " ", m.client, "/", m.op); },
          [](const OpAnswer& m) {
            if (!m.found) return join("op-answer #", m.request, " unknown");
            return m.removed ? join("op-answer #", m.request, " removed")
                             : join("op-answer #", m.request, " ", m.origin, ":", m.seq);
          },
          [](const SignalMessage& m) { return join("signal ", m.channel, " ", m.signal.client); },
          [](const AddressedSignal& m) { return join("signal ", m.message.channel, " to ", m.to); },
          [](const PresenceFull& m) {
            return join("presence-full ", m.channel, " v", m.version, " ", m.present.size(), " present");
          },
          [](const PresenceDelta& m) {
            return join("presence-delta ", m.channel, " from v", m.from, " +", m.joined.size(), " -", m.left.size());
          },
          [](const PresenceWant& m) { return join("presence-want ", m.channel); },
          [](const HistoryPull& m) { return join("history-pull #", m.request, " ", m.channel); },
          [](const HistoryRun& m) { return join("history-run #", m.request, " ", describe(m.run.strokes)); },
          [](const ListProgress& m) { return join("list ", m.list_hash, " stage ", static_cast<int>(m.stage)); },
          [](const Stored& m) { return join("stored ", m.commits); },
          [](const LossReport& m) { return join("losses ", m.is_lost ? "own " : "", m.last.since_us); },
          [](const BacklogReport& m) -> std::string { return m.has_backlog ? "backlog" : "no backlog"; },
          [](const SizeReport& m) { return join("size ", m.drawing, " ", m.bytes); },
          [](const NodesGivenUp& m) { return join("given-up ", m.nodes.size(), " nodes"); },
          [&](const auto&) { return join("message of kind ", message.index()); },
      },
      message);
}

std::string describe(const Event& event) {
  return std::visit(
      Overloaded{
          [](const ConnOpened& e) { return join("opened ", conn_text(e.conn), " by ", e.client); },
          [](const AccessChanged& e) { return join("access-changed ", conn_text(e.conn)); },
          [](const ConnClosed& e) { return join("closed ", conn_text(e.conn)); },
          [](const SendCredit& e) { return join("written ", conn_text(e.conn), " ", e.credit_bytes); },
          [](const Subscribe& e) {
            return join("subscribe ", conn_text(e.conn), " #", e.id, " ", e.channel, " ", start_text(e.start));
          },
          [](const Unsubscribe& e) { return join("unsubscribe ", conn_text(e.conn), " #", e.id, " ", e.channel); },
          [](const Publish& e) {
            return join("publish ", conn_text(e.conn), " #", e.id, " ", e.channel, " ", e.client, "/", e.op,
                        e.retry ? " retry" : "");
          },
          [](const SignalSent& e) { return join("signal ", conn_text(e.conn), " ", e.channel); },
          [](const PresenceRequest& e) { return join("presence ", conn_text(e.conn), " #", e.id, " ", e.channel); },
          [](const HistoryRequest& e) {
            return join("history ", conn_text(e.conn), " ", e.channel, " ", start_text(e.start));
          },
          [](const Committed& e) { return join("committed #", e.ticket); },
          [](const AppendFailed& e) {
            return join("append-failed #", e.ticket, e.error == AppendError::full ? " full" : "");
          },
          [](const ReadDone& e) {
            return join("read-done #", e.ticket, " ", describe(e.strokes), e.more ? " more" : "");
          },
          [](const OpFound& e) { return join("op-found #", e.ticket, e.known ? " known" : " unknown"); },
          [](const Compacted& e) {
            return join("compacted #", e.ticket, " ", e.removed, " strokes", e.done ? "" : ", not done",
                        e.duplicates.empty() ? "" : ", duplicates are left");
          },
          [](const FreeMemory& e) { return join("free-memory ", e.subscriber_bytes, e.full ? " full" : ""); },
          [](const DamageFound& e) { return join("damage-found ", e.channel, " ", e.damaged.size()); },
          [](const Impaired& e) { return join("impaired ", e.reasons.size()); },
          [](const StoreBacklog& e) -> std::string { return e.has_backlog ? "store-backlog" : "store-caught-up"; },
          [](const StoreFill& e) -> std::string { return e.refuse_publishes ? "store-fill high" : "store-fill low"; },
          [](const GossipReceived& e) {
            return join(std::holds_alternative<Heartbeat>(e.message.body) ? "heartbeat of " : "interest-delta of ",
                        e.message.node);
          },
          [](const FrameReceived& e) { return join("frame of ", e.peer, " ", e.frame.messages.size(), " messages"); },
          [](const PeerAnswered& e) { return join("answered by ", e.hello.node, ", accepts ", e.hello.accepts); },
          [](const PeerDialled& e) { return join("dialled by ", e.hello.node, e.first ? " anew" : ""); },
          [](const PeerDisconnected& e) { return join("disconnected ", e.peer); },
          [](const Freeze& e) { return join(e.frozen ? "freeze " : "unfreeze ", e.channel); },
          [](const DeleteChannel& e) { return join("delete ", conn_text(e.conn), " #", e.id, " ", e.channel); },
          [](const Erased& e) { return join("erased ", e.channel, e.done ? "" : " not done"); },
          [](const IndexAnswered& e) { return join("index-answer #", e.ticket); },
          [](const Tick&) -> std::string { return "tick"; },
          [](const ListChanged& e) { return join("reload with ", e.list.nodes.size(), " nodes"); },
          [](const GiveUpNodes& e) { return join("give up ", e.nodes.size(), " nodes"); },
          [](const Drain&) -> std::string { return "drain"; },
          [](const auto&) -> std::string { return "another event"; },
      },
      event);
}

std::string describe(const Effect& effect) {
  return std::visit(
      Overloaded{
          [](const SendSubscribed& e) {
            return join("subscribed ", conn_text(e.conn), " #", e.id, " ", e.channel, " ", mode_text(e.mode), " ",
                        describe(e.cursor));
          },
          [](const SendLive& e) {
            return join("live ", conn_text(e.conn), " ", e.channel, " ", describe(e.cursor),
                        e.complete ? " complete" : " incomplete");
          },
          [](const SendUnsubscribed& e) {
            return join("unsubscribed ", conn_text(e.conn), " #", e.id, " ", e.channel);
          },
          [](const DeliverStrokes& e) { return join("deliver ", describe(e.strokes), " to ", e.to->size()); },
          [](const DeliverPlain& e) { return join("deliver-plain ", e.events.size(), " to ", e.to->size()); },
          [](const DeliverSignals& e) {
            return join("deliver-signals ", e.channel, " ", e.signals.size(), " to ", e.to->size());
          },
          [](const SendAck& e) {
            if (e.removed) return join("ack ", conn_text(e.conn), " #", e.id, " ", e.channel, " removed");
            return join("ack ", conn_text(e.conn), " #", e.id, " ", e.channel, " ", e.origin, ":", e.seq, " copies ",
                        e.copies, e.duplicate ? " duplicate" : "");
          },
          [](const SendError& e) { return join("error ", conn_text(e.conn), " ", describe(e.code), " ", e.message); },
          [](const SendPresence& e) {
            return join("presence ", conn_text(e.conn), " ", e.channel, " ", e.clients->size());
          },
          [](const SendPresenceChange& e) {
            return join("presence-change ", e.channel, " +", e.joined.size(), " -", e.left.size(), " to ",
                        e.to->size());
          },
          [](const HistoryPage& e) {
            return join("history ", conn_text(e.conn), " ", e.channel, " ", describe(e.strokes), e.more ? " more" : "",
                        e.complete ? " complete" : " incomplete");
          },
          [](const Append& e) {
            return join("append #", e.ticket, " g", e.generation, " ",
                        groups_text(e.items, [](const Append::Item& item) { return item.stroke; }));
          },
          [](const Repair& e) { return join("repair #", e.ticket, " ", describe(e.strokes)); },
          [](const MetaEntry& e) { return join("note ", e.name, " ", e.value); },
          [](const Read& e) { return join("read #", e.ticket, " ", e.channel, " past ", describe(e.after)); },
          [](const FindOp& e) { return join("find-op #", e.ticket, " ", e.channel, " ", e.client, "/", e.op); },
          [](const SendGossip& e) -> std::string {
            return std::holds_alternative<Heartbeat>(e.message.body) ? "heartbeat" : "interest-delta";
          },
          [](const SendFrame& e) {
            std::string text = join("to ", e.peer, ":");
            for (const LinkMessage& message : e.frame.messages)
              text += " [" + describe(message) + "]";
            return text;
          },
          [](const SendFrozen& e) {
            return join(e.frozen ? "frozen " : "unfrozen ", conn_text(e.conn), " ", e.channel);
          },
          [](const SendDeleted& e) {
            return join("deleted ", conn_text(e.conn), e.id ? join(" #", *e.id) : "", " ", e.channel);
          },
          [](const Compact& e) { return join("compact #", e.ticket, " ", e.channel, " up to ", describe(e.upto)); },
          [](const AskIndex& e) { return join("ask-index #", e.ticket, " ", query_text(e.query)); },
          [](const Erase& e) { return join("erase ", e.channel); },
          [](const TakeClients& e) -> std::string { return e.takes ? "take clients" : "take no clients: " + e.reason; },
          [](const SendHello& e) { return join("hello to ", e.peer, ", accepts ", e.accepts); },
          [](const Redial& e) { return join("redial ", e.peer); },
          [](const ProbePeer& e) { return join("probe ", e.peer); },
          [](const SetPeers& e) { return join("links to ", e.nodes.size(), " nodes, list ", e.list_hash); },
          [](const LogLine& e) { return join("says ", e.text); },
          [](const Halt& e) { return join("halts: ", e.reason); },
          [](const auto&) -> std::string { return "another effect"; },
      },
      effect);
}

std::string replace_conns(const std::string& text, const std::function<std::string(std::uint64_t)>& word) {
  std::istringstream words(text);
  std::string replaced;
  for (std::string each; std::getline(words, each, ' ');) {
    const bool conn = each.size() > 4 && each.rfind("conn", 0) == 0 &&
                      std::all_of(each.begin() + 4, each.end(), [](unsigned char c) { return std::isdigit(c) != 0; });
    if (conn) each = word(std::stoull(each.substr(4)));
    if (conn && each.empty()) continue;
    replaced += (replaced.empty() ? "" : " ") + each;
  }
  return replaced;
}

Channel channel_of(const LinkMessage& message) {
  return member_channel(message);
}

Channel channel_of(const Event& event) {
  return member_channel(event);
}

Channel channel_of(const Effect& effect) {
  if (const auto* deliver = std::get_if<DeliverStrokes>(&effect)) return deliver->strokes.front()->channel;
  if (const auto* frame = std::get_if<SendFrame>(&effect)) {
    Channel channel;
    for (const LinkMessage& message : frame->frame.messages) {
      const Channel of = channel_of(message);
      if (of.empty()) continue;
      if (!channel.empty() && channel != of) return {};
      channel = of;
    }
    return channel;
  }
  return member_channel(effect);
}

}  // namespace inkmesh::sim
