#include "node/loop.h"

#include <pthread.h>

#include <algorithm>
#include <chrono>
#include <memory>
#include <stdexcept>
#include <string>
#include <thread>
#include <utility>
#include <variant>

#include "base/clock.h"
#include "base/cluster_config.h"
#include "base/invariant.h"
#include "base/timer_scale.h"
#include "base/turn_pause.h"
#include "node/hidden_addresses.h"
#include "node/node.h"
#include "node/process/logging.h"
#include "node/process/memory.h"
#include "node/reports.h"
#include "node/status/warnings.h"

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
constexpr MonotonicMs kStopCheckMs = 5;
/// How soon the loop notices that the store has caught up. Throttled clients wait for that.
constexpr MonotonicMs kBacklogCheckMs = 2;
constexpr std::uint64_t kMeasureLoadUs = 1'000'000;
constexpr MonotonicMs kCheckMemoryMs = 100;
constexpr MonotonicMs kCheckTokensMs = 1'000;
constexpr MonotonicMs kCheckHealthMs = 60'000;
constexpr MonotonicMs kLogWarningsMs = 86'400'000;
constexpr std::uint64_t kMemoryMin = std::uint64_t{64} << 20;

Now read_clocks() {
  const auto wall = system_clock::now().time_since_epoch();
  return {monotonic_ms(), static_cast<TimeUs>(std::chrono::duration_cast<microseconds>(wall).count())};
}

}  // namespace

Loop::Loop(NodeParts parts, const Wiring& wiring)
    : parts_(std::move(parts)), routes_(wiring.routes), work_(parts_.io.get_executor()) {
  parts_.memory_max_bytes = std::max(parts_.memory_max_bytes, kMemoryMin);
  Host& host = *this;
  if (wiring.services != nullptr) services_ = wiring.services(host);
  services_.push_back(std::make_unique<Reports>(host));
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
  begin_turn(pace_, now_us, turn_us_, audience_max_);
}

