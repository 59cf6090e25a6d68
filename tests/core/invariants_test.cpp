// Bytes from a client or a peer must never trip an invariant. Here both send random messages that the wire format allows, with no regard
// for the protocol. Names and numbers come from small sets, so that the messages meet each other's state.
#include <gtest/gtest.h>

#include <cstdlib>
#include <deque>
#include <memory>
#include <random>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "base/invariant.h"
#include "core/two_nodes.h"
#include "inkmesh/core_status.h"
#include "model/deleted_channels.h"
#include "model/gaps.h"
#include "model/revocation_stroke.h"
#include "support/memory_store.h"
#include "wire/mesh_codec.h"

namespace inkmesh::invariants_test {
namespace {

class RandomInput {
 public:
  explicit RandomInput(unsigned seed) : random_(seed) {}

  std::uint64_t below(std::uint64_t end) {
    return random_() % end;
  }
  bool one_in(std::uint64_t times) {
    return below(times) == 0;
  }
  NodeId peer() {
    return pick<NodeId>({"ws1", "ws2"});
  }
  /// Peers answer with the numbers that the node has used.
  void note_request(std::uint64_t request) {
    requests_[below(requests_.size())] = request;
  }

  Event of_client() {
    const ConnId conn = 1 + below(3);
    const RequestId id = 1 + below(5);
    switch (below(12)) {
      case 0:
      case 1:
        return Subscribe{conn, id, drawing(), start()};
      case 2:
        return Unsubscribe{conn, id, drawing()};
      case 3:
        return HistoryRequest{conn + 10, drawing(), start(), one_in(2), one_in(2)};
      case 4:
        return SignalSent{conn, drawing(), {client(), "k", "1"}};
      case 5:
        return PresenceRequest{conn, id, drawing()};
      case 6:
        if (one_in(20)) return Freeze{conn, drawing(), one_in(2)};
        if (one_in(20)) return DeleteChannel{conn, id, drawing()};
        return SendCredit{conn, below(1000)};
      default:
        Publish publish{conn, id, drawing(), client(), 1 + below(40), pick<std::string>({"1", "2"}), one_in(4)};
        publish.is_op_unread = true;
        if (one_in(4)) publish.removes = removes();
        return publish;
    }
  }

  LinkMessage of_peer() {
    switch (below(20)) {
      case 0:
        return Pull{request(), channel(), cursor(), one_in(2)};
      case 1:
      case 2:
        return PullDone{request(), channel(), cursor(), one_in(4), !one_in(4), one_in(4)};
      case 3:
      case 4:
        return Heads{{Confirm{channel(), cursor()}}};
      case 5:
        return Heads{{Offer{channel(), cursor(), random_()}, HeadsWanted{channel()}}};
      case 6:
        return Fetch{channel(), origin(), 1 + below(4), 4 + below(4)};
      case 7:
        return OpQuery{request(), channel(), client(), 1 + below(40)};
      case 8:
        return OpAnswer{request(), !one_in(3), origin(), number(), random_() >> 12U, random_(), one_in(4)};
      case 9:
        return comparison();
      case 10:
        return note();
      case 11:
        return about_clients();
      case 12:
        return pick<LinkMessage>({HistoryPull{request(), channel(), cursor()}, HistoryRun{request(), run()},
                                  HistoryDone{request(), channel(), one_in(4), one_in(4)}});
      default:
        return run();
    }
  }

 private:
  template <typename Value>
  Value pick(const std::vector<Value>& values) {
    return values[below(values.size())];
  }
  Channel drawing() {
    return pick<Channel>({"a", "b", "c", "short_history"});
  }
  Channel channel() {
    return one_in(8) ? kDeletionsChannel : drawing();
  }
  /// Also the node's own, and that of its last process.
  Origin origin() {
    return pick<Origin>({"ws1~aaaaaaaa", "ws2~aaaaaaaa", "me~bbbbbbbb", "me~cccccccc", "gone~dddddddd"});
  }
  ClientName client() {
    return pick<ClientName>({"ann", "ben"});
  }
  Seq number() {
    return one_in(50) ? kNumberMax - below(3) : 1 + below(one_in(2) ? 3 : 12);
  }
  std::uint64_t request() {
    return pick(requests_);
  }
  Cursor cursor() {
    Cursor heads;
    for (std::uint64_t left = below(4); left > 0; --left)
      heads.set(origin(), number());
    return heads;
  }
  StartAt start() {
    const auto kind = static_cast<StartAt::Kind>(below(4));
    return {kind, kind == StartAt::Kind::cursor ? cursor() : Cursor(),
            kind == StartAt::Kind::since ? random_() >> 12U : 0};
  }
  std::shared_ptr<const RangeSet> removes() {
    RangeSet ranges;
    const Seq one = number();
    const Seq other = number();
    ranges.add(origin(), {std::min(one, other), std::max(one, other)});
    if (one_in(4)) ranges.add("aaaaaaaa~expunged", {1, 1});
    return std::make_shared<const RangeSet>(std::move(ranges));
  }

