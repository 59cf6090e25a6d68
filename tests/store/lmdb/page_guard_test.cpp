// LMDB never changes a page whose layout is damaged.
#include <gmock/gmock.h>

#include "../random_damage.h"
#include "store/lmdb/map_access.h"

namespace inkmesh::store::page_guard_test {
namespace {

const Origin kA = "ws1~00000000";

class GuardedPages : public testing::Test {
 protected:
  GuardedPages() {
    Strokes strokes;
    for (unsigned channel = 100; channel < 500; ++channel)
      strokes.push_back(make_stroke("drawing_" + std::to_string(channel), kA, 1));
    EXPECT_EQ(write(*store_, append_of(strokes)).result, WriteResult::ok);
    EXPECT_EQ(store_->put_meta({{"long", std::string(5'000, 'n')}}).result, WriteResult::ok);
  }

  Tree tree_of(const char* table) {
    const CommitPage even = decode_commit_page(file_.read(0, 1, {})).value();
    const CommitPage odd = decode_commit_page(file_.read(1, 1, {})).value();
    return read_outline(file_, even.number > odd.number ? even : odd).tables.at(table);
  }
  PageNumber leaf_of_ops(std::size_t index) {
    const PageNumber root = tree_of("ops").root;
    return TreePage::decode(file_.read(root, 1, {}), root)->child(index);
  }
  void flip_at(PageNumber page, std::size_t at, char mask) {
    overwrite_at(folder_.file(), page * file_.page_bytes() + at,
                 std::string(1, static_cast<char>(file_.read(page, 1, {}).at(at) ^ mask)));
  }
  void expect_refusal(const WriteOutcome& outcome) {
    EXPECT_EQ(outcome.result, WriteResult::fatal);
    EXPECT_THAT(outcome.detail, testing::HasSubstr("cannot change page"));
    EXPECT_TRUE(is_marked_damaged(folder_.path()));
  }

  const TemporaryFolder folder_;
  const std::unique_ptr<DiskStore> store_ = open_lmdb(folder_);
  PageFile file_{folder_.file(), page_bytes_of(folder_.file()), PageFile::Access::fast};
};

TEST_F(GuardedPages, ALeafWhoseFreeSpaceEndsOutsideThePage) {
  flip_at(leaf_of_ops(0), 15, 0x10);
  expect_refusal(write(*store_, make_append("drawing_100", kA, 2, 2)));
}

TEST_F(GuardedPages, ABranchPageWhoseFreeSpaceEndsOutsideThePage) {
  flip_at(tree_of("ops").root, 15, 0x10);
  expect_refusal(write(*store_, make_append("drawing_499", kA, 2, 2)));
}

TEST_F(GuardedPages, ARecordThatOverlapsItsNeighbour) {
  const PageNumber leaf = leaf_of_ops(0);
  const std::string bytes = file_.read(leaf, 1, {});
  const auto key_at = static_cast<std::size_t>(TreePage::decode(bytes, leaf)->key(9).data() - bytes.data());
  flip_at(leaf, key_at - 7, 1);  // 256 bytes more in its value
  expect_refusal(write(*store_, make_append("drawing_100", kA, 2, 2)));
}

TEST_F(GuardedPages, TheNeighbourOfAPageFromWhichRecordsAreDeleted) {
  flip_at(leaf_of_ops(1), 15, 0x10);
  EXPECT_FALSE(store_->erase("drawing_100").done);
  expect_refusal(store_->put_meta({}));
}

TEST_F(GuardedPages, ALongValueThatClaimsThePagesAfterIt) {
  const PageNumber root = tree_of("meta").root;
  const std::string bytes = file_.read(root, 1, {});
  const TreePage page = TreePage::decode(bytes, root).value();
  flip_at(page.value(page.last_up_to("note:long")).page, 12, 1);
  expect_refusal(store_->put_meta({{"long", "short"}}));
}

}  // namespace
}  // namespace inkmesh::store::page_guard_test
