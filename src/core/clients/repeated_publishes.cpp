#include "core/clients/repeated_publishes.h"

#include <algorithm>
#include <iterator>
#include <limits>
#include <utility>

#include "core/cluster/timing.h"

namespace inkmesh::core {

/// A home is waited for while its link may only have been reset, another peer while its link stands.
bool RepeatedPublishes::may_answer(NodeIx peer, const ChannelLog& log) const {
  return log.is_home(peer) ? membership_.lately_reachable(peer) : membership_.reachable(peer);
}

std::vector<NodeIx> RepeatedPublishes::peers_to_ask(const ChannelLog& log) const {
  std::vector<NodeIx> peers = cluster_.likely_holders(log.hash);
  const auto silent = [&](NodeIx peer) { return !may_answer(peer, log); };
  peers.erase(std::remove_if(peers.begin(), peers.end(), silent), peers.end());
  return peers;
}

// ---- waiting ----------------------------------------------------------------------------------------------------------

bool RepeatedPublishes::has_room(ConnId conn) const {
  const auto of_share = waiting_of_share_.find(connections_.share(conn));
  return (of_share == waiting_of_share_.end() ? 0 : of_share->second) < max_ - std::min(max_, waiting_count_);
}

void RepeatedPublishes::add(Publish publish) {
  const auto [it, added] = by_connection_.try_emplace(publish.conn);
  ConnectionPublishes& waiting = it->second;
  if (added) {
    waiting.share = connections_.share(publish.conn);
    waiting_.enter(waiting, waiting.share);
  }
  ++waiting_of_share_[waiting.share];
  ++waiting_count_;
  channels_.emplace(&logs_.at(publish.channel));
  waiting.publishes.push_back(std::move(publish));
  waiting_.add(waiting);
  flush();
}

void RepeatedPublishes::flush() {
  while (waiting_count_ > 0 && budget_.take(kQuestionRate, turn_.ms()))
    ask(take_next());
}

Publish RepeatedPublishes::take_next() {
  auto& waiting = static_cast<ConnectionPublishes&>(waiting_.take());
  Publish publish = std::move(waiting.publishes.front());
  waiting.publishes.pop_front();
  waiting_.charge(waiting, 1);
  --waiting_count_;
  if (--waiting_of_share_[waiting.share] == 0) waiting_of_share_.erase(waiting.share);
  if (waiting.publishes.empty()) {
    waiting_.leave(waiting);
    by_connection_.erase(publish.conn);
  } else {
    waiting_.add(waiting);
  }
  return publish;
}

MonotonicMs RepeatedPublishes::next_ms() const {
  return waiting_count_ == 0 ? std::numeric_limits<MonotonicMs>::max() : budget_.ready_ms(kQuestionRate);
}

// ---- peers are asked ------------------------------------------------------------------------------------------------

/// Peers answer questions faster than rounds, so a round for each would pile up in a flood, with its channel in memory.
void RepeatedPublishes::ask(Publish publish) {
  ChannelLog& log = logs_.at(publish.channel);
  const bool has_round = publish.retry && catch_up_.has_room();
  if (has_round) catch_up_.request_round(log);
  if (const auto same = by_op_.find(key_of(publish)); same != by_op_.end()) {
    questions_.at(same->second).publishes.push_back(std::move(publish));
    return;
  }
  const std::vector<NodeIx> peers = peers_to_ask(log);
  if (peers.empty() || questions_.size() >= max_) return publish_again({std::move(publish)}, std::nullopt);
  const std::uint64_t request = ++last_request_;
  for (const NodeIx peer : peers)
    send(peer, request, publish);
  by_op_.emplace(key_of(publish), request);
  Question& question = questions_[request];
  question.publishes.push_back(std::move(publish));
  question.asked.insert(peers.begin(), peers.end());
  question.until_ms = turn_.ms() + kHoldRetryMs;
  question.has_round = has_round;
}

void RepeatedPublishes::send(NodeIx peer, std::uint64_t request, const Publish& publish) {
  links_.send(peer, OpQuery{request, publish.channel, publish.client, publish.op}, 96 + publish.channel.size());
}

void RepeatedPublishes::on_session(NodeIx peer) {
  for (const auto& [request, question] : questions_) {
    if (question.asked.count(peer) != 0) send(peer, request, question.publishes.front());
  }
}

void RepeatedPublishes::on_answer(NodeIx peer, const OpAnswer& answer) {
  doubts_.answered(peer);
  const auto question = questions_.find(answer.request);
  if (question == questions_.end() || question->second.asked.erase(peer) == 0) return;
  if (answer.found) {
    // This node may lack the stroke.
    if (!question->second.has_round) catch_up_.request_round(logs_.at(question->second.publishes.front().channel));
    publish_again(take(question), KnownOp{answer.origin, answer.seq, answer.ts, answer.data_hash, answer.removed});
  } else if (question->second.asked.empty()) {
    publish_again(take(question), std::nullopt);
  }
}

void RepeatedPublishes::tick() {
  for (auto next = questions_.begin(); next != questions_.end();) {
    const auto question = next++;
    std::set<NodeIx>& asked = question->second.asked;
    const Publish& first = question->second.publishes.front();
    const ChannelLog& log = logs_.at(first.channel);
    for (auto peer = asked.begin(); peer != asked.end();) {
      // The check of a removal has used up the extra time for distant peers.
      const MonotonicMs extra_ms = first.is_removal_checked ? 0 : membership_.delay_ms(*peer);
      const bool late = turn_.ms() >= question->second.until_ms + extra_ms;
      if (late) doubts_.doubt(*peer);
      peer = late || !may_answer(*peer, log) ? asked.erase(peer) : std::next(peer);
    }
    if (asked.empty()) publish_again(take(question), std::nullopt);
  }
}

std::vector<Publish> RepeatedPublishes::take(Questions::iterator question) {
  std::vector<Publish> publishes = std::move(question->second.publishes);
  by_op_.erase(key_of(publishes.front()));
  questions_.erase(question);
  return publishes;
}

/// `known`: what a peer has answered. Without that, the store is asked again, because catch-up may have brought the stroke meanwhile.
void RepeatedPublishes::publish_again(std::vector<Publish> publishes, const std::optional<KnownOp>& known) {
  for (Publish& publish : publishes) {
    channels_.erase(channels_.find(&logs_.at(publish.channel)));
    publish.has_asked_peers = true;
    publish.known = known;
    publish.is_op_unread = !known;
    Event again = std::move(publish);
    router_.admit(again);
  }
}

}  // namespace inkmesh::core
