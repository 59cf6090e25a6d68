#include "store/lmdb/map_access.h"

#include <fcntl.h>
#include <signal.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <charconv>
#include <cstdint>
#include <cstdlib>
#include <cstring>
#include <mutex>

#include "store/common/mapped_copy.h"

namespace inkmesh::store {
namespace {

constexpr const char* kMark = "damaged";
/// SIGABRT: the C library has noticed that LMDB wrote past its copy of a damaged page, or that a mutex in lock.mdb is damaged.
constexpr std::array<int, 4> kSignals = {SIGBUS, SIGSEGV, SIGFPE, SIGABRT};
constexpr std::array<const char*, kSignals.size()> kSignalNames = {"SIGBUS", "SIGSEGV", "SIGFPE", "SIGABRT"};
/// The exit code of a node whose store has failed.
constexpr int kExitStoreFailed = 70;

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
  abandon_failed_copy(*info);
  const auto index = static_cast<std::size_t>(std::find(kSignals.begin(), kSignals.end(), signal) - kSignals.begin());
  const bool is_fault = info->si_code > 0;  // not sent by kill()
  if (accessed_folder != nullptr && (is_fault || (signal == SIGABRT && info->si_pid == getpid()))) {
    if (signal == SIGBUS && is_in_table_of_readers(info->si_addr)) {
      end_on_reader_table(accessed_folder,
                          "writing lock.mdb failed (SIGBUS): it was cut short, or its disk is full or failing");
    }
    end_on_damage(kSignalNames[index]);
  }
  // The earlier action takes over: the same instruction fails again after the return.
  sigaction(signal, &earlier_actions[index], nullptr);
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
  _exit(kExitStoreFailed);
}

void end_on_reader_table(const char* folder, const char* problem) {
  write_parts({"inkmesh: store folder ", folder, ": ", problem, ". ", kReaderTableRemedy, "\n"});
  _exit(kExitStoreFailed);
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
