// inkmesh_sim: runs the simulated cluster with given seeds. See kHelp.
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <chrono>
#include <csignal>
#include <cstdint>
#include <cstdio>
#include <cstdlib>
#include <iostream>
#include <string>
#include <string_view>

#include "base/invariant.h"
#include "history.h"
#include "options.h"
#include "parse_number.h"
#include "run.h"
#include "shrink.h"

namespace {

using inkmesh::sim::Options;
using inkmesh::sim::Result;

/// For the message when an invariant ends the process.
std::uint64_t g_seed = 0;

/// The most runs for --shrink: a few seconds.
constexpr unsigned kShrinkRuns = 1000;

/// The interval of progress reports.
constexpr auto kReportEvery = std::chrono::minutes(1);

struct Search {
  std::uint64_t ran = 0;
  std::uint64_t failed = 0;
  std::uint64_t steps = 0;
  std::uint64_t acks = 0;
  std::uint64_t due = 0;
  inkmesh::sim::SimUs slowest_us = 0;
  volatile std::sig_atomic_t stop = 0;  ///< set by SIGINT and SIGTERM: no further seed starts
};
/// In memory that child processes share.
Search* g_search = nullptr;

void request_stop(int) {
  g_search->stop = 1;
}

void print_seed_and_exit(int) {
  std::fprintf(stderr, "seed %llu\n", static_cast<unsigned long long>(g_seed));
  std::_Exit(1);
}

struct Arguments {
  std::uint64_t seed = 1;
  std::uint64_t seeds = 1;
  inkmesh::sim::Overrides overrides;
  std::size_t lines = inkmesh::sim::View{}.lines_max;
  bool verbose = false;
  bool shrink = false;
  bool keep_going = false;
  bool help = false;
};

constexpr std::string_view kHelp =
    "usage: inkmesh_sim [options]\n"
    "Runs simulated clusters with random faults and checks the promises of docs/reference/protocol.md.\n"
    "  --seed N      the first seed (default 1)\n"
    "  --seeds K     the number of seeds (default 1)\n"
    "  --nodes N     number of nodes, 1 to 200 (default: by the seed)\n"
    "  --ops N       number of publishes (default: by the seed)\n"
    "  --clients N   number of clients (default: by the seed)\n"
    "  --partitions  healthy machines with partitions between them: checks how soon publishes are answered\n"
    "  --list-changes\n"
    "                in each run the node list changes by reloads; in most, nodes share machines\n"
    "  --mistakes    in each run an operator mixes up two clusters, restarts with another file, or boots a retired "
    "node\n"
    "  --back-end    in each run a back end follows the change feed and reads the lists\n"
    "  --readers     in each run some subscribers are event streams, and some start at the newest strokes\n"
    "  --liar        in each run a client sends false cursors, ops, removals and times until its token ends\n"
    "  --verbose     print the whole history of a single seed\n"
    "  --shrink      simplify a failing run before printing its history\n"
    "  --keep-going  continue after a seed that fails or crashes, and print one line for each\n"
    "  --lines N     the most lines of a failing run's history (default 60)\n"
    "Exits with 0 when all promises held, with 1 when one was broken, and with 2 for invalid options.\n";

bool parse(int argc, char** argv, Arguments& arguments) {
  for (int i = 1; i < argc; ++i) {
    const std::string_view name = argv[i];
    const auto number = [&](auto& into) { return ++i < argc && inkmesh::sim::parse_number(argv[i], into); };
    bool ok = true;
    if (name == "--seed") {
      ok = number(arguments.seed);
    } else if (name == "--seeds") {
      ok = number(arguments.seeds);
    } else if (name == "--nodes") {
      ok = number(arguments.overrides.nodes) && arguments.overrides.nodes >= 1 && arguments.overrides.nodes <= 200;
    } else if (name == "--ops") {
      ok = number(arguments.overrides.ops);
    } else if (name == "--clients") {
      ok = number(arguments.overrides.clients) && arguments.overrides.clients <= 100'000;
    } else if (name == "--lines") {
      ok = number(arguments.lines);
    } else if (name == "--mistakes") {
      arguments.overrides.mistakes = true;
    } else if (name == "--back-end") {
      arguments.overrides.back_end = true;
    } else if (name == "--readers") {
      arguments.overrides.readers = true;
    } else if (name == "--liar") {
      arguments.overrides.liar = true;
    } else if (name == "--list-changes") {
      arguments.overrides.list_changes = true;
    } else if (name == "--partitions") {
      arguments.overrides.partitions = true;
    } else if (name == "--verbose") {
      arguments.verbose = true;
    } else if (name == "--shrink") {
      arguments.shrink = true;
    } else if (name == "--keep-going") {
      arguments.keep_going = true;
    } else if (name == "--help") {
      arguments.help = true;
    } else {
      ok = false;
    }
    if (!ok) {
      std::cerr << "inkmesh_sim: invalid option or value: " << name << "\n" << kHelp;
      return false;
    }
  }
  return true;
}

/// The command that repeats the seed.
std::string again(std::uint64_t seed, const inkmesh::sim::Overrides& overrides) {
  std::string command = "inkmesh_sim --seed " + std::to_string(seed);
  if (overrides.nodes != 0) command += " --nodes " + std::to_string(overrides.nodes);
  if (overrides.ops != 0) command += " --ops " + std::to_string(overrides.ops);
  if (overrides.clients != 0) command += " --clients " + std::to_string(overrides.clients);
  if (overrides.partitions) command += " --partitions";
  if (overrides.mistakes) command += " --mistakes";
  if (overrides.back_end) command += " --back-end";
  if (overrides.readers) command += " --readers";
  if (overrides.liar) command += " --liar";
  if (overrides.list_changes) command += " --list-changes";
  return command;
}

std::uint64_t per_second(std::uint64_t count, double seconds) {
  return seconds > 0 ? static_cast<std::uint64_t>(static_cast<double>(count) / seconds) : 0;
}

void explain(const Options& options, const Arguments& arguments) {
  Options shown = options;
  if (arguments.shrink) {
    const inkmesh::sim::Shrunk shrunk = inkmesh::sim::shrink(options, kShrinkRuns);
    std::cout << "seed " << options.seed << " " << inkmesh::sim::describe(shrunk) << '\n';
    shown = shrunk.options;
  }
  const Result result = inkmesh::sim::run(shown, true);
  if (!result.violation)
    std::cout
        << "the second run of the same options breaks no promise: the simulator is not deterministic, which is a bug\n";
  std::cout << inkmesh::sim::describe(shown) << '\n'
            << inkmesh::sim::history(result, {arguments.lines, arguments.verbose});
}

/// Runs the seeds that are left.
void run_seeds(const Arguments& arguments) {
  auto& [ran, failed, steps, acks, due, slowest_us, stop] = *g_search;
  auto reported_at = std::chrono::steady_clock::now();
  for (std::uint64_t seed = arguments.seed + ran; seed < arguments.seed + arguments.seeds && stop == 0; ++seed) {
    if (const auto now = std::chrono::steady_clock::now(); now >= reported_at + kReportEvery) {
      reported_at = now;
      std::cerr << ran << " of " << arguments.seeds << " seeds, " << failed << " failed\n";
    }
    g_seed = seed;
    const Options options = inkmesh::sim::draw_options(seed, arguments.overrides);
    const Result result = inkmesh::sim::run(options, arguments.verbose && arguments.seeds == 1);
    ++ran;
    steps += result.steps;
    acks += result.acks;
    due += result.due_acks;
    slowest_us = std::max(slowest_us, result.converged_us);
    if (arguments.seeds == 1) {
      std::cout << inkmesh::sim::describe(options) << "\n"
                << result.acks << " acks, " << result.steps << " events, " << result.virtual_us / 1000
                << " ms, converged after " << result.converged_us / 1000 << " ms, trace " << std::hex
                << result.trace_hash << std::dec << '\n';
      if (arguments.verbose && !result.violation) std::cout << inkmesh::sim::history(result, {0, true});
    }
    if (!result.violation) continue;
    ++failed;
    std::cout << "seed " << seed << " FAILED: " << result.violation->channel
              << (result.violation->channel.empty() ? "" : ": ") << result.violation->text << std::endl;
    if (arguments.keep_going) {
      std::cout << "  history: " << again(seed, arguments.overrides) << std::endl;
      continue;
    }
    explain(options, arguments);
    break;
  }
}

/// Runs them in a child process, and starts another one after a crash.
void run_seeds_despite_crashes(const Arguments& arguments) {
  while (g_search->ran < arguments.seeds && g_search->stop == 0) {
    const pid_t child = fork();
    if (child == 0) {
      prctl(PR_SET_PDEATHSIG, SIGKILL);
      run_seeds(arguments);
      std::exit(0);
    }
    int status = 0;
    inkmesh::require(child > 0 && waitpid(child, &status, 0) == child, "no child process");
    if (status == 0) return;
    ++g_search->failed;
    if (g_search->ran == arguments.seeds) return;  // a sanitizer has reported a leak at the exit
    const std::uint64_t seed = arguments.seed + g_search->ran++;
    std::cout << "seed " << seed << " FAILED: the process crashed\n  repeat: " << again(seed, arguments.overrides)
              << std::endl;
  }
}

}  // namespace

