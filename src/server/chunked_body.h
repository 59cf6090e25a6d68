// Decodes a request body with `Transfer-Encoding: chunked` (RFC 9112, section 7.1), which websocketpp cannot.
//
// Only CRLF ends a line, and a size has only hexadecimal digits, so a proxy cannot see the body end at another place than the node does.
// Chunk extensions and trailers are discarded.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

namespace inkmesh::server {

class ChunkedBody {
 public:
  /// For the extensions and trailers of one body together.
  static constexpr std::size_t kMetadataBytesMax = 16'000;

  enum class Result : std::uint8_t { incomplete, complete, malformed, too_large, too_much_metadata };

  explicit ChunkedBody(std::size_t bytes_max) : room_(bytes_max) {}

  /// Moves content from the front of `bytes` to `body`. Call it until the result is not `incomplete`. A chunk that would exceed the limit
  /// is refused by its size, before any of its content is taken.
  Result read(std::string_view& bytes, std::string& body);

 private:
  enum class Line : std::uint8_t { size, end_of_chunk, trailer };

  Result take_line(std::string_view line);
  Result take_size(std::string_view line);

  std::size_t room_;  ///< bytes that further chunks may have
  std::size_t metadata_room_ = kMetadataBytesMax;
  std::size_t chunk_left_ = 0;  ///< bytes of content before the next line
  Line next_ = Line::size;
  std::string line_;
};

}  // namespace inkmesh::server
