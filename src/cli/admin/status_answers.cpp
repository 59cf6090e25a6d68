#include "cli/admin/status_answers.h"

#include <algorithm>
#include <atomic>
#include <chrono>
#include <functional>
#include <future>
#include <map>
#include <set>
#include <utility>

#include "base/cluster_config.h"
#include "base/percent_encoding.h"
#include "base/text.h"
#include "config/config_values.h"
#include "inkmesh/problem_codes.h"

namespace inkmesh::cli {
namespace {

/// A node that passes a question on waits 3 s for the answer.
constexpr std::chrono::seconds kGivenUrlTimeout{5};
constexpr std::chrono::seconds kAdvertisedTimeout{3};
constexpr std::size_t kParallelQuestions = 32;
/// The limit of a cluster file.
constexpr std::size_t kListedNodesMax = 1'000;
/// A balancer that chooses at random misses a node in so many tries for each node with a probability of 0.03 %.
constexpr std::size_t kTriesForEachNode = 8;
constexpr std::chrono::seconds kTriesWithin{5};
/// A firewall usually lets only the load balancer reach a node from another machine.
constexpr const char* kAskOnItsServer =
    "run inkmesh status URL --one on its own server, with its admin address or the client address at which it listens "
    "as URL";

/// Without the right admin, a node answers only with the list of nodes.
bool is_whole(const NodeStatus& status) {
  return !status.raw("ready").empty();
}

/// `kind`: "problem" or "note".
std::vector<ReportedProblem> reported_in(const NodeStatus& status, const std::string& kind) {
  std::vector<std::string> texts = status.texts(kind + "s");
  std::vector<std::string> codes = status.texts(kind + "_codes");
  std::vector<std::string> peers = status.texts(kind + "_peers");
  codes.resize(texts.size());
  peers.resize(texts.size());
  std::vector<ReportedProblem> all;
  all.reserve(texts.size());
  for (std::size_t i = 0; i < texts.size(); ++i)
    all.push_back({problem_named(codes[i]), std::move(texts[i]), std::move(peers[i])});
  return all;
}

struct StatusResponse {
  HttpAnswer answer;
  std::optional<NodeStatus> status;  ///< nothing: the answer is an error, or not from a node
  std::set<std::string> refusing;    ///< the nodes that have answered without their whole status
};

/// Repeats a request that a node refuses, because a load balancer may pass the next one to a node that has the token's key. Throws
/// std::runtime_error if nothing answers.
StatusResponse get_status(const NodeUrl& url, const std::string& target, std::chrono::seconds timeout,
                          const std::string& token) {
  const auto deadline = std::chrono::steady_clock::now() + kTriesWithin;
  StatusResponse response;
  for (std::size_t tries = 1;; ++tries) {
    response.answer = http_get(url, target, timeout, token);
    response.status = NodeStatus::parse(response.answer.body);
    if (response.answer.status != 200 || (response.status && response.status->id().empty())) response.status.reset();
    if (!response.status || is_whole(*response.status)) return response;
    response.refusing.insert(response.status->id());
    const std::size_t nodes = response.status->objects("nodes").size();
    const bool have_all_refused = response.refusing.size() >= nodes;
    if (have_all_refused || tries >= kTriesForEachNode * nodes || std::chrono::steady_clock::now() >= deadline)
      return response;
  }
}

/// The result of one request. `status` may be that of any node, and that of another node need not be whole.
NodeAnswer request_status(const NodeUrl& url, const std::string& target, std::chrono::seconds timeout,
                          const std::string& token, const std::string& wanted) {
  NodeAnswer result;
  const auto failed = [&result](const char* failure, std::string reason) {
    result.failure = failure;
    result.reason = std::move(reason);
    return result;
  };
  try {
    auto [answer, status, refusing] = get_status(url, target, timeout, token);
    if (!status) {
      const std::string message = answer.message();
      return failed("no status", url.text() + " answers with HTTP status " + std::to_string(answer.status) +
                                     (message.empty() ? "" : " (" + message + ")"));
    }
    if (refusing.count(wanted) != 0 && !(is_whole(*status) && status->id() == wanted))
      return failed("needs a token",
                    "the status needs a token with the right admin on *. See docs/operating/access.md");
    result.status = std::move(status);
    return result;
  } catch (const CertificateOutOfDate& error) {
    result.problem = CertificateOutOfDate::explain(wanted, error.has_expired);
    return failed("not asked", "its certificate is not valid now");
  } catch (const std::runtime_error& error) {
    return failed("no answer", error.what());
  }
}

/// The answers so far. Behind a balancer any node may answer a request, so a status counts for the node that it names.
class AnswerCollector {
 public:
  AnswerCollector(const NodeUrl& url, const std::string& token, const ClusterConfig* cluster)
      : url_(url), token_(token), cluster_(cluster) {}

