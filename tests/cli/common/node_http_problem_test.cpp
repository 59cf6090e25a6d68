// Commands react to the code of a node's refusal, whatever its message says.
#include <gtest/gtest.h>

#include <string>

#include "cli/admin/listing.h"
#include "cli/common/node_http.h"
#include "inkmesh/problem_codes.h"

namespace inkmesh::cli::node_http_problem_test {
namespace {

HttpAnswer error(int status, const std::string& problem) {
  return {status, "application/json", R"({"type":"error","message":"reworded","problem":")" + problem + R"("})"};
}

TEST(HttpProblems, AreKnownByTheirCode) {
  for (const std::string_view name : kProblemNames)
    EXPECT_EQ(name_of(error(400, std::string(name)).problem().value()), name);
  EXPECT_EQ(error(400, "of_a_later_release").problem(), std::nullopt);
  EXPECT_EQ((HttpAnswer{413, "text/html", "<h1>Too large</h1>"}.problem()), std::nullopt) << "a proxy's answer";
  const auto advice = [](const HttpAnswer& answer) {
    return listing_refusal("http://a", answer, "list").substr(0, 28);
  };
  EXPECT_EQ(advice(error(404, "admin_address")), "http://a is an admin address");
  EXPECT_EQ(advice(error(403, "listing_restricted")), "the node lists nothing at th");
}

}  // namespace
}  // namespace inkmesh::cli::node_http_problem_test
