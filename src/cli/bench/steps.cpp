#include "cli/bench/steps.h"

#include <algorithm>
#include <string>
#include <utility>

#include "base/text.h"
#include "cli/bench/bottleneck.h"
#include "cli/bench/ramp.h"
#include "cli/bench/report.h"
#include "generator/clock.h"

namespace inkmesh::cli::measure {
namespace {

/// Of a stroke in a store, with its index and a margin.
constexpr double kStoredStrokeBytes = 400;
/// A token must outlast a step by this time, for the last strokes and the deletions.
constexpr std::uint64_t kTokenMarginS = 120;
/// A step ends early once the strokes of so many seconds are waiting.
constexpr double kBacklogS = 10;
/// The same in a ramp, which overloads the cluster on purpose.
constexpr double kRampBacklogS = 1;
/// In a single step, the generator counts as a bottleneck only above this latency.
constexpr std::uint64_t kNoticeable = 20 * bench::kMillisecond;

class Steps {
 public:
  Steps(const BenchArguments& arguments, Crowd& crowd, const Allowance& allowance,
        const std::function<ClusterView()>& look, Console& console)
      : arguments_(arguments), crowd_(crowd), allowance_(allowance), look_(look), console_(console), view_(look()) {}

  Outcome run() {
    try {
      arguments_.ramp ? climb() : run_once();
    } catch (const bench::RequestRefused& refusal) {
      outcome_.bottleneck = bottleneck_of(refusal);
      if (!outcome_.bottleneck || !arguments_.ramp) outcome_.failure = refusal.what();
      crowd_.count(false, outcome_);
    } catch (const bench::ConnectionLost& loss) {
      fail(std::string("the run ended early, because it lost ") + loss.what() +
           ". Run `inkmesh status`. If all nodes are well, a balancer may have found one too slow, or have run out of "
           "buffers (tune.buffers.limit)");
    } catch (const std::exception& error) {
      fail(error.what());
    }
    if (outcome_.failure.empty() && !outcome_.result && outcome_.faults.text().empty())
      outcome_.failure = outcome_.steps.empty() ? "nothing was measured" : "the cluster did not carry this load";
    return std::move(outcome_);
  }

 private:
  void fail(std::string why) {
    outcome_.failure = std::move(why);
    outcome_.bottleneck.reset();
    crowd_.count(false, outcome_);
  }

  std::uint32_t first_groups() const {
    return (arguments_.people + arguments_.group - 1) / arguments_.group;
  }

  /// A limit that such a step would hit.
  std::optional<Bottleneck> obstacle(std::uint32_t groups) const {
    const double seconds = warm_up_s(arguments_) + arguments_.seconds;
    if (arguments_.rate > static_cast<double>(allowance_.publish_per_s)) {
      return Bottleneck{Bottleneck::Kind::limit, "limits.publish_per_s",
                        "A person may draw " + std::to_string(allowance_.publish_per_s) +
                            " strokes a second. Lower --rate, or raise limits.publish_per_s."};
    }
    const std::uint64_t elapsed_s = (bench::now_ns() - began_ns_) / bench::kSecond;
    if (elapsed_s + static_cast<std::uint64_t>(seconds) + kTokenMarginS > allowance_.token_s)
      return Bottleneck{
          Bottleneck::Kind::limit, "--token",
          "The token would expire before the next step is over and cleaned up. Use a token with a longer --ttl."};
    if (arguments_.rate * seconds * groups * arguments_.group * kStoredStrokeBytes >
        static_cast<double>(view_.room_bytes)) {
      return Bottleneck{Bottleneck::Kind::limit, "storage.map_size",
                        "The next step could fill a node's store, which would stop real drawings. Use fewer --seconds, "
                        "or give the store more space."};
    }
    return std::nullopt;
  }

