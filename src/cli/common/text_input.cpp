#include "cli/common/text_input.h"

#include <unistr.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstdint>
#include <cstdio>
#include <cstring>
#include <memory>

#include "base/text.h"
#include "base/unicode_text.h"
#include "cli/common/usage_error.h"

namespace inkmesh::cli {

bool is_png(std::string_view bytes) {
  return starts_with(bytes, "\x89PNG\r\n\x1a\n");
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
  std::string text = as_utf8(bytes);
  // A zero byte is valid UTF-8, but only UTF-32, archives and damaged files have one.
  const std::string_view start = text.c_str();
  const auto* const begin = reinterpret_cast<const std::uint8_t*>(start.data());
  const std::uint8_t* const invalid = u8_check(begin, start.size());
  if (invalid == nullptr && start.size() == text.size()) return text;
  const auto line = std::count(begin, invalid != nullptr ? invalid : begin + start.size(), '\n') + 1;
  throw UsageError(name + ":" + std::to_string(line) +
                   ": not text in UTF-8 or UTF-16. Save the file as UTF-8, or unpack it if it is compressed");
}

}  // namespace inkmesh::cli
