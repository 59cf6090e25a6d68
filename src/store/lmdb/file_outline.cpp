#include "store/lmdb/file_outline.h"

#include <lmdb.h>

#include <algorithm>
#include <cstring>
#include <set>
#include <string_view>
#include <utility>

#include "store/common/record.h"
#include "store/common/run_record.h"
#include "store/lmdb/index_records.h"
#include "store/lmdb/store_identity.h"

namespace inkmesh::store {
namespace {

constexpr std::uint64_t kCommitPages = 2;

/// Reads the root table or the table meta.
class SmallTable final : public TreeVisitor {
 public:
  SmallTable(PageFile& file, const Tree& tree) {
    TreeWalk(file, *this).run(tree);
    has_lost = has_lost || tables.size() + records.size() != tree.records;
  }
  void on_table(std::string_view name, const Tree& tree) override {
    has_lost = has_lost || (!tables.empty() && name <= tables.rbegin()->first);
    tables.emplace(name, tree);
  }
  void on_record(std::string_view key, std::string_view value) override {
    has_lost = has_lost || (!records.empty() && key <= records.rbegin()->first);
    records.emplace(key, value);
  }

  std::map<std::string, Tree> tables;
  MetaRecords records;
};

class FreeList final : public TreeVisitor {
 public:
  explicit FreeList(Outline& outline) : outline_(outline) {}

  /// The key: the number of a commit. The value: the number of pages, then the pages in descending order, then perhaps unused bytes.
  void on_record(std::string_view key, std::string_view value) override {
    ++records;
    const std::size_t fields = value.size() / sizeof(PageNumber);
    if (key.size() != sizeof(std::uint64_t) || fields == 0 || field(value, 0) >= fields) {
      has_lost = true;
      return;
    }
    has_lost = has_lost || field(key, 0) <= outline_.last_freed_by;
    outline_.last_freed_by = field(key, 0);
    PageNumber above = outline_.is_free.size();
    for (std::size_t index = 1; index <= field(value, 0); ++index) {
      const PageNumber page = field(value, index);
      if (page < kCommitPages || page >= above || outline_.is_free[page]) {
        has_lost = true;
      } else {
        outline_.is_free[page] = true;
        above = page;
      }
    }
  }
  std::uint64_t records = 0;

 private:
  static std::uint64_t field(std::string_view bytes, std::size_t index) {
    std::uint64_t number = 0;
    std::memcpy(&number, bytes.data() + index * sizeof number, sizeof number);
    return number;
  }

