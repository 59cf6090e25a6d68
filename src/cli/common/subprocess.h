// Runs other programs, such as restic and ssh. No shell reads their arguments.
#pragma once

#include <chrono>
#include <functional>
#include <map>
#include <string>
#include <vector>

namespace inkmesh::cli {

using Environment = std::map<std::string, std::string>;

/// That of this process.
Environment own_environment();

struct Outcome;

/// More standard input for a program.
struct Reply {
  std::string input = {};
  bool is_last = false;  ///< the input ends after it
};

struct Subprocess {
  std::vector<std::string> words;  ///< the program, which is looked up in PATH, and its arguments
  std::string input = {};          ///< its standard input
  Environment environment = own_environment();
  bool shares_output = false;  ///< it writes to the output and errors of this process, and nothing is collected
  /// After this time it gets SIGTERM, and a minute later SIGKILL. 0: no limit.
  std::chrono::milliseconds time_limit{0};
  /// Continues `input`. It is called whenever the program may have printed something, and may take text out of what was collected.
  std::function<Reply(Outcome& so_far)> reply = {};
};

struct Outcome {
  static constexpr int kMissing = 127;

  int code = 0;             ///< the exit code; 128 + N after signal N; kMissing if there is no such program
  bool is_late = false;     ///< the time limit has ended it
  std::string output = {};  ///< the first 64 MiB
  std::string errors = {};  ///< the first 64 MiB, without line ends at the end
};

/// Waits for the program's end, but not for processes that it leaves behind. Throws std::runtime_error if no process can be started.
Outcome run_subprocess(const Subprocess& subprocess);

/// Runs `work` in a copy of this process, so that `time_limit` can end it. Its result is the exit code, and it must not throw. Only for a
/// process that has no other thread.
Outcome run_forked(const std::function<int()>& work, std::chrono::milliseconds time_limit);

/// The text as one word for sh.
std::string shell_quoted(const std::string& text);

}  // namespace inkmesh::cli
