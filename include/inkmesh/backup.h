// What `inkmesh backup` asks a node's store, and the answers. They travel as questions of a survey (survey.h), so any node can relay them.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include "inkmesh/cursor.h"
#include "inkmesh/stroke.h"
#include "inkmesh/types.h"

namespace inkmesh {

/// A place in the change feed of one store.
struct FeedPosition {
  Epoch process;             ///< random, of the store's process that gave out the number. Empty: the start of the feed
  std::uint64_t number = 0;  ///< of the last change that the reader has
};

/// How far a backup has copied one store. It first scans all channels by name, because the feed lacks the files that earlier releases
/// have stored. Then it follows the feed from where that ended when the scan began.
struct CopyPosition {
  bool is_scanned = false;
  Channel scanned_upto = {};  ///< during the scan: the last channel. Empty: the scan has not begun
  FeedPosition feed = {};
};

/// Asks which channels a store has, including files and kDeletionsChannel.
struct CopiesWanted {
  CopyPosition after = {};
};

/// One store's copy of a channel.
struct StoredCopy {
  Channel channel;
  Cursor heads;
};

struct CopyPage {
  std::vector<StoredCopy> entries = {};  ///< each channel once
  CopyPosition reached = {};             ///< `after` of the next question
  bool more = false;
  bool is_reset = false;       ///< `after` is not from this store's past, so a new scan has begun
  std::uint64_t channels = 0;  ///< in the whole store, for a progress bar
};

/// Asks for strokes and gaps as the store has them, except that permanently removed strokes always come as gaps.
struct StrokesWanted {
  /// Numbers for which the backup has a gap and no history.
  struct Hole {
    Origin origin;
    Seq last = 0;
  };
  struct Item {
    Channel channel;
    Cursor after = {};
    std::optional<Hole> hole = {};  ///< only the strokes of this origin up to `last`, even removed ones, and no gaps
  };
  std::vector<Item> items = {};
};

struct StrokePage {
  /// For each of the first items, its strokes by origin and number. An origin ends before a damaged record.
  std::vector<Strokes> entries = {};
  bool more = false;  ///< the last of these items has more strokes
};

/// A page or a question ends once it has about this size, so that strokes on the same link hardly wait for it.
constexpr std::size_t kBackupPageBytes = std::size_t{512} << 10;
/// A page also ends after this time, so that a cold disk does not make the answer late.
constexpr MonotonicMs kBackupPageMs = 250;

/// An upper bound of the bytes of a channel's name and cursor in a message.
inline std::size_t cursor_bytes_max(const Channel& channel, const Cursor& cursor) {
  constexpr std::size_t origin_bytes = kOriginBytesMax + 10;
  return channel.size() + (cursor.size() + 2) * origin_bytes;
}

/// How a run of the nightly backup has ended. Nodes send and store the numbers, so new values go at the end.
enum class NightlyResult : std::uint8_t {
  none,
  saved,
  saved_locally,
  wrong_settings,
  not_mounted,
  not_copied,
  no_repository,
  other_repository,
  wrong_password,
  not_saved,
  not_expired,
  saved_with_added_password,  ///< only in stored records
};

/// Tells a node how backups go, for `inkmesh status` and the alerts. Figures that are missing stay as they are.
struct BackupNotice {
  /// Since the start of a complete run. It is no date, because the backup's machine has another clock.
  std::optional<std::uint64_t> age_s = {};
  std::optional<std::uint64_t> warn_after_s = {};
  NightlyResult result = NightlyResult::none;
};

struct BackupNoted {};

}  // namespace inkmesh
