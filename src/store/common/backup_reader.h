// Reads a store's strokes for a backup, without loading their channels into the core.
#pragma once

#include <functional>

#include "inkmesh/backup.h"
#include "model/withholding_reader.h"
#include "store/common/store.h"

namespace inkmesh::store {

/// Not thread-safe.
class BackupReader {
 public:
  using OnDamage = std::function<void(DamageFound&&)>;

  /// `store` must outlive the object. `on_damage` should have the strokes repaired.
  BackupReader(Store& store, OnDamage on_damage);

  /// Always reads the first item, and further ones while the page has less than `bytes_max`, for kBackupPageMs at most.
  /// May throw StoreError.
  StrokePage read(const StrokesWanted& wanted, std::size_t bytes_max = kBackupPageBytes);

 private:
  ReadDone read_log(const StrokesWanted::Item& item, std::size_t bytes_max);
  ReadDone read_hole(const StrokesWanted::Item& item, std::size_t bytes_max);

  Store& store_;
  const OnDamage on_damage_;
  core::WithholdingReader withholding_;
};

}  // namespace inkmesh::store
