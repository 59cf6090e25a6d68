#include "server/chunked_body.h"

#include <charconv>
#include <system_error>
#include <utility>

#include "base/text.h"

namespace inkmesh::server {

ChunkedBody::Result ChunkedBody::read(std::string_view& bytes, std::string& body) {
  constexpr std::size_t size_line_bytes = 18;  // 16 digits and CRLF
  Result result = Result::incomplete;
  while (result == Result::incomplete && !bytes.empty()) {
    if (chunk_left_ > 0) {
      const std::string_view content = bytes.substr(0, chunk_left_);
      body += content;
      chunk_left_ -= content.size();
      bytes.remove_prefix(content.size());
      continue;
    }
    const char c = bytes.front();
    bytes.remove_prefix(1);
    if (c == '\0' || (c == '\n') != ends_with(line_, "\r")) return Result::malformed;
    if (next_ == Line::end_of_chunk && c != '\r' && c != '\n') return Result::malformed;
    line_ += c;
    if (next_ == Line::trailer || line_.size() > size_line_bytes) {
      if (metadata_room_ == 0) return Result::too_much_metadata;
      --metadata_room_;
    }
    if (c != '\n') continue;
    line_.resize(line_.size() - 2);
    result = take_line(std::exchange(line_, {}));
  }
  return result;
}

ChunkedBody::Result ChunkedBody::take_line(std::string_view line) {
  if (next_ == Line::size) return take_size(line);
  if (next_ == Line::end_of_chunk) {
    next_ = Line::size;
    return Result::incomplete;
  }
  if (line.empty()) return Result::complete;
  const std::size_t name_end = line.find_first_of(": \t");
  const bool is_field = name_end != 0 && name_end != std::string_view::npos && line[name_end] == ':';
  return is_field ? Result::incomplete : Result::malformed;
}

ChunkedBody::Result ChunkedBody::take_size(std::string_view line) {
  const auto [end, error] = std::from_chars(line.data(), line.data() + line.size(), chunk_left_, 16);
  const std::string_view extensions = trim(line.substr(static_cast<std::size_t>(end - line.data())));
  if (error == std::errc::invalid_argument || (!extensions.empty() && extensions.front() != ';'))
    return Result::malformed;
  if (error == std::errc::result_out_of_range || chunk_left_ > room_) return Result::too_large;
  room_ -= chunk_left_;
  next_ = chunk_left_ == 0 ? Line::trailer : Line::end_of_chunk;
  return Result::incomplete;
}

}  // namespace inkmesh::server
