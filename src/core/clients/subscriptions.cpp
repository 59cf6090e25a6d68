#include "core/clients/subscriptions.h"

#include <algorithm>

#include "base/invariant.h"
#include "base/sorted.h"
#include "core/cluster/timing.h"
#include "inkmesh/core_status.h"

namespace inkmesh::core {
namespace {

/// What a turn sends to subscribers one by one, and what each of them counts beside its strokes.
constexpr std::size_t kTurnBytes = std::size_t{1} << 20;
constexpr std::size_t kServeBytes = std::size_t{4} << 10;
/// One read of a subscriber, and how many of those may be under way: their answers may come in one turn.
constexpr std::size_t kReadBytes = std::size_t{256} << 10;
constexpr std::size_t kReadStrokes = 2048;
/// The first read is small, so that many newcomers soon see something.
constexpr std::size_t kFirstReadBytes = std::size_t{32} << 10;
constexpr std::size_t kReadsMax = 3;
/// About the memory of a cursor's entry.
constexpr std::size_t kCursorEntryBytes = 72;
/// The cost of a cursor's entry in a turn: the client is told the whole cursor.
constexpr std::size_t kCursorEntryServeBytes = 100;
constexpr std::uint32_t kMemoryRetryMs = 1000;

Mode mode_of(StartAt::Kind kind) {
  switch (kind) {
    case StartAt::Kind::cursor:
      return Mode::delta;
    case StartAt::Kind::since:
      return Mode::since;
    case StartAt::Kind::live:
      return Mode::live;
    case StartAt::Kind::last:
      return Mode::last;
    case StartAt::Kind::full:
      break;
  }
  return Mode::full;
}

Recipients only(ConnId conn) {
  return std::make_shared<const std::vector<ConnId>>(1, conn);
}

/// The cursor as `subscribed` and `live` tell it to that connection.
Cursor told_cursor(ConnId conn, const ChannelLog& log, const Cursor& cursor) {
  return is_plain(conn) ? FoldedCursor(log, cursor).id() : labelled(log, cursor);
}

}  // namespace

// ---- connections ----------------------------------------------------------------------------------------------------

Subscriptions::Client* Subscriptions::find(ConnId conn) {
  const auto it = clients_.find(conn);
  return it == clients_.end() ? nullptr : &it->second;
}

Subscriptions::Subscriber* Subscriptions::find(Client& client, const ChannelLog& log) {
  const auto it = client.subscribers.find(log);
  return it == client.subscribers.end() ? nullptr : &it->second;
}

Subscriptions::Subscriber* Subscriptions::find(Client& client, const Asked& asked) {
  Subscriber* const subscriber = find(client, *asked.log);
  return subscriber != nullptr && subscriber->generation == asked.generation ? subscriber : nullptr;
}

Subscriptions::Client& Subscriptions::client_of(ConnId conn, Connection& connection) {
  const auto [it, is_new] = clients_.try_emplace(conn, conn, connection);
  Client& client = it->second;
  if (is_new) {
    ready_.enter(client.ready, connection.share);
    reads_waiting_.enter(client.reads, connection.share);
  }
  return client;
}

std::vector<Channel> Subscriptions::channels_of(ConnId conn) const {
  std::vector<Channel> channels;
  if (const auto client = clients_.find(conn); client != clients_.end()) {
    for (const auto& [log, subscriber] : client->second.subscribers)
      channels.push_back(log->name);
  }
  return channels;
}

std::vector<ChannelLog*> Subscriptions::forbidden(ConnId conn, const Rights& rights) const {
  std::vector<ChannelLog*> forbidden;
  const auto it = clients_.find(conn);
  if (it == clients_.end()) return forbidden;
  for (const auto& [log, subscriber] : it->second.subscribers) {
    if (rights.on(log->name) < Right::read) forbidden.push_back(log);
  }
  return forbidden;
}

void Subscriptions::withhold_removed(ConnId conn, const Rights& rights) {
  Client* const client = find(conn);
  if (client == nullptr) return;
  for (auto& [log, subscriber] : client->subscribers) {
    if (rights.on(log->name) < Right::write) withhold_removed(*client, *log, subscriber);
  }
}

void Subscriptions::withhold_removed(const Client& client, ChannelLog& log, Subscriber& subscriber) {
  if (log.is_drawing() && std::exchange(subscriber.may_see_removed, false)) fan_out_.withhold_removed(client.conn, log);
}

std::optional<std::pair<ConnId, ChannelLog*>> Subscriptions::close_next() {
  for (; !closed_.empty(); closed_.pop_front()) {
    const ConnId conn = closed_.front();
    if (Client* const client = find(conn)) {
      if (!client->subscribers.empty()) {
        ChannelLog* const log = client->subscribers.begin()->first;
        remove(*client, *log);
        return std::pair(conn, log);
      }
      ready_count_ -= client->ready.items.size();
      ready_.leave(client->ready);
      reads_waiting_.leave(client->reads);
      clients_.erase(conn);
    }
    connections_.close(conn);
  }
  return std::nullopt;
}

void Subscriptions::on_credit(const SendCredit& event) {
  const Connection* const connection = connections_.on_credit(event);
  if (connection != nullptr && connection->paused != 0) resume(clients_.at(event.conn));
}

void Subscriptions::resume(Client& client) {
  if (client.connection.paused == 0 || !connections_.has_room(client.connection)) return;
  for (auto& [log, subscriber] : client.subscribers) {
    if (subscriber.state == State::paused) queue(client, *log, subscriber);
  }
}

void Subscriptions::set_paused(Client& client, Subscriber& subscriber, bool paused) {
  if ((subscriber.state == State::paused) == paused) return;
  subscriber.state = paused ? State::paused : State::replaying;
  if (paused) {
    ++client.connection.paused;
    ++figures_.paused;
  } else {
    --client.connection.paused;
    --figures_.paused;
  }
}

// ---- subscribe, unsubscribe -----------------------------------------------------------------------------------------

bool Subscriptions::subscribe(const Subscribe& event, ChannelLog& log) {
  Connection* const connection = connections_.find(event.conn);
  if (connection == nullptr) return false;
  Client& client = client_of(event.conn, *connection);
  const bool again = client.subscribers.count(log) != 0;
  if (!again && client.subscribers.size() >= client_limits_.channels_per_connection) {
    turn_.emit(SendError{
        event.conn, event.id, ErrorCode::too_many_channels,
        "at most " + std::to_string(client_limits_.channels_per_connection) + " channels on one connection", 0});
    return false;
  }
  const std::size_t cursor_bytes = event.start.cursor.size() * kCursorEntryBytes;
  if (const char* error = connections_.lacks_memory(*connection, cursor_bytes)) {
    turn_.emit(SendError{event.conn, event.id, ErrorCode::rate_limited, error, kMemoryRetryMs});
    return false;
  }
  if (again) remove(client, log);
  Subscriber& subscriber = client.subscribers[&log];
  subscriber.cursor_bytes = cursor_bytes;
  connections_.add_subscription(*connection, cursor_bytes);
  subscriber.id = event.id;
  subscriber.mode = mode_of(event.start.kind);
  subscriber.generation = ++last_generation_;
  subscriber.since_ms = turn_.ms();
  fan_out_.add(event.conn, log);
  if (!event.may_see_removed) withhold_removed(client, log, subscriber);
  if (is_plain(event.conn)) {
    ++log.plain_subscribers;
    log.view.search.is_wanted = true;
  }
  ++figures_.subscriptions;
  answer_by_.push_back({turn_.ms() + kAnswerMs, {event.conn, &log}});
  subscriber.round = catch_up_.request_round(log);
  if (event.start.kind == StartAt::Kind::since) {
    subscriber.since = event.start.since;
  } else if (event.start.kind == StartAt::Kind::last) {
    subscriber.last = event.start.last;
  } else if (event.start.kind == StartAt::Kind::live) {
    subscriber.own_head = log.last_had(logs_.own());
  } else if (!cursors_.surely_fits(log, event.start.cursor)) {
    subscriber.cursor = event.start.cursor;
    subscriber.is_unchecked = true;
  } else {
    begin_at(client, log, subscriber, event.start.cursor);
  }
  queue(client, log, subscriber);
  return !again;
}

void Subscriptions::begin_at(const Client& client, const ChannelLog& log, Subscriber& subscriber, Cursor cursor,
                             std::optional<PaintingPlace> before) {
  turn_.emit(SendSubscribed{client.conn, subscriber.id, log.name, subscriber.mode,
                            told_cursor(client.conn, log, cursor), std::move(before), log.frozen()});
  subscriber.cursor = std::move(cursor);
}

bool Subscriptions::check_cursor(const Client& client, ChannelLog& log, Subscriber& subscriber) {
  if (waits_for_history(client, log, subscriber)) return false;
  std::optional<SendError> refusal = cursors_.check(log, *subscriber.cursor, catch_up_.complete(log, subscriber.round));
  if (refusal && is_plain(client.conn)) {
    // The error ends the request. Until its connection has closed, the subscriber must not be served.
    refusal->conn = client.conn;
    refusal->id = subscriber.id;
    turn_.emit(std::move(*refusal));
    subscriber.reading = true;
    return false;
  }
  // Other readers discard what they have when they are told another mode.
  if (refusal) subscriber.mode = Mode::full;
  subscriber.is_unchecked = false;
  begin_at(client, log, subscriber, refusal ? Cursor() : *subscriber.cursor);
  return true;
}

bool Subscriptions::send_away_if_past_end(const Client& client, ChannelLog& log, Subscriber& subscriber) {
  if (subscriber.state == State::following || subscriber.cursor->label() == 0) return false;
  // The origin may end later. That begins a session, and with it a round.
  await_complete(client, log, subscriber);
  const bool knows_all =
      subscriber.told_complete ? catch_up_.up_to_date(log) : catch_up_.complete(log, subscriber.round);
  if (!knows_all || !cursors_.is_past_end(log, *subscriber.cursor)) return false;
  turn_.emit(SendGoAway{client.conn, "a cursor has strokes that the cluster has lost"});
  subscriber.reading = true;
  return true;
}

bool Subscriptions::unsubscribe(ConnId conn, ChannelLog& log) {
  Client* const client = find(conn);
  if (client == nullptr || client->subscribers.count(log) == 0) return false;
  remove(*client, log);
  return true;
}

bool Subscriptions::subscribed(ConnId conn, const ChannelLog& log) const {
  const auto it = clients_.find(conn);
  return it != clients_.end() && it->second.subscribers.count(log) != 0;
}

void Subscriptions::remove(Client& client, ChannelLog& log) {
  Subscriber& subscriber = client.subscribers.at(&log);
  set_paused(client, subscriber, false);
  if (is_plain(client.conn)) --log.plain_subscribers;
  if (subscriber.search != 0) painted_.cancel(subscriber.search);
  forget_cursor(client, subscriber);
  connections_.remove_subscription(client.connection);
  if (subscriber.awaiting) {
    const auto awaiting = awaiting_.find(log);
    erase_sorted(awaiting->second, client.conn);
    if (awaiting->second.empty()) awaiting_.erase(awaiting);
  }
  client.subscribers.erase(&log);
  --figures_.subscriptions;
  fan_out_.remove(client.conn, log);
}

void Subscriptions::forget_cursor(const Client& client, Subscriber& subscriber) {
  connections_.drop_cursor(client.connection, std::exchange(subscriber.cursor_bytes, 0));
}

// ---- following subscribers ------------------------------------------------------------------------------------------

void Subscriptions::on_sent(ChannelLog& log, const std::vector<FanOut::Stopped>& stopped) {
  give_cursors(log, stopped);
  for (const ConnId conn : fan_out_.others(log)) {
    Client& client = clients_.at(conn);
    Subscriber& subscriber = client.subscribers.at(&log);
    if (subscriber.state == State::replaying && !subscriber.reading) queue(client, log, subscriber);
  }
}

void Subscriptions::give_cursors(ChannelLog& log, const std::vector<FanOut::Stopped>& stopped) {
  for (const auto& [conns, missed] : stopped) {
    const Cursor before = cursor_before(log, missed);
    for (const ConnId conn : conns) {
      Client& client = clients_.at(conn);
      Subscriber& subscriber = client.subscribers.at(&log);
      begin_replay(subscriber, before);
      if (connections_.has_room(client.connection)) {
        queue(client, log, subscriber);
      } else {
        set_paused(client, subscriber, true);
      }
    }
  }
}

void Subscriptions::follow(const Client& client, ChannelLog& log, Subscriber& subscriber) {
  subscriber.state = State::following;
  subscriber.cursor = Cursor{};
  subscriber.plain = nullptr;
  forget_cursor(client, subscriber);
  fan_out_.follow(client.conn, log);
}

void Subscriptions::begin_replay(Subscriber& subscriber, Cursor cursor) {
  subscriber.state = State::replaying;
  subscriber.cursor = std::move(cursor);
}

void Subscriptions::rewind(ChannelLog& log) {
  give_cursors(log, fan_out_.send(log));
  const std::vector<ConnId> following = fan_out_.following(log);
  for (const ConnId conn : following) {
    Client& client = clients_.at(conn);
    Subscriber& subscriber = client.subscribers.at(&log);
    fan_out_.stop_following(conn, log);
    begin_replay(subscriber, log.visible());
    queue(client, log, subscriber);
  }
}

void Subscriptions::on_duplicates(const std::vector<Channel>& channels) {
  for (const Channel& channel : channels) {
    if (ChannelLog& log = logs_.at(channel); log.may_have_orphans() || log.plain_subscribers != 0) rewind(log);
  }
}

// ---- replaying subscribers ------------------------------------------------------------------------------------------

void Subscriptions::queue(Client& client, ChannelLog& log, Subscriber& subscriber) {
  if (std::exchange(subscriber.queued, true)) return;
  client.ready.items.emplace_back(&log);
  ready_.add(client.ready);
  ++ready_count_;
}

void Subscriptions::serve(Client& client, ChannelLog& log, Subscriber& subscriber) {
  const std::size_t before = turn_bytes_;
  const std::size_t origins = subscriber.cursor ? subscriber.cursor->size() : 0;
  turn_bytes_ += kServeBytes + origins * kCursorEntryServeBytes;
  if (subscriber.state == State::following) {
    tell_live(client, log, subscriber);
  } else if (!subscriber.reading) {
    replay(client, log, subscriber);
  }
  ready_.charge(client.ready, turn_bytes_ - before);
}

/// Sends the next strokes past the subscriber's cursor, or reads them from the store first.
void Subscriptions::replay(Client& client, ChannelLog& log, Subscriber& subscriber) {
  if (!orphans_.may_serve(log)) return await_complete(client, log, subscriber);
  if (!subscriber.may_see_removed && log.view.search.is_damaged)
    return read_again_.push_back({turn_.ms() + kReadDamagedMs, {client.conn, &log}});
  // Peers send erased strokes before their removals, and this node's copy may be old.
  const bool needs_history = is_plain(client.conn) || !subscriber.may_see_removed || log.view.has_no_history;
  if (needs_history && !subscriber.has_waited && subscriber.mode != Mode::live &&
      waits_for_history(client, log, subscriber))
    return;
  subscriber.has_waited = true;
  if (subscriber.is_unchecked && !check_cursor(client, log, subscriber)) return;
  if (is_plain(client.conn) && !orphans_.has_checked_visible(log)) return await_complete(client, log, subscriber);
  if (!subscriber.cursor && subscriber.mode == Mode::last) return find_newest(client, log, subscriber);
  const bool has_room = connections_.has_room(client.connection);
  if (!subscriber.cursor && subscriber.since) {
    // The store finds the cursor.
    set_paused(client, subscriber, !has_room);
    if (has_room) request_read(client, log, subscriber);
    return;
  }
  if (!subscriber.cursor) {
    // It begins with the strokes that come next: behind the whole history, where that can be had soon.
    if (awaits_complete(log, subscriber)) return await_complete(client, log, subscriber);
    Cursor start = log.visible();
    // Strokes of peers that wait for their commit are not new either.
    for (const auto& [origin, origin_log] : log.origins) {
      if (origin != logs_.own() && origin_log.appended() != 0) start.raise(origin, origin_log.appended());
    }
    // The client may have published since its request.
    start.set(logs_.own(), std::min(start.at(logs_.own()), subscriber.own_head));
    begin_at(client, log, subscriber, std::move(start));
  }
  set_paused(client, subscriber, !has_room);
  if (!has_room) return;
  if (is_plain(client.conn)) return replay_plain(client, log, subscriber);
  // This fits, but for a single larger stroke.
  const std::size_t sent_bytes = std::min(kSentTogetherBytes, connections_.part_bytes());
  Strokes strokes;
  std::size_t bytes = 0;
  for (const auto& [origin, origin_log] : log.origins) {
    const Seq end = replay_end(subscriber, origin_log);
    for (Seq seq = subscriber.cursor->at(origin) + 1; seq <= end; ++seq) {
      StrokePtr stroke = origin_log.recent(seq);
      if (stroke == nullptr) return request_read(client, log, subscriber);
      seq = stroke->seq;
      stroke = log.view.for_reader(stroke, subscriber.may_see_removed);
      if (bytes > sent_bytes) {
        send(client, log, subscriber, std::move(strokes), bytes);
        return queue(client, log, subscriber);
      }
      bytes += stroke_bytes(*stroke);
      strokes.push_back(std::move(stroke));
    }
  }
  if (!strokes.empty()) send(client, log, subscriber, std::move(strokes), bytes);
  if (subscriber.count) return end_newest(client, log, subscriber);
  end_replay(client, log, subscriber);
}

void Subscriptions::end_replay(const Client& client, ChannelLog& log, Subscriber& subscriber) {
  const Cursor visible = log.visible();
  require(subscriber.cursor->covers(visible), "a replay ends only when the subscriber has all visible strokes");
  // A subscriber that has seen strokes which are missing here must not get them twice: it stays out of the common frame.
  if (visible.covers(*subscriber.cursor)) follow(client, log, subscriber);
  tell_live(client, log, subscriber);
}

Seq Subscriptions::replay_end(const Subscriber& subscriber, const OriginLog& origin_log) {
  const Seq visible = origin_log.visible();
  return subscriber.count ? std::min(visible, subscriber.count->at.heads.at(origin_log.origin())) : visible;
}

bool Subscriptions::waits_for_history(const Client& client, ChannelLog& log, Subscriber& subscriber) {
  // Otherwise the subscriber would get all that has not arrived yet.
  if (turn_.ms() >= subscriber.since_ms + kAnswerMs && (catch_up_.is_fetching(log) || awaits_verdict(log, subscriber)))
    extend_wait(client, log, subscriber);
  if (!awaits_history(log, subscriber)) return false;
  await_complete(client, log, subscriber);
  return true;
}

void Subscriptions::find_newest(Client& client, ChannelLog& log, Subscriber& subscriber) {
  if (waits_for_history(client, log, subscriber)) return;
  subscriber.reading = true;
  subscriber.is_exact = has_history(log, subscriber);
  // remove() cancels the search, so the references stay valid.
  const auto begin = [this, &client, &log, &subscriber](PaintedSearch::Found&& found) {
    subscriber.search = 0;
    subscriber.reading = false;
    // A slow subscriber must not keep the snapshot in memory.
    found.count.at.removed = nullptr;
    if (!found.start.empty() && !is_plain(client.conn))
      subscriber.count = std::make_unique<Count>(std::move(found.count));
    begin_at(client, log, subscriber, std::move(found.start), std::move(found.before));
    queue(client, log, subscriber);
  };
  const auto purpose = is_plain(client.conn) ? PaintedSearch::For::plain_start : PaintedSearch::For::start;
  subscriber.search = painted_.find({&log, purpose, subscriber.last, std::nullopt, client.connection.share, begin});
}

/// True if the visible strokes are the complete history.
bool Subscriptions::has_history(ChannelLog& log, const Subscriber& subscriber) const {
  if (!catch_up_.complete(log, subscriber.round)) return false;
  const Cursor& heads = catch_up_.complete_heads(log);
  return orphans_.may_complete(log, heads) && log.visible().covers(heads);
}

/// While too few nodes can be reached for a complete history, it waits for what those have.
bool Subscriptions::awaits_history(ChannelLog& log, const Subscriber& subscriber) const {
  if (turn_.ms() >= subscriber.since_ms + kAnswerMs) return false;
  if (catch_up_.complete(log, subscriber.round)) return !has_history(log, subscriber);
  if (!catch_up_.can_complete(log)) return !catch_up_.asked(log, subscriber.round);
  return awaits_verdict(log, subscriber) || !catch_up_.waits_for_distant(log);
}

/// A reader that may have lost strokes waits for its round, however slow that is. Otherwise it would be sent away again and again.
bool Subscriptions::awaits_verdict(const ChannelLog& log, const Subscriber& subscriber) const {
  return subscriber.is_unchecked && cursors_.is_past_end(log, *subscriber.cursor) && catch_up_.can_complete(log) &&
         !catch_up_.has_ended(log, subscriber.round);
}

void Subscriptions::send(const Client& client, const ChannelLog& log, Subscriber& subscriber, Strokes strokes,
                         std::size_t bytes) {
  if (subscriber.count && !subscriber.count->holds(log, strokes)) subscriber.is_exact = false;
  DeliverStrokes deliver{only(client.conn), std::move(strokes), bytes};
  if (is_stream(client.conn)) {
    deliver.cursor = std::make_shared<const Cursor>(labelled(log, *subscriber.cursor));
    deliver.id_bytes = id_bytes_of(*deliver.cursor, bytes);
  }
  move_past(*subscriber.cursor, deliver.strokes);
  client.connection.unsent_bytes += bytes + deliver.id_bytes;
  turn_bytes_ += bytes + deliver.id_bytes;
  subscriber.served = true;
  figures_.strokes_replayed += deliver.strokes.size();
  turn_.emit(std::move(deliver));
}

void Subscriptions::request_read(Client& client, ChannelLog& log, Subscriber& subscriber) {
  subscriber.reading = true;
  client.reads.items.push_back({client.conn, &log, subscriber.generation, 0});
  reads_waiting_.add(client.reads);
}

void Subscriptions::start_read(Client& client, ChannelLog& log, Subscriber& subscriber) {
  Read read;
  read.channel = log.name;
  if (subscriber.cursor) {
    read.after = *subscriber.cursor;
  } else {
    read.since = subscriber.since;
  }
  if (subscriber.count) {
    // The later strokes of an origin that has reached its end could fill the whole page.
    for (const auto& [origin, origin_log] : log.origins) {
      if (read.after.at(origin) >= replay_end(subscriber, origin_log)) read.after.set(origin, kNumberMax);
    }
  }
  read.limit_bytes = read_bytes(subscriber);
  // Outside its walk, a plain stream uses no strokes of the answer.
  read.limit_strokes = is_plain(client.conn) ? 1 : kReadStrokes;
  read.is_for_client = true;
  std::optional<WindowRead> window;
  if (subscriber.plain && subscriber.plain->walk && !subscriber.plain->walk->has_ended()) {
    window.emplace(log, *subscriber.plain->walk, read.limit_bytes);
    if (window->stored()) {
      read = *window->stored();
    } else {
      window.reset();
    }
  }
  client.connection.reserved_bytes += read.limit_bytes;
  reads_waiting_.charge(client.reads, read.limit_bytes);
  ++reads_;
  const Asked asked{client.conn, &log, subscriber.generation, read.limit_bytes, log.view.version()};
  store_.send(std::move(read), [this, asked, window](const ReadDone& done) { on_read(asked, window, done); });
}

std::size_t Subscriptions::read_bytes(const Subscriber& subscriber) const {
  // A plain stream may have to read much before it is served anything, and its walk takes several origins at once.
  const bool is_first = !subscriber.served && !subscriber.plain;
  return std::min(is_first ? kFirstReadBytes : kReadBytes, connections_.part_bytes());
}

void Subscriptions::start_waiting_reads() {
  while (reads_ < kReadsMax && !reads_waiting_.empty()) {
    auto& waiting = static_cast<ClientQueue<Asked>&>(reads_waiting_.take());
    const Asked asked = std::move(waiting.items.front());
    waiting.items.pop_front();
    if (!waiting.items.empty()) reads_waiting_.add(waiting);
    Client& client = waiting.client;
    Subscriber* const subscriber = find(client, asked);
    if (subscriber == nullptr) continue;
    if (connections_.has_room(client.connection)) {
      start_read(client, *asked.log, *subscriber);
    } else {
      subscriber->reading = false;
      set_paused(client, *subscriber, true);
    }
  }
}

void Subscriptions::on_read(const Asked& asked, const std::optional<WindowRead>& window, const ReadDone& done) {
  --reads_;
  ChannelLog& log = *asked.log;
  Client* const client = find(asked.conn);
  if (client == nullptr) return;
  std::size_t& reserved_bytes = client->connection.reserved_bytes;
  reserved_bytes -= std::min(reserved_bytes, asked.reserved_bytes);
  resume(*client);
  Subscriber* const subscriber = find(*client, asked);
  if (subscriber == nullptr) return;
  subscriber->reading = false;
  if (!orphans_.may_serve(log) || asked.view_version != log.view.version()) return queue(*client, log, *subscriber);
  const bool begins = !subscriber->cursor;
  if (begins) begin_at(*client, log, *subscriber, done.after);
  if (window) return send_plain(*client, log, *subscriber, *window, done);
  if (is_plain(asked.conn)) return queue(*client, log, *subscriber);
  Strokes strokes;
  strokes.reserve(done.strokes.size());
  std::size_t bytes = 0;
  for (const StrokePtr& stroke : done.strokes) {
    // The store may be ahead of its reports.
    const OriginLog* origin_log = log.find(stroke->origin);
    if (origin_log == nullptr || stroke->seq > origin_log->visible()) continue;
    if (first_seq(*stroke) > replay_end(*subscriber, *origin_log)) continue;
    strokes.push_back(log.view.for_reader(stroke, subscriber->may_see_removed));
    bytes += stroke_bytes(*strokes.back());
  }
  if (strokes.empty() && !begins) {
    if (done.damaged.empty()) {
      read_again_.push_back({turn_.ms(), {asked.conn, &log}});
    } else {
      wait_for_repair(*client, log, *subscriber);
    }
    return;
  }
  if (!strokes.empty()) send(*client, log, *subscriber, std::move(strokes), bytes);
  queue(*client, log, *subscriber);
}

// ---- `live` and `complete` ------------------------------------------------------------------------------------------

bool Subscriptions::awaits_complete(const ChannelLog& log, const Subscriber& subscriber) const {
  if (turn_.ms() >= subscriber.since_ms + kAnswerMs || catch_up_.waits_for_distant(log)) return false;
  // Without a complete history, the subscriber still gets what the reachable nodes have before it is told `live`.
  return catch_up_.can_complete(log) ? !catch_up_.complete(log, subscriber.round)
                                     : !catch_up_.has_ended(log, subscriber.round);
}

void Subscriptions::extend_wait(const Client& client, ChannelLog& log, Subscriber& subscriber) {
  subscriber.since_ms = turn_.ms();
  answer_by_.push_back({turn_.ms() + kAnswerMs, {client.conn, &log}});
}

void Subscriptions::await_complete(const Client& client, ChannelLog& log, Subscriber& subscriber) {
  if (!std::exchange(subscriber.awaiting, true)) insert_sorted(awaiting_[&log], client.conn);
}

void Subscriptions::serve_awaiting(ChannelLog& log) {
  const auto awaiting = awaiting_.extract(&log);
  if (awaiting.empty()) return;
  for (const ConnId conn : awaiting.mapped()) {
    Client& client = clients_.at(conn);
    Subscriber& subscriber = client.subscribers.at(&log);
    subscriber.awaiting = false;
    queue(client, log, subscriber);
  }
}

/// One `live` with complete: true as soon as the history is complete; before that, one with false, if it takes too
/// long or needs another zone.
void Subscriptions::tell_live(const Client& client, ChannelLog& log, Subscriber& subscriber) {
  if (send_away_if_past_end(client, log, subscriber) || subscriber.told_complete) return;
  const bool caught_up = catch_up_.complete(log, subscriber.round);
  const bool complete = caught_up && orphans_.may_complete(log, catch_up_.complete_heads(log));
  const bool waits = caught_up ? turn_.ms() < subscriber.since_ms + kAnswerMs : awaits_complete(log, subscriber);
  if (complete || (!subscriber.told_live && !waits)) {
    const Cursor cursor = subscriber.state == State::following ? log.visible() : *subscriber.cursor;
    turn_.emit(SendLive{client.conn, log.name, told_cursor(client.conn, log, cursor), complete});
    subscriber.told_live = true;
    subscriber.told_complete = complete;
  }
  if (!complete) await_complete(client, log, subscriber);
}

void Subscriptions::end_newest(Client& client, ChannelLog& log, Subscriber& subscriber) {
  const Count& count = *subscriber.count;
  const bool complete = subscriber.is_exact && count.holds(log, {}) && orphans_.may_complete(log, count.at.heads);
  turn_.emit(SendLive{client.conn, log.name, told_cursor(client.conn, log, *subscriber.cursor), complete});
  subscriber.told_live = true;
  subscriber.told_complete = complete;
  subscriber.count.reset();
  queue(client, log, subscriber);
}

/// It has everything else. Until the repair, which may have to wait for a node that is down, it is told so like a subscriber of
/// an incomplete history.
void Subscriptions::wait_for_repair(const Client& client, ChannelLog& log, Subscriber& subscriber) {
  read_again_.push_back({turn_.ms() + kReadDamagedMs, {client.conn, &log}});
  if (subscriber.told_live || turn_.ms() < subscriber.since_ms + kAnswerMs) return;
  subscriber.told_live = true;
  subscriber.count.reset();
  turn_.emit(SendLive{client.conn, log.name, told_cursor(client.conn, log, *subscriber.cursor), false});
}

// ---- the turn -------------------------------------------------------------------------------------------------------

void Subscriptions::flush() {
  for (ChannelLog* log : catch_up_.take_finished())
    serve_awaiting(*log);
  for (const ChannelRef& log : orphans_.take_awaited())
    serve_awaiting(*log);
  for (const ChannelRef& log : versions_.take_awaited())
    serve_awaiting(*log);
  // Subscribers that are queued again wait for the next turn.
  for (std::size_t left = ready_count_; left > 0 && turn_bytes_ < kTurnBytes; --left) {
    auto& waiting = static_cast<ClientQueue<ChannelRef>&>(ready_.take());
    const ChannelRef log = waiting.items.front();
    waiting.items.pop_front();
    --ready_count_;
    if (!waiting.items.empty()) ready_.add(waiting);
    Subscriber* const subscriber = find(waiting.client, *log);
    if (subscriber == nullptr || !std::exchange(subscriber->queued, false)) continue;
    serve(waiting.client, *log, *subscriber);
  }
  start_waiting_reads();
  turn_bytes_ = 0;
}

void Subscriptions::tick() {
  const auto look_again = [this](const Key& key, bool only_awaiting) {
    Client* const client = find(key.first);
    Subscriber* const subscriber = client == nullptr ? nullptr : find(*client, *key.second);
    if (subscriber != nullptr && (subscriber->awaiting || !only_awaiting)) queue(*client, *key.second, *subscriber);
  };
  for (; !answer_by_.empty() && answer_by_.front().ms <= turn_.ms(); answer_by_.pop_front())
    look_again(answer_by_.front().subscriber, true);
  const auto later = std::stable_partition(read_again_.begin(), read_again_.end(),
                                           [this](const Deadline& again) { return again.ms <= turn_.ms(); });
  const std::vector<Deadline> due(read_again_.begin(), later);
  read_again_.erase(read_again_.begin(), later);
  for (const Deadline& again : due)
    look_again(again.subscriber, false);
}

void Subscriptions::report(CoreStatus& status) const {
  status.subscriptions = figures_.subscriptions;
  status.paused_subscriptions = figures_.paused;
  status.strokes_delivered = fan_out_.sent() + figures_.strokes_replayed;
}

std::vector<std::pair<ClientName, const ChannelLog*>> Subscriptions::paused() const {
  std::vector<std::pair<ClientName, const ChannelLog*>> paused;
  for (const auto& [conn, client] : clients_) {
    for (const auto& [log, subscriber] : client.subscribers) {
      if (subscriber.state == State::paused) paused.emplace_back(client.connection.client, log);
    }
  }
  std::sort(paused.begin(), paused.end(), [](const auto& a, const auto& b) {
    return a.first != b.first ? a.first < b.first : a.second->name < b.second->name;
  });
  return paused;
}

}  // namespace inkmesh::core
