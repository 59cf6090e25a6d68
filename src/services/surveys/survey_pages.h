// A back end's request to the cluster, the question to each node that follows from it, and the page that joins their answers.
#pragma once

#include <cstdint>
#include <map>
#include <utility>
#include <variant>
#include <vector>

#include "inkmesh/cursor.h"
#include "inkmesh/survey.h"
#include "inkmesh/types.h"

namespace inkmesh::surveys {

struct Request {
  /// For ChangesWanted, `after` comes from `cursor`, and the nodes share `limit`.
  Question question;
  /// Of the feed. For each node it has one FeedPosition, in the form of an origin and a number.
  Cursor cursor = {};
  std::vector<NodeId> only = {};  ///< the nodes that are asked; empty: all
  bool starts_now = false;        ///< in place of `cursor`: the page has no changes, and the cursor of the feed's end
};

struct FeedPage {
  std::vector<DrawingEntry> changes;
  Cursor cursor;
  bool more = false;
  bool is_reset = false;  ///< a node has started again at the beginning of its feed, or all have for another prefix
};

struct ListPage {
  std::vector<DrawingEntry> entries;  ///< by channel, each once
  Channel after;                      ///< of the next request. Empty: there are no more
};

struct ConnectionList {
  std::vector<std::pair<NodeId, ConnectionEntry>> connections;  ///< up to kConnectionsListedMax
  std::uint64_t total = 0;
};

struct FileList {
  Channel drawing;
  ListPage files;
  std::uint64_t drawing_bytes = 0;
  std::uint64_t size_limit = 0;  ///< in bytes; 0: none. The caller sets it
};

/// A status and the findings for a backup are not joined.
using Page = std::variant<FeedPage, ListPage, ConnectionList, FileList>;

/// For one of so many nodes.
Question question_for(const Request& request, const NodeId& node, std::size_t nodes);

/// `listed`: all nodes of the cluster. `found`: by those that have answered, of the request's kind.
Page join(const Request& request, const std::vector<NodeId>& listed, const std::map<NodeId, Findings>& found);

}  // namespace inkmesh::surveys
