#include "load/reconnect.h"

#include <algorithm>
#include <csignal>

#include "generator/clock.h"

namespace inkmesh::bench {

Reconnect::Reconnect(const Setting& setting, const ReconnectCase& wanted)
    : setting_(setting), wanted_(wanted), fleet_(setting.targets, *setting.dialect, *this), live_(wanted.clients) {}

void Reconnect::ready(Connection& connection) {
  fleet_.subscribe(connection, setting_.prefix + "-drawing-" + std::to_string(connection.index / wanted_.people));
}

void Reconnect::subscribed(Connection& connection, std::uint64_t now) {
  if (live_[connection.index]) return;
  live_[connection.index] = true;
  --missing_;
  if (killed_ns_ != 0) until_live_.add(now - killed_ns_);
}

void Reconnect::delivered(Connection&, const Mark&, std::uint64_t) {
  throw RunFailed("received a stroke although nobody draws");
}

void Reconnect::lost(Connection& connection, const Loss& loss) {
  if (killed_ns_ == 0) Listener::lost(connection, loss);
  if (live_[connection.index]) {
    live_[connection.index] = false;
    ++missing_;
  }
  ++attempts_;
  // The clients spread over the remaining nodes.
  const auto others = static_cast<std::uint32_t>(setting_.urls.size() - 1);
  fleet_.reopen(connection, 1 + (connection.index + connection.node) % others);
}

void Reconnect::wait_for_all(double seconds, const char* what) {
  const auto give_up = now_ns() + nanoseconds(seconds);
  while (missing_ != 0) {
    if (now_ns() > give_up) throw RunFailed(std::to_string(missing_) + " clients were not live " + what);
    fleet_.turn(5 * kMillisecond);
  }
}

Result Reconnect::run() {
  if (setting_.urls.size() < 2) throw RunFailed("at least two nodes are required");
  missing_ = wanted_.clients;
  for (std::uint32_t i = 0; i < wanted_.clients; ++i)
    fleet_.open(0, setting_.prefix + "-" + std::to_string(i));
  wait_for_all(60, "within 60 s");
  fleet_.set_opening(wanted_.clients);
  const auto until = now_ns() + nanoseconds(setting_.settle_s);
  for (auto now = now_ns(); now < until; now = now_ns())
    fleet_.turn(until - now);

  announce("begin");
  const Moment begin = sample_moment(setting_.processes);
  killed_ns_ = now_ns();
  if (kill(wanted_.victim, SIGKILL) != 0) throw RunFailed("cannot kill process " + std::to_string(wanted_.victim));
  // Wait until each client has lost its connection and subscribed again.
  const auto give_up = killed_ns_ + nanoseconds(wanted_.within_s);
  while (until_live_.count() < wanted_.clients && now_ns() < give_up)
    fleet_.turn(5 * kMillisecond);
  wait_for_all(wanted_.within_s, "after the kill");
  if (until_live_.count() < wanted_.clients) {
    throw RunFailed("only " + std::to_string(until_live_.count()) +
                    " clients lost their node: --kill named the wrong process");
  }
  const Moment end = sample_moment(setting_.processes);
  announce("end");

  Result outcome;
  outcome.figures.add("clients", wanted_.clients).add("attempts", attempts_);
  outcome.figures.add("all_live_ms", static_cast<double>(until_live_.max()) / static_cast<double>(kMillisecond));
  outcome.figures.add("live_latency_us", until_live_);
  add_usage(begin, end, outcome);
  return outcome;
}

}  // namespace inkmesh::bench