  Outline& outline_;
};

/// True if the first leaf is at the tree's depth.
bool has_first_leaf(PageFile& file, const Tree& tree) {
  if (tree.depth == 0) return tree.root == UINT64_MAX && tree.records == 0;
  struct FirstLeaf final : TreeVisitor {
    bool on_leaf() override {
      return false;
    }
  } visitor;
  TreeWalk(file, visitor).run(tree);
  return !visitor.has_lost;
}

/// True if each tree has a root of its own, and the pages of the trees and the free pages add up to the file.
bool do_trees_fit(PageFile& file, const Outline& outline) {
  std::vector<Tree> trees = {outline.commit.free_pages, outline.commit.tables};
  trees.front().flags ^= MDB_INTEGERKEY;  // the only flag of any tree
  for (const auto& [name, tree] : outline.tables)
    trees.push_back(tree);
  auto pages =
      kCommitPages + static_cast<std::uint64_t>(std::count(outline.is_free.begin(), outline.is_free.end(), true));
  std::set<PageNumber> roots;
  for (const Tree& tree : trees) {
    if (tree.flags != 0 || outline.has_free_root(tree) || !has_first_leaf(file, tree)) return false;
    if (tree.depth != 0 && !roots.insert(tree.root).second) return false;
    pages += tree.pages;
  }
  return pages == outline.commit.last_page + 1;
}

/// Null: no part is damaged.
const char* damaged_part(PageFile& file, const Outline& last, const Outline& before) {
  if (!last.has_tables) return "its root table";
  // A new file, or that of another program.
  constexpr std::size_t tables_min = 3;
  if (last.known_tables() < tables_min) return before.known_tables() < tables_min ? nullptr : "its root table";
  if (!last.has_meta || !is_meta_intact(last.meta, last.commit.number)) return "the table meta";
  if (is_newer_format(last.meta)) return nullptr;
  // Unless all tables are there, an unknown name is a damaged name.
  if (last.known_tables() < std::min(kTableNames.size(), last.commit.tables.records)) return "its root table";
  // Each commit frees pages under its own number. So the free lists show if a damaged number has swapped the two commits.
  const bool is_last = (last.last_freed_by == 0 || last.last_freed_by == last.commit.number) &&
                       (!before.has_free_list || before.last_freed_by <= last.commit.number);
  if (!last.has_free_list || !is_last) return "its list of free pages";
  return do_trees_fit(file, last) ? nullptr : "the description of a table";
}

}  // namespace

std::size_t Outline::known_tables() const {
  return static_cast<std::size_t>(std::count_if(kTableNames.begin(), kTableNames.end(),
                                                [this](const char* name) { return tables.count(name) != 0; }));
}

Outline read_outline(PageFile& file, const CommitPage& commit) {
  Outline outline;
  outline.commit = commit;
  outline.is_free.resize(commit.last_page + 1);
  FreeList free_list(outline);
  TreeWalk(file, free_list).run(commit.free_pages);
  outline.has_free_list = !free_list.has_lost && free_list.records == commit.free_pages.records;
  SmallTable root(file, commit.tables);
  outline.tables = std::move(root.tables);
  outline.has_tables = !root.has_lost;
  if (const auto tree = outline.tables.find("meta"); tree != outline.tables.end()) {
    SmallTable meta(file, tree->second);
    outline.meta = std::move(meta.records);
    outline.has_meta = !meta.has_lost && meta.tables.empty();
  }
  return outline;
}

bool is_intact_in(std::string_view table, std::string_view key, std::string_view value) {
  if (table == "removed") return is_removed_intact(key, value);
  if (table == "index" || table == "given") return is_index_intact(key, value);
  return table == "meta" || is_intact(key, value);
}

std::string outline_damage(PageFile& file, std::uint64_t file_bytes) {
  std::array<CommitPage, kCommitPages> commits;
  for (PageNumber page = 0; page < kCommitPages; ++page) {
    const auto commit = decode_commit_page(
        file.read(page, 1, [](std::string_view copy) { return decode_commit_page(copy).has_value(); }));
    if (!commit || commit->page_bytes != file.page_bytes()) return "damaged in its header";
    commits.at(page) = *commit;
  }
  const auto& [even, odd] = commits;
  const auto& [before, last] = std::minmax(even, odd, [](const auto& a, const auto& b) { return a.number < b.number; });
  // LMDB maps the file without checking its length.
  if (last.last_page >= file_bytes / file.page_bytes()) {
    return "cut short: it has " + std::to_string(file_bytes) + " bytes where its last commit has " +
           std::to_string(last.last_page + 1) + " pages of " + std::to_string(file.page_bytes()) + " bytes";
  }
  // LMDB uses the commit with the higher number.
  if (last.number != 0 && (even.number % 2 != 0 || before.number + 1 != last.number))
    return "damaged: its last commits are numbered " + std::to_string(even.number) + " and " +
           std::to_string(odd.number);
  if (before.last_page > last.last_page) return "damaged in its header";
  const char* const part = damaged_part(file, read_outline(file, last), read_outline(file, before));
  return part == nullptr ? std::string() : std::string("damaged in ") + part;
}

std::uint64_t page_bytes_of(const std::string& path) {
  // LMDB uses the page size of the machine that has made the file. The place of the second commit page shows it.
  constexpr std::uint64_t page_bytes_max = 65'536;
  PageFile blocks(path, kDiskBlockBytes, PageFile::Access::fast);
  for (std::uint64_t bytes = kDiskBlockBytes; bytes <= page_bytes_max; bytes *= 2) {
    const auto second = decode_commit_page(blocks.read(bytes / kDiskBlockBytes, 1, {}));
    if (second && second->page_bytes == bytes) return bytes;
  }
  const auto first = decode_commit_page(blocks.read(0, 1, {}));
  return first ? first->page_bytes : kDiskBlockBytes;
}

}  // namespace inkmesh::store
