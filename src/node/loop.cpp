#include "node/loop.h"

#include <pthread.h>

#include <algorithm>
#include <chrono>
#include <optional>
#include <stdexcept>
#include <string>
#include <thread>
#include <utility>
#include <variant>

#include "base/clock.h"
#include "base/cluster_config.h"
#include "base/random_seed.h"
#include "base/timer_scale.h"
#include "node/http/http_routes.h"
#include "node/http/listing_routes.h"
#include "node/node.h"
#include "node/process/logging.h"
#include "node/process/memory.h"
#include "node/status/metrics.h"
#include "node/status/status_json.h"
#include "node/status/warnings.h"
#include "server/http.h"

namespace inkmesh::node {
namespace {

using std::chrono::microseconds;
using std::chrono::milliseconds;
using std::chrono::steady_clock;
using std::chrono::system_clock;

// How long the parts of a turn may take. Effects are applied at its end, so a long turn delays every answer.
constexpr std::uint64_t kHandlersUsMax = 2'000;  ///< handlers that receive, send and accept
constexpr std::uint64_t kEventsUsMax = 3'000;    ///< events of peers; and again those of the store and of clients
constexpr std::uint64_t kLongHandlerUs = 300;
/// How long a stopping node waits for unfinished commits and acknowledgements.
constexpr MonotonicMs kStopWaitMs = 500;
/// How long it first goes on storing Yjs edits that wait, whose clients may be gone.
constexpr MonotonicMs kStoreEditsMs = 10'000;
constexpr std::int64_t kStopCheckMs = 5;
/// Under load, turns start at least so far apart (see Pace). Events that arrive in between share a turn, so that other threads are
/// woken less often. After a turn of kLongTurnUs that sent to a large audience, the pause is the longest, so that the audience's next strokes
/// share their writes. A long turn alone is no reason: the pause would make the next turn long, too, and never end.
constexpr std::uint64_t kTurnUsMin = 250;
constexpr std::uint64_t kTurnUsMax = 4'000;
constexpr std::uint64_t kLongTurnUs = 500;
constexpr std::size_t kLargeAudience = 16;
constexpr std::uint64_t kMeasureLoadUs = 1'000'000;
constexpr MonotonicMs kCheckMemoryMs = 100;
constexpr MonotonicMs kCheckHealthMs = 60'000;
constexpr MonotonicMs kCheckWebhooksMs = 1'000;
constexpr MonotonicMs kLogWarningsMs = 86'400'000;
constexpr std::uint64_t kMemoryMin = std::uint64_t{64} << 20;

std::vector<server::Outgoing> outgoing_of(std::vector<DocumentOutput::Frames>&& frames) {
  std::vector<server::Outgoing> all(frames.size());
  for (std::size_t i = 0; i < frames.size(); ++i) {
    all[i].to = std::move(frames[i].to);
    all[i].credit_bytes = frames[i].bytes->size();
    all[i].frames = std::move(frames[i].bytes);
    all[i].kind = ConnKind::binary;
  }
  return all;
}

DocumentSizes document_sizes() {
  DocumentSizes sizes;
  sizes.linger_ms /= timer_scale();
  return sizes;
}

Now read_clocks() {
  const auto wall = system_clock::now().time_since_epoch();
  return {monotonic_ms(), static_cast<TimeUs>(std::chrono::duration_cast<microseconds>(wall).count())};
}

}  // namespace

Loop::Loop(Parts parts)
    : parts_(std::move(parts)),
      work_(parts_.io.get_executor()),
      files_([this](ConnId conn, server::HttpResponse&& response) { parts_.server.answer(conn, std::move(response)); }),
      revocation_calls_(
          parts_.revocations,
          [this](ConnId conn, server::HttpResponse&& response) { parts_.server.answer(conn, std::move(response)); }),
      documents_(
          "yjs-" + parts_.core.hello().epoch, [this](const Channel& channel) { return parts_.core.visible(channel); },
          document_sizes()),
      document_transfers_(
          documents_, "http-" + parts_.core.hello().epoch,
          [this](ConnId conn, server::HttpResponse&& response) { parts_.server.answer(conn, std::move(response)); },
          [this](Event&& event) { step(std::move(event)); }),
      surveys_(parts_.core, random_seed()),
      survey_lookups_(parts_.core, documents_, parts_.store, parts_.inbox) {
  documents_.apply({parts_.config.limits, parts_.config.documents});
  note_list();
}

void Loop::run() {
  pthread_setname_np(pthread_self(), "loop");
  now_ = read_clocks();
  while (!stopped())
    turn();
  parts_.mesh.finish();
}

/// Under load, waits so that more events share a turn. While the core reads from the store there is no delay, because it
/// would slow down each page of a history.
void Loop::delay_turn() {
  if (stopping_ || parts_.core.reading()) return;
  std::uint64_t now_us = monotonic_us();
  if (const std::uint64_t wait = pace_.wait_us(now_us); wait > 0) {
    std::this_thread::sleep_for(microseconds(wait));
    now_us = monotonic_us();
  }
  const std::uint64_t shortest_us =
      turn_us_ >= kLongTurnUs && audience_max_ >= kLargeAudience ? kTurnUsMax : kTurnUsMin;
  pace_.begin(now_us, pace_.pause_us(now_us, shortest_us, kTurnUsMax));
}

bool Loop::events_wait() const {
  const bool taken = !received_.empty() || !answers_.empty() || !mail_.empty() || files_.waits() ||
                     documents_.has_events() || surveys_.has_output();
  return taken || parts_.mesh.waits() || parts_.inbox.waiting() > 0 || parts_.server.clients_wait();
}

/// Waits until the core has something to do. Then handlers that are ready run for at most kHandlersUsMax: clients and
/// peers that send without a pause delay neither the core nor heartbeats. The others come first in the next turn.
std::uint64_t Loop::wait_for_events() {
  guarded([this] {
    const std::uint64_t now_us = monotonic_us();
    const steady_clock::time_point until(microseconds(now_us) + milliseconds(wait_ms(now_us / 1000)));
    while (!events_wait() && parts_.io.run_one_until(until) > 0) {
    }
  });
  const std::uint64_t began_us = monotonic_us();
  run_handlers(began_us + kHandlersUsMax);
  return began_us;
}

void Loop::run_handlers(std::uint64_t until_us) {
  while (run_handler() && monotonic_us() < until_us) {
  }
}

/// False: none was ready.
bool Loop::run_handler() {
  bool ran = true;
  guarded([&] { ran = parts_.io.poll_one() > 0; });
  return ran;
}

template <typename Handlers>
void Loop::guarded(Handlers&& handlers) {
  try {
    handlers();
  } catch (const std::exception& error) {
    log(Severity::error, "a connection failed with an internal error and closes after a timeout",
        {{"error", error.what()}});
  }
}

void Loop::turn() {
  delay_turn();
  audience_max_ = 0;
  const std::uint64_t began_us = wait_for_events();

  now_ = read_clocks();
  take_events();
  advance_surveys();
  drain_when_stored();
  if (now_.monotonic_ms >= memory_checked_ms_ + kCheckMemoryMs) check_memory();
  if (now_.monotonic_ms >= next_health_ms_) check_health();
  if (!parts_.config.webhooks.empty() && now_.monotonic_ms >= next_webhooks_ms_) check_webhooks();
  if (now_.monotonic_ms >= parts_.core.next_wakeup()) step(Tick{});
  parts_.core.end_turn(now_, effects_);
  apply_effects(effects_, effect_buffers_, *this);
  release_responses();
  // After the effects, which may have the last of the revocations that this node has missed.
  if (const bool knows = parts_.core.knows_revocations(); knows != parts_.revocations.is_complete())
    parts_.revocations.mark_complete(knows);
  documents_.advance(now_.monotonic_ms, parts_.core.node_is_away());
  parts_.server.set_may_be_behind(documents_.may_be_behind());
  send_documents();

  const std::uint64_t ended_us = monotonic_us();
  const std::uint64_t took_us = ended_us - began_us;
  turn_us_ = took_us;
  ++stats_.turns;
  stats_.busy_us_total += took_us;
  stats_.turn_us_max = std::max(stats_.turn_us_max, took_us);
  measure_load(ended_us);
}

/// The CPU time of the process does not tell how much more the node can take: while processors are free, the node spends their
/// time on latency.
void Loop::measure_load(std::uint64_t now_us) {
  const std::uint64_t passed_us = now_us - load_measured_us_;
  if (passed_us < kMeasureLoadUs) return;
  const std::uint64_t busy_us = stats_.busy_us_total - busy_us_then_;
  stats_.load =
      std::min(1.0, std::max(static_cast<double>(busy_us) / static_cast<double>(passed_us), pace_.processors_busy()));
  load_measured_us_ += passed_us;
  busy_us_then_ = stats_.busy_us_total;
}

std::int64_t Loop::wait_ms(MonotonicMs now) const {
  if (stopping_) return kStopCheckMs;
  const MonotonicMs due = std::min({parts_.core.next_wakeup(), documents_.next_ms(), document_transfers_.next_ms()});
  return due > now ? static_cast<std::int64_t>(std::min<MonotonicMs>(due - now, 60'000)) : 0;
}

void Loop::check_memory() {
  memory_checked_ms_ = now_.monotonic_ms;
  const std::uint64_t max = std::max(parts_.memory_max_bytes, kMemoryMin);
  stats_.memory_max_bytes = max;
  stats_.memory_bytes = anonymous_bytes();
  const std::uint64_t used = stats_.memory_bytes;
  // Subscribers may take four fifths and connections nine tenths, so that people who draw have the rest.
  const std::uint64_t subscribers_max = max / 10 * 8;
  const bool nearly_full = used > max / 10 * 9;
  if (nearly_full != std::exchange(memory_nearly_full_, nearly_full)) {
    log(nearly_full ? Severity::warning : Severity::info,
        nearly_full ? "memory is nearly used up: addresses with many clients get no more connections. Raise "
                      "limits.memory, or add a node"
                    : "the node has memory again: it accepts new clients",
        {{"memory", stats_.memory_bytes}, {"limit", max}});
  }
  const std::uint64_t free_bytes = subscribers_max - std::min(subscribers_max, used);
  parts_.server.set_free_memory(free_bytes, nearly_full);
  documents_.set_memory(free_bytes, max / 4);
  step(FreeMemory{free_bytes, used >= max});
}

void Loop::check_health() {
  next_health_ms_ = now_.monotonic_ms + kCheckHealthMs / timer_scale();
  check_certificate();
  if (now_.monotonic_ms >= next_sample_ms_) {
    next_sample_ms_ = now_.monotonic_ms + Trends::kSampleMs;
    trends_.note(now_.monotonic_ms, room_of(parts_.store.usage()), parts_.core.status().repairs);
  }
  log_warnings();
}

/// An expired certificate keeps browsers away: the core then sends clients to other nodes.
void Loop::check_certificate() {
  const server::ServerStats server = parts_.server.stats();
  for (const std::int64_t change_s : {server.certificate_begin_s, server.certificate_end_s}) {
    const std::int64_t left_ms = change_s * 1000 - static_cast<std::int64_t>(now_.wall_us / 1000);
    if (left_ms > 0) next_health_ms_ = std::min(next_health_ms_, now_.monotonic_ms + static_cast<MonotonicMs>(left_ms));
  }
  std::string impairment = certificate_impairment(server, now_.wall_us);
  if (impairment == certificate_impairment_) return;
  certificate_impairment_ = std::move(impairment);
  Impaired impaired;
  if (!certificate_impairment_.empty()) impaired.reasons.push_back(certificate_impairment_);
  step(std::move(impaired));
}

void Loop::check_webhooks() {
  next_webhooks_ms_ = now_.monotonic_ms + kCheckWebhooksMs / timer_scale();
  parts_.webhooks.set_paused(webhook_pause(parts_.core.status(), parts_.core.knows_deletions()));
}

void Loop::log_warnings() {
  for (const Warning& warning : warnings(parts_.config, snapshot())) {
    const auto [logged, is_new] = logged_warnings_.emplace(warning.subject, now_.monotonic_ms);
    if (!is_new && now_.monotonic_ms < logged->second + kLogWarningsMs) continue;
    logged->second = now_.monotonic_ms;
    log(Severity::warning, warning.text);
  }
}

/// Handles some items, and then as many as there is time for. The others stay for the next turn.
template <typename Item, typename Handle>
void Loop::take(Batch<Item>& batch, std::uint64_t until_us, Handle&& handle) {
  constexpr std::size_t kBetweenClockReads = 8;
  for (std::size_t taken = 1; !batch.empty(); ++taken) {
    handle(batch.take());
    if (taken % kBetweenClockReads == 0 && monotonic_us() >= until_us) return;
  }
}

void Loop::take_events() {
  const auto to_core = [this](Event&& event) { step(std::move(event)); };
  if (received_.empty()) parts_.mesh.take(received_.refill());
  if (!received_.empty()) take(received_, monotonic_us() + kEventsUsMax, to_core);

  const std::uint64_t until_us = monotonic_us() + kEventsUsMax;
  // The store's answers come first: they complete earlier requests and free their memory.
  take_answers(until_us);
  take_mail(until_us);
  if (files_.waits()) files_.run(to_core, now_.monotonic_ms);
  if (now_.monotonic_ms >= document_transfers_.next_ms()) document_transfers_.run(now_.monotonic_ms);
  step_documents();
  if (parts_.server.clients_wait()) serve_waiting_clients(until_us);
  parts_.inbox.set_paused(parts_.core.behind());
}

/// Clients that the loop serves itself: one after the other, so that the next one is chosen by what each has used.
void Loop::serve_waiting_clients(std::uint64_t until_us) {
  for (std::uint64_t now_us = monotonic_us(); now_us < until_us && !parts_.core.behind();) {
    const bool served = parts_.server.serve_next();
    // Other clients may have sent something meanwhile.
    if (!served && !run_handler()) break;
    const std::uint64_t handled_us = monotonic_us();
    // A long handler sends to a large audience, and goes on in the next turn. The core's effects do not wait for that.
    if (!served && handled_us > now_us + kLongHandlerUs) break;
    // The client pays for its own requests, and not for answers of the store to others.
    take_mail(until_us);
    now_us = monotonic_us();
    if (served) parts_.server.charge_served(now_us - handled_us);
    take_answers(until_us);
  }
}

void Loop::take_answers(std::uint64_t until_us) {
  if (answers_.empty()) parts_.inbox.take_answers(answers_.refill());
  take(answers_, until_us, [this](Event&& event) { step(std::move(event)); });
}

void Loop::take_mail(std::uint64_t until_us) {
  if (mail_.empty()) parts_.inbox.take_mail(mail_.refill());
  take(mail_, until_us, [this](Mail&& mail) { handle(std::move(mail)); });
}

void Loop::step(Event&& event) {
  ++stats_.events;
  if (auto* publish = std::get_if<Publish>(&event)) {
    publish->is_op_unread = !parts_.store.is_new_op(publish->channel, publish->client, publish->op);
  }
  parts_.core.step(std::move(event), now_, effects_);
}

/// Also the events that came of the core's last effects.
void Loop::step_documents() {
  if (!documents_.has_events()) return;
  for (Event& event : documents_.take_events())
    step(std::move(event));
}

void Loop::send_documents() {
  DocumentOutput output = documents_.take_output();
  document_transfers_.take(output.answers, now_.monotonic_ms);
  // Credit has no effects. If a subscriber goes on, the core's next_wakeup() is now.
  for (const SendCredit& credit : output.credits)
    step(credit);
  if (!output.frames.empty()) send_to_clients(outgoing_of(std::move(output.frames)));
  for (DocumentOutput::Close& close : output.closes)
    parts_.server.close(close.conn, close.code, std::move(close.reason));
  for (const DocumentOutput::Pause& pause : output.pauses)
    parts_.server.pause(pause.conn, pause.paused);
  for (const std::string& room : output.full_rooms) {
    log(Severity::warning,
        "a Yjs document has reached limits.document: raise it, delete content, or copy the content to a new room",
        {{"room", room}, {"limit", std::uint64_t{parts_.config.limits.document_bytes}}});
  }
  for (DocumentJob& job : output.jobs) {
    document_jobs_.run(job.share, [this, run = std::move(job.run)] { parts_.inbox.put(run()); });
  }
}

void Loop::handle_written(const std::vector<SendCredit>& written) {
  for (const SendCredit& one : written) {
    if (!documents_.on_credit(one, now_.monotonic_ms)) step(one);
  }
}

void Loop::handle(Mail&& mail) {
  if (auto* event = std::get_if<Event>(&mail)) {
    if (std::holds_alternative<Drain>(*event)) {
      documents_.hurry();
      drain_by_ms_ = now_.monotonic_ms + kStoreEditsMs;
      return;
    }
    if (const auto* const closed = std::get_if<ConnClosed>(event))
      documents_.on_closed(closed->conn, now_.monotonic_ms);
    step(std::move(*event));
  } else if (const auto* written = std::get_if<std::vector<SendCredit>>(&mail)) {
    handle_written(*written);
  } else if (auto* of_document = std::get_if<DocumentRequest>(&mail)) {
    documents_.take(std::move(*of_document), now_.monotonic_ms);
    step_documents();
  } else if (const auto* result = std::get_if<DocumentResult>(&mail)) {
    documents_.take(*result, now_.monotonic_ms);
  } else if (auto* request = std::get_if<server::HttpRequest>(&mail)) {
    serve(std::move(*request));
  } else if (auto* done = std::get_if<surveys::LookupDone>(&mail)) {
    surveys_.take(std::move(*done));
  } else if (const auto* settings = std::get_if<NewSettings>(&mail)) {
    apply(*settings);
  } else if (auto* reload = std::get_if<ReloadState>(&mail)) {
    reload_ = std::move(*reload);
  } else {
    stopping_ = true;
    stop_by_ms_ = now_.monotonic_ms + kStopWaitMs;
  }
}

void Loop::apply(const NewSettings& settings) {
  parts_.server.apply(settings.server);
  parts_.mesh.apply(settings.config.nodes, settings.key.get());
  parts_.config = settings.config;
  parts_.memory_max_bytes = settings.memory_max_bytes;
  documents_.apply({settings.config.limits, settings.config.documents});
  parts_.rewriter.set_within_days(settings.config.storage.rewrite_within_days);
  next_health_ms_ = 0;  // the certificate may be another one
  step(LimitsChanged{settings.config.limits, settings.config.auth.has_value()});
  step(ListChanged{node_list(settings.config), addresses_hash(settings.config), settings.config.nodes});
}

std::vector<NodeId> Loop::nodes_in_force() const {
  const MutexLock lock(list_mutex_);
  return nodes_in_force_;
}

void Loop::note_list() {
  const MutexLock lock(list_mutex_);
  nodes_in_force_ = parts_.core.list_in_force().nodes;
}

void Loop::serve(server::HttpRequest&& request) {
  const ConnId conn = request.conn;
  HttpAction action = route(std::move(request));
  if (const auto* kind = std::get_if<Report>(&action)) {
    if (*kind == Report::status && relay_status(request)) return;
    if (*kind == Report::give_up) return give_up(conn, request.target);
  }
  if (auto* survey = std::get_if<surveys::Request>(&action)) {
    if (!surveys_.begin(conn, std::move(*survey), now_.monotonic_ms)) parts_.server.answer(conn, too_many_listings());
    return;
  }
  if (auto* file = std::get_if<server::Allowed<StoreFile>>(&action))
    return files_.begin(std::move(*file), now_.monotonic_ms);
  if (auto* file = std::get_if<server::Allowed<LoadFile>>(&action))
    return files_.begin(std::move(*file), now_.monotonic_ms);
  if (auto* document = std::get_if<server::Allowed<StoreDocument>>(&action))
    return document_transfers_.begin(std::move(*document), now_.monotonic_ms);
  if (auto* document = std::get_if<server::Allowed<LoadDocument>>(&action))
    return document_transfers_.begin(std::move(*document), now_.monotonic_ms);
  if (auto* call = std::get_if<RevocationCall>(&action)) {
    if (const auto revoke = revocation_calls_.begin(std::move(*call), wall_s())) step(*revoke);
    return;
  }
  if (auto* follow = std::get_if<server::Allowed<server::FollowEvents>>(&action))
    return parts_.server.follow(std::move(*follow));
  if (auto* event = std::get_if<server::Allowed<Event>>(&action)) return step(event->take());

  auto* ready_made = std::get_if<server::HttpResponse>(&action);
  server::HttpResponse response =
      ready_made != nullptr ? std::move(*ready_made) : report(std::get<Report>(action), request.target);
  parts_.server.answer(conn, std::move(response));
}

server::HttpResponse Loop::report(Report kind, std::string_view target) {
  if (kind == Report::ready) return readiness(parts_.core.status());
  if (kind == Report::begin_verify) parts_.store_threads.verify();
  server::HttpResponse response;
  if (kind == Report::verify || kind == Report::begin_verify) {
    response.status = kind == Report::verify ? 200 : 202;
    response.body = verify_json(snapshot());
  } else if (kind == Report::nodes) {
    response.body = nodes_json(parts_.config, parts_.core.status());
  } else if (kind == Report::metrics) {
    response.content_type = kMetricsContentType;
    response.body = metrics_text(snapshot());
  } else {
    response.body = status_json(parts_.config, snapshot(), server::parameter_of(target, "channel"));
  }
  return response;
}

void Loop::give_up(ConnId conn, std::string_view target) {
  auto asked = read_give_up(target, parts_.core.status());
  if (auto* refusal = std::get_if<server::HttpResponse>(&asked)) return parts_.server.answer(conn, std::move(*refusal));
  step(std::get<GiveUpNodes>(std::move(asked)));
  held_.hold(conn, report(Report::status, target), now_.monotonic_ms);
}

/// The store does not wake the loop after a MetaEntry, but the core's next tick does.
void Loop::release_responses() {
  if (held_.empty()) return;
  for (auto& [conn, response] : held_.release(parts_.store_threads.stats().meta, now_.monotonic_ms))
    parts_.server.answer(conn, std::move(response));
}

/// False: the request is for this node's own status.
bool Loop::relay_status(const server::HttpRequest& request) {
  const NodeId peer = server::parameter_of(request.target, "node");
  if (peer.empty() || peer == parts_.core.hello().node) return false;
  const std::optional<bool> can_ask = parts_.core.can_send(peer, Capability::surveys);
  const Channel channel = server::parameter_of(request.target, "channel");
  const surveys::Request asked{StatusWanted{valid_channel(channel) ? channel : Channel()}, {}, {peer}};
  if (!can_ask) {
    parts_.server.answer(request.conn, server::http_error(404, "there is no node with this id in the cluster"));
  } else if (!*can_ask) {
    parts_.server.answer(request.conn, server::http_error(504, "this node has no link to " + peer));
  } else if (!surveys_.begin(request.conn, asked, now_.monotonic_ms)) {
    parts_.server.answer(request.conn,
                         server::http_error(503, "too many requests wait for the status of other nodes: try again"));
  }
  return true;
}

void Loop::advance_surveys() {
  surveys_.advance(now_.monotonic_ms);
  if (!surveys_.has_output()) return;
  surveys::Output output = surveys_.take_output();
  for (RelayToPeer& message : output.messages)
    step(std::move(message));
  std::optional<Snapshot> now;
  for (surveys::Lookup& lookup : output.lookups) {
    if (const auto* const wanted = std::get_if<StatusWanted>(&lookup.question)) {
      StatusReport status{status_json(parts_.config, now ? *now : now.emplace(snapshot()), wanted->channel)};
      if (status.json.size() > kStatusBytesMax) status.json.clear();
      surveys_.take(surveys::LookupDone{lookup.ticket, std::move(status)});
    } else if (auto* const given = std::get_if<LogsGiven>(&lookup.question)) {
      step(MergeLogs{lookup.ticket, std::move(*given)});
    } else {
      if (const auto notice = backup_notice_in(lookup.question)) note_backup(*notice);
      survey_lookups_.begin(std::move(lookup));
    }
  }
  for (surveys::Result& result : output.results) {
    if (result.backup) {
      result.backup->keep = parts_.config.keep;
      result.backup->ack = parts_.config.ack;
    }
    parts_.server.answer(result.conn, response_to(result));
  }
}

void Loop::note_backup(const BackupNotice& notice) {
  parts_.backup = parts_.backup.of_cluster(parts_.core.status().cluster_id);
  parts_.backup.take(notice, now_.wall_us / 1'000'000);
  parts_.store_threads.submit(parts_.backup.entry());
}

/// A core that drains takes no more strokes. So it gets Drain only after StopLoop, which follows the last request of a client.
void Loop::drain_when_stored() {
  if (drain_by_ms_ == 0 || !stopping_) return;
  if ((documents_.has_uploads() || parts_.core.reading()) && now_.monotonic_ms < drain_by_ms_) return;
  if (documents_.has_uploads())
    log(Severity::warning, "the node stops before it has stored all Yjs edits: clients that return send them again");
  drain_by_ms_ = 0;
  stop_by_ms_ = now_.monotonic_ms + kStopWaitMs;
  step(Drain{});
}

bool Loop::stopped() const {
  if (!stopping_ || drain_by_ms_ != 0) return false;
  if (now_.monotonic_ms >= stop_by_ms_) return true;
  return parts_.store_threads.stats().queue_now == 0 && parts_.inbox.waiting() == 0 &&
         parts_.core.status().pending_acks == 0;
}

Snapshot Loop::snapshot() const {
  Snapshot now;
  now.core = parts_.core.status();
  now.server = parts_.server.stats();
  now.mesh = parts_.mesh.stats();
  now.store_threads = parts_.store_threads.stats();
  now.store = parts_.store.usage();
  now.verify = parts_.store_threads.verify_progress();
  now.loop = stats_;
  now.loop.waiting = parts_.inbox.waiting() + answers_.size() + mail_.size();
  now.loop.refused = parts_.inbox.refused();
  now.documents = documents_.stats();
  now.revocations = parts_.revocations.count_in_force(wall_s());
  count_people(now.core);
  now.process = process_usage();
  now.reload = reload_;
  now.loopback = parts_.loopback;
  now.store_full_in_s = trends_.full_in_s();
  now.repairs_in_week = trends_.repairs_in_week(now.core.repairs);
  now.time_us = now_.wall_us;
  now.rewrite_failure = parts_.rewriter.failure();
  now.webhooks = parts_.webhooks.status();
  now.backup = parts_.backup.of_cluster(now.core.cluster_id);
  now.dev_controls = parts_.dev_controls;
  return now;
}

/// For operators, people at a document are subscribers, and the document's own connection is none.
void Loop::count_people(CoreStatus& core) const {
  for (ChannelStatus& channel : core.busy_channels)
    channel.subscribers += documents_.people(channel.name);
  const DocumentStats documents = documents_.stats();
  core.subscriptions = core.subscriptions - std::min(core.subscriptions, documents.open) + documents.people;
}

void Loop::send_to_clients(std::vector<server::Outgoing>&& frames) {
  for (const server::Outgoing& one : frames)
    audience_max_ = std::max(audience_max_, one.to->size());
  parts_.server.send(std::move(frames));
}

void Loop::answer_http(HttpAnswer&& answer) {
  if (files_.take(answer) || document_transfers_.take(answer)) return;
  if (const auto* ack = std::get_if<SendAck>(&answer); ack != nullptr && revocation_calls_.take(*ack)) return;
  if (const auto* error = std::get_if<SendError>(&answer)) revocation_calls_.forget(error->conn);
  std::visit([this](const auto& any) { parts_.server.answer(any.conn, response_to(any)); }, answer);
}

void Loop::tell_documents(DocumentNews&& news) {
  documents_.take(std::move(news), now_.monotonic_ms);
}

void Loop::close_client(ConnId conn, const std::string& reason) {
  parts_.server.close(conn, kCloseServiceRestart, reason);
}

void Loop::take_clients(const TakeClients& take) {
  parts_.server.refuse_clients(take.takes ? std::string() : take.reason);
}

/// The server sees the new version of the table, and checks its connections.
void Loop::revoke_tokens(const Revocation& revocation) {
  parts_.revocations.add(revocation, wall_s());
}

void Loop::submit(StoreRequest&& request) {
  if (const auto* entry = std::get_if<MetaEntry>(&request); entry != nullptr && entry->name == kSetBackEntry)
    parts_.webhooks.note_loss();
  std::visit([this](auto& any) { parts_.store_threads.submit(std::move(any)); }, request);
}

void Loop::submit(MeshRequest&& request) {
  if (std::holds_alternative<SetPeers>(request)) note_list();
  std::visit([this](const auto& any) { parts_.mesh.send(any); }, request);
}

/// The core takes no event while its effects are applied, so a question waits for the next turn.
void Loop::take_relayed(RelayFromPeer&& relayed) {
  std::visit([&](auto& message) { surveys_.take(relayed.peer, std::move(message)); }, relayed.message);
}

void Loop::take_receipts(LogsMerged&& merged) {
  surveys_.take(surveys::LookupDone{merged.ticket, std::move(merged.receipts)});
}

void Loop::write_log(const LogLine& line) {
  log(line.severity, line.text);
}

void Loop::halt(const Halt& halt) {
  end_process(halt.cannot_start ? kExitCannotStart : kExitHalted, halt.reason);
}

}  // namespace inkmesh::node
