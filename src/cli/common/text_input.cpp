#include "cli/common/text_input.h"

#include <unistr.h>

#include <algorithm>
#include <cerrno>
#include <cstdint>
#include <cstdio>
#include <cstring>
#include <memory>
#include <utility>

#include "base/text.h"
#include "base/unicode_text.h"
#include "cli/common/usage_error.h"

namespace inkmesh::cli {

bool is_png(std::string_view bytes) {
  return starts_with(bytes, "\x89PNG\r\n\x1a\n");
}

InputFile::InputFile(std::string path)
    : path_(std::move(path)), opened_(path_ == "-" ? nullptr : std::fopen(path_.c_str(), "re"), [](std::FILE* file) {
        return std::fclose(file);
      }) {
  if (path_ != "-" && opened_ == nullptr) throw UsageError(path_ + ": " + std::strerror(errno));
}

std::string InputFile::next() {
  std::FILE* const file = opened_ == nullptr ? stdin : opened_.get();
  if (std::feof(file) != 0) return {};  // a terminal would wait for more
  std::string bytes(65536, '\0');
  bytes.resize(std::fread(bytes.data(), 1, bytes.size(), file));
  if (std::ferror(file) != 0) throw UsageError(path_ + ": " + std::strerror(errno));
  return bytes;
}

std::string InputFile::rest() {
  std::string bytes;
  for (std::string part = next(); !part.empty(); part = next())
    bytes += part;
  return bytes;
}

std::string read_bytes(const std::string& path) {
  return InputFile(path).rest();
}

std::string text_of_file(std::string_view bytes, const std::string& name) {
  std::string text = as_utf8(bytes);
  require_utf8(text, name);
  return text;
}

bool is_blank(std::string_view text) {
  return text.find_first_not_of(" \t\r\n") == std::string_view::npos;
}

std::string_view first_line_of(std::string_view text) {
  const std::size_t letter = text.find_first_not_of(" \t\r\n");
  if (letter == std::string_view::npos) return {};
  text.remove_prefix(text.rfind('\n', letter) + 1);
  return text.substr(0, text.find('\n'));
}

void require_utf8(std::string_view text, const std::string& name, std::size_t lines_before) {
  // A zero byte is valid UTF-8, but only UTF-32, archives and damaged files have one.
  const std::string_view start = text.substr(0, text.find('\0'));
  const auto* const begin = reinterpret_cast<const std::uint8_t*>(start.data());
  const std::uint8_t* const invalid = u8_check(begin, start.size());
  if (invalid == nullptr && start.size() == text.size()) return;
  const auto line_ends = std::count(begin, invalid != nullptr ? invalid : begin + start.size(), '\n');
  const std::size_t line = lines_before + static_cast<std::size_t>(line_ends) + 1;
  throw UsageError(name + ":" + std::to_string(line) +
                   ": not text in UTF-8 or UTF-16. Save the file as UTF-8, or unpack it if it is compressed");
}

}  // namespace inkmesh::cli
