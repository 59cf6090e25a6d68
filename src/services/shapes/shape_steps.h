// Turns a request's changes into the strokes of one step, as an Editor would publish them.
#pragma once

#include <cstddef>
#include <memory>
#include <string>
#include <variant>
#include <vector>

#include "inkmesh/effect.h"
#include "inkmesh/range_set.h"
#include "services/shapes/present_shapes.h"

namespace inkmesh::shapes {

/// Of the stored shapes that a step changes. A small change of a large shape stores all its fields again.
constexpr std::size_t kStepBytesMax = std::size_t{16} << 20;

constexpr const char* kNoSuchShape = "the drawing has no such shape";

struct Change {
  enum class Kind { set, update, remove };

  Kind kind = Kind::set;
  std::string id;
  std::string fields = "{}";            ///< a JSON object
  std::vector<std::string> unset = {};  ///< with Kind::update
};

struct Step {
  struct Part {
    Op op = 0;
    std::string data;
    std::shared_ptr<const RangeSet> removes;
  };

  std::vector<Part> parts;  ///< versions, and then removals without data
  std::string fields;       ///< of the last change's shape afterwards. Empty if that is deleted
  /// Some change was in effect already, perhaps by an earlier attempt whose strokes are not acknowledged yet.
  bool repeats = false;
};

/// Why nothing is changed.
struct StepRefusal {
  ErrorCode code = ErrorCode::not_found;
  std::string reason;
  std::string id;  ///< of the shape at which it was found
};

/// Numbers the strokes and stamps of one author.
class StepPlanner {
 public:
  /// The changes apply in their order.
  std::variant<Step, StepRefusal> plan(const PresentShapes& present, const std::vector<Change>& changes, TimeUs now);

 private:
  Op last_op_ = 0;
  TimeUs last_stamp_ = 0;  ///< each change gets a later one, so new shapes keep the order of their changes
};

}  // namespace inkmesh::shapes