  /// Some are cut short, or have a letter that is no digit.
  std::string revocation_text() {
    Revocation revocation;
    revocation.before_s = static_cast<std::int64_t>(random_() >> 1U);
    revocation.until_s = static_cast<std::int64_t>(random_() >> 1U);
    std::string text = core::revocation_data(revocation);
    const std::size_t inside = 1 + below(text.size() - 2);
    if (one_in(3)) return text.substr(0, inside) + '"';
    if (one_in(3)) text[inside] = 'z';
    return text;
  }

  StrokeRun run() {
    StrokeRun made{{}, one_in(10)};
    const Channel name = channel();
    const Origin writer = origin();
    for (Seq next = number(); next <= kNumberMax && (made.strokes.empty() || !one_in(3));) {
      Stroke stroke{name, writer, next, random_() >> 12U, client(), 1 + below(40), "1"};
      if (name == kDeletionsChannel && one_in(3)) stroke.data = revocation_text();
      if (name == kDeletionsChannel && one_in(10)) stroke.data = core::DeletedChannels::deletion_of(channel());
      if (one_in(4)) {
        stroke = Stroke{name, writer, std::min(kNumberMax, next + number() - 1), stroke.ts, {}, 0, {}};
        stroke.gap = std::make_shared<const Gap>(Gap{next, one_in(3) ? core::kUnknownHash : random_(), {}});
      }
      if (one_in(5)) stroke.removes = removes();
      next = stroke.seq + 1;
      made.strokes.push_back(std::make_shared<const Stroke>(std::move(stroke)));
    }
    return made;
  }

  LinkMessage comparison() {
    const std::vector<DigestNode> root = {{0, 0, random_()}};
    return pick<LinkMessage>({Digest{request(), root}, DigestReply{request(), root}, HandoverDone{request()},
                              HandoverQuery{request(), pick<Epoch>({"", "bbbbbbbb", "eeeeeeee"}), one_in(2)},
                              StoreFull{}});
  }

  LinkMessage note() {
    return pick<LinkMessage>(
        {Unfit{}, LacksStroke{channel(), origin(), number()}, HashWanted{channel(), origin(), number()},
         HashFound{channel(), origin(), number(), random_()}, Uncounted{}, DroppingCopies{{drawing()}},
         MayDropCopies{request(), random_()}, DropCopies{request(), random_()}, NodesGivenUp{random_(), {peer()}},
         Stored{random_() % 100}, LossReport{one_in(2), {number(), one_in(2), {peer()}}}});
  }

  LinkMessage about_clients() {
    const std::vector<PresenceEntry> people = {{1 + below(3), client()}};
    return pick<LinkMessage>({InterestWant{}, InterestFull{below(4), {channel_hash(channel())}},
                              SignalMessage{channel(), {client(), "k", "1"}},
                              AddressedSignal{client(), {channel(), {client(), "", "1"}}},
                              PresenceFull{channel(), below(4), people},
                              PresenceDelta{channel(), below(4), people, {1 + below(3)}}, PresenceWant{channel()}});
  }

  std::mt19937_64 random_;
  std::vector<std::uint64_t> requests_ = {1, 2, 3};
};

/// A core with a correct store, which answers a few turns late and refuses some writes.
class Node {
 public:
  explicit Node(unsigned seed)
      : input_(seed),
        is_sync_(settings(seed).durability == Durability::sync),
        core_(settings(seed), store_.at_start()) {
    for (const char* const peer : {"ws1", "ws2"})
      turn(answer_of(peer, core_.hello().list_hash));
    for (ConnId conn = 1; conn <= 3; ++conn)
      turn(ConnOpened{conn, "ann"});
  }

  void take_random_event() {
    if (input_.one_in(8)) {
      now_.monotonic_ms += input_.below(400);
      now_.wall_us = kStartUs + now_.monotonic_ms * 1000;
      turn(Tick{});
    } else if (input_.one_in(4)) {
      turn(input_.of_client());
    } else if (auto frame = wire::decode_frame(wire::encode(Frame{{input_.of_peer()}}))) {
      turn(frame_of(input_.peer(), std::move(frame->messages)));
    }
    while (!requests_.empty() && !input_.one_in(3)) {
      const Effect request = std::move(requests_.front());
      requests_.pop_front();
      serve(request);
    }
  }

  CoreStatus status() const {
    return core_.status();
  }

