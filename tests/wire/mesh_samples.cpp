#include "mesh_samples.h"

#include <algorithm>
#include <memory>
#include <tuple>
#include <type_traits>
#include <utility>

#include "message_fields.h"

namespace inkmesh::test {
namespace {

template <class T, class Make>
std::vector<T> some(Random& random, std::size_t count_max, Make make) {
  std::vector<T> values;
  for (std::uint64_t n = random.between(0, count_max); n > 0; --n)
    values.push_back(make());
  return values;
}

std::vector<std::uint64_t> hashes(Random& random) {
  return some<std::uint64_t>(random, 9, [&random] { return random.bits(); });
}

DigestNode digest_node(Random& random) {
  const auto depth = static_cast<std::uint8_t>(random.between(0, 16));
  const std::uint64_t prefix = depth == 0 ? 0 : random.bits() >> (64U - 4U * depth) << (64U - 4U * depth);
  return {depth, prefix, random.bits()};
}

std::string user_id(Random& random) {
  return random.chance(2) ? "" : "Анна|" + random.client() + "\\\"";
}

PresenceEntry present(Random& random) {
  PresenceEntry entry{random.bits(), random.client(), nullptr};
  const std::string user = user_id(random);
  if (!user.empty()) entry.user = std::make_shared<const User>(User{user, random.chance(2) ? "Ann" : "", "#e5383b"});
  return entry;
}

/// At least one range, with names that `name` makes.
template <class Name>
RangeSet ranges(Random& random, Name name) {
  RangeSet set;
  for (std::uint64_t left = random.between(1, 4); left > 0; --left) {
    const std::string of = name();
    for (std::uint64_t more = random.between(1, 3); more > 0; --more) {
      const std::uint64_t first = random.number(1);
      set.add(of, {first, random.number(first)});
    }
  }
  return set;
}

std::shared_ptr<const RangeSet> removes(Random& random) {
  if (!random.chance(4)) return nullptr;
  return std::make_shared<const RangeSet>(ranges(random, [&random] { return random.origin(); }));
}

StrokePtr gap(Random& random, const Channel& channel, const Origin& origin, Seq first, Seq last) {
  Gap gap{first, random.bits(), {}};
  if (!random.chance(5))
    gap.ops = ranges(random, [&random] { return random.chance(5) ? random.origin() : random.client(); });
  Stroke stroke;
  stroke.channel = channel;
  stroke.origin = origin;
  stroke.seq = last;
  stroke.ts = random.number();
  stroke.removes = removes(random);
  stroke.gap = std::make_shared<const Gap>(std::move(gap));
  return std::make_shared<const Stroke>(std::move(stroke));
}

Heads::Entry heads_entry(Random& random) {
  const bool is_confirm = !random.chance(2);
  const Channel channel = random.channel();
  const Cursor heads = random.cursor(3);
  if (is_confirm) return Confirm{channel, heads};
  const std::uint64_t hash = random.bits();
  if (heads.empty()) return HeadsWanted{channel};
  return Offer{channel, heads, hash};
}

OpAnswer op_answer(Random& random) {
  if (random.chance(3)) return {random.bits(), false, {}, 0, 0, 0};
  if (random.chance(3)) return {random.bits(), true, {}, 0, 0, 0, true};
  return {random.bits(), true, random.origin(), random.number(1), random.number(), random.bits()};
}

Fetch fetch(Random& random) {
  const Seq first = random.number(1);
  return {random.channel(), random.origin(), first, random.number(first)};
}

FeedPosition feed_position(Random& r) {
  return r.chance(3) ? FeedPosition() : FeedPosition{r.epoch(), r.number(1)};
}

CopyPosition copy_position(Random& r) {
  return {r.chance(2), r.chance(2) ? r.channel() : "", feed_position(r)};
}

SurveyQuestion survey_question(Random& r) {
  const auto item = [&r] {
    const StrokesWanted::Hole hole{r.origin(), r.number(1)};
    return StrokesWanted::Item{r.channel(), r.cursor(3), r.chance(2) ? std::optional(hole) : std::nullopt};
  };
  const auto log = [&r] {
    if (r.chance(2)) return GivenLog{r.channel(), r.origin(), r.number(1), r.bits()};
    const StrokeRun run = random_run(r, 3);
    return GivenLog{run.channel(), run.origin(), first_seq(*run.strokes.front()) - 1, r.bits(), run.strokes};
  };
  const auto history = [&r] {
    HistoryGiven given{{}, r.chance(2)};
    while (given.strokes.empty()) {
      for (const StrokePtr& stroke : random_run(r, 3).strokes) {
        if (stroke->gap == nullptr) given.strokes.push_back({stroke, r.number()});
      }
    }
    return given;
  };
  const std::vector<Question> kinds{
      history(),
      LogsGiven{some<GivenLog>(r, 3, log), r.number()},
      ChangesWanted{feed_position(r), r.chance(2) ? "team 7/" : "", r.between(1, kEntriesMax)},
      SizesWanted{static_cast<SizesWanted::Kind>(r.between(0, 2)),
                  {r.chance(2), r.channel().substr(0, 3), "", r.between(1, kEntriesMax)}},
      ConnectionsWanted{r.chance(2) ? r.channel() : "", user_id(r)},
      CopiesWanted{copy_position(r)},
      BackupNotice{r.chance(2) ? std::optional(r.number()) : std::nullopt,
                   r.chance(2) ? std::optional(r.number()) : std::nullopt,
                   static_cast<NightlyResult>(r.between(0, 255))},
      StrokesWanted{some<StrokesWanted::Item>(r, 3, item)},
      StatusWanted{r.chance(2) ? r.channel() : ""}};
  return {r.bits(), kinds.at(r.between(0, kinds.size() - 1))};
}

SurveyAnswer survey_answer(Random& r) {
  const auto entry = [&r] {
    if (r.chance(4)) return DrawingEntry{{}, 0, 0, std::string(kDrawingIdBytes, static_cast<char>(r.bits()))};
    return DrawingEntry{r.channel(), r.bits(), r.number()};
  };
  const auto sized_entry = [&r] {
    return DrawingEntry{r.channel(), r.bits(), r.number(), {}, r.chance(2) ? std::optional(r.number()) : std::nullopt};
  };
  const auto connection = [&r] {
    return ConnectionEntry{r.client(), user_id(r), some<Channel>(r, 3, [&r] { return r.channel(); }), r.number(3)};
  };
  const auto lost = [&r] {
    const Seq first = r.number(1);
    return NumberRange{first, r.number(first)};
  };
  const auto receipt = [&] {
    return LogReceipt{static_cast<LogReceipt::State>(r.between(0, 5)), r.number(), r.chance(2) ? r.node() : "",
                      some<NumberRange>(r, 3, lost)};
  };
  const std::vector<Findings> kinds{
      HistoryReceipt{static_cast<HistoryReceipt::State>(r.between(0, 4)),
                     some<NodeId>(r, 3, [&r] { return r.node(); })},
      Receipts{static_cast<Receipts::Refusal>(r.between(0, 3)), some<LogReceipt>(r, 3, receipt), r.number()},
      ChangePage{some<DrawingEntry>(r, 4, entry), feed_position(r), r.chance(2), r.chance(2)},
      SizePage{{some<DrawingEntry>(r, 4, sized_entry), r.chance(2) ? r.channel() : ""}, r.number()},
      ConnectionPage{some<ConnectionEntry>(r, 3, connection), r.number()},
      CopyPage{some<StoredCopy>(r, 3,
                                [&r] {
                                  return StoredCopy{r.channel(), r.cursor(3)};
                                }),
               copy_position(r), r.chance(2), r.chance(2), r.number()},
      BackupNoted{},
      StatusReport{r.chance(4) ? std::string() : r.json(3)},
      StrokePage{some<Strokes>(r, 3, [&r] { return r.chance(3) ? Strokes() : random_run(r, 3).strokes; }),
                 r.chance(2)}};
  return {r.bits(), static_cast<SurveyAnswer::Quality>(r.between(0, 2)), r.bits(),
          kinds.at(r.between(0, kinds.size() - 1))};
}

template <class T>
bool equal(const T& a, const T& b);
template <class... T>
bool equal(const std::variant<T...>& a, const std::variant<T...>& b);
bool equal(const StrokePtr& a, const StrokePtr& b);
template <class T>
bool equal(const SmallVector<T>& a, const SmallVector<T>& b);
template <class T>
bool equal(const std::shared_ptr<const T>& a, const std::shared_ptr<const T>& b);

template <class T>
bool equal(const std::optional<T>& a, const std::optional<T>& b) {
  return a && b ? equal(*a, *b) : !a && !b;
}

template <class T>
bool equal(const std::vector<T>& a, const std::vector<T>& b) {
  return std::equal(a.begin(), a.end(), b.begin(), b.end(), [](const T& x, const T& y) { return equal(x, y); });
}

template <class T>
bool equal(const SmallVector<T>& a, const SmallVector<T>& b) {
  return std::equal(a.begin(), a.end(), b.begin(), b.end(), [](const T& x, const T& y) { return equal(x, y); });
}

template <class... T>
bool equal(const std::variant<T...>& a, const std::variant<T...>& b) {
  if (a.index() != b.index()) return false;
  return std::visit([&b](const auto& x) { return equal(x, std::get<std::decay_t<decltype(x)>>(b)); }, a);
}

bool equal(const StrokePtr& a, const StrokePtr& b) {
  return equal(*a, *b);
}

template <class T>
bool equal(const std::shared_ptr<const T>& a, const std::shared_ptr<const T>& b) {
  return a == nullptr || b == nullptr ? a == b : equal(*a, *b);
}

template <class Fields, std::size_t... I>
bool all_equal(const Fields& a, const Fields& b, std::index_sequence<I...> /*all*/) {
  return (equal(std::get<I>(a), std::get<I>(b)) && ...);
}

template <class T>
bool equal(const T& a, const T& b) {
  if constexpr (std::is_empty_v<T>) {
    return true;
  } else if constexpr (std::is_arithmetic_v<T> || std::is_enum_v<T> || std::is_same_v<T, std::string> ||
                       std::is_same_v<T, Cursor> || std::is_same_v<T, RangeSet>) {
    return a == b;
  } else if constexpr (std::is_same_v<T, LinkMessage>) {
    using Base = const LinkMessage::variant&;
    return equal(static_cast<Base>(a), static_cast<Base>(b));
  } else {
    const auto x = fields(a);
    return all_equal(x, fields(b), std::make_index_sequence<std::tuple_size_v<std::decay_t<decltype(x)>>>{});
  }
}

}  // namespace

StrokeRun random_run(Random& random, std::size_t strokes_max) {
  StrokeRun run{{}, random.chance(4)};
  const Channel channel = random.channel();
  const Origin origin = random.origin();
  const std::size_t count = random.between(1, strokes_max);
  constexpr Seq gap_max = 1000;
  Seq next = random.chance(8) ? kNumberMax - count * gap_max : random.between(1, 100'000);
  ClientName client = random.client();
  std::string user = user_id(random);
  for (std::size_t i = 0; i < count; ++i) {
    if (random.chance(6)) {
      const bool to_the_end = i + 1 == count && random.chance(4);
      const Seq last = to_the_end ? kNumberMax : random.between(next, next + gap_max - 1);
      run.strokes.push_back(gap(random, channel, origin, next, last));
      next = last + 1;
      continue;
    }
    if (random.chance(3)) client = random.client();
    if (random.chance(5)) user = user_id(random);
    Stroke stroke{channel,        origin,           next++, random.number(), client, random.number(1),
                  random.json(3), random.chance(5), user};
    stroke.removes = removes(random);
    if (stroke.removes != nullptr && random.chance(2)) stroke.data.clear();
    run.strokes.push_back(std::make_shared<const Stroke>(std::move(stroke)));
  }
  return run;
}

std::vector<LinkMessage> one_of_each(Random& r) {
  std::vector<LinkMessage> all;
  all.push_back(InterestWant{});
  all.push_back(InterestFull{r.number(), hashes(r)});
  all.push_back(random_run(r, 5));
  all.push_back(Pull{r.bits(), r.channel(), r.cursor(4), r.chance(2)});
  all.push_back(PullDone{r.bits(), r.channel(), r.cursor(4), r.chance(2), r.chance(2), r.chance(2)});
  all.push_back(Heads{some<Heads::Entry>(r, 4, [&r] { return heads_entry(r); })});
  all.push_back(fetch(r));
  all.push_back(StoreFull{});
  all.push_back(Digest{r.bits(), some<DigestNode>(r, 5, [&r] { return digest_node(r); })});
  all.push_back(DigestReply{r.bits(), some<DigestNode>(r, 5, [&r] { return digest_node(r); })});
  all.push_back(HandoverQuery{r.bits(), r.chance(2) ? r.epoch() : Epoch{}, r.chance(2)});
  all.push_back(HandoverDone{r.bits()});
  all.push_back(OpQuery{r.bits(), r.channel(), r.client(), r.number(1)});
  all.push_back(op_answer(r));
  all.push_back(SignalMessage{r.channel(), {r.client(), r.chance(2) ? r.client() : "", r.json(3), user_id(r)}});
  all.push_back(PresenceFull{r.channel(), r.number(), some<PresenceEntry>(r, 4, [&r] { return present(r); })});
  all.push_back(
      PresenceDelta{r.channel(), r.number(), some<PresenceEntry>(r, 4, [&r] { return present(r); }), hashes(r)});
  all.push_back(PresenceWant{r.channel()});
  all.push_back(HistoryPull{r.bits(), r.channel(), r.cursor(4)});
  all.push_back(HistoryRun{r.bits(), random_run(r, 5)});
  all.push_back(HistoryDone{r.bits(), r.channel(), r.chance(2), r.chance(2)});
  all.push_back(NodesGivenUp{r.bits(), some<NodeId>(r, 4, [&r] { return r.node(); })});
  all.push_back(survey_question(r));
  all.push_back(survey_answer(r));
  all.push_back(Stored{r.bits() >> 11U});
  all.push_back(AddressedSignal{r.client(), {r.channel(), {r.client(), "", r.json(3), user_id(r)}}});
  all.push_back(Unfit{});
  all.push_back(LacksStroke{r.channel(), r.origin(), r.number(1)});
  all.push_back(HashWanted{r.channel(), r.origin(), r.number(1)});
  all.push_back(HashFound{r.channel(), r.origin(), r.number(1), r.bits()});
  all.push_back(ListProgress{r.bits(), static_cast<ListProgress::Stage>(r.between(0, 2)), r.chance(2)});
  all.push_back(Uncounted{});
  all.push_back(DroppingCopies{some<Channel>(r, 4, [&r] { return r.channel(); })});
  all.push_back(MayDropCopies{r.bits(), r.bits()});
  all.push_back(DropCopies{r.bits(), r.bits()});
  all.push_back(LossReport{r.chance(2), {r.number(), r.chance(2), some<NodeId>(r, 4, [&r] { return r.node(); })}});
  all.push_back(SizeReport{r.channel(), r.number()});
  all.push_back(BacklogReport{r.number() % 2 == 0});
  return all;
}

Frame random_frame(Random& random) {
  Frame frame{one_of_each(random)};
  std::vector<LinkMessage> kept;
  for (LinkMessage& message : frame.messages) {
    if (random.chance(2)) kept.push_back(std::move(message));
  }
  frame.messages = std::move(kept);
  return frame;
}

GossipMessage random_gossip(Random& random) {
  GossipMessage message{random.node(), random.epoch(), {}};
  if (random.chance(2)) {
    message.body = InterestDelta{random.number(), hashes(random), hashes(random)};
  } else {
    message.body = Heartbeat{random.number(), random.bits(), random.number(), random.chance(2), random.chance(2)};
  }
  return message;
}

Hello random_hello(Random& random) {
  return {random.node(), random.epoch(), random.bits(), random.chance(2) ? random.epoch() : Epoch{}, random.chance(2)};
}

bool same(const Hello& a, const Hello& b) {
  return equal(a, b);
}

bool same(const Frame& a, const Frame& b) {
  return equal(a, b);
}

bool same(const GossipMessage& a, const GossipMessage& b) {
  return equal(a, b);
}

}  // namespace inkmesh::test
