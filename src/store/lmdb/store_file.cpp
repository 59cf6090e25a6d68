#include "store/lmdb/store_file.h"

#include <algorithm>
#include <filesystem>

#include "base/text.h"
#include "model/deleted_channels.h"
#include "store/common/record.h"
#include "store/common/run_record.h"
#include "store/lmdb/file_outline.h"
#include "store/lmdb/store_identity.h"

namespace inkmesh::store {
namespace {

/// Passes on the records whose keys have a prefix. The record after them must be intact too, because a damaged key could end them early.
class PrefixVisitor final : public TreeVisitor {
 public:
  using Visit = std::function<void(std::string_view, std::string_view)>;

  PrefixVisitor(std::string_view table, std::string_view prefix, const bool& is_done, const Visit& visit)
      : table_(table), prefix_(prefix), is_done_(is_done), visit_(visit) {}

  bool is_intact(std::string_view key, std::string_view value) const override {
    return is_intact_in(table_, key, value);
  }
  void on_record(std::string_view key, std::string_view value) override {
    if (!on_leaf()) return;
    is_past_ = !starts_with(key, prefix_);
    // A log's head says where it ends, so damage to the next log does not concern it.
    if (is_past_ && table_ == "strokes") return;
    has_lost = key <= last_ || !is_intact(key, value);
    if (has_lost || is_past_) return;
    last_ = key;
    ++records;
    visit_(key, value);
  }
  bool on_leaf() override {
    return !is_past_ && !has_lost && !is_done_;
  }

  std::uint64_t records = 0;

 private:
  const std::string_view table_;
  const std::string_view prefix_;
  const bool& is_done_;
  const Visit& visit_;
  std::string last_;
  bool is_past_ = false;
};

std::string value_in(const MetaRecords& meta, std::string_view key) {
  const auto record = meta.find(key);
  return record == meta.end() ? std::string() : record->second;
}

}  // namespace

struct StoreFile::Parts {
  explicit Parts(const std::string& path) : pages(path, page_bytes_of(path), PageFile::Access::fast) {}

