#include "node/process/logging.h"

#include <poll.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <atomic>
#include <cerrno>
#include <chrono>
#include <deque>
#include <functional>
#include <utility>

#include "base/clock.h"
#include "base/hex.h"
#include "base/journal.h"
#include "base/json_writer.h"
#include "base/mutex.h"
#include "base/printable.h"
#include "base/worker.h"
#include "config/config_values.h"
#include "model/repeated_lines.h"

namespace inkmesh::node {
namespace {

constexpr std::size_t kWaitingLinesMax = 8192;
constexpr unsigned kRepeatsWritten = 5;
constexpr std::size_t kRepeatedTextsMax = 256;
constexpr std::chrono::milliseconds kFlushTimeout{500};
constexpr MonotonicMs kWaitMsMax = 3'600'000;

/// Writes lines to standard error on its own thread, so that a slow reader delays no one else.
class Writer {
 public:
  /// The line for a text that was left out some times.
  using CountLine = std::function<std::string(const RepeatedLines::Counted&)>;

  explicit Writer(CountLine count_line) : count_line_(std::move(count_line)) {
    worker_.start([this] { run(); });
  }

  /// `text`: of the line, without what differs each time.
  void put(Severity severity, std::string_view text, std::string line) {
    const MutexLock lock(mutex_);
    // A person who asks for lines of this level wants all of them.
    if (severity != Severity::debug && !repeated_.take(severity, text, monotonic_ms())) return;
    push(std::move(line));
    worker_.wake();
  }

  void put_uncounted(std::string line) {
    const MutexLock lock(mutex_);
    push(std::move(line));
    worker_.wake();
  }

  void flush() {
    MutexLock lock(mutex_);
    push_counts(true);
    worker_.wake();
    written_.wait_for(lock, kFlushTimeout, [this]() REQUIRES(mutex_) { return waiting_.empty() && !writing_; });
  }

 private:
  void run() {
    MutexLock lock(mutex_);
    while (!worker_.stopping()) {
      push_counts(false);
      if (waiting_.empty()) {
        const auto due_ms = repeated_.due_ms();
        const MonotonicMs now_ms = monotonic_ms();
        const MonotonicMs wait_ms = due_ms ? *due_ms - std::min(*due_ms, now_ms) : kWaitMsMax;
        worker_.wait(lock, Worker::Clock::now() + std::chrono::milliseconds(wait_ms));
        continue;
      }
      std::string line = std::move(waiting_.front());
      if (dropped_ != 0) {
        line.insert(0, count_line_({Severity::warning, "a line of the log was dropped, because its reader was too slow",
                                    std::exchange(dropped_, 0)}));
      }
      waiting_.pop_front();
      writing_ = true;
      lock.unlock();
      write_all(line);
      lock.lock();
      writing_ = false;
      written_.notify_all();
    }
  }

  void push(std::string line) REQUIRES(mutex_) {
    if (waiting_.size() >= kWaitingLinesMax) {
      waiting_.pop_front();
      ++dropped_;
    }
    waiting_.push_back(std::move(line));
  }

  void push_counts(bool all) REQUIRES(mutex_) {
    for (const RepeatedLines::Counted& counted : repeated_.counted(monotonic_ms(), all))
      push(count_line_(counted));
  }

  static void write_all(std::string_view text) {
    while (!text.empty()) {
      const ssize_t written = ::write(STDERR_FILENO, text.data(), text.size());
      if (written > 0) text.remove_prefix(static_cast<std::size_t>(written));
      if (written < 0 && errno == EAGAIN) {
        pollfd entry{STDERR_FILENO, POLLOUT, 0};
        ::poll(&entry, 1, -1);
      } else if (written < 0 && errno != EINTR) {
        return;
      }
    }
  }

  const CountLine count_line_;
  Mutex mutex_;
  ConditionVariable written_;
  std::deque<std::string> waiting_ GUARDED_BY(mutex_);
  RepeatedLines repeated_ GUARDED_BY(mutex_) = RepeatedLines(kRepeatsWritten, kRepeatedTextsMax);
  std::uint64_t dropped_ GUARDED_BY(mutex_) = 0;  ///< lines before the first waiting one
  bool writing_ GUARDED_BY(mutex_) = false;
  Worker worker_{"log", mutex_};
};

constexpr std::array<std::string_view, 4> kSeverities = {"debug", "info", "warning", "error"};

struct Log {
  std::string line(Severity severity, std::string_view text, Fields fields) const;

