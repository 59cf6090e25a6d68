// A preloaded library that interrupts the thread that upgrades a store. See upgrade_steps.mjs.
//
// INKMESH_UPGRADE_FLUSH: the process is killed just before this flush of that thread, counted from 1. With 0 the thread never begins.
#include <pthread.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <unistd.h>

static _Thread_local long flushes_left = 0;

int pthread_setname_np(pthread_t thread, const char* name) {
  if (!pthread_equal(thread, pthread_self())) return 0;
  const char* const flush = getenv("INKMESH_UPGRADE_FLUSH");
  if (flush != NULL && strcmp(name, "store-rewrite") == 0) {
    flushes_left = strtol(flush, NULL, 10);
    while (flushes_left == 0)
      pause();
  }
  return prctl(PR_SET_NAME, name);
}

static int flush_or_die(long call, int fd) {
  if (flushes_left > 0 && --flushes_left == 0) raise(SIGKILL);
  return (int)syscall(call, fd);
}

int fsync(int fd) {
  return flush_or_die(SYS_fsync, fd);
}

int fdatasync(int fd) {
  return flush_or_die(SYS_fdatasync, fd);
}
