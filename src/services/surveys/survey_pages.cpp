#include "services/surveys/survey_pages.h"

#include <algorithm>
#include <set>
#include <string>
#include <tuple>
#include <utility>

#include "inkmesh/stroke.h"
#include "model/feed.h"

namespace inkmesh::surveys {
namespace {

FeedPosition position_of(const Cursor& cursor, const NodeId& node) {
  for (const auto& [origin, number] : cursor.seqs()) {
    if (node_of(origin) == node) return {origin.substr(node.size() + 1), number};
  }
  return {};
}

CursorLabel feed_label(std::string_view prefix) {
  // No channel has a space in its name.
  return label_of(channel_hash("changes " + std::string(prefix)));
}

/// False if the request's cursor may have passed changes that its prefix asks for. The cursor of a shorter prefix has not.
bool fits_prefix(const Request& request) {
  const std::string_view prefix = std::get<ChangesWanted>(request.question).prefix;
  bool fits = request.cursor.label() == 0 || request.cursor.empty();
  for (std::size_t size = prefix.size() + 1; !fits && size-- > 0;)
    fits = request.cursor.label() == feed_label(prefix.substr(0, size));
  return fits;
}

/// A node's answer replaces its position, so restarts do not lengthen the cursor. A silent node keeps its position.
FeedPage join_changes(const Cursor& cursor, const std::vector<NodeId>& listed,
                      const std::map<NodeId, Findings>& found) {
  FeedPage page;
  // No store can tell that the cursor is from another past if all nodes have new names, as they may after a restore.
  const auto is_named = [&cursor](const NodeId& node) { return position_of(cursor, node).number != 0; };
  page.is_reset = !cursor.empty() && std::none_of(listed.begin(), listed.end(), is_named);
  std::set<std::tuple<Channel, std::uint64_t, std::string>> seen;
  for (const NodeId& node : listed) {
    FeedPosition position = position_of(cursor, node);
    if (const auto answer = found.find(node); answer != found.end()) {
      const auto& part = std::get<ChangePage>(answer->second);
      position = part.reached;
      page.more = page.more || part.more;
      page.is_reset = page.is_reset || part.is_reset;
      // Each version stays: the reader skips the one that it has, and versions have no order.
      for (const DrawingEntry& entry : part.entries) {
        if (seen.emplace(entry.channel, entry.version, entry.deleted_id).second) page.changes.push_back(entry);
      }
    }
    page.cursor.set(make_origin(node, position.process), position.number);
  }
  return page;
}

FeedPage join_feed(const Request& request, const std::vector<NodeId>& listed, const std::map<NodeId, Findings>& found) {
  const bool fits = fits_prefix(request);
  FeedPage page = join_changes(fits ? request.cursor : Cursor(), listed, found);
  page.is_reset = page.is_reset || !fits;
  if (request.starts_now) page = {{}, std::move(page.cursor)};
  // The end of the feed is the same for all prefixes.
  const std::string prefix = request.starts_now ? std::string() : std::get<ChangesWanted>(request.question).prefix;
  if (!page.cursor.empty()) page.cursor.set_label(feed_label(prefix));
  return page;
}

const NamePage& names_in(const Findings& findings) {
  return std::get<SizePage>(findings).names;
}

/// The newest copy of each channel, with the size of its largest copy, because nodes that are no homes have only a part.
std::map<Channel, DrawingEntry> joined_entries(const std::map<NodeId, Findings>& found) {
  std::map<Channel, DrawingEntry> newest;
  for (const auto& [node, findings] : found) {
    for (const DrawingEntry& entry : names_in(findings).entries) {
      DrawingEntry& kept = newest.emplace(entry.channel, entry).first->second;
      const auto bytes = std::max(kept.bytes, entry.bytes);
      if (entry.ts > kept.ts) kept = entry;
      kept.bytes = bytes;
    }
  }
  return newest;
}

ListPage join_largest(const NamesWanted& wanted, const std::map<NodeId, Findings>& found) {
  ListPage page;
  std::set<Channel> drawings;
  // A node that has only a drawing's document lists that in its place.
  for (const auto& [channel, entry] : joined_entries(found)) {
    if (drawings.emplace(drawing_of(channel)).second) page.entries.push_back(entry);
  }
  core::keep_largest(page.entries, wanted.limit);
  return page;
}

/// Behind the lowest name that a node has reached, the channels of that node are not known yet.
ListPage join_names(const NamesWanted& wanted, const std::map<NodeId, Findings>& found) {
  ListPage page;
  for (const auto& [node, findings] : found) {
    const Channel& reached = names_in(findings).reached;
    if (!reached.empty() && (page.after.empty() || reached < page.after)) page.after = reached;
  }
  for (const auto& [channel, entry] : joined_entries(found)) {
    if (!page.after.empty() && channel > page.after) break;
    if (page.entries.size() == wanted.limit) {
      page.after = page.entries.back().channel;
      break;
    }
    page.entries.push_back(entry);
  }
  return page;
}

Page join_sizes(const SizesWanted& wanted, const std::map<NodeId, Findings>& found) {
  if (wanted.kind == SizesWanted::Kind::largest) return join_largest(wanted.names, found);
  if (wanted.kind == SizesWanted::Kind::names) return join_names(wanted.names, found);
  FileList list{wanted.names.prefix, join_names(wanted.names, found)};
  for (const auto& [node, findings] : found)
    list.drawing_bytes = std::max(list.drawing_bytes, std::get<SizePage>(findings).drawing_bytes);
  return list;
}

ConnectionList join_connections(const std::map<NodeId, Findings>& found) {
  ConnectionList list;
  for (const auto& [node, findings] : found) {
    const auto& part = std::get<ConnectionPage>(findings);
    list.total += part.total;
    for (const ConnectionEntry& entry : part.entries) {
      if (list.connections.size() < kConnectionsListedMax) list.connections.emplace_back(node, entry);
    }
  }
  return list;
}

}  // namespace

Question question_for(const Request& request, const NodeId& node, std::size_t nodes) {
  // A channel of a list comes from each of its homes, and the page ends with the node that has got least far.
  const auto share = [nodes](NamesWanted& names) {
    constexpr std::uint64_t names_of_all_nodes_max = 4 * kEntriesMax;
    names.limit = std::clamp<std::uint64_t>(names_of_all_nodes_max / nodes, 1, names.limit);
  };
  Question question = request.question;
  if (auto* const changes = std::get_if<ChangesWanted>(&question)) {
    changes->after = fits_prefix(request) ? position_of(request.cursor, node) : FeedPosition();
    if (request.starts_now) changes->after = {epoch_from_bits(0), kNumberMax};
    changes->limit = std::max<std::uint64_t>(changes->limit / nodes, 1);
  } else if (auto* const sizes = std::get_if<SizesWanted>(&question)) {
    if (sizes->kind == SizesWanted::Kind::names) share(sizes->names);
  }
  return question;
}

Page join(const Request& request, const std::vector<NodeId>& listed, const std::map<NodeId, Findings>& found) {
  if (std::holds_alternative<ChangesWanted>(request.question)) return join_feed(request, listed, found);
  if (const auto* const sizes = std::get_if<SizesWanted>(&request.question)) return join_sizes(*sizes, found);
  return join_connections(found);
}

}  // namespace inkmesh::surveys