  std::vector<NodeAnswer> collect(const NodeStatus& first) {
    add_listed(first);
    add_node(first.id(), format_address(url_.address));
    take(first);
    // The answers may list more nodes.
    for (std::size_t asked = 0; asked < nodes_.size();) {
      std::vector<std::size_t> places;
      for (; asked < nodes_.size(); ++asked)
        places.push_back(asked);
      ask_through_given_url(places);
      if (cluster_ != nullptr) ask_at_own_addresses(places);
      ask_at_advertised_addresses(places);
    }
    return std::move(nodes_);
  }

 private:
  using Places = std::vector<std::size_t>;  ///< in `nodes_`

  void add_node(const std::string& id, const std::string& address) {
    if (!places_.emplace(id, nodes_.size()).second) return;
    NodeAnswer& node = nodes_.emplace_back();
    node.id = id;
    node.address = address;
  }

  void add_listed(const NodeStatus& status) {
    for (const JsonObject& node : status.objects("nodes")) {
      // One more than any list has: the verdict then says that the lists differ.
      if (nodes_.size() <= kListedNodesMax) add_node(node.text("id"), node.text("client"));
    }
  }

  void take(const NodeStatus& status) {
    const auto place = places_.find(status.id());
    if (place == places_.end() || nodes_[place->second].status) return;
    NodeAnswer& node = nodes_[place->second];
    node = {node.id, node.address, status, {}, {}, {}};
    add_listed(status);
  }

  /// Asks in parallel for the nodes of `places` that have no status yet, and notes failures. Returns the nodes in whose place
  /// another node has answered.
  Places ask(Places places, const std::function<NodeAnswer(const NodeAnswer&)>& request) {
    const auto has_status = [this](std::size_t place) { return nodes_[place].status.has_value(); };
    places.erase(std::remove_if(places.begin(), places.end(), has_status), places.end());
    std::vector<NodeAnswer> results(places.size());
    std::atomic<std::size_t> next = 0;
    const auto work = [&] {
      for (std::size_t i = next++; i < places.size(); i = next++)
        results[i] = request(nodes_[places[i]]);
    };
    std::vector<std::future<void>> workers;
    while (workers.size() < std::min(kParallelQuestions, places.size()))
      workers.push_back(std::async(std::launch::async, work));
    for (std::future<void>& worker : workers)
      worker.get();

    Places missed;
    for (std::size_t i = 0; i < places.size(); ++i) {
      NodeAnswer& result = results[i];
      if (result.status && is_whole(*result.status)) take(*result.status);
      if (has_status(places[i])) continue;
      NodeAnswer& node = nodes_[places[i]];
      if (result.status) {
        missed.push_back(places[i]);
        result.failure = "no answer";
        result.reason = "only other nodes answer at " + node.address + ". If the node runs, " + kAskOnItsServer;
      }
      node = {node.id, node.address, std::nullopt, result.failure, result.reason, result.problem};
    }
    return missed;
  }

  void ask_through_given_url(const Places& places) {
    ask(places, [this](const NodeAnswer& node) {
      return request_status(url_, "/status?node=" + percent_encoded(node.id), kGivenUrlTimeout, token_, node.id);
    });
  }

  void ask_at_own_addresses(Places places) {
    const auto has_no_url = [this](std::size_t place) {
      const NodeSettings* const listed = find_node(cluster_->nodes, nodes_[place].id);
      return listed == nullptr || listed->client_url.empty();
    };
    places.erase(std::remove_if(places.begin(), places.end(), has_no_url), places.end());
    ask(std::move(places), [this](const NodeAnswer& node) {
      const NodeSettings& listed = node_settings(*cluster_, node.id);
      if (const auto admin = config::direct_admin_address(listed))
        return request_status(NodeUrl(*admin), "/status", kAdvertisedTimeout, {}, node.id);
      const NodeUrl own(config::direct_client_address(listed), cluster_->tls.has_value());
      return request_status(own, "/status", kAdvertisedTimeout, token_, node.id);
    });
  }

