#include "wire/events.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <memory>
#include <optional>
#include <utility>

#include "base/json_scanner.h"
#include "wire/client_codec.h"
#include "wire/readable.h"

namespace inkmesh::wire {
namespace {

constexpr std::string_view kChunkLineEnd = "\r\n";
/// Most chunks have 256 to 4,095 bytes, and need no move once their size is known.
constexpr std::string_view kUsualSizeLine = "000\r\n";
constexpr std::string_view kDataField = "data: ";
/// The type of a message follows.
constexpr std::string_view kMessageStart = R"({"type":")";

std::size_t begin_chunk(std::string& out) {
  out += kUsualSizeLine;
  return out.size() - kUsualSizeLine.size();
}

void end_chunk(std::string& out, std::size_t begin) {
  std::array<char, 2 * sizeof(std::size_t)> digits;
  const std::size_t size = out.size() - begin - kUsualSizeLine.size();
  char* const end = std::to_chars(digits.data(), digits.data() + digits.size(), size, 16).ptr;
  out.replace(begin, kUsualSizeLine.size() - kChunkLineEnd.size(), digits.data(),
              static_cast<std::size_t>(end - digits.data()));
  out += kChunkLineEnd;
}

/// Removes all that could end a line from the JSON text at `from`, without changing its value. A user's text could otherwise pass for
/// further events.
void make_one_line(std::string& out, std::size_t from) {
  // These occur only between tokens.
  for (const char line_break : kChunkLineEnd) {
    for (std::size_t at = from; (at = out.find(line_break, at)) != std::string::npos;)
      out[at] = ' ';
  }
  // These occur only in strings. They end no line of an event, but Python's line readers split at them.
  constexpr std::pair<std::string_view, std::string_view> escapes[] = {
      {"\xC2\x85", "\\u0085"}, {"\xE2\x80\xA8", "\\u2028"}, {"\xE2\x80\xA9", "\\u2029"}};
  for (const auto& [raw, escaped] : escapes) {
    const std::size_t first = out.find(raw, from);
    if (first == std::string::npos) continue;
    const std::string tail = out.substr(first);
    out.resize(first);
    std::size_t copied = 0;
    for (std::size_t at = 0; at != std::string::npos; at = tail.find(raw, copied)) {
      out.append(tail, copied, at - copied).append(escaped);
      copied = at + raw.size();
    }
    out.append(tail, copied);
  }
}

/// The size of the line break at the start of `text`; 0: there is none. An event's data can have no other one than a line feed. The
/// standard knows only CR and LF, but Python's line readers split at all of these.
std::size_t line_break_size(std::string_view text) {
  constexpr std::string_view line_breaks[] = {"\r\n", "\n",   "\r",       "\v",           "\f",          "\x1C",
                                              "\x1D", "\x1E", "\xC2\x85", "\xE2\x80\xA8", "\xE2\x80\xA9"};
  for (const std::string_view line_break : line_breaks) {
    if (text.substr(0, line_break.size()) == line_break) return line_break.size();
  }
  return 0;
}

void append_data_lines(std::string& out, std::string_view text) {
  const auto may_begin_break = [](char c) {
    return static_cast<unsigned char>(c) < 0x20 || c == '\xC2' || c == '\xE2';
  };
  while (!text.empty()) {
    const auto same = static_cast<std::size_t>(std::find_if(text.begin(), text.end(), may_begin_break) - text.begin());
    const std::size_t line_break = line_break_size(text.substr(same));
    const std::string_view kept = text.substr(0, line_break == 0 ? same + 1 : same);
    out += kept;
    if (line_break != 0) out.append("\n").append(kDataField);
    text.remove_prefix(kept.size() + line_break);
  }
}

void finish_event(std::string& out, std::size_t begin, const Cursor* id) {
  if (id != nullptr) {
    out += "\nid: ";
    append_cursor(out, *id);
  }
  out += "\n\n";
  end_chunk(out, begin);
}

}  // namespace

std::size_t begin_event(std::string& out) {
  const std::size_t begin = begin_chunk(out);
  out += kDataField;
  return begin;
}

void end_event(std::string& out, std::size_t begin, const Cursor* id, ConnKind kind) {
  const std::size_t first_line = begin + kUsualSizeLine.size();
  make_one_line(out, first_line);
  if (kind == ConnKind::plain) {
    const std::size_t type = first_line + kDataField.size() + kMessageStart.size();
    out.insert(first_line, "event: " + out.substr(type, out.find('"', type) - type) + "\n");
  }
  finish_event(out, begin, id);
}

void append_plain_event(std::string& out, const std::string& data, const Cursor& id) {
  const std::size_t begin = begin_event(out);
  std::string readable;
  if (data.find("\\u") != std::string::npos) make_readable(readable = data);
  const std::string& json = readable.empty() ? data : readable;
  if (const auto text = json.front() == '"' ? json_unescape(json) : std::nullopt) {
    append_data_lines(out, *text);
  } else {
    out += json;
    make_one_line(out, begin + kUsualSizeLine.size());
  }
  finish_event(out, begin, &id);
}

SharedBytes event_of(std::string_view message, ConnKind kind) {
  std::string event;
  const std::size_t begin = begin_event(event);
  event += message;
  end_event(event, begin, nullptr, kind);
  return std::make_shared<const std::string>(std::move(event));
}

SharedBytes line_of(std::string_view text) {
  std::string chunk;
  const std::size_t begin = begin_chunk(chunk);
  chunk.append(text).push_back('\n');
  end_chunk(chunk, begin);
  return std::make_shared<const std::string>(std::move(chunk));
}

SharedBytes without_chunks(std::string_view chunks) {
  std::string contents;
  while (!chunks.empty()) {
    std::size_t size = 0;
    std::from_chars(chunks.data(), chunks.data() + chunks.size(), size, 16);
    chunks.remove_prefix(chunks.find(kChunkLineEnd) + kChunkLineEnd.size());
    contents += chunks.substr(0, size);
    chunks.remove_prefix(size + kChunkLineEnd.size());
  }
  return std::make_shared<const std::string>(std::move(contents));
}

}  // namespace inkmesh::wire
