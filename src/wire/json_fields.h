// Splits the JSON object of a request into its fields: a WebSocket message, or the body of an HTTP request.
#pragma once

#include <cstddef>
#include <forward_list>
#include <optional>
#include <string>
#include <string_view>

#include "base/json_scanner.h"
#include "wire/request_fields.h"

namespace inkmesh::wire {

class JsonFields {
 public:
  /// Checks the whole text, which must outlive the object. Fields with a free name are dropped.
  explicit JsonFields(std::string_view text);
  JsonFields(const JsonFields&) = delete;
  JsonFields& operator=(const JsonFields&) = delete;

  /// Why the text is no JSON object, or empty. The fields before the error can still be read.
  const std::string& syntax_error() const {
    return syntax_error_;
  }
  /// The error for the first field that is unknown or repeated, or empty.
  std::string name_error(const RequestFields& allowed) const;

  /// Absent if there is no such field.
  JsonSlice operator[](const FieldName& name) const {
    const std::size_t index = index_of(name);
    return index == count_ ? JsonSlice{} : fields_[index].value;
  }
  /// Nothing: there is no field.
  std::optional<std::string_view> first_name() const {
    return count_ == 0 ? std::nullopt : std::optional<std::string_view>(fields_[0].name);
  }
  /// Makes the field's value absent.
  void clear(const FieldName& name);

 private:
  struct Field {
    FieldName name;
    JsonSlice value;
  };

  std::size_t index_of(const FieldName& name) const {
    std::size_t index = 0;
    while (index < count_ && !name.is(fields_[index].name))
      ++index;
    return index;
  }

  /// One more than any request may have, so if these are full, name_error() finds an error among them.
  static constexpr std::size_t kFieldsMax = 2 * Names::kCountMax + 1;
  // Only the first `count_` are initialized, because a publish has few, and clearing all would slow it.
  union {
    Field fields_[kFieldsMax];
  };
  std::size_t count_ = 0;
  std::forward_list<std::string> unescaped_names_;
  std::string syntax_error_;
};

}  // namespace inkmesh::wire
