#include "services/surveys/surveys.h"

#include <algorithm>
#include <iterator>

namespace inkmesh::surveys {

namespace {

using Quality = SurveyAnswer::Quality;

bool is_status(const Question& question) {
  return std::holds_alternative<StatusWanted>(question);
}

}  // namespace

// ---- asking ---------------------------------------------------------------------------------------------------------

bool Surveys::has_room_for(const Request& request) const {
  const auto is_alike = [&request](const auto& other) {
    return is_status(other.second.request.question) == is_status(request.question);
  };
  const auto alike = static_cast<std::size_t>(std::count_if(running_.begin(), running_.end(), is_alike));
  return alike < (is_status(request.question) ? kStatusesMax : kRunningMax);
}

bool Surveys::begin(ConnId conn, Request request, MonotonicMs now_ms) {
  if (!has_room_for(request)) return false;
  const std::uint64_t number = ++last_request_;
  Survey& survey = running_[number] = Survey{conn, std::move(request), now_ms + kWaitMs, core_.hello().list_hash};
  survey.listed = core_.contacts();
  const std::size_t nodes = survey.listed.size() + 1;
  const std::vector<NodeId>& only = survey.request.only;
  const auto is_asked = [&only](const NodeId& node) {
    return only.empty() || std::count(only.begin(), only.end(), node) != 0;
  };
  for (const NodeId& peer : survey.listed) {
    if (!is_asked(peer)) continue;
    if (core_.can_send(peer, capability_for(survey.request.question)) != true) continue;
    survey.awaited.insert(peer);
    output_.messages.push_back({peer, SurveyQuestion{number, question_for(survey.request, peer, nodes)}});
  }
  survey.listed.push_back(self_);
  if (is_asked(self_)) {
    survey.awaited.insert(self_);
    take(self_, SurveyQuestion{number, question_for(survey.request, self_, nodes)});
  }
  return true;
}

void Surveys::take(const NodeId& node, SurveyAnswer&& answer) {
  const auto running = running_.find(answer.request);
  if (running == running_.end() || running->second.awaited.erase(node) == 0) return;
  Survey& survey = running->second;
  if (answer.quality != Quality::none && answer.findings.index() == survey.request.question.index()) {
    survey.found.emplace(node, std::move(answer.findings));
    if (answer.quality == Quality::whole && answer.list_hash == survey.list_hash) survey.whole.push_back(node);
  }
  if (survey.awaited.empty()) finish(running);
}

void Surveys::advance(MonotonicMs now_ms) {
  const auto may_answer = [this](const NodeId& node) {
    return node == self_ || core_.can_send(node, Capability::none) == true;
  };
  for (auto next = running_.begin(); next != running_.end();) {
    const auto running = next++;
    const Survey& survey = running->second;
    if (now_ms >= survey.deadline_ms || std::none_of(survey.awaited.begin(), survey.awaited.end(), may_answer))
      finish(running);
  }
}

void Surveys::finish(Running::iterator ended) {
  Survey& survey = ended->second;
  Result result{survey.conn};
  if (is_for_backup(survey.request.question)) {
    result.backup = answer_for_backup(survey);
  } else if (is_status(survey.request.question)) {
    result.status_of = survey.request.only.at(0);
    if (!survey.found.empty()) result.status = std::get<StatusReport>(std::move(survey.found.begin()->second));
  } else if (!survey.found.empty()) {
    result.page = join(survey.request, survey.listed, survey.found);
  }
  result.complete = is_complete(survey);
  output_.results.push_back(std::move(result));
  running_.erase(ended);
}

BackupAnswer Surveys::answer_for_backup(Survey& survey) const {
  // Copied stores have the id of their original until they have founded a cluster of their own.
  const ClusterId id = core_.hello().profile.cluster;
  BackupAnswer answer{id.is_of_copy ? 0 : id.value, survey.list_hash, {}, is_complete(survey)};
  for (const NodeId& node : survey.listed) {
    const Quality if_found =
        std::count(survey.whole.begin(), survey.whole.end(), node) != 0 ? Quality::whole : Quality::partial;
    answer.nodes.push_back({node, survey.found.count(node) != 0 ? if_found : Quality::none});
  }
  if (!survey.found.empty()) answer.findings = std::move(survey.found.begin()->second);
  return answer;
}

bool Surveys::is_complete(const Survey& survey) const {
  if (survey.request.starts_now || std::holds_alternative<ConnectionsWanted>(survey.request.question))
    return survey.found.size() == survey.listed.size();
  const bool has_own_answer = std::count(survey.whole.begin(), survey.whole.end(), self_) != 0;
  return has_own_answer && survey.list_hash == core_.hello().list_hash && core_.is_covered_by(survey.whole);
}

// ---- answering ------------------------------------------------------------------------------------------------------

void Surveys::take(const NodeId& peer, SurveyQuestion&& asked) {
  SurveyAnswer answer{asked.request, Quality::none, core_.hello().list_hash};
  // A node that was away would list drawings that were deleted meanwhile.
  const bool is_ready = core_.knows_deletions() || std::holds_alternative<ConnectionsWanted>(asked.question);
  const bool of_status = is_status(asked.question);
  const auto is_alike = [of_status](const auto& other) { return other.second.of_status == of_status; };
  const auto alike = static_cast<std::size_t>(std::count_if(lookups_.begin(), lookups_.end(), is_alike));
  const bool can_answer = of_status ? alike < kStatusesMax : is_ready && alike < kLookupsMax;
  if (!can_answer) return reply(peer, std::move(answer));
  // Decided before the store is read, because a resync may end meanwhile.
  answer.quality = core_.may_lack_strokes() ? Quality::partial : Quality::whole;
  lookups_.emplace(++last_ticket_, Asker{peer, std::move(answer), of_status});
  output_.lookups.push_back({last_ticket_, std::move(asked.question)});
}

void Surveys::take(LookupDone&& done) {
  Asker asker = std::move(lookups_.at(done.ticket));
  lookups_.erase(done.ticket);
  if (done.is_behind) asker.answer.quality = Quality::partial;
  if (done.findings) {
    asker.answer.findings = std::move(*done.findings);
  } else {
    asker.answer.quality = Quality::none;
  }
  reply(asker.node, std::move(asker.answer));
}

void Surveys::reply(const NodeId& node, SurveyAnswer&& answer) {
  if (node == self_) return take(node, std::move(answer));
  output_.messages.push_back({node, std::move(answer)});
}

}  // namespace inkmesh::surveys
