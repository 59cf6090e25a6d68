#include "wire/json_fields.h"

#include <utility>

#include "inkmesh/types.h"

namespace inkmesh::wire {

static_assert(kDataDepthMax <= 64, "the scanner would allocate");

JsonFields::JsonFields(std::string_view text) {
  JsonScanner scanner(text, static_cast<unsigned>(kDataDepthMax));
  std::string_view key;
  for (const bool is_object = scanner.begin_object(); is_object && scanner.next_member(key);) {
    JsonSlice value;
    if (!scanner.value(value)) break;
    const std::optional<std::string_view> plain = json_plain(key);
    if (count_ == fields_.size()) continue;
    if (plain) {
      if (!is_free_name(*plain)) fields_[count_++] = {*plain, value};
    } else if (std::string name = json_unescape(key).value_or(""); !is_free_name(name)) {
      fields_[count_++] = {unescaped_names_.emplace_front(std::move(name)), value};
    }
  }
  if (scanner.too_deep()) {
    syntax_error_ = shown_name(json_unescape(key).value_or("")) + " is nested deeper than " +
                    std::to_string(kDataDepthMax) + " levels";
  } else if (scanner.fault() != nullptr || !scanner.end()) {
    syntax_error_ = "not valid JSON at byte " + std::to_string(scanner.fault_at()) + ": " + scanner.fault();
  }
}

std::string JsonFields::name_error(const RequestFields& allowed) const {
  for (std::size_t index = 0; index < count_; ++index) {
    const std::string_view name = fields_[index].name;
    if (!allowed.names.has(name) && !allowed.unused.has(name)) return unknown_name("field", name, allowed.names);
    if (index_of(name) != index) return "the request has " + std::string(name) + " twice";
  }
  return {};
}

void JsonFields::clear(std::string_view name) {
  if (const std::size_t index = index_of(name); index != count_) fields_[index].value = {};
}

}  // namespace inkmesh::wire
