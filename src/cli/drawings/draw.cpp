// inkmesh draw: publishes the strokes of a file.
#include "cli/drawings/draw.h"

#include <fcntl.h>
#include <poll.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <chrono>
#include <cmath>
#include <cstring>
#include <stdexcept>
#include <utility>
#include <vector>

#include "base/text.h"
#include "cli/common/channel_name.h"
#include "cli/common/commands.h"
#include "cli/common/json_slice.h"
#include "cli/common/node_client.h"
#include "cli/common/terminal.h"
#include "cli/common/text_input.h"
#include "cli/common/usage_error.h"
#include "cli/drawings/channel_io.h"
#include "cli/drawings/document.h"
#include "cli/drawings/import.h"
#include "cli/drawings/publisher.h"
#include "cli/formats/drawing_file.h"
#include "cli/formats/json_file.h"
#include "cli/formats/scene.h"

namespace inkmesh::cli {
namespace {

using Clock = std::chrono::steady_clock;

/// One JSON value can be a whole drawing.
constexpr std::size_t kValueBytesMax = std::size_t{64} << 20;

}  // namespace

StrokeSource::StrokeSource(const std::string& path) : name_(path == "-" ? "standard input" : path) {
  file_ = Descriptor(path == "-" ? ::dup(STDIN_FILENO) : ::open(path.c_str(), O_RDONLY | O_CLOEXEC));
  struct stat info {};
  if (!file_ || ::fstat(file_.get(), &info) != 0) throw UsageError(name_ + ": " + std::strerror(errno));
  if (S_ISDIR(info.st_mode)) throw UsageError(name_ + ": is a folder");
  if (S_ISREG(info.st_mode)) size_bytes_ = static_cast<std::size_t>(info.st_size);
}

std::optional<std::string> StrokeSource::next() {
  if (!at_end_ && !is_picture_) take_lines();
  if (ready_.empty() && !input_ended_) {
    read_some();
    if (!is_picture_) take_lines();
  }
  if (ready_.empty()) return std::nullopt;
  std::string stroke = std::move(ready_.front());
  ready_.pop_front();
  return stroke;
}

double StrokeSource::progress() const {
  if (size_bytes_ == 0) return -1;
  // The text of UTF-16 can be longer than the file.
  return static_cast<double>(read_bytes_ - std::min(read_bytes_, text_.size())) / static_cast<double>(size_bytes_);
}

void StrokeSource::read_some() {
  pollfd entry{file_.get(), POLLIN, 0};
  if (::poll(&entry, 1, 0) <= 0) return;
  std::array<char, 65536> buffer{};
  const ssize_t got = ::read(file_.get(), buffer.data(), buffer.size());
  if (got < 0 && errno != EINTR && errno != EAGAIN) throw std::runtime_error(name_ + ": " + std::strerror(errno));
  if (got < 0) return;
  const std::string_view bytes(buffer.data(), static_cast<std::size_t>(got));
  if (got == 0) {
    input_ended_ = true;
    if (is_picture_) throw OtherDrawing(std::move(text_));
    text_ += decoder_.take({}, true);
    return;
  }
  if (read_bytes_ == 0) is_picture_ = is_png(bytes);
  text_ += is_picture_ ? std::string(bytes) : decoder_.take(bytes, false);
  // A file in another encoding is refused before its first stroke is drawn. The JSON scanner checks later parts.
  if (read_bytes_ == 0 && !is_picture_) text_of_file(std::string_view(text_).substr(0, text_.rfind('\n') + 1), name_);
  read_bytes_ += bytes.size();
  if (text_.size() > kValueBytesMax) refuse("a value over 64 MiB");
}

void StrokeSource::take_lines() {
  while (ready_.empty()) {
    const std::size_t end = text_.find('\n');
    if (end == std::string::npos && !input_ended_) return;
    const std::string line = text_.substr(0, end);
    const std::size_t taken = end == std::string::npos ? text_.size() : end + 1;
    if (!has_begun_ && !is_blank(line) && (!json_mistake(line).empty() || is_scene(line))) {
      if (input_ended_) take_whole();
      return;
    }
    text_.erase(0, taken);
    if (taken == 0) {
      at_end_ = true;
      return;
    }
    ++line_;
    if (!is_blank(line)) take_value(line);
  }
}

/// For an input whose first line is no stroke: it must be a drawing or one value.
void StrokeSource::take_whole() {
  // With the blank lines before it, errors in the drawing name the lines of the file.
  if (is_markup(text_) || is_scene(text_)) throw OtherDrawing(std::string(line_, '\n') + text_);
  require_json(text_, name_, line_);
  ++line_;
  take_value(std::exchange(text_, {}));
  at_end_ = true;
}

/// `json` begins in the line `line_`.
void StrokeSource::take_value(std::string_view json) {
  has_begun_ = true;
  if (const std::string mistake = json_mistake(json); !mistake.empty()) refuse("not JSON: " + mistake);
  const auto object = slice_object(json);
  if (object && object->text("format") == kDrawingFormat) refuse("an exported drawing. 'inkmesh import' draws it");
  if (is_scene(json))
    refuse("a drawing of Excalidraw behind strokes. 'inkmesh import' draws it from a file of its own");
  const std::size_t begin = json.find_first_not_of(" \t\r\n");
  const std::string_view value = json.substr(begin, json.find_last_not_of(" \t\r\n") + 1 - begin);
  for (const std::string_view data : slice_array(value).value_or(std::vector{value})) {
    line_ += line_number(json, data) - 1;
    json.remove_prefix(static_cast<std::size_t>(data.data() - json.data()));
    take_stroke(data);
  }
}

void StrokeSource::take_stroke(std::string_view data) {
  refuse_library(data, place());
  if (data.size() > kDataBytesMax) refuse("a stroke of " + std::to_string(data.size()) + " bytes; at most 65536");
  if (const std::string mistake = data_mistake(data); !mistake.empty()) refuse(mistake);
  ready_.emplace_back(data);
}

std::string StrokeSource::place() const {
  return name_ + ":" + std::to_string(line_);
}

void StrokeSource::refuse(const std::string& reason) const {
  throw UsageError(place() + ": " + reason);
}

namespace {

double seconds_since(Clock::time_point begin) {
  return std::max(std::chrono::duration<double>(Clock::now() - begin).count(), 0.001);
}

/// One run of the command.
class DrawCommand {
 public:
  DrawCommand(const DrawArguments& arguments, const ChannelSession& session, Console& console)
      : arguments_(arguments),
        session_(session),
        console_(console),
        source_(arguments.file),
        publishing_(session, Publisher::Mode::fresh, arguments.rate) {}

