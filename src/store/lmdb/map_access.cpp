#include "store/lmdb/map_access.h"

#include <fcntl.h>
#include <signal.h>
#include <unistd.h>

#include <array>
#include <charconv>
#include <cstdint>
#include <cstdlib>
#include <cstring>
#include <mutex>

namespace inkmesh::store {
namespace {

constexpr const char* kMark = "damaged";
constexpr std::array<int, 2> kSignals = {SIGBUS, SIGSEGV};

thread_local const char* accessed_folder = nullptr;
std::array<struct sigaction, kSignals.size()> earlier_actions;

// The functions up to on_signal() run in a signal handler: no allocation, no lock.

void write_parts(std::initializer_list<const char*> parts) {
  for (const char* part : parts) {
    if (write(STDERR_FILENO, part, std::strlen(part)) < 0) return;
  }
}

void log_damage(const char* folder, const char* problem) {
  write_parts({"inkmesh: store folder ", folder, ": reading data.mdb failed (", problem,
               "): the file is damaged or cut short, or its disk cannot be read. ", kRemedy, "\n"});
}

void log_no_room(const char* folder) {
  write_parts(
      {"inkmesh: store folder ", folder,
       ": writing lock.mdb failed (SIGBUS): its disk is full or failing. The store is intact, and nothing is lost. "
       "Free space on the disk, and start the node again.\n"});
}

/// True when a line of /proc/self/maps is that of the address and names lock.mdb.
bool is_map_of_readers(const char* line, std::uintptr_t address) {
  const char* const line_end = line + std::strlen(line);
  std::uintptr_t begin = 0;
  std::uintptr_t end = 0;
  const char* const between = std::from_chars(line, line_end, begin, 16).ptr;
  if (*between != '-') return false;
  std::from_chars(between + 1, line_end, end, 16);
  return address >= begin && address < end && std::strstr(line, "/lock.mdb") != nullptr;
}

bool is_in_table_of_readers(const void* address) {
  const int maps = open("/proc/self/maps", O_RDONLY | O_CLOEXEC);
  if (maps < 0) return false;
  std::array<char, 512> line{};
  std::size_t size = 0;
  char byte = 0;
  bool found = false;
  while (!found && read(maps, &byte, 1) == 1) {
    if (byte != '\n') {
      if (size + 1 < line.size()) line[size++] = byte;
      continue;
    }
    line[size] = '\0';
    size = 0;
    found = is_map_of_readers(line.data(), reinterpret_cast<std::uintptr_t>(address));
  }
  close(maps);
  return found;
}

void on_signal(int signal, siginfo_t* info, void* /*context*/) {
  const bool bus = signal == SIGBUS;
  const bool is_fault = info->si_code > 0;  // not sent by kill()
  if (accessed_folder != nullptr && is_fault) {
    if (bus && is_in_table_of_readers(info->si_addr)) {
      log_no_room(accessed_folder);
    } else {
      log_damage(accessed_folder, bus ? "SIGBUS" : "SIGSEGV");
      mark_damaged(accessed_folder);
    }
  }
  // The earlier action takes over: the same instruction fails again after the return.
  sigaction(signal, &earlier_actions[bus ? 0 : 1], nullptr);
  if (!is_fault) raise(signal);
}

void install_signal_handler() {
  static std::once_flag once;
  std::call_once(once, [] {
    struct sigaction action {};
    action.sa_sigaction = on_signal;
    action.sa_flags = SA_SIGINFO | SA_ONSTACK;
    sigemptyset(&action.sa_mask);
    for (std::size_t i = 0; i < kSignals.size(); ++i)
      sigaction(kSignals[i], &action, &earlier_actions[i]);
  });
}

}  // namespace

MapAccess::MapAccess(const std::string& folder) : outer_(accessed_folder) {
  install_signal_handler();
  accessed_folder = folder.c_str();
}

MapAccess::~MapAccess() {
  accessed_folder = outer_;
}

void end_on_damage(const char* problem) {
  log_damage(accessed_folder != nullptr ? accessed_folder : "(unknown)", problem);
  mark_damaged();
  std::abort();
}

void mark_damaged() {
  if (accessed_folder != nullptr) mark_damaged(accessed_folder);
}

/// Also runs in a signal handler. Without the mark the next start finds the damage again, by itself or as a crash.
void mark_damaged(const char* folder) {
  const int parent = open(folder, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  if (parent < 0) return;
  const int mark = openat(parent, kMark, O_WRONLY | O_CREAT | O_CLOEXEC, 0640);
  if (mark >= 0) close(mark);
  close(parent);
}

bool is_marked_damaged(const std::string& folder) {
  return access((folder + "/" + kMark).c_str(), F_OK) == 0;
}

void clear_damaged_mark(const std::string& folder) {
  unlink((folder + "/" + kMark).c_str());
}

}  // namespace inkmesh::store
