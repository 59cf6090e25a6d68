#include "store/common/mapped_copy.h"

#include <setjmp.h>

#include <atomic>
#include <cstring>
#include <mutex>

namespace inkmesh::store {
namespace {

/// Where the thread continues after a SIGBUS. Null outside copy_to_map().
thread_local sigjmp_buf* after_failed_copy = nullptr;
struct sigaction earlier_bus_action;

void on_bus_error(int signal, siginfo_t* info, void* /*context*/) {
  abandon_failed_copy(*info);
  // The earlier action takes over: the same instruction fails again after the return.
  sigaction(signal, &earlier_bus_action, nullptr);
  if (info->si_code <= 0) raise(signal);  // sent by kill()
}

void handle_bus_errors() {
  struct sigaction action {};
  action.sa_sigaction = on_bus_error;
  action.sa_flags = SA_SIGINFO | SA_ONSTACK;
  sigemptyset(&action.sa_mask);
  sigaction(SIGBUS, &action, &earlier_bus_action);
}

}  // namespace

void abandon_failed_copy(const siginfo_t& signal) {
  if (signal.si_signo == SIGBUS && signal.si_code > 0 && after_failed_copy != nullptr)
    siglongjmp(*after_failed_copy, 1);
}

bool copy_to_map(char* map, std::string_view bytes) {
  static std::once_flag once;
  std::call_once(once, handle_bus_errors);
  sigjmp_buf failed;
  // Saving the signal mask would take a system call, so the signal is still blocked after the jump.
  if (sigsetjmp(failed, 0) != 0) {
    after_failed_copy = nullptr;
    sigset_t bus_error;
    sigemptyset(&bus_error);
    sigaddset(&bus_error, SIGBUS);
    pthread_sigmask(SIG_UNBLOCK, &bus_error, nullptr);
    return false;
  }
  after_failed_copy = &failed;
  std::atomic_signal_fence(std::memory_order_seq_cst);
  std::memcpy(map, bytes.data(), bytes.size());
  std::atomic_signal_fence(std::memory_order_seq_cst);
  after_failed_copy = nullptr;
  return true;
}

}  // namespace inkmesh::store
