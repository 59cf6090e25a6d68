// The rules of the change feed and of lists that stores and nodes share. docs/internals/decisions.md has the reasoning.
//
// A store gives a rising number to each drawing that changes in it, and keeps only its last one. A reader's position names the number
// together with the process that gave it out, because a disk that is set back gives out the same numbers again.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "inkmesh/cursor.h"
#include "inkmesh/index.h"
#include "inkmesh/survey.h"
#include "inkmesh/types.h"

namespace inkmesh::core {

/// A page ends after so many records, also if few of them pass its filter. So its time does not depend on the size of the store.
constexpr std::size_t kRecordsPerPageMax = 4096;

/// The numbers that a store has given out.
class FeedNumbers {
 public:
  /// Readers with a position from an older process start again.
  static constexpr std::size_t kProcessesMax = 250;

  FeedNumbers() = default;
  explicit FeedNumbers(std::vector<FeedPosition> ends) : ends_(std::move(ends)) {}

  /// Gives out the next number, from 1 on.
  std::uint64_t next(const Epoch& process);
  /// The end of the feed.
  FeedPosition last() const {
    return ends_.empty() ? FeedPosition() : ends_.back();
  }
  /// True if the position lies on this store's own past. All that the store has taken since then has a higher number.
  bool has_passed(const FeedPosition& position) const;
  /// The same numbers under other names of their processes, which follow from `losses`. So no position from a time with other
  /// losses has passed. 0 changes nothing.
  FeedNumbers after(std::uint64_t losses) const;
  /// The last number of each process that has given out some, oldest first.
  const std::vector<FeedPosition>& ends() const {
    return ends_;
  }

 private:
  std::vector<FeedPosition> ends_;
};

/// True for drawings and documents. Files and the channel of deletions are not listed.
bool is_listed(std::string_view channel);
/// A hash of the cursor. Equal for all copies of a channel that have the same strokes.
std::uint64_t version_of(const Cursor& cursor);
/// 16 hexadecimal digits.
std::string version_text(std::uint64_t version);
/// `heads`: of one channel; not empty.
DrawingEntry entry_of(const std::vector<StoredHead>& heads);
/// `name`: a DeletedName.
DrawingEntry entry_of_deletion(std::string_view name);
/// The id by which the feed names the entry's drawing and its deletion: 32 hexadecimal digits.
std::string id_text(const DrawingEntry& entry);

/// True if the drawing's channel or the document's room begins with the prefix. Also true for a room whose name is not known, so
/// that no reader misses it.
bool passes_filter(std::string_view channel, std::string_view prefix);
/// All channels that the question can list begin so.
std::string channel_prefix_of(const NamesWanted& wanted);
/// True if the question is for channels of this kind.
bool is_kind_of(const NamesWanted& wanted, std::string_view channel);

/// Orders entries by their sizes, the largest first, and keeps so many.
void keep_largest(std::vector<DrawingEntry>& entries, std::size_t count);

/// Counts a connection that matches. True: the page has room for its entry.
inline bool count_connection(ConnectionPage& page) {
  return ++page.total <= kConnectionsListedMax;
}
/// `open`: all its channels.
ConnectionEntry connection_entry(const ClientName& client, std::string_view user, std::vector<Channel> open);

// Upper bounds of the size of their lists in a frame.
std::size_t bytes_max_of(const Question& question);
std::size_t bytes_max_of(const Findings& findings);

}  // namespace inkmesh::core
