#include "cli/backup/backup_upkeep.h"

#include "stored_cluster.h"

namespace inkmesh::cli::backup_upkeep_test {

constexpr TimeUs kDay = StoredCluster::kDayUs;

std::size_t in_history(const StoredCluster& cluster, const Channel& channel) {
  return cluster.backed_up(channel, Read::Removed::alone).size();
}

TEST(BackupUpkeep, CollectsTheHistoryFromWhicheverNodeHasEachPart) {
  StoredCluster cluster;
  StrokePtr shape = cluster.draw(0, "a");
  for (std::size_t move = 0; move < 6; ++move) {
    shape = cluster.replace(0, *shape);
    cluster.compact(0, "a", move % 2 == 0);
    cluster.compact(1, "a", move % 2 != 0);
  }
  cluster.page_bytes = 1;
  cluster.nodes[1].is_up = false;
  cluster.back_up(100 * kDay);
  EXPECT_EQ(in_history(cluster, "a"), 3U);
  cluster.nodes[1].is_up = true;
  cluster.back_up(101 * kDay);
  EXPECT_EQ(in_history(cluster, "a"), 6U);
}

TEST(BackupUpkeep, TheHistoryExpiresByTheRulesOfTheCluster) {
  StoredCluster cluster;
  cluster.keep = {{"none", 0, 0, 0, 0}, {"long*", 0, 0, 0, 30}};
  for (const Channel& channel : {Channel("usual"), Channel("none"), Channel("long"), document_channel("text")})
    cluster.replace(0, *cluster.draw(0, channel));
  cluster.back_up(100 * kDay);
  cluster.back_up(106 * kDay);
  EXPECT_EQ(in_history(cluster, "usual"), 1U);
  EXPECT_EQ(in_history(cluster, document_channel("text")), 1U);
  EXPECT_EQ(in_history(cluster, "none"), 0U);
  cluster.back_up(108 * kDay);
  EXPECT_EQ(in_history(cluster, "usual") + in_history(cluster, document_channel("text")), 0U);
  EXPECT_EQ(in_history(cluster, "long"), 1U);
  cluster.keep.back().history_days = 2;
  cluster.back_up(108 * kDay);
  EXPECT_EQ(in_history(cluster, "long"), 0U);
}

TEST(BackupUpkeep, APermanentRemovalReachesTheHistoryAndAsksForARewrite) {
  StoredCluster cluster;
  const StrokePtr secret = cluster.draw(0, "a");
  cluster.replace(0, *secret);
  cluster.back_up();
  ASSERT_EQ(in_history(cluster, "a"), 1U);
  EXPECT_EQ(cluster.backup->usage().deleted_since_us, 0U);
  cluster.replace(1, *secret, true);  // ws0 still has the stroke, and does not know
  cluster.back_up();
  EXPECT_EQ(in_history(cluster, "a"), 0U);
  EXPECT_NE(cluster.backup->usage().deleted_since_us, 0U);
  // Only the record of permanent removals is left in the table.
  EXPECT_EQ(cluster.backup->usage().history_strokes, 1U);
}

TEST(BackupUpkeep, ADeletionTakesTheDocumentAndTheFilesAlong) {
  StoredCluster cluster;
  for (const Channel& channel :
       {Channel("a"), document_channel("a"), file_channel("a", std::string(kFileNameBytes, 'f'))})
    cluster.draw(0, channel);
  cluster.back_up();
  cluster.delete_drawing("a");
  cluster.back_up();
  ASSERT_EQ(cluster.backup->heads().size(), 1U);
  EXPECT_EQ(cluster.backup->heads().front().channel, kDeletionsChannel);
}

}  // namespace inkmesh::cli::backup_upkeep_test
