// What the store's tests share: strokes, requests and temporary folders.
#pragma once

#include <stdlib.h>

#include <chrono>
#include <filesystem>
#include <functional>
#include <memory>
#include <stdexcept>
#include <string>
#include <utility>
#include <vector>

#include "inkmesh/effect.h"
#include "inkmesh/stroke.h"
#include "store/common/store.h"
#include "store/lmdb/lmdb_store.h"
#include "store/wal/wal_store.h"

namespace inkmesh::store {

inline StrokePtr make_stroke(const Channel& channel, const Origin& origin, Seq seq, const std::string& data = "{}") {
  auto stroke = std::make_shared<Stroke>();
  stroke->channel = channel;
  stroke->origin = origin;
  stroke->seq = seq;
  stroke->ts = 1'000'000 + seq * 10;
  stroke->client = "client-of-" + origin.substr(0, origin.find('~'));
  stroke->op = seq;
  stroke->data = data;
  return stroke;
}

inline StrokePtr with_op(const StrokePtr& stroke, const ClientName& client, Op op) {
  auto copy = std::make_shared<Stroke>(*stroke);
  copy->client = client;
  copy->op = op;
  return copy;
}

/// The same stroke, which also removes these. With `only` it has no data.
inline StrokePtr removing(const StrokePtr& stroke, RangeSet removes, bool only = true) {
  auto copy = std::make_shared<Stroke>(*stroke);
  if (only) copy->data.clear();
  copy->removes = std::make_shared<const RangeSet>(std::move(removes));
  return copy;
}

/// What is left of the strokes `first` to `last` of make_stroke().
inline StrokePtr make_gap(const Channel& channel, const Origin& origin, Seq first, Seq last, RangeSet removes = {}) {
  const StrokePtr like = make_stroke(channel, origin, last);
  auto gap = std::make_shared<Stroke>();
  gap->channel = channel;
  gap->origin = origin;
  gap->seq = last;
  gap->ts = like->ts;
  gap->gap = std::make_shared<const Gap>(Gap{first, 77 + last, RangeSet({{like->client, {{first, last}}}})});
  if (!removes.empty()) gap->removes = std::make_shared<const RangeSet>(std::move(removes));
  return gap;
}

/// Strokes `first` to `last` of an origin as one Append. `running_hash`: the one before `first`.
inline Append make_append(const Channel& channel, const Origin& origin, Seq first, Seq last,
                          const std::string& data = "{}", std::uint64_t running_hash = 0) {
  Append append;
  append.ticket = first;
  for (Seq seq = first; seq <= last; ++seq) {
    StrokePtr stroke = make_stroke(channel, origin, seq, data);
    running_hash = next_running_hash(running_hash, *stroke);
    append.items.push_back({std::move(stroke), running_hash});
  }
  return append;
}

inline Append append_of(Strokes strokes) {
  Append append;
  for (StrokePtr& stroke : strokes) {
    const std::uint64_t running_hash = next_running_hash(0, *stroke);
    append.items.push_back({std::move(stroke), running_hash});
  }
  return append;
}

inline WriteOutcome write(Store& store, const Append& append) {
  return store.append({&append});
}

inline Read read_of(const Channel& channel, const Cursor& after = {}, std::size_t limit_strokes = 1'000'000,
                    std::size_t limit_bytes = std::size_t{1} << 40) {
  Read read;
  read.ticket = 7;
  read.channel = channel;
  read.after = after;
  read.limit_bytes = limit_bytes;
  read.limit_strokes = limit_strokes;
  return read;
}

inline Read read_since(const Channel& channel, TimeUs since, std::size_t limit_strokes = 1'000'000) {
  Read read = read_of(channel, {}, limit_strokes);
  read.since = since;
  return read;
}

inline bool same_content(const Stroke& a, const Stroke& b) {
  const auto same = [](const auto& one, const auto& other, const auto& equal) {
    return one == nullptr || other == nullptr ? one == other : equal(*one, *other);
  };
  const auto same_gap = [](const Gap& one, const Gap& other) {
    return one.first == other.first && one.running_hash == other.running_hash && one.ops == other.ops;
  };
  return a.channel == b.channel && a.origin == b.origin && a.seq == b.seq && a.ts == b.ts && a.client == b.client &&
         a.op == b.op && a.data == b.data && a.user == b.user && same(a.gap, b.gap, same_gap) &&
         same(a.removes, b.removes, std::equal_to<RangeSet>());
}

inline unsigned from_environment(const char* name, unsigned otherwise) {
  const char* const given = getenv(name);
  return given != nullptr ? static_cast<unsigned>(std::stoul(given)) : otherwise;
}

/// Bytes from their hexadecimal digits.
inline std::string from_hex(const std::string& digits) {
  std::string bytes;
  for (std::size_t at = 0; at < digits.size(); at += 2)
    bytes.push_back(static_cast<char>(std::stoi(digits.substr(at, 2), nullptr, 16)));
  return bytes;
}

/// The first stroke of a drawing as an inkmesh of format 3 stored it.
struct OfFormat3 {
  Stroke stroke{"drawing", "ws1~00000000", 1, 1'000'020, "ann", 7, "{}", false, "bob"};
  std::uint64_t running_hash = 0x3882a1951a478793;
  std::string record = from_hex("37c419fc00e5d09854420f000000000007000000000000000203616e6e03626f627b7d");
  std::string head = from_hex("9f300ff8984bb81201000000000000009387471a95a1823854420f0000000000");
  std::string op = from_hex("9698b75b1f571b77010000000000000054420f0000000000f30e956cdb2def377773317e3030303030303030");
  std::string wal_entry = from_hex(
      "b6eac5f2bf59a4dc0300000000000000030000000000000043000000494b4a320764726177696e670c7773317e303030"
      "303030303003616e6e03626f62010000000000000054420f000000000007000000000000009387471a95a18238020000"
      "007b7d");
};

/// A new folder in the system's temporary one. The destructor removes it.
class TemporaryFolder {
 public:
  TemporaryFolder() {
    std::string name = (std::filesystem::temp_directory_path() / "inkmesh_store_XXXXXX").string();
    if (mkdtemp(name.data()) == nullptr) throw std::runtime_error("mkdtemp failed for " + name);
    path_ = name;
  }
  ~TemporaryFolder() {
    std::error_code ignored;
    std::filesystem::remove_all(path_, ignored);
  }
  TemporaryFolder(const TemporaryFolder&) = delete;
  TemporaryFolder& operator=(const TemporaryFolder&) = delete;

  const std::string& path() const {
    return path_;
  }
  std::string file() const {
    return path_ + "/data.mdb";
  }

 private:
  std::string path_;
};

inline std::unique_ptr<TableStore> open_lmdb(const TemporaryFolder& folder, std::uint64_t map_size_bytes = 64 * kMiB) {
  return open_lmdb_store({folder.path(), map_size_bytes});
}

/// The store of a node. By default its only checkpoint is at the end.
inline std::unique_ptr<WalStore> open_wal_store(const TemporaryFolder& folder,
                                                std::chrono::milliseconds checkpoint_after = std::chrono::hours(1),
                                                std::size_t segment_bytes = 4 * kMiB) {
  return std::make_unique<WalStore>(open_lmdb(folder), WalSettings{folder.path(), segment_bytes, checkpoint_after});
}

}  // namespace inkmesh::store
