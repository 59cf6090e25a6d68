// The table of routes as a whole, and docs/openapi.yaml beside it. tests/compat/routes.test.mjs has the answers of a real node.
#include "wiring/routes.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <yaml-cpp/yaml.h>

#include <algorithm>
#include <cctype>
#include <map>
#include <set>
#include <string>
#include <type_traits>
#include <utility>

#include "support/source_folder.h"

namespace inkmesh::wiring::routes_test {
namespace {

using server::Route;
using server::RouteRight;
using server::TokenFrom;
using Form = wire::RequestFields::Form;

static_assert(!std::is_default_constructible_v<RouteRight>, "a route without a right must not compile");
static_assert(!std::is_default_constructible_v<decltype(Route::fields)>, "a route without its names must not compile");

/// `x` in place of each `{name}` and `*`.
std::string sample_of(std::string_view pattern) {
  std::string path(pattern);
  for (std::size_t at = 0; (at = path.find_first_of("{*")) != std::string::npos;)
    path.replace(at, path[at] == '*' ? 1 : path.find('}') - at + 1, "x");
  return path;
}

std::string name_of(const Route& route) {
  return std::string(route.method) + ' ' + sample_of(route.pattern);
}

const YAML::Node& description() {
  static const YAML::Node all = YAML::LoadFile(std::string(source_folder()) + "/docs/openapi.yaml");
  return all;
}

/// Follows a `$ref` such as `#/components/schemas/Cursor`.
YAML::Node resolved(const YAML::Node& node) {
  if (!node["$ref"]) return node;
  const auto place = node["$ref"].as<std::string>().substr(std::string_view("#/components/").size());
  return resolved(description()["components"][place.substr(0, place.find('/'))][place.substr(place.find('/') + 1)]);
}

/// By method and path, as in name_of().
std::map<std::string, YAML::Node> described_operations() {
  std::map<std::string, YAML::Node> operations;
  for (const auto& path : description()["paths"]) {
    for (const auto& entry : path.second) {
      auto method = entry.first.as<std::string>();
      std::transform(method.begin(), method.end(), method.begin(), [](unsigned char c) { return std::toupper(c); });
      if (method != "PARAMETERS")
        operations.emplace(method + ' ' + sample_of(path.first.as<std::string>()), entry.second);
    }
  }
  return operations;
}

const Route& route_of(std::string_view operation) {
  const std::size_t space = operation.find(' ');
  return server::find_route(routes(), operation.substr(0, space), operation.substr(space + 1));
}

TEST(Routes, NoRowIsHiddenByAnEarlierPattern) {
  for (const Route& route : routes())
    EXPECT_EQ(route_of(name_of(route)).pattern, route.pattern) << name_of(route);
}

/// The server treats a request by the first row for its method, and dispatch() may call a later one.
TEST(Routes, RowsForOneMethodAndPathDifferOnlyInRightAndHandler) {
  for (const Route& route : routes()) {
    const Route& first = route_of(name_of(route));
    EXPECT_TRUE(first.token == route.token && first.flags == route.flags &&
                &first.fields.get() == &route.fields.get() && first.body.size.bytes == route.body.size.bytes)
        << name_of(route);
  }
}

/// Only dispatch() checks rights, and only for callers whose token the server has read.
TEST(Routes, EachRightIsChecked) {
  for (const Route& route : routes()) {
    EXPECT_EQ(route.endpoint() != nullptr, route.token == TokenFrom::protocol) << name_of(route);
    if (route.right.kind == RouteRight::Kind::anyone) continue;
    EXPECT_TRUE(std::holds_alternative<server::ReadRequest>(route.handler)) << name_of(route);
    EXPECT_THAT(route.token, testing::AnyOf(TokenFrom::header, TokenFrom::header_or_query, TokenFrom::header_if_valid))
        << name_of(route);
  }
}

TEST(Routes, OpenApiDescribesExactlyThese) {
  std::set<std::string> rows;
  for (const Route& route : routes())
    rows.insert(name_of(route));
  std::set<std::string> described;
  for (const auto& [name, operation] : described_operations()) {
    const Route& route = route_of(name);
    const bool is_page = route.is_answered_by(server::ServerAnswer::page) && name.rfind("GET ", 0) == 0 &&
                         operation["tags"][0].as<std::string>() == "pages";
    described.insert(is_page ? name_of(route) : name);
  }
  EXPECT_THAT(described, testing::ContainerEq(rows));
}

TEST(Routes, OpenApiHasExactlyTheirParametersAndFields) {
  for (const auto& [name, described] : described_operations()) {
    const YAML::Node& operation = described;
    const wire::RequestFields& allowed = route_of(name).fields;
    if (allowed.form == Form::unchecked) continue;
    std::set<std::string> parameters;
    for (const YAML::Node& entry : operation["parameters"]) {
      if (const YAML::Node one = resolved(entry); one["in"].as<std::string>() == "query")
        parameters.insert(one["name"].as<std::string>());
    }
    const bool has_body = operation["requestBody"].IsDefined();
    const YAML::Node content =
        has_body ? resolved(operation["requestBody"])["content"] : YAML::Node(YAML::NodeType::Map);
    std::set<std::string> fields;
    if (content["application/json"]) {
      for (const auto& field : resolved(content["application/json"]["schema"])["properties"])
        fields.insert(field.first.as<std::string>());
    }
    const bool is_json = allowed.form == Form::json;
    EXPECT_EQ(has_body, allowed.form != Form::query) << name;
    EXPECT_THAT(is_json ? fields : parameters, testing::UnorderedElementsAreArray(allowed.names.texts())) << name;
    EXPECT_THAT(is_json ? parameters : fields, testing::IsEmpty()) << name;
    EXPECT_TRUE(operation["responses"]["400"]) << name;
  }
}

TEST(Routes, OnlyPagesYjsSocketsAndHealthChecksTakeAnyName) {
  std::set<std::string> lenient;
  for (const Route& route : routes()) {
    if (!server::refusal_of_query(route, "/?dry_run=1")) lenient.insert(name_of(route));
  }
  EXPECT_THAT(lenient, testing::UnorderedElementsAre("GET /x", "GET /sign-in", "GET /sign-out", "GET /yjs",
                                                     "GET /yjs/x", "GET /healthz", "GET /readyz"));
}

TEST(Routes, OpenApiHasTheirTokensAndRefusals) {
  for (const auto& [name, operation] : described_operations()) {
    const Route& route = route_of(name);
    const bool reads_token = route.token == TokenFrom::header || route.token == TokenFrom::header_or_query ||
                             route.token == TokenFrom::header_if_valid;
    const YAML::Node security = operation["security"];
    EXPECT_EQ(!security || security.size() != 0, reads_token) << name;
    const auto admits_anyone = [&route](const Route& row) {
      return name_of(row) == name_of(route) && row.right.kind == RouteRight::Kind::anyone;
    };
    if (std::any_of(routes().begin(), routes().end(), admits_anyone)) continue;
    EXPECT_TRUE(operation["responses"]["401"] && operation["responses"]["403"]) << name;
  }
}

}  // namespace
}  // namespace inkmesh::wiring::routes_test
