#include "server/deflate.h"

#include <algorithm>
#include <cstdint>
#include <new>
#include <utility>

#include "base/websocket_frame.h"

namespace inkmesh::server {
namespace {

constexpr int kWindowBits = 15;
constexpr int kRawDeflate = -kWindowBits;
constexpr int kMemoryLevel = 8;

/// Ends a flushed message. Senders leave it out (RFC 7692, section 7.2.1).
constexpr std::string_view kFlushed("\x00\x00\xff\xff", 4);

// In the first byte of a frame.
constexpr unsigned kFinalBit = 0x80;
constexpr unsigned kCompressedBit = 0x40;  // only in a message's first frame
constexpr unsigned kOpcodeBits = 0x0f;

constexpr std::size_t kStoredBlockBytesMax = 65'535;

// In z_stream::data_type.
constexpr unsigned kUnusedBits = 7;  // how many bits of the last input byte belong to the next block
constexpr unsigned kLastBlock = 64;
constexpr unsigned kBlockEnd = 128;

// The blocks that a message may have. Reading one takes about 30 ns, or 2 us if it has Huffman codes of its own (a dynamic
// block). A sender that flushes after each byte writes up to three blocks for it. zlib writes a dynamic block only where that
// is shorter, so for 16 bytes or more, and with the least memory one for 127 bytes.
constexpr std::size_t kFreeBlocks = 1'000;
constexpr std::size_t kBlocksPerByte = 3;
constexpr std::size_t kBytesPerDynamicBlock = 8;        // of those unpacked so far
constexpr std::size_t kLimitBytesPerDynamicBlock = 64;  // of the limit on the message

/// A longer message does not leave its memory to the next one.
constexpr std::size_t kKeptBytesMax = std::size_t{1} << 20;

Bytef* bytes_of(std::string_view text) {
  // zlib reads through this pointer, and writes nothing.
  return reinterpret_cast<Bytef*>(const_cast<char*>(text.data()));
}

void append_number(std::string& out, std::size_t number) {
  for (unsigned shift = 0; shift < 32; shift += 8)
    out.push_back(static_cast<char>(number >> shift));
}

/// A frame as a server sends it.
struct ServerFrame {
  unsigned first;  ///< its first byte
  std::string_view payload;

