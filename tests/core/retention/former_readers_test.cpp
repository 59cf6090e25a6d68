#include <gtest/gtest.h>

#include <set>

#include "core/three_nodes.h"
#include "model/removal_notice.h"

namespace inkmesh::former_readers_test {
namespace {

const Origin kOrigin = "ws1~aaaaaaaa";

/// ws1 sends the stroke, and the store commits it.
StrokePtr commit(ThreeNodes& nodes, Stroke stroke) {
  StrokePtr sent = std::make_shared<const Stroke>(std::move(stroke));
  nodes.turn({Committed{first<Append>(nodes.turn({frame_of("ws1", {StrokeRun{{sent}, false}})})).value().ticket}});
  return sent;
}

void commit_removal(ThreeNodes& nodes, const Channel& channel, Seq seq, const Origin& named) {
  Stroke removal{channel, kOrigin, seq, 1000 + seq, "ann", seq, ""};
  removal.removes = std::make_shared<const RangeSet>(RangeSet({{named, {{1, 1}}}}));
  commit(nodes, std::move(removal));
}

/// The notices that the node gives to its store in that time.
std::vector<Append> notices_in(ThreeNodes& nodes, MonotonicMs duration_ms) {
  std::vector<Append> notices;
  for (const Append& append : all<Append>(nodes.run(duration_ms))) {
    if (append.items.front().stroke->channel == kDeletionsChannel) notices.push_back(append);
  }
  return notices;
}

TEST(RemovalNotices, ANoticeThatTheStoreRefusesIsWrittenAgain) {
  ThreeNodes nodes;
  const Channel channel = nodes.channel_of({"me", "ws1"});
  nodes.run(1500);
  commit_removal(nodes, channel, 1, kOrigin);
  EXPECT_TRUE(notices_in(nodes, 200).empty()) << "the stroke was only erased";
  commit_removal(nodes, channel, 2, "aaaaaaaa~expunged");
  const std::vector<Append> refused = notices_in(nodes, 200);
  ASSERT_EQ(refused.size(), 1U);
  nodes.turn({AppendFailed{refused.front().ticket, AppendError::full}});
  const std::vector<Append> again = notices_in(nodes, 6000);
  ASSERT_EQ(again.size(), 1U);
  EXPECT_EQ(again.front().items.front().stroke->data, core::notice_data({channel_hash(channel)}));
  nodes.turn({Committed{again.front().ticket}});
  EXPECT_TRUE(notices_in(nodes, 12'000).empty());
}

TEST(RemovalNotices, AFullNoticeIsFollowedAtOnce) {
  ThreeNodes nodes;
  nodes.run(1500);
  for (unsigned number = 0, removed = 0; removed < 1001; ++number) {
    const Channel channel = "drawing_" + std::to_string(number);
    if (nodes.core->homes(channel).front() != "me") continue;
    commit_removal(nodes, channel, 1, "aaaaaaaa~expunged");
    ++removed;
  }
  for (const std::size_t drawings : {1000U, 1U}) {
    const std::vector<Append> notices = notices_in(nodes, 50);
    ASSERT_EQ(notices.size(), 1U);
    EXPECT_EQ(core::hashes_in_notice(notices.front().items.front().stroke->data).size(), drawings);
    nodes.turn({Committed{notices.front().ticket}});
  }
}

/// The drawings that the node has pulled since the last call.
std::set<Channel> pulled_by(ThreeNodes& nodes) {
  std::set<Channel> pulled;
  for (const char* const peer : {"ws1", "ws2"}) {
    for (const Pull& pull : nodes.take<Pull>(peer))
      if (pull.channel != kDeletionsChannel) pulled.insert(pull.channel);
  }
  return pulled;
}

TEST(FormerReaders, OnlyANodeThatHoldsTheChannelCatchesUpAfterANotice) {
  const Channel held = ThreeNodes().channel_of({"ws1", "ws2"});
  const Channel other = ThreeNodes().channel_of({"ws2", "ws1"});
  ThreeNodes nodes({{held, kOrigin, 1, 7, 1000}});
  nodes.run(4500);
  const std::string data = core::notice_data({channel_hash(held), channel_hash(other)});
  const StrokePtr notice = commit(nodes, {kDeletionsChannel, kOrigin, 1, 1000, kOrigin, 1, data});
  const auto read = first<Read>(nodes.run(100));
  ASSERT_TRUE(read);
  nodes.turn({ReadDone{read->ticket, {notice}, false, {}}});
  nodes.run(1500);
  EXPECT_EQ(pulled_by(nodes), std::set<Channel>{held});
}

TEST(FormerReaders, StrokesThatArriveAfterTheirNoticeCauseARound) {
  ThreeNodes nodes;
  const Channel noticed = nodes.channel_of({"ws1", "ws2"});
  const Channel other = nodes.channel_of({"ws2", "ws1"});
  nodes.run(4500);
  const StrokePtr notice =
      commit(nodes, {kDeletionsChannel, kOrigin, 1, 1000, kOrigin, 1, core::notice_data({channel_hash(noticed)})});
  const auto read = first<Read>(nodes.run(100));
  ASSERT_TRUE(read);
  nodes.turn({ReadDone{read->ticket, {notice}, false, {}}});
  nodes.run(1500);
  EXPECT_TRUE(pulled_by(nodes).empty());
  for (const Channel& channel : {noticed, other})
    commit(nodes, {channel, kOrigin, 1, 1000, "ann", 1, "{}"});
  nodes.run(300);
  EXPECT_EQ(pulled_by(nodes), std::set<Channel>{noticed});
}

}  // namespace
}  // namespace inkmesh::former_readers_test
