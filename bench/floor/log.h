// The log of the durable floor. It writes as inkmesh's write-ahead log does, and at the times of the same CommitSchedule.
//
// Nothing reads the file and there are no checkpoints: when the file is full, writing continues at its start.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "base/descriptor.h"
#include "base/mutex.h"
#include "base/worker.h"
#include "store/commit_schedule.h"

namespace inkmesh::bench {

/// All functions are for the server's thread. A failed write ends the process.
class FloorLog {
 public:
  /// Creates the file with all its blocks. Throws std::system_error, also if the file exists.
  explicit FloorLog(const std::string& path);

  void add(std::string_view record, AwaitedBy awaited_by);
  /// Passes the added records to the writer. Call it once per turn.
  void submit();

  /// An eventfd that is signalled after each flush. Watch it with EPOLLET, because it is never read.
  int flush_event() const {
    return flush_event_.get();
  }
  /// Replaces `records` with those that were flushed since the last call, in the order of add().
  void take_flushed(std::string& records);

 private:
  using Clock = Worker::Clock;

  struct Group {
    std::string records;
    std::vector<AwaitedBy> awaited_by;  ///< for each record

    void clear() {
      records.clear();
      awaited_by.clear();
    }
  };

  static constexpr std::size_t kBlockBytes = 4096;
  struct alignas(kBlockBytes) Block {
    char bytes[kBlockBytes];
  };

  Clock::time_point due() const REQUIRES(mutex_);
  bool next_group(Group& group);
  void write_groups();
  void write_entry(std::string_view records);
  void write_and_flush(const std::vector<Block>& blocks, std::size_t first_block) const;

  Descriptor file_;
  Descriptor flush_event_;
  Group added_;                 ///< the server's thread
  std::vector<Block> entry_;    ///< the writer's thread
  std::size_t next_block_ = 0;  ///< the writer's thread

  Mutex mutex_;
  store::CommitSchedule schedule_ GUARDED_BY(mutex_){std::chrono::milliseconds(0)};
  Group waiting_ GUARDED_BY(mutex_);
  std::string flushed_ GUARDED_BY(mutex_);
  Clock::time_point writer_wakes_at_ GUARDED_BY(mutex_) = Clock::time_point::min();  ///< min(): it is awake
  Worker writer_{"log", mutex_};
};

}  // namespace inkmesh::bench