int main(int argc, char** argv) {
  Arguments arguments;
  if (!parse(argc, argv, arguments)) return 2;
  if (arguments.help) {
    std::cout << kHelp;
    return 0;
  }
  void* const shared = mmap(nullptr, sizeof(Search), PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
  inkmesh::require(shared != MAP_FAILED, "no shared memory");
  g_search = new (shared) Search;
  std::signal(SIGINT, request_stop);
  std::signal(SIGTERM, request_stop);
  const auto begin = std::chrono::steady_clock::now();
  if (arguments.keep_going) {
    run_seeds_despite_crashes(arguments);
  } else {
    std::signal(SIGABRT, print_seed_and_exit);
    run_seeds(arguments);
  }
  const auto& [ran, failed, steps, acks, due, slowest_us, stop] = *g_search;
  const double seconds = std::chrono::duration<double>(std::chrono::steady_clock::now() - begin).count();
  if (arguments.shrink && failed == 0) std::cout << "no promise was broken: there is nothing to simplify\n";
  if (stop != 0) std::cout << "stopped before the last seed\n";
  std::cout << ran << " seeds, " << failed << " failed; " << acks << " acks, " << due << " of them due within 1 s, "
            << steps << " events, " << seconds << " s; slowest convergence " << slowest_us / 1000 << " ms; "
            << per_second(ran, seconds) << " seeds and " << per_second(steps, seconds) << " events a second\n";
  return failed == 0 ? 0 : 1;
}
