// A store without a disk, for tests and the simulator. It gives the same answers as the store of a node
// (tests/store/common/store_contract_test.cpp), and it can lose its disk, refuse writes and damage strokes.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "store/common/disk_store.h"
#include "support/memory_index.h"

namespace inkmesh::store {

/// Deterministic: ordered containers, no clock, no randomness. The faults may be injected from any thread.
class MemoryStore final : public Store {
 public:
  MemoryStore() = default;
  /// `map_bytes`: the capacity, by stroke_bytes(). An append past it is refused as full.
  explicit MemoryStore(std::uint64_t map_bytes) : map_bytes_(map_bytes) {}

  StoreAtStart at_start() override;
  WriteOutcome append(const std::vector<const Append*>& groups) override;
  std::uint64_t position() const override;
  WriteOutcome repair(const Repair& repair) override;
  WriteOutcome put_meta(const std::vector<MetaEntry>& entries) override;
  std::map<std::string, std::string> meta() override;
  IndexAnswer ask(const IndexQuery& query) override;
  ReadDone read(const Read& read) override;
  std::optional<KnownOp> find_op(const Channel& channel, const ClientName& client, Op op) override;
  Compacted compact(const Compact& compact) override;
  Erased erase(const Channel& channel) override;

  // The same answers as those of a DiskStore.
  StoreUsage usage();
  Seq head(const Channel& channel, std::string_view origin) const;
  bool has_channel(const Channel& channel) const;
  Op highest_op(const Channel& channel, const ClientName& client);
  std::optional<ChangePage> changes(const ChangesWanted& wanted);
  std::optional<NamePage> names(const NamesWanted& wanted);

  /// A new process uses the store, as if it were opened again.
  void begin_process(const Epoch& process);

  // ---- faults ---------------------------------------------------------------------------------------------------

  /// Deletes everything. The capacity stays.
  void lose_disk();
  struct Backup;
  std::shared_ptr<const Backup> backup() const;
  void restore(const Backup& backup);
  /// The same as put_meta(), but never refused.
  void set_meta(const MetaEntry& entry);
  /// The next `times` writes give `result` and store nothing.
  void refuse_next(WriteResult result, unsigned times = 1);
  /// Changes the capacity. Stored strokes stay, even past it.
  void set_map_bytes(std::uint64_t map_bytes);
  /// Damages a stored stroke: reads report it until it is repaired. Returns false when it is not stored.
  bool damage(const Channel& channel, const Origin& origin, Seq seq);

  // ---- for checkers ---------------------------------------------------------------------------------------------

  /// The stored stroke; null when it is damaged or not stored.
  StrokePtr intact(const Channel& channel, std::string_view origin, Seq seq) const;
  bool has_in_history(const Channel& channel, const Origin& origin, Seq seq) const;
  /// See StoredChannel.
  std::uint64_t drawing_bytes(const Channel& drawing) const;
  /// The number of damaged strokes.
  std::uint64_t damaged() const;

 private:
  struct Record {
    StrokePtr stroke;
    std::uint64_t running_hash = 0;
    bool damaged = false;
  };
  /// The strokes and gaps from seq 1 on, in order.
  using Records = std::vector<Record>;
  using OpKey = std::pair<ClientName, Op>;
  struct Removed {
    StrokePtr stroke;
    std::uint64_t at = 0;  ///< Compact::removed_at
  };
  struct ChannelRecords {
    std::map<Origin, Records, std::less<>> origins;
    std::map<OpKey, KnownOp> ops;
    RangeSet removed_ops;  ///< by client
    std::map<std::pair<Origin, Seq>, Removed> history;
    RangeSet forgotten;  ///< see ReadDone
    /// The removed stroke with the lowest number from `first` to `last`, of that time or later; null: there is none.
    StrokePtr removed(const Origin& origin, Seq first, Seq last, TimeUs since = 0) const;
  };
  std::optional<WriteOutcome> injected();
  std::optional<WriteOutcome> refusal(const std::vector<const Append*>& groups) const;
  /// Returns true when another stroke has the op.
  bool put(const Append::Item& item);
  const Records* find(const Channel& channel, std::string_view origin) const;
  void replace(Records& records, const StrokePtr& stroke);
  std::uint64_t bytes_of(const Channel& channel) const;
  std::uint64_t bytes_of_drawing(std::string_view drawing) const;
  Compacted compact_records(const Compact& compact);
  GivenAway give_away(const GiveAway& query);
  AddedToHistory add_removed(const AddToHistory& query);
  /// Returns how many records there were.
  std::uint64_t erase_records(const Channel& channel);
  static Seq head_of(const Records& records);
  /// The place of the record that has this number.
  static std::size_t place_of(const Records& records, Seq seq);
  static bool read_records(const Records& records, const Origin& origin, const ChannelRecords& channel,
                           const Read& read, Page& page, ReadDone& done);
  static void forget(ChannelRecords& channel, const Compact& compact, Compacted& answer);
  static void find_duplicates(const ChannelRecords& channel, const RangeSet& removed, RangeSet& duplicates);

  mutable std::mutex mutex_;
  std::map<Channel, ChannelRecords, std::less<>> channels_;
  MemoryIndex index_;
  std::uint64_t map_bytes_ = UINT64_MAX;
  std::uint64_t used_bytes_ = 0;
  std::uint64_t strokes_ = 0;
  std::uint64_t position_ = 0;
  std::uint64_t damaged_ = 0;
  WriteResult refuse_with_ = WriteResult::ok;
  unsigned refuse_times_ = 0;
  std::map<std::string, std::string> meta_;
};

}  // namespace inkmesh::store
