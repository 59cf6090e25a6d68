// inkmesh_scale: measures what a mesh of a given size costs each of its nodes. It runs the shipped core under a steady
// load in virtual time. Exits with 0 when all promises held, and with 1 when one was broken.
#include <malloc.h>

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <cstdio>
#include <cstdlib>
#include <iostream>
#include <memory>
#include <new>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include "core/cluster/cluster_map.h"
#include "parse_number.h"
#include "scale_meter.h"
#include "world.h"

// ---- the size of the heap: all allocations with new are counted -----------------------------------------------------

namespace {

/// Bytes that were allocated with new and not freed, including the allocator's rounding.
std::int64_t g_heap_bytes = 0;

}  // namespace

void* operator new(std::size_t size, const std::nothrow_t& /*tag*/) noexcept {
  void* const block = std::malloc(size);
  if (block != nullptr) g_heap_bytes += static_cast<std::int64_t>(malloc_usable_size(block));
  return block;
}

void* operator new(std::size_t size) {
  void* const block = operator new(size, std::nothrow);
  if (block == nullptr) throw std::bad_alloc();
  return block;
}

// Not inlined: the compiler would take std::free() for a mistake beside a new that it cannot see into.
__attribute__((noinline)) void operator delete(void* block) noexcept {
  if (block == nullptr) return;
  g_heap_bytes -= static_cast<std::int64_t>(malloc_usable_size(block));
  std::free(block);
}

void operator delete(void* block, std::size_t) noexcept {
  operator delete(block);
}

void operator delete(void* block, const std::nothrow_t& /*tag*/) noexcept {
  operator delete(block);
}

namespace inkmesh::sim {
namespace {

struct ScaleOptions {
  std::uint64_t seed = 1;
  unsigned nodes = 3;
  unsigned replicas = 2;
  unsigned gossip_loss_per_mille = 0;
  unsigned channels = 20;          ///< open at each node
  unsigned nodes_per_channel = 3;  ///< average number of nodes that have a channel open
  double turnover_per_s = 1;       ///< how often each node closes a channel and opens another
  double strokes_per_s = 5;        ///< of each node
  bool first_start = false;        ///< all stores are new, so that all nodes resync
  SimUs warm_us = 4'000'000;       ///< from the start of all nodes to the window; clients connect after half of it
  SimUs window_us = 10'000'000;
};

/// One client at each node, which draws and changes its channels.
class Load {
 public:
  Load(World& world, const ScaleOptions& options, Meter& meter)
      : world_(world), options_(options), meter_(meter), random_(world.random().split()), open_(world.size()) {
    const unsigned shared = options.nodes * options.channels / options.nodes_per_channel;
    // In a small cluster as well there must be more channels than a client has open.
    for (unsigned i = 0; i < std::max(shared, options.channels * 3 / 2); ++i)
      channels_.push_back("drawing_" + std::to_string(i + 1));
  }

  void begin(SimUs within) {
    for (NodeIndex node = 0; node < world_.size(); ++node)
      world_.agenda().after(random_.below(within), [this, node] { connect(node); });
  }
  void end() {
    ended_ = true;
  }

 private:
  void connect(NodeIndex node) {
    SimClient& client = world_.client("c" + std::to_string(node + 1), node);
    client.set_stay(true);
    client.on_receive = [this, node](const Effect& effect) {
      if (const auto* live = std::get_if<SendLive>(&effect)) meter_.received(node, *live);
    };
    while (open_[node].size() < options_.channels)
      open_another(node, client);
    every(options_.turnover_per_s, [this, node, &client] { change_channel(node, client); });
    every(options_.strokes_per_s, [this, node, &client] { client.publish(random_.pick(open_[node]), kDataBytes); });
  }

  void open_another(NodeIndex node, SimClient& client) {
    std::vector<Channel>& open = open_[node];
    const Channel* channel = nullptr;
    do {
      channel = &random_.pick(channels_);
    } while (std::find(open.begin(), open.end(), *channel) != open.end());
    open.push_back(*channel);
    meter_.subscribed(node, *channel);
    client.subscribe(*channel);
  }

