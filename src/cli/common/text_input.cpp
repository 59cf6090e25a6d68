#include "cli/common/text_input.h"

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstdio>
#include <cstring>
#include <memory>

#include "base/text.h"
#include "base/utf8.h"
#include "cli/common/usage_error.h"

namespace inkmesh::cli {
namespace {

constexpr std::string_view kPng = "\x89PNG\r\n\x1a\n";
constexpr unsigned kReplacement = 0xFFFD;

}  // namespace

void TextDecoder::take(std::string_view bytes, std::string& text) {
  bytes_ += bytes;
  if (encoding_ != Encoding::unknown || detect(false)) convert(false, text);
}

void TextDecoder::end(std::string& text) {
  if (encoding_ != Encoding::unknown || detect(true)) convert(true, text);
}

/// False: the first bytes do not tell yet. Text without a byte order mark begins with an ASCII character in all files that
/// the commands read, so its zero byte shows the byte order.
bool TextDecoder::detect(bool ended) {
  using namespace std::string_view_literals;
  const std::string_view bytes = bytes_;
  const bool may_be_marked = !bytes.empty() && "\xEF\xFF\xFE\x00"sv.find(bytes[0]) != std::string_view::npos;
  if (!ended && bytes.size() < (may_be_marked ? 4U : 2U)) return false;
  if (starts_with(bytes, "\xFF\xFE\0\0"sv) || starts_with(bytes, "\0\0\xFE\xFF"sv))
    refuse("is UTF-32. Save it as UTF-8");
  if (starts_with(bytes, "\x1F\x8B"sv)) refuse("is compressed. 'gunzip < FILE' returns its text, also for a pipe");
  if (starts_with(bytes, "PK\x03\x04"sv)) refuse("is a zip archive. Unpack it first");
  if (starts_with(bytes, kPng)) refuse("is a PNG picture, and not text");
  std::size_t mark = 2;
  if (starts_with(bytes, "\xEF\xBB\xBF"sv)) {
    encoding_ = Encoding::utf8;
    mark = 3;
  } else if (starts_with(bytes, "\xFF\xFE"sv)) {
    encoding_ = Encoding::utf16_little;
  } else if (starts_with(bytes, "\xFE\xFF"sv)) {
    encoding_ = Encoding::utf16_big;
  } else {
    mark = 0;
    encoding_ = bytes.size() < 2   ? Encoding::utf8
                : bytes[0] == '\0' ? Encoding::utf16_big
                : bytes[1] == '\0' ? Encoding::utf16_little
                                   : Encoding::utf8;
  }
  bytes_.erase(0, mark);
  return true;
}

void TextDecoder::convert(bool ended, std::string& text) {
  const std::size_t begin = text.size();
  if (encoding_ == Encoding::utf8) {
    convert_utf8(ended, text);
  } else {
    convert_utf16(ended, text);
  }
  line_ += static_cast<std::size_t>(std::count(text.begin() + static_cast<std::ptrdiff_t>(begin), text.end(), '\n'));
}

void TextDecoder::convert_utf8(bool ended, std::string& text) {
  constexpr std::ptrdiff_t kCharacterBytesMax = 4;
  const char* const begin = bytes_.data();
  const char* const end = begin + bytes_.size();
  const char* at = begin;
  while (at != end) {
    if (static_cast<unsigned char>(*at) < 0x80) {
      ++at;
    } else if (const std::size_t length = utf8_multibyte(at, end); length > 0) {
      at += length;
    } else if (!ended && end - at < kCharacterBytesMax) {
      break;  // the rest of the character may follow
    } else {
      line_ += static_cast<std::size_t>(std::count(begin, at, '\n'));
      const auto is_continuation = [](char c) { return (static_cast<unsigned char>(c) & 0xC0U) == 0x80; };
      if (end - at < kCharacterBytesMax && !is_continuation(*at) && std::all_of(at + 1, end, is_continuation)) {
        refuse("line " + std::to_string(line_) +
               " ends within a character: a part of the file is missing, or it is not UTF-8");
      }
      refuse("line " + std::to_string(line_) +
             " is not UTF-8, and probably \"ANSI\" (Windows-1252). Save the file again with the encoding UTF-8");
    }
  }
  text.append(begin, at);
  bytes_.erase(0, static_cast<std::size_t>(at - begin));
}

void TextDecoder::convert_utf16(bool ended, std::string& text) {
  const std::size_t high = encoding_ == Encoding::utf16_big ? 0 : 1;
  const auto unit = [&](std::size_t at) {
    return static_cast<unsigned>(static_cast<unsigned char>(bytes_[at + high])) << 8U |
           static_cast<unsigned char>(bytes_[at + 1 - high]);
  };
  const auto is_low = [](unsigned value) { return value >= 0xDC00 && value < 0xE000; };
  std::size_t at = 0;
  while (at + 2 <= bytes_.size()) {
    unsigned character = unit(at);
    if (character >= 0xD800 && character < 0xDC00) {  // the first half of a pair
      if (at + 4 > bytes_.size() && !ended) break;
      const unsigned second = at + 4 <= bytes_.size() ? unit(at + 2) : 0;
      if (is_low(second)) {
        character = 0x10000 + ((character - 0xD800) << 10U) + (second - 0xDC00);
        at += 2;
      } else {
        character = kReplacement;
      }
    } else if (is_low(character)) {
      character = kReplacement;
    }
    append_utf8(text, character);
    at += 2;
  }
  bytes_.erase(0, at);
  if (ended && !bytes_.empty()) refuse("is UTF-16 and ends within a character: a part of the file is missing");
}

void TextDecoder::refuse(const std::string& reason) const {
  throw UsageError(name_ + ": " + reason);
}

bool is_png(std::string_view bytes) {
  return starts_with(bytes, kPng);
}

std::string read_bytes(const std::string& path) {
  const std::unique_ptr<std::FILE, int (*)(std::FILE*)> opened(path == "-" ? nullptr : std::fopen(path.c_str(), "re"),
                                                               [](std::FILE* file) { return std::fclose(file); });
  std::FILE* const file = path == "-" ? stdin : opened.get();
  if (file == nullptr) throw UsageError(path + ": " + std::strerror(errno));
  std::string bytes;
  std::array<char, 65536> buffer{};
  while (const std::size_t got = std::fread(buffer.data(), 1, buffer.size(), file))
    bytes.append(buffer.data(), got);
  if (std::ferror(file) != 0) throw UsageError(path + ": " + std::strerror(errno));
  return bytes;
}

std::string text_of_file(std::string_view bytes, const std::string& name) {
  TextDecoder decoder(name);
  std::string text;
  decoder.take(bytes, text);
  decoder.end(text);
  return text;
}

}  // namespace inkmesh::cli
