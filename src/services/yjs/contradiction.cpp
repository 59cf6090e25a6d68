#include "services/yjs/contradiction.h"

#include <algorithm>
#include <string_view>
#include <utility>

#include "services/yjs/lib0.h"
#include "services/yjs/merged_structs.h"
#include "services/yjs/value_hash.h"

namespace inkmesh::yjs {
namespace {

/// The letters of a struct, one unit of UTF-16 at a time.
class Units {
 public:
  /// Yjs writes this in place of each half of an emoji that it has cut.
  static constexpr std::string_view kHalf = "\xEF\xBF\xBD";

  explicit Units(const Struct& part) : rest_(part.bytes), is_in_half_(part.begins_with_half) {}

  /// The bytes of its character, or kHalf if the struct has only a half of it.
  std::string_view next() {
    if (std::exchange(is_in_half_, false)) return kHalf;
    if (!emoji_.empty()) return std::exchange(emoji_, {});
    if (rest_.empty()) return kHalf;
    const auto lead = static_cast<unsigned char>(rest_.front());
    const std::string_view letter = rest_.substr(0, lead < 0x80 ? 1 : lead < 0xE0 ? 2 : lead < 0xF0 ? 3 : 4);
    rest_.remove_prefix(letter.size());
    if (letter.size() == 4) emoji_ = letter;
    return letter;
  }

 private:
  std::string_view rest_;
  std::string_view emoji_;  ///< whose second unit is next
  bool is_in_half_;
};

bool have_same_letters(const Struct& a, const Struct& b) {
  Units of_a(a);
  Units of_b(b);
  for (Clock left = a.length; left > 0; --left) {
    const std::string_view one = of_a.next();
    const std::string_view other = of_b.next();
    const bool is_cut = (one == Units::kHalf && other.size() == 4) || (other == Units::kHalf && one.size() == 4);
    if (one != other && !is_cut) return false;
  }
  return true;
}

bool have_same_content(const Struct& a, const Struct& b) {
  if (a.content != b.content) return false;
  if (a.bytes == b.bytes) return true;
  Lib0Reader of_a(a.bytes);
  Lib0Reader of_b(b.bytes);
  switch (a.content) {
    case Content::string:
      return have_same_letters(a, b);
    case Content::document:  // clients add options
      return of_a.bytes() == of_b.bytes();
    case Content::format:
      return of_a.bytes() == of_b.bytes() && hash_of_json(of_a.bytes()) == hash_of_json(of_b.bytes());
    case Content::embed:
    case Content::json:
      while (!of_a.at_end()) {
        if (hash_of_json(of_a.bytes()) != hash_of_json(of_b.bytes())) return false;
      }
      return true;
    case Content::any:
      while (!of_a.at_end()) {
        if (hash_of_any(of_a) != hash_of_any(of_b)) return false;
      }
      return true;
    default:
      return false;
  }
}

bool have_same_place(const Struct& a, const Struct& b) {
  return a.has_left == b.has_left && a.has_right == b.has_right && (!a.has_left || a.left == b.left) &&
         (!a.has_right || a.right == b.right) && (a.has_left || a.has_right || a.parent == b.parent);
}

/// Both have the same clocks.
bool agree(const Struct& a, const Struct& b) {
  if (a.content == Content::collected || b.content == Content::collected) return true;
  return have_same_place(a, b) && (!a.has_content() || !b.has_content() || have_same_content(a, b));
}

/// Takes the first `length` clocks off `part`, or all of it and then the next struct. False: there is none.
bool take_clocks(MergedStructs& structs, Struct& part, Clock length, Struct& taken) {
  taken = part;
  if (length >= part.length) return structs.next(part);
  part = cut(taken, length);
  return true;
}

}  // namespace

std::optional<Id> find_contradiction(const std::vector<SharedBytes>& updates,
                                     const std::vector<SharedBytes>& document) {
  MergedStructs sent(updates, true);
  MergedStructs stored(document, true);
  Struct a;
  Struct b;
  Struct of_a;
  Struct of_b;
  for (bool has_more = sent.next(a) && stored.next(b); has_more;) {
    const auto clocks_before = [](const Struct& first, const Struct& second) {
      return first.id.client == second.id.client ? second.id.clock - first.id.clock : first.length;
    };
    if (a.id < b.id) {
      has_more = take_clocks(sent, a, clocks_before(a, b), of_a);
    } else if (b.id < a.id) {
      has_more = take_clocks(stored, b, clocks_before(b, a), of_b);
    } else {
      const Clock length = std::min(a.length, b.length);
      has_more = take_clocks(sent, a, length, of_a);
      has_more = take_clocks(stored, b, length, of_b) && has_more;
      if (!agree(of_a, of_b)) return of_a.id;
    }
  }
  return std::nullopt;
}

}  // namespace inkmesh::yjs