  void change_channel(NodeIndex node, SimClient& client) {
    std::vector<Channel>& open = open_[node];
    std::swap(open[random_.below(open.size())], open.back());
    meter_.unsubscribed(node, open.back());
    client.unsubscribe(open.back());
    const Channel closed = std::move(open.back());
    open.pop_back();
    open_another(node, client);
  }

  /// Repeats the action at that rate, with random intervals of 50 % to 150 % of the mean.
  template <typename Action>
  void every(double per_s, Action action) {
    if (per_s <= 0) return;
    const auto mean_us = static_cast<SimUs>(1e6 / per_s);
    world_.agenda().after(random_.between(mean_us / 2, mean_us + mean_us / 2), [this, per_s, action] {
      if (ended_) return;
      action();
      every(per_s, action);
    });
  }

  World& world_;
  const ScaleOptions& options_;
  Meter& meter_;
  Random random_;
  std::vector<Channel> channels_;
  std::vector<std::vector<Channel>> open_;
  bool ended_ = false;
};

Options options_of(const ScaleOptions& scale) {
  const unsigned ack = std::max(1U, std::min({scale.replicas, scale.nodes, 2U}));
  Options options = calm(scale.nodes, scale.replicas, ack);
  options.seed = scale.seed;
  options.gossip_loss_per_mille = scale.gossip_loss_per_mille;
  options.turn_us_max = kTurnUsMax;
  options.events_per_turn_max = 100'000;
  options.complete_grace_us = 1_s;
  return options;
}

/// Marks all stores as complete, as a node does after a resync.
void mark_complete(World& world) {
  std::vector<NodeId> ids;
  for (NodeIndex node = 0; node < world.size(); ++node)
    ids.push_back(world.node(node).id());
  const core::ClusterMap cluster({ids, world.options().replicas, world.options().ack}, ids.front());
  for (NodeIndex node = 0; node < world.size(); ++node)
    world.node(node).store().set_meta({kCompleteMark, std::to_string(cluster.list_hash())});
}

double memory_kib(World& world) {
  std::int64_t bytes = 0;
  for (NodeIndex node = 0; node < world.size(); ++node) {
    std::unique_ptr<Core> core = world.node(node).take_core();
    const std::int64_t before = g_heap_bytes;
    core.reset();
    bytes += before - g_heap_bytes;
  }
  return static_cast<double>(bytes) / 1024 / static_cast<double>(world.size());
}

ScaleFigures measure_scale(const ScaleOptions& options) {
  const auto begin = std::chrono::steady_clock::now();
  World world(options_of(options));
  Meter meter(world);
  Load load(world, options, meter);
  if (!options.first_start) mark_complete(world);
  world.start();
  world.run_until(options.warm_us / 2);
  load.begin(options.warm_us / 4);
  world.run_until(options.warm_us);
  meter.begin_window();
  world.run_for(options.window_us);
  meter.end_window();
  load.end();
  world.run_for(kQuietUs);
  meter.summarize();
  ScaleFigures figures = meter.figures;
  for (const auto& client : world.clients())
    figures.unacknowledged += client->outbox();
  if (const auto& violation = world.checker().first_violation()) {
    figures.broken = violation->channel + ": " + violation->text;
  }
  figures.events = world.agenda().steps();
  figures.wall_s = std::chrono::duration<double>(std::chrono::steady_clock::now() - begin).count();
  figures.memory_kib = memory_kib(world);
  return figures;
}

}  // namespace
}  // namespace inkmesh::sim

// ---- the command line -----------------------------------------------------------------------------------------------

