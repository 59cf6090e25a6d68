// Compression that keeps nothing from one message to the next: WebSocket messages (permessage-deflate, RFC 7692) and HTTP
// answers (gzip). No sockets, no threads.
#pragma once

#include <zlib.h>

#include <cstddef>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

namespace inkmesh::server {

/// Shorter messages and answers are not compressed: they fit into a packet or two in any case.
constexpr std::size_t kCompressedBytesMin = 2'048;

/// Answers an offer of permessage-deflate. `offers`: the client's header Sec-WebSocket-Extensions. Returns that of the
/// answer. Empty: no message is compressed, because no offer suits, or because this browser compresses wrongly.
std::string accept_deflate(std::string_view offers, std::string_view user_agent);

/// True if one of these frames of a server is a fragment of a longer message.
bool has_fragments(std::string_view frames);

/// Like Deflater::frames(), but without compressing: fragments become stored blocks, and whole messages stay as they are.
std::optional<std::string> stored_frames(std::string_view frames);

/// Compresses. It needs 256 KiB of memory.
class Deflater {
 public:
  Deflater();
  ~Deflater();
  Deflater(const Deflater&) = delete;
  Deflater& operator=(const Deflater&) = delete;

  /// Whole frames as a server sends them, with the long ones compressed. Nothing: they stay as they are, because there is no
  /// fragment, and no message gets shorter by a tenth.
  ///
  /// A fragmented message always becomes a compressed one, because its fragments may be in several buffers, and only the first
  /// says whether the message is compressed. Each fragment is a sequence of deflate blocks that refers to no other fragment.
  /// If compression gains nothing, the blocks are stored ones, which are 5 bytes longer. So all buffers with fragments of a
  /// message must pass through this function or stored_frames(), in any order.
  std::optional<std::string> frames(std::string_view frames);
  /// A body in the format gzip. Nothing: it does not get shorter by a tenth.
  std::optional<std::string> gzip(std::string_view body);
  /// Raw deflate blocks, ended with zlib's `flush`. Nothing: the bytes do not get shorter by a tenth.
  std::optional<std::string> deflate(std::string_view bytes, int flush);

 private:
  z_stream stream_{};
};

/// Unpacks messages. It needs 40 KiB of memory, and as much as the longest message since the last trim().
class Inflater {
 public:
  enum class Result {
    message,
    too_large,
    too_many_blocks,  ///< it may be valid, but takes far more time than its content justifies
    broken,
  };

  Inflater();
  ~Inflater();
  Inflater(const Inflater&) = delete;
  Inflater& operator=(const Inflater&) = delete;

  /// Unpacks the payload of a compressed message. It stops when there is more than `bytes_max`.
  Result inflate(std::string_view payload, std::size_t bytes_max);
  /// The last message, until the next call of inflate() or trim().
  std::string_view message() const {
    return {buffer_.get(), message_bytes_};
  }
  /// What was unpacked of the last message, also if it was refused. Valid as long as message().
  std::string_view start() const {
    return {buffer_.get(), unpacked_bytes_};
  }
  /// Frees the memory of the last message, if that was long.
  void trim();

 private:
  Result read(std::string_view part);
  bool count_block(std::string_view part);

  z_stream stream_{};
  std::unique_ptr<char[]> buffer_;
  std::size_t buffer_bytes_ = 0;
  std::size_t message_bytes_ = 0;

  // Of the last message:
  std::size_t bytes_max_ = 0;
  std::size_t unpacked_bytes_ = 0;  ///< also if it was refused
  std::size_t blocks_ = 0;
  std::size_t dynamic_blocks_ = 0;  ///< those with Huffman codes of their own
  bool at_stream_start_ = true;
};

}  // namespace inkmesh::server
