#include "services/documents/document_merge.h"

#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "services/yjs/outline.h"
#include "services/yjs/update_writer.h"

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

/// Client 1 overwrites ten keys of a map in turn, from the clock `first` on. The map is the item of client 2 at clock 0.
SharedBytes overwritten_values(yjs::Clock first, yjs::Clock count) {
  constexpr yjs::Clock kKeys = 10;
  yjs::UpdateWriter writer;
  for (yjs::Clock clock = first; clock < first + count; ++clock) {
    const std::string parent = {0, 2, 0, 1, static_cast<char>('a' + clock % kKeys)};
    yjs::Struct part;
    part.id = {1, clock};
    part.length = 1;
    part.content = yjs::Content::deleted;
    part.has_key = clock < kKeys;
    part.has_left = !part.has_key;
    if (part.has_left) part.left = {1, clock - kKeys};
    if (part.has_key) part.parent = parent;
    writer.add(part);
  }
  return std::make_shared<const std::string>(writer.take());
}

TEST(DocumentMerge, AFullDocumentLosesThePlacesInADeletedTypeInAllUpdates) {
  MergeInput input{{}, {deleting(2, 1), deleting(1, 3'000)}, true};
  for (const yjs::Clock first : {2'000U, 0U, 1'000U})
    input.earlier.push_back(overwritten_values(first, 1'000));
  for (Merged merged = merge_updates(input); !merged.update.empty(); merged = merge_updates(input)) {
    for (auto at = merged.also.rbegin(); at != merged.also.rend(); ++at)
      input.earlier.erase(input.earlier.begin() + static_cast<std::ptrdiff_t>(*at));
    input.earlier.push_back(std::make_shared<const std::string>(std::move(merged.update)));
  }
  for (const SharedBytes& update : input.earlier)
    EXPECT_LT(update->size(), 30U);
}

TEST(DocumentMerge, NothingIsMergedIfNothingIsGained) {
  EXPECT_EQ(merge_updates({{}, {strings(1, 1'000)}, true}).update, "");
  EXPECT_EQ(merge_updates({}).update, "");
}

}  // namespace
}  // namespace inkmesh::node::document_merge_test