bool Loop::events_wait() const {
  const bool taken = !received_.empty() || !answers_.empty() || !mail_.empty();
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

/// The order of a turn. Services keep the order of their list at each step.
void Loop::turn() {
  delay_turn();
  const std::uint64_t began_us = wait_for_events();
  now_ = read_clocks();

  take_from_peers();
  const std::uint64_t until_us = monotonic_us() + kEventsUsMax;
  take_answers(until_us);  // before requests: the store's answers complete earlier ones, and free their memory
  take_mail(until_us);
  run_services();
  if (parts_.server.clients_wait()) serve_waiting_clients(until_us);
  parts_.inbox.set_paused(parts_.core.behind());
  if (const bool has = parts_.store.has_backlog(); std::exchange(store_has_backlog_, has) != has)
    step(StoreBacklog{has});
  drain_when_stored();
  if (now_.monotonic_ms >= memory_checked_ms_ + kCheckMemoryMs) check_memory();
  if (now_.monotonic_ms >= next_health_ms_) check_health();
  if (now_.monotonic_ms >= tokens_checked_ms_ + kCheckTokensMs) check_tokens();
  if (now_.monotonic_ms >= parts_.core.next_wakeup()) tick_core();

  parts_.core.end_turn(now_, effects_);
  audience_max_ = 0;
  if (hides_addresses(parts_.config)) hide_addresses(effects_);
  apply_effects(effects_, effect_buffers_, *this);
  // After the effects, which may have the last of the revocations that this node has missed.
  if (const bool knows = parts_.core.knows_revocations(); knows != parts_.revocations.is_complete())
    parts_.revocations.mark_complete(knows);
  if (const bool has = parts_.core.has_backlog(); std::exchange(has_backlog_, has) != has)
    parts_.server.set_backlog(has);
  end_services_turn();
  count_turn(began_us);
}

/// The watchdog asks only whether the loop turns. A restart would not help a hanging disk, and would hide it from the status.
void Loop::tick_core() {
  step(Tick{parts_.store_threads.progress()});
  if (parts_.core.wants_test_write()) parts_.store_threads.test_write();
  parts_.server.set_hashes_names(!parts_.core.has_peer_without(Capability::hashed_names));
  parts_.inbox.note_turn(now_.monotonic_ms);
  watchdog_.feed(now_.monotonic_ms);
}

void Loop::run_services() {
  for (const auto& service : services_)
    service->run();
}

void Loop::end_services_turn() {
  for (const auto& service : services_)
    service->end_turn();
}

void Loop::count_turn(std::uint64_t began_us) {
  const std::uint64_t ended_us = monotonic_us();
  const std::uint64_t took_us = ended_us - began_us;
  turn_us_ = took_us;
  ++stats_.turns;
  stats_.turn_durations.add(took_us);
  stats_.turn_us_max = std::max(stats_.turn_us_max, took_us);
  measure_load(ended_us);
}

/// The CPU time of the process does not tell how much more the node can take: while processors are free, the node spends their
/// time on latency.
void Loop::measure_load(std::uint64_t now_us) {
  const std::uint64_t passed_us = now_us - load_measured_us_;
  if (passed_us < kMeasureLoadUs) return;
  const std::uint64_t busy_us = stats_.turn_durations.sum_us - busy_us_then_;
  stats_.load =
      std::min(1.0, std::max(static_cast<double>(busy_us) / static_cast<double>(passed_us), pace_.processors_busy()));
  load_measured_us_ += passed_us;
  busy_us_then_ = stats_.turn_durations.sum_us;
}

std::int64_t Loop::wait_ms(MonotonicMs now) const {
  MonotonicMs due = stopping_ ? now + kStopCheckMs : parts_.core.next_wakeup();
  if (store_has_backlog_) due = std::min(due, now + kBacklogCheckMs);
  for (const auto& service : services_)
    due = std::min(due, service->next_ms());
  return due > now ? static_cast<std::int64_t>(std::min<MonotonicMs>(due - now, 60'000)) : 0;
}

void Loop::check_memory() {
  memory_checked_ms_ = now_.monotonic_ms;
  const std::uint64_t max = parts_.memory_max_bytes;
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
  parts_.store.set_free_memory(free_bytes);
  offer_and_step(FreeMemory{free_bytes, used >= max});
}

void Loop::check_health() {
  next_health_ms_ = now_.monotonic_ms + kCheckHealthMs / timer_scale();
  check_certificate();
  log_warnings();
}

/// An expired certificate keeps browsers away: the core then sends clients to other nodes.
void Loop::check_certificate() {
  const server::ServerStats server = parts_.server.stats();
  for (const std::int64_t change_s : {server.certificate_begin_s, server.certificate_end_s}) {
    const std::int64_t left_ms = change_s * 1000 - static_cast<std::int64_t>(now_.wall_us / 1000);
    if (left_ms > 0) next_health_ms_ = std::min(next_health_ms_, now_.monotonic_ms + static_cast<MonotonicMs>(left_ms));
  }
  Impaired impaired;
  std::optional<ProblemCode> code;
  if (const auto impairment = certificate_impairment(server, now_.wall_us)) {
    impaired.reasons.push_back(*impairment);
    code = impairment->code;
  }
  if (std::exchange(certificate_impairment_, code) == code) return;
  step(std::move(impaired));
}

void Loop::check_tokens() {
  tokens_checked_ms_ = now_.monotonic_ms;
  const std::string line = token_watch_.update(parts_.server.refusals().tokens(), now_.monotonic_ms);
  if (!line.empty()) log(Severity::warning, "this node " + line);
}

void Loop::log_warnings() {
  const Snapshot now = snapshot();
  std::vector<Problem> all = warnings(parts_.config, now);
  if (auto note = largest_drawings(parts_.config, now)) all.push_back(std::move(*note));
  for (const Problem& warning : all) {
    const auto [logged, is_new] = logged_warnings_.emplace(warning.code, now_.monotonic_ms);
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

void Loop::take_from_peers() {
  if (received_.empty()) parts_.mesh.take(received_.refill());
  if (!received_.empty())
    take(received_, monotonic_us() + kEventsUsMax, [this](Event&& event) { step(std::move(event)); });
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

bool Loop::offer(const Event& event) {
  return std::any_of(services_.begin(), services_.end(),
                     [&event](const auto& service) { return service->take_event(event); });
}

bool Loop::offer(Effect& effect) {
  return std::any_of(services_.begin(), services_.end(),
                     [&effect](const auto& service) { return service->take_effect(effect); });
}

void Loop::offer_and_step(Event&& event) {
  require(!offer(event), "no service keeps news of the node from the core");
  step(std::move(event));
}

void Loop::pass_on(server::ServiceRequest& request) {
  const auto takes = [&request](const auto& service) { return service->take_request(request); };
  require(std::any_of(services_.begin(), services_.end(), takes), "each route has its service");
}

void Loop::handle_written(const std::vector<SendCredit>& written) {
  for (const SendCredit& one : written) {
    if (kind_of(one.conn) != ConnKind::binary || !offer(Event{one})) step(one);
  }
}

void Loop::handle(Mail&& mail) {
  if (auto* event = std::get_if<Event>(&mail)) {
    if (std::holds_alternative<Drain>(*event)) {
      offer(*event);
      drain_by_ms_ = now_.monotonic_ms + kDrainMs;
    } else if (std::holds_alternative<ConnClosed>(*event)) {
      offer_and_step(std::move(*event));
    } else {
      step(std::move(*event));
    }
  } else if (const auto* written = std::get_if<std::vector<SendCredit>>(&mail)) {
    handle_written(*written);
  } else if (auto* for_service = std::get_if<server::ServiceRequest>(&mail)) {
    pass_on(*for_service);
  } else if (auto* request = std::get_if<server::HttpRequest>(&mail)) {
    serve(std::move(*request));
  } else if (const auto* demand = std::get_if<server::AnswerDemand>(&mail)) {
    for (const auto& service : services_)
      service->on_demand(*demand);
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
  parts_.memory_max_bytes = std::max(settings.memory_max_bytes, kMemoryMin);
  parts_.rewriter.set_within_days(settings.config.storage.rewrite_within_days);
  next_health_ms_ = 0;  // the certificate may be another one
  offer_and_step(LimitsChanged{settings.config.limits, settings.config.auth.has_value(), settings.config.size_limits});
  step(ListChanged{node_list(settings.config), addresses_hash(settings.config), settings.config.nodes});
}

std::vector<NodeId> Loop::nodes_in_force() const {
  const MutexLock lock(list_mutex_);
  return nodes_in_force_;
}

void Loop::reload_services(const ClusterConfig& next) const {
  for (const auto& service : services_)
    service->reload(next);
}

void Loop::note_list() {
  const MutexLock lock(list_mutex_);
  nodes_in_force_ = parts_.core.list_in_force().nodes;
}

void Loop::serve(server::HttpRequest&& request) {
  const ConnId conn = request.conn;
  server::HttpAction action = server::dispatch(routes_, std::move(request));
  if (auto* allowed = std::get_if<server::Allowed<Event>>(&action)) {
    Event event = allowed->take();
    // The core does not answer signals.
    if (const auto* const signal = std::get_if<SignalSent>(&event)) {
      server::HttpResponse response =
          signal_rates_.admit(*signal, parts_.config.limits.signal_per_s, now_.monotonic_ms);
      const bool is_refused = response.status != 202;
      answer(conn, std::move(response));
      if (is_refused) return;
    }
    return step(std::move(event));
  }
  if (auto* follow = std::get_if<server::Allowed<server::FollowEvents>>(&action))
    return parts_.server.follow(std::move(*follow));
  if (auto* for_service = std::get_if<server::ServiceRequest>(&action)) return pass_on(*for_service);
  answer(conn, std::get<server::HttpResponse>(std::move(action)));
}

/// A core that drains takes no more strokes. So it gets Drain only after StopLoop, which follows the last request of a client.
void Loop::drain_when_stored() {
  if (drain_by_ms_ == 0 || !stopping_) return;
  if ((parts_.core.reading() && now_.monotonic_ms < drain_by_ms_) || offer(Event{Drain{}})) return;
  drain_by_ms_ = 0;
  stop_by_ms_ = now_.monotonic_ms + kStopWaitMs;
  snapshot();  // stores the last findings about the disk
  step(Drain{});
}

bool Loop::stopped() const {
  if (!stopping_ || drain_by_ms_ != 0) return false;
  if (now_.monotonic_ms >= stop_by_ms_) return true;
  return parts_.store_threads.stats().queue_now == 0 && parts_.inbox.waiting() == 0 &&
         parts_.core.status().pending_acks == 0;
}

/// It reads nothing from the disk, because the status matters most when that hangs.
Snapshot Loop::snapshot() {
  Snapshot now;
  now.core = parts_.core.status();
  now.server = parts_.server.stats();
  now.mesh = parts_.mesh.stats();
  now.store_threads = parts_.store_threads.stats();
  now.store = parts_.store.last_usage();
  now.verify = parts_.store_threads.verify_progress();
  now.loop = stats_;
  now.loop.waiting = parts_.inbox.waiting() + answers_.size() + mail_.size();
  now.loop.refused = parts_.inbox.refused();
  now.revocations = parts_.revocations.size();
  now.process = process_usage();
  now.reload = reload_;
  now.loopback = parts_.loopback;
  now.time_us = now_.wall_us;
  now.rewrite_failure = parts_.rewriter.failure();
  now.dev_controls = parts_.dev_controls;
  for (const auto& service : services_)
    service->report(now);
  watch_disk(now);
  if (store_fills(now)) now.largest = parts_.store_threads.largest_drawings();
  now.refused_tokens = token_watch_.describe(now.server.tokens);
  return now;
}

/// With each snapshot, so that a restart forgets nothing that the node has reported.
void Loop::watch_disk(Snapshot& now) {
  DiskWatch::Duties duties = disk_watch_.update(now, now_.monotonic_ms);
  if (duties.entry) parts_.store_threads.submit(std::move(*duties.entry));
  if (duties.scrubs) parts_.store_threads.verify();
}

void Loop::send_to_clients(std::vector<server::Outgoing>&& frames) {
  for (const server::Outgoing& one : frames)
    audience_max_ = std::max(audience_max_, one.to->size());
  parts_.server.send(std::move(frames));
}

void Loop::answer_http(HttpAnswer&& of_core) {
  std::visit([this](const auto& any) { answer(any.conn, response_to(any)); }, of_core);
}

void Loop::close_client(ConnId conn, const std::string& reason) {
  parts_.server.close(conn, kCloseServiceRestart, reason);
}

void Loop::count_refusal(ErrorCode code) {
  parts_.server.refusals().count_message(code);
}

void Loop::take_clients(const TakeClients& take) {
  parts_.server.refuse_clients(take.takes ? std::string() : take.reason);
}

/// The server sees the new version of the table, and checks its connections.
void Loop::revoke_tokens(const Revocation& revocation) {
  parts_.revocations.add(revocation);
}

void Loop::submit(StoreRequest&& request) {
  std::visit([this](auto& any) { parts_.store_threads.submit(std::move(any)); }, request);
}

void Loop::submit(MeshRequest&& request) {
  if (std::holds_alternative<SetPeers>(request)) note_list();
  std::visit([this](const auto& any) { parts_.mesh.send(any); }, request);
}

void Loop::write_log(const LogLine& line) {
  log(line.severity, line.text);
}

void Loop::halt(const Halt& halt) {
  end_process(halt.cannot_start ? kExitCannotStart : kExitHalted, halt.reason);
}

}  // namespace inkmesh::node
