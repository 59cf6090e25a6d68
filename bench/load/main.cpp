// bench_load: the load generator. It has one thread and reports how busy it was.
#include <sys/prctl.h>

#include <CLI/CLI.hpp>
#include <csignal>
#include <cstdio>
#include <functional>
#include <iostream>

#include "common/net.h"
#include "load/catchup.h"
#include "load/churn.h"
#include "load/crowd.h"
#include "load/dialects.h"
#include "load/drawing_run.h"
#include "load/failover.h"
#include "load/fill.h"
#include "load/idle.h"
#include "load/plans.h"
#include "load/reconnect.h"

namespace inkmesh::bench {
namespace {

constexpr const char* kAbout =
    "Simulates people who draw, and measures what each delivery costs the servers.\n\n"
    "  bench_load --url ws://127.0.0.1:8081 --pid ws1=4711 fanout --subscribers 500\n\n"
    "Every delivery is checked. The run fails if a subscriber misses a stroke, or gets one twice or out of order.\n"
    "Prints `ready` (all clients have subscribed), `begin` and `end` (of the measured window), then the result as a "
    "line\n"
    "of JSON. Exit codes: 0 the result is valid, 1 the run failed, 2 the command line is wrong.\n";

Target target_at(const std::string& url) {
  const auto scheme = url.find("://");
  const auto start = scheme == std::string::npos ? 0 : scheme + 3;
  Target target;
  target.endpoint = Endpoint::of(parse_address(url));
  target.headers = [host = url.substr(start, url.find('/', start) - start)](std::uint32_t) {
    return "Host: " + host + "\r\n";
  };
  target.spreads_sources = true;
  return target;
}

class Program {
 public:
  Program() : app_(kAbout, "bench_load") {
    common_options();
    fanout_options();
    mesh_options();
    latency_options();
    idle_options();
    ingest_options();
    catchup_options();
    churn_options();
    reconnect_options();
    failover_options();
    fill_options();
    crowd_options();
  }

  int run(int argc, char** argv) {
    try {
      app_.parse(argc, argv);
    } catch (const CLI::ParseError& error) {
      return app_.exit(error) == 0 ? 0 : 2;
    }
    setting_.dialect = make_dialect(setting_.dialect_name);
    if (!setting_.dialect) {
      std::cerr << "bench_load: unknown dialect " << setting_.dialect_name
                << "; expected inkmesh, floor, ws-redis, socketio, nats or jetstream\n";
      return 2;
    }
    try {
      for (const auto& pid : pids_)
        setting_.processes.add(pid);
      if (!stores_.empty()) setting_.processes.set_stores(stores_);
      for (const auto port : link_ports_)
        setting_.links.add(port);
      for (const auto port : gossip_ports_)
        setting_.gossip.add(port);
    } catch (const std::exception& error) {
      std::cerr << "bench_load: " << error.what() << "\n";
      return 2;
    }
    const auto* const chosen = app_.get_subcommands().front();
    Result outcome;
    try {
      for (const auto& url : setting_.urls)
        setting_.targets.push_back(target_at(url));
      outcome = workloads_.at(chosen->get_name())();
    } catch (const std::exception& error) {
      outcome.failures.emplace_back(error.what());
    }
    JsonObject line;
    line.add("workload", chosen->get_name()).add("dialect", setting_.dialect_name);
    line.add("ok", outcome.failures.empty()).add("failures", outcome.failures).add("figures", outcome.figures);
    announce(line.text());
    return outcome.failures.empty() ? 0 : 1;
  }

 private:
  void common_options() {
    app_.add_option("--url", setting_.urls, "The nodes, such as ws://127.0.0.1:8081")->required()->expected(1, -1);
    app_.add_option("--dialect", setting_.dialect_name,
                    "The protocol: inkmesh, floor, ws-redis, socketio, nats, jetstream")
        ->capture_default_str();
    app_.add_option("--pid", pids_, "label=PID of a server process, to measure its CPU time and memory")
        ->expected(1, -1);
    app_.add_option("--stores", stores_, "The folder of the servers' stores, to measure what its device writes");
    app_.add_option("--link-port", link_ports_, "The mesh ports of the nodes, to measure the traffic between them")
        ->expected(1, -1);
    app_.add_option("--gossip-port", gossip_ports_, "The gossip ports of the nodes")->expected(1, -1);
    app_.add_option("--homes", setting_.homes, "Number of homes of each channel, to compute the expected traffic");
    app_.add_option("--settle", setting_.settle_s, "Seconds from the last subscription to the first stroke")
        ->capture_default_str();
    app_.add_option("--warm", setting_.warm_s, "Seconds of drawing before the measured window")->capture_default_str();
    app_.add_option("--seconds", setting_.measured_s, "Length of the measured window")->capture_default_str();
    app_.add_option("--straggle", setting_.straggle_s, "Time limit for the last deliveries, in seconds")
        ->capture_default_str();
    app_.add_flag("--acks", setting_.need_acks, "Fail if a stroke is not acknowledged");
    app_.add_option("--prefix", setting_.prefix,
                    "Prefix of channel and client names. Each run on the same servers needs a new one")
        ->capture_default_str();
    app_.require_subcommand(1);
  }

