#include "cli/common/subprocess.h"

#include <fcntl.h>
#include <poll.h>
#include <spawn.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <csignal>
#include <cstdio>
#include <cstring>
#include <stdexcept>
#include <string_view>
#include <thread>

#include "base/descriptor.h"
#include "base/text.h"

namespace inkmesh::cli {
namespace {

constexpr std::size_t kCollectedBytesMax = std::size_t{64} << 20;
constexpr int kChildPollMs = 20;

[[noreturn]] void refuse_process(const std::string& what, int error) {
  throw std::runtime_error("cannot start " + what + ": " + std::strerror(error));
}

/// The end that this process keeps never blocks.
struct ChildPipe {
  explicit ChildPipe(bool is_input) {
    std::array<int, 2> ends{};
    if (::pipe2(ends.data(), O_CLOEXEC) != 0) refuse_process("a program", errno);
    ours = Descriptor(ends[is_input ? 1 : 0]);
    theirs = Descriptor(ends[is_input ? 0 : 1]);
    ::fcntl(ours.get(), F_SETFL, O_NONBLOCK);
  }

  /// Appends what has arrived, and closes the pipe at its end.
  void read_into(std::string& text) {
    std::array<char, 16'384> bytes{};
    while (ours) {
      const ssize_t size = ::read(ours.get(), bytes.data(), bytes.size());
      if (size < 0) return;
      if (size == 0) ours = Descriptor();
      if (text.size() < kCollectedBytesMax) text.append(bytes.data(), static_cast<std::size_t>(size));
    }
  }

  /// Writes what fits, and closes the pipe after the last byte, or when nobody reads it.
  void write_from(Reply& unsent) {
    if (!ours) return;
    const ssize_t size = ::write(ours.get(), unsent.input.data(), unsent.input.size());
    if (size > 0) unsent.input.erase(0, static_cast<std::size_t>(size));
    if ((unsent.input.empty() && unsent.is_last) || (size < 0 && errno == EPIPE)) ours = Descriptor();
  }

  Descriptor ours;
  Descriptor theirs;
};

/// `meanwhile` must take a moment.
void await_child(pid_t pid, std::chrono::milliseconds time_limit, Outcome& outcome,
                 const std::function<void()>& meanwhile) {
  const auto deadline = std::chrono::steady_clock::now() + time_limit;
  int status = 0;
  for (pid_t ended = 0; (ended = ::waitpid(pid, &status, WNOHANG)) != pid; meanwhile()) {
    if (ended < 0) throw std::runtime_error(std::string("cannot wait for a program: ") + std::strerror(errno));
    const auto now = std::chrono::steady_clock::now();
    if (time_limit.count() == 0 || now < deadline) continue;
    if (!outcome.is_late) ::kill(pid, SIGTERM);
    outcome.is_late = true;
    if (now > deadline + std::chrono::minutes(1)) ::kill(pid, SIGKILL);
  }
  outcome.code = WIFEXITED(status) ? WEXITSTATUS(status) : 128 + WTERMSIG(status);
}

std::vector<char*> as_c_strings(std::vector<std::string>& texts) {
  std::vector<char*> pointers;
  pointers.reserve(texts.size() + 1);
  for (std::string& text : texts)
    pointers.push_back(text.data());
  pointers.push_back(nullptr);
  return pointers;
}

/// Returns 0 or the error. `streams`: its standard input, output and errors; -1 for those of this process.
int spawn(const Subprocess& subprocess, const std::array<int, 3>& streams, pid_t& pid) {
  std::vector<std::string> words = subprocess.words;
  std::vector<std::string> variables;
  variables.reserve(subprocess.environment.size());
  for (const auto& [name, value] : subprocess.environment)
    variables.emplace_back(name).append("=").append(value);
  posix_spawn_file_actions_t actions;
  posix_spawn_file_actions_init(&actions);
  for (int target = 0; target < 3; ++target) {
    const int stream = streams.at(static_cast<std::size_t>(target));
    if (stream >= 0) posix_spawn_file_actions_adddup2(&actions, stream, target);
  }
  // This process ignores SIGPIPE, which the program would inherit.
  sigset_t defaults;
  sigemptyset(&defaults);
  sigaddset(&defaults, SIGPIPE);
  posix_spawnattr_t attributes;
  posix_spawnattr_init(&attributes);
  posix_spawnattr_setsigdefault(&attributes, &defaults);
  posix_spawnattr_setflags(&attributes, POSIX_SPAWN_SETSIGDEF);
  const int error = posix_spawnp(&pid, words.at(0).c_str(), &actions, &attributes, as_c_strings(words).data(),
                                 as_c_strings(variables).data());
  posix_spawnattr_destroy(&attributes);
  posix_spawn_file_actions_destroy(&actions);
  return error;
}

}  // namespace

Environment own_environment() {
  Environment variables;
  for (char** next = environ; *next != nullptr; ++next) {
    const std::string_view text = *next;
    if (const std::size_t equals = text.find('='); equals != std::string_view::npos)
      variables.emplace(text.substr(0, equals), text.substr(equals + 1));
  }
  return variables;
}

Outcome run_subprocess(const Subprocess& subprocess) {
  ChildPipe input(true);
  ChildPipe output(false);
  ChildPipe errors(false);
  std::fflush(nullptr);
  const bool shares = subprocess.shares_output;
  pid_t pid = 0;
  const int error = spawn(
      subprocess, {input.theirs.get(), shares ? -1 : output.theirs.get(), shares ? -1 : errors.theirs.get()}, pid);
  if (error == ENOENT) return {Outcome::kMissing, false, {}, subprocess.words[0] + " is not installed"};
  if (error != 0) refuse_process(subprocess.words[0], error);
  for (ChildPipe* const pipe : {&input, &output, &errors})
    pipe->theirs = Descriptor();

  Outcome outcome;
  Reply unsent{subprocess.input, !subprocess.reply};
  const auto exchange = [&] {
    output.read_into(outcome.output);
    errors.read_into(outcome.errors);
    if (subprocess.reply) {
      const Reply more = subprocess.reply(outcome);
      if (!unsent.is_last) unsent = {unsent.input + more.input, more.is_last};
    }
    input.write_from(unsent);
  };
  await_child(pid, subprocess.time_limit, outcome, [&] {
    const int writable = unsent.input.empty() && !unsent.is_last ? -1 : input.ours.get();
    std::array<pollfd, 3> pipes{
        {{writable, POLLOUT, 0}, {output.ours.get(), POLLIN, 0}, {errors.ours.get(), POLLIN, 0}}};
    ::poll(pipes.data(), pipes.size(), kChildPollMs);
    exchange();
  });
  exchange();
  outcome.errors.erase(outcome.errors.find_last_not_of("\r\n") + 1);
  return outcome;
}

Outcome run_forked(const std::function<int()>& work, std::chrono::milliseconds time_limit) {
  std::fflush(nullptr);
  const pid_t pid = ::fork();
  if (pid < 0) refuse_process("a process", errno);
  if (pid == 0) {
    const int code = work();
    std::fflush(nullptr);
    ::_exit(code);
  }
  Outcome outcome;
  await_child(pid, time_limit, outcome, [] { std::this_thread::sleep_for(std::chrono::milliseconds(kChildPollMs)); });
  return outcome;
}

std::string shell_quoted(const std::string& text) {
  return "'" + replace_all(text, "'", "'\\''") + "'";
}

}  // namespace inkmesh::cli
