#include "server/compression.h"

#include <string>
#include <utility>

#include "base/clock.h"

namespace inkmesh::server {
namespace {

constexpr std::uint32_t kWaitingMax = 100;     ///< jobs, each of up to a millisecond
constexpr std::uint64_t kPauseUs = 5'000'000;  ///< after a job that had to wait
constexpr std::uint64_t kFragmentsWaitFactor = 10;

}  // namespace

bool Compression::run(std::uint64_t share, Job job, Kind kind) {
  const std::uint64_t now_us = monotonic_us();
  if (now_us < paused_until_us(kind).load(std::memory_order_relaxed)) return false;
  if (waiting_.fetch_add(1, std::memory_order_relaxed) >= kWaitingMax) {
    waiting_.fetch_sub(1, std::memory_order_relaxed);
    return false;
  }
  thread_.run(share, [this, now_us, kind, job = std::move(job)] { begin(now_us, job, kind); });
  return true;
}

void Compression::begin(std::uint64_t asked_us, const Job& job, Kind kind) {
  waiting_.fetch_sub(1, std::memory_order_relaxed);
  const std::uint64_t now_us = monotonic_us();
  const std::uint64_t wait_us = kind == Kind::fragments ? kFragmentsWaitFactor * wait_us_ : wait_us_;
  if (now_us > asked_us + wait_us) paused_until_us(kind).store(now_us + kPauseUs, std::memory_order_relaxed);
  if (now_us < paused_until_us(kind).load(std::memory_order_relaxed)) return job(nullptr);
  if (!deflater_) deflater_ = std::make_unique<Deflater>();
  job(deflater_.get());
}

SharedBytes CompressedFrames::get(Compression& compression, std::uint64_t share, Ready ready) {
  const MutexLock lock(mutex_);
  if (form_ == nullptr && waiting_.empty()) {
    const auto job = [self = shared_from_this()](Deflater* deflater) { self->make(deflater); };
    const auto kind = has_fragments(*frames_) ? Compression::Kind::fragments : Compression::Kind::message;
    if (frames_->size() < kCompressedBytesMin || !compression.run(share, job, kind)) form_ = form_by(nullptr);
  }
  if (form_ == nullptr) waiting_.push_back(std::move(ready));
  return form_;
}

SharedBytes CompressedFrames::form_by(Deflater* deflater) const {
  auto form = deflater != nullptr ? deflater->frames(*frames_) : stored_frames(*frames_);
  return form ? std::make_shared<const std::string>(std::move(*form)) : frames_;
}

void CompressedFrames::make(Deflater* deflater) {
  const SharedBytes form = form_by(deflater);
  std::vector<Ready> waiting;
  {
    const MutexLock lock(mutex_);
    form_ = form;
    waiting.swap(waiting_);
  }
  for (const Ready& ready : waiting)
    ready(form);
}

}  // namespace inkmesh::server
