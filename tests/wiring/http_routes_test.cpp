#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <rapidjson/document.h>

#include <memory>
#include <string>

#include "inkmesh/core_status.h"
#include "inkmesh/problem_codes.h"
#include "node/http/answers.h"
#include "node/reports.h"
#include "server/http.h"
#include "services/files/file_routes.h"
#include "services/rooms/room_routes.h"
#include "wiring/dispatch.h"

namespace inkmesh::node::http_routes_test {
namespace {

using server::HttpAction;
using ::testing::Contains;
using ::testing::HasSubstr;
using ::testing::Pair;

constexpr ConnId kConn = conn_as(ConnKind::http, 9);

HttpAction ask(std::string method, std::string target, std::string body = "") {
  server::HttpRequest request;
  request.conn = kConn;
  request.access = {};  // everything
  request.method = std::move(method);
  request.target = std::move(target);
  request.body = std::move(body);
  return route(std::move(request));
}

/// The immediate response. The test fails if the request became something else.
server::HttpResponse response(HttpAction action) {
  if (auto* made = std::get_if<server::HttpResponse>(&action)) return std::move(*made);
  ADD_FAILURE() << "no immediate response";
  return {};
}

/// The event for the core that a request became.
template <typename Request>
Request event(HttpAction action) {
  return std::get<Request>(std::get<server::Allowed<Event>>(action).take());
}

StartAt start(HttpAction action) {
  return event<HistoryRequest>(std::move(action)).start;
}

void expect_error(HttpAction action, int status, std::string_view code) {
  const server::HttpResponse made = response(std::move(action));
  EXPECT_EQ(made.status, status);
  rapidjson::Document json;
  json.Parse(made.body.data(), made.body.size());
  ASSERT_FALSE(json.HasParseError()) << made.body;
  ASSERT_TRUE(json.HasMember("code"));
  EXPECT_EQ(json["code"].GetString(), code);
}

TEST(HttpRoutes, FindsTheChannelThatAStatusIsAskedFor) {
  EXPECT_EQ(server::parameter_of("/status?pretty&channel=drawing%5Fdemo&x=1", "channel"), "drawing_demo");
  EXPECT_EQ(server::parameter_of("/status?channel=%zz", "channel"), "");
  EXPECT_EQ(server::parameter_of("/status?%63hannel=a", "channel"), "a");
  EXPECT_EQ(server::parameter_of("/status?channels=a", "channel"), "");
  EXPECT_EQ(server::parameter_of("/status", "channel"), "");
}

TEST(HttpRoutes, ReportsHaveTheirPaths) {
  EXPECT_EQ(service_request<ReportWanted>(ask("GET", "/readyz")).report, Report::ready);
  EXPECT_EQ(service_request<ReportWanted>(ask("GET", "/metrics")).report, Report::metrics);
  EXPECT_EQ(service_request<ReportWanted>(ask("GET", "/status?node=&x_pretty")).report, Report::status);
  EXPECT_EQ(service_request<ReportWanted>(ask("HEAD", "/readyz")).report, Report::ready);
  EXPECT_EQ(service_request<ReportWanted>(ask("GET", "/verify")).report, Report::verify);
  EXPECT_EQ(service_request<ReportWanted>(ask("POST", "/verify")).report, Report::begin_verify);
}

/// Two letters that a Yjs client has written.
const std::string kUpdate = {1, 1, 7, 0, 4, 1, 1, 't', 2, 'a', 'b', 0};

TEST(HttpRoutes, DocumentsAreNamedByTheirRooms) {
  const auto load = service_request<LoadDocument>(ask("GET", "/documents/team%207/plan?x_a=1"));
  EXPECT_EQ(load.drawing, "yjs:team:207:2fplan");
  EXPECT_TRUE(is_for_service<LoadDocument>(ask("HEAD", "/documents/a")));
  const auto store = service_request<StoreDocument>(ask("POST", "/documents/plan", kUpdate));
  EXPECT_EQ(store.drawing, "yjs:plan");
  EXPECT_EQ(*store.body, kUpdate);
  EXPECT_EQ(event<DeleteChannel>(ask("DELETE", "/documents/plan")).channel, "yjs:plan");
  for (const std::string& path : {std::string(), std::string("%zz"), std::string(1'001, 'x')})
    expect_error(ask("GET", "/documents/" + path), 400, "bad_channel");
  expect_error(ask("PUT", "/documents/plan", kUpdate), 405, "bad_method");
}

TEST(HttpRoutes, RightsToARoomCountForItsDocument) {
  auto token = std::make_shared<access::Token>();
  auto rooms = std::make_shared<Rights>();
  rooms->add("team 7/*", Right::write);
  token->rooms = rooms;
  const auto as_member = [&](const std::string& method, const std::string& room) {
    server::HttpRequest request;
    request.method = method;
    request.target = "/documents/" + room;
    if (method == "POST") request.body = kUpdate;
    request.access.token = token;
    request.access.rights = std::make_shared<Rights>();
    return route(std::move(request));
  };
  EXPECT_TRUE(is_for_service<StoreDocument>(as_member("POST", "team%207/plan")));
  EXPECT_TRUE(is_for_service<LoadDocument>(as_member("GET", "team%207/plan")));
  EXPECT_EQ(response(as_member("DELETE", "team%207/plan")).status, 403);
  EXPECT_EQ(response(as_member("GET", "team%208/plan")).status, 403);
}

TEST(HttpRoutes, TheCheckOfTheStoreIsForAdministrators) {
  for (const Right right : {Right::write, Right::admin}) {
    for (const char* method : {"GET", "POST"}) {
      server::HttpRequest request;
      request.method = method;
      request.target = "/verify";
      auto rights = std::make_shared<Rights>();
      rights->add("*", right);
      request.access.rights = rights;
      const HttpAction action = route(std::move(request));
      EXPECT_EQ(is_for_service<ReportWanted>(action), right == Right::admin) << method;
      if (right != Right::admin) {
        EXPECT_EQ(response(action).status, 401);
      }
    }
  }
}

TEST(HttpRoutes, HeadIsAllowedWhereverGetIs) {
  for (const std::string& target :
       {std::string("/readyz"), std::string("/metrics"), std::string("/status"), std::string("/verify"),
        std::string("/channels/a/strokes"), "/channels/a/files/" + std::string(64, 'a')}) {
    EXPECT_EQ(ask("HEAD", target).index(), ask("GET", target).index()) << target;
    const server::HttpResponse refused = response(ask("PATCH", target));
    EXPECT_EQ(refused.status, 405);
    EXPECT_THAT(refused.headers, Contains(Pair("Allow", HasSubstr("GET, HEAD")))) << target;
  }
}

TEST(HttpRoutes, AnUnknownPathIs404) {
  for (const char* target :
       {"/nothing", "/channel", "/channels/a/strokes/x", "/channels/a/b/strokes", "/strokes", "", "/status/"}) {
    EXPECT_EQ(response(ask("GET", target)).status, 404) << target;
  }
}

TEST(HttpRoutes, AWrongMethodIsAnsweredWithTheAllowedOnes) {
  for (const char* target : {"/readyz", "/metrics", "/status"}) {
    const server::HttpResponse made = response(ask("POST", target));
    EXPECT_EQ(made.status, 405) << target;
    EXPECT_THAT(made.headers, Contains(Pair("Allow", "GET, HEAD")));
  }
  const server::HttpResponse made = response(ask("DELETE", "/channels/a/strokes"));
  EXPECT_EQ(made.status, 405);
  EXPECT_THAT(made.headers, Contains(Pair("Allow", "GET, HEAD, POST")));
}

TEST(HttpRoutes, APostIsAPublish) {
  const auto publish = event<Publish>(
      ask("POST", "/channels/drawing_a%3Ab/strokes", R"({"client":"backend","op":17,"data":{"x": [1,2]}})"));
  EXPECT_EQ(publish.conn, kConn);
  EXPECT_EQ(publish.channel, "drawing_a:b");
  EXPECT_EQ(publish.client, "backend");
  EXPECT_EQ(publish.op, 17U);
  EXPECT_EQ(publish.data, R"({"x": [1,2]})");
}

TEST(HttpRoutes, APublishMayHaveAByteOrderMarkOrBeUtf16) {
  const std::string json = R"({"client":"backend","op":1,"data":"a"})";
  std::string utf16;
  for (const char c : json)
    utf16 += {c, '\0'};
  for (const std::string& body : {"\xEF\xBB\xBF" + json, "\xFF\xFE" + utf16, utf16})
    EXPECT_EQ(event<Publish>(ask("POST", "/channels/a/strokes", body)).data, R"("a")");
  const std::string latin1 = R"({"client":"backend","op":1,"data":")" + std::string("\xFC\"}");
  EXPECT_NE(response(ask("POST", "/channels/a/strokes", latin1)).body.find("not UTF-8"), std::string::npos);
}

TEST(HttpRoutes, AnInvalidPublishIsRefusedWithTheReason) {
  expect_error(ask("POST", "/channels/a/strokes", "nonsense"), 400, "bad_message");
  expect_error(ask("POST", "/channels/a/strokes", R"({"client":"backend","data":1})"), 400, "bad_message");
  expect_error(ask("POST", "/channels/a%20b/strokes", R"({"client":"c","op":1,"data":1})"), 400, "bad_channel");
  expect_error(ask("POST", "/channels/a%2/strokes", "{}"), 400, "bad_channel");
}

TEST(HttpRoutes, AFileIsNamedByItsHashOrGetsItsNameFromTheNode) {
  const std::string hash(64, 'a');
  EXPECT_EQ(service_request<StoreFile>(ask("POST", "/channels/d/files", "bytes")).name, "");
  EXPECT_EQ(service_request<StoreFile>(ask("PUT", "/channels/d/files/" + hash, "bytes")).name, hash);
  EXPECT_EQ(service_request<LoadFile>(ask("GET", "/channels/d/files/" + hash)).name, hash);
  for (const char* method : {"GET", "PUT"}) {
    expect_error(ask(method, "/channels/d/files/", "bytes"), 400, "bad_message");
    expect_error(ask(method, "/channels/d/files/" + hash + "a", "bytes"), 400, "bad_message");
  }
}

TEST(HttpRoutes, TheQuerySelectsWhereAHistoryStarts) {
  EXPECT_EQ(start(ask("GET", "/channels/a/strokes")).kind, StartAt::Kind::full);
  EXPECT_EQ(start(ask("GET", "/channels/a/strokes?x_other=1")).kind, StartAt::Kind::full);

  const StartAt since = start(ask("GET", "/channels/a/strokes?since=1763890000000123"));
  EXPECT_EQ(since.kind, StartAt::Kind::since);
  EXPECT_EQ(since.since, 1'763'890'000'000'123U);

  const StartAt cursor = start(ask("GET", "/channels/a/strokes?_=&cursor=%7B%22ws1~5k2m9x1q%22%3A+42%7D&"));
  EXPECT_EQ(cursor.kind, StartAt::Kind::cursor);
  EXPECT_EQ(cursor.cursor.at("ws1~5k2m9x1q"), 42U);
  EXPECT_EQ(start(ask("GET", "/channels/a/strokes?cursor={}")).kind, StartAt::Kind::cursor);
}

TEST(HttpRoutes, RemovedStrokesAreAPartOfTheHistoryIfTheQuerySaysSo) {
  const auto removed = [](const char* query) {
    return event<HistoryRequest>(ask("GET", std::string("/channels/a/strokes") + query)).removed;
  };
  EXPECT_FALSE(removed(""));
  EXPECT_FALSE(removed("?removed=0"));
  EXPECT_TRUE(removed("?removed=1"));
  EXPECT_TRUE(removed("?cursor={}&removed=1"));
  EXPECT_TRUE(removed("?removed=yes"));
}

TEST(HttpRoutes, ACursorOverridesLast) {
  EXPECT_EQ(start(ask("GET", "/channels/a/strokes?last=10000")).last, 10'000U);
  EXPECT_EQ(start(ask("GET", "/channels/a/strokes?last=5&cursor={}")).kind, StartAt::Kind::cursor);
}

TEST(HttpRoutes, AnInvalidQueryIsRefusedWithTheReason) {
  for (const char* query :
       {"cursor=", "cursor=5", "cursor=%7B", "cursor=%ZZ", "cursor=%7", "cursor", "since=", "since=-1", "since=1.5",
        "since=9007199254740992", "since=x", "since=1&cursor={}", R"(cursor={}&cursor={"a":1})"}) {
    expect_error(ask("GET", std::string("/channels/a/strokes?") + query), 400, "bad_message");
  }
  expect_error(ask("GET", "/channels/a%00b/strokes"), 400, "bad_channel");
  expect_error(ask("GET", "/channels/" + std::string(129, 'a') + "/strokes"), 400, "bad_channel");
}

TEST(HttpRoutes, AnAckIs201WithItsFields) {
  const SendAck ack{kConn, 0, "drawing_a", "ws1~5k2m9x1q", 43, 1'763'890'000'000'123, 2, false};
  EXPECT_EQ(response_to(ack).status, 201);
  EXPECT_EQ(response_to(ack).body,
            R"({"channel":"drawing_a","origin":"ws1~5k2m9x1q","seq":43,"ts":1763890000000123,"copies":2})");
  SendAck again = ack;
  again.duplicate = true;
  EXPECT_THAT(response_to(again).body, HasSubstr(R"("copies":2,"duplicate":true})"));
}

TEST(HttpRoutes, AnErrorHasItsStatusAndRetryAfter) {
  const server::HttpResponse made = response_to(SendError{kConn, std::nullopt, ErrorCode::unavailable, "busy", 1'200});
  EXPECT_EQ(made.status, 503);
  EXPECT_THAT(made.headers, Contains(Pair("Retry-After", "2")));
  EXPECT_THAT(made.body, HasSubstr(R"("code":"unavailable")"));
}

TEST(HttpRoutes, ReadinessIs200Or503WithReasons) {
  CoreStatus core;
  core.ready = true;
  EXPECT_EQ(readiness(core).status, 200);
  EXPECT_EQ(readiness(core).body, R"({"ready":true,"reasons":[]})");
  core.ready = false;
  core.not_ready_reasons = {{ProblemCode::superseded, "twice"}, {ProblemCode::clock_wrong, "61 s \"off\""}};
  EXPECT_EQ(readiness(core).status, 503);
  EXPECT_EQ(readiness(core).body,
            R"({"ready":false,"reasons":["twice","61 s \"off\". It waits for the correction of its )"
            R"json(clock (NTP)"],"reason_codes":["superseded","clock_wrong"]})json");
}

}  // namespace
}  // namespace inkmesh::node::http_routes_test
