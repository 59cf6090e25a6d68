// The data of a shape's version, and the merge of versions ("Shapes with fields" in docs/reference/protocol.md). The Editor of the
// JavaScript library has the same rules, and tests/node/shape_cases.json holds both to them.
#pragma once

#include <cstddef>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "inkmesh/types.h"

namespace inkmesh::shapes {

/// Microseconds by an author's clock. Any writer can store any JSON number there, and browsers compare those as doubles.
using Stamp = double;

/// The views point into the stroke's data.
struct VersionText {
  std::string id;
  std::string_view fields;   ///< a JSON object
  std::string_view changed;  ///< a JSON object, or empty
  Stamp created = 0;
};

/// Nothing if the data is no version of a shape.
std::optional<VersionText> parse_version(std::string_view data);

/// Compares by UTF-16 code units, as JavaScript does. Both are UTF-8.
bool is_lower_id(std::string_view a, std::string_view b);

/// The strokes of one step, which have consecutive ops.
struct StepOps {
  Op first = 0;
  std::size_t count = 0;
};

/// The fields of one shape, with the stamp of each. It points into the texts that it is given, so they must outlive it.
class Shape {
 public:
  /// Versions must come in painting order.
  void merge(const VersionText& version);

  // The next two return false if nothing differs. The first change of a shape without versions creates it.

  /// Leaves the shape with exactly these fields. `fields`: a JSON object. `now` is raised above all stamps of the shape if necessary.
  bool set(std::string_view fields, Stamp now);
  /// Sets these fields, and then removes those in `unset`.
  bool update(std::string_view fields, const std::vector<std::string>& unset, Stamp now);

  /// A JSON object.
  std::string fields() const;
  /// The data of a version that has everything. A step of one stroke is left out.
  std::string data(std::string_view id, StepOps step) const;

 private:
  struct Field {
    std::string name;
    std::string_view value;  ///< empty: the field is removed
    Stamp stamp = 0;
  };

  /// Null if no version has that name.
  Field* find(const std::string& name);
  void put(Field field);

  std::vector<Field> fields_;                  ///< in the order of their first appearance
  std::map<std::string, std::size_t> places_;  ///< in `fields_`, by name
  std::optional<Stamp> created_;
  Stamp latest_ = 0;  ///< the highest of all stamps
};

/// True if the JSON object has a field with one of these names.
bool has_any_field(std::string_view fields, const std::vector<std::string>& names);

}  // namespace inkmesh::shapes
