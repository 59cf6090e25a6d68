#include "options.h"

#include <algorithm>
#include <array>
#include <sstream>

#include "random.h"

namespace inkmesh::sim {
namespace {

constexpr std::uint64_t kLimitsStream = 0x6c696d6974730000;
constexpr std::uint64_t kSwapsStream = 0x7377617073000001;
constexpr unsigned kManyNodes = 20;
constexpr std::uint64_t kCopiesStream = 0x636f706965730001;
constexpr std::uint64_t kCompactionStream = 0x636f6d70616374;
constexpr std::uint64_t kDeletesStream = 0x64656c65746573;
constexpr std::uint64_t kDocumentsStream = 0x646f63756d656e74;
constexpr std::uint64_t kPlacesStream = 0x706c61636573;
constexpr std::uint64_t kDistanceStream = 0x64697374616e6365;
constexpr std::uint64_t kReloadStream = 0x72656c6f6164;
constexpr std::uint64_t kKeysStream = 0x6b657973;
constexpr std::uint64_t kMistakesStream = 0x6d697374616b6573;
constexpr std::uint64_t kRestStream = 0x72657374;
constexpr std::uint64_t kMemoryStream = 0x6d656d6f7279;
constexpr std::uint64_t kLostStrokesStream = 0x6c6f73745f737472;
constexpr std::uint64_t kHangingStream = 0x68616e67;

/// The mean interval of a fault; often 0, which means never.
SimUs draw_every(Random& random, unsigned per_mille) {
  if (!random.chance(per_mille)) return 0;
  return random.between(300, 3000) * 1000;
}

void draw_shape(Random& random, Options& options, const Overrides& overrides) {
  const std::vector<unsigned> sizes{1, 2, 2, 3, 3, 3, 3, 4, 5, 5, 5, 6, 7, 9};
  options.nodes = overrides.nodes != 0 ? overrides.nodes : random.pick(sizes);
  options.replicas = static_cast<unsigned>(random.pick(std::vector<unsigned>{0, 1, 2, 2, 2, 2, 3, 3}));
  const unsigned ack_max = std::min(std::max(options.replicas, 1U), options.nodes);
  options.ack = random.chance(700) ? ack_max : static_cast<unsigned>(random.between(1, ack_max));
  options.durability = random.chance(250) ? Durability::async : Durability::sync;
  options.commit_interval_us = random.between(10, 150) * 1000;
  options.channels = static_cast<unsigned>(random.between(1, 4));
  const auto drawn_clients = static_cast<unsigned>(random.between(2, 3 + 2 * options.nodes));
  options.clients = overrides.clients != 0 ? overrides.clients : drawn_clients;
  const auto drawn_ops = static_cast<unsigned>(random.between(20, 200));
  options.ops = overrides.ops != 0 ? overrides.ops : drawn_ops;
  options.data_bytes_max = random.chance(100) ? 4000 : 40;
  // The least that a connection may have unsent are some strokes, or a slow reader could take only one for each read of the store.
  const std::size_t small_bytes = std::size_t{options.data_bytes_max > 1000 ? 64U : 4U} << 10U;
  options.outbox_bytes = random.chance(300) ? small_bytes : std::size_t{1} << 20U;
  options.faults_us = random.between(2, random.chance(200) ? 20 : 8) * 1'000'000;
}

void draw_machine(Random& random, Options& options) {
  options.link_us_min = random.between(20, 500);
  options.link_us_max = options.link_us_min + random.pick(std::vector<SimUs>{100, 2000, 20'000, 80'000});
  options.commit_us_max = options.commit_us_min + random.pick(std::vector<SimUs>{500, 3000, 20'000});
  options.slow_commit_per_mille = random.chance(200) ? 20 : 0;
  options.read_us_max = random.pick(std::vector<SimUs>{200, 1000, 20'000});
  options.appends_per_commit_max = static_cast<unsigned>(random.pick(std::vector<SimUs>{1, 3, 64}));
  // One append for each commit interval would take minutes to store everything.
  if (options.durability == Durability::async)
    options.appends_per_commit_max = std::max(options.appends_per_commit_max, 8U);
  options.events_per_turn_max = static_cast<unsigned>(random.pick(std::vector<SimUs>{1, 4, 64}));
  options.turn_us_max = random.pick(std::vector<SimUs>{20, 200, 5000});
  options.detect_us_max = random.pick(std::vector<SimUs>{200'000, 2'000'000});
  options.reconnect_us_max = random.pick(std::vector<SimUs>{50'000, 500'000});
}

void draw_faults(Random& random, Options& options) {
  options.gossip_loss_per_mille = random.chance(300) ? static_cast<unsigned>(random.between(10, 400)) : 0;
  options.crash_every_us = draw_every(random, 550);
  options.down_us_max = random.pick(std::vector<SimUs>{3'000'000, 8'000'000});
  options.disk_loss_per_mille = random.chance(450) ? 500 : 0;
  options.lose_one_for_good = options.nodes > options.ack && random.chance(120);
  options.partition_every_us = draw_every(random, 350);
  options.one_way_every_us = draw_every(random, 250);
  options.cut_us_max = random.pick(std::vector<SimUs>{500'000, 4'000'000});
  options.reset_every_us = draw_every(random, 350);
  options.choke_every_us = draw_every(random, 200);
  options.pause_every_us = draw_every(random, 250);
  options.client_cut_every_us = draw_every(random, 500);
  options.slow_readers = random.chance(300) ? options.clients / 3 : 0;
  // A slow reader must be able to read everything within a few seconds.
  options.slow_us_per_kib = options.slow_us_per_kib * 200 / std::max(options.ops, 200U);
  options.full_every_us = draw_every(random, 150);
  options.refuse_every_us = draw_every(random, 150);
  options.damage_every_us = draw_every(random, 150);
  options.clock_skew_ms_max = random.chance(400) ? 5000 : 0;
  options.clock_jump_every_us = draw_every(random, 150);
  options.backup_every_us = options.disk_loss_per_mille != 0 ? draw_every(random, 800) : 0;
  const bool spare = options.nodes > std::max(options.ack, 1U) && !options.lose_one_for_good;
  if (spare && random.chance(250)) options.list_change = random.chance(500) ? ListChange::join : ListChange::leave;
}

/// A small cluster over a longer time. Machines are down for long, lose their disks, join and leave. A stroke that one
/// loss leaves with a single copy is found only by the next loss.
void draw_long_absences(Random& random, Options& options, unsigned nodes) {
  if (nodes == 0) options.nodes = static_cast<unsigned>(random.between(3, 4));
  options.replicas = 2;
  options.ack = 2;
  options.faults_us = random.between(15, 30) * 1'000'000;
  options.crash_every_us = random.between(1500, 3000) * 1000;
  options.down_us_max = 12'000'000;
  options.disk_loss_per_mille = 500;
  options.lose_one_for_good = false;
  options.list_change = random.pick(std::vector<ListChange>{ListChange::none, ListChange::join, ListChange::leave});
  options.partition_every_us = options.one_way_every_us = options.pause_every_us = 0;
  options.full_every_us = options.refuse_every_us = 0;
}

/// While a lost disk is refilled, another node crashes and one that was down for long returns. There are few clients,
/// and they change nodes only when they must, so that the refilled node has no subscribers. A client that has seen a
/// stroke does not miss it, so many histories are read as healthy.
void draw_swaps(Random& random, Options& options, unsigned nodes) {
  draw_long_absences(random, options, nodes);
  if (nodes == 0) options.nodes = 3;
  options.swap_per_mille = 900;
  options.disk_loss_per_mille = 600;
  options.list_change = ListChange::none;
  options.backup_every_us = options.clock_jump_every_us = options.client_cut_every_us = 0;
  options.clients = std::min(options.clients, 3U);
  options.channels = std::max(options.channels, 3U);
  options.pages = static_cast<unsigned>(options.faults_us / 500_ms);
}

/// `replicas` and `ack` change while nodes run. Has its own random numbers, so that it does not change other seeds.
void draw_copies(Random random, Options& options) {
  const bool other = options.list_change != ListChange::none || options.swap_per_mille != 0;
  if (other || options.lose_one_for_good || options.nodes < 2 || !random.chance(200)) return;
  options.list_change = ListChange::copies;
  options.next_replicas = static_cast<unsigned>(random.below(4));
  const unsigned ack_max = std::min(std::max(options.next_replicas, 1U), options.nodes);
  options.next_ack = static_cast<unsigned>(random.between(1, ack_max));
}

/// Nodes share machines, which fail as a whole. Has its own random numbers, so that it does not change other seeds.
void draw_places(Random random, Options& options, bool is_wanted) {
  // Without one node, the others may be no quorum.
  if (options.nodes < 3 || options.lose_one_for_good || !random.chance(is_wanted ? 600 : 200)) return;
  options.machines = static_cast<unsigned>(random.between(2, options.nodes - 1));
  if (random.chance(400)) options.zones = static_cast<unsigned>(random.between(2, std::min(options.machines, 3U)));
  options.ack_zones = static_cast<unsigned>(random.between(1, options.zones));
  if (options.crash_every_us != 0) options.machine_crash_every_us = 2 * options.crash_every_us;
  if (options.list_change == ListChange::none && options.swap_per_mille == 0 && random.chance(400))
    options.list_change = ListChange::places;
}

/// The file changes by reload. Has its own random numbers, so that it does not change other seeds.
void draw_reload(Random random, Options& options, bool is_wanted) {
  const unsigned spare = options.nodes - std::min(options.nodes, std::max(options.ack, 1U));
  if (is_wanted && options.list_change == ListChange::none && spare != 0) {
    options.list_change = random.chance(500) ? ListChange::join : ListChange::leave;
    options.lose_one_for_good = false;
  }
  if (options.list_change == ListChange::none || !(is_wanted || random.chance(500))) return;
  options.by_reload = true;
  const bool leaves = options.list_change == ListChange::leave;
  if (!leaves && options.list_change != ListChange::join) return;
  // The nodes that stay must be able to serve all clients within the smallest limits.
  if (random.chance(400))
    options.changed_nodes = static_cast<unsigned>(random.between(1, leaves ? std::min(spare, 4U) : spare));
  // These faults leave one copy of each stroke, which may be at a node that the others do not ask: it joins, or has left.
  if (leaves) options.disk_loss_per_mille = options.swap_per_mille = 0;
  options.damage_every_us = 0;
  if (options.changed_nodes < options.ack) return;
  // As docs/operating/cluster_changes.md says: a node that stays must not forget such nodes before they have moved their strokes.
  options.backup_every_us = 0;
  if (leaves) return;
  // New nodes that could acknowledge a stroke by themselves must hear from the others that they are joining.
  options.crash_every_us = options.machine_crash_every_us = 0;
  options.partition_every_us = options.one_way_every_us = options.pause_every_us = 0;
  if (options.durability == Durability::async) options.full_every_us = options.refuse_every_us = 0;  // it halts
}

/// Has its own random numbers, so that it does not change other draws of the seed.
void draw_mistakes(Random random, Options& options, bool are_wanted) {
  options.remembers_list = are_wanted || options.by_reload || random.chance(500);
  // A remembered list makes the restart a reload. Then a new node that can acknowledge by itself must reach the others: see draw_reload().
  if (options.list_change == ListChange::join && !options.by_reload && options.changed_nodes >= options.ack)
    options.remembers_list = false;
  // "What is not covered" in docs/reference/reliability.md: of two old nodes one is down, and the other has lost its disk.
  if (options.list_change == ListChange::join && options.nodes <= options.changed_nodes + 2)
    options.disk_loss_per_mille = 0;
  if (!are_wanted) return;
  options.has_other_cluster = options.nodes > 1 && (options.list_change == ListChange::none || random.chance(400));
  options.restart_per_mille = random.pick(std::vector<unsigned>{500, 1000});
  // With `ack` 1 it would acknowledge strokes by itself before anybody has told it, if it was given up.
  options.retired_returns = options.ack > 1 && random.chance(600);
  if (options.list_change == ListChange::join && options.by_reload) {
    // See draw_reload(), and "What is not covered" in docs/reference/reliability.md.
    if (options.changed_nodes >= options.ack) options.restart_per_mille = 0;
    options.disk_loss_per_mille = options.swap_per_mille = 0;
  }
  if (options.list_change != ListChange::leave) return;
  options.faults_us = std::max<SimUs>(options.faults_us, 12_s);
  // The checker would count the returned disk.
  if (options.retired_returns) options.disk_loss_per_mille = options.swap_per_mille = 0;
}

/// Has its own random numbers, so that it does not change other draws of the seed.
void draw_set_back(Random random, Options& options) {
  if (options.list_change != ListChange::none || options.crash_every_us == 0 || !random.chance(500)) return;
  options.sets_disk_back = true;
  options.backup_every_us = random.between(500, 3000) * 1000;
}

/// Limits that a few clients reach. Has its own random numbers, so that it does not change other draws of the seed.
void draw_limits(Random random, CoreLimits& limits) {
  const auto draw = [&random](auto& limit, std::uint64_t from, std::uint64_t to) {
    const std::uint64_t small = random.between(from, to);
    if (random.chance(500)) limit = small;
  };
  draw(limits.pending_acks, 2, 12);
  draw(limits.held_publishes, 6, 12);
  draw(limits.pulls, 1, 4);
  draw(limits.channel_pulls, 1, 3);
  draw(limits.waiting_pulls, 1, 4);
  draw(limits.provisional_interest, 0, 2);
  draw(limits.damaged_records, 1, 2);
  draw(limits.history_pages, 1, 3);
  draw(limits.inflight_bytes, 300, 3000);
  // Publishes must be refused before strokes of peers are.
  draw(limits.publish_bytes, 2000, 6000);
  draw(limits.run_bytes, 2 * limits.publish_bytes, 4 * limits.publish_bytes);
}

void draw_distance(Random random, Options& options) {
  if (options.zones == 1 || !random.chance(500)) return;
  options.zone_us = random.pick(std::vector<SimUs>{10_ms, 40_ms, 100_ms});
  options.zone_loss_per_mille = random.pick(std::vector<unsigned>{0, 10});
  // A repeated publish waits for a peer, then for a home, then for a stand-in: two round trips for each.
  if (options.ack_us != 0) options.ack_us += 12 * options.zone_us;
  // No time holds for packets that may be lost again and again.
  if (options.zone_loss_per_mille != 0) options.ack_us = 0;
}

/// Channels go to rest, and copies are given away, between the strokes of a run. Has its own random numbers.
void draw_rest(Random random, Options& options) {
  if (random.chance(700)) options.limits.rest_ms = random.between(0, 1500);
  if (!random.chance(400)) return;
  options.extra_copies_ms = random.between(100, 2000);
  // Many channels, so that some are unused for a while.
  if (random.chance(500)) options.channels = std::max(options.channels, 8U);
}

/// Nodes have a filter that is often wrong, or none. They keep few channels in memory for a home that is down. Has its own random numbers.
void draw_memory(Random random, Options& options) {
  options.filter_words = random.pick(std::vector<std::size_t>{0, 1, 64});
  if (random.chance(500)) options.limits.owed_channels = random.between(0, 2);
}

/// Healthy machines with partitions between them.
void draw_partitions(Random& random, Options& options, const Overrides& overrides) {
  if (overrides.nodes == 0) options.nodes = static_cast<unsigned>(random.between(3, 9));
  options.replicas = static_cast<unsigned>(random.between(1, 3));
  options.ack = static_cast<unsigned>(random.between(1, options.replicas));
  options.faults_us = random.between(15, 25) * 1'000'000;
  const Options healthy;
  options.link_us_min = healthy.link_us_min;
  options.link_us_max = random.pick(std::vector<SimUs>{300, 2000, 20'000});
  options.commit_us_max = random.pick(std::vector<SimUs>{500, 3000, 20'000});
  options.commit_interval_us = std::min<SimUs>(options.commit_interval_us, 50_ms);
  options.slow_commit_per_mille = 0;
  options.read_us_max = healthy.read_us_max;
  options.appends_per_commit_max = healthy.appends_per_commit_max;
  options.events_per_turn_max = healthy.events_per_turn_max;
  options.turn_us_max = healthy.turn_us_max;
  options.detect_us_max = random.pick(std::vector<SimUs>{200'000, 2'000'000, 20'000'000});
  options.gossip_loss_per_mille = 0;
  options.crash_every_us = random.chance(300) ? random.between(4, 8) * 1'000'000 : 0;
  options.disk_loss_per_mille = options.swap_per_mille = 0;
  options.lose_one_for_good = false;
  options.partition_every_us = random.between(3, 6) * 1'000'000;
  options.one_way_every_us = random.chance(400) ? random.between(3, 6) * 1'000'000 : 0;
  options.reset_every_us = options.choke_every_us = options.pause_every_us = 0;
  options.full_every_us = options.refuse_every_us = options.damage_every_us = 0;
  options.clock_jump_every_us = options.backup_every_us = 0;
  options.list_change = ListChange::none;
}

}  // namespace

Options draw_options(std::uint64_t seed, const Overrides& overrides) {
  Random random(seed);
  Options options;
  options.seed = seed;
  draw_shape(random, options, overrides);
  draw_machine(random, options);
  draw_faults(random, options);
  if (random.chance(150) && (overrides.nodes == 0 || overrides.nodes >= 3))
    draw_long_absences(random, options, overrides.nodes);
  // With its own random numbers, so that it does not change other seeds.
  Random swaps(seed ^ kSwapsStream);
  const bool swap = swaps.chance(80) && overrides.clients == 0;  // which needs few clients
  if (swap && (overrides.nodes == 0 || overrides.nodes >= 3)) draw_swaps(swaps, options, overrides.nodes);
  if (overrides.partitions) draw_partitions(random, options, overrides);
  if (!overrides.partitions) draw_copies(Random(seed ^ kCopiesStream), options);
  draw_places(Random(seed ^ kPlacesStream), options, overrides.list_changes);
  draw_reload(Random(seed ^ kReloadStream), options, overrides.list_changes || (overrides.mistakes && seed % 2 == 0));
  draw_mistakes(Random(seed ^ kMistakesStream), options, overrides.mistakes);
  options.has_back_end = overrides.back_end;
  options.has_readers = overrides.readers;
  options.has_liar = overrides.liar;
  Random production(seed ^ kKeysStream);
  options.has_keys = production.chance(750);
  draw_set_back(production, options);
  Random compaction(seed ^ kCompactionStream);
  if (compaction.chance(400)) options.compact_after_ms = compaction.between(50, 2000);
  Random deletes(seed ^ kDeletesStream);
  if (deletes.chance(300)) options.deletes = static_cast<unsigned>(deletes.between(1, options.channels));
  if (deletes.chance(150)) options.keep_strokes = static_cast<unsigned>(deletes.between(5, 50));
  Random lost(seed ^ kLostStrokesStream);
  const bool hands_over = options.by_reload && options.list_change == ListChange::leave;  // see draw_reload()
  if (lost.chance(150) && !overrides.partitions && !options.lose_one_for_good && !hands_over)
    options.lose_stroke_every_us = lost.between(500, 3000) * 1000;
  if (lost.chance(150) && !overrides.partitions) options.impair_every_us = lost.between(1000, 4000) * 1000;
  Random hanging(seed ^ kHangingStream);
  if (hanging.chance(80) && !overrides.partitions) options.hang_every_us = hanging.between(1000, 4000) * 1000;
  Random documents(seed ^ kDocumentsStream);
  if (documents.chance(200) && options.nodes <= kManyNodes) {
    options.people = static_cast<unsigned>(documents.between(1, 2 + options.nodes));
    options.edits = static_cast<unsigned>(documents.between(20, 150));
  }
  Random limits(seed ^ kLimitsStream);
  if (limits.chance(250)) {
    draw_limits(limits, options.limits);
    // Requests that were refused for lack of room are repeated later.
    options.converge_us *= 2;
    options.prompt_us *= 2;
  }
  // After a change of the node list every node compares its store with every other node.
  if (options.nodes > kManyNodes) options.converge_us *= 2;
  // With such small limits a few strokes make a disk or a link slow, and AckWatch would find no healthy node.
  const bool slow =
      options.limits.run_bytes < CoreLimits{}.run_bytes || options.limits.inflight_bytes < CoreLimits{}.inflight_bytes;
  if (slow) options.ack_us = 0;
  draw_rest(Random(seed ^ kRestStream), options);
  draw_memory(Random(seed ^ kMemoryStream), options);
  draw_distance(Random(seed ^ kDistanceStream), options);
  // Each client's socket reports send credit, and each peer sends several messages a second. A node that takes one
  // event a turn would never catch up with many of them.
  options.events_per_turn_max = std::max(options.events_per_turn_max, 2 * overrides.clients / options.nodes);
  // Nor would it with hundreds of publishes that clients repeat.
  options.events_per_turn_max = std::max(options.events_per_turn_max, overrides.ops / 100);
  // Nor with 400 turns a second, if twenty clients end up at it after a crash of the others.
  if (options.turn_us_max > 1_ms && options.clients > 20)
    options.events_per_turn_max = std::max(options.events_per_turn_max, 4U);
  // Each client reads the store by itself. The smallest windows and the slowest disk are too slow for thousands.
  if (overrides.clients >= 1000) {
    options.outbox_bytes = std::max(options.outbox_bytes, std::size_t{64} << 10U);
    options.read_us_max = std::min<SimUs>(options.read_us_max, 1_ms);
  }
  if (options.nodes > kManyNodes) options.events_per_turn_max = std::max(options.events_per_turn_max, options.nodes);
  const bool links_break = options.crash_every_us + options.partition_every_us + options.one_way_every_us +
                                   options.reset_every_us + options.choke_every_us + options.pause_every_us !=
                               0 ||
                           options.list_change != ListChange::none || options.has_other_cluster;
  // A cluster of up to nine nodes asks every node, so a partition shows at once.
  const SimUs noticed_us = options.nodes <= 9 ? 1_s : 3_s;
  options.complete_grace_us = links_break ? noticed_us : 1_s;
  return options;
}

Options calm(unsigned nodes, unsigned replicas, unsigned ack) {
  Options options;
  options.seed = 7;
  options.nodes = nodes;
  options.replicas = replicas;
  options.ack = ack;
  options.link_us_max = 300;
  options.client_us_max = 300;
  options.commit_us_max = 500;
  options.read_us_max = 300;
  options.reconnect_us_max = 50_ms;
  options.complete_grace_us = 100_ms;
  return options;
}

namespace {

template <typename Visit>
void for_each_limit(Visit visit) {
  visit("authors", &CoreLimits::pending_acks);
  visit("retries", &CoreLimits::held_publishes);
  visit("pulls", &CoreLimits::pulls);
  visit("pulls-of-channel", &CoreLimits::channel_pulls);
  visit("pulls-waiting", &CoreLimits::waiting_pulls);
  visit("hints", &CoreLimits::provisional_interest);
  visit("damaged-records", &CoreLimits::damaged_records);
  visit("pages", &CoreLimits::history_pages);
  visit("owed-channels", &CoreLimits::owed_channels);
  visit("inflight-bytes", &CoreLimits::inflight_bytes);
  visit("publish-bytes", &CoreLimits::publish_bytes);
  visit("run-bytes", &CoreLimits::run_bytes);
}

}  // namespace

std::string describe(const Options& options) {
  std::ostringstream out;
  out << "seed " << options.seed << ": " << options.nodes << " nodes, replicas " << options.replicas << ", ack "
      << options.ack << (options.durability == Durability::async ? ", async" : ", sync") << ", " << options.clients
      << " clients, " << options.channels << " channels, " << options.ops << " ops in " << options.faults_us / 1000
      << " ms;";
  const auto every = [&out](const char* name, SimUs us) {
    if (us != 0) out << ' ' << name << '/' << us / 1000 << "ms";
  };
  if (options.machines != 0) {
    out << ' ' << options.machines << " machines in " << options.zones << " zones, ack_zones " << options.ack_zones
        << ';';
  }
  if (options.zone_us != 0)
    out << ' ' << options.zone_us / 1000 << " ms between zones, loss " << options.zone_loss_per_mille << "/1000;";
  every("crash", options.crash_every_us);
  every("machine-crash", options.machine_crash_every_us);
  every("partition", options.partition_every_us);
  every("one-way", options.one_way_every_us);
  every("reset", options.reset_every_us);
  every("choke", options.choke_every_us);
  every("pause", options.pause_every_us);
  every("client-cut", options.client_cut_every_us);
  every("full", options.full_every_us);
  every("refuse", options.refuse_every_us);
  every("damage", options.damage_every_us);
  every("lose-stroke", options.lose_stroke_every_us);
  every("impair", options.impair_every_us);
  every("hang", options.hang_every_us);
  every("clock-jump", options.clock_jump_every_us);
  every("backup", options.backup_every_us);
  if (options.list_change == ListChange::join) out << " joining-nodes " << options.changed_nodes;
  if (options.list_change == ListChange::leave) out << " leaving-nodes " << options.changed_nodes;
  if (options.list_change == ListChange::places) out << " gets-places";
  if (options.list_change != ListChange::none && options.by_reload) out << " by-reload";
  if (options.by_reload && options.restart_per_mille != 0) out << " restarts " << options.restart_per_mille << "/1000";
  if (options.list_change != ListChange::none && !options.remembers_list) out << " forgets-list";
  if (!options.has_keys) out << " no-keys";
  if (options.sets_disk_back) out << " disk-set-back";
  if (options.list_change == ListChange::leave && options.retired_returns) out << " retired-returns";
  if (options.has_other_cluster) out << " other-cluster";
  if (options.has_back_end) out << " back-end";
  if (options.has_readers) out << " readers";
  if (options.has_liar) out << " liar";
  if (options.list_change == ListChange::copies) {
    out << " becomes replicas " << options.next_replicas << ", ack " << options.next_ack;
  }
  if (options.disk_loss_per_mille != 0) out << " disk-loss";
  if (options.swap_per_mille != 0) out << " swap-while-refilling";
  if (options.lose_one_for_good) out << " lose-for-good";
  if (options.deletes != 0) out << " deletes " << options.deletes;
  if (options.extra_copies_ms != Options().extra_copies_ms) out << " extra-copies " << options.extra_copies_ms << "ms";
  if (options.keep_strokes != 0) out << " keeps " << options.keep_strokes;
  if (options.gossip_loss_per_mille != 0) out << " gossip-loss " << options.gossip_loss_per_mille << "/1000";
  if (options.people != 0) out << " people " << options.people << " with " << options.edits << " edits";
  if (options.slow_readers != 0) out << " slow-readers " << options.slow_readers;
  if (options.clock_skew_ms_max != 0) out << " skew " << options.clock_skew_ms_max << "ms";
  for_each_limit([&](const char* name, auto limit) {
    if (options.limits.*limit != CoreLimits{}.*limit) out << " at-most " << options.limits.*limit << ' ' << name;
  });
  return out.str();
}

std::vector<Options> simpler(const Options& options) {
  std::vector<Options> all;
  const auto add = [&](auto change) {
    Options next = options;
    change(next);
    all.push_back(next);
  };
  const auto drop = [&](auto member) {
    if (options.*member != 0) add([member](Options& next) { next.*member = 0; });
  };
  constexpr std::array<SimUs Options::*, 16> faults{
      &Options::crash_every_us,       &Options::partition_every_us,  &Options::one_way_every_us,
      &Options::reset_every_us,       &Options::choke_every_us,      &Options::pause_every_us,
      &Options::client_cut_every_us,  &Options::full_every_us,       &Options::refuse_every_us,
      &Options::damage_every_us,      &Options::clock_jump_every_us, &Options::backup_every_us,
      &Options::lose_stroke_every_us, &Options::impair_every_us,     &Options::machine_crash_every_us,
      &Options::hang_every_us};
  const auto happens = [&](const auto every) { return options.*every != 0; };
  if (std::count_if(faults.begin(), faults.end(), happens) > 1) {
    add([&](Options& next) {
      for (const auto every : faults)
        next.*every = 0;
    });
  }
  for (const auto every : faults)
    drop(every);
  for (const auto rate :
       {&Options::disk_loss_per_mille, &Options::swap_per_mille, &Options::gossip_loss_per_mille, &Options::deletes,
        &Options::keep_strokes, &Options::people, &Options::slow_readers, &Options::slow_commit_per_mille}) {
    drop(rate);
  }
  drop(&Options::clock_skew_ms_max);
  if (options.list_change != ListChange::none) add([](Options& next) { next.list_change = ListChange::none; });
  drop(&Options::restart_per_mille);
  if (options.retired_returns) add([](Options& next) { next.retired_returns = false; });
  if (options.has_other_cluster) add([](Options& next) { next.has_other_cluster = false; });
  drop(&Options::zone_loss_per_mille);
  drop(&Options::zone_us);
  drop(&Options::machines);
  if (options.changed_nodes > 1) add([](Options& next) { --next.changed_nodes; });
  if (options.lose_one_for_good) add([](Options& next) { next.lose_one_for_good = false; });
  if (options.durability == Durability::async) add([](Options& next) { next.durability = Durability::sync; });
  for_each_limit([&](const char*, auto limit) {
    if (options.limits.*limit == CoreLimits{}.*limit) return;
    add([limit](Options& next) { next.limits.*limit = CoreLimits{}.*limit; });
  });
  if (options.channels > 1) add([](Options& next) { --next.channels; });
  if (options.clients > 1) add([](Options& next) { next.clients -= (next.clients + 3) / 4; });
  if (options.clients > 2) add([](Options& next) { --next.clients; });
  if (options.pages > 1) add([](Options& next) { next.pages /= 2; });
  if (options.people > 1) add([](Options& next) { --next.people; });
  if (options.edits > 1) add([](Options& next) { next.edits /= 2; });
  if (options.edits > 1) add([](Options& next) { next.edits -= (next.edits + 7) / 8; });
  if (options.ops > 1) add([](Options& next) { next.ops /= 2; });
  if (options.ops > 1) add([](Options& next) { next.ops -= (next.ops + 7) / 8; });
  if (options.faults_us > 4_s) add([](Options& next) { next.faults_us /= 2; });
  if (options.faults_us > 1_s) add([](Options& next) { next.faults_us -= next.faults_us / 4; });
  const unsigned ack_most = std::max(options.ack, options.list_change == ListChange::copies ? options.next_ack : 0U);
  if (options.nodes > 2 && options.nodes - options.changed_nodes > ack_most) add([](Options& next) { --next.nodes; });
  if (options.turn_us_max > 20) add([](Options& next) { next.turn_us_max = 20; });
  if (options.data_bytes_max > 40) add([](Options& next) { next.data_bytes_max = 40; });
  return all;
}

}  // namespace inkmesh::sim
