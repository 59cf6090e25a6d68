// The settings of a node's documents.
#pragma once

#include <algorithm>
#include <cstddef>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "inkmesh/access.h"
#include "inkmesh/config.h"
#include "inkmesh/cursor.h"
#include "inkmesh/types.h"

namespace inkmesh::node {

/// From the cluster file. They may change while documents are open.
struct DocumentSettings {
  LimitSettings limits;
  std::vector<DocumentRule> rules = {};
  /// A user's id as other clients may see it.
  std::string (*shown_user)(const std::string&) = [](const std::string& user) { return user; };
};

/// The first rule that matches, or the defaults.
inline DocumentRule rule_of_room(const std::vector<DocumentRule>& rules, std::string_view room) {
  const auto rule =
      std::find_if(rules.begin(), rules.end(), [room](const DocumentRule& one) { return matches(one.rooms, room); });
  return rule == rules.end() ? DocumentRule() : *rule;
}

/// Several nodes take edits and merge at the same time, so a document can get larger than its limit. Up to this size it is opened. A
/// limit that has been lowered locks nobody out.
inline std::size_t opened_bytes_max(const LimitSettings& limits) {
  return 2 *
         (std::size_t{std::max(limits.document_bytes, LimitSettings().document_bytes)} + limits.document_message_bytes);
}

/// Core::visible().
using VisibleStrokes = std::function<Cursor(const Channel&)>;

/// The sizes from which documents are worked on differently. Tests choose smaller ones.
struct DocumentSizes {
  std::size_t merge_edits = 500;  ///< that came since the last merge: then nodes merge
  /// More of updates take some milliseconds, and are a DocumentJob.
  std::size_t read_here_bytes = std::size_t{1} << 20U;
  std::size_t many_deletions = 100;  ///< ranges: then a person who returns gets only those that it does not know
  /// A longer document is sent in pieces, because clients give up a connection on which no message has ended for 30 s.
  std::size_t piece_bytes = std::size_t{512} << 10U;
  /// A document stays open for this long after its last person has left, so that a page that is reloaded finds it.
  MonotonicMs linger_ms = 10'000;
};

}  // namespace inkmesh::node
