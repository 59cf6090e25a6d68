// The table `ops`, by which a repeated publish is recognized. It maps a client's op to the first stroke that was stored with it.
#pragma once

#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>

#include "store/common/op_record.h"
#include "store/common/record.h"
#include "store/lmdb/table_writes.h"

namespace inkmesh::store {

/// Keeps the last record that it has decoded. All functions throw LmdbError.
class OpReader {
 public:
  OpReader(MDB_txn* txn, const Tables& tables) : table_(txn, tables.ops) {}

  /// The span from this op on. Nothing: the op is unknown, or its record is damaged.
  std::optional<OpSpan> find(const Channel& channel, const ClientName& client, Op op);
  /// 0: the client has no ops in the channel.
  Op highest(const Channel& channel, const ClientName& client);

 private:
  TableCursor table_;
  std::string key_;
  OpSpans spans_;  ///< of the record with key_
};

/// For one transaction. It writes a record once for all consecutive changes to it, so callers sort their changes by client. All functions
/// throw LmdbError.
class OpWriter {
 public:
  OpWriter(MDB_txn* txn, const Tables& tables, std::uint64_t page_bytes) : table_(txn, tables.ops, page_bytes) {}

  /// Adds the stroke's op, unless it is known. Returns true if it is known from another stroke.
  bool add(const Stroke& stroke);
  /// Adds the ops from that of `first` to `last`, which belong to consecutive strokes. Returns false and adds nothing unless it is certain
  /// that all are unknown.
  bool add_if_new(const Stroke& first, Op last);
  /// Records that these ops, by client, belong to removed strokes. Returns true if any of them was known.
  bool remove(const Channel& channel, const RangeSet& ops);
  /// Deletes these single ops of removed strokes, by client, so that they can be used again.
  void forget(const Channel& channel, const RangeSet& ops);
  /// Writes the record with this op again, in the present format.
  void repack(std::string_view channel, std::string_view client, Op op);
  /// Deletes a whole record, if there is one with that key.
  void erase_record(std::string_view key);
  /// Before the commit, and before anything else reads the table.
  void flush();

  /// The channels in which it has deleted a damaged record since the last call. Their ops must be added again from the strokes.
  std::set<Channel> take_damaged() {
    return std::exchange(damaged_, {});
  }
  const TableWrites& writes() const {
    return table_;
  }

 private:
  /// The record that is being changed.
  struct Open {
    Channel channel;
    ClientName client;
    NumberRange ops = {};  ///< no other record has any of these
    OpSpans spans = {};
    bool is_changed = false;
  };

  void open(std::string_view channel, std::string_view client, Op op);
  bool assign(const OpSpan& span);
  Op absorb_previous();

  TableWrites table_;
  Open open_;
  std::set<Channel> damaged_;
};

}  // namespace inkmesh::store