  CLI::App* workload(const std::string& name, const std::string& about, std::function<Result()> run) {
    workloads_[name] = std::move(run);
    return app_.add_subcommand(name, about);
  }

  void streams_option(CLI::App& sub) {
    sub.add_flag("--streams", setting_.streams, "The readers use inkmesh's event streams, and not WebSockets");
  }

  void fanout_options() {
    auto* sub = workload("fanout", "One drawing with many subscribers",
                         [this] { return run_drawing(setting_, fanout(fanout_)); });
    sub->add_option("--subscribers", fanout_.subscribers)->capture_default_str();
    sub->add_option("--publishers", fanout_.publishers)->capture_default_str();
    sub->add_option("--rate", fanout_.rate, "Strokes a second of all publishers together; 0: closed loop")
        ->capture_default_str();
    sub->add_option("--window", fanout_.window, "Closed loop: outstanding strokes of a publisher")
        ->capture_default_str();
    sub->add_option("--publish-at", fanout_.publish_at, "The publishers' node, from 0")->capture_default_str();
    sub->add_option("--subscribe-at", fanout_.subscribe_at, "The subscribers' node")->capture_default_str();
    sub->add_option("--silent", fanout_.silent, "Additional subscribers that do not read until the window has ended")
        ->capture_default_str();
    streams_option(*sub);
  }

  void mesh_options() {
    auto* sub = workload("mesh", "Many drawings with a few people each, at all nodes", [this] {
      mesh_.nodes = static_cast<std::uint32_t>(setting_.urls.size());
      return run_drawing(setting_, mesh(mesh_));
    });
    sub->add_option("--drawings", mesh_.drawings)->capture_default_str();
    sub->add_option("--people", mesh_.people, "People in each drawing, each at another node")->capture_default_str();
    sub->add_flag("--together", mesh_.together, "All people of a drawing at one node");
    sub->add_option("--rate", mesh_.rate, "Strokes a second of each person; 0: closed loop")->capture_default_str();
    sub->add_option("--window", mesh_.window, "Closed loop: outstanding strokes of a person")->capture_default_str();
  }

  void latency_options() {
    auto* sub = workload("latency", "One author at the first node, one reader at the second",
                         [this] { return run_drawing(setting_, fanout(latency_)); });
    latency_ = {.subscribers = 1, .publishers = 1, .rate = 100, .publish_at = 0, .subscribe_at = 1};
    sub->add_option("--rate", latency_.rate, "Strokes a second")->capture_default_str();
    sub->add_option("--subscribe-at", latency_.subscribe_at, "The subscriber's node")->capture_default_str();
  }

  void idle_options() {
    auto* sub = workload("idle", "Idle connections", [this] { return Idle(setting_, idle_).run(); });
    sub->add_option("--connections", idle_.connections)->capture_default_str();
    sub->add_option("--first", idle_.first, "Connections opened before the first sample")->capture_default_str();
    sub->add_option("--people", idle_.people, "People in each drawing; 0: no drawing is open")->capture_default_str();
    streams_option(*sub);
  }

  void ingest_options() {
    auto* sub = workload("ingest", "Authors without readers: storage and acknowledgements", [this] {
      ingest_.nodes = static_cast<std::uint32_t>(setting_.urls.size());
      return run_drawing(setting_, ingest(ingest_));
    });
    sub->add_option("--publishers", ingest_.publishers)->capture_default_str();
    sub->add_option("--channels", ingest_.channels)->capture_default_str();
    sub->add_option("--window", ingest_.window, "Outstanding strokes of a publisher")->capture_default_str();
  }

  void catchup_options() {
    auto* sub = workload("catchup", "Loading a large drawing, or the part after a cursor",
                         [this] { return Catchup(setting_, catchup_).run(); });
    sub->add_option("--strokes", catchup_.strokes, "Strokes that the readers load")->capture_default_str();
    sub->add_option("--held", catchup_.held, "Strokes before their cursor; 0: no cursor")->capture_default_str();
    sub->add_option("--readers", catchup_.readers, "Readers, one after the other")->capture_default_str();
    sub->add_option("--fill-at", catchup_.fill_at, "The author's node, from 0")->capture_default_str();
    sub->add_option("--read-at", catchup_.read_at, "The readers' node")->capture_default_str();
  }

