#include "node/process/process_signals.h"

#include <pthread.h>

#include <cerrno>
#include <cstring>
#include <initializer_list>

namespace inkmesh::node {
namespace {

/// Runs before main(). A service manager may ask for a reload as soon as the program has begun, and SIGHUP ends a process that
/// neither blocks nor handles it. The other commands are to end when their terminal closes.
__attribute__((constructor(101))) void block_reload_of_node(int count, char** arguments, char** /*environment*/) {
  if (count < 2 || std::strcmp(arguments[1], "node") != 0) return;
  sigset_t reload;
  sigemptyset(&reload);
  sigaddset(&reload, SIGHUP);
  sigprocmask(SIG_BLOCK, &reload, nullptr);
}

}  // namespace

ProcessSignals::ProcessSignals() {
  sigemptyset(&set_);
  for (const int signal : {SIGTERM, SIGINT, SIGHUP})
    sigaddset(&set_, signal);
  pthread_sigmask(SIG_BLOCK, &set_, nullptr);
  std::signal(SIGPIPE, SIG_IGN);
}

int ProcessSignals::wait(std::chrono::milliseconds time) const {
  const timespec until{time.count() / 1000, time.count() % 1000 * 1'000'000};
  int signal = -1;
  do {
    signal = sigtimedwait(&set_, nullptr, &until);
  } while (signal < 0 && errno == EINTR);
  if (signal < 0) return 0;
  if (signal == SIGHUP) return signal;
  std::signal(signal, SIG_DFL);
  sigset_t again;
  sigemptyset(&again);
  sigaddset(&again, signal);
  pthread_sigmask(SIG_UNBLOCK, &again, nullptr);
  return signal;
}

bool ProcessSignals::stop_waits() const {
  sigset_t pending;
  sigemptyset(&pending);
  sigpending(&pending);
  return sigismember(&pending, SIGTERM) == 1 || sigismember(&pending, SIGINT) == 1;
}

}  // namespace inkmesh::node
