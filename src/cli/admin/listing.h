// What `inkmesh list` and `inkmesh changes` share: the requests for pages, the prefix, and the names and times of entries.
#pragma once

#include <stdexcept>
#include <string>
#include <string_view>
#include <vector>

#include "cli/common/commands.h"
#include "cli/common/json_slice.h"
#include "cli/common/node_http.h"
#include "cli/common/terminal.h"

namespace inkmesh::cli {

/// The end of a warning about a page without `complete`.
inline constexpr const char* kWhyIncomplete =
    ", because nodes are down, resyncing, or changing their node list. `inkmesh status` shows which";

/// The node does not answer, or stays busy. A later request may succeed.
class ListingUnavailable : public std::runtime_error {
 public:
  using std::runtime_error::runtime_error;
};

/// True if the same request may succeed later. A load balancer answers 502 or 504 for a node that is down.
inline bool is_busy(const HttpAnswer& answer) {
  return answer.status == 429 || (answer.status >= 502 && answer.status <= 504);
}

/// Why a node refuses a request for names, and what to do. `action`: such as "be backed up".
std::string listing_refusal(const std::string& url, const HttpAnswer& answer, const std::string& action);

/// One answer of /channels, /documents, /connections or /changes.
class ListingPage {
 public:
  /// `rows`: the member with the array. Asks a busy node again for 30 s. Throws ListingUnavailable, UsageError for a query that the
  /// node refuses, or std::runtime_error that says what to do.
  ListingPage(const ListingArguments& arguments, const std::string& target, std::string_view rows);
  ListingPage(const ListingPage&) = delete;
  ListingPage& operator=(const ListingPage&) = delete;

  struct Row {
    std::string_view json;
    JsonObject fields;
  };

  const JsonObject& fields() const {
    return fields_;
  }
  const std::vector<Row>& rows() const {
    return rows_;
  }

 private:
  const std::string body_;  ///< the other members refer to it
  JsonObject fields_;
  std::vector<Row> rows_;
};

/// What --prefix selects.
struct NamePrefix {
  std::string text;             ///< for the node
  bool only_documents = false;  ///< it began with yjs/, or no channel can begin with it
};

/// Warns about a prefix that excludes all drawings, probably by mistake. Throws UsageError.
NamePrefix name_prefix(const std::string& given, Console& console);

bool is_document_entry(const JsonObject& entry);

/// As other commands take it, and printable: `drawing_7`, `yjs/team 7/plan`.
std::string entry_name(const JsonObject& entry);

/// Of the newest stroke, in UTC: `2026-12-31T18:30:00Z`.
std::string entry_time(const JsonObject& entry);

/// Writes to standard output and flushes it. See refuse_output().
void print_flushed(const std::string& text);

}  // namespace inkmesh::cli
