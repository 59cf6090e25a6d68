// The kinds of stores that must all keep the contract of store.h.
#pragma once

#include <gtest/gtest.h>

#include <chrono>
#include <memory>
#include <string>
#include <type_traits>

#include "fixture.h"
#include "support/fake_tables.h"

namespace inkmesh::store {

struct Lmdb {
  std::unique_ptr<DiskStore> open() const {
    return open_lmdb(folder);
  }
  TemporaryFolder folder;
  std::unique_ptr<DiskStore> store = open();
};

/// All strokes stay in the memtables.
struct InMemtables {
  std::unique_ptr<DiskStore> open() const {
    return open_wal_store(folder);
  }
  TemporaryFolder folder;
  std::unique_ptr<DiskStore> store = open();
};

/// Checkpoints run all the time: a segment has room for few strokes.
struct WithCheckpoints {
  std::unique_ptr<DiskStore> open() const {
    return open_wal_store(folder, std::chrono::milliseconds(0), 8 * kWalBlockBytes);
  }
  TemporaryFolder folder;
  std::unique_ptr<DiskStore> store = open();
};

struct Memory {
  std::unique_ptr<DiskStore> store = std::make_unique<FakeTables>();
};

template <typename Kind>
class EachStore : public testing::Test {
 protected:
  DiskStore& store() {
    return *kind_.store;
  }

  /// The store after a restart of the process. The store in memory stays.
  DiskStore& restarted() {
    if constexpr (!std::is_same_v<Kind, Memory>) {
      kind_.store.reset();
      kind_.store = kind_.open();
    }
    return store();
  }

 private:
  Kind kind_;
};

using Kinds = testing::Types<Lmdb, InMemtables, WithCheckpoints, Memory>;
struct KindNames {
  template <typename Kind>
  static std::string GetName(int) {
    if (std::is_same_v<Kind, Lmdb>) return "Lmdb";
    if (std::is_same_v<Kind, InMemtables>) return "InMemtables";
    return std::is_same_v<Kind, WithCheckpoints> ? "WithCheckpoints" : "Memory";
  }
};

}  // namespace inkmesh::store