  /// False if the crowd cannot have so many groups. The bottleneck then says why.
  bool grow(std::uint32_t groups) {
    const std::optional<bench::Loss> refusal = crowd_.grow(groups);
    if (!refusal) return true;
    outcome_.bottleneck = bottleneck_of(*refusal);
    if (!outcome_.bottleneck)
      throw bench::RunFailed("a connection did not open: " + refusal->why +
                             ". Check the cluster with `inkmesh status`");
    return false;
  }

  /// Adds a step. False if its checks have failed.
  bool draw(std::uint32_t groups, double backlog_s) {
    Step& step = outcome_.steps.emplace_back(crowd_.draw(groups, backlog_s));
    const ClusterView before = std::exchange(view_, look_());
    step.throttled = before.is_whole && view_.throttled > before.throttled;
    step.shares_machine = shares_machine_;
    crowd_.count(true, outcome_);
    if (outcome_.unacknowledged != 0) {
      outcome_.failure = "the cluster has not acknowledged " + counted(outcome_.unacknowledged, "stroke") +
                         ", and was silent for " + std::to_string(kSilenceS) +
                         " s. `inkmesh status` shows whether a node or a disk hangs";
    }
    return outcome_.failure.empty() && outcome_.faults.text().empty();
  }

  void run_once() {
    outcome_.bottleneck = obstacle(first_groups());
    if (outcome_.bottleneck) return;
    if (!grow(first_groups())) {
      outcome_.failure = "only about " + std::to_string(crowd_.groups() * arguments_.group) + " people could connect";
      return;
    }
    const bool is_right = draw(first_groups(), kBacklogS);
    const Step& step = outcome_.steps.back();
    // The latencies are only those of the strokes that have arrived.
    if (outcome_.failure.empty() && step.is_within(UINT64_MAX)) outcome_.result = 0;
    if (!is_right || step.is_within(kNoticeable)) return;
    // Whatever explains half of the latency.
    Bottleneck cause = bottleneck_of(step, step.p99() / 2);
    if (!outcome_.result || cause.kind != Bottleneck::Kind::cluster) outcome_.bottleneck = std::move(cause);
  }

  void climb() {
    const std::uint64_t limit = arguments_.limit_ms * bench::kMillisecond;
    Ramp ramp(first_groups());
    while (const std::optional<std::uint32_t> groups = ramp.next()) {
      if (auto limited = obstacle(*groups)) {
        outcome_.bottleneck = std::move(limited);
        return;
      }
      if (*groups > crowd_.groups() && !grow(*groups)) {
        ramp.cap(crowd_.groups());
        continue;
      }
      if (!draw(*groups, std::max(kRampBacklogS, 2e-3 * arguments_.limit_ms))) return outcome_.bottleneck.reset();
      const Step& step = outcome_.steps.back();
      console_.say(step_text(step));
      if (step.is_within(limit)) {
        outcome_.result = outcome_.steps.size() - 1;
        ramp.record(Ramp::Verdict::passed);
        continue;
      }
      ramp.record(step.overloaded ? Ramp::Verdict::overloaded : Ramp::Verdict::slow);
      if (ramp.has_failed()) outcome_.bottleneck = bottleneck_of(step, limit);
    }
    outcome_.is_capacity = ramp.has_failed() && outcome_.bottleneck &&
                           outcome_.bottleneck->kind == Bottleneck::Kind::cluster && !shares_machine_;
  }

  const BenchArguments& arguments_;
  Crowd& crowd_;
  const Allowance allowance_;
  const std::function<ClusterView()>& look_;
  Console& console_;
  const std::uint64_t began_ns_ = bench::now_ns();
  ClusterView view_;  ///< from after the last step
  const bool shares_machine_ = view_.runs_here;
  Outcome outcome_;
};

}  // namespace

Outcome run_steps(const BenchArguments& arguments, Crowd& crowd, const Allowance& allowance,
                  const std::function<ClusterView()>& look, Console& console) {
  return Steps(arguments, crowd, allowance, look, console).run();
}

}  // namespace inkmesh::cli::measure