  std::atomic<int> least_severity{0};  ///< lines below it are dropped
  std::atomic<bool> json{false};
  NodeId node;
  Writer writer{[this](const RepeatedLines::Counted& counted) {
    return line(counted.severity, counted.text, {{"repeated", counted.lines}});
  }};
};

/// Never freed, because other threads may still log while the process ends.
std::atomic<Log*> current{nullptr};

/// The index of the least severe lines to log. `trace` is the same as `debug`; `off` is above all.
int least_severity_of(std::string_view level) {
  if (level == "trace") return 0;
  int index = 0;
  for (const std::string_view severity : kSeverities) {
    if (severity == level) break;
    ++index;
  }
  return index;
}

/// The UTC time with 3 or 6 digits after the second: `2026-12-17T18:41:00.528Z`.
std::string timestamp(std::size_t digits) {
  const auto now = std::chrono::system_clock::now().time_since_epoch();
  const std::int64_t us = std::chrono::duration_cast<std::chrono::microseconds>(now).count();
  std::string text = config::format_time(us / 1'000'000);
  text.back() = '.';
  return text + std::to_string(1'000'000 + us % 1'000'000).substr(1, digits) + "Z";
}

/// Control characters are escaped: a client's text must not add lines to the log.
void append_escaped(std::string& line, std::string_view text) {
  while (!text.empty()) {
    const char32_t character = take_character(text);
    if (character >= 0x20 && character != 0x7f) {
      append_printable(line, character);
    } else {
      line += "\\x" + hex_of(character, 2);
    }
  }
}

bool needs_quotes(std::string_view value) {
  return value.empty() || value.find_first_of(" =\"") != std::string_view::npos;
}

}  // namespace

std::string text_line(std::string_view text, Fields fields) {
  std::string line;
  append_escaped(line, text);
  for (const Field& field : fields) {
    line += ' ' + field.key + '=';
    if (!needs_quotes(field.value)) {
      append_escaped(line, field.value);
      continue;
    }
    std::string quoted;
    for (const char c : field.value) {
      if (c == '"' || c == '\\') quoted += '\\';
      quoted += c;
    }
    line += '"';
    append_escaped(line, quoted);
    line += '"';
  }
  return line;
}

std::string json_members(std::string_view text, Fields fields) {
  std::string line = "\"msg\":";
  append_json_string(line, text);
  for (const Field& field : fields) {
    line += ',';
    append_json_string(line, field.key);
    line += ':';
    if (field.number) {
      line += field.value;
    } else {
      append_json_string(line, field.value);
    }
  }
  return printable_json(line);
}

std::string Log::line(Severity severity, std::string_view text, Fields fields) const {
  std::string name(kSeverities.at(static_cast<std::size_t>(severity)));
  const std::string prefix(journal_prefix(severity));
  if (json) {
    return prefix + R"({"ts":")" + timestamp(6) + R"(","level":")" + name + R"(","node":")" + node + "\"," +
           json_members(text, fields) + "}\n";
  }
  name.resize(7, ' ');
  return prefix + timestamp(3) + ' ' + name + ' ' + node + ' ' + text_line(text, fields) + '\n';
}

void start_logging(const std::string& level, bool json, const NodeId& node) {
  auto* started = new Log;
  started->least_severity = least_severity_of(level);
  started->json = json;
  started->node = node;
  current.store(started, std::memory_order_release);
}

void set_log_level(const std::string& level) {
  if (Log* log = current.load(std::memory_order_acquire)) log->least_severity = least_severity_of(level);
}

void set_log_format(bool json) {
  if (Log* log = current.load(std::memory_order_acquire)) log->json = json;
}

void log(Severity severity, std::string_view text, Fields fields) {
  Log* log = current.load(std::memory_order_acquire);
  if (log == nullptr || static_cast<int>(severity) < log->least_severity) return;
  log->writer.put(severity, text, log->line(severity, text, fields));
}

void log_each(Severity severity, std::string_view text, Fields fields) {
  Log* log = current.load(std::memory_order_acquire);
  if (log == nullptr || static_cast<int>(severity) < log->least_severity) return;
  log->writer.put_uncounted(log->line(severity, text, fields));
}

void finish_logging() {
  if (Log* log = current.load(std::memory_order_acquire)) log->writer.flush();
}

void end_process(int exit_code, std::string_view reason) {
  log(Severity::error, reason, {{"exit_code", exit_code}});
  finish_logging();
  _exit(exit_code);
}

}  // namespace inkmesh::node
