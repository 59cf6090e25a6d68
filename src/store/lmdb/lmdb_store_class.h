// The class behind open_lmdb_store(), for the files that define it.
#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <tuple>
#include <utility>
#include <vector>

#include "base/mutex.h"
#include "model/gaps.h"
#include "model/known_hashes.h"
#include "store/common/record.h"
#include "store/lmdb/history_table.h"
#include "store/lmdb/live_copy.h"
#include "store/lmdb/lmdb_env.h"
#include "store/lmdb/lmdb_store.h"
#include "store/lmdb/removed_strokes.h"
#include "store/lmdb/store_check.h"
#include "store/lmdb/store_identity.h"
#include "store/lmdb/write_batch.h"

namespace inkmesh::store {

class LmdbStore final : public TableStore {
 public:
  explicit LmdbStore(const LmdbSettings& settings);

  WriteOutcome append(const std::vector<const Append*>& groups) override;
  WriteOutcome append_with_meta(const std::vector<const Append*>& groups,
                                const std::vector<MetaEntry>& entries) override;
  WriteOutcome repair(const Repair& repair) override;
  WriteOutcome put_meta(const std::vector<MetaEntry>& entries) override;
  std::map<std::string, std::string> meta() override;
  IndexAnswer ask_with(const IndexQuery& query, const NewerStrokes& newer) override;
  std::optional<ChangePage> changes(const ChangesWanted& wanted) override;
  std::optional<CopyPage> copies(const CopiesWanted& wanted) override;
  std::optional<NamePage> names(const NamesWanted& wanted) override;
  std::optional<std::vector<std::uint64_t>> drawing_sizes(const std::vector<Channel>& channels) override;
  std::optional<SizePage> sizes(const SizesWanted& wanted) override;
  Seq head(const Channel& channel, std::string_view origin) const override;
  bool has_channel(const Channel& channel) const override;
  ReadDone read(const Read& read) override;
  std::optional<KnownOp> find_op(const Channel& channel, const ClientName& client, Op op) override;
  Op highest_op(const Channel& channel, const ClientName& client) override;
  StoreUsage usage() override;
  Compacted compact(const Compact& compact) override;
  Erased erase(const Channel& channel) override;
  WriteOutcome append_after_loss(const Append& strokes) override;
  WriteOutcome add_to_history(const std::vector<Strokes>& groups, std::uint64_t removed_at) override {
    return history_.add(groups, removed_at);
  }
  std::optional<Checked> check_part(const std::string& from) override;
  void check_files() override;
  std::string rewrite(const ContinueRewrite& go_on) override;
  std::string pack_old_records(const ContinueRewrite& go_on) override;
  std::string measure(const ContinueRewrite& go_on) override;

 private:
  /// One origin's strokes in a channel: 1 to head.seq.
  struct Log {
    Origin origin;
    Head head;
  };

  void open_tables() REQUIRES(write_mutex_);
  void open_tables(bool has_room) REQUIRES(write_mutex_);
  void mend_head(const std::string& key);
  /// Returns `read()`, which is called again after each DamagedHead was made again.
  template <typename Reading>
  auto with_heads_mended(const Reading& read) {
    for (std::string mended;;) {
      try {
        return read();
      } catch (const DamagedHead& damaged) {
        if (std::exchange(mended, damaged.key) == damaged.key) throw_damaged("the table heads");
        mend_head(damaged.key);
      }
    }
  }
  [[noreturn]] void throw_damaged(const std::string& part) const {
    store::throw_damaged(env_.folder(), part);
  }

  using Fill = std::function<void(WriteBatch&)>;
  WriteOutcome write(const Fill& fill);
  bool is_usable() REQUIRES(write_mutex_);
  WriteOutcome commit_in_growing_map(const Fill& fill) REQUIRES(write_mutex_);
  WriteOutcome commit(const Fill& fill, bool may_grow) REQUIRES(write_mutex_);
  WriteOutcome commit_within_file(const Fill& fill, const LmdbError& no_room) REQUIRES(write_mutex_);
  bool erase_channels(const std::vector<Channel>& channels, bool for_good, GivenAway& gone);
  WriteOutcome outcome_of(const LmdbError& error) REQUIRES(write_mutex_);
  void reserve_disk(std::uint64_t pages) REQUIRES(write_mutex_);
  int grow_file(std::uint64_t size_bytes) REQUIRES(write_mutex_);
  void clear_dead_readers() REQUIRES(write_mutex_);

