// A MemoryStore in the place of LMDB, for tests of the code around a store on a disk. Tests override its functions to watch or break them.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <stdexcept>
#include <string>
#include <string_view>
#include <vector>

#include "store/lmdb/lmdb_store.h"
#include "support/memory_store.h"

namespace inkmesh::store {

class FakeTables : public TableStore {
 public:
  std::map<std::string, std::string> meta() override {
    return memory.meta();
  }
  WriteOutcome append(const std::vector<const Append*>& groups) override {
    return memory.append(groups);
  }
  WriteOutcome append_with_meta(const std::vector<const Append*>& groups,
                                const std::vector<MetaEntry>& entries) override {
    WriteOutcome appended = append(groups);
    if (appended.result != WriteResult::ok) return appended;
    const WriteOutcome noted = put_meta(entries);
    return noted.result == WriteResult::ok ? appended : WriteOutcome{WriteResult::fatal, noted.detail};
  }
  WriteOutcome repair(const Repair& repair) override {
    return memory.repair(repair);
  }
  WriteOutcome put_meta(const std::vector<MetaEntry>& entries) override {
    return memory.put_meta(entries);
  }
  /// Leaves the newer strokes out.
  IndexAnswer ask_with(const IndexQuery& query, const NewerStrokes& /*newer*/) override {
    return memory.ask(query);
  }
  ReadDone read(const Read& read) override {
    return memory.read(read);
  }
  std::optional<KnownOp> find_op(const Channel& channel, const ClientName& client, Op op) override {
    return memory.find_op(channel, client, op);
  }
  Compacted compact(const Compact& compact) override {
    return memory.compact(compact);
  }
  Erased erase(const Channel& channel) override {
    return memory.erase(channel);
  }
  StoreUsage usage() override {
    return memory.usage();
  }
  Seq head(const Channel& channel, std::string_view origin) const override {
    return memory.head(channel, origin);
  }
  bool has_channel(const Channel& channel) const override {
    return memory.has_channel(channel);
  }
  Op highest_op(const Channel& channel, const ClientName& client) override {
    return memory.highest_op(channel, client);
  }
  std::optional<ChangePage> changes(const ChangesWanted& wanted) override {
    return memory.changes(wanted);
  }
  std::optional<NamePage> names(const NamesWanted& wanted) override {
    return memory.names(wanted);
  }

  // There are no files to check, and the history takes no room.
  void check_files() override {}
  std::optional<Checked> check_part(const std::string& /*from*/) override {
    return std::nullopt;
  }
  /// As a store without an index.
  std::optional<SizePage> sizes(const SizesWanted& /*wanted*/) override {
    return std::nullopt;
  }

  std::optional<CopyPage> copies(const CopiesWanted& /*wanted*/) override {
    needs_lmdb();
  }
  std::optional<std::vector<std::uint64_t>> drawing_sizes(const std::vector<Channel>& /*channels*/) override {
    needs_lmdb();
  }
  std::string measure(const ContinueRewrite& /*go_on*/) override {
    needs_lmdb();
  }
  std::string rewrite(const ContinueRewrite& /*go_on*/) override {
    needs_lmdb();
  }
  std::string pack_old_records(const ContinueRewrite& /*go_on*/) override {
    needs_lmdb();
  }
  WriteOutcome append_after_loss(const Append& /*strokes*/) override {
    needs_lmdb();
  }
  WriteOutcome add_to_history(const std::vector<Strokes>& /*groups*/, std::uint64_t /*removed_at*/) override {
    needs_lmdb();
  }

  MemoryStore memory;

 private:
  [[noreturn]] static void needs_lmdb() {
    throw std::logic_error("this test needs a store on a disk: see open_lmdb() in tests/store/fixture.h");
  }
};

}  // namespace inkmesh::store
