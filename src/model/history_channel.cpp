#include "model/history_channel.h"

#include <charconv>
#include <string>

namespace inkmesh::core {
namespace {

/// No SHA-256 begins with so many zeros.
constexpr std::size_t kZeros = kFileNameBytes - 20;

}  // namespace

Channel history_channel(std::string_view drawing, std::uint64_t question) {
  const std::string number = std::to_string(question);
  return file_channel(drawing, std::string(kFileNameBytes - number.size(), '0') + number);
}

std::optional<std::uint64_t> question_of(std::string_view channel) {
  const std::string_view drawing = drawing_of(channel);
  if (channel.size() != drawing.size() + 1 + kFileNameBytes) return std::nullopt;
  const std::string_view name = channel.substr(drawing.size() + 1);
  if (name.find_first_not_of('0') < kZeros) return std::nullopt;
  std::uint64_t question = 0;
  const auto [end, error] = std::from_chars(name.data() + kZeros, name.data() + name.size(), question);
  if (error != std::errc() || end != name.data() + name.size()) return std::nullopt;
  return question;
}

}  // namespace inkmesh::core
