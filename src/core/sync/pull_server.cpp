#include "core/sync/pull_server.h"

namespace inkmesh::core {
namespace {

/// Of one peer at a time.
constexpr std::size_t kPullReadsMax = 16;
constexpr std::size_t kPullReadBytes = kPullBytesMax / 2;
constexpr std::size_t kPullReadStrokes = 4096;
constexpr std::size_t kPullRunBytes = std::size_t{256} << 10;

}  // namespace

void PullServer::on_pull(NodeIx node, ChannelLog& log, Pull pull) {
  begin(node, {log.name, std::nullopt}, {&log, std::move(pull)});
}

void PullServer::on_pull(NodeIx node, ChannelLog& log, HistoryPull pull) {
  begin(node, {log.name, pull.request}, {&log, Pull{pull.request, log.name, std::move(pull.cursor)}});
}

void PullServer::begin(NodeIx node, const Key& key, OpenPull pull) {
  Peer& peer = peers_[node];
  const bool again = !peer.pulls.insert_or_assign(key, std::move(pull)).second;
  if (again) return;
  if (peer.reads < kPullReadsMax) {
    read(node, key);
  } else if (peer.waiting.size() < waiting_max_) {
    peer.waiting.push_back(key);
  } else {
    peer.pulls.erase(key);
  }
}

void PullServer::on_pull_of_new(NodeIx peer, const Pull& pull) {
  send_done(peer, pull, {}, false, true);
}

void PullServer::read(NodeIx node, const Key& key) {
  const bool of_history = key.second.has_value();
  const auto& [log, pull] = peers_[node].pulls.at(key);
  if (log->deleted() || (of_history && log->view.has_no_history) || pull.cursor.covers(log->committed())) {
    finish(node, key, false, true);
    return;
  }
  Read read;
  read.channel = log->name;
  // A home may have yet to compact a stroke that the peer has as a gap. An extra copy may have missed its removal long ago.
  if (of_history) read.removed = log->self_home ? Read::Removed::in_place : Read::Removed::alone;
  read.after = pull.cursor;
  read.limit_strokes = kPullReadStrokes;
  start_read({node, key}, std::move(read));
}

void PullServer::on_fetch(NodeIx node, const Fetch& fetch) {
  if (peers_[node].reads >= kPullReadsMax || fetch.first == 0) return;
  Read read;
  read.channel = fetch.channel;
  read.only = fetch.origin;
  read.after.set(fetch.origin, fetch.first - 1);
  read.limit_strokes = static_cast<std::size_t>(fetch.last - fetch.first + 1);
  start_read({node, {}, fetch}, std::move(read));
}

void PullServer::start_read(Reading reading, Read read) {
  ++peers_[reading.peer].reads;
  ++reads_;
  read.limit_bytes = kPullReadBytes;
  store_.send(std::move(read), [this, reading = std::move(reading)](const ReadDone& done) { on_read(reading, done); });
}

void PullServer::on_read(const Reading& reading, const ReadDone& done) {
  --reads_;
  Peer& peer = peers_[reading.peer];
  --peer.reads;
  answer(reading, done);
  while (peer.reads < kPullReadsMax && !peer.waiting.empty()) {
    const Key next = std::move(peer.waiting.front());
    peer.waiting.pop_front();
    if (peer.pulls.count(next) != 0) read(reading.peer, next);
  }
}

void PullServer::answer(const Reading& reading, const ReadDone& done) {
  const auto& [peer, key, fetch] = reading;
  if (fetch) {
    links_.send_strokes(peer, done.strokes, kPullRunBytes, true);
    if (done.strokes.empty()) links_.send(peer, LacksStroke{fetch->channel, fetch->origin, fetch->first});
  } else if (peers_[peer].pulls.count(key) != 0) {
    links_.send_strokes(peer, done.strokes, kPullRunBytes, false, key.second);
    finish(peer, key, done.more, done.damaged.empty());
  }
}

/// `complete`: every committed stroke past the cursor was sent.
void PullServer::finish(NodeIx peer, const Key& key, bool more, bool complete) {
  const auto pull = peers_[peer].pulls.find(key);
  if (key.second) {
    links_.send(peer, HistoryDone{*key.second, key.first, more, anti_entropy_.needs_resync() || !complete},
                kFileChannelBytesMax + 32);
  } else {
    send_done(peer, pull->second.pull, pull->second.log->committed(), more, complete);
  }
  peers_[peer].pulls.erase(pull);
}

void PullServer::send_done(NodeIx peer, const Pull& pull, Cursor heads, bool more, bool complete) {
  PullDone done;
  done.request = pull.request;
  done.channel = pull.channel;
  done.heads = std::move(heads);
  done.more = more;
  done.complete = complete && !more && anti_entropy_.compared();
  done.needs_resync = anti_entropy_.needs_resync();
  const std::size_t bytes = 64 + pull.channel.size() + done.heads.size() * 40;
  links_.send(peer, std::move(done), bytes);
}

// ---- ops ------------------------------------------------------------------------------------------------------------

void PullServer::on_op_query(NodeIx peer, const OpQuery& query) {
  const std::optional<KnownOp> pending = logs_.pending_op(query.channel, query.client, query.op);
  if (!pending) {
    store_.send(FindOp{0, query.channel, query.client, query.op},
                [this, peer, request = query.request](const OpFound& found) { answer_op(peer, request, found.known); });
  } else if (pending->origin == logs_.own() && logs_.durability() == Durability::sync) {
    uncommitted_.emplace_back(peer, query);
  } else {
    answer_op(peer, query.request, pending);
  }
}

void PullServer::on_store_answered() {
  for (const auto& [peer, query] : std::exchange(uncommitted_, {}))
    on_op_query(peer, query);
}

void PullServer::answer_op(NodeIx peer, std::uint64_t request, const std::optional<KnownOp>& known) {
  OpAnswer answer;
  answer.request = request;
  if (known) answer = OpAnswer{request, true, known->origin, known->seq, known->ts, known->data_hash, known->removed};
  links_.send(peer, std::move(answer), 96);
}

void PullServer::forget(NodeIx node) {
  peers_[node].pulls.clear();
  peers_[node].waiting.clear();
}

}  // namespace inkmesh::core