  bool is_first() const {
    return (first & kOpcodeBits) != 0;
  }
  bool is_last() const {
    return (first & kFinalBit) != 0;
  }
  bool is_fragment() const {
    return !is_first() || !is_last();
  }
};

/// Takes the first of whole frames off.
ServerFrame take_frame(std::string_view& frames) {
  const auto* const header = reinterpret_cast<const std::uint8_t*>(frames.data());
  const std::size_t header_bytes = websocket::header_bytes(header[1]);
  const ServerFrame frame{header[0], frames.substr(header_bytes, websocket::payload_bytes(header))};
  frames.remove_prefix(header_bytes + frame.payload.size());
  return frame;
}

/// The bytes as deflate blocks without compression (RFC 1951, section 3.2.4). `flushed`: an empty block follows.
std::string stored_blocks(std::string_view bytes, bool flushed) {
  std::string out;
  while (!bytes.empty()) {
    const std::string_view block = bytes.substr(0, kStoredBlockBytesMax);
    out.push_back('\0');
    append_number(out, block.size() | (~block.size() << 16));
    out.append(block);
    bytes.remove_prefix(block.size());
  }
  if (flushed) out.append(1, '\0').append(kFlushed);
  return out;
}

/// See Deflater::frames(). `deflater`: null for stored_frames().
std::optional<std::string> pack_frames(std::string_view frames, Deflater* deflater) {
  std::string out;
  std::size_t copied = 0;  // of `frames`
  for (std::string_view rest = frames; !rest.empty();) {
    const std::size_t begin = frames.size() - rest.size();
    const ServerFrame frame = take_frame(rest);
    std::optional<std::string> blocks;
    if (deflater != nullptr && frame.payload.size() >= kCompressedBytesMin) {
      blocks = deflater->deflate(frame.payload, Z_SYNC_FLUSH);
    }
    if (!blocks && frame.is_fragment()) blocks = stored_blocks(frame.payload, frame.is_last());
    if (!blocks) continue;
    if (frame.is_last()) blocks->resize(blocks->size() - kFlushed.size());
    out.append(frames, copied, begin - copied);
    const std::size_t first = out.size();
    websocket::append_server_frame(websocket::Opcode::continuation, *blocks, out);
    out[first] = static_cast<char>(frame.is_first() ? frame.first | kCompressedBit : frame.first);
    copied = frames.size() - rest.size();
  }
  if (copied == 0) return std::nullopt;
  out.append(frames, copied);
  out.shrink_to_fit();
  return out;
}

/// True if the block that starts at this bit is a dynamic one (RFC 1951, section 3.2.3).
bool is_dynamic_block(std::string_view blocks, std::size_t at_bit) {
  const auto is_set = [blocks](std::size_t bit) {
    return bit / 8 < blocks.size() && (static_cast<unsigned char>(blocks[bit / 8]) >> bit % 8 & 1U) != 0;
  };
  return is_set(at_bit + 2);
}

}  // namespace

bool has_fragments(std::string_view frames) {
  while (!frames.empty()) {
    if (take_frame(frames).is_fragment()) return true;
  }
  return false;
}

std::optional<std::string> stored_frames(std::string_view frames) {
  return pack_frames(frames, nullptr);
}

Deflater::Deflater() {
  if (deflateInit2(&stream_, Z_BEST_SPEED, Z_DEFLATED, kRawDeflate, kMemoryLevel, Z_DEFAULT_STRATEGY) != Z_OK) {
    throw std::bad_alloc();
  }
}

Deflater::~Deflater() {
  deflateEnd(&stream_);
}

std::optional<std::string> Deflater::deflate(std::string_view bytes, int flush) {
  std::string out(bytes.size() - bytes.size() / 10, '\0');
  deflateReset(&stream_);
  stream_.next_in = bytes_of(bytes);
  stream_.avail_in = static_cast<uInt>(bytes.size());
  stream_.next_out = reinterpret_cast<Bytef*>(out.data());
  stream_.avail_out = static_cast<uInt>(out.size());
  ::deflate(&stream_, flush);
  if (stream_.avail_out == 0) return std::nullopt;
  out.resize(out.size() - stream_.avail_out);
  return out;
}

std::optional<std::string> Deflater::frames(std::string_view frames) {
  return pack_frames(frames, this);
}

std::optional<std::string> Deflater::gzip(std::string_view body) {
  const auto packed = deflate(body, Z_FINISH);
  if (!packed) return std::nullopt;
  // RFC 1952: a header without a time or a name, then the bytes with their checksum and length.
  std::string out("\x1f\x8b\x08\x00\x00\x00\x00\x00\x04\xff", 10);
  out.reserve(out.size() + packed->size() + 8);
  out += *packed;
  append_number(out, crc32(0, bytes_of(body), static_cast<uInt>(body.size())));
  append_number(out, body.size());
  return out;
}

Inflater::Inflater() {
  if (inflateInit2(&stream_, kRawDeflate) != Z_OK) throw std::bad_alloc();
}

Inflater::~Inflater() {
  inflateEnd(&stream_);
}

Inflater::Result Inflater::inflate(std::string_view payload, std::size_t bytes_max) {
  // One byte more tells the longest message from those that are too long.
  if (buffer_bytes_ < bytes_max + 1) {
    buffer_.reset(new char[bytes_max + 1]);
    buffer_bytes_ = bytes_max + 1;
  }
  bytes_max_ = bytes_max;
  message_bytes_ = unpacked_bytes_ = blocks_ = dynamic_blocks_ = 0;
  at_stream_start_ = true;
  inflateReset(&stream_);
  stream_.next_out = reinterpret_cast<Bytef*>(buffer_.get());
  stream_.avail_out = static_cast<uInt>(bytes_max + 1);
  Result result = read(payload);
  // A sender that has finished its stream has left nothing out.
  const auto has = [this](unsigned bits) { return (static_cast<unsigned>(stream_.data_type) & bits) == bits; };
  const bool finished = !payload.empty() && (at_stream_start_ || has(kLastBlock | kBlockEnd));
  if (result == Result::message && !finished) result = read(kFlushed);
  if (result != Result::message) return result;
  if (!finished && !has(kBlockEnd)) return Result::broken;
  message_bytes_ = unpacked_bytes_;
  return Result::message;
}

void Inflater::trim() {
  message_bytes_ = 0;
  if (std::exchange(unpacked_bytes_, 0) <= kKeptBytesMax) return;
  buffer_.reset();
  buffer_bytes_ = 0;
}

Inflater::Result Inflater::read(std::string_view part) {
  stream_.next_in = bytes_of(part);
  stream_.avail_in = static_cast<uInt>(part.size());
  while (stream_.avail_in > 0) {
    if (!count_block(part)) return Result::too_many_blocks;
    const int result = ::inflate(&stream_, Z_BLOCK);
    unpacked_bytes_ = bytes_max_ + 1 - stream_.avail_out;
    if (stream_.avail_out == 0) return Result::too_large;
    at_stream_start_ = result == Z_STREAM_END;
    if (result == Z_STREAM_END) {
      // The last block of a stream. Others may follow (RFC 7692, section 7.2.3.4).
      inflateReset(&stream_);
    } else if (result != Z_OK) {
      return Result::broken;
    }
  }
  return Result::message;
}

/// Counts the next block of `part`. False: the message has too many.
bool Inflater::count_block(std::string_view part) {
  const std::size_t read_bits = 8 * (part.size() - stream_.avail_in);
  const std::size_t unused_bits = at_stream_start_ ? 0 : static_cast<unsigned>(stream_.data_type) & kUnusedBits;
  if (is_dynamic_block(part, read_bits - std::min(read_bits, unused_bits))) ++dynamic_blocks_;
  const std::size_t dynamic_max =
      std::min(unpacked_bytes_ / kBytesPerDynamicBlock, bytes_max_ / kLimitBytesPerDynamicBlock);
  return ++blocks_ <= kFreeBlocks + kBlocksPerByte * unpacked_bytes_ && dynamic_blocks_ <= kFreeBlocks + dynamic_max;
}

}  // namespace inkmesh::server
