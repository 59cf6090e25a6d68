#include "cli/bench/report.h"

#include <algorithm>
#include <array>
#include <cmath>
#include <cstdio>
#include <utility>
#include <vector>

#include "base/json_writer.h"
#include "base/text.h"
#include "cli/common/terminal.h"
#include "generator/clock.h"

namespace inkmesh::cli::measure {
namespace {

using bench::Histogram;
using bench::kMicrosecond;

constexpr std::array<std::pair<const char*, double>, 5> kPercentiles{
    {{"p50", 0.5}, {"p90", 0.9}, {"p99", 0.99}, {"p999", 0.999}, {"max", 1}}};
constexpr std::uint64_t kBarWidth = 40;

struct Bar {
  std::uint64_t up_to = 0;
  std::uint64_t count = 0;
};

/// With the bounds 1, 2, 5, 10 and so on, from the first bar that has values to the last.
std::vector<Bar> bars_of(const Histogram& values) {
  std::vector<Bar> bars;
  std::uint64_t seen = 0;
  for (std::uint64_t decade = 10 * kMicrosecond; seen < values.count(); decade *= 10) {
    for (const std::uint64_t bound : {decade, 2 * decade, 5 * decade}) {
      const std::uint64_t count = values.count_up_to(bound);
      if (count != 0 && seen < values.count()) bars.push_back({bound, count - seen});
      seen = count;
    }
  }
  return bars;
}

/// Without needless zeros.
std::string short_number(double value) {
  std::array<char, 32> text{};
  std::snprintf(text.data(), text.size(), "%.6g", value);
  return text.data();
}

std::string percent_text(double share) {
  return std::to_string(std::lround(100 * std::min(share, 1.0))) + " %";
}

std::string histogram_text(const Histogram& values) {
  const std::vector<Bar> bars = bars_of(values);
  std::uint64_t largest = 1;
  for (const Bar& bar : bars)
    largest = std::max(largest, bar.count);
  Table table({{"up to", true}, {"deliveries", true}, {""}});
  for (const Bar& bar : bars)
    table.add({duration_text(bar.up_to), std::to_string(bar.count),
               std::string((bar.count * kBarWidth + largest - 1) / largest, '#')});
  return table.text();
}

std::string percentiles_text(const bench::Tally& tally) {
  Table table({{"latency"}, {"median", true}, {"p90", true}, {"p99", true}, {"p99.9", true}, {"max", true}});
  for (const auto& [name, values] :
       {std::pair("delivery", &tally.latency), std::pair("acknowledgement", &tally.ack_latency)}) {
    std::vector<std::string> cells{name};
    for (const auto& percentile : kPercentiles)
      cells.push_back(duration_text(values->at(percentile.second)));
    table.add(std::move(cells));
  }
  return table.text();
}

std::string details_text(const BenchArguments& arguments, const Step& step, unsigned threads) {
  return std::to_string(step.people) + " people in groups of " + std::to_string(arguments.group) + " drew " +
         short_number(arguments.rate) + " strokes a second each, for " + std::to_string(arguments.seconds) + " s.\n\n" +
         percentiles_text(step.tally) + "\n" + histogram_text(step.tally.latency) + "\nThe generator had " +
         counted(threads, "thread") + ", of which the busiest was " + percent_text(step.busy) +
         " busy. It sent 99 % of the strokes within " + duration_text(step.tally.lateness.at(0.99)) + ".\n";
}

std::string capacity_text(const BenchArguments& arguments, const Outcome& outcome) {
  const std::string limit = "a p99 latency of " + std::to_string(arguments.limit_ms) + " ms";
  if (!outcome.result) return "No step stayed within " + limit + ".\n";
  return std::string("The cluster carried ") + (outcome.is_capacity ? "" : "at least ") +
         std::to_string(outcome.steps[*outcome.result].people) + " people within " + limit + ".\n";
}

void add_durations(JsonWriter& json, const char* name, const Histogram& values) {
  json.key(name).begin_object().member("count", values.count());
  for (const auto& [key, share] : kPercentiles)
    json.member(key, values.at(share) / kMicrosecond);
  json.key("histogram").begin_array();
  for (const Bar& bar : bars_of(values))
    json.begin_object().member("up_to", bar.up_to / kMicrosecond).member("count", bar.count).end_object();
  json.end_array().end_object();
}

void add_step(JsonWriter& json, const Step& step) {
  json.begin_object().member("people", step.people).member("strokes", step.tally.strokes);
  json.member("overloaded", step.overloaded).member("throttled", step.throttled);
  add_durations(json, "latency_us", step.tally.latency);
  add_durations(json, "ack_latency_us", step.tally.ack_latency);
  add_durations(json, "send_late_us", step.tally.lateness);
  json.key("generator_busy")
      .raw(short_number(step.busy))
      .member("round_trip_us", step.round_trip / kMicrosecond)
      .end_object();
}

void add_bottleneck(JsonWriter& json, const Bottleneck& bottleneck) {
  constexpr std::array<const char*, 4> kinds = {"cluster", "limit", "generator", "network"};
  json.begin_object().member("kind", kinds.at(static_cast<std::size_t>(bottleneck.kind)));
  if (!bottleneck.setting.empty()) json.member("setting", bottleneck.setting);
  json.member("message", bottleneck.message).end_object();
}

}  // namespace

std::string duration_text(std::uint64_t nanoseconds) {
  const double ms = static_cast<double>(nanoseconds) / bench::kMillisecond;
  if (ms >= 1000) return one_decimal(ms / 1000) + " s";
  const double precision = ms < 1 ? 100 : ms < 10 ? 10 : 1;
  return short_number(std::round(ms * precision) / precision) + " ms";
}

std::string step_text(const Step& step) {
  return std::to_string(step.people) + " people: " +
         (step.overloaded
              ? "stopped early, because strokes piled up"
              : "median " + duration_text(step.tally.latency.at(0.5)) + ", p99 " + duration_text(step.p99())) +
         "; generator " + percent_text(step.busy) + " busy";
}

std::string report_text(const BenchArguments& arguments, const Outcome& outcome) {
  std::string text;
  if (outcome.result) text += details_text(arguments, outcome.steps[*outcome.result], outcome.threads);
  if (const std::string faults = outcome.faults.text(); !faults.empty()) {
    text +=
        "Deliveries were wrong: " + faults +
        ". Check any proxy on the way, and run `inkmesh status`. If neither explains it, this is a bug of inkmesh.\n";
  } else if (!outcome.failure.empty()) {
    text += "The run has failed.\n";
  } else if (outcome.deliveries != 0) {
    text += "All " + std::to_string(outcome.deliveries) +
            " deliveries, with those of the warm-up, came once and in order.\n";
  }
  if (arguments.ramp && !outcome.steps.empty() && outcome.faults.text().empty())
    text += "\n" + capacity_text(arguments, outcome);
  return outcome.bottleneck ? text + outcome.bottleneck->message + "\n" : text;
}

std::string report_json(const BenchArguments& arguments, const Outcome& outcome, bool ok) {
  JsonWriter json;
  json.begin_object().member("ok", ok).key("failure");
  outcome.failure.empty() ? json.raw("null") : json.value(outcome.failure);
  json.member("people", outcome.result ? outcome.steps[*outcome.result].people : 0).key("bottleneck");
  outcome.bottleneck ? add_bottleneck(json, *outcome.bottleneck) : void(json.raw("null"));
  json.member("group", arguments.group)
      .key("rate")
      .raw(short_number(arguments.rate))
      .member("seconds", arguments.seconds);
  if (arguments.ramp) json.member("limit_ms", arguments.limit_ms).member("at_least", !outcome.is_capacity);
  json.member("threads", outcome.threads).member("unacknowledged", outcome.unacknowledged);
  json.key("deliveries").begin_object().member("checked", outcome.deliveries).member("lost", outcome.faults.lost);
  json.member("repeated", outcome.faults.repeated).member("out_of_order", outcome.faults.reordered);
  json.member("unexpected", outcome.faults.foreign).end_object();
  json.key("drawings")
      .begin_object()
      .member("deleted", outcome.drawings_deleted)
      .member("left", outcome.drawings_left)
      .end_object();
  json.key("steps").begin_array();
  for (const Step& step : outcome.steps)
    add_step(json, step);
  return json.end_array().end_object().take() + "\n";
}

}  // namespace inkmesh::cli::measure
