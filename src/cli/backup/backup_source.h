// The cluster as a backup sees it: one node's store at a time, through whichever node takes the request.
#pragma once

#include <functional>
#include <optional>
#include <stdexcept>
#include <string>
#include <utility>
#include <vector>

#include "cli/common/terminal.h"
#include "model/backup_call.h"

namespace inkmesh::cli {

/// Throws std::runtime_error if the cluster gives no answer.
using CallCluster = std::function<BackupAnswer(const BackupRequest&)>;

/// Sends POST /backup. Once the cluster has answered, failed requests are repeated for a minute. All answers are of one cluster.
/// `console` must outlive the function.
CallCluster call_over_http(const std::string& url, const std::string& token, Console& console);

struct FirstAnswer {
  std::string url = {};
  CallCluster call = {};      ///< empty: no address has answered
  std::string failures = {};  ///< a line for each address that was tried in vain
  bool needs_token = false;   ///< one of them has refused the token
};
/// call_over_http() for the first of the addresses that answers such a call. Throws only UsageError.
FirstAnswer call_first_of(const std::vector<std::string>& urls, const std::string& token, Console& console);

/// Throws the std::runtime_error for an answer that does not fit its question.
[[noreturn]] void refuse_answer(const NodeId& node);

template <typename Page>
struct NodePage {
  Page page;
  bool is_whole = false;  ///< see SurveyAnswer::Quality
};

/// Nothing: the node is down or late, or lacks the capability for the question.
template <typename Page>
std::optional<NodePage<Page>> ask_node(const CallCluster& call, const NodeId& node, Question question) {
  BackupAnswer answer = call({{node}, std::move(question)});
  for (const auto& [id, quality] : answer.nodes) {
    if (id != node || quality == SurveyAnswer::Quality::none) continue;
    if (!std::holds_alternative<Page>(answer.findings)) refuse_answer(node);
    return NodePage<Page>{std::move(std::get<Page>(answer.findings)), quality == SurveyAnswer::Quality::whole};
  }
  return std::nullopt;
}

/// Gets the next strokes of `items[item]`, whose cursor already includes them. `is_last`: the node has no more of them.
using TakeStrokes = std::function<void(std::size_t item, Strokes&& strokes, bool is_last)>;

/// Reads the items from a node, page by page. Each stroke is of its item and past its cursor, and except in a hole it follows the cursor
/// directly. False: the node has stopped answering.
bool fetch_strokes(const CallCluster& call, const NodeId& node, std::vector<StrokesWanted::Item>& items,
                   const TakeStrokes& take);

}  // namespace inkmesh::cli