  int run() {
    refuse_encrypted_board(arguments_.channel);
    warn_if_unused(session_.settings, session_.channel, session_.report);
    begin_ = Clock::now();
    const bool is_done = publishing_.run({[this] { return next(); }, [this] { return source_.ended(); }, nullptr,
                                          [this] { console_.show(source_.progress(), progress_text()); }});
    console_.say(summary());
    return is_done ? kOk : kFailed;
  }

 private:
  std::optional<Change> next() {
    auto data = source_.next();
    if (!data) return std::nullopt;
    return Change{++last_op_, std::move(*data)};
  }

  std::string rate_text() const {
    const double rate = static_cast<double>(publishing_.publisher().counts().acked) / seconds_since(begin_);
    return std::to_string(std::lround(rate)) + "/s";
  }

  std::string progress_text() const {
    const Publisher::Counts& counts = publishing_.publisher().counts();
    return counted(counts.acked, "stroke") + " acknowledged, " + rate_text() + ", " +
           std::to_string(publishing_.publisher().outstanding()) + " waiting";
  }

  std::string summary() const {
    const Publisher::Counts& counts = publishing_.publisher().counts();
    std::string text = "drew " + counted(counts.acked, "stroke") + " in " + arguments_.channel + " as " +
                       session_.settings.client + ", " + rate_text();
    if (counts.copies_min > 0) text += ", each on at least " + counted(counts.copies_min, "disk");
    if (counts.duplicates > 0) text += ", " + std::to_string(counts.duplicates) + " were there already";
    if (counts.resent > 0) text += ", " + std::to_string(counts.resent) + " sent again";
    if (publishing_.reconnects() > 0) text += ", " + counted(publishing_.reconnects(), "reconnect");
    if (publishing_.publisher().outstanding() > 0) {
      text += "; " + counted(publishing_.publisher().outstanding(), "stroke") + " without an acknowledgement";
    }
    return text;
  }

  const DrawArguments& arguments_;
  const ChannelSession& session_;
  Console& console_;
  StrokeSource source_;
  Publishing publishing_;
  Clock::time_point begin_;
  Op last_op_ = 0;
};

}  // namespace

int run_draw(const DrawArguments& arguments) {
  refuse_document(arguments, "It has no strokes: 'inkmesh import' merges an update of Yjs");
  Console console("draw", arguments.quiet);
  ChannelSession session = session_of(arguments, console);
  session.settings.client = arguments.client.empty() ? random_client("draw") : arguments.client;
  if (!valid_client(session.settings.client)) {
    throw UsageError("--client " + arguments.client + ": a client has 1 to 64 of A-Z a-z 0-9 _ . : -");
  }
  try {
    return DrawCommand(arguments, session, console).run();
  } catch (const OtherDrawing& found) {
    DrawArguments import = arguments;
    if (import.client.empty()) import.client = "import";
    return import_drawing(import, found.bytes);
  }
}

}  // namespace inkmesh::cli
