#include "wire/events.h"

#include <array>
#include <charconv>
#include <memory>
#include <utility>

#include "wire/client_codec.h"

namespace inkmesh::wire {
namespace {

constexpr std::string_view kChunkLineEnd = "\r\n";
/// Most chunks have 256 to 4,095 bytes, and need no move once their size is known.
constexpr std::string_view kUsualSizeLine = "000\r\n";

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

}  // namespace

std::size_t begin_event(std::string& out) {
  const std::size_t begin = begin_chunk(out);
  out += "data: ";
  return begin;
}

void end_event(std::string& out, std::size_t begin, const Cursor* id) {
  make_one_line(out, begin + kUsualSizeLine.size());
  if (id != nullptr) {
    out += "\nid: ";
    append_cursor(out, *id);
  }
  out += "\n\n";
  end_chunk(out, begin);
}

SharedBytes event_of(std::string_view message) {
  std::string event;
  const std::size_t begin = begin_event(event);
  event += message;
  end_event(event, begin, nullptr);
  return std::make_shared<const std::string>(std::move(event));
}

SharedBytes chunk_of(std::string_view text) {
  std::string chunk;
  const std::size_t begin = begin_chunk(chunk);
  chunk += text;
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
