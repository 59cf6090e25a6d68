#include "cli/backup/backup_source.h"

#include <chrono>
#include <stdexcept>
#include <thread>

#include "base/printable.h"
#include "base/timer_scale.h"
#include "cli/admin/listing.h"
#include "cli/admin/status_answers.h"
#include "cli/backup/manifest.h"
#include "cli/common/node_http.h"
#include "cli/common/usage_error.h"
#include "wire/mesh_codec.h"

namespace inkmesh::cli {
namespace {

/// A node answers within seconds. A balancer may have chosen one that hangs.
constexpr std::chrono::seconds kCallTimeout{15};
constexpr std::chrono::seconds kOutageMax{60};
constexpr std::chrono::milliseconds kCallPause{500};
/// Without a single answer, the address is probably wrong.
constexpr unsigned kFirstFailuresMax = 10;

class HttpCall {
 public:
  HttpCall(const std::string& url, std::string token, Console& console)
      : text_(url), url_(parse_url(url)), token_(std::move(token)), console_(console) {}

  BackupAnswer operator()(const BackupRequest& request) {
    const std::string body = wire::encode(request);
    std::optional<std::chrono::steady_clock::time_point> deadline;
    for (;;) {
      try {
        return read(post(body));
      } catch (const ListingUnavailable& error) {
        const auto now = std::chrono::steady_clock::now();
        if (deadline && now >= *deadline) throw;
        if (!deadline) console_.say(std::string(error.what()) + ". Trying again");
        deadline = deadline.value_or(now + scaled(kOutageMax));
      }
      std::this_thread::sleep_for(scaled(kCallPause));
    }
  }

 private:
  /// Counts a failure that a wrong address would explain.
  bool may_be_right() {
    return cluster_ != 0 || ++first_failures_ < kFirstFailuresMax;
  }

  HttpAnswer post(const std::string& body) {
    try {
      return http_post(url_, "/backup", "application/octet-stream", body, kCallTimeout, token_, HttpSize::large);
    } catch (const std::runtime_error& error) {
      if (!may_be_right()) throw;
      throw ListingUnavailable(error.what());
    }
  }

  BackupAnswer read(const HttpAnswer& http) {
    if (http.status != 200) {
      const std::string refusal = printable(listing_refusal(text_, http, "be backed up"));
      if (is_busy(http)) throw ListingUnavailable(refusal);
      throw std::runtime_error(refusal);
    }
    std::optional<BackupAnswer> answer = wire::decode_backup_answer(http.body);
    if (!answer) throw std::runtime_error(without_secrets(text_) + " does not answer as a node of this release does");
    if (answer->cluster == 0)
      throw ListingUnavailable(
          "the node does not know its cluster's id, which new or restored nodes get once all have met");
    if (cluster_ != 0 && answer->cluster != cluster_) {
      throw std::runtime_error(without_secrets(text_) + " leads to two clusters, " + cluster_text(cluster_) + " and " +
                               cluster_text(answer->cluster) + ". Check the load balancer's list of nodes");
    }
    cluster_ = answer->cluster;
    return std::move(*answer);
  }

  std::string text_;
  NodeUrl url_;
  std::string token_;
  Console& console_;
  std::uint64_t cluster_ = 0;
  unsigned first_failures_ = 0;
};

/// Advances the item's cursor past the strokes, and cuts off the part of a gap that it had passed before. False: they are not the item's.
bool advance_item(StrokesWanted::Item& item, Strokes& strokes) {
  for (StrokePtr& stroke : strokes) {
    const Seq after = item.after.at(stroke->origin);
    const bool fits =
        item.hole ? stroke->origin == item.hole->origin && stroke->seq <= item.hole->last && stroke->gap == nullptr
                  : first_seq(*stroke) <= after + 1;
    if (!fits || stroke->channel != item.channel || stroke->seq <= after) return false;
    if (first_seq(*stroke) <= after) stroke = rest_of_gap(*stroke, after);
    item.after.set(stroke->origin, stroke->seq);
  }
  return true;
}

}  // namespace

CallCluster call_over_http(const std::string& url, const std::string& token, Console& console) {
  return HttpCall(url, token, console);
}

FirstAnswer call_first_of(const std::vector<std::string>& urls, const std::string& token, Console& console) {
  FirstAnswer none;
  for (const std::string& url : urls) {
    try {
      ask_one_node(parse_url(url), token);  // fails sooner than a call
      CallCluster call = call_over_http(url, token, console);
      call({});
      return {url, std::move(call)};
    } catch (const UsageError&) {
      throw;
    } catch (const std::runtime_error& error) {
      none.needs_token = none.needs_token || dynamic_cast<const StatusNeedsToken*>(&error) != nullptr;
      none.failures.append("\n  ").append(error.what());
    }
  }
  return none;
}

void refuse_answer(const NodeId& node) {
  throw std::runtime_error("the answer of node " + node +
                           " does not fit the question. Check the proxies in front of the nodes");
}

bool fetch_strokes(const CallCluster& call, const NodeId& node, std::vector<StrokesWanted::Item>& items,
                   const TakeStrokes& take) {
  // Large drawings fill a page with few items, and the others would be sent again and again.
  std::size_t at_once = kEntriesMax;
  for (std::size_t next = 0; next < items.size();) {
    std::size_t end = next;
    StrokesWanted wanted;
    for (std::size_t bytes = 0; end < std::min(items.size(), next + at_once) && bytes < kBackupPageBytes; ++end) {
      bytes += cursor_bytes_max(items[end].channel, items[end].after);
      wanted.items.push_back(items[end]);
    }
    auto answer = ask_node<StrokePage>(call, node, std::move(wanted));
    if (!answer) return false;
    auto& [entries, more] = answer->page;
    if (entries.empty() || entries.size() > end - next || (more && entries.back().empty())) refuse_answer(node);
    at_once = std::min(kEntriesMax, 2 * entries.size() + 30);
    for (Strokes& strokes : entries) {
      const bool is_last = !more || &strokes != &entries.back();
      if (!advance_item(items[next], strokes)) refuse_answer(node);
      take(next, std::move(strokes), is_last);
      if (is_last) ++next;
    }
  }
  return true;
}

}  // namespace inkmesh::cli
