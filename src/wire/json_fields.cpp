#include "wire/json_fields.h"

#include <algorithm>
#include <bitset>
#include <new>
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
    if (count_ == kFieldsMax) continue;
    const std::string_view name = key.substr(1, key.size() - 2);
    if (std::none_of(name.begin(), name.end(), [](char c) { return c == '\\'; })) {
      if (!is_free_name(name)) new (&fields_[count_++]) Field{name, value};
    } else if (std::string unescaped = json_unescape(key).value_or(""); !is_free_name(unescaped)) {
      new (&fields_[count_++]) Field{unescaped_names_.emplace_front(std::move(unescaped)), value};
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
  std::bitset<2 * Names::kCountMax> seen;
  for (std::size_t index = 0; index < count_; ++index) {
    const FieldName& name = fields_[index].name;
    std::size_t place = allowed.names.index_of(name);
    if (place == Names::kCountMax) place += allowed.unused.index_of(name);
    if (place == seen.size()) return unknown_name("field", name, allowed.names);
    if (seen[place]) return "the request has " + shown_name(name) + " twice";
    seen[place] = true;
  }
  return {};
}

void JsonFields::clear(const FieldName& name) {
  if (const std::size_t index = index_of(name); index != count_) fields_[index].value = {};
}

}  // namespace inkmesh::wire
