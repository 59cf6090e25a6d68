#include "core/sync/pull_server.h"

#include <memory>

#include "model/history_channel.h"

namespace inkmesh::core {
namespace {

/// Of one peer at a time.
constexpr std::size_t kPullReadsMax = 16;
constexpr std::size_t kPullReadBytes = kPullBytesMax / 2;
constexpr std::size_t kPullReadStrokes = 4096;
constexpr std::size_t kPullRunBytes = std::size_t{256} << 10;

/// The same strokes in the answer to a question for removed ones.
Strokes under_name(const Strokes& strokes, const Channel& channel) {
  Strokes renamed;
  renamed.reserve(strokes.size());
  for (const StrokePtr& stroke : strokes) {
    auto copy = std::make_shared<Stroke>(*stroke);
    copy->channel = channel;
    renamed.push_back(std::move(copy));
  }
  return renamed;
}

}  // namespace

void PullServer::on_pull(NodeIx node, ChannelLog& log, Pull pull) {
  Peer& peer = peers_[node];
  const Channel channel = pull.channel;
  const bool again = !peer.pulls.insert_or_assign(channel, OpenPull{&log, std::move(pull)}).second;
  if (again) return;
  if (peer.reads < kPullReadsMax) {
    read(node, channel);
  } else if (peer.waiting.size() < waiting_max_) {
    peer.waiting.push_back(channel);
  } else {
    peer.pulls.erase(channel);
  }
}

void PullServer::on_pull_of_new(NodeIx peer, const Pull& pull) {
  send_done(peer, pull, {}, false, true);
}

void PullServer::read(NodeIx node, const Channel& channel) {
  const bool of_history = question_of(channel).has_value();
  const auto& [log, pull] = peers_[node].pulls.at(channel);
  if (log->deleted() || (of_history && log->withheld.has_no_history) || pull.cursor.covers(log->committed())) {
    finish(node, channel, false, true);
    return;
  }
  Read read;
  read.channel = log->name;
  if (of_history) read.removed = Read::Removed::alone;
  read.after = pull.cursor;
  read.limit_strokes = kPullReadStrokes;
  start_read({node, channel}, std::move(read));
}

void PullServer::on_fetch(NodeIx node, const Fetch& fetch) {
  if (peers_[node].reads >= kPullReadsMax || fetch.first == 0) return;
  Read read;
  read.channel = fetch.channel;
  read.only = fetch.origin;
  read.after.set(fetch.origin, fetch.first - 1);
  read.limit_strokes = static_cast<std::size_t>(fetch.last - fetch.first + 1);
  start_read({node, fetch.channel, fetch}, std::move(read));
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
    const Channel next = std::move(peer.waiting.front());
    peer.waiting.pop_front();
    if (peer.pulls.count(next) != 0) read(reading.peer, next);
  }
}

void PullServer::answer(const Reading& reading, const ReadDone& done) {
  const auto& [peer, channel, fetch] = reading;
  if (fetch) {
    links_.send_strokes(peer, done.strokes, kPullRunBytes, true);
    if (done.strokes.empty()) links_.send(peer, Note{LacksStroke{fetch->channel, fetch->origin, fetch->first}});
  } else if (peers_[peer].pulls.count(channel) != 0) {
    links_.send_strokes(peer, question_of(channel) ? under_name(done.strokes, channel) : done.strokes, kPullRunBytes);
    finish(peer, channel, done.more, done.damaged.empty());
  }
}

/// `complete`: every committed stroke past the cursor was sent.
void PullServer::finish(NodeIx peer, const Channel& channel, bool more, bool complete) {
  const auto pull = peers_[peer].pulls.find(channel);
  send_done(peer, pull->second.pull, question_of(channel) ? Cursor() : pull->second.log->committed(), more, complete);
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
                [this, peer, request = query.request](const OpFound& found) { on_op_found(peer, request, found); });
  } else if (pending->origin == logs_.own() && logs_.durability() == Durability::sync) {
    uncommitted_.emplace_back(peer, query);
  } else {
    links_.send(peer,
                OpAnswer{query.request, true, pending->origin, pending->seq, pending->ts, pending->data_hash, false});
  }
}

void PullServer::on_store_answered() {
  for (const auto& [peer, query] : std::exchange(uncommitted_, {}))
    on_op_query(peer, query);
}

void PullServer::on_op_found(NodeIx peer, std::uint64_t request, const OpFound& found) {
  OpAnswer answer;
  answer.request = request;
  if (const auto& known = found.known) {
    answer = OpAnswer{request, true, known->origin, known->seq, known->ts, known->data_hash, known->removed};
  }
  links_.send(peer, std::move(answer), 96);
}

void PullServer::forget(NodeIx node) {
  peers_[node].pulls.clear();
  peers_[node].waiting.clear();
}

}  // namespace inkmesh::core
