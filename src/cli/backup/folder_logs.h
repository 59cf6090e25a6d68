// The logs in a folder, as a merge reads them.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <vector>

#include "inkmesh/history.h"
#include "inkmesh/index.h"
#include "inkmesh/stroke.h"

namespace inkmesh::cli {

class FolderLogs {
 public:
  virtual ~FolderLogs() = default;

  virtual std::uint64_t count() const = 0;
  /// Up to `max` heads, by channel and origin, that sort after these two. An empty origin sorts before all of its channel.
  virtual std::vector<StoredHead> heads_after(const Channel& channel, const Origin& origin, std::size_t max) = 0;
  /// Visits the intact strokes and gaps of a log in order, while `visit` returns true. Numbers are missing where records were damaged.
  virtual void read(const StoredHead& log, const std::function<bool(const StrokePtr&)>& visit) = 0;

  std::vector<StoredHead> heads_of(const Channel& channel) {
    std::vector<StoredHead> heads;
    // Most channels have few origins, and the rest of the page is read in vain.
    for (std::size_t max = 4;; max *= 2) {
      const std::vector<StoredHead> page = heads_after(channel, heads.empty() ? Origin() : heads.back().origin, max);
      for (const StoredHead& head : page) {
        if (head.channel != channel) return heads;
        heads.push_back(head);
      }
      if (page.size() < max) return heads;
    }
  }
};

/// A folder's logs with their history.
class FolderHistory : public FolderLogs {
 public:
  /// Visits the strokes that compaction has moved from the log to the history, in order. Their ages are by the folder's own clock.
  virtual void read_history(const StoredHead& log, const std::function<void(const AgedStroke&)>& visit) = 0;
};

}  // namespace inkmesh::cli
