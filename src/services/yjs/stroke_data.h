// An update as the `data` of strokes, and back. A small update is one stroke, whose data is a base64 string. A large one
// has several:
//
//     {"u":"5k2m9x1q","i":0,"n":112,"b":"…"}         part 0 of the 112 parts of the update 5k2m9x1q
//
// The last part may have the name of the edit's author in "by". A small update with a name is written as part 0 of 1.
//
// One node publishes all parts in order, so they have one origin, and every reader gets them in order.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <vector>

namespace inkmesh::yjs {

/// The bytes of an update in one stroke. As base64 they stay below the 64 KiB of a stroke.
constexpr std::size_t kStrokeUpdateBytes = 45'000;

/// The data of each stroke, in order. `name`: names the update among all of the document; 1 to 64 of `A-Z a-z 0-9 _ -`.
/// An update that needs one stroke does not use it, unless it has an `author`, of up to kAuthorNameBytesMax.
std::vector<std::string> to_stroke_data(std::string_view update, std::string_view name, std::string_view author = {});

/// True for the data of a part of an update whose name begins so.
bool is_part_named(std::string_view data, std::string_view prefix);

/// Makes updates of the strokes of one document.
class UpdateCollector {
 public:
  enum class Outcome {
    update,   ///< `update` is there
    part,     ///< more parts have to come
    useless,  ///< this is no update, or a part whose earlier ones are missing. Skip the stroke, and never merge it
    full,     ///< the update alone is larger than the limit. The parts before this one are dropped
  };
  struct Result {
    Outcome outcome = Outcome::useless;
    std::string update = {};                  ///< not checked: outline_of() does that
    std::vector<std::uint64_t> strokes = {};  ///< with `update`: the numbers of its strokes, in order
    std::string author = {};                  ///< with `update`: see to_stroke_data()
  };
  /// Parts without the last one. A node that publishes may have stopped: after an hour, merges remove their strokes.
  struct Unfinished {
    std::uint64_t since_ms = 0;  ///< when the last part came
    std::vector<std::uint64_t> strokes;
  };

  /// `bytes_max`: the limit for bytes(). The update that has waited longest for a part makes room for others.
  explicit UpdateCollector(std::size_t bytes_max) : bytes_max_(bytes_max) {}

  /// Takes the data of the next stroke. `origin`: whose stroke it is. `stroke`: any number that the caller knows the
  /// stroke by.
  Result take(std::string_view data, std::string_view origin, std::uint64_t stroke, std::uint64_t now_ms);

  std::vector<Unfinished> unfinished() const;
  /// Forgets the unfinished updates for whose first stroke this is true.
  void drop_if(const std::function<bool(std::uint64_t stroke)>& is_gone);
  /// About the memory of the parts that wait for others.
  std::size_t bytes() const {
    return bytes_;
  }

 private:
  struct Parts {
    std::string bytes;
    std::uint64_t count = 0;       ///< of all parts
    std::size_t memory_bytes = 0;  ///< their share of bytes()
    std::uint64_t last_taken = 0;  ///< taken_, when its last part came
    Unfinished state;
  };

  using Waiting = std::map<std::string, Parts>;

  void drop(Waiting::iterator parts);

  std::size_t bytes_max_;
  std::size_t bytes_ = 0;
  std::uint64_t taken_ = 0;  ///< parts
  Waiting waiting_;          ///< by origin and name
};

}  // namespace inkmesh::yjs
