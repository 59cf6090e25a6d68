#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <map>
#include <regex>
#include <set>
#include <sstream>
#include <string>

#include "node/status/metrics.h"
#include "snapshot_sample.h"

namespace inkmesh::node::metrics_test {
namespace {

using ::testing::HasSubstr;

TEST(Metrics, EachNumberHasItsName) {
  const std::string text = metrics_text(sample_snapshot());
  for (const char* line : {
           "inkmesh_ready 1\n",
           "inkmesh_channels 101\n",
           "inkmesh_interest_channels 102\n",
           "inkmesh_subscriptions 103\n",
           "inkmesh_paused_subscriptions 104\n",
           "inkmesh_strokes_accepted_total 105\n",
           "inkmesh_strokes_delivered_total 106\n",
           "inkmesh_duplicates_total 107\n",
           "inkmesh_forks_total 108\n",
           "inkmesh_channel_origins_max 109\n",
           "inkmesh_damaged_records 110\n",
           "inkmesh_repairs_total 111\n",
           "inkmesh_revocations 731\n",
           "inkmesh_peer_same_cluster_file{peer=\"ws2\"} 1\n",
           "inkmesh_peer_same_cluster_file{peer=\"ws3\"} 0\n",
           "inkmesh_peer_resync_pending{peer=\"ws2\"} 0\n",
           "inkmesh_peer_resync_pending{peer=\"ws3\"} 1\n",
           "inkmesh_peer_up{peer=\"ws2\"} 1\n",
           "inkmesh_peer_up{peer=\"ws3\"} 0\n",
           "inkmesh_peer_lag_strokes{peer=\"ws2\"} 201\n",
           "inkmesh_peer_clock_offset_seconds{peer=\"ws2\"} -0.25\n",
           "inkmesh_mesh_sent_bytes_total{peer=\"ws2\"} 301\n",
           "inkmesh_mesh_received_bytes_total{peer=\"ws2\"} 302\n",
           "inkmesh_mesh_send_failed_total{peer=\"ws2\"} 303\n",
           "inkmesh_mesh_round_trip_seconds{peer=\"ws2\"} 0.000304\n",
           "inkmesh_mesh_malformed_total 305\n",
           "inkmesh_superseded 1\n",
           "inkmesh_refused_processes 1\n",
           "inkmesh_peer_duplicate{peer=\"ws2\"} 0\n",
           "inkmesh_peer_duplicate{peer=\"ws3\"} 1\n",
           "inkmesh_peer_other_mesh_version{peer=\"ws2\"} 7\n",
           "inkmesh_peer_other_mesh_version{peer=\"ws3\"} 0\n",
           "inkmesh_connections 401\n",
           "inkmesh_client_sent_bytes_total 402\n",
           "inkmesh_client_saved_bytes_total 403\n",
           "inkmesh_commits_total 501\n",
           "inkmesh_commit_seconds_total 2.5\n",
           "inkmesh_store_used_bytes 601\n",
           "inkmesh_store_map_bytes 602\n",
           "inkmesh_store_strokes 603\n",
           "inkmesh_loop_turns_total 701\n",
           "inkmesh_requests_refused_total 702\n",
           "inkmesh_documents 711\n",
           "inkmesh_document_people 712\n",
           "inkmesh_document_bytes 713\n",
           "inkmesh_document_merges_total 714\n",
           "inkmesh_documents_too_large 1\n",
           "inkmesh_documents_nearly_full 2\n",
           "inkmesh_document_messages_dropped_total{reason=\"read_only\"} 721\n",
           "inkmesh_document_messages_dropped_total{reason=\"invalid\"} 722\n",
           "inkmesh_document_messages_dropped_total{reason=\"too_large\"} 723\n",
           "inkmesh_document_messages_dropped_total{reason=\"not_stored\"} 724\n",
           "inkmesh_document_messages_dropped_total{reason=\"stateless\"} 725\n",
           "inkmesh_document_messages_dropped_total{reason=\"awareness\"} 726\n",
           "inkmesh_process_resident_memory_bytes 801\n",
           "inkmesh_process_cpu_seconds_total 1.5\n",
           "inkmesh_process_open_fds 802\n",
           "inkmesh_clock_lead_seconds -1.5\n",
           "inkmesh_damaged_channels 1\n",
           "inkmesh_lost_strokes 905\n",
           "inkmesh_certificate_begin_time_seconds 1000000903\n",
           "inkmesh_certificate_end_time_seconds 1000000904\n",
           "inkmesh_verify_running 1\n",
           "inkmesh_verify_begin_time_seconds 1000000905\n",
           "inkmesh_verify_checked_bytes 906\n",
           "inkmesh_verify_all_bytes 907\n",
           "inkmesh_verify_end_time_seconds 1000000908\n",
           "inkmesh_verify_damaged_records 909\n",
           "inkmesh_store_full_in_seconds 910\n",
           "inkmesh_reload_failed 1\n",
       }) {
    EXPECT_THAT(text, HasSubstr(line));
  }
}

TEST(Metrics, ForwardedStrokesAreCountedByReason) {
  const std::string text = metrics_text(sample_snapshot());
  EXPECT_THAT(text, HasSubstr("inkmesh_forwarded_strokes_total{peer=\"ws2\",reason=\"interest\"} 202\n"));
  EXPECT_THAT(text, HasSubstr("inkmesh_forwarded_strokes_total{peer=\"ws2\",reason=\"home\"} 203\n"));
  EXPECT_THAT(text, HasSubstr("inkmesh_forwarded_strokes_total{peer=\"ws2\",reason=\"standin\"} 205\n"));
  EXPECT_THAT(text, HasSubstr("inkmesh_forwarded_strokes_total{peer=\"ws3\",reason=\"interest\"} 0\n"));
  EXPECT_THAT(text, HasSubstr("inkmesh_forwarded_strokes_total{peer=\"ws3\",reason=\"home\"} 0\n"));
}

TEST(Metrics, TheReasonOfAResyncAndWrongClocksAppearOnlyWhenNeeded) {
  Snapshot now = sample_snapshot();
  std::string text = metrics_text(now);
  EXPECT_THAT(text, HasSubstr("inkmesh_needs_resync 1\n"));
  EXPECT_THAT(text, HasSubstr("inkmesh_resync_reason{reason=\"lost_records\"} 1\n"));
  EXPECT_THAT(text, HasSubstr("inkmesh_strokes_ahead_seconds{node=\"ws2\"} 0.112\n"));
  EXPECT_THAT(text, HasSubstr("inkmesh_strokes_ahead_seconds{node=\"ws7\"} 0.113\n"));
  now.core.needs_resync = false;
  now.core.strokes_ahead.clear();
  text = metrics_text(now);
  EXPECT_THAT(text, HasSubstr("inkmesh_needs_resync 0\n"));
  EXPECT_THAT(text, ::testing::Not(HasSubstr("resync_reason")));
  EXPECT_THAT(text, ::testing::Not(HasSubstr("strokes_ahead")));
}

TEST(Metrics, BucketsAreCumulativeAndIncludeTheirBounds) {
  Snapshot now = sample_snapshot();
  for (const std::uint64_t us : {0U, 100U, 101U, 10'000'001U})
    now.core.ack_durations.add(us);
  const std::string text = metrics_text(now);
  for (const char* line : {"bucket{le=\"0.0001\"} 2\n", "bucket{le=\"0.00025\"} 3\n", "bucket{le=\"10\"} 3\n",
                           "bucket{le=\"+Inf\"} 4\n", "sum 10.000202\n", "count 4\n"})
    EXPECT_THAT(text, HasSubstr(std::string("inkmesh_ack_duration_seconds_") + line));
}

TEST(Metrics, WhatIsUnknownIsAbsent) {
  Snapshot now = sample_snapshot();
  now.server.certificate_begin_s = now.server.certificate_end_s = 0;
  now.store_full_in_s.reset();
  now.reload = {};
  const std::string text = metrics_text(now);
  EXPECT_THAT(text, ::testing::Not(HasSubstr("inkmesh_certificate")));
  EXPECT_THAT(text, ::testing::Not(HasSubstr("full_in")));
  EXPECT_THAT(text, HasSubstr("inkmesh_reload_failed 0\n"));
}

/// As a strict reader of the format would: each sample follows its family's HELP and TYPE, no family comes twice, no
/// sample comes twice, counters end in _total.
TEST(Metrics, TheTextIsWellFormed) {
  const std::regex help("# HELP ([a-z_]+) \\S.*\\.");
  const std::regex type("# TYPE ([a-z_]+) (counter|gauge|histogram)");
  const std::regex sample(R"re(([a-z_]+)(\{[a-z]+="[^"]*"(,[a-z]+="[^"]*")*\})? (-?[0-9.e+-]+))re");
  std::istringstream lines(metrics_text(sample_snapshot()));
  std::set<std::string> families;
  std::set<std::string> samples;
  std::string family;
  std::string suffixes;
  std::string line;
  while (std::getline(lines, line)) {
    std::smatch match;
    if (std::regex_match(line, match, help)) {
      family = match[1];
      EXPECT_TRUE(families.insert(family).second) << family << " comes twice";
      ASSERT_TRUE(std::getline(lines, line) && std::regex_match(line, match, type)) << line;
      EXPECT_EQ(match[1], family);
      const std::string end = family.substr(family.size() - std::min<std::size_t>(family.size(), 6));
      EXPECT_EQ(match[2] == "counter", end == "_total") << family;
      suffixes = match[2] == "histogram" ? "_(bucket|sum|count)" : "";
      continue;
    }
    ASSERT_TRUE(std::regex_match(line, match, sample)) << line;
    EXPECT_TRUE(std::regex_match(match[1].str(), std::regex(family + suffixes))) << line;
    EXPECT_TRUE(samples.insert(match[1].str() + match[2].str()).second) << line;
  }
  EXPECT_GT(families.size(), 60U);
}

TEST(Metrics, ANodeWithoutPeersHasNoEmptyFamilies) {
  Snapshot alone = sample_snapshot();
  alone.core.peers.clear();
  alone.mesh.peers.clear();
  const std::string text = metrics_text(alone);
  for (const char* absent : {"peer=", "inkmesh_peer_", "forwarded_strokes", "inkmesh_mesh_sent"}) {
    EXPECT_THAT(text, ::testing::Not(HasSubstr(absent)));
  }
}

}  // namespace
}  // namespace inkmesh::node::metrics_test
