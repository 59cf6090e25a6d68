#include "cli/bench/own_drawings.h"

#include <algorithm>
#include <chrono>
#include <map>
#include <set>
#include <stdexcept>
#include <thread>

#include "base/hex.h"
#include "base/json_writer.h"
#include "base/percent_encoding.h"
#include "base/random_seed.h"
#include "base/text.h"
#include "cli/admin/listing.h"
#include "cli/common/json_slice.h"
#include "config/config_values.h"
#include "generator/drawing.h"

namespace inkmesh::cli::measure {
namespace {

constexpr unsigned kRunDigits = 12;
constexpr std::size_t kDeletionsAtOnce = 200;
/// Without any deletion, the command gives up after this time.
constexpr std::chrono::seconds kDeletionPatience{30};
constexpr std::chrono::milliseconds kDeletionPause{500};

/// Asks for some of the deletions in `left`, and erases those that are confirmed. Returns the reason of a refusal, if there was one.
std::string delete_some(ClusterConnection& connection, std::set<std::string>& left) {
  std::size_t asked = 0;
  for (auto name = left.begin(); name != left.end() && asked < kDeletionsAtOnce; ++name) {
    JsonWriter request;
    connection.send(request.begin_object()
                        .member("type", "delete")
                        .member("id", ++asked)
                        .member("channel", *name)
                        .end_object()
                        .take());
  }
  std::string refusal;
  const auto deadline = std::chrono::steady_clock::now() + kDeletionPatience / 3;
  while (asked != 0 && connection.is_open() && std::chrono::steady_clock::now() < deadline) {
    const std::string message = connection.receive(kDeletionPause).value_or("");
    const auto answer = slice_object(message);
    if (!answer || !answer->number("id")) continue;
    --asked;
    if (answer->text("type") == "deleted") {
      left.erase(answer->text("channel"));
    } else {
      refusal = answer->text("message");
    }
  }
  if (asked == 0) return refusal;
  connection.close();  // another node may answer
  return "the node does not answer";
}

}  // namespace

std::string new_run_prefix() {
  return std::string(kNameStart) + hex_of(random_seed(), kRunDigits) + "-";
}

std::string run_prefix_of(const std::string& channel) {
  const std::size_t dash = kNameStart.size() + kRunDigits;
  if (!starts_with(channel, kNameStart) || channel.find_first_not_of(kHexDigits, kNameStart.size()) != dash) return {};
  const std::string prefix = channel.substr(0, dash) + "-";
  const auto thread = config::parse_whole(channel.substr(dash + 1, channel.find('-', dash + 1) - dash - 1));
  const auto number = config::parse_whole(channel.substr(channel.rfind('-') + 1));
  const bool is_of_run =
      thread && number &&
      channel == bench::drawing_name(prefix + std::to_string(*thread), static_cast<std::uint32_t>(*number));
  return is_of_run ? prefix : std::string();
}

void require_right_to_delete(const NodeUrl& url, const std::string& token, const std::string& prefix) {
  // This needs the same right, and changes nothing.
  const HttpAnswer answer =
      http_get(url, "/channels/" + bench::drawing_name(prefix + "0", 0) + "/files", kDeletionPatience, token);
  if (answer.status != 401 && answer.status != 403) return;
  throw std::runtime_error(
      refusal_of(answer, url.text(), "be measured",
                 "this token could not delete the benchmark's drawings: it needs the right admin on " +
                     std::string(kNameStart) + "*"));
}

std::vector<std::string> abandoned_drawings(const std::string& url, const std::string& token) {
  ListingArguments cluster;
  cluster.url = url;
  cluster.token = token;
  std::map<std::string, std::vector<std::string>> by_run;
  std::string after;
  for (bool more = true; more;) {
    const ListingPage page(cluster, "/channels?limit=1000&prefix=" + percent_encoded(kNameStart) + after, "entries");
    for (const ListingPage::Row& row : page.rows()) {
      const std::string channel = row.fields.text("channel");
      if (const std::string run = run_prefix_of(channel); !run.empty()) by_run[run].push_back(channel);
    }
    more = page.fields().flag("more");
    after = "&after=" + percent_encoded(page.fields().text("after"));
  }
  std::vector<std::string> abandoned;
  for (const auto& [run, names] : by_run) {
    // People keep a drawing open from its first stroke to the end of their run.
    const ListingPage people(cluster, "/connections?channel=" + percent_encoded(names.front()), "connections");
    if (people.rows().empty()) abandoned.insert(abandoned.end(), names.begin(), names.end());
  }
  return abandoned;
}

std::size_t delete_drawings(ClusterConnection& connection, const std::vector<std::string>& names, Console& console) {
  const ShowProgress show = progress_on(console);
  std::set<std::string> left(names.begin(), names.end());
  std::string failure;
  auto deadline = std::chrono::steady_clock::now() + kDeletionPatience;
  while (!left.empty() && std::chrono::steady_clock::now() < deadline) {
    show(1 - static_cast<double>(left.size()) / static_cast<double>(names.size()),
         "deleting " + counted(names.size(), "drawing"));
    const std::size_t before = left.size();
    try {
      if (!connection.is_open()) connection.connect();
      failure = delete_some(connection, left);
    } catch (const std::runtime_error& error) {
      failure = error.what();
    }
    if (left.size() < before) deadline = std::chrono::steady_clock::now() + kDeletionPatience;
    if (!failure.empty()) std::this_thread::sleep_for(kDeletionPause);
  }
  connection.close();
  console.clear();
  if (!left.empty()) {
    console.warn("could not delete " + counted(left.size(), "drawing") + " of the benchmark: " + failure +
                 ". When the cluster works again, `inkmesh bench --clean` deletes them");
  }
  return left.size();
}

}  // namespace inkmesh::cli::measure