  void churn_options() {
    auto* sub = workload("churn", "Clients that open one new drawing after the other",
                         [this] { return Churn(setting_, churn_).run(); });
    sub->add_option("--people", churn_.people)->capture_default_str();
    sub->add_option("--drawings", churn_.drawings, "Drawings on each connection; then the client reconnects")
        ->capture_default_str();
  }

  void reconnect_options() {
    auto* sub = workload("reconnect", "Kills the first node; its clients reconnect to the others",
                         [this] { return Reconnect(setting_, reconnect_).run(); });
    sub->add_option("--kill", reconnect_.victim, "PID of the first node, which gets SIGKILL")->required();
    sub->add_option("--clients", reconnect_.clients)->capture_default_str();
    sub->add_option("--people", reconnect_.people, "People in each drawing")->capture_default_str();
  }

  void failover_options() {
    auto* sub = workload("failover",
                         "Recovery of clients with cursors and outboxes: after --kill, or after a line \"healed "
                         "NANOSECONDS\" on stdin",
                         [this] { return Failover(setting_, failover_).run(); });
    sub->add_option("--kill", failover_.victim, "PID of the first node, which gets SIGKILL; all clients are there");
    sub->add_option("--clients", failover_.clients)->capture_default_str();
    sub->add_option("--people", failover_.people, "People in each drawing")->capture_default_str();
    sub->add_option("--rate", failover_.rate, "Strokes a second of each person")->capture_default_str();
  }

  void fill_options() {
    auto* sub =
        workload("fill", "Fills drawings with a number of strokes", [this] { return Fill(setting_, fill_).run(); });
    sub->add_option("--strokes", fill_.strokes)->capture_default_str();
    sub->add_option("--drawings", fill_.drawings, "Drawings, with one author each")->capture_default_str();
    sub->add_option("--window", fill_.window, "Outstanding strokes of an author")->capture_default_str();
  }

  CLI::App* crowd(const std::string& name, const std::string& about, CrowdCase& wanted) {
    auto* sub = workload(name, about, [this, &wanted] { return Crowd(setting_, wanted).run(); });
    sub->add_option("--clients", wanted.clients, "The crowd")->capture_default_str();
    sub->add_option("--authors", wanted.authors, "People who draw in the first drawing")->capture_default_str();
    sub->add_option("--rate", wanted.rate, "Strokes a second of each author")->capture_default_str();
    return sub;
  }

  void crowd_options() {
    auto* opens = crowd("crowd-opens", "Many clients open one drawing while people draw in it", opens_);
    auto* returns = crowd("crowd-returns", "Kills the first node; its many clients return to the others", returns_);
    for (auto [sub, wanted] : {std::pair{opens, &opens_}, std::pair{returns, &returns_}}) {
      sub->add_option("--strokes", wanted->strokes, "Stored strokes of each drawing")->capture_default_str();
      sub->add_option("--within", wanted->within_s, "The clients arrive within this time, in seconds")
          ->capture_default_str();
    }
    returns->add_option("--kill", returns_.victim, "PID of the first node, which gets SIGKILL")->required();
    crowd("crowd-watches", "Many clients watch people who draw", watches_)
        ->add_option("--signals", watches_.signals, "Signals a second of each author")
        ->capture_default_str();
  }

  CLI::App app_;
  Setting setting_;
  std::vector<std::string> pids_;
  std::string stores_;
  std::vector<std::uint16_t> link_ports_;
  std::vector<std::uint16_t> gossip_ports_;
  FanoutCase fanout_;
  FanoutCase latency_;
  MeshCase mesh_;
  IdleCase idle_;
  IngestCase ingest_;
  CatchupCase catchup_;
  ChurnCase churn_;
  ReconnectCase reconnect_;
  FailoverCase failover_;
  FillCase fill_;
  CrowdCase opens_{.strokes = 3000};
  CrowdCase watches_{.authors = 20, .rate = 5, .signals = 30, .early = true, .step_s = 0.5};
  CrowdCase returns_{
      .authors = 10, .others = 0, .rate = 10, .strokes = 5, .within_s = 2, .early = true, .step_s = 0.25};
  std::map<std::string, std::function<Result()>> workloads_;
};

}  // namespace
}  // namespace inkmesh::bench

int main(int argc, char** argv) {
  // Wake up on time: the default slack of timers is 50 microseconds.
  prctl(PR_SET_TIMERSLACK, 1UL);
  std::signal(SIGPIPE, SIG_IGN);
  inkmesh::bench::raise_descriptor_limit();
  return inkmesh::bench::Program().run(argc, argv);
}
