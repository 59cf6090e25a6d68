#include "server/fair_thread.h"

#include <unistd.h>

#include <memory>
#include <utility>
#include <vector>

#include "base/clock.h"

namespace inkmesh::server {

FairThread::~FairThread() {
  stop();
}

void FairThread::run(std::uint64_t share, std::function<void()> step) {
  auto task = std::make_unique<Task>();
  task->step = std::move(step);
  const MutexLock lock(mutex_);
  if (worker_.stopping()) return;
  if (!worker_.is_started()) worker_.start([this] { work(); });
  waiting_.enter(*task, share);
  waiting_.add(*task.release());
  worker_.wake();
}

void FairThread::work() {
  // On Linux this is the priority of the calling thread alone. It never fails for a lower one.
  static_cast<void>(nice(niceness_));
  MutexLock lock(mutex_);
  while (!worker_.stopping()) {
    if (waiting_.empty()) {
      worker_.wait(lock);
      continue;
    }
    const std::unique_ptr<Task> task(static_cast<Task*>(&waiting_.take()));
    lock.unlock();
    const std::uint64_t began_us = monotonic_us();
    task->step();
    task->step = nullptr;
    lock.lock();
    waiting_.charge(*task, monotonic_us() - began_us);
    waiting_.leave(*task);
  }
}

void FairThread::stop() {
  worker_.join();
  std::vector<std::unique_ptr<Task>> dropped;  // destroyed after the mutex is unlocked
  const MutexLock lock(mutex_);
  while (!waiting_.empty()) {
    dropped.emplace_back(static_cast<Task*>(&waiting_.take()));
    waiting_.leave(*dropped.back());
  }
}

}  // namespace inkmesh::server
