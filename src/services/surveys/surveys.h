// Puts a back end's question to all nodes and joins their answers, and answers the questions of other nodes. No sockets, threads,
// clock or disk: the simulator runs it as it runs the core.
//
//   begin() --+--> SurveyQuestion --> a peer's Surveys --> Lookup in its store --> SurveyAnswer --+--> Result
//             +--> Lookup in this node's store ---------------------------------------------------+
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "inkmesh/core.h"
#include "inkmesh/event.h"
#include "inkmesh/survey.h"
#include "model/backup_call.h"
#include "services/surveys/survey_pages.h"

namespace inkmesh::surveys {

/// A question to this node's store or connections, or LogsGiven or HistoryGiven for its core. The caller answers each one with Surveys::take().
struct Lookup {
  Ticket ticket = 0;
  Question question;
};

struct LookupDone {
  Ticket ticket = 0;
  std::optional<Findings> findings = {};  ///< of the question's kind. Nothing: the store has no index
  bool is_behind = false;                 ///< the findings lack strokes that are stored
};

struct Result {
  ConnId conn = 0;
  std::optional<Page> page = {};  ///< nothing: no node has answered
  /// The feed and lists: the nodes that have answered have all acknowledged strokes. Connections: all nodes have answered.
  bool complete = false;
  std::optional<BackupAnswer> backup =
      {};                 ///< in place of `page`, for a question of a backup. The caller adds `keep` and `ack`
  NodeId status_of = {};  ///< for StatusWanted: the node that was asked
  std::optional<StatusReport> status = {};  ///< in place of `page`, its answer
};

/// The caller's work.
struct Output {
  std::vector<RelayToPeer> messages;  ///< events for the core
  std::vector<Lookup> lookups;
  std::vector<Result> results;
};

/// For the core's thread.
class Surveys {
 public:
  /// A node that takes longer counts as silent.
  static constexpr MonotonicMs kWaitMs = 3000;
  /// Of this node's clients.
  static constexpr std::size_t kRunningMax = 16;
  /// For all nodes together. Further questions are refused.
  static constexpr std::size_t kLookupsMax = 128;
  /// Replaces both limits for StatusWanted, which reads no store and must also work while back ends keep a node busy.
  static constexpr std::size_t kStatusesMax = 1024;

  /// `core` must outlive the object. `seed`: random, so that an answer to an earlier process matches no request.
  Surveys(const Core& core, std::uint64_t seed) : core_(core), self_(core.hello().node), last_request_(seed) {}

  /// False while begin() would refuse that request.
  bool has_room_for(const Request& request) const;
  /// A Result for `conn` follows within kWaitMs. False: too many are running. For StatusWanted, `only` names one node.
  bool begin(ConnId conn, Request request, MonotonicMs now_ms);
  void take(const NodeId& peer, SurveyQuestion&& asked);
  /// Ignores an answer that nobody waits for.
  void take(const NodeId& node, SurveyAnswer&& answer);
  void take(LookupDone&& done);
  /// Stops waiting for nodes that are gone or late. Call it in each turn of the core.
  void advance(MonotonicMs now_ms);

  bool has_output() const {
    return !output_.messages.empty() || !output_.lookups.empty() || !output_.results.empty();
  }
  Output take_output() {
    return std::exchange(output_, {});
  }

 private:
  struct Survey {
    ConnId conn = 0;
    Request request;
    MonotonicMs deadline_ms = 0;
    std::uint64_t list_hash = 0;
    std::vector<NodeId> listed = {};  ///< with this node
    std::set<NodeId> awaited = {};
    std::map<NodeId, Findings> found = {};
    std::vector<NodeId> whole = {};  ///< their answers count for `complete`
  };
  using Running = std::map<std::uint64_t, Survey>;
  struct Asker {
    NodeId node;
    SurveyAnswer answer;  ///< so far
    bool of_status = false;
  };

  void reply(const NodeId& node, SurveyAnswer&& answer);
  void finish(Running::iterator ended);
  BackupAnswer answer_for_backup(Survey& survey) const;
  bool is_complete(const Survey& survey) const;

  const Core& core_;
  const NodeId self_;
  std::uint64_t last_request_;
  Ticket last_ticket_ = 0;
  Running running_;
  std::map<Ticket, Asker> lookups_;
  Output output_;
};

}  // namespace inkmesh::surveys
