// A preloaded statx() that gives unpacked files the identity of their originals. See in_place.mjs.
//
// INKMESH_FILE_IDS has three numbers for each file: its inode, the original's inode, and the original's birth time in nanoseconds.
#include <stdint.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

int statx(int folder, const char* path, int flags, unsigned mask, struct statx* file) {
  const uint64_t second_ns = 1000000000;
  if (syscall(SYS_statx, folder, path, flags, mask, file) != 0) return -1;
  char* rest = getenv("INKMESH_FILE_IDS");
  while (rest != NULL) {
    const uint64_t inode = strtoull(rest, &rest, 10);
    if (inode == 0) break;
    const uint64_t original = strtoull(rest, &rest, 10);
    const uint64_t born_ns = strtoull(rest, &rest, 10);
    if (inode != file->stx_ino) continue;
    file->stx_ino = original;
    file->stx_mask |= STATX_BTIME;
    file->stx_btime.tv_sec = (int64_t)(born_ns / second_ns);
    file->stx_btime.tv_nsec = (uint32_t)(born_ns % second_ns);
    break;
  }
  return 0;
}