  void ask_at_advertised_addresses(Places places) {
    const auto request = [this](const NodeAnswer& node) {
      const auto url = advertised_url(node.address, url_);
      if (!url) return NodeAnswer{{}, {}, std::nullopt, "not asked", node.address + " is not an address", {}};
      return request_status(*url, "/status", kAdvertisedTimeout, token_, node.id);
    };
    places = ask(std::move(places), request);
    const auto deadline = std::chrono::steady_clock::now() + kTriesWithin;
    for (std::size_t tries = 1; tries < kTriesForEachNode * nodes_.size(); ++tries) {
      if (places.empty() || std::chrono::steady_clock::now() >= deadline) return;
      places = ask(std::move(places), request);
    }
  }

  const NodeUrl& url_;
  const std::string& token_;
  const ClusterConfig* const cluster_;
  std::vector<NodeAnswer> nodes_;
  std::map<std::string, std::size_t> places_;  ///< by id
};

}  // namespace

NodeStatus::NodeStatus(std::shared_ptr<const std::string> json, JsonObject members)
    : JsonObject(std::move(members)), json_(std::move(json)) {}

std::optional<NodeStatus> NodeStatus::parse(std::string json) {
  auto kept = std::make_shared<const std::string>(std::move(json));
  auto members = slice_object(*kept);
  if (!members) return std::nullopt;
  return NodeStatus(std::move(kept), std::move(*members));
}

JsonObject NodeStatus::object(std::string_view name) const {
  return slice_object(raw(name)).value_or(JsonObject({}));
}

std::vector<JsonObject> NodeStatus::objects(std::string_view name) const {
  std::vector<JsonObject> all;
  for (const std::string_view element : slice_array(raw(name)).value_or(std::vector<std::string_view>{})) {
    if (auto members = slice_object(element)) all.push_back(std::move(*members));
  }
  return all;
}

std::vector<ReportedProblem> NodeStatus::problems() const {
  return reported_in(*this, "problem");
}

std::vector<ReportedProblem> NodeStatus::notes() const {
  return reported_in(*this, "note");
}

bool NodeStatus::has_left() const {
  if (object("list_change").text("stage") != "left") return false;
  const std::vector<JsonObject> listed = objects("nodes");
  return std::none_of(listed.begin(), listed.end(), [this](const JsonObject& node) { return node.text("id") == id(); });
}

NodeStatus ask_one_node(const NodeUrl& url, const std::string& token) {
  auto [answer, status, refusing] = get_status(url, "/status", kGivenUrlTimeout, token);
  if (!status) {
    const std::string found = "/status answers with HTTP status " + std::to_string(answer.status);
    if (answer.status < 500) throw std::runtime_error(url.text() + ": this is not an inkmesh node (" + found + ")");
    const std::string message = answer.message();
    throw std::runtime_error(url.text() + ": " + found +
                             (message.empty() ? ". If this is a load balancer, it reaches no node that accepts "
                                                "clients. To ask a node, " +
                                                    std::string(kAskOnItsServer)
                                              : " (" + message + ")"));
  }
  if (!is_whole(*status)) {
    std::string advice =
        "Sign one with inkmesh token --key SECRET_FILE --channel '*=admin', and pass it as --token or in "
        "INKMESH_TOKEN. ";
    if (!token.empty()) {
      const std::string ids = joined({refusing.begin(), refusing.end()});
      advice = "The given token has expired, is invalid or lacks that right at " + ids +
               ": inkmesh token --check TOKEN --config FILE tells which. ";
      if (refusing.size() < status->objects("nodes").size()) {
        advice += "If other nodes accept it, the token keys or auth settings of " + ids +
                  " differ from theirs: inkmesh status shows how, at another node or at an admin address. ";
      }
    }
    throw StatusNeedsToken(url.text() +
                           " shows its status only with a token that has the right admin on *, and at the "
                           "node's admin address. " +
                           advice + "See docs/operating/access.md");
  }
  return std::move(*status);
}

std::vector<NodeAnswer> ask_all_nodes(const NodeUrl& url, const std::string& token, const NodeStatus& first,
                                      const ClusterConfig* cluster) {
  return AnswerCollector(url, token, cluster).collect(first);
}

}  // namespace inkmesh::cli
