#include "store/lmdb/last_commit.h"

#include <algorithm>
#include <iterator>
#include <vector>

namespace inkmesh::store {
namespace {

/// The commit page, the free list and the table meta each tell the number. One of them may be damaged.
std::uint64_t voted_number(const Outline& outline) {
  const std::uint64_t of_page = outline.commit.number;
  const std::uint64_t of_free_list = outline.last_freed_by;
  return commit_of_checksums(outline.meta) == of_free_list ? of_free_list : of_page;
}

/// Free pages hold the root tables of earlier commits, so the current one is the only root table that is not free.
void find_root_table(PageFile& file, Outline& outline) {
  for (PageNumber number = 2; number <= outline.commit.last_page; ++number) {
    if (outline.is_free[number]) continue;
    const std::string bytes = file.read(number, 1, {});
    const auto page = TreePage::decode(bytes, number);
    if (!page || !page->is_leaf() || page->size() == 0 || !page->is_whole(0) || !page->value(0).is_tree) continue;
    CommitPage commit = outline.commit;
    commit.tables = {number, 1, page->size()};
    outline = read_outline(file, commit);
    return;
  }
}

}  // namespace

std::optional<Outline> find_last_commit(PageFile& file, std::uint64_t file_bytes) {
  std::vector<Outline> outlines;
  for (const PageNumber page : {0U, 1U}) {
    auto commit = decode_damaged_commit_page(file.read(page, 1, {}));
    if (!commit) continue;
    commit->last_page = std::min(commit->last_page, file_bytes / file.page_bytes() - 1);
    Outline& outline = outlines.emplace_back(read_outline(file, *commit));
    outline.commit.number = voted_number(outline);
  }
  if (outlines.empty()) return std::nullopt;
  if (outlines.front().commit.number > outlines.back().commit.number) std::swap(outlines.front(), outlines.back());
  Outline last = outlines.back();
  last.has_free_list = last.has_free_list && (last.last_freed_by == 0 || last.last_freed_by == last.commit.number);
  if (last.has_free_list && (last.known_tables() == 0 || last.has_free_root(last.commit.tables)))
    find_root_table(file, last);
  const bool is_meta_stale = last.tables.count("meta") != 0 && last.has_free_root(last.tables.at("meta")) &&
                             commit_of_checksums(last.meta) != last.commit.number;
  if (is_meta_stale && last.has_free_list) last.meta.clear();
  last.meta = intact_meta(last.meta, last.commit.number, outlines.front().meta);
  if (last.known_tables() == kTableNames.size()) return last;
  for (auto table = last.tables.begin(); table != last.tables.end();) {
    const bool is_known = std::find(kTableNames.begin(), kTableNames.end(), table->first) != kTableNames.end();
    table = is_known ? std::next(table) : last.tables.erase(table);
  }
  return last;
}

}  // namespace inkmesh::store
