#include "load/drawing_run.h"

#include <memory>
#include <string>
#include <vector>

#include "generator/clock.h"
#include "load/copies.h"
#include "load/event_stream.h"

namespace inkmesh::bench {
namespace {

constexpr std::uint64_t kDrawingsOpenWithin = 60 * kSecond;
constexpr std::uint64_t kCatchUpWithin = 60 * kSecond;
constexpr std::uint64_t kQuiet = 100 * kMillisecond;  // wait for repeated strokes after the last delivery

class DrawingRun {
 public:
  DrawingRun(const Setting& setting, const DrawingPlan& plan)
      : setting_(setting), plan_(plan), drawing_(setting.targets, *setting.dialect, setting.prefix) {}

  Result run();

 private:
  void open_all();
  Round round_from(std::uint64_t start_ns) const;
  bool all_arrived() const;
  void resume_silent();
  void wait_for_stragglers();
  Result result(const Moment& begin, const Moment& end, std::uint64_t delivered) const;
  void add_traffic(std::uint64_t link_bytes, std::uint64_t gossip_bytes, double seconds, JsonObject& figures) const;

  const Setting& setting_;
  const DrawingPlan& plan_;
  Drawing drawing_;
  Fleet& fleet_ = drawing_.fleet();
  const Ledger& ledger_ = drawing_.ledger();
  const Tally& tally_ = drawing_.tally();
  std::uint64_t caught_up_ns_ = 0;  // time until the silent readers had everything
};

void DrawingRun::open_all() {
  drawing_.add(plan_.members, setting_.streams ? events_of : Drawing::Follow());
  const auto give_up = now_ns() + kDrawingsOpenWithin;
  while (drawing_.joining() != 0) {
    if (now_ns() > give_up)
      throw RunFailed(std::to_string(drawing_.joining()) + " clients did not subscribe within 60 s");
    fleet_.turn(10 * kMillisecond);
  }
  if (const auto& refusal = drawing_.refusal()) throw RunFailed("a connection did not open: " + refusal->why);
  for (std::size_t i = 0; i < plan_.members.size(); ++i) {
    if (plan_.members[i].silent) fleet_.stop_reading(fleet_.at(i));
  }
}

Round DrawingRun::round_from(std::uint64_t start_ns) const {
  Round round;
  for (std::uint32_t i = 0; i < plan_.members.size(); ++i) {
    if (plan_.members[i].draws) round.authors.push_back(i);
  }
  round.rate = plan_.rate;
  round.window = plan_.window;
  round.start_ns = start_ns;
  round.begin_ns = start_ns + nanoseconds(setting_.warm_s);
  round.end_ns = round.begin_ns + nanoseconds(setting_.measured_s);
  return round;
}

bool DrawingRun::all_arrived() const {
  return ledger_.complete() && (!setting_.need_acks || drawing_.unacknowledged() == 0);
}

// The silent readers start to read, and must get all strokes that they missed.
void DrawingRun::resume_silent() {
  const auto begun = now_ns();
  bool any = false;
  for (std::size_t i = 0; i < plan_.members.size(); ++i) {
    if (!plan_.members[i].silent || fleet_.at(i).fd < 0) continue;
    fleet_.start_reading(fleet_.at(i));
    any = true;
  }
  if (!any) return;
  const auto give_up = begun + kCatchUpWithin;
  while (!all_arrived() && now_ns() < give_up)
    fleet_.turn(10 * kMillisecond);
  caught_up_ns_ = now_ns() - begun;
}

void DrawingRun::wait_for_stragglers() {
  const auto give_up = now_ns() + nanoseconds(setting_.straggle_s);
  while (!all_arrived() && now_ns() < give_up)
    fleet_.turn(10 * kMillisecond);
  drawing_.draw_until(now_ns() + kQuiet);
}

Result DrawingRun::run() {
  open_all();
  announce("ready");
  drawing_.draw_until(now_ns() + nanoseconds(setting_.settle_s));

  const Round round = round_from(now_ns());
  drawing_.start(round);
  drawing_.draw_until(round.begin_ns);
  announce("begin");
  const auto delivered_before = ledger_.delivered();
  const auto bytes_before = fleet_.bytes_read();
  const auto links_before = setting_.links.bytes();
  const auto gossip_before = setting_.gossip.bytes();
  const Moment begin = sample_moment(setting_.processes);
  drawing_.draw_until(round.end_ns);
  const Moment end = sample_moment(setting_.processes);
  const auto delivered = ledger_.delivered() - delivered_before;
  const auto bytes = fleet_.bytes_read() - bytes_before;
  const auto link_bytes = setting_.links.bytes() - links_before;
  const auto gossip_bytes = setting_.gossip.bytes() - gossip_before;
  drawing_.stop();
  announce("end");
  resume_silent();
  wait_for_stragglers();
  Result outcome = result(begin, end, delivered);
  outcome.figures.add("bytes_read", bytes);
  add_traffic(link_bytes, gossip_bytes, static_cast<double>(end.at_ns - begin.at_ns) / static_cast<double>(kSecond),
              outcome.figures);
  return outcome;
}

void DrawingRun::add_traffic(std::uint64_t link_bytes, std::uint64_t gossip_bytes, double seconds,
                             JsonObject& figures) const {
  if (setting_.links.empty() || tally_.strokes == 0) return;
  const auto strokes = static_cast<double>(tally_.strokes);
  figures.add("link_bytes_per_stroke", static_cast<double>(link_bytes) / strokes);
  if (!setting_.gossip.empty()) figures.add("gossip_bytes_per_s", static_cast<double>(gossip_bytes) / seconds);
  if (setting_.homes < 0) return;
  std::vector<std::string> names;
  names.reserve(plan_.channels);
  for (std::uint32_t i = 0; i < plan_.channels; ++i)
    names.push_back(drawing_name(setting_.prefix, i));
  const auto copies = copies_by_member(plan_, names, static_cast<std::uint32_t>(setting_.urls.size()),
                                       static_cast<std::uint32_t>(setting_.homes));
  std::uint64_t all_copies = 0;
  std::uint64_t copies_measured = 0;
  for (std::uint32_t i = 0; i < copies.size(); ++i) {
    all_copies += copies[i] * drawing_.sent_by(i);
    copies_measured += copies[i] * drawing_.measured_of(i);
  }
  figures.add("all_copies", all_copies).add("copies_per_stroke", static_cast<double>(copies_measured) / strokes);
  if (copies_measured == 0) return;
  figures.add("link_bytes_per_copy", static_cast<double>(link_bytes) / static_cast<double>(copies_measured));
}

Result DrawingRun::result(const Moment& begin, const Moment& end, std::uint64_t delivered) const {
  Result outcome;
  const double seconds = static_cast<double>(end.at_ns - begin.at_ns) / static_cast<double>(kSecond);
  const double cpu_us = static_cast<double>(servers_cpu_ns(begin, end)) / 1000;
  auto& figures = outcome.figures;
  figures.add("connections", fleet_.size()).add("window_s", seconds);
  figures.add("strokes", tally_.strokes).add("strokes_per_s", static_cast<double>(tally_.strokes) / seconds);
  figures.add("deliveries", delivered).add("deliveries_per_s", static_cast<double>(delivered) / seconds);
  figures.add("acks", tally_.acks).add("acks_per_s", static_cast<double>(tally_.acks) / seconds);
  if (!setting_.processes.empty()) {
    if (delivered != 0) figures.add("cpu_us_per_delivery", cpu_us / static_cast<double>(delivered));
    if (tally_.strokes != 0) add_cpu_per_stroke(begin, end, tally_.strokes, figures);
  }
  if (tally_.strokes != 0) {
    figures.add("stroke_bytes", static_cast<double>(tally_.stroke_bytes) / static_cast<double>(tally_.strokes));
  }
  add_usage(begin, end, outcome);
  if (tally_.latency.count() != 0) figures.add("latency_us", tally_.latency);
  if (tally_.ack_latency.count() != 0) figures.add("ack_latency_us", tally_.ack_latency);
  if (plan_.rate > 0) figures.add("send_late_us", tally_.lateness);
  figures.add("all_strokes", ledger_.strokes()).add("all_deliveries", ledger_.delivered());
  if (caught_up_ns_ != 0) {
    figures.add("slow_caught_up_ms", static_cast<double>(caught_up_ns_) / static_cast<double>(kMillisecond));
  }

  if (drawing_.lost_silent() != 0) {
    outcome.failures.push_back(std::to_string(drawing_.lost_silent()) + " clients that did not read were disconnected");
  }
  if (const auto verdict = ledger_.verdict(); !verdict.empty()) outcome.failures.push_back("deliveries: " + verdict);
  if (setting_.need_acks && drawing_.unacknowledged() != 0) {
    outcome.failures.push_back(std::to_string(drawing_.unacknowledged()) + " strokes were not acknowledged");
  }
  if (delivered == 0 && tally_.acks == 0) outcome.failures.emplace_back("nothing was delivered in the measured window");
  return outcome;
}

}  // namespace

Result run_drawing(const Setting& setting, const DrawingPlan& plan) {
  return DrawingRun(setting, plan).run();
}

}  // namespace inkmesh::bench
