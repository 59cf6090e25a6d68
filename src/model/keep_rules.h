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

/// For how long removed strokes of the channel can be read. Documents, files and the deletions have no history.
inline std::uint64_t history_minutes(const std::vector<KeepRule>& keep, const Channel& channel) {
  constexpr std::uint64_t day_minutes = 1440;
  if (drawing_of(channel) != channel || channel == kDeletionsChannel) return 0;
  const KeepRule* const rule = keep_rule_for(keep, channel);
  return day_minutes * (rule == nullptr ? kHistoryDays : rule->history_days);
}

}  // namespace inkmesh::core
