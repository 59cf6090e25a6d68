#include "services/yjs/stroke_data.h"

#include <algorithm>
#include <charconv>
#include <optional>
#include <utility>

#include "access/encoding.h"
#include "base/json_scanner.h"
#include "base/json_writer.h"

namespace inkmesh::yjs {
namespace {

/// The memory that a part takes beside its bytes.
constexpr std::size_t kPartOverhead = 256;

/// The members of a part's object.
struct Part {
  std::string_view name;
  std::uint64_t index = 0;
  std::uint64_t count = 0;
  std::string bytes;
  std::string author;
};

std::optional<std::string> decode(const JsonSlice& text) {
  if (text.kind != JsonKind::string) return std::nullopt;
  const auto base64 = json_plain(text.text);
  std::string bytes;
  if (!base64 || !access::append_decoded(bytes, *base64)) return std::nullopt;
  return bytes;
}

bool read_number(const JsonSlice& value, std::uint64_t& number) {
  const char* const end = value.text.data() + value.text.size();
  const auto [at, error] = std::from_chars(value.text.data(), end, number);
  return error == std::errc() && at == end;
}

bool read_member(std::string_view key, const JsonSlice& value, Part& part) {
  if (key == R"("i")") return read_number(value, part.index);
  if (key == R"("n")") return read_number(value, part.count);
  if (key == R"("u")") {
    part.name = json_plain(value.text).value_or("");
    return value.kind == JsonKind::string;
  }
  if (key == R"("by")" && value.kind == JsonKind::string) part.author = json_unescape(value.text).value_or("");
  if (key != R"("b")") return true;  // later releases may add members
  auto bytes = decode(value);
  if (bytes) part.bytes = std::move(*bytes);
  return bytes.has_value();
}

std::optional<Part> read_part(std::string_view data) {
  JsonScanner scanner(data, 1);
  Part part;
  std::string_view key;
  JsonSlice value;
  if (!scanner.begin_object()) return std::nullopt;
  while (scanner.next_member(key)) {
    if (!scanner.value(value) || !read_member(key, value, part)) return std::nullopt;
  }
  const bool is_whole = scanner.fault() == nullptr && scanner.end() && !part.name.empty() && !part.bytes.empty();
  if (!is_whole || part.index >= part.count) return std::nullopt;
  return part;
}

constexpr std::string_view kBeforeName = R"({"u":")";

std::string part_data(std::string_view name, std::size_t index, std::size_t count, std::string_view bytes,
                      std::string_view author) {
  std::string data(kBeforeName);
  data.append(name).append(R"(","i":)").append(std::to_string(index));
  data.append(R"(,"n":)").append(std::to_string(count)).append(R"(,"b":")");
  access::append_base64(data, bytes);
  data += '"';
  if (!author.empty() && index + 1 == count) append_json_string(data.append(R"(,"by":)"), author);
  data += '}';
  return data;
}

}  // namespace

std::vector<std::string> to_stroke_data(std::string_view update, std::string_view name, std::string_view author) {
  if (update.size() <= kStrokeUpdateBytes && author.empty()) {
    std::string data = "\"";
    access::append_base64(data, update);
    data += '"';
    return {data};
  }
  const std::size_t count = (update.size() + kStrokeUpdateBytes - 1) / kStrokeUpdateBytes;
  std::vector<std::string> strokes;
  strokes.reserve(count);
  for (std::size_t i = 0; i < count; ++i)
    strokes.push_back(part_data(name, i, count, update.substr(i * kStrokeUpdateBytes, kStrokeUpdateBytes), author));
  return strokes;
}

bool is_part_named(std::string_view data, std::string_view prefix) {
  return data.substr(0, kBeforeName.size()) == kBeforeName && data.substr(kBeforeName.size(), prefix.size()) == prefix;
}

UpdateCollector::Result UpdateCollector::take(std::string_view data, std::string_view origin, std::uint64_t stroke,
                                              std::uint64_t now_ms) {
  JsonScanner scanner(data, 1);
  JsonSlice value;
  if (!data.empty() && data.front() == '"') {
    auto update = scanner.value(value) && scanner.end() ? decode(value) : std::nullopt;
    if (!update) return {};
    return {Outcome::update, std::move(*update), {stroke}};
  }
  std::optional<Part> part = read_part(data);
  if (!part) return {};

  const auto key = std::string(origin).append(1, ' ').append(part->name);
  auto found = waiting_.find(key);
  if (found == waiting_.end()) {
    if (part->index != 0) return {};
    found = waiting_.emplace(key, Parts{}).first;
    found->second.count = part->count;
  }
  Parts& parts = found->second;
  if (part->index != parts.state.strokes.size() || part->count != parts.count) return {};
  const std::size_t size = part->bytes.size() + kPartOverhead;
  if (size > bytes_max_ - parts.memory_bytes) {
    drop(found);
    return {Outcome::full};
  }
  parts.last_taken = ++taken_;
  const auto is_older = [](const auto& a, const auto& b) { return a.second.last_taken < b.second.last_taken; };
  while (size > bytes_max_ - bytes_)
    drop(std::min_element(waiting_.begin(), waiting_.end(), is_older));
  bytes_ += size;
  parts.memory_bytes += size;
  parts.bytes += part->bytes;
  parts.state.strokes.push_back(stroke);
  parts.state.since_ms = now_ms;
  if (parts.state.strokes.size() < parts.count) return {Outcome::part};
  Result whole{Outcome::update, std::move(parts.bytes), std::move(parts.state.strokes), std::move(part->author)};
  drop(found);
  return whole;
}

void UpdateCollector::drop(Waiting::iterator parts) {
  bytes_ -= parts->second.memory_bytes;
  waiting_.erase(parts);
}

void UpdateCollector::drop_if(const std::function<bool(std::uint64_t stroke)>& is_gone) {
  for (auto next = waiting_.begin(); next != waiting_.end();) {
    const auto parts = next++;
    if (is_gone(parts->second.state.strokes.front())) drop(parts);
  }
}

std::vector<UpdateCollector::Unfinished> UpdateCollector::unfinished() const {
  std::vector<Unfinished> all;
  for (const auto& [name, parts] : waiting_)
    all.push_back(parts.state);
  return all;
}

}  // namespace inkmesh::yjs
