#include "store/lmdb/page_guard.h"

#include <algorithm>

namespace inkmesh::store {
namespace {

[[noreturn]] void throw_damaged_page(PageNumber number) {
  throw LmdbError(MDB_CORRUPTED, "cannot change page " + std::to_string(number));
}

}  // namespace

PageGuard::PageGuard(Env& env, MDB_txn* txn, const Tables& tables) : env_(env) {
  const PageNumber commit_page = (mdb_txn_id(txn) - 1) % 2;
  const auto commit = decode_commit_page(env.pages().read(commit_page, 1, {}));
  if (!commit) throw_damaged_page(commit_page);
  last_page_ = commit->last_page;
  check_path(commit->tables, {}, false);
  // LMDB takes pages from the start of the free list, and adds pages at its end.
  check_path(commit->free_pages, {}, true);
  check_path(commit->free_pages, std::string(sizeof(std::uint64_t), '\xff'), true);
  constexpr MDB_dbi root = 1;
  for (const auto& [name, table] : tables.by_name()) {
    if (std::string_view tree; get(txn, root, name, tree)) trees_[table] = decode_tree(tree);
  }
  env_.hooks().guard = this;
}

PageGuard::~PageGuard() {
  env_.hooks().guard = nullptr;
}

void PageGuard::before_write(MDB_dbi table, std::string_view key, bool deletes) {
  check_path(trees_[table], key, deletes);
}

void PageGuard::check_path(const Tree& tree, std::string_view key, bool deletes) {
  if (tree.depth == 0) return;
  // A page that has absorbed its neighbour can merge with the next page, too.
  const std::size_t neighbours = deletes ? 2 : 0;
  const TreePage* page = &checked(tree.root, tree.depth);
  for (unsigned level = tree.depth - 1; level > 0; --level) {
    const std::size_t child = page->last_up_to(key);
    const std::size_t end = std::min(page->size(), child + neighbours + 1);
    for (std::size_t near = child - std::min(child, neighbours); near < end && deletes; ++near)
      checked(page->child(near), level);
    page = &checked(page->child(child), level);
  }
  const std::size_t index = page->last_up_to(key);
  const TreePage::Value replaced = page->value(index);
  if (replaced.page != 0 && page->key(index) == key && !can_be_freed(env_.pages(), replaced, last_page_))
    throw_damaged_page(replaced.page);
}

/// `level`: 1 for a leaf.
const TreePage& PageGuard::checked(PageNumber number, unsigned level) {
  auto& [bytes, page] = pages_[number];
  if (!page) {
    bytes = env_.pages().read(number, 1, {});
    page = TreePage::decode(bytes, number);
    if (!page || number > last_page_ || !page->is_writable()) throw_damaged_page(number);
  }
  if (page->is_leaf() != (level == 1)) throw_damaged_page(number);
  return *page;
}

}  // namespace inkmesh::store
