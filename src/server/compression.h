// Compresses what clients get, on a thread of its own with a low priority. If the thread gets no processor in time, the processor is
// short: then nothing is compressed for some seconds.
#pragma once

#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <utility>
#include <vector>

#include "base/mutex.h"
#include "inkmesh/types.h"
#include "server/deflate.h"
#include "server/fair_thread.h"

namespace inkmesh::server {

class Compression {
 public:
  /// Gets null if the processor has become short meanwhile. Must not throw.
  using Job = std::function<void(Deflater* deflater)>;

  /// The parts of a long message queue up behind each other, and gain more from compression than they lose by waiting. So they
  /// may wait ten times as long, and each kind is paused on its own.
  enum class Kind : std::uint8_t { message, fragments };

  /// A job that waits longer than `wait_ms` shows that the processor is short.
  explicit Compression(std::uint32_t wait_ms) : wait_us_(std::uint64_t{wait_ms} * 1000) {}

  /// Calls `job` soon, on the thread of this object. Clients of one share (see share_of()) take turns with the others.
  /// False: the processor is short. Then `job` is not called.
  bool run(std::uint64_t share, Job job, Kind kind = Kind::message);

  /// Ends the thread, and drops the jobs that wait.
  void stop() {
    thread_.stop();
  }

 private:
  void begin(std::uint64_t asked_us, const Job& job, Kind kind);
  std::atomic<std::uint64_t>& paused_until_us(Kind kind) {
    return paused_until_us_[static_cast<std::size_t>(kind)];
  }

  const std::uint64_t wait_us_;
  std::unique_ptr<Deflater> deflater_;  ///< from the first job on; only for the thread
  std::atomic<std::uint32_t> waiting_{0};
  std::array<std::atomic<std::uint64_t>, 2> paused_until_us_{};  ///< by Kind
  FairThread thread_{"compression", 10};
};

/// The compressed form of frames that several connections share. It is made once, when the first connection that can read
/// it asks for it.
class CompressedFrames : public std::enable_shared_from_this<CompressedFrames> {
 public:
  using Ready = std::function<void(const SharedBytes& form)>;

  explicit CompressedFrames(SharedBytes frames) : frames_(std::move(frames)) {}

  /// The bytes for such connections: Deflater::frames(), or stored_frames() if the processor is short.
  /// Null: it is being made. `ready` gets it then, on another thread.
  SharedBytes get(Compression& compression, std::uint64_t share, Ready ready);

 private:
  SharedBytes form_by(Deflater* deflater) const;
  void make(Deflater* deflater);

  const SharedBytes frames_;
  Mutex mutex_;
  SharedBytes form_ GUARDED_BY(mutex_);
  std::vector<Ready> waiting_ GUARDED_BY(mutex_);
};

}  // namespace inkmesh::server
