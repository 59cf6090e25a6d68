#include "cli/common/terminal.h"

#include <poll.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <csignal>
#include <cstdio>
#include <cstring>
#include <iostream>
#include <stdexcept>
#include <string_view>
#include <utility>

#include "base/printable.h"
#include "cli/common/usage_error.h"

namespace inkmesh::cli {
namespace {

volatile std::sig_atomic_t stop = 0;

/// Columns on a terminal: UTF-8 continuation bytes take none.
std::size_t width_of(const std::string& text) {
  return static_cast<std::size_t>(
      std::count_if(text.begin(), text.end(), [](char c) { return (static_cast<unsigned char>(c) & 0xc0U) != 0x80U; }));
}

void erase_line() {
  std::fputs("\r\x1b[K", stderr);  // std::cerr would escape it
}

}  // namespace

Table::Table(std::vector<Column> columns) : columns_(std::move(columns)) {}

void Table::add(std::vector<std::string> cells) {
  cells.resize(columns_.size());
  rows_.push_back(std::move(cells));
}

std::string Table::text() const {
  std::vector<std::string> titles;
  std::vector<std::size_t> widths;
  for (std::size_t i = 0; i < columns_.size(); ++i) {
    titles.push_back(columns_[i].title);
    std::size_t width = width_of(titles[i]);
    for (const auto& row : rows_)
      width = std::max(width, width_of(row[i]));
    widths.push_back(width);
  }
  std::string out;
  const auto add_line = [&](const std::vector<std::string>& cells) {
    std::string line;
    for (std::size_t i = 0; i < columns_.size(); ++i) {
      const std::string padding(widths[i] - width_of(cells[i]), ' ');
      if (i > 0) line += "  ";
      line += columns_[i].right ? padding + cells[i] : cells[i] + padding;
    }
    line.erase(line.find_last_not_of(' ') + 1);
    out += line + '\n';
  };
  add_line(titles);
  for (const auto& row : rows_)
    add_line(row);
  return out;
}

std::string one_decimal(double value) {
  std::array<char, 32> text{};
  std::snprintf(text.data(), text.size(), "%.1f", value);
  return text.data();
}

EscapedOutput::EscapedOutput(std::ostream& stream) : stream_(stream), target_(*stream.rdbuf(this)) {}

EscapedOutput::~EscapedOutput() {
  stream_.rdbuf(&target_);
}

std::streamsize EscapedOutput::xsputn(const char* text, std::streamsize size) {
  std::string out;
  for (std::string_view rest(text, static_cast<std::size_t>(size)); !rest.empty();) {
    const char32_t character = take_character(rest);
    if (character == U'\n' || character == U'\t') {
      out += static_cast<char>(character);
    } else {
      append_printable(out, character);
    }
  }
  const auto escaped_size = static_cast<std::streamsize>(out.size());
  return target_.sputn(out.data(), escaped_size) == escaped_size ? size : 0;
}

EscapedOutput::int_type EscapedOutput::overflow(int_type character) {
  if (character == traits_type::eof()) return traits_type::not_eof(character);
  const char byte = traits_type::to_char_type(character);
  return xsputn(&byte, 1) == 1 ? character : traits_type::eof();
}

int EscapedOutput::sync() {
  return target_.pubsync();
}

Console::Console(const std::string& command, bool quiet)
    : begin_("inkmesh " + command + ": "), quiet_(quiet), terminal_(::isatty(STDERR_FILENO) == 1) {}

void Console::say(const std::string& text) {
  if (!quiet_) warn(text);
}

void Console::warn(const std::string& text) {
  clear();
  std::cerr << begin_ << text << std::endl;
}

void Console::show(double done, const std::string& text) {
  constexpr auto kBetweenFrames = std::chrono::milliseconds(100);
  constexpr std::size_t kWidth = 30;
  const auto now = std::chrono::steady_clock::now();
  if (quiet_ || !terminal_ || (drawn_ && now - shown_ < kBetweenFrames)) return;
  shown_ = now;
  drawn_ = true;
  std::string line;
  if (done >= 0) {
    const auto filled = static_cast<std::size_t>(std::clamp(done, 0.0, 1.0) * static_cast<double>(kWidth));
    line += "[" + std::string(filled, '#') + std::string(kWidth - filled, ' ') + "] ";
  }
  erase_line();
  std::cerr << line << text << std::flush;
}

void Console::clear() {
  if (drawn_) erase_line();
  drawn_ = false;
}

ShowProgress progress_on(Console& console) {
  using std::chrono::steady_clock;
  const bool is_terminal = isatty(STDERR_FILENO) != 0;
  return [&console, is_terminal, last_line = steady_clock::now()](double done, const std::string& text) mutable {
    console.show(done, text);
    if (is_terminal || steady_clock::now() < last_line + std::chrono::seconds(10)) return;
    last_line = steady_clock::now();
    console.say(text);
  };
}

void refuse_output() {
  const std::string reason = std::strerror(errno);
  pollfd output{STDOUT_FILENO, 0, 0};
  if (::poll(&output, 1, 0) == 1 && (output.revents & POLLERR) != 0) {
    std::signal(SIGPIPE, SIG_DFL);
    std::raise(SIGPIPE);
  }
  throw std::runtime_error("standard output cannot be written: " + reason);
}

void require_terminal() {
  if (::isatty(STDIN_FILENO) != 1) throw UsageError("there is no terminal to ask at: --yes answers the question");
}

bool agreed(const std::string& question) {
  std::cerr << question << " [y/N] " << std::flush;
  std::string answer;
  std::getline(std::cin, answer);
  return answer == "y" || answer == "Y" || answer == "yes";
}

void watch_stop_signals() {
  struct sigaction action {};
  action.sa_handler = [](int) { stop = 1; };
  action.sa_flags = static_cast<int>(SA_RESETHAND);
  sigaction(SIGINT, &action, nullptr);
  sigaction(SIGTERM, &action, nullptr);
}

bool stop_asked() {
  return stop != 0;
}

}  // namespace inkmesh::cli
