#include "run.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "back_end.h"
#include "faults.h"
#include "inkmesh/problem_codes.h"
#include "liar.h"
#include "list_change.h"
#include "model/removal_marks.h"
#include "model/unproven_removals.h"
#include "newest_readers.h"
#include "other_cluster.h"
#include "permanent_removals.h"
#include "plain_readers.h"
#include "removal_watch.h"
#include "world.h"

namespace inkmesh::sim {
namespace {

constexpr SimUs kCheckEveryUs = 100_ms;
constexpr std::size_t kPromptAuthorsMax = 64;
constexpr unsigned kPresenceRequestsMax = 64;
/// Long enough for everything that is repeated or kept for a while to end.
constexpr SimUs kQuietUs = 8_s;
/// For the notice of a permanent removal, a round that has to be repeated, and compaction.
constexpr SimUs kNoticesUs = 30_s;
constexpr std::uint64_t kPlentyOfMemory = 2000 * kMiB;

/// The work of the clients in the first phase.
class Work {
 public:
  Work(World& world, Random random) : world_(world), random_(random) {
    const Options& options = world.options();
    for (unsigned i = 0; i < options.channels; ++i)
      channels_.push_back("drawing_" + std::to_string(i + 1));
    for (unsigned i = 0; i < options.clients; ++i)
      add_client(i);
    for (unsigned i = 0; i < options.ops; ++i)
      at_random([this] { publish(); });
    for (unsigned i = 0; i < options.ops / 8; ++i)
      at_random([this] { remove(); });
    for (unsigned i = 0; i < options.deletes; ++i)
      at_random([this] { delete_channel(); });
    for (unsigned i = 0; i < options.ops / 20; ++i)
      at_random([this] { switch_channel(); });
    for (unsigned i = 0; i < options.ops / 20; ++i)
      at_random([this] { publish_again(); });
    for (unsigned i = 0; i < options.ops / 20; ++i)
      at_random([this] { send_signal(); });
    for (unsigned i = 0; i < (options.pages != 0 ? options.pages : options.clients); ++i)
      at_random([this] { read_history(); });
    for (unsigned i = 0; i < std::min(options.clients, kPresenceRequestsMax); ++i)
      at_random([this] { ask_presence(); });
    for (std::size_t i = 0; i < world.size(); ++i)
      at_random([this] { change_free_memory(); });
    for (unsigned i = 0; options.has_readers && i < options.clients; ++i)
      at_random([this, i] { add_stream(i); });
  }

 private:
  template <typename Action>
  void at_random(Action action) {
    world_.agenda().at(random_.below(world_.options().faults_us), action);
  }

