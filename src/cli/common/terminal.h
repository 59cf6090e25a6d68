// Output for a person at a terminal, for all commands: tables, a progress bar, Ctrl-C.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <streambuf>
#include <string>
#include <vector>

#include "base/size_text.h"

namespace inkmesh::cli {

/// Text in aligned columns.
class Table {
 public:
  struct Column {
    std::string title;
    bool right = false;  ///< right-aligned, for numbers
  };

  explicit Table(std::vector<Column> columns);

  /// One cell per column. Missing cells are blank.
  void add(std::vector<std::string> cells);

  bool empty() const {
    return rows_.empty();
  }

  /// A line with the titles and a line per row, without trailing spaces.
  std::string text() const;

 private:
  std::vector<Column> columns_;
  std::vector<std::vector<std::string>> rows_;
};

/// Such as "1.5".
std::string one_decimal(double value);

/// While it exists, a stream prints control characters other than line feeds and tabs as escapes, which are also valid in JSON strings.
/// Messages quote files, arguments and the answers of servers, so the program has one for std::cout and one for std::cerr. Data that
/// must stay as it is goes to C's `stdout`. Nothing is buffered here: threads may share the stream, and each `<<` needs whole characters.
class EscapedOutput final : private std::streambuf {
 public:
  explicit EscapedOutput(std::ostream& stream);
  EscapedOutput(const EscapedOutput&) = delete;
  EscapedOutput& operator=(const EscapedOutput&) = delete;
  ~EscapedOutput() override;

 private:
  std::streamsize xsputn(const char* text, std::streamsize size) override;
  int_type overflow(int_type character) override;
  int sync() override;

  std::ostream& stream_;
  std::streambuf& target_;
};

/// The lines of a command on standard error, such as "inkmesh export: …", and at a terminal a progress bar.
class Console {
 public:
  /// `quiet`: only warn() prints.
  explicit Console(const std::string& command, bool quiet = false);

  void say(const std::string& text);
  void warn(const std::string& text);

  /// `done` from 0 to 1, or negative to show only the text. Redraws at most ten times a second.
  void show(double done, const std::string& text);
  /// Removes the progress bar.
  void clear();

 private:
  const std::string begin_;
  const bool quiet_;
  const bool terminal_;
  bool drawn_ = false;
  std::chrono::steady_clock::time_point shown_;
};

/// `done`: 0 to 1, or negative if that is unknown.
using ShowProgress = std::function<void(double done, const std::string& text)>;
/// For long work. The log of a timer gets no progress bar, but a line now and then. `console` must outlive the result.
ShowProgress progress_on(Console& console);

/// Call it after standard output could not be written. If the program that reads it has ended, as in `inkmesh tail … | head`,
/// this process ends, too, without a message, as all programs do. Otherwise it throws std::runtime_error.
[[noreturn]] void refuse_output();

/// Throws UsageError if there is no terminal at which agreed() can ask.
void require_terminal();
/// Asks a question. Only "y" and "yes" agree.
bool agreed(const std::string& question);

/// From now on, the first SIGINT or SIGTERM only sets stop_asked(). The second one ends the process.
void watch_stop_signals();
bool stop_asked();

}  // namespace inkmesh::cli
