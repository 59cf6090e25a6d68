// The problems that a node reports to its operators.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <type_traits>

#include "inkmesh/problem_codes.h"
#include "node/status/problems.h"
#include "node/status/warnings.h"

namespace inkmesh::node::problems_test {
namespace {

using ::testing::AllOf;
using ::testing::Contains;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::Not;
using ::testing::StartsWith;

constexpr std::int64_t kDayS = 86'400;
constexpr TimeUs kDayUs = 86'400'000'000;

PeerStatus peer(const char* id, const char* state) {
  PeerStatus peer;
  peer.id = id;
  peer.state = state;
  peer.same_list = true;
  return peer;
}

/// ws1 and ws2, both up, without problems.
Snapshot healthy() {
  Snapshot now;
  now.core.self = "ws1";
  now.core.ready = true;
  now.core.peers.push_back(peer("ws2", "up"));
  return now;
}

std::vector<std::string> problems_of(const Snapshot& now) {
  return texts_of(problems(ClusterConfig(), now));
}

TEST(Problems, AHealthyNodeHasNone) {
  Snapshot now = healthy();
  now.core.channel_origins_max = 5000;
  EXPECT_THAT(problems_of(now), IsEmpty());
}

TEST(Problems, EachReasonOfNotBeingReady) {
  Snapshot now = healthy();
  now.core.not_ready_reasons = {{ProblemCode::clock_wrong, "clock: 70 s off"}, {ProblemCode::draining, "draining"}};
  EXPECT_THAT(problems_of(now), ElementsAre(StartsWith("ws1 accepts no clients: clock: 70 s off. It waits for"),
                                            StartsWith("ws1 accepts no clients: draining")));
}

static_assert(!std::is_convertible_v<std::string, Problem>, "a text without a row in the catalogue is no problem");

TEST(Problems, EachHasItsCodeAndThePeerThatItIsAbout) {
  Snapshot now = healthy();
  now.core.not_ready_reasons = {{ProblemCode::clock_wrong, "starting: the words do not matter"}};
  now.core.peers = {peer("ws2", "down"), peer("ws3", "unknown"), peer("ws4", "up")};
  now.core.peers[2].full = true;
  now.core.forked_channels = {"plan"};
  now.core.list_change = {ListChangeStatus::Stage::moving, false, 40, {"ws4"}};
  std::vector<std::string> found;
  for (const Problem& problem : problems({}, now))
    found.push_back(std::string(name_of(problem.code)) + ":" + problem.peer);
  EXPECT_THAT(found, ElementsAre("list_change_moving:", "clock_wrong:", "fork:", "peer_down:ws2",
                                 "peer_not_reached:ws3", "store_full:ws4"));
}

TEST(Problems, AFirstStartIsOneProblemUntilSomethingIsAtStake) {
  Snapshot first = healthy();
  first.core.needs_resync = true;
  first.core.not_ready_reasons = {{ProblemCode::starting, "it has not heard from every peer yet"}};
  EXPECT_THAT(problems_of(first), ElementsAre(StartsWith("ws1 has started with an empty store")));
  first.core.peers = {peer("ws2", "unknown"), peer("ws3", "unknown")};
  first.core.lacks_quorum = "2 nodes";
  EXPECT_THAT(problems_of(first), ElementsAre(HasSubstr("waiting for ws2, ws3, which is normal")));
  first.core.peers[0].state = "up";
  first.core.cluster_id = "0123456789abcdef";
  EXPECT_THAT(problems_of(first), ElementsAre(AllOf(HasSubstr("waiting for ws3, which is normal"),
                                                    Not(HasSubstr("lost")), Not(HasSubstr("Start")))))
      << "ws2 has met both, and has founded the cluster";

  std::vector<Snapshot> others(5, first);
  others[0].core.resync_reason = ResyncReason::lost_records;
  others[1].core.channels = 1;
  others[2].core.pending_acks = 1;
  others[3].core.peers[0].state = "down";
  others[4].core.resync_reason = ResyncReason::restored;
  for (const Snapshot& now : others)
    EXPECT_THAT(problems_of(now), ::testing::Contains(StartsWith("ws1 is resyncing")));
}

TEST(Problems, ChosenSettingsAreNotes) {
  ClusterConfig config;
  config.open_to_all = config.insecure = true;
  Snapshot now = healthy();
  now.loopback.for_clients = "its name is wrong";
  EXPECT_THAT(texts_of(problems(config, now)), IsEmpty());
  EXPECT_THAT(texts_of(notes(config, now)),
              ElementsAre(HasSubstr("auth: none"), HasSubstr("insecure: true"), HasSubstr("its name is wrong")));
}

TEST(Problems, EachChangeThatWaitsForARestart) {
  Snapshot now = healthy();
  now.reload.needs_restart = {"keep", "nodes", "storage.map_size"};
  EXPECT_THAT(problems_of(now),
              ElementsAre(AllOf(StartsWith("ws1 needs a restart"), HasSubstr("inkmesh restart ws1"),
                                HasSubstr("keep, the addresses at which it listens, storage.map_size."))));
  now.reload.needs_restart = {"encryption of links"};
  now.core.peers[0].state = "unknown";
  EXPECT_THAT(problems_of(now), ElementsAre(HasSubstr("systemctl restart inkmesh@ws1"), Not(HasSubstr("compare"))));
}

TEST(Problems, ANodeThatListensOnLoopbackNamesTheCause) {
  ClusterConfig config;
  for (const char* id : {"ws1", "ws2"}) {
    NodeSettings& settings = config.nodes.emplace_back();
    settings.id = settings.mesh.advertise.host = id;
  }
  Snapshot now = healthy();
  now.loopback.for_peers = "its name resolves to 127.0.1.1";
  now.core.peers[0].state = "unknown";
  EXPECT_THAT(texts_of(problems(config, now)),
              ElementsAre(HasSubstr("cannot connect to ws1, because its name resolves to 127.0.1.1"),
                          Not(HasSubstr("compare"))));
  EXPECT_EQ(warnings(config, now).size(), 1U) << "the node logs it";
  now.core.peers[0].handed_over = true;
  EXPECT_THAT(warnings(config, now), IsEmpty()) << "the peer has got through";
  now.core.peers[0].handed_over = false;
  config.nodes[1].mesh.advertise.host = "ws1";
  EXPECT_THAT(warnings(config, now), IsEmpty()) << "both run on one machine";
}

TEST(Problems, PeersThatCannotBeReached) {
  Snapshot now = healthy();
  now.core.peers.push_back(peer("ws3", "down"));
  now.core.peers.push_back(peer("ws4", "unknown"));
  EXPECT_THAT(
      problems_of(now),
      ElementsAre(
          StartsWith("ws3 does not answer other nodes."),
          AllOf(StartsWith("ws4 has not been reached by other nodes since they started. Start ws4 if it does not run."),
                HasSubstr("all nodes have keys, or none"))));
}

TEST(Problems, APeerWithoutHeartbeatsWhoseMeshAddressAnswers) {
  Snapshot now = healthy();
  now.core.peers[0].state = "down";
  now.mesh.peers.push_back({"ws2", 0, 0, 0, true, 0, false});
  EXPECT_THAT(problems_of(now), ElementsAre(HasSubstr("Open the gossip address of ws2 to all nodes.")));
  now.mesh.peers[0].is_linked = false;
  EXPECT_THAT(problems_of(now), ElementsAre(StartsWith("ws2 does not answer other nodes.")));
}

TEST(Problems, ADeletionThatANodeHasNotConfirmed) {
  Snapshot now = healthy();
  now.core.peers[0].deletions_missing = 2;  // it is up, and will confirm them in a moment
  EXPECT_THAT(problems_of(now), IsEmpty());
  now.core.peers[0].state = "down";
  EXPECT_THAT(problems_of(now), Contains(StartsWith("ws2 has not confirmed the deletion of 2 channels.")));
}

TEST(Problems, MemoryNearItsLimit) {
  Snapshot now = healthy();
  now.loop.memory_max_bytes = std::uint64_t{1000} << 20;
  now.loop.memory_bytes = std::uint64_t{890} << 20;
  EXPECT_THAT(problems_of(now), IsEmpty());
  now.loop.memory_bytes = std::uint64_t{950} << 20;
  EXPECT_THAT(problems_of(now), ElementsAre(StartsWith("ws1 uses 950 MiB of 1000 MiB (limits.memory).")));
}

TEST(Problems, AResyncNamesItsReasonAndTheMissingNodes) {
  Snapshot now = healthy();
  now.core.needs_resync = true;
  now.core.resync_reason = ResyncReason::lost_records;
  now.core.peers[0].resync_waits = true;
  EXPECT_THAT(problems_of(now), ElementsAre(AllOf(StartsWith("ws1 is resyncing its store (lost records)."),
                                                  HasSubstr("compare its store with ws2."))));
  now.core.peers[0].state = "down";
  EXPECT_THAT(problems_of(now),
              ElementsAre(HasSubstr("with ws2 (down)."), AllOf(HasSubstr("Start ws2"), HasSubstr("permanently lost"))));
}

TEST(Problems, OnlyThePeersOwnProblemAdvisesToStartIt) {
  Snapshot now = healthy();
  now.core.needs_resync = now.core.peers[0].resync_waits = true;
  now.core.lacks_quorum = "2 nodes";
  now.core.peers[0].state = "down";
  now.core.peers[0].deletions_missing = 1;
  const auto no_start = Not(::testing::ContainsRegex("[Ss]tart"));
  EXPECT_THAT(problems_of(now),
              ElementsAre(no_start, no_start, StartsWith("ws2 does not answer other nodes."), no_start));
}

TEST(Problems, TooFewNodesForAnAcknowledgement) {
  Snapshot now = healthy();
  now.core.pending_acks = 7;
  now.core.peers[0].state = "suspect";
  now.core.peers.push_back(peer("ws3", "down"));
  EXPECT_THAT(problems_of(now), ElementsAre(StartsWith("ws3 does not answer other nodes."))) << "two nodes are enough";
  now.core.lacks_quorum = "3 nodes";
  EXPECT_THAT(problems_of(now)[0],
              AllOf(HasSubstr("on the disks of 3 nodes (ack), but ws1 reaches 2"), HasSubstr("(7 waiting)")));
}

TEST(Problems, AChangeOfTheNodeListShowsItsProgress) {
  using Stage = ListChangeStatus::Stage;
  Snapshot now = healthy();
  now.core.list_change = {Stage::waiting, false, 0, {"ws2", "ws4"}};
  EXPECT_THAT(problems_of(now), ElementsAre(AllOf(StartsWith("The node list changes once"), HasSubstr("ws4"))));
  EXPECT_THAT(problems_of(now)[0], Not(HasSubstr("nothing changes"))) << "peers that are up may have empty disks";
  now.core.list_change.waits_for = {"ws4"};
  now.core.peers[0].state = "down";
  EXPECT_THAT(problems_of(now)[0], AllOf(Not(HasSubstr("nothing changes")), HasSubstr("remove its entry")));
  now.core.peers[0].state = "up";
  now.core.list_change = {Stage::moving, true, 40, {"ws2"}};
  EXPECT_THAT(problems_of(now),
              ElementsAre(AllOf(HasSubstr("40 %"), HasSubstr("Keep ws1 running."), HasSubstr("again, reload it"))));
  now.core.list_change = {Stage::left, true, 0, {}};
  now.core.not_ready_reasons = {{ProblemCode::leaving, "leaving"}};
  EXPECT_THAT(problems_of(now), ElementsAre(HasSubstr("Its server may be switched off.")));
  now.core.list_change.stage = Stage::dropped;
  EXPECT_THAT(problems_of(now), ElementsAre(AllOf(HasSubstr("inkmesh retire"), Not(HasSubstr("switched off")))));
}

TEST(Problems, RemovedNodesThatAreDownOrStillCall) {
  Snapshot now = healthy();
  now.core.lists_differ = true;
  EXPECT_THAT(problems_of(now), ElementsAre(StartsWith("A node that is not in the cluster file connects to ws1")));
  now.core.lists_differ = false;
  now.core.peers[0].state = "down";
  now.core.list_change = {ListChangeStatus::Stage::waiting, false, 0, {"ws2"}, {"ws2"}};
  EXPECT_THAT(problems_of(now)[0],
              AllOf(HasSubstr("removed nodes that are down: ws2"), HasSubstr("inkmesh give-up URL ws2")));
  now.core.list_change.skipped = {"ws3"};
  EXPECT_THAT(problems_of(now)[0], HasSubstr("Put the old cluster file back"));
  now.core.removed_by = {"ws3"};
  EXPECT_THAT(problems_of(now), ElementsAre(StartsWith("ws1 was removed from the cluster")));
}

TEST(Problems, ANodeThatWasRemovedWithoutAHandoffAsksToBeRetired) {
  const auto warns = ElementsAre(HasSubstr("Run inkmesh retire on its server"));
  Snapshot now = healthy();
  now.core.list_change.stage = ListChangeStatus::Stage::dropped;
  EXPECT_THAT(problems_of(now), warns);
  now.core.removed_by = {"ws3"};
  EXPECT_THAT(problems_of(now), warns);
}

TEST(Problems, ARemovalThatNoNodeOfTheFileCanTakeBackShowsWhatTheChangeWaitsFor) {
  ClusterConfig config;
  config.nodes = {{"ws1", {}, {}, {}}, {"ws3", {}, {}, {}}};
  Snapshot now = healthy();
  const auto texts = [&] { return texts_of(problems(config, now)); };
  const auto removal = HasSubstr("no longer lists ws2");
  now.core.removed_by = {"ws2"};
  now.core.list_change = {ListChangeStatus::Stage::waiting, false, 0, {"ws2"}, {"ws2"}};
  EXPECT_THAT(texts(), ElementsAre(removal, HasSubstr("inkmesh give-up URL ws2")));
  now.core.list_change = {ListChangeStatus::Stage::waiting, false, 0, {"ws3"}, {}};
  EXPECT_THAT(texts(), ElementsAre(removal, HasSubstr("once ws3 can take part")));

  const auto asks_to_be_retired = ElementsAre(HasSubstr("Run inkmesh retire on its server"));
  now.core.removed_by = {"ws2", "ws3"};
  EXPECT_THAT(texts(), asks_to_be_retired);
  now.core.removed_by = {"ws2"};
  config.nodes.erase(config.nodes.begin());
  EXPECT_THAT(texts(), asks_to_be_retired);
}

TEST(Problems, TheEmptyStoreOfAJoiningNodeIsNoProblemOfItsOwn) {
  Snapshot now = healthy();
  now.core.list_change.stage = ListChangeStatus::Stage::joining;
  now.core.not_ready_reasons = {{ProblemCode::starting, "its store is new or has lost data"}};
  EXPECT_THAT(problems_of(now), ElementsAre(StartsWith("ws1 joins the cluster")));
}

TEST(Problems, ARetiredNodeIsANoteAndNodesThatWereGivenUpAreOneFor30Days) {
  Snapshot now = healthy();
  now.core.refused = {{"ws8", "", RefusedProcess::Reason::removed, "retired"},
                      {"ws9", "", RefusedProcess::Reason::other_cluster, "foreign"}};
  now.core.given_up = {{"ws7", now.time_us, 10}};
  EXPECT_THAT(problems_of(now), ElementsAre("foreign"));
  EXPECT_THAT(texts_of(notes({}, now)), ElementsAre("retired", HasSubstr("given up: ws7. About 10 % of the drawings")));
  now.time_us += kLostShownUs;
  EXPECT_THAT(texts_of(notes({}, now)), ElementsAre("retired"));
}

TEST(Problems, ANodeThatWasAddedAgainIsNotCalledRemoved) {
  Snapshot now = healthy();
  now.core.refused = {{"ws2", "", RefusedProcess::Reason::removed, "retired"}};
  EXPECT_THAT(texts_of(notes({}, now)), IsEmpty());
  now.core.given_up = {{"ws2", now.time_us, 10}};
  EXPECT_THAT(problems_of(now), IsEmpty());
  now.core.peers[0].state = "down";
  EXPECT_THAT(problems_of(now), ElementsAre(StartsWith("ws2 does not answer")));
}

TEST(Problems, ANodeThatItsPeersRefuseDoesNotAskToStartThem) {
  Snapshot now = healthy();
  now.core.ready = false;
  now.core.peers[0].state = "unknown";
  now.core.lacks_quorum = "2 nodes";
  now.core.needs_resync = true;
  for (const ResyncReason resync : {ResyncReason::new_or_lost, ResyncReason::restored}) {
    now.core.resync_reason = resync;
    for (const ProblemCode code : {ProblemCode::keys_refused, ProblemCode::other_cluster, ProblemCode::superseded}) {
      now.core.not_ready_reasons = {{code, "any words"}, {ProblemCode::starting, "other words"}};
      EXPECT_THAT(problems_of(now), ElementsAre(StartsWith("ws1 accepts no clients: any words")));
    }
  }
}

TEST(Problems, OnlyAReadyNodeSaysThatPeopleCanDraw) {
  Snapshot now = healthy();
  now.core.lacks_quorum = "2 nodes";
  EXPECT_THAT(problems_of(now), ElementsAre(HasSubstr("People can draw")));
  now.core.ready = false;
  EXPECT_THAT(problems_of(now), ElementsAre(Not(HasSubstr("People can draw"))));
}

TEST(Problems, AStoreThatIsFullOrWillBe) {
  Snapshot now = healthy();
  now.store.capacity_bytes = 100;
  now.store.used_bytes = 79;
  EXPECT_THAT(problems_of(now), IsEmpty());
  now.store.used_bytes = 80;
  EXPECT_THAT(problems_of(now), ElementsAre(StartsWith("The store of ws1 is 80 % full. From 90 %")));
  now.store.history_bytes = 50;
  EXPECT_THAT(problems_of(now), ElementsAre(AllOf(HasSubstr("80 % full"), HasSubstr("Erased strokes take"))));
  now.store_full_in_s = 5 * 3'600 + 1;
  EXPECT_THAT(problems_of(now), ElementsAre(HasSubstr("out of space in 5 hours")));
  now.store.used_bytes = 10;
  now.store_full_in_s = 3 * kDayS;
  EXPECT_THAT(problems_of(now), ElementsAre(AllOf(HasSubstr("10 % full"), HasSubstr("out of space in 3 days"))));
  now.store_full_in_s = 7 * kDayS;
  EXPECT_THAT(problems_of(now), IsEmpty());
  Snapshot after_ninety = now;
  after_ninety.store.used_bytes = 92;
  after_ninety.core.is_over_fill = true;
  EXPECT_THAT(problems_of(after_ninety), ElementsAre(StartsWith("The store of ws1 is full")));
  now.core.full = true;
  EXPECT_THAT(problems_of(now),
              ElementsAre(AllOf(StartsWith("The store of ws1 is full"),
                                HasSubstr("free space on it, but not in the folder of a node: ws1 then "
                                          "continues by itself"))));
}

TEST(Problems, AFullStoreIsDescribedAlikeByItsPeers) {
  Snapshot own = healthy();
  own.core.full = true;
  Snapshot seen = healthy();
  seen.core.self = "ws2";
  seen.core.peers[0].id = "ws1";
  seen.core.peers[0].full = true;
  EXPECT_EQ(problems_of(own), problems_of(seen));
}

TEST(Problems, BytesOfDeletedStrokes) {
  constexpr TimeUs day_us = 86'400'000'000;
  Snapshot now = healthy();
  now.time_us = 100 * day_us;
  now.store.deleted_since_us = 93 * day_us + 1;
  EXPECT_THAT(problems_of(now), IsEmpty());
  now.store.deleted_since_us = 93 * day_us;
  EXPECT_THAT(problems_of(now), ElementsAre(AllOf(HasSubstr("deleted 7 days ago (storage.rewrite_within_days: 7)"),
                                                  HasSubstr("Restart ws1 if its log"))));
  now.store.deleted_since_us = now.time_us;
  now.rewrite_failure = "the disk has no room. Free 7 MiB.";
  EXPECT_THAT(problems_of(now), ElementsAre(AllOf(StartsWith("ws1 could not remove"), HasSubstr("Free 7 MiB."))));
  now.store.deleted_since_us = 0;
  EXPECT_THAT(problems_of(now), IsEmpty());
}

TEST(Problems, ForksAndStandIns) {
  Snapshot now = healthy();
  now.core.forks = 2;
  EXPECT_THAT(problems_of(now), IsEmpty()) << "the fork has ended";
  now.core.forked_channels = {"plan"};
  now.core.standins = 4;
  EXPECT_THAT(problems_of(now),
              ElementsAre(HasSubstr("4 channels"), AllOf(HasSubstr("2 times"), HasSubstr("The drawings are plan."))));
}

TEST(Problems, AHangingDiskIsNamedOnceWithItsPath) {
  Snapshot now = healthy();
  now.core.disk = {DiskStatus::State::hanging, "/var/lib/inkmesh/ws1", 7200};
  EXPECT_THAT(problems_of(now), ElementsAre(AllOf(StartsWith("The disk of ws1 (/var/lib/inkmesh/ws1) hangs"),
                                                  HasSubstr("7 seconds"), HasSubstr("keeps its clients"))));
  now.core.ready = false;
  now.core.not_ready_reasons = {{ProblemCode::disk_hangs, "disk: it hangs"}};
  EXPECT_THAT(problems_of(now), ElementsAre(HasSubstr("sends its clients to other nodes")));
}

TEST(Problems, OnlyTheLateHomeIsNamedForStandIns) {
  Snapshot now = healthy();
  now.core.peers.push_back(peer("ws3", "up"));
  now.core.standins = 2;
  now.core.peers[0].lag_strokes = now.core.peers[1].lag_strokes = 5;
  now.core.peers[1].has_standin = true;
  EXPECT_THAT(problems_of(now), ElementsAre(HasSubstr("It waits for ws3 to")));
  EXPECT_EQ(problems(ClusterConfig(), now).at(0).peer, "ws3");
}

TEST(Problems, WhatDidNotFitIntoAListIsStillSaid) {
  Snapshot now = healthy();
  now.core.lost_unlisted = 3;
  now.core.damaged_records = 7;
  now.core.damaged_channels = {{"drawing_a", 2, {}}};
  now.documents.nearly_full.assign(DocumentStats::kNamedMax, "yjs:a");
  EXPECT_THAT(problems_of(now),
              ElementsAre(HasSubstr("have lost up to 3 strokes"), HasSubstr("Further drawings have 5 damaged strokes."),
                          HasSubstr("There may be more")));
  EXPECT_EQ(lost_strokes(now), 3U) << "the alert lasts too";
}

TEST(Problems, DamagedStrokesNameTheirDrawingsAndTheNodesThatMayHaveThem) {
  Snapshot now = healthy();
  now.core.damaged_records = 3;
  now.core.damaged_channels = {{"drawing_b", 1, {"ws3"}}, {"drawing_a", 2, {"ws3", "ws2"}}};
  EXPECT_THAT(problems_of(now),
              ElementsAre(AllOf(HasSubstr("drawing_a (2 strokes), drawing_b (1 stroke)"), HasSubstr("at risk"),
                                HasSubstr("ws1 waits for ws2, ws3"), HasSubstr("Keep the folders of all nodes"))));
}

TEST(Problems, LostStrokesAreNotCalledTheOnlyOnesWhileOthersMayBeMissing) {
  Snapshot listed = healthy();
  listed.time_us = 100 * kDayUs;
  listed.core.lost_strokes = {{"drawing_a", 1, 99 * kDayUs}};
  std::vector<Snapshot> cases(4, listed);
  cases[0].core.lost_unlisted = 1;
  cases[1].core.damaged_records = 1;
  cases[2].has_unlisted_damage = true;
  cases[3].core.disk_loss = DiskLoss{kDayUs, false, {"ws1", "ws2"}};
  for (const Snapshot& now : cases) {
    EXPECT_THAT(problems_of(now), testing::Contains(HasSubstr("are lost: drawing_a")));
    EXPECT_THAT(problems_of(now), testing::Each(Not(HasSubstr("All other strokes"))));
  }
}

TEST(Problems, LostStrokesNameTheirDrawingsForAMonth) {
  Snapshot now = healthy();
  now.time_us = 100 * kDayUs;
  now.core.lost_strokes = {{"drawing_a", 1, 71 * kDayUs}, {"drawing_b", 2, 70 * kDayUs}};
  EXPECT_THAT(problems_of(now),
              ElementsAre(AllOf(
                  HasSubstr("are lost: drawing_a (1 stroke)."), HasSubstr("All other strokes are there"),
                  Not(HasSubstr("drawing_b")),
                  HasSubstr("ends when a backup brings the strokes back, when they are erased, or after 30 days"))));
  EXPECT_EQ(lost_strokes(now), 1U) << "metrics and inkmesh verify agree";
  now.core.lost_strokes.clear();
  now.core.disk_loss = DiskLoss{kDayUs, false, {"ws1", "ws2"}};
  EXPECT_THAT(problems_of(now), IsEmpty());
  EXPECT_THAT(texts_of(notes({}, now)),
              ElementsAre(AllOf(HasSubstr("ws1, ws2 lost their disks"), HasSubstr("1970-01-02 at 00:00"))));
}

TEST(Problems, ADiskThatRepairsOften) {
  Snapshot now = healthy();
  now.core.repairs = 500;
  now.repairs_in_week = 9;
  EXPECT_THAT(problems_of(now), IsEmpty()) << "single wrong bytes are no reason to act";
  now.repairs_in_week = 10;
  EXPECT_THAT(problems_of(now),
              ElementsAre(AllOf(HasSubstr("10 in the last 7 days"), HasSubstr("These are whole again"),
                                HasSubstr("copy its folder"), HasSubstr("Keep the old disk until"))));
  now.core.damaged_records = 1;
  EXPECT_THAT(problems_of(now), ElementsAre(Not(HasSubstr("whole again"))));
}

/// A node may have the only copy of some strokes.
TEST(Problems, NoAdviceDestroysAStoreThatMayBeNeeded) {
  Snapshot now = healthy();
  now.core.needs_resync = true;
  now.core.full = true;
  now.core.forks = now.core.damaged_records = now.core.repairs = now.repairs_in_week = 20;
  now.core.damaged_channels = {{"drawing_a", 2, {"ws2"}}};
  now.core.forked_channels = {"drawing_a"};
  now.has_unlisted_damage = true;
  now.core.lost_strokes = {{"drawing_a", 1, 1}};
  now.core.peers = {peer("ws2", "down"), peer("ws3", "unknown"), peer("ws4", "up")};
  for (PeerStatus& each : now.core.peers) {
    each.resync_waits = each.full = true;
    each.deletions_missing = 1;
  }
  const std::vector<std::string> all = problems_of(now);
  EXPECT_GE(all.size(), 10U);
  for (const std::string& text : all) {
    for (const char* dangerous :
         {"ove the folder", "ove its folder", "elete the folder", "mpty folder", "destroy", "Replace the disk"}) {
      EXPECT_THAT(text, Not(HasSubstr(dangerous)));
    }
    if (text.find("emove a node from the cluster file") != std::string::npos) {
      EXPECT_THAT(text, HasSubstr("only if it never had strokes, or if its disk is permanently lost"));
    }
  }
}

TEST(Problems, ACertificateTwoWeeksBeforeItsEnd) {
  Snapshot now = healthy();
  const std::int64_t end_s = 100 * kDayS;
  now.server.certificate_end_s = end_s;
  const auto at = [&](std::int64_t seconds) {
    now.time_us = static_cast<TimeUs>(seconds) * 1'000'000;
    return problems_of(now);
  };
  now.server.certificate_begin_s = end_s - 90 * kDayS;
  EXPECT_THAT(at(end_s - 14 * kDayS), IsEmpty());
  EXPECT_THAT(at(end_s - 14 * kDayS + 1), ElementsAre(AllOf(HasSubstr("expires on 1970-04-11 at 00:00 UTC, in 13 days"),
                                                            HasSubstr("without a restart"))));
  EXPECT_THAT(at(end_s - 40), ElementsAre(HasSubstr("in 40 seconds.")));
  EXPECT_THAT(at(end_s - 7'199), ElementsAre(HasSubstr("in 119 minutes.")));
  EXPECT_THAT(at(end_s), ElementsAre(HasSubstr("expired on 1970-04-11")));
  // A certificate of six days is renewed after four.
  now.server.certificate_begin_s = end_s - 6 * kDayS;
  EXPECT_THAT(at(end_s - 2 * kDayS), IsEmpty());
  EXPECT_THAT(at(end_s - 2 * kDayS + 1), ElementsAre(HasSubstr("in 47 hours")));
  EXPECT_THAT(at(end_s - 6 * kDayS - 1), ElementsAre(HasSubstr("is valid only from 1970-04-05 at 00:00 UTC on")));
}

TEST(Problems, AnExpiredCertificateIsAReasonNotToTakeClients) {
  Snapshot now = healthy();
  now.server.certificate_begin_s = 100;
  now.server.certificate_end_s = 200;
  EXPECT_EQ(certificate_impairment(now.server, 99'000'000).value().text, "certificate: it is not valid yet");
  EXPECT_FALSE(certificate_impairment(now.server, 100'000'000));
  EXPECT_EQ(certificate_impairment(now.server, 200'000'000).value().text, "certificate: it has expired");
  EXPECT_FALSE(certificate_impairment({}, 200'000'000)) << "without TLS";
  now.time_us = 200'000'000;
  now.core.not_ready_reasons = {{ProblemCode::certificate_expired, "any words"}};
  EXPECT_THAT(problems_of(now), ElementsAre(HasSubstr("browsers do not connect to ws1"))) << "one text is enough";
}

TEST(Problems, AClockThatIsHalfAMinuteOff) {
  Snapshot now = healthy();
  now.core.clock_lead_ms = -29'999;
  EXPECT_THAT(problems_of(now), IsEmpty());
  now.core.clock_lead_ms = -30'000;
  EXPECT_THAT(problems_of(now), ElementsAre(StartsWith("The clock of ws1 is 30 s behind those of the other nodes.")));
  now.core.clock_lead_ms = 41'000;
  EXPECT_THAT(problems_of(now), ElementsAre(StartsWith("The clock of ws1 is 41 s ahead of ")));
  // Two nodes cannot tell which clock is wrong, and both say the same.
  now.core.clock_lead_ms = 0;
  now.core.peers[0].clock_offset_ms = -35'000;
  Snapshot other = healthy();
  other.core.self = "ws2";
  other.core.peers = {peer("ws1", "up")};
  other.core.peers[0].clock_offset_ms = 35'012;
  EXPECT_THAT(problems_of(now), ElementsAre(StartsWith("The clocks of ws1 and ws2 differ by more than 30 s.")));
  EXPECT_EQ(problems_of(now), problems_of(other));
  now.core.peers.push_back(peer("ws3", "up"));
  EXPECT_THAT(problems_of(now), IsEmpty()) << "ws2 is outvoted, and says so itself";
  now.core.peers.push_back(peer("ws4", "up"));
  now.core.peers.back().clock_offset_ms = -35'000;
  EXPECT_THAT(problems_of(now), ElementsAre(StartsWith("The clocks of ws1, ws3 and those of ws2, ws4 differ")));
}

TEST(Problems, AFailedReload) {
  Snapshot now = healthy();
  now.reload.failure = "cluster.yaml:3: ack: expected 1\ncluster.yaml:4: keep: expected a list\ncluster.yaml:9: x";
  EXPECT_THAT(
      problems_of(now),
      ElementsAre(AllOf(HasSubstr("continues with the old ones: cluster.yaml:3: ack: expected 1 (and 2 more errors)"),
                        HasSubstr("may not start again after a stop"))));
  now.reload.failure.clear();
  now.reload.renewal_failure = "the key does not fit";
  EXPECT_THAT(problems_of(now), ElementsAre(AllOf(HasSubstr("certificate"), HasSubstr("the key does not fit"))));
}

TEST(Problems, ACheckOfTheStoreThatHasNotEndedInAWeek) {
  Snapshot now = healthy();
  now.time_us = 100 * kDayUs;
  now.unscrubbed_s = 50 * kDayS;
  EXPECT_THAT(problems_of(now), IsEmpty()) << "nothing has been checked yet";
  now.verify.began_us = 94 * kDayUs;
  now.verify.whole_us = 93 * kDayUs + 1;
  EXPECT_THAT(problems_of(now), IsEmpty());
  now.verify.whole_us = 91 * kDayUs;
  EXPECT_THAT(problems_of(now), ElementsAre(AllOf(HasSubstr("has not ended for 9 days"), HasSubstr("inkmesh verify"))));
  now.verify.whole_us = 0;
  EXPECT_THAT(problems_of(now), IsEmpty()) << "the first check is six days old";
  now.verify.began_us = 93 * kDayUs;
  EXPECT_THAT(problems_of(now), ElementsAre(HasSubstr("has not ended for 7 days")));
  now.verify.began_us = 10 * kDayUs;
  now.unscrubbed_s = 3'600;
  EXPECT_THAT(problems_of(now), IsEmpty()) << "the clock was 90 days behind when the check began";
}

TEST(Problems, StrokesInTheFuture) {
  Snapshot now = healthy();
  now.core.strokes_ahead = {{"ws9", 31'536'000'000}};
  EXPECT_THAT(problems_of(now), ElementsAre(StartsWith("Strokes of ws9 have times more than 365 days in the future")));
}

TEST(Problems, DifferentClusterFilesAreDescribedAlikeByBothNodes) {
  Snapshot first = healthy();
  first.core.lists_differ = true;
  first.core.peers[0].same_list = false;
  Snapshot second = first;
  second.core.self = "ws2";
  second.core.peers[0].id = "ws1";
  EXPECT_THAT(problems_of(first), ElementsAre(StartsWith("ws1 and ws2 run with different cluster files")));
  EXPECT_EQ(problems_of(first), problems_of(second));
  first.core.lists_differ = false;
  EXPECT_THAT(problems_of(first), IsEmpty()) << "the peer has only just started";
}

TEST(Problems, FullAndNearlyFullDocumentsNameTheLimitAndTheWaysOut) {
  ClusterConfig config;
  config.limits.document_bytes = 8U << 20U;
  Snapshot now = healthy();
  now.documents.nearly_full = {"yjs:c", "yjs:b", "yjs:a"};
  now.documents.too_large = {"yjs:b"};
  const auto ways_out = AllOf(HasSubstr("Raise limits.document and reload"), HasSubstr("delete content"),
                              HasSubstr("a new Y.Doc in a new room"));
  const auto nearly_full =
      AllOf(StartsWith("These Yjs documents use over 80 % of limits.document (8MiB) on ws1: yjs:a, yjs:c."), ways_out);
  const auto full =
      AllOf(StartsWith("These Yjs documents have reached limits.document (8MiB) on ws1: yjs:b."), ways_out);
  EXPECT_THAT(texts_of(problems(config, now)), ElementsAre(nearly_full, full));
  EXPECT_EQ(warnings(config, now).size(), 1U) << "the node logs nearly full documents";
  now.documents.nearly_full = {"yjs:b"};
  EXPECT_THAT(texts_of(problems(config, now)), ElementsAre(full));
}

TEST(Problems, TwoMeshProtocolsAreOneProblem) {
  Snapshot now = healthy();
  now.core.peers[0].other_version = 1;
  now.core.peers.push_back(peer("ws3", "up"));
  now.core.peers[1].other_version = 1;
  EXPECT_THAT(problems_of(now), ElementsAre(StartsWith("Some nodes use mesh protocol 1, others ")));
}

TEST(Problems, TwoProcessesUnderOneId) {
  Snapshot now = healthy();
  now.core.peers[0].duplicate = DuplicateProcess{"aaaaaaaa", "10.0.0.9"};
  EXPECT_THAT(problems_of(now), ElementsAre(AllOf(StartsWith("Two processes run as ws2."),
                                                  HasSubstr("ignore the one with epoch aaaaaaaa at 10.0.0.9"))));
}

}  // namespace
}  // namespace inkmesh::node::problems_test