  PageFile pages;
  Outline outline;
};

StoreFile::StoreFile(const std::string& path) : parts_(std::make_unique<Parts>(path)) {
  PageFile& pages = parts_->pages;
  if (const std::string damage = outline_damage(pages, std::filesystem::file_size(path)); !damage.empty())
    throw FileDamaged(damage);
  const CommitPage even = decode_commit_page(pages.read(0, 1, {})).value();
  const CommitPage odd = decode_commit_page(pages.read(1, 1, {})).value();
  parts_->outline = read_outline(pages, even.number > odd.number ? even : odd);
}

StoreFile::~StoreFile() = default;

std::string StoreFile::owner() const {
  return value_in(parts_->outline.meta, kNodeKey);
}

bool StoreFile::is_new() const {
  return parts_->outline.commit.number == 0;
}

bool StoreFile::has_newer_format() const {
  return is_newer_format(parts_->outline.meta);
}

std::string StoreFile::meta(const std::string& name) const {
  return value_in(parts_->outline.meta, std::string(kEntryPrefix) + name);
}

std::uint64_t StoreFile::used_bytes() const {
  std::uint64_t pages = 0;
  for (const auto& [name, tree] : parts_->outline.tables)
    pages += tree.pages;
  return pages * parts_->pages.page_bytes();
}

void StoreFile::walk(const std::string& table, std::string_view prefix, const VisitRecord& visit) {
  walk(table, prefix, prefix, false, visit);
}

void StoreFile::walk(const std::string& table, std::string_view prefix, std::string_view from, const bool& is_done,
                     const VisitRecord& visit) {
  const auto tree = parts_->outline.tables.find(table);
  if (tree == parts_->outline.tables.end()) throw FileDamaged("without the table " + table);
  PrefixVisitor visitor(table, prefix, is_done, visit);
  TreeWalk(parts_->pages, visitor).run(tree->second, from);
  if (visitor.has_lost || (from.empty() && !is_done && visitor.records != tree->second.records))
    throw FileDamaged(prefix.empty() ? "damaged in the table " + table
                                     : "damaged in the " + table + " of " + std::string(channel_in_head_key(prefix)));
}

/// False: numbers up to the head are missing.
bool StoreFile::read_log(std::string_view head_key, std::string_view head_value, const VisitStroke& visit) {
  const std::optional<Head> head = decode_head(head_key, head_value);
  Seq last = 0;
  walk("strokes", std::string(head_key) + '\0', [&](std::string_view key, std::string_view value) {
    for (const RunEntry& entry : decode_run(RecordKind::strokes, key, value)) {
      if (first_seq(*entry.stroke) != last + 1) return;
      last = entry.stroke->seq;
      visit(entry.stroke);
    }
  });
  return head && head->seq == last;
}

void StoreFile::read(const Channel& channel, const VisitStroke& visit) {
  const std::string prefix(Key::of_heads(channel).bytes());
  const std::string damaged = "damaged in the strokes of " + channel;
  std::uint64_t visited = 0;
  walk("heads", prefix, [&](std::string_view key, std::string_view value) {
    const auto count = [&](const StrokePtr& stroke) {
      ++visited;
      visit(stroke);
    };
    if (!read_log(key, value, count)) throw FileDamaged(damaged);
  });
  // A head whose damaged key sorts before the channel would hide a whole log.
  walk("strokes", prefix,
       [&](std::string_view, std::string_view value) { visited -= entries_in_run(RecordKind::strokes, value); });
  if (visited != 0) throw FileDamaged(damaged);
}

bool StoreFile::is_deleted(const Channel& channel) {
  const std::string deletion = core::DeletedChannels::deletion_of(channel);
  bool is_found = false;
  read(kDeletionsChannel, [&](const StrokePtr& stroke) { is_found = is_found || stroke->data == deletion; });
  return is_found;
}

std::uint64_t StoreFile::logs() const {
  const auto heads = parts_->outline.tables.find("heads");
  return heads == parts_->outline.tables.end() ? 0 : heads->second.records;
}

std::vector<StoredHead> StoreFile::heads_after(const Channel& channel, const Origin& origin, std::size_t max) {
  // No key has a second 0x00.
  const std::string from = channel.empty() ? std::string() : channel + '\0' + origin + '\0';
  std::vector<StoredHead> heads;
  bool is_full = max == 0;
  walk("heads", {}, from, is_full, [&](std::string_view key, std::string_view value) {
    const std::optional<KeyNames> names = names_in_key(key, 0);
    const std::optional<Head> head = decode_head(key, value);
    if (!names || !head) throw FileDamaged("damaged in the table heads");
    heads.push_back(
        {Channel(names->channel), Origin(names->other), head->seq, head->running_hash, head->ts, head->has_removals});
    is_full = heads.size() == max;
  });
  return heads;
}

void StoreFile::read_records(const Channel& channel, const Origin& origin,
                             const std::function<bool(const StrokePtr&)>& visit) {
  const std::string prefix = std::string(Key::of_head(channel, origin).bytes()) + '\0';
  bool is_done = false;
  walk("strokes", prefix, prefix, is_done, [&](std::string_view key, std::string_view value) {
    for (const RunEntry& entry : decode_run(RecordKind::strokes, key, value))
      is_done = is_done || !visit(entry.stroke);
  });
}

void StoreFile::read_history(const Channel& channel, const Origin& origin,
                             const std::function<void(const StrokePtr&, std::uint64_t)>& visit) {
  walk("removed", std::string(Key::of_head(channel, origin).bytes()) + '\0',
       [&visit](std::string_view key, std::string_view value) {
         for (const auto& [stroke, removed_at] : decode_run(RecordKind::history, key, value))
           visit(stroke, removed_at);
       });
}

std::uint64_t StoreFile::check(const VisitStroke& visit, const std::function<void(double)>& progress) {
  std::uint64_t all = 0;
  for (const auto& [name, tree] : parts_->outline.tables)
    all += tree.records;
  std::uint64_t done = 0;
  std::uint64_t in_history = 0;
  Channel half_erased;  // a process was killed while it erased this deleted channel
  for (const std::string table : kTableNames) {
    walk(table, {}, [&](std::string_view key, std::string_view value) {
      progress(static_cast<double>(++done) / static_cast<double>(all));
      if (table == "removed" && names_in_key(key, sizeof(Seq)))
        in_history += entries_in_run(RecordKind::history, value);
      if (table != "heads" || read_log(key, value, visit) || channel_in_head_key(key) == half_erased) return;
      half_erased = channel_in_head_key(key);
      if (!is_deleted(half_erased)) throw FileDamaged("damaged in the strokes of " + half_erased);
    });
  }
  return in_history;
}

}  // namespace inkmesh::store
