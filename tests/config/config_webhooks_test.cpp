// The list `webhooks` in cluster.yaml.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <utility>

#include "base/cluster_config.h"
#include "config/config_yaml.h"
#include "config/reload.h"
#include "config_test_support.h"

namespace inkmesh::config::config_webhooks_test {
namespace {

using ::testing::AllOf;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::Not;
using ::testing::StartsWith;

/// A file whose webhook is in line 7.
std::string with_hook(const std::string& url, const std::string& more = {}) {
  return kOneNode + "webhooks:\n  - {id: search, secret_file: s, url: \"" + url + "\"" + more + "}\n";
}

TEST(ConfigWebhooks, AllKeysAreReadAndWritten) {
  const ClusterConfig config = parse(
      with_hook("https://App.example.org/in?a=b%20c", ", prefix: team 7/, every_s: 3, ca_file: ca, insecure: true"));
  for (const ClusterConfig& each : {config, parse(to_yaml(config))}) {
    const WebhookSettings& hook = each.webhooks.at(0);
    EXPECT_EQ(hook.id, "search");
    EXPECT_TRUE(hook.tls && hook.insecure);
    EXPECT_EQ(format_address(hook.address) + hook.target, "app.example.org:443/in?a=b%20c");
    EXPECT_EQ(hook.secret_file + hook.ca_file + hook.prefix, "scateam 7/");
    EXPECT_EQ(hook.every_s, 3U);
  }
  EXPECT_THAT(to_yaml(parse(kOneNode)), Not(HasSubstr("webhooks")));
}

TEST(ConfigWebhooks, PortAndPathHaveDefaults) {
  for (const auto& [url, meant] : {std::pair("http://[::1]", "[::1]:80/"),
                                   {"http://[::1]:81?a", "[::1]:81/?a"},
                                   {"http://localhost/a:b@c", "localhost:80/a:b@c"},
                                   {"http://127.0.0.2:9", "127.0.0.2:9/"}}) {
    const WebhookSettings hook = parse(with_hook(url)).webhooks.at(0);
    EXPECT_EQ(format_address(hook.address) + hook.target, meant);
  }
}

TEST(ConfigWebhooks, PlainHttpLeavesTheMachineOnlyIfTheWebhookSaysSo) {
  for (const char* url : {"http://app.example.org/", "http://192.0.2.1/", "http://127.example.org/"}) {
    EXPECT_THAT(mistakes_in(with_hook(url) + "insecure: true\n"),
                AllOf(StartsWith("cluster.yaml:7: webhooks[0].url: http would"), HasSubstr("insecure: true")));
    EXPECT_FALSE(parse(with_hook(url, ", insecure: true")).webhooks.at(0).tls);
  }
}

TEST(ConfigWebhooks, MistakesAreExplainedAndRepeatNoSecret) {
  const std::string good = "https://example.org/";
  const std::string list = kOneNode + "webhooks: ";
  for (const auto& [file, told] : {
           std::pair(with_hook("https://me:hush@example.org/"), "it has a user or a password"),
           {with_hook("ftp://example.org/hush"), "neither https:// nor http://"},
           {with_hook("https://me:hush/x@example.org/"), "a user or a password"},
           {with_hook("https://0.0.0.0/hush"), "its host or port"},
           {with_hook("https:///hush"), "its host or port"},
           {with_hook(good + "hush#a"), "percent-encoded"},
           {with_hook(good + "hush\\r\\nHost: a"), "percent-encoded"},
           {with_hook(good + std::string(2000, 'a')), "longer than 2000 bytes"},
           {with_hook(good, ", secret: whsec_hush"), "save the secret in a file"},
           {with_hook(good, ", prefix: \"a*\""), "Remove the *"},
           {with_hook(good, ", every_s: 0"), "from 1 to 3600"},
           {with_hook("http://localhost/", ", ca_file: ca"), "needs a url that begins with https://"},
           {with_hook(good) + "  - {id: search}", "\"search\" is taken"},
           {list + "[{id: a b}]", "webhooks[0].id: expected 1 to 32"},
           {list + "[{id: a}]", "webhooks[0].secret_file: missing"},
           {list + "[{secret_file: whsec_hush}]", "found its contents"},
           {list + "https://example.org/hush", "expected a list"},
           {list + "[\"https://example.org/hush\"]", "expected a map"},
           {list + "[{}, {}, {}, {}, {}, {}, {}, {}, {}]", "up to 8 webhooks"},
       }) {
    EXPECT_THAT(mistakes_in(file), AllOf(HasSubstr(told), Not(HasSubstr("hush"))));
  }
}

TEST(ConfigWebhooks, AReloadAppliesThem) {
  const ClusterConfig none = parse(kOneNode);
  const ClusterConfig one = parse(with_hook("https://example.org/a"));
  const ClusterConfig other = parse(with_hook("https://example.org/b"));
  for (const auto& [running, next] : {std::pair(none, one), {one, other}, {one, none}}) {
    const node::ConfigChanges changes = node::compare(running, next, "ws1");
    EXPECT_THAT(changes.applied, ElementsAre("webhooks"));
    EXPECT_THAT(changes.needs_restart, IsEmpty());
  }
}

}  // namespace
}  // namespace inkmesh::config::config_webhooks_test
