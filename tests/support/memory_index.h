// The store's index (inkmesh/index.h) without a disk, in the plainest way: for MemoryStore, and for tests of one core.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "inkmesh/index.h"
#include "inkmesh/stroke.h"
#include "inkmesh/survey.h"
#include "model/deleted_channels.h"
#include "model/feed.h"

namespace inkmesh::store {

/// Not thread-safe.
class MemoryIndex {
 public:
  /// Names the numbers of later changes.
  void begin_process(Epoch process) {
    process_ = std::move(process);
  }
  /// The origin's head is this one now. Its channel counts as changed, if `is_changed`.
  void set_head(const StoredHead& head, bool is_changed = true);
  /// For tests without a MemoryStore.
  void set_forgotten(const Channel& channel, RangeSet forgotten) {
    entries_.at(key_of(channel)).stored.forgotten = std::move(forgotten);
  }
  /// Does nothing for other strokes than deletions, revocations and freezes.
  void add_deletion(const Stroke& stroke);
  void erase(const Channel& channel);
  /// The data of the deletions that a gap stands for.
  std::vector<std::string> deletions_in(const Stroke& gap) const;
  StoreAtStart at_start() const;

  LookedUp answer(const LookUp& query) const;
  ChannelsListed answer(const ListChannels& query) const;
  DrawingsFiltered answer(const FilterDrawings& query) const;
  DueListed answer(const ListDue& query) const;
  RevocationsListed answer(const ListRevocations& query) const;
  RangesSummed answer(const SumRanges& query);
  PutToRestDone answer(const PutToRest& query);
  GivenAway answer(const GiveAway& query);
  /// As if all entries were added.
  AddedToHistory answer(const AddToHistory& query);
  ChangePage answer(const ChangesWanted& wanted) const;
  NamePage answer(const NamesWanted& wanted) const;

 private:
  using Key = std::pair<std::uint64_t, Channel>;
  struct Entry {
    StoredChannel stored;
    std::vector<NodeId> homes;  ///< on the list with `summed_list_`; empty: not computed
    std::uint64_t number = 0;   ///< of its last change
  };

  static Key key_of(const Channel& channel) {
    return {channel_hash(channel), channel};
  }
  std::optional<DeletionPlace> deletion_of(const Channel& channel) const;
  void find_homes(const SumRanges& query);

  std::map<Key, Entry> entries_;
  std::map<core::DeletedName, DeletionPlace> deletions_;
  std::map<Revocation, DeletionPlace> revocations_;
  std::map<ClientName, Op> freezes_;
  std::map<Channel, Cursor> given_;
  std::map<core::DeletedName, std::uint64_t> deletion_numbers_;
  core::FeedNumbers numbers_;
  Epoch process_ = epoch_from_bits(0);
  std::uint64_t summed_list_ = 0;
};

}  // namespace inkmesh::store
