// The trees of data.mdb, read page by page without LMDB. LMDB trusts its pages, and it reads them from the page cache. This
// code gets them from the disk, checks what it uses, and goes on behind a damaged page.
//
// This is LMDB's data format 1 on 64-bit machines: all LMDB 0.9 have it.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "base/descriptor.h"
#include "store/common/disk_file.h"

namespace inkmesh::store {

using PageNumber = std::uint64_t;

struct Tree {
  PageNumber root = 0;
  unsigned depth = 0;  ///< levels of pages; 0: the tree is empty
  std::uint64_t records = 0;
  std::uint64_t pages = 0;  ///< including those of long values
  unsigned flags = 0;       ///< of mdb_dbi_open()
};

/// `bytes`: the value of a table's name in the root table.
Tree decode_tree(std::string_view bytes);

/// One of the first two pages: the state of the file after a commit.
struct CommitPage {
  std::uint64_t page_bytes = 0;
  std::uint64_t number = 0;  ///< of the commit
  PageNumber last_page = 0;
  Tree free_pages;
  Tree tables;
};
/// The rest of such a page is unused.
constexpr std::size_t kCommitBytes = 152;
/// The fields of such a page, whether or not it is damaged. Nothing if the bytes have no resemblance to such a page.
std::optional<CommitPage> decode_damaged_commit_page(std::string_view bytes);
/// Nothing if the bytes are not such a page.
std::optional<CommitPage> decode_commit_page(std::string_view bytes);

class PageFile {
 public:
  enum class Access {
    /// Reads pages through the page cache.
    fast,
    /// Reads pages from the disk, and compares them with those of the page cache, with which LMDB works. What the disk returns
    /// wrongly is written again from the cache. The caller keeps the pages from changing.
    mend,
  };
  /// Tells whether bytes can be what LMDB has written.
  using Judge = std::function<bool(std::string_view)>;

  /// Throws StoreError.
  PageFile(const std::string& path, std::uint64_t page_bytes, Access access);

  /// Consecutive pages; empty if they cannot be read. If the disk and the cache differ, `is_right` decides.
  std::string read(PageNumber first, std::uint64_t pages, const Judge& is_right);

  std::uint64_t page_bytes() const {
    return page_bytes_;
  }
  /// Bytes that were asked of the disk since the last call.
  std::uint64_t take_bytes();
  /// The number of reads since the last call in which the disk and the cache differed.
  std::uint64_t take_differences();

 private:
  std::string read_fast(std::uint64_t offset, std::size_t size) const;
  void write(std::uint64_t offset, std::string_view bytes);

  const std::string path_;
  const std::uint64_t page_bytes_;
  const Descriptor fd_;
  std::optional<DiskFile> disk_;  ///< to mend
  std::uint64_t bytes_ = 0;
  std::uint64_t differences_ = 0;
};

/// A page of a tree. Refers to its bytes.
class TreePage {
 public:
  /// Nothing if the bytes are not page `number` of a tree.
  static std::optional<TreePage> decode(std::string_view bytes, PageNumber number);

  struct Value {
    std::string_view bytes;  ///< of a long value: empty
    PageNumber page = 0;     ///< of a long value: its first page
    std::size_t size = 0;
    bool is_tree = false;
  };

  bool is_leaf() const {
    return is_leaf_;
  }
  std::size_t size() const {
    return size_;
  }
  /// False unless whole nodes fill the page from its free space on. LMDB can read such a page, but a write to it corrupts memory.
  bool is_writable() const;
  /// Of a writable page: the last node whose key is not above `key`, or else the first node.
  std::size_t last_up_to(std::string_view key) const;
  /// False for a damaged node. The functions below must not be called for it.
  bool is_whole(std::size_t index) const {
    return end_of_node(index) != 0;
  }
  std::string_view key(std::size_t index) const;
  /// Of a page that is no leaf.
  PageNumber child(std::size_t index) const;
  /// Of a leaf.
  Value value(std::size_t index) const;

 private:
  TreePage(std::string_view bytes, bool is_leaf, std::size_t size) : bytes_(bytes), is_leaf_(is_leaf), size_(size) {}
  std::size_t node(std::size_t index) const;
  std::size_t end_of_node(std::size_t index) const;

  std::string_view bytes_;
  bool is_leaf_ = false;
  std::size_t size_ = 0;
};

/// False if the header of a long value is damaged, so that LMDB would free pages that are in use.
bool can_be_freed(PageFile& file, const TreePage::Value& value, PageNumber last_page);

/// What TreeWalk finds.
class TreeVisitor {
 public:
  virtual ~TreeVisitor() = default;

  /// False for a record that nobody has written so.
  virtual bool is_intact(std::string_view key, std::string_view value) const;
  /// Of the root table: the tree of a named table.
  virtual void on_table(std::string_view name, const Tree& tree);
  /// `value`: empty if its pages cannot be read.
  virtual void on_record(std::string_view key, std::string_view value);
  /// After the records of a leaf page. Returns false to end the walk.
  virtual bool on_leaf();

  bool has_lost = false;  ///< a page or a part of it cannot be read: records are missing
};

class TreeWalk {
 public:
  /// Both must outlive the object.
  TreeWalk(PageFile& file, TreeVisitor& visitor) : file_(file), visitor_(visitor) {}

  /// Visits the tree's records with keys from `from` on, in order.
  void run(const Tree& tree, std::string_view from = {});

  /// Notes the pages that are read from now on. `pages`: those of the file.
  void note_pages(std::uint64_t pages) {
    seen_.resize(pages);
  }
  const std::vector<bool>& seen() const {
    return seen_;
  }

 private:
  bool visit(PageNumber page, unsigned levels, std::string_view from);
  bool visit_leaf(const TreePage& page, std::string_view from);
  bool is_right(std::string_view bytes, PageNumber number) const;
  std::string long_value(std::string_view key, PageNumber first, std::size_t size);
  void note_seen(PageNumber first, std::uint64_t pages);

  PageFile& file_;
  TreeVisitor& visitor_;
  std::vector<bool> seen_;
  std::set<PageNumber> branches_;  ///< of this run, so that a cycle ends it
};

}  // namespace inkmesh::store
