// Answers queries to the index (inkmesh/index.h) from one transaction. A store without an index gets the same answers from whole tables.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "model/deleted_channels.h"
#include "store/lmdb/index_records.h"
#include "store/lmdb/index_scan.h"
#include "store/lmdb/lmdb_store.h"

namespace inkmesh::store {

/// All functions throw DamagedHead, and another StoreError for other damage.
class IndexReader {
 public:
  /// `newer` must outlive the object.
  IndexReader(const TablesView& view, const NewerStrokes& newer);

  LookedUp answer(const LookUp& query);
  ChannelsListed answer(const ListChannels& query);
  DrawingsFiltered answer(const FilterDrawings& query);
  DueListed answer(const ListDue& query);
  RevocationsListed answer(const ListRevocations& query);
  /// `has_sums`: the index has all sums of the list. Otherwise each channel is read.
  RangesSummed answer(const SumRanges& query, bool has_sums);
  /// The data of the deletions and revocations that a gap stands for. Reads all of them.
  std::vector<std::string> deletions_in(const Stroke& gap);
  std::uint64_t channels();

 private:
  /// Returns false to end the visit.
  using Visit = std::function<bool(const Record&)>;

  void for_each(const std::string& first, const std::string& last, const Visit& visit);
  void for_each_entry(HashRange range, const Visit& visit);
  void for_each_newer(HashRange range, const std::function<void(const std::string& key)>& visit) const;
  const IndexRecords& scanned(IndexKind kind);
  StoredChannel look_up(const Channel& channel);
  std::optional<DeletionPlace> deletion_of(const core::DeletedName& name);
  std::optional<DeletionPlace> stored_deletion(const core::DeletedName& name);
  Op freeze_op_of(const core::DeletedName& name) const;
  bool add_freezes(DrawingFilter& filter, std::uint64_t records_max) const;
  bool lacks_first_stroke(const StoredHead& head) const;
  std::uint64_t count_deletions();
  bool add_newer(const std::string& key, std::vector<StoredHead>& heads) const;
  std::optional<std::uint64_t> list(HashRange range, std::size_t limit, std::vector<ListedChannel>& channels);

  const TablesView view_;
  std::multimap<std::string, const StoredHead*> newer_heads_;  ///< by the key of their entry
  std::map<core::DeletedName, DeletionPlace> newer_deletions_;
  std::vector<Revocation> newer_revocations_;
  std::map<ClientName, Op> newer_freezes_;     ///< the highest op of each freeze_client()
  std::map<IndexKind, IndexRecords> scanned_;  ///< without an index
};

}  // namespace inkmesh::store