 private:
  static constexpr TimeUs kStartUs = 1'700'000'000'000'000;

  static CoreSettings settings(unsigned seed) {
    CoreSettings made = two_nodes();
    made.nodes.emplace_back("ws2");
    made.durability = seed % 3 == 0 ? Durability::async : Durability::sync;
    made.keep = {{"short_history", 0, 5, 0, 0}};
    made.timer_scale = 100;
    made.compact_after_ms = made.extra_copies_ms = 50'000;
    return made;
  }

  void turn(Event event) {
    Effects effects;
    core_.step(std::move(event), now_, effects);
    core_.end_turn(now_, effects);
    core_.check_invariants();
    for (Effect& effect : effects) {
      if (const auto* const sent = std::get_if<SendFrame>(&effect)) {
        note_requests(sent->frame);
      } else {
        requests_.push_back(std::move(effect));
      }
    }
  }

  void note_requests(const Frame& frame) {
    // The encoder has invariants too.
    ASSERT_TRUE(wire::decode_frame(wire::encode(frame))) << "the node sends a frame that its peers refuse";
    for (const LinkMessage& message : frame.messages) {
      if (const auto* const pull = std::get_if<Pull>(&message)) input_.note_request(pull->request);
      if (const auto* const pull = std::get_if<HistoryPull>(&message)) input_.note_request(pull->request);
      if (const auto* const query = std::get_if<OpQuery>(&message)) input_.note_request(query->request);
      if (const auto* const digest = std::get_if<Digest>(&message)) input_.note_request(digest->comparison);
      if (const auto* const query = std::get_if<HandoverQuery>(&message)) input_.note_request(query->token);
    }
  }

  void serve(const Effect& effect) {
    if (const auto* const append = std::get_if<Append>(&effect)) {
      // Later Appends of a failed one's generation fail too. With durability async a failure halts the node.
      if (is_sync_ && input_.one_in(50)) failed_generation_ = std::max(failed_generation_, append->generation);
      if (append->generation <= failed_generation_) return turn(AppendFailed{append->ticket, AppendError::failed});
      turn(Committed{append->ticket, store_.append({append}).duplicates});
    } else if (const auto* const repair = std::get_if<Repair>(&effect)) {
      store_.repair(*repair);
      turn(Committed{repair->ticket});
    } else if (const auto* const read = std::get_if<Read>(&effect)) {
      turn(store_.read(*read));
    } else if (const auto* const find = std::get_if<FindOp>(&effect)) {
      turn(OpFound{find->ticket, store_.find_op(find->channel, find->client, find->op)});
    } else if (const auto* const compact = std::get_if<Compact>(&effect)) {
      turn(store_.compact(*compact));
    } else if (const auto* const erase = std::get_if<Erase>(&effect)) {
      turn(store_.erase(erase->channel));
    } else if (const auto* const ask = std::get_if<AskIndex>(&effect)) {
      turn(IndexAnswered{ask->ticket, store_.ask(ask->query)});
    }
  }

  RandomInput input_;
  const bool is_sync_;
  std::uint64_t failed_generation_ = 0;
  store::MemoryStore store_;
  Core core_;
  Now now_{1000, kStartUs};
  std::deque<Effect> requests_;
};

struct Broken {
  std::string what;
};

/// INKMESH_SEEDS lengthens the search.
TEST(Invariants, NoMessageOfAClientOrAPeerTripsOne) {
  const char* const given = std::getenv("INKMESH_SEEDS");
  const unsigned seeds = given == nullptr ? 30 : static_cast<unsigned>(std::stoul(given));
  const auto before = std::exchange(on_broken_invariant, [](const char* what) { throw Broken{what}; });
  CoreStatus sum;
  for (unsigned seed = 1; seed <= seeds; ++seed) {
    try {
      Node node(seed);
      for (int events = 0; events < 1500; ++events)
        node.take_random_event();
      const CoreStatus status = node.status();
      sum.strokes_accepted += status.strokes_accepted;
      sum.strokes_delivered += status.strokes_delivered;
      sum.strokes_compacted += status.strokes_compacted;
      sum.deleted_channels += status.deleted_channels;
    } catch (const Broken& broken) {
      ADD_FAILURE() << "seed " << seed << ": " << broken.what;
    }
  }
  on_broken_invariant = before;
  // The input reaches the paths that have invariants.
  EXPECT_GT(sum.strokes_accepted, seeds);
  EXPECT_GT(sum.strokes_delivered, seeds);
  EXPECT_GT(sum.strokes_compacted, 0U);
  EXPECT_GT(sum.deleted_channels, 0U);
}

}  // namespace
}  // namespace inkmesh::invariants_test
