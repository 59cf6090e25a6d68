#include "documents/document_merge.h"

#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <variant>
#include <vector>

#include "yjs/outline.h"
#include "yjs/update_writer.h"

namespace inkmesh::node::document_merge_test {
namespace {

using Positions = std::vector<std::size_t>;

/// The client puts `count` strings at the start of a text. They are never joined.
SharedBytes strings(yjs::YjsClient client, std::size_t count, const std::string& each = "a") {
  yjs::UpdateWriter writer;
  yjs::Struct part;
  part.content = yjs::Content::string;
  part.parent = "\x01\x01t";
  part.bytes = each;
  part.length = each.size();
  for (part.id.client = client; count > 0; --count, part.id.clock += part.length)
    writer.add(part);
  return std::make_shared<const std::string>(writer.take());
}

SharedBytes deleting(yjs::YjsClient client, yjs::Clock end) {
  yjs::UpdateWriter writer;
  writer.add_deletion({{client, 0}, end});
  return std::make_shared<const std::string>(writer.take());
}

std::size_t parts_of(const Merged& merged) {
  return std::get<yjs::Outline>(yjs::outline_of(merged.update)).parts();
}

TEST(DocumentMerge, TakesAsManyRecentUpdatesAsFit) {
  MergeInput input;
  for (yjs::YjsClient client = 1; client <= 60; ++client)
    input.recent.push_back(strings(client, 4'000));
  const Merged merged = merge_updates(input);
  EXPECT_EQ(merged.recent, 50U);
  EXPECT_EQ(parts_of(merged), yjs::kPartsMax / 2);
}

TEST(DocumentMerge, AnUpdateWithTooManyPartsDoesNotBlockOthers) {
  const Merged merged =
      merge_updates({{strings(1, 1), strings(2, 1)}, {strings(3, yjs::kPartsMax + 1), strings(4, 1)}});
  EXPECT_EQ(merged.recent, 2U);
  EXPECT_EQ(merged.also, Positions{1});
}

TEST(DocumentMerge, DeletedContentIsDroppedUnlessItIsKept) {
  const std::string image(100'000, 'x');
  MergeInput input{{strings(2, 1, "word"), deleting(2, 4), deleting(1, image.size())}, {strings(1, 1, image)}};
  const Merged dropped = merge_updates(input);
  EXPECT_EQ(dropped.also, Positions{0});
  EXPECT_LT(dropped.update.size(), 100U);
  input.keeps_deleted = input.makes_room = true;
  const Merged kept = merge_updates(input);
  EXPECT_EQ(kept.recent, 3U);
  EXPECT_EQ(kept.also, Positions());
  EXPECT_NE(kept.update.find("word"), std::string::npos);
}

TEST(DocumentMerge, AFullDocumentShrinksWhateverTheSizeOfItsUpdates) {
  for (const std::size_t parts : {yjs::kPartsMax / 2, yjs::kPartsMax + 1}) {
    MergeInput input{{deleting(1, 1'000)}, {strings(2, 1'000), strings(1, parts, "word")}, true};
    const Merged merged = merge_updates(input);
    ASSERT_EQ(merged.also, Positions{1});
    EXPECT_EQ(merged.recent, 0U);
    EXPECT_EQ(merged.update.size(), input.earlier[1]->size() - 1'000);
  }
}

TEST(DocumentMerge, NothingIsMergedIfNothingIsGained) {
  EXPECT_EQ(merge_updates({{}, {strings(1, 1'000)}, true}).update, "");
  EXPECT_EQ(merge_updates({}).update, "");
}

}  // namespace
}  // namespace inkmesh::node::document_merge_test