  void add_client(unsigned index) {
    const auto node = static_cast<NodeIndex>(random_.below(world_.size()));
    const SimUs when = random_.chance(700) ? random_.below(50'000) : random_.below(world_.options().faults_us);
    const bool slow = index < world_.options().slow_readers;
    std::vector<Channel> opens;
    for (const Channel& channel : channels_) {
      if (random_.chance(700)) opens.push_back(channel);
    }
    world_.agenda().at(when, [this, index, node, slow, opens] {
      SimClient& client = world_.client("c" + std::to_string(index + 1), node);
      if (index % 2 == 0) client.keep_labels();
      if (slow) client.set_us_per_kib(world_.options().slow_us_per_kib);
      for (const Channel& channel : opens)
        client.subscribe(channel, beginning());
    });
  }

  void add_stream(unsigned index) {
    SimClient& stream =
        world_.client("s" + std::to_string(index + 1), static_cast<NodeIndex>(random_.below(world_.size())));
    stream.set_stream();
    if (index % 2 == 0) stream.keep_labels();
    if (index < world_.options().slow_readers) stream.set_us_per_kib(world_.options().slow_us_per_kib);
    stream.subscribe(random_.pick(channels_), beginning());
  }

  StartAt beginning() {
    const std::uint64_t kind = random_.below(10);
    if (kind == 0) return StartAt{StartAt::Kind::live, {}, 0};
    // A time near the start of the run, on the simulated wall clocks.
    if (kind == 1) return StartAt{StartAt::Kind::since, {}, 1'763'890'000'000'000 + random_.below(8'000'000)};
    if (kind == 2) return StartAt{StartAt::Kind::cursor, {}, 0};
    if (kind >= 6 && world_.options().has_readers) return newest(random_.below(12));
    return StartAt{};
  }

  SimClient* any_client() {
    std::vector<SimClient*> clients;
    for (const auto& client : world_.clients()) {
      if (!client->is_stream()) clients.push_back(client.get());
    }
    return clients.empty() ? nullptr : random_.pick(clients);
  }

  void publish() {
    if (SimClient* client = any_client()) {
      client->publish(random_.pick(channels_), random_.below(world_.options().data_bytes_max + 1));
    }
  }

  /// A client erases a stroke or some in a row, replaces one, or clears the drawing.
  void remove() {
    SimClient* client = any_client();
    const Channel& channel = random_.pick(channels_);
    if (client == nullptr || client->subscriptions().count(channel) == 0) return;
    const Strokes& strokes = client->subscription(channel).strokes;
    if (strokes.empty()) return;
    if (random_.chance(50)) return client->clear(channel);
    const Stroke& stroke = *strokes[random_.below(strokes.size())];
    const Seq first = stroke.seq - random_.below(std::min<Seq>(stroke.seq, 4));
    RangeSet named;
    named.add(stroke.origin, {random_.chance(500) ? first : stroke.seq, stroke.seq});
    // Some are removed for good.
    if (stroke.seq % 5 == 3) core::add_marked(named, core::kExpunged);
    if (!random_.chance(300)) return void(client->remove(channel, std::move(named)));
    // A replacement has the key of its shape, gets it from the node, or is a shape of its own.
    const auto kind = stroke.data.empty() ? 0 : (stroke.seq + strokes.size()) % 4;
    if (kind == 1) return void(client->replace(channel, std::move(named)));
    if (kind > 1) named.add(core::shape_of(stroke), {1, 1});
    client->remove(channel, std::move(named), 8);
  }

  void delete_channel() {
    if (SimClient* client = any_client()) client->delete_channel(random_.pick(channels_));
  }

  void switch_channel() {
    SimClient* client = any_client();
    if (client == nullptr) return;
    const Channel& channel = random_.pick(channels_);
    const auto found = client->subscriptions().find(channel);
    const bool open = found != client->subscriptions().end() && found->second.wanted;
    if (open && random_.chance(500)) {
      client->unsubscribe(channel);
      world_.agenda().after(random_.below(300'000), [client, channel] { client->subscribe(channel); });
    } else {
      client->subscribe(channel, beginning());
    }
  }

  void publish_again() {
    SimClient* client = any_client();
    if (client == nullptr || !client->connected() || client->acks().empty()) return;
    const SendAck& ack = random_.pick(client->acks());
    if (ack.removed) return;
    const auto& strokes = world_.checker().channels().at(ack.channel).strokes.at(ack.origin);
    client->publish_again(ack.channel, strokes[ack.seq - 1]->op);
  }

  void send_signal() {
    if (SimClient* client = any_client()) client->signal(random_.pick(channels_));
  }

  /// With little free memory a connection may have little unsent. With a few KiB, unused channels are also evicted early.
  void change_free_memory() {
    SimNode& node = world_.node(static_cast<NodeIndex>(random_.below(world_.size())));
    if (!node.up()) return;
    const std::uint64_t bytes = random_.chance(500) ? kPlentyOfMemory : (1 + random_.below(200)) * kMiB;
    node.feed(FreeMemory{bytes <= 50 * kMiB ? 4 * kKiB : bytes});
  }

  void ask_presence() {
    SimClient* client = any_client();
    if (client == nullptr) return;
    for (const auto& [channel, subscription] : client->subscriptions()) {
      if (subscription.wanted && subscription.answered) client->ask_presence(channel);
    }
  }

  /// Reads all pages of a channel over HTTP.
  void read_history() {
    const auto node = static_cast<NodeIndex>(random_.below(world_.size()));
    if (world_.node(node).up()) read_page(node, random_.pick(channels_), StartAt{});
  }

  void read_page(NodeIndex node, const Channel& channel, const StartAt& start) {
    world_.node(node).server().ask_history(channel, start, [this, node, channel, start](const HistoryPage& page) {
      Cursor cursor = start.cursor;
      for (const StrokePtr& stroke : page.strokes) {
        const Seq next = cursor.at(stroke->origin) + 1;
        if (first_seq(*stroke) > next || stroke->seq < next) {
          world_.checker().violation(channel, "a history page has " + stroke->origin + ":" +
                                                  std::to_string(stroke->seq) + " after " +
                                                  std::to_string(cursor.at(stroke->origin)));
        }
        cursor.set(stroke->origin, stroke->seq);
      }
      if (!(cursor == page.cursor))
        world_.checker().violation(channel, "the cursor of a history page is not that of its last strokes");
      if (!page.more || page.strokes.empty()) return;
      const StartAt next{StartAt::Kind::cursor, cursor, 0};
      world_.agenda().after(500, [this, node, channel, next] {
        if (world_.node(node).up()) read_page(node, channel, next);
      });
    });
  }

  World& world_;
  Random random_;
  std::vector<Channel> channels_;
};

/// The work of people at documents in the first phase.
class Editing {
 public:
  Editing(World& world, Random random) : world_(world), random_(random) {
    const Options& options = world.options();
    for (unsigned i = 0; i < options.people; ++i)
      at_random([this] { join(); });
    for (unsigned i = 0; i < options.edits; ++i)
      at_random([this] { edit(); });
    for (unsigned i = 0; i < options.people / 2; ++i)
      at_random([this] { leave(); });
  }

 private:
  template <typename Action>
  void at_random(Action action) {
    world_.agenda().at(random_.below(world_.options().faults_us), action);
  }

  void join() {
    const Channel drawing = random_.chance(700) ? "yjs:plan" : "yjs:notes";
    world_.person(drawing, static_cast<NodeIndex>(random_.below(world_.size())));
  }
  void edit() {
    if (world_.people().empty()) return join();
    Person& person = *random_.pick(world_.people());
    random_.chance(250) ? person.erase() : person.write(random_.between(1, 5));
  }
  void leave() {
    if (!world_.people().empty()) random_.pick(world_.people())->leave();
  }

  World& world_;
  Random random_;
};

void free_memory(World& world) {
  for (NodeIndex i = 0; i < world.size(); ++i) {
    if (world.node(i).up()) world.node(i).feed(FreeMemory{kPlentyOfMemory});
  }
}

/// Some node must take clients: never is everybody sent away from everywhere. A node may learn late that another one is down.
class AdmissionWatch {
 public:
  AdmissionWatch(World& world, const RollingChange& change) : world_(world), change_(change), taken_at_(world.now()) {
    look();
  }

 private:
  static constexpr SimUs kNoticedUs = 6_s;

  static bool is_key_refused(SimNode& node) {
    const std::vector<Problem> reasons = node.core().status().not_ready_reasons;
    return std::any_of(reasons.begin(), reasons.end(),
                       [](const Problem& reason) { return reason.code == ProblemCode::keys_refused; });
  }

  void look() {
    bool any_up = false;
    for (NodeIndex i = 0; i < world_.size(); ++i) {
      SimNode& node = world_.node(i);
      if (!node.up()) continue;
      if (node.server().takes_clients()) {
        taken_at_ = world_.now();
        continue;
      }
      // Nodes that join or leave take none, whatever becomes of the others.
      if (change_.is_joining(i) && is_key_refused(node)) continue;
      const ListChangeStatus change = node.core().list_change();
      const bool is_removed = node.core().hello().profile.is_removed;
      any_up = any_up || !(is_removed || change.leaves || change.stage == ListChangeStatus::Stage::joining);
    }
    if (!any_up) taken_at_ = world_.now();
    if (world_.now() > taken_at_ + kNoticedUs) {
      world_.checker().violation({}, "no node takes clients since " + std::to_string(taken_at_ / 1000) + " ms");
    }
    world_.agenda().after(250_ms, [this] { look(); });
  }

  World& world_;
  const RollingChange& change_;
  SimUs taken_at_;
};

/// After convergence, a new stroke of each client on each of its channels must reach everyone soon. Takes a sample of
/// very many clients.
void check_promptness(World& world) {
  const auto& clients = world.clients();
  const std::size_t every = 1 + (clients.size() - 1) / kPromptAuthorsMax;
  for (std::size_t i = 0; i < clients.size(); i += every) {
    for (const auto& [channel, subscription] : clients[i]->subscriptions()) {
      if (subscription.wanted && !clients[i]->is_stream()) clients[i]->publish(channel);
    }
  }
  for (const auto& person : world.people())
    person->write(1);
  const SimUs prompt_us = world.options().prompt_us;
  const World::Difference difference = world.converge(prompt_us, kCheckEveryUs);
  if (difference.empty()) return;
  world.checker().violation(difference.channel, "a new stroke did not reach everyone within " +
                                                    std::to_string(prompt_us / 1000) + " ms: " + difference.text);
}

/// With wrong clocks, an unproven removal can take a new stroke. Clients hide it at once, and the nodes follow with an ordinary removal.
void await_follow_ups(World& world) {
  const auto has_unproven = [](const auto& channel) { return core::latest_unproven(channel.second.removed) != 0; };
  const auto& channels = world.checker().channels();
  if (std::none_of(channels.begin(), channels.end(), has_unproven)) return;
  world.run_for(world.options().prompt_us);
  const World::Difference difference = world.converge(world.options().prompt_us, kCheckEveryUs);
  if (!difference.empty()) world.checker().violation(difference.channel, "after unproven removals: " + difference.text);
}

/// Compares the presence that clients know from updates, then lets all clients ask for it.
void check_presence(World& world) {
  if (world.failed()) return;
  world.check_presence();
  for (const auto& client : world.clients()) {
    for (const auto& [channel, subscription] : client->subscriptions()) {
      if (subscription.wanted) client->ask_presence(channel);
    }
  }
  world.run_for(1_s);
  if (!world.failed() && world.difference().empty()) world.check_presence();
}

}  // namespace

Result run(const Options& options, bool record) {
  World world(options, record);
  Result result;
  // A node has one observer, which the other cluster needs.
  std::optional<RemovalWatch> removals;
  if (!options.has_other_cluster) removals.emplace(world);
  RollingChange change(world, world.random().split());
  world.start();
  Work work(world, world.random().split());
  std::optional<Editing> editing;
  if (options.people != 0) editing.emplace(world, world.random().split());
  Faults faults(world, world.random().split());
  std::optional<OtherCluster> other;
  if (options.has_other_cluster) other.emplace(world, world.random().split()).act_at_random();
  std::optional<BackEnd> back_end;
  if (options.has_back_end) back_end.emplace(world, world.random().split());
  std::optional<NewestReads> newest_reads;
  if (options.has_readers) newest_reads.emplace(world, world.random().split());
  std::optional<PlainReaders> plain_readers;
  if (options.has_readers) plain_readers.emplace(world, world.random().split());
  std::optional<Liar> liar;
  if (options.has_liar) liar.emplace(world, world.random().split());
  const AdmissionWatch admission(world, change);
  world.run_until(options.faults_us);
  if (!world.failed()) {
    if (other) other->end();
    change.end();
    faults.end();
    free_memory(world);
    // Newcomers take every removal to every node, so some runs first do without them.
    if (options.seed % 3 == 0) check_permanent_removals(world, options.converge_us + kNoticesUs);
    world.add_newcomers();
    const SimUs begin = world.now();
    const World::Difference difference = world.converge(options.converge_us, kCheckEveryUs);
    result.converged_us = world.now() - begin;
    if (!difference.empty()) {
      world.checker().violation(difference.channel, std::to_string(options.converge_us / 1'000'000) +
                                                        " s after the faults: " + difference.text);
    } else {
      // Before new strokes put every drawing into the feed again.
      if (back_end) back_end->finish();
      check_promptness(world);
      if (removals && !removals->has_true_clocks()) await_follow_ups(world);
      world.check_end();
      world.run_for(kQuietUs);
      world.check_compacted();
      check_permanent_removals(world, kNoticesUs);
      if (removals) removals->check_end();
      world.check_left_over();
      check_presence(world);
      world.check_history();
      if (options.has_readers) check_newest_readers(world, world.random().split());
      if (plain_readers) plain_readers->check_end();
    }
  }
  result.violation = world.checker().first_violation();
  result.named_strokes = world.checker().named_strokes();
  result.trace_hash = world.trace().hash();
  result.steps = world.agenda().steps();
  result.virtual_us = world.now();
  result.acks = world.checker().acks();
  result.due_acks = world.ack_watch().due();
  result.history = world.trace().lines();
  return result;
}

}  // namespace inkmesh::sim
