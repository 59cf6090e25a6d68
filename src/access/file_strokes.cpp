#include "access/file_strokes.h"

#include <charconv>
#include <iterator>

#include "access/encoding.h"

namespace inkmesh::access {
namespace {

constexpr std::size_t kFilePartBytes = 48'000;
static_assert(kFilePartBytes % 3 == 0 && kFilePartBytes / 3 * 4 + 2 <= kDataBytesMax);

/// The text in the quotes of a JSON string without escapes.
std::string_view without_quotes(std::string_view json) {
  return json.size() < 2 ? std::string_view() : json.substr(1, json.size() - 2);
}

}  // namespace

Op ops_of_file(std::size_t bytes) {
  return 1 + (bytes + kFilePartBytes - 1) / kFilePartBytes;
}

std::size_t data_bytes_of_parts(std::size_t bytes) {
  constexpr std::size_t quotes = 2;
  return (bytes + 2) / 3 * 4 + (ops_of_file(bytes) - 1) * quotes;
}

std::string data_of_file(const std::string& type, std::string_view bytes, Op op) {
  if (op == 1) return '"' + type + ' ' + std::to_string(bytes.size()) + '"';
  std::string data = "\"";
  append_base64(data, bytes.substr((op - 2) * kFilePartBytes, kFilePartBytes));
  return data + '"';
}

std::optional<FileHead> head_of_file(std::string_view data) {
  const std::string_view head = without_quotes(data);
  const std::size_t space = head.rfind(' ');
  if (space == std::string_view::npos) return std::nullopt;
  std::size_t bytes = 0;
  std::from_chars(head.data() + space + 1, head.data() + head.size(), bytes);
  if (bytes > kFileBytesMax) return std::nullopt;
  return FileHead{std::string(head.substr(0, space)), bytes};
}

std::size_t bytes_of_part(std::string_view data) {
  const std::size_t digits = without_quotes(data).find_last_not_of('=') + 1;
  return digits * 3 / 4;
}

bool append_part(std::string& bytes, std::string_view data) {
  return append_decoded(bytes, without_quotes(data));
}

std::optional<FileContent> file_of(const std::map<Op, StrokePtr>& parts) {
  const auto first = parts.find(1);
  const auto head = first == parts.end() ? std::nullopt : head_of_file(first->second->data);
  if (!head || parts.size() < ops_of_file(head->bytes)) return std::nullopt;
  FileContent file{head->type, {}};
  file.bytes.reserve(head->bytes + 2);
  for (auto part = std::next(first); part != parts.end(); ++part)
    if (!append_part(file.bytes, part->second->data)) return std::nullopt;
  if (file.bytes.size() != head->bytes) return std::nullopt;
  return file;
}

}  // namespace inkmesh::access
