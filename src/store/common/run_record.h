// A run: strokes and gaps of one origin in a channel, compressed into one record. Its key is that of its last entry.
// docs/internals/storage_format.md has the layout. Any thread may call these functions.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "inkmesh/stroke.h"
#include "store/common/record_bytes.h"

namespace inkmesh::store {

/// Bounds what a read unpacks in vain, and what one damaged byte takes with it.
constexpr std::size_t kRunEntriesMax = 128;
/// No record unpacks to more. The largest stroke or gap fits.
constexpr std::size_t kUnpackedBytesMax = std::size_t{384} << 10;

struct RunEntry {
  StrokePtr stroke;
  std::uint64_t removed_at = 0;  ///< in the history: Compact::removed_at
};
/// In the order of their numbers. Numbers between them may be missing.
using RunEntries = std::vector<RunEntry>;

struct RunHeader {
  Seq first = 0;
  std::size_t entries = 0;
  std::size_t unpacked_bytes = 0;
};

/// About what the stroke adds to RunHeader::unpacked_bytes.
std::size_t unpacked_bytes_of(const Stroke& stroke);

/// The value for 1 to kRunEntriesMax entries. `kind`: strokes or history. Entries that do not compress are stored as they are.
std::string encode_run(RecordKind kind, std::string_view key, RunEntries::const_iterator begin,
                       RunEntries::const_iterator end);

/// Empty if the key or the value is damaged. A record of formats 2 to 4 is a run of one entry.
RunEntries decode_run(RecordKind kind, std::string_view key, std::string_view value);

/// Does not verify the checksum. Nothing: the value is of an earlier format, or damaged.
std::optional<RunHeader> peek_run(RecordKind kind, std::string_view value);
/// The entries that the record holds, or held before it was damaged, by peek_run().
std::size_t entries_in_run(RecordKind kind, std::string_view value);

/// True when a record of the table `removed` is as it was written.
bool is_removed_intact(std::string_view key, std::string_view value);

}  // namespace inkmesh::store
