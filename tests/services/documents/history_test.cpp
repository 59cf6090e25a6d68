#include <gtest/gtest.h>

#include <random>

#include "documents_fixture.h"
#include "services/documents/history_extent.h"
#include "services/documents/version_list.h"

namespace inkmesh::node::history_test {

constexpr TimeUs kSecond = 1'000'000;
const Origin kOrigin = "ws~aaaaaaaa";

Stroke edit_at(TimeUs ts, Seq seq, const ClientName& client = "ann", const std::string& name = {}) {
  Stroke stroke;
  stroke.origin = kOrigin;
  stroke.seq = seq;
  stroke.ts = ts;
  stroke.client = client;
  stroke.data = yjs::to_stroke_data(letter(1, static_cast<char>(seq), 'a'), "u", name).front();
  return stroke;
}

Stroke merge_at(TimeUs ts, Seq seq, NumberRange replaced) {
  Stroke stroke = edit_at(ts, seq);
  stroke.removes = std::make_shared<const RangeSet>(RangeSet({{kOrigin, {replaced}}}));
  return stroke;
}

TEST(HistoryExtent, BeginsAtTheMergeThatReplacedMissingStrokes) {
  HistoryExtent extent(0, 45);
  Stroke gap = edit_at(20, 2);
  gap.gap = std::make_shared<const Gap>(Gap{1, 0, {}});
  for (const Stroke& entry : {gap, merge_at(30, 3, {1, 2}), edit_at(40, 4), merge_at(50, 5, {3, 4})})
    extent.add(entry);
  EXPECT_EQ(extent.since(), 30U);
  EXPECT_FALSE(extent.has_only_forgotten_gaps()) << "another node may have them";
  EXPECT_EQ(extent.live_strokes(), RangeSet({{kOrigin, {{3, 4}}}}));
}

TEST(HistoryExtent, MissesNothingInGapsThatHaveExpired) {
  for (const TimeUs horizon : {29U, 30U}) {
    HistoryExtent extent(horizon);
    Stroke gap = edit_at(20, 2);
    gap.gap = std::make_shared<const Gap>(Gap{1, 0, {}});
    for (const Stroke& entry : {gap, merge_at(30, 3, {1, 2}), edit_at(40, 4)})
      extent.add(entry);
    EXPECT_EQ(extent.has_only_forgotten_gaps(), horizon == 30);
  }
}

TEST(HistoryExtent, BeginsWithTheDocumentAtTheHorizon) {
  for (const auto& [horizon, since] : std::map<TimeUs, std::optional<TimeUs>>{{9, {}}, {19, 10}, {20, 20}, {99, 20}}) {
    HistoryExtent extent(horizon);
    extent.add(edit_at(10, 1));
    extent.add(edit_at(20, 2));
    EXPECT_EQ(extent.since(), since);
  }
}

TEST(VersionList, EndsARunAtAPauseAndKeepsNames) {
  VersionList list(kNumberMax, {});
  for (const Stroke& entry :
       {edit_at(kSecond, 1), edit_at(2 * kSecond, 2, "bob"), edit_at(3 * kSecond, 3),
        edit_at(9 * kSecond, 4, "ann", "Ann"), edit_at(10 * kSecond, 5), merge_at(11 * kSecond, 6, {1, 5})})
    list.add(entry);
  std::vector<std::string> found;
  for (const Version& version : list.finish(0).versions)
    found.push_back(version.name + ' ' + std::to_string(version.ts / kSecond) + ' ' + std::to_string(version.added));
  EXPECT_EQ(found, (std::vector<std::string>{" 2 1", "Ann 3 2", "Ann 10 2"}));
}

TEST(VersionList, CountsAnEditOnceThatItsClientHasSentTwice) {
  VersionList list(kNumberMax, {});
  Stroke again = edit_at(kSecond, 1);
  list.add(again);
  ++again.seq;
  ++again.ts;
  list.add(again);
  const std::vector<Version> versions = list.finish(0).versions;
  ASSERT_EQ(versions.size(), 1U);
  EXPECT_EQ(versions.front().added, 1U);
}

TEST(VersionList, PagesHaveEachEditOnce) {
  std::minstd_rand random;
  for (int round = 0; round < 200; ++round) {
    std::vector<Stroke> edits;
    for (TimeUs ts = 1; edits.size() < 100; ts += 1 + random() % (4 * kSecond))
      edits.push_back(edit_at(ts, edits.size() + 1, std::to_string(random() % 3)));
    std::uint64_t added = 0;
    for (std::optional<TimeUs> before = kNumberMax; before;) {
      const VersionList::Limits limits{1 + random() % 20, 2 + random() % 120};
      VersionList list(*before, limits);
      for (const Stroke& edit : edits)
        list.add(edit);
      const VersionList::Page page = list.finish(0);
      ASSERT_LE(page.versions.size(), limits.versions);
      ASSERT_FALSE(page.versions.empty());
      for (const Version& version : page.versions)
        added += version.added;
      before = page.before;
    }
    ASSERT_EQ(added, edits.size());
  }
}

}  // namespace inkmesh::node::history_test
