// The options of a run. They are drawn from its seed, so that some runs have many partitions and others many full disks
// (swarm testing: Groce et al., 2012). A fault whose `..._every_us` is 0 does not happen.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "agenda.h"
#include "inkmesh/config.h"
#include "inkmesh/core.h"

namespace inkmesh::sim {

/// The setting of the cluster file that changes while nodes run: its nodes, `replicas` and `ack`, or the machines and zones that
/// it names.
enum class ListChange { none, join, leave, copies, places };

struct Options {
  std::uint64_t seed = 1;

  unsigned nodes = 3;
  unsigned replicas = 2;
  unsigned ack = 2;
  bool has_keys = true;   ///< nodes refuse a caller whose key they do not know, before any message
  unsigned machines = 0;  ///< see places_of(); 0: each node has its own
  unsigned zones = 1;
  unsigned ack_zones = 1;
  Durability durability = Durability::sync;
  SimUs commit_interval_us = 100_ms;  ///< with Durability::async

  unsigned channels = 1;
  unsigned clients = 3;
  unsigned ops = 100;  ///< publishes of all clients together
  unsigned pages = 0;  ///< histories that are read over HTTP; 0: one for each client
  unsigned data_bytes_max = 40;
  unsigned people = 0;  ///< who edit documents of Yjs
  unsigned edits = 0;   ///< of all people together
  std::size_t outbox_bytes = std::size_t{1} << 20;
  unsigned slow_readers = 0;  ///< number of clients that read slowly
  SimUs slow_us_per_kib = 20_ms;

  SimUs faults_us = 5_s;  ///< the first phase: clients draw and faults happen
  /// A complete history may lack strokes that were acknowledged this shortly before it was requested.
  SimUs complete_grace_us = 3_s;
  SimUs converge_us = 30_s;  ///< the second phase: without faults, all nodes and clients must converge within it
  SimUs prompt_us = 8_s;     ///< then a new stroke must reach everyone within it; a refused author waits for up to 5 s

  /// A node must answer a publish within this time under the conditions of AckWatch; 0: no check. The node and its
  /// peers must have been healthy for `ack_calm_us` before.
  SimUs ack_us = 1_s;
  SimUs ack_calm_us = 2_s;

  // Machines and network.
  SimUs link_us_min = 100;
  SimUs link_us_max = 2_ms;
  SimUs zone_us = 0;                 ///< what a line between zones adds, one way
  unsigned zone_loss_per_mille = 0;  ///< of messages on these lines. TCP sends them again
  SimUs client_us_max = 5_ms;
  SimUs commit_us_min = 200;
  SimUs commit_us_max = 3_ms;
  unsigned slow_commit_per_mille = 0;  ///< commits that take up to slow_commit_us
  SimUs slow_commit_us = 600_ms;
  SimUs read_us_max = 1_ms;
  unsigned appends_per_commit_max = 64;
  unsigned events_per_turn_max = 64;
  SimUs turn_us_max = 200;
  SimUs detect_us_max = 2_s;  ///< until a node notices that a link is cut
  SimUs reconnect_us_max = 500_ms;

  // Faults.
  unsigned gossip_loss_per_mille = 0;
  SimUs crash_every_us = 0;
  SimUs machine_crash_every_us = 0;  ///< all nodes of a machine, or of a zone
  SimUs down_us_max = 3_s;
  unsigned disk_loss_per_mille = 0;  ///< of crashes; only where no acknowledged stroke is lost with the disk
  /// Of lost disks: soon after the node's start another node crashes, and one that was down starts.
  unsigned swap_per_mille = 0;
  bool lose_one_for_good = false;  ///< one machine stays away in the second phase
  SimUs partition_every_us = 0;    ///< splits the nodes into two groups
  SimUs one_way_every_us = 0;      ///< one direction of one link
  SimUs cut_us_max = 4_s;
  SimUs reset_every_us = 0;  ///< a link loses its frames in flight
  SimUs choke_every_us = 0;  ///< the send queue of a link is full
  SimUs pause_every_us = 0;  ///< a node pauses
  SimUs pause_us_max = 1500_ms;
  SimUs client_cut_every_us = 0;   ///< a client loses its connection
  SimUs full_every_us = 0;         ///< a node's store is full for a while
  SimUs refuse_every_us = 0;       ///< a node's next write is refused as full
  SimUs damage_every_us = 0;       ///< damages a record of which another node has an intact copy
  SimUs lose_stroke_every_us = 0;  ///< damages a stroke on every disk
  SimUs impair_every_us = 0;       ///< browsers refuse a node, or all nodes, for a while
  SimUs hang_every_us = 0;         ///< the disk of a node, or those of all nodes, hang or are slow for a while
  std::int64_t clock_skew_ms_max = 0;
  SimUs clock_jump_every_us = 0;
  SimUs backup_every_us = 0;    ///< backs up a node's store; it may replace a lost disk
  bool sets_disk_back = false;  ///< once, a backup replaces a disk without `--restored`
  ListChange list_change = ListChange::none;
  bool by_reload = false;  ///< false: nodes are restarted with the new file
  bool remembers_list =
      true;  ///< false: as with a store of 0.2.0, a restart has only the file, unless a change was under way
  unsigned restart_per_mille = 0;  ///< of reloads: the operator restarts the node instead
  bool retired_returns = false;    ///< a node that was switched off boots again, with its disk and the old file
  bool has_other_cluster = false;  ///< see other_cluster.h
  bool has_back_end = false;       ///< see back_end.h
  bool has_readers = false;        ///< some subscribers are event streams, and some start at the newest strokes
  bool has_liar = false;           ///< see liar.h
  unsigned changed_nodes = 1;      ///< that join or leave. Several only by reload
  unsigned next_replicas = 2;      ///< with ListChange::copies
  unsigned next_ack = 2;

  /// See CoreSettings. With a short time, removed strokes are deleted while faults happen.
  MonotonicMs compact_after_ms = 3'600'000;

  /// See CoreSettings. With a short time, nodes give copies away while faults happen.
  MonotonicMs extra_copies_ms = 86'400'000;

  unsigned deletes = 0;       ///< how often a client deletes a channel
  unsigned keep_strokes = 0;  ///< see KeepRule; 0: all are kept

  std::size_t filter_words = 64;  ///< in place of that in `limits`, which takes too much memory for many nodes
  CoreLimits limits;              ///< some seeds draw limits that a few clients reach
};

/// Options that the command line fixes; 0: the seed decides.
struct Overrides {
  unsigned nodes = 0;
  unsigned ops = 0;
  unsigned clients = 0;
  /// Healthy machines, and partitions with enough time between them for AckWatch to count nodes as healthy.
  bool partitions = false;
  /// Each run has a change of the cluster file by reload, and most have machines.
  bool list_changes = false;
  /// Each run has mistakes of an operator.
  bool mistakes = false;
  /// In each run a back end follows the change feed.
  bool back_end = false;
  /// See Options::has_readers.
  bool readers = false;
  /// In each run a client lies.
  bool liar = false;
};
Options draw_options(std::uint64_t seed, const Overrides& overrides = {});

/// A fast cluster without faults, for tests that cause their own.
Options calm(unsigned nodes, unsigned replicas, unsigned ack);

/// The options in one line.
std::string describe(const Options& options);

/// Variants with one thing less each. shrink() tries them to shorten the history of a failure.
std::vector<Options> simpler(const Options& options);

}  // namespace inkmesh::sim
