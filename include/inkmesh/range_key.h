// A key of a RangeSet. In the `removes` of a stroke, most keys are origins. The others are marks, which have the form of an origin, so nodes
// of all releases store them and pass them on. But no epoch has the letters i, l, o and u (see epoch_from_bits()).
//
//   EPOCH~expunged      a person removes these strokes permanently, also from the history, whether they were removed before or not.
//                       EPOCH is that of their origin
//   EPOCH~outdated      a node does the same: `keep` says so, or the strokes are duplicates of a removed one
//   EPOCH-TS~unproven   with HASH~original: see model/unproven_removals.h
//   NAME~finished       with shapes~continue: see model/shapes.h. NAME~resolved: see model/resolved_ops.h
//   NAME~replaced       for clients: see is_replacement_mark()
//
// The text is parsed once, when a message or record becomes a set. Copies of the key keep the result.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "inkmesh/types.h"

namespace inkmesh {

/// As a string, it is the key's text on the wire and on disk.
class RangeKey : public std::string {
 public:
  enum class Kind : std::uint8_t { origin, permanent, unproven, replaced, finished, original, other };
  /// Who removes the strokes permanently.
  enum class Mark : std::uint8_t { none, expunged, outdated };

  RangeKey(std::string text);
  RangeKey(std::string_view text) : RangeKey(std::string(text)) {}
  RangeKey(const char* text) : RangeKey(std::string(text)) {}

  /// `mark`: not Mark::none. `origin`: or its epoch.
  static RangeKey permanent(std::string_view origin, Mark mark);
  static RangeKey unproven(std::string_view epoch, Mark mark, TimeUs latest);
  static RangeKey finished(std::string_view name);
  static RangeKey original(std::uint64_t hash);
  static RangeKey shapes_continue();

  Kind kind() const {
    return kind_;
  }
  /// Mark::none, except with Kind::permanent and Kind::unproven.
  Mark mark() const {
    return mark_;
  }
  /// Of the process whose strokes it lists. Empty for the kinds that list none.
  std::string_view epoch() const {
    return std::string_view(*this).substr(epoch_at_, epoch_bytes_);
  }
  /// False if no process can have that epoch.
  bool lists_strokes() const {
    return lists_strokes_;
  }
  /// Of Kind::unproven: strokes with a later time are not removed.
  std::optional<TimeUs> latest() const {
    return kind_ == Kind::unproven ? std::optional(number_) : std::nullopt;
  }
  /// Of Kind::original.
  std::optional<std::uint64_t> hash() const {
    return kind_ == Kind::original && has_number_ ? std::optional(number_) : std::nullopt;
  }

 private:
  void parse_unproven(std::string_view name);
  bool parse_number(std::string_view digits);

  std::uint64_t number_ = 0;
  std::uint16_t epoch_at_ = 0;
  std::uint16_t epoch_bytes_ = 0;
  Kind kind_ = Kind::other;
  Mark mark_ = Mark::none;
  bool lists_strokes_ = false;
  bool has_number_ = false;
};

/// The part of an origin behind `~`.
inline std::string_view epoch_of(std::string_view origin) {
  return origin.substr(origin.rfind('~') + 1);
}

}  // namespace inkmesh
