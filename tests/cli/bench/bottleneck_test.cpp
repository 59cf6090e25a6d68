#include "cli/bench/bottleneck.h"

#include <gtest/gtest.h>

#include <cerrno>
#include <string>

#include "generator/clock.h"

namespace inkmesh::cli::measure::bottleneck_test {
namespace {

using bench::kMillisecond;
using Kind = Bottleneck::Kind;

constexpr std::uint64_t kLimit = 100 * kMillisecond;

Step step_with(std::uint64_t latency_ms, std::uint64_t late_ms) {
  Step step;
  step.tally.latency.add(latency_ms * kMillisecond);
  step.tally.lateness.add(late_ms * kMillisecond);
  return step;
}

std::string setting_for(const bench::Loss& refusal) {
  const auto bottleneck = bottleneck_of(refusal);
  return bottleneck ? bottleneck->setting : "no limit";
}

std::string setting_for_error(const char* answer) {
  const auto bottleneck = bottleneck_of(bench::RequestRefused("ann", answer));
  return bottleneck ? bottleneck->setting : "no limit";
}

TEST(Bottleneck, IsTheGeneratorOnlyIfThatExplainsTheLatency) {
  EXPECT_EQ(bottleneck_of(step_with(120, 1), kLimit).kind, Kind::cluster);
  EXPECT_EQ(bottleneck_of(step_with(120, 30), kLimit).kind, Kind::generator);
  EXPECT_EQ(bottleneck_of(step_with(900, 30), kLimit).kind, Kind::cluster);
  Step busy = step_with(900, 1);
  busy.busy = 0.9;
  EXPECT_EQ(bottleneck_of(busy, kLimit).kind, Kind::generator);
}

TEST(Bottleneck, IsNotTheClusterBehindASlowNetworkOrAThrottle) {
  Step step = step_with(150, 1);
  step.round_trip = 40 * kMillisecond;
  EXPECT_EQ(bottleneck_of(step, kLimit).kind, Kind::cluster);
  step.throttled = true;
  EXPECT_EQ(bottleneck_of(step, kLimit).setting, "trusted_proxies");
  step.round_trip = 90 * kMillisecond;
  EXPECT_EQ(bottleneck_of(step, kLimit).kind, Kind::network);
}

TEST(Bottleneck, NamesWhatRefusedAConnection) {
  EXPECT_EQ(setting_for({"", EADDRNOTAVAIL}), "net.ipv4.ip_local_port_range");
  EXPECT_EQ(setting_for({"", ETIMEDOUT}), "maxconn");
  EXPECT_EQ(setting_for({"", 0, "HTTP/1.1 429 Too Many Requests\r\n\r\n"}), "limits.connections_per_address");
  EXPECT_EQ(setting_for({"", 0, "HTTP/1.1 503 \r\n\r\nsee limits.connections and limits.memory"}),
            "limits.connections");
  EXPECT_EQ(setting_for({bench::kClosedByServer}), "limits.connections_per_address");
  EXPECT_EQ(setting_for({"", ECONNREFUSED}), "no limit");
  EXPECT_EQ(setting_for({"", 0, "HTTP/1.1 403 Forbidden\r\n\r\n"}), "no limit");
  EXPECT_EQ(setting_for({"no TLS connection: its certificate is not accepted"}), "no limit");
}

TEST(Bottleneck, NamesWhatRefusedARequest) {
  EXPECT_EQ(setting_for_error(R"({"code":"storage_full","limit":65536})"), "size_limits");
  EXPECT_EQ(setting_for_error(R"({"code":"storage_full"})"), "storage.map_size");
  EXPECT_EQ(setting_for_error(R"({"code":"rate_limited","message":"more than 2 publishes a second"})"),
            "limits.publish_per_s");
  EXPECT_EQ(setting_for_error(R"({"code":"forbidden"})"), "no limit");
  EXPECT_EQ(setting_for_error("<html>"), "no limit");
}

}  // namespace
}  // namespace inkmesh::cli::measure::bottleneck_test
