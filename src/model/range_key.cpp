#include "inkmesh/range_key.h"

#include <algorithm>
#include <charconv>
#include <system_error>
#include <utility>

#include "base/reserved_names.h"
#include "model/resolved_ops.h"

namespace inkmesh {
namespace {

constexpr std::string_view kExpungedSuffix = "~expunged";
constexpr std::string_view kOutdatedSuffix = "~outdated";
constexpr std::string_view kUnprovenSuffix = "~unproven";
constexpr std::string_view kFinishedSuffix = "~finished";
constexpr std::string_view kOriginalSuffix = "~original";
constexpr std::string_view kShapesContinue = "shapes~continue";

std::string_view suffix_of(RangeKey::Mark mark) {
  return mark == RangeKey::Mark::expunged ? kExpungedSuffix : kOutdatedSuffix;
}

bool can_be_epoch(std::string_view text) {
  const auto is_allowed = [](char c) {
    return (c >= '0' && c <= '9') || (c >= 'a' && c <= 'z' && c != 'i' && c != 'l' && c != 'o' && c != 'u');
  };
  return text.size() == kEpochBytes && std::all_of(text.begin(), text.end(), is_allowed);
}

}  // namespace

RangeKey::RangeKey(std::string text) : std::string(std::move(text)) {
  const std::string_view all = *this;
  const std::string_view name = node_of(all);
  const std::string_view suffix = all.substr(name.size());
  if (suffix == kExpungedSuffix || suffix == kOutdatedSuffix) {
    kind_ = Kind::permanent;
    mark_ = suffix == kExpungedSuffix ? Mark::expunged : Mark::outdated;
    epoch_bytes_ = static_cast<std::uint16_t>(name.size());
  } else if (suffix == kUnprovenSuffix) {
    parse_unproven(name);
  } else if (suffix == kReplacementMark) {
    kind_ = Kind::replaced;
  } else if (suffix == kFinishedSuffix) {
    kind_ = Kind::finished;
  } else if (suffix == kOriginalSuffix) {
    kind_ = Kind::original;
    has_number_ = parse_number(name);
  } else if (all != kShapesContinue && suffix != core::kResolvedSuffix) {
    kind_ = Kind::origin;
    epoch_bytes_ = static_cast<std::uint16_t>(epoch_of(all).size());
    epoch_at_ = static_cast<std::uint16_t>(all.size() - epoch_bytes_);
  }
  lists_strokes_ = can_be_epoch(epoch());
}

/// `name`: EPOCH-TS, and the first letter of a mark. Any other leaves Kind::other.
void RangeKey::parse_unproven(std::string_view name) {
  if (name.size() <= kEpochBytes + 1 || name[kEpochBytes] != '-' || !can_be_epoch(name.substr(0, kEpochBytes))) return;
  name.remove_prefix(kEpochBytes + 1);
  const Mark given = name.back() == 'e' ? Mark::expunged : name.back() == 'o' ? Mark::outdated : Mark::none;
  if (given != Mark::none) name.remove_suffix(1);
  if (!parse_number(name)) return;
  kind_ = Kind::unproven;
  mark_ = given;
  epoch_bytes_ = kEpochBytes;
}

bool RangeKey::parse_number(std::string_view digits) {
  const auto [stop, error] = std::from_chars(digits.data(), digits.data() + digits.size(), number_);
  return error == std::errc() && stop == digits.data() + digits.size();
}

RangeKey RangeKey::permanent(std::string_view origin, Mark mark) {
  return std::string(epoch_of(origin)).append(suffix_of(mark));
}

RangeKey RangeKey::unproven(std::string_view epoch, Mark mark, TimeUs latest) {
  std::string text = std::string(epoch) + '-' + std::to_string(latest);
  if (mark != Mark::none) text += suffix_of(mark)[1];
  return text.append(kUnprovenSuffix);
}

RangeKey RangeKey::finished(std::string_view name) {
  return std::string(name).append(kFinishedSuffix);
}

RangeKey RangeKey::original(std::uint64_t hash) {
  return std::to_string(hash).append(kOriginalSuffix);
}

RangeKey RangeKey::shapes_continue() {
  return kShapesContinue;
}

}  // namespace inkmesh
