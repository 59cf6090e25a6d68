// The limits and rules for Yjs documents in cluster.yaml.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstdint>
#include <string>
#include <tuple>
#include <vector>

#include "config/config_yaml.h"
#include "config_test_support.h"

namespace inkmesh::config::config_documents_test {
namespace {

using ::testing::ElementsAre;
using ::testing::FieldsAre;
using ::testing::HasSubstr;
using ::testing::StartsWith;

/// A file whose rules start in line 7.
std::string with_rules(std::initializer_list<std::string> rules) {
  std::string text = kOneNode + "documents:\n";
  for (const std::string& rule : rules)
    text += "  - " + rule + "\n";
  return text;
}

TEST(ConfigDocuments, LimitsAreReadAndWritten) {
  const ClusterConfig config = parse(kOneNode + "limits: {document: 1GiB, document_message: 64KiB}\n");
  for (const ClusterConfig& each : {config, parse(to_yaml(config))}) {
    EXPECT_EQ(each.limits.document_bytes, 1U << 30U);
    EXPECT_EQ(each.limits.document_message_bytes, 64U << 10U);
  }
}

TEST(ConfigDocuments, AWrongLimitIsReportedWithItsRange) {
  EXPECT_THAT(mistakes_in(kOneNode + "limits: {document: 252KiB}\n"),
              StartsWith("cluster.yaml:6: limits.document: expected a size from 256KiB to 1GiB"));
  EXPECT_THAT(mistakes_in(kOneNode + "limits: {document_message: 49MiB}\n"),
              StartsWith("cluster.yaml:6: limits.document_message: expected a size from 64KiB to 48MiB"));
  EXPECT_THAT(mistakes_in(kOneNode + "limits: {documents_per_connection: 0}\n"),
              StartsWith("cluster.yaml:6: limits.documents_per_connection: expected a whole number from 1 to 100000"));
}

TEST(ConfigDocuments, TheLimitOnChannelsCountsForDocumentsUnlessTheyHaveTheirOwn) {
  using Case = std::tuple<std::string, std::uint32_t, std::uint32_t>;
  for (const auto& [limits, channels, documents] : {
           Case{"", 256, 5000},
           Case{"channels_per_connection: 8", 8, 8},
           Case{"channels_per_connection: 256", 256, 256},
           Case{"documents_per_connection: 9", 256, 9},
           Case{"documents_per_connection: 256", 256, 256},
           Case{"documents_per_connection: 5000, channels_per_connection: 8", 8, 5000},
       }) {
    const ClusterConfig config = parse(std::string(kOneNode).append("limits: {").append(limits).append("}\n"));
    for (const ClusterConfig& each : {config, parse(to_yaml(config))}) {
      EXPECT_EQ(each.limits.channels_per_connection, channels) << limits;
      EXPECT_EQ(each.limits.documents_per_connection, documents) << limits;
    }
  }
}

TEST(ConfigDocuments, RulesAreReadAndWrittenInTheirOrder) {
  const ClusterConfig config = parse(with_rules({
      "{rooms: notes/draft}",
      "{rooms: \"notes/*\", keep_deleted: true, stateless: false}",
      "{rooms: \"team 7: \\\"会议\\\" #*\", stateless: true}",
      "{rooms: \"*\", readers_present: true}",
  }));
  for (const ClusterConfig& each : {config, parse(to_yaml(config))}) {
    EXPECT_THAT(each.documents,
                ElementsAre(FieldsAre("notes/draft", false, false, false), FieldsAre("notes/*", true, false, false),
                            FieldsAre("team 7: \"会议\" #*", false, true, false), FieldsAre("*", false, false, true)));
  }
}

TEST(ConfigDocuments, WrongRulesAreReportedWithTheirPlace) {
  EXPECT_THAT(mistakes_in(kOneNode + "documents: {rooms: a}\n"),
              StartsWith("cluster.yaml:6: documents: expected a list of rules, as in [{rooms:"));
  EXPECT_THAT(mistakes_in(with_rules({"{stateless: true}"})),
              StartsWith("cluster.yaml:7: documents[0].rooms: missing"));
  EXPECT_EQ(mistakes_in(with_rules({"{rooms: a}", "{rooms: b, stateless: 1}"})),
            "cluster.yaml:8: documents[1].stateless: expected true or false, found \"1\"");
  EXPECT_EQ(mistakes_in(with_rules({"{rooms: a, keepDeleted: true}"})),
            "cluster.yaml:7: documents[0].keepDeleted: unknown key; did you mean \"keep_deleted\"?");
  for (const std::string& rooms :
       std::vector<std::string>{"\"\"", "[a, b]", "\"*/a\"", "a**", std::string(1001, 'a')}) {
    EXPECT_THAT(mistakes_in(with_rules({"{rooms: " + rooms + "}"})),
                StartsWith("cluster.yaml:7: documents[0].rooms: expected a room name of 1 to 1000 bytes, or a prefix"));
  }
  EXPECT_THAT(mistakes_in(with_rules({"{rooms: a\xff}"})), StartsWith("cluster.yaml:7: not text in UTF-8"));
  std::string many = with_rules({});
  for (int i = 0; i < 1001; ++i)
    many += "  - {rooms: r" + std::to_string(i) + "}\n";
  EXPECT_EQ(mistakes_in(many), "cluster.yaml:7: documents: expected at most 1000 rules, found 1001");
}

TEST(ConfigDocuments, TheFormsOfOtherKeysGetAHint) {
  EXPECT_EQ(mistakes_in(with_rules({"{channels: \"yjs:notes*\", stateless: true}"})),
            "cluster.yaml:7: documents[0].channels: unknown key; write rooms, with the name that the app uses, as in "
            "rooms: \"notes/*\"");
  EXPECT_THAT(mistakes_in(with_rules({"{rooms: \"yjs:notes*\"}"})), HasSubstr("without yjs: in front"));
  EXPECT_THAT(mistakes_in(with_rules({"{rooms: yjs/notes}"})), HasSubstr("without yjs/ in front"));
  EXPECT_EQ(parse(with_rules({"{rooms: \"yjs*\"}"})).documents.size(), 1U);
  EXPECT_THAT(mistakes_in(with_rules({"{rooms: a, idle_days: 9}"})), HasSubstr("it belongs in keep"));
  EXPECT_EQ(mistakes_in(kOneNode + "keep:\n  - {channels: \"yjs:*\", keep_deleted: true}\n"),
            "cluster.yaml:7: keep[0].keep_deleted: unknown key; it belongs in documents, as in documents: [{rooms: "
            "\"notes/*\", keep_deleted: true}]");
}

TEST(ConfigDocuments, ARuleThatAnEarlierOneHidesIsRefused) {
  EXPECT_EQ(
      mistakes_in(with_rules({"{rooms: \"a*\"}", "{rooms: b}", "{rooms: \"a/*\", stateless: true}"})),
      "cluster.yaml:9: documents[2]: never applies, because documents[0] in line 7 matches all its rooms and only "
      "the first match counts; move it above that rule");
  EXPECT_THAT(mistakes_in(with_rules({"{rooms: \"*\"}", "{rooms: b}"})), HasSubstr("never applies"));
  EXPECT_THAT(mistakes_in(with_rules({"{rooms: \"a*\"}", "{rooms: a}"})), HasSubstr("never applies"));
  EXPECT_THAT(mistakes_in(with_rules({"{rooms: a}", "{rooms: a}"})), HasSubstr("join the two rules"));
  EXPECT_EQ(parse(with_rules({"{rooms: a}", "{rooms: \"ab*\"}", "{rooms: \"a*\"}"})).documents.size(), 3U);
}

}  // namespace
}  // namespace inkmesh::config::config_documents_test