  ReadDone read_once(const Read& read);
  ReadDone read_strokes(Snapshot& snapshot, const Read& read);
  template <typename Visit>
  void for_each_log(Snapshot& snapshot, const Channel& channel, const Origin& only, const Visit& visit);
  bool read_log(Snapshot& snapshot, const Channel& channel, const Log& log, RemovedStrokes* removed, Page& page,
                ReadDone& done);
  /// Consecutive entries of one origin, before and after compaction.
  struct CompactedPage {
    Strokes old;
    Strokes now;
  };
  /// How far the compaction of one origin has come.
  struct CompactedLog {
    Seq after = 0;
    std::uint64_t running_hash = 0;
    StrokePtr last_gap;  ///< the next page may add to it
  };
  void note_hashes(const std::vector<const Append*>& groups);
  Strokes next_page(const Compact& compact, const Origin& origin, Seq& after, Seq last, Compacted& answer)
      REQUIRES(replace_mutex_);
  bool read_removals(const Compact& compact, RangeSet& removed, RangeSet& forgotten, Compacted& answer);
  Seq next_stretch(const Compact& compact, const Origin& origin, CompactedLog& at);
  bool compact_logs(const Compact& compact, const RangeSet& removed, const RangeSet& forgotten, core::Expiry& expiry,
                    Compacted& answer);
  bool write_compacted(const std::vector<CompactedPage>& pages, const Compact& compact, const RangeSet& forgotten,
                       Compacted& answer);
  void find_duplicates(const Strokes& strokes, const RangeSet& removed, RangeSet& duplicates);
  void list_damaged(Snapshot& snapshot, const Channel& channel, const Log& log, Seq first, ReadDone& done);
  void check_repaired(const Channel& channel, const ReadDone::Damaged& record, std::uint64_t commit);

  // The index: lmdb_index.cpp.
  template <typename Reading>
  auto read_index(const NewerStrokes& newer, const Reading& read);
  void open_index(const LmdbSettings& settings);
  bool build_index(const LmdbSettings& settings);
  bool write_records(const IndexRecords& records, const std::function<void(IndexWriter&, const Record&)>& add);
  RangesSummed sum_ranges(const SumRanges& query, const NewerStrokes& newer);
  PutToRestDone put_to_rest(const PutToRest& query);
  GivenAway give_away(const GiveAway& query);
  std::vector<std::string> lost_deletions(const Repair& repair);

  // The rewrite: lmdb_rewrite.cpp.
  std::string copy_and_replace(const ContinueRewrite& go_on);
  Changes::Keys take_changes();
  std::string replace_by(LiveCopy& copy, TimeUs began_us);
  void open_check() REQUIRES(check_mutex_);

  Env env_;
  Tables tables_;
  mutable SnapshotPool snapshots_;
  std::atomic<std::uint64_t> channels_{0};

  Mutex repaired_mutex_;
  /// Strokes that were repaired since the start, with the number of the commit.
  std::map<std::tuple<Channel, Origin, Seq>, std::uint64_t> repaired_ GUARDED_BY(repaired_mutex_);

  Mutex hashes_mutex_;
  /// Of about every thousandth stroke that this process has appended or compacted past.
  core::KnownHashes hashes_ GUARDED_BY(hashes_mutex_){32'768};

  /// Held while stored records are read and then replaced.
  Mutex replace_mutex_;

  /// Held while a channel is erased.
  Mutex erasing_;
  /// Held while a part of the check runs. Locked before all others.
  Mutex check_mutex_;
  std::unique_ptr<StoreCheck> check_ GUARDED_BY(check_mutex_);
  HistoryTable history_;

  /// Several threads write, one at a time.
  Mutex write_mutex_;
  /// Held while waiting for that one, so that a thread with many transactions lets others in between.
  Mutex next_writer_mutex_;
  std::string fatal_error_ GUARDED_BY(write_mutex_);  ///< not empty: nothing is written any more
  StoreIdentity identity_ GUARDED_BY(write_mutex_);
  Changes changes_ GUARDED_BY(write_mutex_);  ///< during a rewrite
  bool can_reserve_ GUARDED_BY(write_mutex_) = true;
  std::uint64_t reserved_bytes_ GUARDED_BY(write_mutex_) = 0;
  /// Not in the constructor: on a small disk the WAL's files must get their room first.
  bool reserves_ahead_ GUARDED_BY(write_mutex_) = false;
  std::chrono::steady_clock::time_point readers_cleared_ GUARDED_BY(write_mutex_);
};

}  // namespace inkmesh::store