namespace {

using inkmesh::sim::ScaleFigures;
using inkmesh::sim::ScaleOptions;

struct Arguments {
  std::vector<unsigned> nodes{3, 10, 50, 200};
  std::vector<unsigned> replicas{2, 0};
  std::vector<unsigned> losses{0, 10};
  ScaleOptions options;
  bool json = false;
  bool help = false;
};

constexpr std::string_view kHelp =
    "usage: inkmesh_scale [options]\n"
    "Measures what a mesh of a given size costs each of its nodes, in virtual time.\n"
    "  --nodes LIST      sizes of the mesh, 1 to 1000 (default 3,10,50,200)\n"
    "  --replicas LIST   homes of a channel (default 2,0)\n"
    "  --loss LIST       lost gossip messages of 1000 (default 0,10)\n"
    "  --channels N      open channels at each node (default 20)\n"
    "  --spread N        average number of nodes that have a channel open (default 3)\n"
    "  --turnover RATE   how often each node closes a channel and opens another, per second (default 1)\n"
    "  --strokes RATE    strokes of each node per second (default 5)\n"
    "  --seconds S       length of the measured window in virtual time (default 10)\n"
    "  --seed N          (default 1)\n"
    "  --first-start     start with new stores, so that all nodes resync\n"
    "  --json            print JSON instead of a table\n";

bool parse_amount(std::string_view text, double& number) {
  return inkmesh::sim::parse_number(text, number) && number >= 0 && number <= 1e9;
}

bool parse_list(std::string_view text, unsigned low, unsigned high, std::vector<unsigned>& list) {
  list.clear();
  while (true) {
    const std::size_t comma = text.find(',');
    double number = 0;
    if (!parse_amount(text.substr(0, comma), number) || number < low || number > high) return false;
    list.push_back(static_cast<unsigned>(number));
    if (comma == std::string_view::npos) return true;
    text.remove_prefix(comma + 1);
  }
}

bool parse_option(std::string_view name, std::string_view text, Arguments& arguments) {
  ScaleOptions& options = arguments.options;
  if (name == "--nodes") return parse_list(text, 1, 1000, arguments.nodes);
  if (name == "--replicas") return parse_list(text, 0, 16, arguments.replicas);
  if (name == "--loss") return parse_list(text, 0, 999, arguments.losses);
  double number = 0;
  if (!parse_amount(text, number)) return false;
  if (name == "--channels") {
    options.channels = static_cast<unsigned>(number);
    return options.channels >= 2 && options.channels <= 200;
  }
  if (name == "--spread") {
    options.nodes_per_channel = static_cast<unsigned>(number);
    return options.nodes_per_channel >= 1;
  }
  if (name == "--seconds") {
    options.window_us = static_cast<std::uint64_t>(number * 1e6);
    return number >= 0.1 && number <= 3600;
  }
  if (name == "--turnover") {
    options.turnover_per_s = number;
  } else if (name == "--strokes") {
    options.strokes_per_s = number;
  } else if (name == "--seed") {
    options.seed = static_cast<std::uint64_t>(number);
  } else {
    return false;
  }
  return true;
}

bool parse(int argc, char** argv, Arguments& arguments) {
  for (int i = 1; i < argc; ++i) {
    const std::string_view name = argv[i];
    if (name == "--json") {
      arguments.json = true;
    } else if (name == "--first-start") {
      arguments.options.first_start = true;
    } else if (name == "--help") {
      arguments.help = true;
    } else if (i + 1 < argc && parse_option(name, argv[i + 1], arguments)) {
      ++i;
    } else {
      std::cerr << "inkmesh_scale: invalid option or value: " << name << '\n' << kHelp;
      return false;
    }
  }
  return true;
}

struct Column {
  const char* name;   ///< in JSON
  const char* title;  ///< in the table; nullptr: not there
  double (*value)(const ScaleFigures& figures);
};

template <auto Member>
double get(const ScaleFigures& figures) {
  return static_cast<double>(figures.*Member);
}

const std::vector<Column> kColumns{
    {"gossip_messages", "gossip/s", get<&ScaleFigures::gossip_messages>},
    {"gossip_bytes", "B/s", get<&ScaleFigures::gossip_bytes>},
    {"frames", "frames/s", get<&ScaleFigures::frames>},
    {"link_bytes", "B/s", get<&ScaleFigures::link_bytes>},
    {"repair_messages", "anti-ent/s", get<&ScaleFigures::repair_messages>},
    {"pulls", "pulls/s", get<&ScaleFigures::pulls>},
    {"known_p50_ms", "known p50", get<&ScaleFigures::known_p50_ms>},
    {"known_p99_ms", "p99 ms", get<&ScaleFigures::known_p99_ms>},
    {"live_p50_ms", "live p50", get<&ScaleFigures::live_p50_ms>},
    {"live_p99_ms", "p99 ms", get<&ScaleFigures::live_p99_ms>},
    {"complete_p50_ms", nullptr, get<&ScaleFigures::complete_p50_ms>},
    {"complete_p99_ms", nullptr, get<&ScaleFigures::complete_p99_ms>},
    {"openings", nullptr, get<&ScaleFigures::openings>},
    {"forwarded", "forwarded", get<&ScaleFigures::forwarded>},
    {"for_interest", nullptr, get<&ScaleFigures::for_interest>},
    {"for_copies", "copies", get<&ScaleFigures::for_copies>},
    {"for_nothing", "in vain", get<&ScaleFigures::for_nothing>},
    {"turns", "turns/s", get<&ScaleFigures::turns>},
    {"cpu_us", "cpu us/s", get<&ScaleFigures::cpu_us>},
    {"start_cpu_ms", "start ms", get<&ScaleFigures::start_cpu_ms>},
    {"ready_ms", "ready ms", get<&ScaleFigures::ready_ms>},
    {"memory_kib", "KiB", get<&ScaleFigures::memory_kib>},
    {"unacknowledged", nullptr, get<&ScaleFigures::unacknowledged>},
    {"events", nullptr, get<&ScaleFigures::events>},
    {"wall_s", "took s", get<&ScaleFigures::wall_s>},
};

void print_head() {
  std::printf("Per node and second of virtual time. `forwarded` counts the strokes of the whole run.\n");
  std::printf("%6s %5s %5s", "nodes", "homes", "lost");
  for (const Column& column : kColumns) {
    if (column.title != nullptr) std::printf(" %10s", column.title);
  }
  std::printf("\n");
}

void print_row(const ScaleOptions& options, const ScaleFigures& figures) {
  std::printf("%6u %5u %4.1f%%", options.nodes, options.replicas, options.gossip_loss_per_mille / 10.0);
  for (const Column& column : kColumns) {
    const double value = column.value(figures);
    if (column.title != nullptr) std::printf(" %10.*f", value < 100 && value != 0 ? 1 : 0, value);
  }
  if (figures.unacknowledged != 0) {
    std::printf("  %llu without an ack", static_cast<unsigned long long>(figures.unacknowledged));
  }
  std::printf("%s%s\n", figures.broken.empty() ? "" : "  BROKEN: ", figures.broken.c_str());
  std::fflush(stdout);
}

void print_json(const ScaleOptions& options, const ScaleFigures& figures, bool first) {
  std::printf("%s{\"nodes\": %u, \"replicas\": %u, \"loss_per_mille\": %u, \"seconds\": %g", first ? "[\n " : ",\n ",
              options.nodes, options.replicas, options.gossip_loss_per_mille,
              static_cast<double>(options.window_us) / 1e6);
  for (const Column& column : kColumns)
    std::printf(", \"%s\": %.10g", column.name, column.value(figures));
  // The text has only names and numbers, so nothing needs escaping.
  std::printf(", \"broken\": \"%s\"}", figures.broken.c_str());
  std::fflush(stdout);
}

}  // namespace

int main(int argc, char** argv) {
  Arguments arguments;
  if (!parse(argc, argv, arguments)) return 2;
  if (arguments.help) {
    std::cout << kHelp;
    return 0;
  }
  if (!arguments.json) print_head();
  bool first = true;
  bool held = true;
  for (const unsigned replicas : arguments.replicas) {
    for (const unsigned nodes : arguments.nodes) {
      for (const unsigned loss : arguments.losses) {
        ScaleOptions options = arguments.options;
        options.nodes = nodes;
        options.replicas = replicas;
        options.gossip_loss_per_mille = loss;
        const ScaleFigures figures = inkmesh::sim::measure_scale(options);
        held = held && figures.broken.empty();
        if (arguments.json) {
          print_json(options, figures, first);
        } else {
          print_row(options, figures);
        }
        first = false;
      }
    }
  }
  if (arguments.json) std::printf("\n]\n");
  return held ? 0 : 1;
}
