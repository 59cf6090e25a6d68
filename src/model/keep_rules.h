// Which KeepRule applies to a channel. Nodes, backups and merges must agree on it.
#pragma once

#include <algorithm>
#include <cstdint>
#include <string_view>
#include <vector>

#include "inkmesh/access.h"
#include "inkmesh/config.h"

namespace inkmesh::core {

/// The first rule that matches; null: the defaults apply.
inline const KeepRule* keep_rule_for(const std::vector<KeepRule>& keep, std::string_view drawing) {
  const auto rule = std::find_if(keep.begin(), keep.end(),
                                 [drawing](const KeepRule& each) { return matches(each.channels, drawing); });
  return rule == keep.end() || drawing == kDeletionsChannel ? nullptr : &*rule;
}

/// Files and the deletions have none.
inline bool keeps_history(std::string_view channel) {
  return !is_file(channel) && channel != kDeletionsChannel;
}

/// For how long removed strokes of the channel can be read. A document has the rule of its drawing.
inline std::uint32_t history_days(const std::vector<KeepRule>& keep, const Channel& channel) {
  if (!keeps_history(channel)) return 0;
  const KeepRule* const rule = keep_rule_for(keep, drawing_of(channel));
  return rule == nullptr ? kHistoryDays : rule->history_days;
}
inline std::uint64_t history_minutes(const std::vector<KeepRule>& keep, const Channel& channel) {
  constexpr std::uint64_t day_minutes = 1440;
  return day_minutes * history_days(keep, channel);
}

}  // namespace inkmesh::core
