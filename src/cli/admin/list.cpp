// inkmesh list: prints the drawings and documents of a cluster, or its connections.
#include <stdexcept>
#include <string>
#include <string_view>
#include <vector>

#include "base/percent_encoding.h"
#include "base/printable.h"
#include "base/text.h"
#include "cli/admin/listing.h"
#include "cli/common/channel_name.h"
#include "cli/common/commands.h"
#include "cli/common/usage_error.h"

namespace inkmesh::cli {
namespace {

/// Prints all pages of /channels or /documents, each as it arrives. False: entries may be missing.
bool print_names(const ListArguments& arguments, const std::string& path, const std::string& prefix) {
  bool complete = true;
  for (std::string after;;) {
    const ListingPage page(arguments, path + "?prefix=" + percent_encoded(prefix) + "&after=" + percent_encoded(after),
                           "entries");
    std::string lines;
    for (const auto& [json, entry] : page.rows())
      lines += (arguments.json ? printable_json(json) : entry_time(entry) + "  " + entry_name(entry)) + '\n';
    print_flushed(lines);
    complete = complete && page.fields().flag("complete");
    if (!page.fields().flag("more")) return complete;
    const std::string next = page.fields().text("after");
    if (next.empty() || next == after) {
      throw std::runtime_error("the list does not advance. A cache in front of the node may ignore the query of " +
                               path);
    }
    after = next;
  }
}

int list_names(const ListArguments& arguments, Console& console) {
  const NamePrefix prefix = name_prefix(arguments.prefix, console);
  if (arguments.drawings && prefix.only_documents)
    throw UsageError("--prefix: with --drawings, expected the beginning of a channel, of A-Z a-z 0-9 _ . : -");
  const bool all_drawings =
      arguments.documents || prefix.only_documents || print_names(arguments, "/channels", prefix.text);
  const bool all_documents = arguments.drawings || print_names(arguments, "/documents", prefix.text);
  if (all_drawings && all_documents) return kOk;
  console.warn(std::string("the list may be incomplete") + kWhyIncomplete);
  return kCannotTell;
}

int list_largest(const ListArguments& arguments, Console& console) {
  const std::string prefix = name_prefix(arguments.prefix, console).text;
  const ListingPage page(
      arguments,
      "/channels?order=size&limit=" + std::to_string(arguments.largest) + "&prefix=" + percent_encoded(prefix),
      "entries");
  Table table({{"SIZE", true}, {"CHANGED"}, {"NAME"}});
  std::string lines;
  for (const auto& [json, entry] : page.rows()) {
    lines += printable_json(json) + '\n';
    table.add({size_text(entry.number("size").value_or(0)), entry_time(entry), entry_name(entry)});
  }
  print_flushed(arguments.json ? lines : table.text());
  if (page.fields().flag("complete")) return kOk;
  console.warn("the list may be incomplete, because nodes are down, or still measure their drawings");
  return kCannotTell;
}

std::string connections_target(const ListArguments& arguments) {
  std::string query = arguments.user.empty() ? "" : "&user=" + percent_encoded(arguments.user);
  if (!arguments.channel.empty()) {
    const std::string room = room_named(arguments.channel);
    query += room.empty() ? "&channel=" + channel_named(arguments.channel) : "&room=" + percent_encoded(room);
  }
  return query.empty() ? "/connections" : "/connections?" + query.substr(1);
}

/// "drawing_7, yjs/plan and 3 more".
std::string open_names(const JsonObject& connection) {
  std::vector<std::string> names;
  for (const std::string_view json : slice_array(connection.raw("open")).value_or(std::vector<std::string_view>())) {
    if (const auto entry = slice_object(json)) names.push_back(entry_name(*entry));
  }
  const std::uint64_t count = connection.number("open_count").value_or(0);
  return joined(names) + (count > names.size() ? " and " + std::to_string(count - names.size()) + " more" : "");
}

int list_connections(const ListArguments& arguments, Console& console) {
  const ListingPage page(arguments, connections_target(arguments), "connections");
  Table table({{"NODE"}, {"CLIENT"}, {"USER"}, {"OPEN"}});
  std::string lines;
  for (const auto& [json, connection] : page.rows()) {
    lines += printable_json(json) + '\n';
    table.add({printable(connection.text("node")), printable(connection.text("client")),
               printable(connection.text("user")), open_names(connection)});
  }
  print_flushed(arguments.json ? lines : table.text());
  const std::uint64_t total = page.fields().number("total").value_or(0);
  const bool is_cut = total > page.rows().size();
  if (is_cut) {
    console.warn("these are " + std::to_string(page.rows().size()) + " of " + counted(total, "connection") +
                 ". --channel and --user select fewer");
  }
  const bool complete = page.fields().flag("complete");
  if (!complete) {
    console.warn("connections may be missing, because nodes are down. `inkmesh status` shows which");
  }
  return complete && !is_cut ? kOk : kCannotTell;
}

}  // namespace

int run_list(const ListArguments& arguments) {
  Console console("list");
  if (arguments.largest != 0) return list_largest(arguments, console);
  return arguments.connections ? list_connections(arguments, console) : list_names(arguments, console);
}

}  // namespace inkmesh::cli
