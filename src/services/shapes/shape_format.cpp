#include "services/shapes/shape_format.h"

#include <algorithm>
#include <cmath>
#include <cstdint>
#include <cstdlib>
#include <utility>

#include "base/json_scanner.h"
#include "base/json_writer.h"

namespace inkmesh::shapes {
namespace {

constexpr auto kExactMax = static_cast<double>(kNumberMax);

/// Calls `visit(name, value)` for each member. False if the text is no JSON object, or a name is no text.
template <typename Visit>
bool for_members(std::string_view object, const Visit& visit) {
  JsonScanner scanner(object, kDataDepthMax);
  if (!scanner.begin_object()) return false;
  JsonSlice value;
  for (std::string_view key; scanner.next_member(key) && scanner.value(value);) {
    std::optional<std::string> name = json_unescape(key);
    if (!name) return false;
    visit(std::move(*name), value);
  }
  return scanner.fault() == nullptr && scanner.end();
}

using Members = std::map<std::string, JsonSlice>;

/// Of a name that comes twice, the last value counts.
Members members_of(std::string_view object) {
  Members members;
  for_members(object, [&](std::string&& name, const JsonSlice& value) { members[std::move(name)] = value; });
  return members;
}

double number_of(const JsonSlice& number) {
  return std::strtod(std::string(number.text).c_str(), nullptr);
}

std::int64_t whole(Stamp stamp) {
  return static_cast<std::int64_t>(std::clamp(stamp, -kExactMax, kExactMax));
}

bool is_same_value(const JsonSlice& a, const JsonSlice& b);

bool is_same_array(std::string_view a, std::string_view b) {
  JsonScanner left(a, kDataDepthMax);
  JsonScanner right(b, kDataDepthMax);
  if (!left.begin_array() || !right.begin_array()) return false;
  for (JsonSlice one, other; left.next_element();) {
    if (!right.next_element() || !left.value(one) || !right.value(other) || !is_same_value(one, other)) return false;
  }
  return !right.next_element();
}

bool is_same_object(std::string_view a, std::string_view b) {
  const Members left = members_of(a);
  const Members right = members_of(b);
  return std::equal(left.begin(), left.end(), right.begin(), right.end(), [](const auto& one, const auto& other) {
    return one.first == other.first && is_same_value(one.second, other.second);
  });
}

/// Each language spells JSON in its own way. A value that a program only writes back must not count as its change.
bool is_same_value(const JsonSlice& a, const JsonSlice& b) {
  if (a.text == b.text) return true;
  if (a.kind != b.kind) return false;
  if (a.kind == JsonKind::object) return is_same_object(a.text, b.text);
  if (a.kind == JsonKind::array) return is_same_array(a.text, b.text);
  if (a.kind == JsonKind::string) return json_unescape(a.text) == json_unescape(b.text);
  // Larger numbers, such as ids of 64 bits, can differ although they are the same double.
  return a.kind == JsonKind::number && number_of(a) == number_of(b) && std::abs(number_of(a)) <= kExactMax;
}

bool is_same_value(std::string_view a, const JsonSlice& b) {
  JsonSlice slice;
  return JsonScanner(a, kDataDepthMax).value(slice) && is_same_value(slice, b);
}

}  // namespace

std::optional<VersionText> parse_version(std::string_view data) {
  std::optional<std::string> id;
  VersionText version;
  const bool is_object = for_members(data, [&](const std::string& name, const JsonSlice& value) {
    const std::string_view object = value.kind == JsonKind::object ? value.text : std::string_view();
    if (name == "$shape") id = value.kind == JsonKind::string ? json_unescape(value.text) : std::nullopt;
    if (name == "fields") version.fields = object;
    if (name == "changed") version.changed = object;
    if (name == "created") version.created = value.kind == JsonKind::number ? number_of(value) : 0;
  });
  if (!is_object || !id || version.fields.empty()) return std::nullopt;
  version.id = std::move(*id);
  return version;
}

bool is_lower_id(std::string_view a, std::string_view b) {
  // U+E000 to U+FFFF begin with these two bytes, and follow the surrogate pairs.
  const auto rank = [](char byte) {
    return static_cast<unsigned char>(byte) + (byte == '\xEE' || byte == '\xEF' ? 16 : 0);
  };
  return std::lexicographical_compare(a.begin(), a.end(), b.begin(), b.end(),
                                      [&rank](char one, char other) { return rank(one) < rank(other); });
}

Shape::Field* Shape::find(const std::string& name) {
  const auto place = places_.find(name);
  return place == places_.end() ? nullptr : &fields_[place->second];
}

void Shape::put(Field field) {
  latest_ = std::max(latest_, field.stamp);
  const auto [place, is_new] = places_.emplace(field.name, fields_.size());
  if (is_new) fields_.emplace_back();
  fields_[place->second] = std::move(field);
}

void Shape::merge(const VersionText& version) {
  created_ = std::min(created_.value_or(version.created), version.created);
  latest_ = std::max(latest_, version.created);
  Shape own;
  for_members(version.fields, [&](std::string&& name, const JsonSlice& value) {
    own.put({std::move(name), value.text, version.created});
  });
  for (const auto& [name, stamp] : members_of(version.changed)) {
    const Field* const field = own.find(name);
    if (stamp.kind == JsonKind::number) own.put({name, field == nullptr ? "" : field->value, number_of(stamp)});
  }
  for (Field& field : own.fields_) {
    const Field* const known = find(field.name);
    if (known == nullptr || known->stamp <= field.stamp) put(std::move(field));
  }
}

bool Shape::set(std::string_view fields, Stamp now) {
  const Members given = members_of(fields);
  std::vector<std::string> unset;
  for (const Field& field : fields_) {
    if (given.count(field.name) == 0) unset.push_back(field.name);
  }
  return update(fields, unset, now);
}

bool Shape::update(std::string_view fields, const std::vector<std::string>& unset, Stamp now) {
  const Stamp stamp = std::max(now, std::floor(latest_) + 1);
  bool differs = !created_;
  if (!created_) created_ = stamp;
  const Members given = members_of(fields);
  for_members(fields, [&](std::string&& name, const JsonSlice& /*perhaps_repeated*/) {
    const JsonSlice& value = given.at(name);
    const Field* const known = find(name);
    if (known != nullptr && is_same_value(known->value, value)) return;
    put({std::move(name), value.text, stamp});
    differs = true;
  });
  for (const std::string& name : unset) {
    const Field* const known = find(name);
    if (known == nullptr || known->value.empty()) continue;
    put({name, {}, stamp});
    differs = true;
  }
  return differs;
}

std::string Shape::fields() const {
  JsonWriter json;
  json.begin_object();
  for (const Field& field : fields_) {
    if (!field.value.empty()) json.key(field.name).raw(field.value);
  }
  return json.end_object().take();
}

std::string Shape::data(std::string_view id, StepOps step) const {
  const std::int64_t created = whole(created_.value_or(0));
  const auto is_changed = [created](const Field& field) {
    return field.value.empty() || whole(field.stamp) != created;
  };
  JsonWriter json;
  json.begin_object().member("$shape", id).key("fields").raw(fields()).member("created", created);
  if (std::any_of(fields_.begin(), fields_.end(), is_changed)) {
    json.key("changed").begin_object();
    for (const Field& field : fields_) {
      if (is_changed(field)) json.member(field.name, whole(field.stamp));
    }
    json.end_object();
  }
  if (step.count > 1) json.key("step").begin_array().value(step.first).value(step.count).end_array();
  return json.end_object().take();
}

bool has_any_field(std::string_view fields, const std::vector<std::string>& names) {
  const Members members = members_of(fields);
  return std::any_of(names.begin(), names.end(), [&](const std::string& name) { return members.count(name) != 0; });
}

}  // namespace inkmesh::shapes
