#include "sim_node.h"

#include <algorithm>
#include <utility>
#include <variant>

#include "base/invariant.h"
#include "bounds.h"
#include "describe.h"
#include "inkmesh/core_status.h"
#include "inkmesh/problem_codes.h"
#include "places.h"

namespace inkmesh::sim {
namespace {

constexpr std::uint64_t kTurnsPerInvariantCheck = 16;
constexpr std::size_t kBacklogTurns = 64;
constexpr TimeUs kWallBaseUs = 1'763'890'000'000'000;

/// An event that waits this long for its turn is trouble.
constexpr SimUs kSlowUs = 100_ms;

struct BrokenInvariant {
  const char* what;
};

bool is_joining_or_removed(const CoreStatus& status) {
  const std::vector<Problem>& reasons = status.not_ready_reasons;
  return !reasons.empty() && (reasons[0].code == ProblemCode::joining || reasons[0].code == ProblemCode::removed);
}

}  // namespace

SimNode::SimNode(const Wiring& wiring, NodeIndex index, Random random)
    : wiring_(wiring),
      index_(index),
      random_(random),
      copies_(wiring.options.replicas, wiring.options.ack),
      server_(wiring.agenda, random_.split(), wiring.options, [this](Event&& event) { feed(std::move(event)); }) {
  monotonic_base_ms_ = random_.below(1'000'000);
  on_broken_invariant = [](const char* what) { throw BrokenInvariant{what}; };
}

Now SimNode::now() const {
  const SimUs now_us = wiring_.agenda.now();
  const auto wall = static_cast<std::int64_t>(kWallBaseUs + now_us) + clock_offset_us_;
  return Now{monotonic_base_ms_ + now_us / 1000, static_cast<TimeUs>(wall)};
}

void SimNode::record(const Channel& channel, const std::string& text) {
  // Client names are easier to read than connection numbers.
  const auto name = [this](std::uint64_t conn) {
    const ClientName* client = server_.client(conn);
    return client != nullptr ? *client : "conn" + std::to_string(conn);
  };
  wiring_.trace.line(wiring_.agenda.now(), channel, id() + " " + replace_conns(text, name));
}

// ---- the process

std::optional<NodeState> SimNode::plan() {
  const NodeState stored = state();
  // See crash_with().
  const bool is_leaving =
      stored.list && !given_.nodes.empty() && std::count(given_.nodes.begin(), given_.nodes.end(), id()) == 0;
  if (!is_leaving) given_ = file();
  const StoreAtStart content = store_.at_start();
  StartPlan plan = plan_start(stored, {id(), given_, address_, content.channels + content.deletions == 0});
  if (plan.refusal != StartPlan::Refusal::none) return std::nullopt;
  for (const MetaEntry& entry : entries_at_start(plan.state))
    store_.set_meta(entry);
  return std::move(plan.state);
}

void SimNode::edit_state(const std::function<void(NodeState&)>& edit) {
  NodeState edited = state();
  edit(edited);
  for (const MetaEntry& entry : entries_at_start(edited))
    store_.set_meta(entry);
}

void SimNode::start() {
  if (up() || absent_) return;
  std::optional<NodeState> planned = plan();
  if (!planned) return wiring_.checker.violation({}, id() + " refuses to start");
  ++starts_;
  started_at_ = wiring_.agenda.now();
  epoch_ = epoch_from_bits(random_.next());
  CoreSettings settings;
  settings.self = id();
  settings.epoch = epoch_;
  settings.addresses = addresses_;
  settings.meta = store_.meta();
  static_cast<NodeList&>(settings) = given_;
  settings.state = std::move(*planned);
  contacts_ = {settings.state.list->nodes.begin(), settings.state.list->nodes.end()};
  former_keys_.clear();
  for (const auto& [node, known] : settings.state.nodes) {
    if (!known.entry.keys.empty()) known_keys_[node] = known.entry.keys.front();
  }
  settings.entries = read_entries();
  note_trouble();
  store_high_ = false;
  settings.durability = wiring_.options.durability;
  settings.client_limits.outbox_bytes = static_cast<std::uint32_t>(wiring_.options.outbox_bytes);
  settings.limits = wiring_.options.limits;
  settings.limits.filter_words = wiring_.options.filter_words;
  settings.compact_after_ms = wiring_.options.compact_after_ms;
  settings.extra_copies_ms = wiring_.options.extra_copies_ms;
  if (wiring_.options.keep_strokes != 0) settings.keep = {{"*", 0, wiring_.options.keep_strokes, 0}};
  settings.seed = random_.next();
  if (wiring_.trace.recording()) record({}, "starts as " + origin());
  disk_ =
      std::make_unique<Disk>(wiring_.agenda, random_.split(), wiring_.options, store_,
                             Disk::Callbacks{[this](Event&& event) { feed(std::move(event)); },
                                             [this](const Append& append) { stored(append); },
                                             [this](const std::string& reason) {
                                               wiring_.checker.violation({}, id() + "'s store is broken: " + reason);
                                             }});
  core_ = std::make_unique<Core>(std::move(settings), store_.at_start());
  store_.begin_process(epoch_);
  surveys_ = std::make_unique<surveys::Surveys>(*core_, std::uint64_t{starts_} << 32U);
  inbox_.clear();
  fed_at_.clear();
  turn_set_ = false;
  tick_at_ = 0;
  if (wiring_.options.people != 0) open_documents();
  wiring_.network.node_started(index_);
  disk_->check_fill();
  schedule_tick();
}

NodeList SimNode::file_with(std::vector<NodeId> nodes) const {
  NodeList file{std::move(nodes), copies_.first, copies_.second};
  if (has_places_) file.places = places_of(wiring_.options, wiring_.ids);
  file.ack_zones =
      std::min({wiring_.options.ack_zones, file.ack, static_cast<unsigned>(spread_of(file, file.nodes).zones)});
  return file;
}

std::vector<NodeSettings> SimNode::read_entries() {
  std::vector<NodeSettings> entries;
  if (!wiring_.options.has_keys) return entries;
  for (const NodeId& node : given_.nodes) {
    const auto key = file_keys_.find(node);
    known_keys_[node] = key == file_keys_.end() ? "key of " + node : key->second;
    entries.push_back({node, {}, {}, {}, {}, {}, {known_keys_[node]}});
  }
  return entries;
}

KeyView SimNode::view_of(const SimNode& other) const {
  if (!wiring_.options.has_keys) return KeyView::listed;
  const std::string& key = other.known_keys_.at(other.id());
  if (contacts_.count(other.id()) != 0) return known_keys_.at(other.id()) == key ? KeyView::listed : KeyView::other;
  return former_keys_.count(key) != 0 ? KeyView::former : KeyView::unknown;
}

void SimNode::reload(const NodeList& file) {
  if (!up()) return;
  given_ = file;
  feed(ListChanged{file, addresses_, read_entries()});
}

void SimNode::crash_with(const NodeList& file) {
  if (!up()) return;
  crash(false);
  given_ = file;
}

std::optional<Hello> SimNode::hello() const {
  if (!up() || wiring_.agenda.now() < paused_until_) return std::nullopt;
  Hello hello = core_->hello();
  hello.profile.capabilities = capabilities_;
  return hello;
}

void SimNode::open_documents() {
  SimDocuments::Ports ports;
  ports.feed = [this](Event&& event) {
    if (const auto* publish = std::get_if<Publish>(&event))
      wiring_.checker.published(publish->channel, publish->client, publish->op, {publish->data, publish->removes});
    feed(std::move(event));
  };
  ports.visible = [this](const Channel& channel) { return core_->visible(channel); };
  ports.wake = [this] { schedule_turn(); };
  ports.later = [this](SimUs delay, std::function<void()> action) {
    wiring_.agenda.after(delay, [this, starts = starts_, action = std::move(action)] {
      if (starts == starts_) action();
    });
  };
  documents_ = std::make_unique<SimDocuments>("yjs-" + epoch_, random_.split(), server_, std::move(ports));
}

void SimNode::crash(bool machine) {
  if (!up()) return;
  if (wiring_.trace.recording()) record({}, machine ? "crashes with its machine" : "crashes");
  cancel_crash();  // the disk may still finish a commit
  disk_->crash();
  // Without its list, a node refuses a file that lacks nodes.
  const bool may_forget = wiring_.options.list_change != ListChange::leave && !wiring_.options.remembers_list;
  if (may_forget && core_->hello().list_hash == hash_of(given_)) forget_list();
  surveys_.reset();
  survey_sinks_.clear();
  core_.reset();
  documents_.reset();
  ++starts_;
  inbox_.clear();
  fed_at_.clear();
  openings_.clear();
  subscribing_.clear();
  orphan_watch_.on_crash();
  publishing_.clear();
  storing_.clear();
  reading_.clear();
  storing_bytes_ = 0;
  wiring_.network.node_stopped(index_, !machine);
  server_.crash(machine ? 2_s : 20_ms);
  if (on_crash) on_crash();
}

void SimNode::stored(const Append& append) {
  for (const Append::Item& item : append.items)
    wiring_.checker.observed(item.stroke);
  if (up() && std::exchange(crash_at_commit_, false)) crash(false);
}

void SimNode::check_fill() {
  if (up()) disk_->check_fill();
}

bool SimNode::healthy_since(SimUs since) const {
  const SimUs now = wiring_.agenda.now();
  const bool slow = !fed_at_.empty() && now - fed_at_.front() > kSlowUs;
  return up() && !slow && !store_high_ && trouble_at_ <= since && !disk_->slow_since(since);
}

void SimNode::note_health(const Event& event, SimUs fed_at) {
  if (wiring_.agenda.now() - fed_at > kSlowUs) note_trouble();
  if (const auto* fill = std::get_if<StoreFill>(&event)) {
    store_high_ = fill->refuse_publishes;
    note_trouble();
  } else if (std::holds_alternative<AppendFailed>(event)) {
    note_trouble();
  } else if (const auto* read = std::get_if<ReadDone>(&event)) {
    if (!read->damaged.empty()) note_trouble();
  }
}

void SimNode::note_answer(const Event& event) {
  if (const auto* read = std::get_if<ReadDone>(&event)) {
    reading_.erase(read->ticket);
    return;
  }
  const auto* committed = std::get_if<Committed>(&event);
  const auto* failed = std::get_if<AppendFailed>(&event);
  if (committed == nullptr && failed == nullptr) return;
  const auto stored = storing_.find(committed != nullptr ? committed->ticket : failed->ticket);
  if (stored == storing_.end()) return;
  storing_bytes_ -= stored->second;
  storing_.erase(stored);
}

void SimNode::check_bounds() {
  if (wiring_.agenda.now() < bounds_at_) return;
  bounds_at_ = wiring_.agenda.now() + 500_ms;
  const Excess past = past_bounds(*this, wiring_.options);
  if (!past.text.empty()) wiring_.checker.violation(past.channel, id() + " exceeds a limit: " + past.text, past.topic);
}

// ---- turns

void SimNode::feed(Event&& event) {
  if (!up()) return;
  if (const auto* publish = std::get_if<Publish>(&event)) wiring_.ack_watch.on_publish(index_, *publish);
  inbox_.push_back(std::move(event));
  fed_at_.push_back(wiring_.agenda.now());
  schedule_turn();
}

void SimNode::schedule_turn() {
  if (std::exchange(turn_set_, true)) return;
  const SimUs when = std::max(wiring_.agenda.now() + random_.below(wiring_.options.turn_us_max + 1), paused_until_);
  wiring_.agenda.at(when, [this, starts = starts_] {
    if (starts != starts_ || !up()) return;
    turn_set_ = false;
    if (wiring_.agenda.now() < paused_until_) {
      schedule_turn();
    } else {
      take_turn();
    }
  });
}

void SimNode::schedule_tick() {
  MonotonicMs due_ms = core_->next_wakeup();
  if (documents_ != nullptr) due_ms = std::min(due_ms, documents_->next_ms());
  due_ms = std::max(due_ms, now().monotonic_ms);
  // Not at once, so that the virtual time advances.
  const SimUs when = std::max((due_ms - monotonic_base_ms_) * 1000, wiring_.agenda.now() + 500);
  if (tick_at_ > wiring_.agenda.now() && tick_at_ <= when) return;
  tick_at_ = when;
  wiring_.agenda.at(when, [this, when, starts = starts_] {
    if (starts != starts_ || tick_at_ != when) return;
    if (documents_ != nullptr && now().monotonic_ms < core_->next_wakeup()) return schedule_turn();
    // As in a node, ticks do not pile up behind other events.
    if (std::none_of(inbox_.begin(), inbox_.end(),
                     [](const Event& event) { return std::holds_alternative<Tick>(event); }))
      feed(Tick{});
  });
}

void SimNode::take_turn() {
  std::vector<Event> events = std::exchange(inbox_, {});
  std::vector<SimUs> fed_at = std::exchange(fed_at_, {});
  // As in a node, a backlog makes turns longer. Otherwise the slowest nodes would never recover from a crowd of clients.
  const std::size_t limit =
      std::max(1 + random_.below(wiring_.options.events_per_turn_max), events.size() / kBacklogTurns);
  if (events.size() > limit) {
    inbox_.assign(std::make_move_iterator(events.begin() + static_cast<std::ptrdiff_t>(limit)),
                  std::make_move_iterator(events.end()));
    fed_at_.assign(fed_at.begin() + static_cast<std::ptrdiff_t>(limit), fed_at.end());
    events.resize(limit);
    schedule_turn();
  }
  const Now moment = now();
  Effects effects;
  if (observer_ != nullptr) observer_->turn_begins(index_, events);
  for (std::size_t i = 0; i < events.size(); ++i)
    note_health(events[i], fed_at[i]);
  for (const Event& event : events)
    note_answer(event);
  for (Event& event : events) {
    if (wiring_.trace.recording()) record(channel_of(event), "<- " + describe(event));
    wiring_.trace.mix(index_, event.index());
    if (auto* publish = std::get_if<Publish>(&event)) {
      // As in a node: the disk is asked for known ops, and now and then for a client's highest one.
      publish->is_op_unread = publish->op % 16 == 1 || store_.find_op(publish->channel, publish->client, publish->op);
      publishing_[{publish->conn, publish->id}] = {publish->client, publish->op};
    } else if (const auto* request = std::get_if<DeleteChannel>(&event)) {
      publishing_[{request->conn, request->id}] = {};
    } else if (const auto* subscribe = std::get_if<Subscribe>(&event)) {
      const bool whole = subscribe->start.kind != StartAt::Kind::since && subscribe->start.kind != StartAt::Kind::live;
      subscribing_[{subscribe->conn, subscribe->id}] = Opening{wiring_.agenda.now(), whole};
    } else if (const auto* ask = std::get_if<HistoryRequest>(&event)) {
      openings_[{ask->conn, ask->channel}] = Opening{wiring_.agenda.now(), ask->start.kind != StartAt::Kind::since};
    }
  }
  for (const Event& event : events)
    orphan_watch_.on_event(event, wiring_.agenda.now());
  if (!step_all(std::move(events), moment, effects)) return;
  if (observer_ != nullptr) observer_->turn_ended(index_, effects);
  apply(effects);
  if (up() && documents_ != nullptr)
    documents_->turn(moment.monotonic_ms, core_->node_is_away(), core_->lacks_only_witnesses());
  if (!up()) return;
  advance_surveys();
  check_bounds();
  schedule_tick();
}

bool SimNode::step_all(std::vector<Event>&& events, const Now& moment, Effects& effects) {
  const Event* last = nullptr;
  try {
    for (Event& event : events) {
      if (documents_ != nullptr && documents_->take(event, moment.monotonic_ms)) continue;
      last = &event;
      auto* const tick = std::get_if<Tick>(&event);
      if (tick != nullptr) tick->disk = disk_->progress();
      core_->step(std::move(event), moment, effects);
      if (tick != nullptr && core_->wants_test_write()) disk_->test_write();
    }
    last = nullptr;
    core_->end_turn(moment, effects);
    // A broken invariant rarely heals, so a sample of turns is enough.
    if (++turns_ % kTurnsPerInvariantCheck == 0) core_->check_invariants();
    return true;
  } catch (const BrokenInvariant& broken) {
    const Channel channel = last != nullptr ? channel_of(*last) : Channel{};
    wiring_.checker.violation(channel, id() + " breaks an invariant of the core: " + broken.what);
    return false;
  }
}

// ---- surveys

void SimNode::survey(surveys::Request request, SurveySink sink) {
  if (!up() || !surveys_->begin(++last_survey_, std::move(request), now().monotonic_ms)) return;
  survey_sinks_.emplace(last_survey_, std::move(sink));
  schedule_turn();
}

void SimNode::advance_surveys() {
  surveys_->advance(now().monotonic_ms);
  surveys::Output output = surveys_->take_output();
  for (RelayToPeer& message : output.messages)
    feed(std::move(message));
  for (const surveys::Lookup& lookup : output.lookups) {
    if (const auto* const given = std::get_if<LogsGiven>(&lookup.question)) {
      feed(MergeLogs{lookup.ticket, *given});
      continue;
    }
    if (const auto* const history = std::get_if<HistoryGiven>(&lookup.question)) {
      feed(MergeLogs{lookup.ticket, {}, *history});
      continue;
    }
    // A lookup may wait for a checkpoint.
    wiring_.agenda.after(random_.below(random_.chance(100) ? 500_ms : 2_ms), [this, starts = starts_, lookup] {
      if (starts == starts_) look_up(lookup);
    });
  }
  for (const surveys::Result& result : output.results)
    survey_sinks_.extract(result.conn).mapped()(result);
}

void SimNode::look_up(const surveys::Lookup& lookup) {
  surveys::LookupDone done{lookup.ticket};
  if (const auto* changes = std::get_if<ChangesWanted>(&lookup.question)) {
    done.findings = store_.changes(*changes);
  } else if (const auto* sizes = std::get_if<SizesWanted>(&lookup.question)) {
    if (std::optional<NamePage> names = store_.names(sizes->names)) done.findings = SizePage{std::move(*names)};
  } else if (std::holds_alternative<BackupNotice>(lookup.question)) {
    done.findings = BackupNoted{};
  } else if (const auto* status = std::get_if<StatusWanted>(&lookup.question)) {
    done.findings = StatusReport{id() + " " + status->channel};
  } else if (const auto* strokes = std::get_if<StrokesWanted>(&lookup.question)) {
    // A merge asks only for single strokes and for whole channels.
    StrokePage page;
    for (const StrokesWanted::Item& item : strokes->items) {
      if (!item.hole) {
        page.entries.push_back(store_.read({0, item.channel, item.after, SIZE_MAX, SIZE_MAX, {}}).strokes);
        continue;
      }
      Strokes& found =
          page.entries.emplace_back(store_.read({0, item.channel, item.after, 0, 1, item.hole->origin}).strokes);
      if (!found.empty() && found.front()->gap != nullptr) found.clear();
    }
    done.findings = std::move(page);
  } else {
    ConnectionPage page;
    core_->list_connections(
        std::get<ConnectionsWanted>(lookup.question), [](ConnId) { return true; }, page);
    done.findings = std::move(page);
  }
  surveys_->take(std::move(done));
  schedule_turn();
}

// ---- effects

void SimNode::apply(Effects& effects) {
  for (Effect& effect : effects) {
    if (effects_until_crash_ != std::numeric_limits<std::uint64_t>::max() && effects_until_crash_-- == 0) crash(false);
    if (!up()) return;
    if (wiring_.trace.recording()) note(effect);
    mix(effect);
    check(effect);
    apply(effect);
  }
}

void SimNode::apply(Effect& effect) {
  if (documents_ != nullptr && documents_->take(effect, now().monotonic_ms)) return;
  if (server_.deliver(effect)) return;
  if (auto* append = std::get_if<Append>(&effect)) {
    std::uint64_t& bytes = storing_[append->ticket];
    for (const Append::Item& item : append->items)
      bytes += stroke_bytes(*item.stroke);
    storing_bytes_ += bytes;
    append_strokes_max_ = std::max(append_strokes_max_, append->items.size());
    disk_->submit(std::move(*append));
  } else if (auto* repair = std::get_if<Repair>(&effect)) {
    disk_->submit(std::move(*repair));
  } else if (const auto* note = std::get_if<MetaEntry>(&effect)) {
    disk_->submit(*note);
  } else if (const auto* read = std::get_if<Read>(&effect)) {
    reading_.emplace(read->ticket, read->channel);
    disk_->submit(*read);
  } else if (const auto* find = std::get_if<FindOp>(&effect)) {
    disk_->submit(*find);
  } else if (const auto* compact = std::get_if<Compact>(&effect)) {
    disk_->submit(*compact);
  } else if (const auto* erase = std::get_if<Erase>(&effect)) {
    disk_->submit(*erase);
  } else if (const auto* ask = std::get_if<AskIndex>(&effect)) {
    disk_->submit(*ask);
  } else if (const auto* gossip = std::get_if<SendGossip>(&effect)) {
    wiring_.network.gossip(index_, gossip->message);
  } else if (auto* frame = std::get_if<SendFrame>(&effect)) {
    const auto peer = std::find(wiring_.ids.begin(), wiring_.ids.end(), frame->peer);
    wiring_.network.send(index_, static_cast<NodeIndex>(peer - wiring_.ids.begin()), std::move(frame->frame));
  } else if (const auto* hello = std::get_if<SendHello>(&effect)) {
    const auto peer = std::find(wiring_.ids.begin(), wiring_.ids.end(), hello->peer);
    wiring_.network.answer(index_, static_cast<NodeIndex>(peer - wiring_.ids.begin()), *hello);
  } else if (const auto* peers = std::get_if<SetPeers>(&effect)) {
    contacts_ = {peers->nodes.begin(), peers->nodes.end()};
    former_keys_ = peers->former_keys;
    wiring_.network.announce(index_);
  } else if (const auto* redial = std::get_if<Redial>(&effect)) {
    const auto peer = std::find(wiring_.ids.begin(), wiring_.ids.end(), redial->peer);
    wiring_.network.redial(index_, static_cast<NodeIndex>(peer - wiring_.ids.begin()));
  } else if (const auto* probe = std::get_if<ProbePeer>(&effect)) {
    const auto peer = std::find(wiring_.ids.begin(), wiring_.ids.end(), probe->peer);
    wiring_.network.probe(index_, static_cast<NodeIndex>(peer - wiring_.ids.begin()));
  } else if (auto* relayed = std::get_if<RelayFromPeer>(&effect)) {
    if (auto* question = std::get_if<SurveyQuestion>(&relayed->message))
      surveys_->take(relayed->peer, std::move(*question));
    if (auto* answer = std::get_if<SurveyAnswer>(&relayed->message)) surveys_->take(relayed->peer, std::move(*answer));
  } else if (auto* merged = std::get_if<LogsMerged>(&effect)) {
    surveys_->take(surveys::LookupDone{merged->ticket, std::move(merged->receipts)});
  } else if (const auto* halt = std::get_if<Halt>(&effect)) {
    const bool full = wiring_.options.full_every_us != 0 || wiring_.options.refuse_every_us != 0;
    // An asynchronous node must halt when it cannot store strokes that subscribers have received.
    if (!full || wiring_.options.durability == Durability::sync) {
      wiring_.checker.violation({}, id() + " halts: " + halt->reason);
    }
    crash(false);
  }
}

void SimNode::note(const Effect& effect) {
  record(channel_of(effect), "-> " + describe(effect));
}

void SimNode::mix(const Effect& effect) {
  Trace& trace = wiring_.trace;
  trace.mix(wiring_.agenda.now(), index_, effect.index());
  if (const auto* deliver = std::get_if<DeliverStrokes>(&effect)) {
    trace.mix(deliver->strokes.size(), deliver->strokes.front()->seq, deliver->strokes.back()->ts, deliver->to->size());
  } else if (const auto* append = std::get_if<Append>(&effect)) {
    trace.mix(append->ticket, append->items.size(), append->items.back().running_hash);
  } else if (const auto* frame = std::get_if<SendFrame>(&effect)) {
    trace.mix(frame->frame.messages.size());
    for (const LinkMessage& message : frame->frame.messages)
      trace.mix(message.index());
  } else if (const auto* ack = std::get_if<SendAck>(&effect)) {
    trace.mix(ack->conn, ack->id, ack->seq, ack->ts, ack->copies);
  }
}

/// A member with an empty disk starts with the new list in force. It can then acknowledge together with a joining node, of which this
/// node has never heard (docs/reference/reliability.md, "Nodes with the wrong node list").
bool SimNode::knows_every_quorum() {
  if (wiring_.options.list_change != ListChange::join || !wiring_.checker.has_lost_a_disk()) return true;
  const std::vector<NodeId>& listed = core_->list_in_force().nodes;
  const NodeState stored = state();
  return std::all_of(wiring_.ids.begin(), wiring_.ids.end(), [&](const NodeId& node) {
    return std::count(listed.begin(), listed.end(), node) != 0 || stored.has_met(node) ||
           !wiring_.checker.has_stored_strokes(node);
  });
}

void SimNode::check(const Effect& effect) {
  Checker& checker = wiring_.checker;
  orphan_watch_.on_effect(id(), effect, wiring_.agenda.now());
  if (const auto* deliver = std::get_if<DeliverStrokes>(&effect)) {
    for (const StrokePtr& stroke : deliver->strokes)
      checker.observed(stroke);
  } else if (const auto* frame = std::get_if<SendFrame>(&effect)) {
    for (const LinkMessage& message : frame->frame.messages) {
      const auto* removed = std::get_if<HistoryRun>(&message);
      if (const auto* run = removed != nullptr ? &removed->run : std::get_if<StrokeRun>(&message)) {
        for (const StrokePtr& stroke : run->strokes)
          checker.observed(stroke);
      }
    }
  } else if (const auto* ack = std::get_if<SendAck>(&effect)) {
    const auto op = publishing_.find({ack->conn, ack->id});
    if (op == publishing_.end()) {
      checker.violation(ack->channel, id() + " acknowledges an op that was not published there");
      return;
    }
    checker.acked(*ack, op->second.first, op->second.second, in_force());
    publishing_.erase(op);
    wiring_.ack_watch.on_answer(index_, ack->conn, ack->id);
  } else if (const auto* deleted = std::get_if<SendDeleted>(&effect)) {
    if (deleted->id) publishing_.erase({deleted->conn, *deleted->id});
  } else if (const auto* error = std::get_if<SendError>(&effect)) {
    if (!error->id) return;
    publishing_.erase({error->conn, *error->id});
    wiring_.ack_watch.on_answer(index_, error->conn, *error->id);
  } else if (const auto* take = std::get_if<TakeClients>(&effect)) {
    // It has learned that the others do not count it, and holds its acknowledgements back.
    if (!take->takes && is_joining_or_removed(core_->status())) note_trouble();
  } else if (const auto* subscribed = std::get_if<SendSubscribed>(&effect)) {
    wiring_.ack_watch.on_subscribed(index_, subscribed->channel);
    if (const auto request = subscribing_.extract({subscribed->conn, subscribed->id}))
      openings_[{subscribed->conn, subscribed->channel}] = request.mapped();
  } else if (const auto* live = std::get_if<SendLive>(&effect)) {
    const auto opening = openings_.find({live->conn, live->channel});
    if (live->complete && opening != openings_.end() && opening->second.whole && knows_every_quorum()) {
      // A folded cursor stands for the node's heads. PlainReaders checks that its reader has got them.
      const Cursor cursor = is_folded(live->cursor) ? core().visible(live->channel) : live->cursor;
      checker.complete(id(), live->channel, cursor, opening->second.at);
    }
  } else if (const auto* page = std::get_if<HistoryPage>(&effect)) {
    const auto opening = openings_.find({page->conn, page->channel});
    if (page->complete && !page->more && opening != openings_.end() && opening->second.whole && knows_every_quorum()) {
      checker.complete(id(), page->channel, page->cursor, opening->second.at);
    }
  }
}

}  // namespace inkmesh::sim
