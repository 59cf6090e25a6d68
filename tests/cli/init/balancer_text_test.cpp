// What `inkmesh init` does to an operator's haproxy.cfg.
#include "cli/init/balancer_text.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace inkmesh::cli::setup::balancer_text_test {
namespace {

using ::testing::Contains;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::Not;

const std::vector<Server> kServers{{"ws1", "10.0.0.7", {"10.0.0.7", 8081}, {}},
                                   {"b", "10.0.0.8", {"10.0.0.8", 8081}, {}}};

std::vector<std::string> added_to(const std::string& text) {
  std::vector<std::string> added;
  const std::string mended = with_safe_defaults(text, added);
  std::vector<std::string> again;
  EXPECT_EQ(with_safe_defaults(mended, again), mended);
  return added;
}

TEST(BalancerText, OnlyTheLinesOfNodesAreReplaced) {
  const std::string own = "    server sorry 127.0.0.1:8000 backup\n";
  const std::string other = "backend login\n    server ws9 127.0.0.1:4180\n";
  const std::string before = "backend nodes\n" + own +
                             "    server ws1 10.0.0.1:8081 weight 5  # small\n    server ws2 10.0.0.2:8081\n"
                             "    server gone 10.0.0.3:8081\n    server renamed 10.0.0.8:8081\n" +
                             other;
  EXPECT_EQ(
      with_servers(before, kServers, {"gone"}),
      "backend nodes\n" + own + "    server ws1 10.0.0.7:8081 weight 5  # small\n    server b 10.0.0.8:8081\n" + other);
  EXPECT_THAT(with_servers("backend nodes\n" + own, kServers, {}).value_or(""), HasSubstr(own));
  EXPECT_FALSE(with_servers("backend nodes\n" + other, kServers, {}));
}

TEST(BalancerText, TheProxySecretGoesOnlyToTheLoginOfSignIn) {
  std::vector<std::string> added;
  for (const std::string& other :
       {new_balancer_file("a.example.org"), std::string("use_backend login if { path /app }\nbackend login\n")})
    EXPECT_EQ(with_proxy_secret(other, added), other);
  EXPECT_THAT(added, IsEmpty());
}

TEST(BalancerText, ANewFileHasAllSafeDefaults) {
  EXPECT_THAT(added_to(new_balancer_file("a.example.org")), IsEmpty());
  EXPECT_EQ(name_in_balancer_file(new_balancer_file("a.example.org")), "a.example.org");
  EXPECT_EQ(added_to("frontend own\n    bind :443\n").size(), 7U);
}

TEST(BalancerText, TheOperatorsChoiceStays) {
  for (const auto& [text, kept] :
       {std::pair("global\n    uid 99\n", "user"), std::pair("global\n    # chroot /var/lib/haproxy\n", "chroot"),
        std::pair("global\n\thard-stop-after 1h\n", "hard-stop-after"),
        std::pair("defaults\n    no option abortonclose\n", "option abortonclose"),
        std::pair("backend login\n    server a unix@/run/login.sock\n", "chroot"),
        std::pair("frontend own\n    bind *:80,:::80 v6only\n", "frontend to_https")}) {
    EXPECT_THAT(added_to(text), Not(Contains(kept))) << text;
  }
  EXPECT_THAT(added_to("global\n    # user accounts come later\nuserlist staff\n    user ann password x\n"),
              Contains("user"));
  EXPECT_THAT(added_to("frontend own\n    bind :8080\n"), Contains("frontend to_https"));
}

}  // namespace
}  // namespace inkmesh::cli::setup::balancer_text_test
