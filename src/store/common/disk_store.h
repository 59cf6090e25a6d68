// What a node and the commands do with a store besides serving the core: measure it, list its drawings, scrub it and rewrite it.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "inkmesh/survey.h"
#include "store/common/store.h"

namespace inkmesh::store {

/// What is left to do for a store that an earlier release has written. It serves everything meanwhile.
enum class Upgrade {
  done,
  packing,    ///< see DiskStore::pack_old_records()
  shrinking,  ///< see DiskStore::rewrite()
};

struct StoreUsage {
  std::uint64_t map_bytes = 0;
  std::uint64_t used_bytes = 0;  ///< pages with records; free pages, and the list of them, are not counted
  std::uint64_t file_bytes = 0;
  std::uint64_t strokes = 0;
  std::uint64_t channels = 0;
  /// The most that used_bytes can become: the map's size, or the disk's room where that is less. 0: the map's size.
  std::uint64_t capacity_bytes = 0;
  /// The files have had bytes of deleted strokes since then. 0: they have none. See DiskStore::rewrite().
  TimeUs deleted_since_us = 0;
  std::uint64_t history_strokes = 0;  ///< removed ones that can still be read
  std::uint64_t history_bytes = 0;    ///< their part of used_bytes
  bool has_index = true;              ///< false: the start had no room to make it. Queries read whole tables then
  Upgrade upgrade = Upgrade::done;
  bool is_measured = true;  ///< false: the sizes of drawings are too low. See DiskStore::measure()
};

/// The check of everything that is stored, against what the disk returns. It runs all the time, slowly.
struct VerifyProgress {
  bool asked = false;               ///< an operator waits for this pass: it runs faster
  TimeUs began_us = 0;              ///< of the present pass. 0: none runs
  std::uint64_t checked_bytes = 0;  ///< by the present pass
  std::uint64_t all_bytes = 0;      ///< of the present pass, about
  TimeUs whole_us = 0;              ///< when the last whole pass ended; also of earlier processes. 0: never
  std::uint64_t damaged = 0;        ///< records that the present pass has found damaged, or else the last one
};

/// The findings of a part of the check.
struct Checked {
  std::uint64_t bytes = 0;  ///< that the disk has returned
  /// Records and pages that were wrong. The store has mended most of them itself.
  std::uint64_t damaged = 0;
  std::vector<DamageFound> missing = {};  ///< strokes that only another node can have
  std::string next = {};                  ///< where the next part begins; empty: the pass has ended
};

struct RewriteProgress {
  std::uint64_t records = 0;  ///< copied so far
  std::uint64_t records_total = 0;
};
/// Called every few milliseconds during a rewrite. Returns false to give it up.
using ContinueRewrite = std::function<bool(const RewriteProgress&)>;

class DiskStore : public Store {
 public:
  StoreAtStart at_start() final {
    const StoreUsage stored = usage();
    return {stored.channels, std::get<ChannelsListed>(ask(ListChannels{{}, 1})).deletions,
            std::get<LookedUp>(ask(LookUp{{kDeletionsChannel}})).channels.at(0), stored.has_index, position()};
  }

  // ---- what is stored: any thread ---------------------------------------------------------------------------------

  virtual StoreUsage usage() = 0;
  /// Never waits for the disk, so the sizes of the files are those of the last usage().
  virtual StoreUsage last_usage() {
    return usage();
  }
  /// The last seq of an origin in a channel; 0 when nothing is stored.
  virtual Seq head(const Channel& channel, std::string_view origin) const = 0;
  virtual bool has_channel(const Channel& channel) const = 0;
  /// The highest op of a client in a channel; 0 when nothing is stored.
  virtual Op highest_op(const Channel& channel, const ClientName& client) = 0;

  // ---- the change feed and lists: any thread ---------------------------------------------------------------------
  // Nothing: the store has no index.

  /// Without the strokes that only a write-ahead log has so far: see list_changes().
  virtual std::optional<ChangePage> changes(const ChangesWanted& wanted) = 0;
  virtual std::optional<NamePage> names(const NamesWanted& wanted) = 0;
  /// The sizes of these channels' drawings (model/drawing_size.h). Nothing also while they are not measured.
  virtual std::optional<std::vector<std::uint64_t>> drawing_sizes(const std::vector<Channel>& channels) = 0;
  /// For the largest drawings or for files, without the strokes that only a write-ahead log has so far: see list_sizes().
  virtual std::optional<SizePage> sizes(const SizesWanted& wanted) = 0;
  /// For a backup: see list_copies().
  virtual std::optional<CopyPage> copies(const CopiesWanted& wanted) = 0;
  /// Waits until the tables have all strokes that were stored at `asked_ms`: up to half a second, and for a checkpoint. False: they
  /// have no room.
  virtual bool await_tables(MonotonicMs asked_ms) = 0;

  // ---- the rewrite: one thread ------------------------------------------------------------------------------------

  /// Removes free pages and the bytes of deleted strokes from the disk while the store is in use. Returns why it has not, for an
  /// operator; empty: it has. `go_on` may pause.
  virtual std::string rewrite(const ContinueRewrite& go_on) = 0;

  /// Converts the records of earlier formats while the store is in use, and continues where an earlier call or process has stopped.
  /// Returns as rewrite() does.
  virtual std::string pack_old_records(const ContinueRewrite& go_on) = 0;

  /// Finds the sizes of the drawings in a store of an earlier release, or with a new index. Continues and returns as pack_old_records() does.
  virtual std::string measure(const ContinueRewrite& go_on) = 0;

  // ---- the checks -------------------------------------------------------------------------------------------------

  /// Throws StoreError if the open files are no longer those at the store's path, or have lost what was written to them. Takes a few
  /// system calls, and may wait for a commit. Any thread.
  virtual void check_files() = 0;

  /// Writes and flushes a block as a commit does, and stores nothing. The writer's thread.
  virtual WriteOutcome test_write() {
    return {};
  }

  /// Compares the next part of what the disk returns with what was stored, within some milliseconds. `from`: Checked::next of
  /// the part before; empty: a pass begins. Nothing: the store has no disk. One thread.
  virtual std::optional<Checked> check_part(const std::string& from) = 0;
};

}  // namespace inkmesh::store
