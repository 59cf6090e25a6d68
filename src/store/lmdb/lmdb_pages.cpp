#include "store/lmdb/lmdb_pages.h"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <utility>

namespace inkmesh::store {
namespace {

// A page begins with: number:u64 0:u16 flags:u16 lower:u16 upper:u16, then the offsets of its nodes, each a u16.
constexpr std::size_t kPageHeaderBytes = 16;
constexpr unsigned kBranch = 1;
constexpr unsigned kLeaf = 2;
constexpr unsigned kFirstOfLongValue = 4;  ///< its number of pages, a u32, is in place of lower and upper
constexpr unsigned kCommit = 8;
// A node begins with: low:u16 high:u16 flags:u16 key_bytes:u16.
constexpr std::size_t kNodeHeaderBytes = 8;
constexpr unsigned kLongValue = 1;
constexpr unsigned kTreeValue = 2;
// A tree is described by: 0:u32 flags:u16 depth:u16 branch_pages:u64 leaf_pages:u64 long_pages:u64 records:u64 root:u64.
constexpr std::size_t kTreeBytes = 48;
constexpr std::uint32_t kMagic = 0xBEEFC0DE;
constexpr unsigned kDepthMax = 32;

template <typename Number>
Number number_at(std::string_view bytes, std::size_t offset) {
  Number number = 0;
  std::memcpy(&number, bytes.data() + offset, sizeof number);
  return number;
}

std::uint64_t pages_of_long_value(std::uint64_t value_bytes, std::uint64_t page_bytes) {
  return (kPageHeaderBytes - 1 + value_bytes) / page_bytes + 1;
}

}  // namespace

Tree decode_tree(std::string_view bytes) {
  if (bytes.size() < kTreeBytes) return {};
  const auto u64 = [&](std::size_t offset) { return number_at<std::uint64_t>(bytes, offset); };
  return {u64(40), number_at<std::uint16_t>(bytes, 6), u64(32), u64(8) + u64(16) + u64(24),
          number_at<std::uint16_t>(bytes, 4)};
}

std::optional<CommitPage> decode_damaged_commit_page(std::string_view bytes) {
  constexpr std::size_t trees = kPageHeaderBytes + 24;
  if (bytes.size() < kCommitBytes) return std::nullopt;
  if (number_at<std::uint16_t>(bytes, 10) != kCommit && number_at<std::uint32_t>(bytes, 16) != kMagic)
    return std::nullopt;
  CommitPage commit;
  commit.page_bytes = number_at<std::uint32_t>(bytes, trees);
  commit.free_pages = decode_tree(bytes.substr(trees));
  commit.tables = decode_tree(bytes.substr(trees + kTreeBytes));
  commit.last_page = number_at<std::uint64_t>(bytes, trees + 2 * kTreeBytes);
  commit.number = number_at<std::uint64_t>(bytes, trees + 2 * kTreeBytes + 8);
  return commit;
}

std::optional<CommitPage> decode_commit_page(std::string_view bytes) {
  // LMDB never lowers the recorded size of the map, and mdb_copy fails if no process can map that much.
  constexpr std::uint64_t map_bytes_max = std::uint64_t{1} << 47;
  const auto commit = decode_damaged_commit_page(bytes);
  if (!commit || number_at<std::uint16_t>(bytes, 10) != kCommit) return std::nullopt;
  if (number_at<std::uint32_t>(bytes, 16) != kMagic || number_at<std::uint32_t>(bytes, 20) != 1) return std::nullopt;
  if (number_at<std::uint64_t>(bytes, 32) >= map_bytes_max) return std::nullopt;
  const bool is_power_of_two = (commit->page_bytes & (commit->page_bytes - 1)) == 0;
  if (commit->page_bytes < 256 || commit->page_bytes > 65'536 || !is_power_of_two) return std::nullopt;
  return commit;
}

// ---- PageFile -------------------------------------------------------------------------------------------------------

PageFile::PageFile(const std::string& path, std::uint64_t page_bytes, Access access)
    : path_(path),
      page_bytes_(page_bytes),
      fd_(open(path.c_str(), (access == Access::mend ? O_RDWR : O_RDONLY) | O_CLOEXEC)) {
  if (!fd_) throw_file_error(path, "cannot be opened", errno);
  if (access == Access::mend) disk_.emplace(path);
}

std::string PageFile::read_fast(std::uint64_t offset, std::size_t size) const {
  std::string bytes(size, '\0');
  ssize_t got = 0;
  do {
    got = pread(fd_.get(), bytes.data(), size, static_cast<off_t>(offset));
  } while (got < 0 && errno == EINTR);
  return got == static_cast<ssize_t>(size) ? bytes : std::string();
}

std::string PageFile::read(PageNumber first, std::uint64_t pages, const Judge& is_right) {
  const std::uint64_t offset = first * page_bytes_;
  const std::size_t size = pages * page_bytes_;
  if (!disk_) return read_fast(offset, size);
  // With pages of less than a block the disk returns more than is wanted.
  const std::uint64_t begin = offset / kDiskBlockBytes * kDiskBlockBytes;
  const std::size_t skipped = offset - begin;
  bytes_ += size;
  const auto part = [&](std::string_view block) {
    return block.size() == skipped + size ? block.substr(skipped) : std::string_view();
  };
  const std::string_view cached = part(disk_->read_cached(begin, skipped + size));
  const std::string_view on_disk = part(disk_->read(begin, skipped + size).value_or(std::string_view()));
  if (cached.empty()) return std::string(on_disk);
  if (on_disk == cached) return std::string(cached);
  ++differences_;
  const bool is_cached_right = is_right(cached);
  if (!is_cached_right && (on_disk.empty() || !is_right(on_disk))) return std::string(cached);
  std::string right(is_cached_right ? cached : on_disk);
  write(offset, right);
  return right;
}

/// The kernel then writes the whole page to the disk.
void PageFile::write(std::uint64_t offset, std::string_view bytes) {
  int code = write_all(fd_.get(), bytes, offset);
  if (means_full(code)) return;  // a file system with copy-on-write. The next pass tries again
  if (code == 0) code = flush(fd_.get());
  if (code != 0) throw_file_error(path_, "a damaged page cannot be written again", code);
}

std::uint64_t PageFile::take_bytes() {
  return std::exchange(bytes_, 0);
}

std::uint64_t PageFile::take_differences() {
  return std::exchange(differences_, 0);
}

// ---- TreePage -------------------------------------------------------------------------------------------------------

std::optional<TreePage> TreePage::decode(std::string_view bytes, PageNumber number) {
  if (bytes.size() < kPageHeaderBytes || number_at<std::uint64_t>(bytes, 0) != number) return std::nullopt;
  const unsigned flags = number_at<std::uint16_t>(bytes, 10);
  const std::size_t lower = number_at<std::uint16_t>(bytes, 12);
  if (flags != kBranch && flags != kLeaf) return std::nullopt;
  if (lower < kPageHeaderBytes || lower > bytes.size() || lower % 2 != 0) return std::nullopt;
  return TreePage(bytes, flags == kLeaf, (lower - kPageHeaderBytes) / 2);
}

std::size_t TreePage::node(std::size_t index) const {
  return number_at<std::uint16_t>(bytes_, kPageHeaderBytes + 2 * index);
}

bool TreePage::is_writable() const {
  // Without a sort: if the nodes lie side by side, each begins where exactly one other node or the free space ends.
  const auto square = [](std::size_t offset) { return offset * offset; };
  const std::size_t free_end = number_at<std::uint16_t>(bytes_, 14);
  std::size_t filled = free_end;
  std::size_t squares = square(free_end);
  for (std::size_t index = 0; index < size_; ++index) {
    const std::size_t begin = node(index);
    const std::size_t end = (end_of_node(index) + 1) / 2 * 2;
    if (end == 0 || (is_leaf_ && number_at<std::uint16_t>(bytes_, begin + 4) > kTreeValue)) return false;
    filled += end - begin;
    squares += square(end) - square(begin);
  }
  return size_ != 0 && filled == bytes_.size() && squares == square(filled);
}

std::size_t TreePage::last_up_to(std::string_view key) const {
  // The same steps as in LMDB's search, which matters if a damaged key is out of order.
  std::size_t low = 1;
  for (std::size_t high = size_ - 1; low <= high;) {
    const std::size_t middle = (low + high) / 2;
    if (this->key(middle) <= key) {
      low = middle + 1;
    } else {
      high = middle - 1;
    }
  }
  return low - 1;
}

/// 0 for a damaged node.
std::size_t TreePage::end_of_node(std::size_t index) const {
  const std::size_t at = node(index);
  if (at < kPageHeaderBytes + 2 * size_ || at + kNodeHeaderBytes > bytes_.size()) return 0;
  std::size_t end = at + kNodeHeaderBytes + number_at<std::uint16_t>(bytes_, at + 6);
  if (is_leaf_) {
    const unsigned flags = number_at<std::uint16_t>(bytes_, at + 4);
    const std::size_t value_bytes = number_at<std::uint32_t>(bytes_, at);
    if ((flags & kTreeValue) != 0 && value_bytes != kTreeBytes) return 0;
    end += (flags & kLongValue) != 0 ? sizeof(PageNumber) : value_bytes;
  }
  return end <= bytes_.size() ? end : 0;
}

std::string_view TreePage::key(std::size_t index) const {
  const std::size_t at = node(index);
  return bytes_.substr(at + kNodeHeaderBytes, number_at<std::uint16_t>(bytes_, at + 6));
}

PageNumber TreePage::child(std::size_t index) const {
  const std::size_t at = node(index);
  return number_at<std::uint16_t>(bytes_, at) | PageNumber{number_at<std::uint16_t>(bytes_, at + 2)} << 16U |
         PageNumber{number_at<std::uint16_t>(bytes_, at + 4)} << 32U;
}

TreePage::Value TreePage::value(std::size_t index) const {
  const std::size_t at = node(index);
  const unsigned flags = number_at<std::uint16_t>(bytes_, at + 4);
  const std::size_t begin = at + kNodeHeaderBytes + number_at<std::uint16_t>(bytes_, at + 6);
  Value value;
  value.size = number_at<std::uint32_t>(bytes_, at);
  value.is_tree = (flags & kTreeValue) != 0;
  if ((flags & kLongValue) == 0) {
    value.bytes = bytes_.substr(std::min(begin, bytes_.size()), value.size);
  } else if (begin + sizeof(PageNumber) <= bytes_.size()) {
    value.page = number_at<std::uint64_t>(bytes_, begin);
  } else {
    value.page = UINT64_MAX;
  }
  return value;
}

bool can_be_freed(PageFile& file, const TreePage::Value& value, PageNumber last_page) {
  const auto has_number = [](std::string_view bytes, PageNumber number) {
    return !bytes.empty() && number_at<std::uint64_t>(bytes, 0) == number;
  };
  const std::string first = file.read(value.page, 1, {});
  if (!has_number(first, value.page) || number_at<std::uint16_t>(first, 10) != kFirstOfLongValue) return false;
  const PageNumber end = value.page + number_at<std::uint32_t>(first, 12);
  const PageNumber needed_end = value.page + pages_of_long_value(value.size, file.page_bytes());
  // A value that became shorter within one transaction keeps its pages. Only the first of them has a header.
  return end == needed_end ||
         (end > needed_end && end <= last_page + 1 && !has_number(file.read(needed_end, 1, {}), needed_end));
}

// ---- TreeWalk -------------------------------------------------------------------------------------------------------

bool TreeVisitor::is_intact(std::string_view /*key*/, std::string_view /*value*/) const {
  return true;
}
void TreeVisitor::on_table(std::string_view /*name*/, const Tree& /*tree*/) {}
void TreeVisitor::on_record(std::string_view /*key*/, std::string_view /*value*/) {}
bool TreeVisitor::on_leaf() {
  return true;
}

void TreeWalk::run(const Tree& tree, std::string_view from) {
  if (tree.depth == 0) return;
  branches_.clear();
  if (tree.depth > kDepthMax) {
    visitor_.has_lost = true;
  } else {
    visit(tree.root, tree.depth, from);
  }
}

/// Returns false to end the walk.
bool TreeWalk::visit(PageNumber number, unsigned levels, std::string_view from) {
  const std::string bytes = file_.read(number, 1, [&](std::string_view copy) { return is_right(copy, number); });
  const auto page = TreePage::decode(bytes, number);
  if (!page || page->is_leaf() != (levels == 1) || (levels > 1 && !branches_.insert(number).second)) {
    visitor_.has_lost = true;
    return true;
  }
  note_seen(number, 1);
  if (!page->is_writable()) visitor_.has_lost = true;
  if (page->is_leaf()) return visit_leaf(*page, from);
  // The first key of such a page is empty. A child has the keys from its own one up to the next.
  for (std::size_t child = 0; child < page->size(); ++child) {
    const std::size_t next = child + 1;
    if (next < page->size() && page->is_whole(next) && page->key(next) <= from) continue;
    if (!page->is_whole(child)) {
      visitor_.has_lost = true;
    } else if (!visit(page->child(child), levels - 1, from)) {
      return false;
    }
  }
  return true;
}

bool TreeWalk::visit_leaf(const TreePage& page, std::string_view from) {
  for (std::size_t index = 0; index < page.size(); ++index) {
    if (!page.is_whole(index)) {
      visitor_.has_lost = true;
      continue;
    }
    const std::string_view key = page.key(index);
    if (key < from) continue;
    const TreePage::Value value = page.value(index);
    if (value.is_tree) {
      visitor_.on_table(key, decode_tree(value.bytes));
    } else if (value.page != 0) {
      visitor_.on_record(key, long_value(key, value.page, value.size));
    } else {
      visitor_.on_record(key, value.bytes);
    }
  }
  return visitor_.on_leaf();
}

bool TreeWalk::is_right(std::string_view bytes, PageNumber number) const {
  const auto page = TreePage::decode(bytes, number);
  if (!page || !page->is_writable()) return false;
  for (std::size_t index = 0; index < page->size(); ++index) {
    if (!page->is_leaf()) continue;
    const TreePage::Value value = page->value(index);
    const bool has_bytes = !value.is_tree && value.page == 0;
    if (has_bytes && !visitor_.is_intact(page->key(index), value.bytes)) return false;
  }
  return true;
}

std::string TreeWalk::long_value(std::string_view key, PageNumber first, std::size_t size) {
  constexpr std::size_t size_max = std::size_t{64} << 20;
  if (size > size_max) return {};
  const std::uint64_t pages = pages_of_long_value(size, file_.page_bytes());
  const auto value_in = [&](std::string_view bytes) {
    const bool is_first = bytes.size() >= kPageHeaderBytes + size && number_at<std::uint64_t>(bytes, 0) == first;
    return is_first ? bytes.substr(kPageHeaderBytes, size) : std::string_view();
  };
  const std::string bytes = file_.read(first, pages, [&](std::string_view copy) {
    return !value_in(copy).empty() && visitor_.is_intact(key, value_in(copy));
  });
  note_seen(first, pages);
  return std::string(value_in(bytes));
}

void TreeWalk::note_seen(PageNumber first, std::uint64_t pages) {
  for (PageNumber page = first; page < first + pages && page < seen_.size(); ++page)
    seen_[page] = true;
}

}  // namespace inkmesh::store
