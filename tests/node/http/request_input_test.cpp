#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <map>
#include <string>

#include "node/http/http_routes.h"

namespace inkmesh::node::request_input_test {
namespace {

using testing::HasSubstr;
using Cases = std::map<std::string, std::string>;

const std::string kStrokes = "/channels/a/strokes?";

HttpAction ask(const std::string& method, const std::string& target, const std::string& body = "") {
  server::HttpRequest request{conn_as(ConnKind::http, 0), method, target, body, {}};
  request.may_list = true;
  return route(std::move(request));
}

/// Empty: the request is accepted.
std::string error_of(const std::string& method, const std::string& target, const std::string& body = "") {
  const HttpAction action = ask(method, target, body);
  const auto* const response = std::get_if<server::HttpResponse>(&action);
  return response == nullptr ? "" : response->body;
}

TEST(RequestInput, AllSpellingsOfACursorAreEqual) {
  const Cursor cursor(Cursor::Map{{"a~00000000", 4}, {"b~00000000", 2}});
  for (const char* query : {R"(cursor={"a~00000000":4,"b~00000000":2})",
                            "cursor[b~00000000]=2&cursor%5Ba%7E00000000%5d=4", "a~00000000=4&b~00000000=2"}) {
    const Event event = std::get<server::Allowed<Event>>(ask("GET", kStrokes + query)).take();
    EXPECT_EQ(std::get<HistoryRequest>(event).start.cursor, cursor) << query;
    EXPECT_EQ(std::get<surveys::Request>(ask("GET", std::string("/changes?") + query)).cursor, cursor) << query;
  }
}

TEST(RequestInput, AParameterThatWouldChangeAHistoryIsNamed) {
  for (const auto& [query, message] : Cases{{"curser={}", "curser"},
                                            {"snice=1", "snice"},
                                            {"since_ms=1", "since_ms"},
                                            {"nextCursor=1", "nextCursor"},
                                            {"cursor.a=1", "cursor.a"},
                                            {"limit=5", "limit"},
                                            {"last=1", "last"},
                                            {"if_version=1", "if_version"},
                                            {"after_seq=1", "after_seq"},
                                            {"removed=1&removed=0", "removed twice"},
                                            {"cursor[]=1", "cursor[ORIGIN]"},
                                            {"cursor[a~00000000]=1.5", "whole number"},
                                            {"cursor[a~00000000]=1&a~00000000=2", "twice"},
                                            {"cursor[a~00000000]=1&cursor={}", "twice"},
                                            {"cursor[a~00000000]=1&since=0", "not both"},
                                            {"since=1798761600", "looks like seconds"},
                                            {"since=1798761600000", "or milliseconds"},
                                            {"since=1798761600000000000", "microseconds"}}) {
    EXPECT_THAT(error_of("GET", kStrokes + query), HasSubstr(message)) << query;
  }
  for (const char* query :
       {"ts=1&ts=2", "0.731", "source=app", "format=json&limit=1000", "removed=true", "since=1", "removed=1&removed=1"})
    EXPECT_EQ(error_of("GET", kStrokes + query), "");
}

TEST(RequestInput, TheLimitOnUnknownParametersIsNamed) {
  std::string target = kStrokes;
  for (int i = 0; i < 100; ++i)
    target += "x&";
  EXPECT_EQ(error_of("GET", target), "");
  EXPECT_THAT(error_of("GET", target + "x"), HasSubstr("more than 100"));
}

TEST(RequestInput, ADeletionToleratesOnlyCacheBusters) {
  EXPECT_THAT(error_of("DELETE", "/documents/what?next"), HasSubstr("next"));
  EXPECT_THAT(error_of("DELETE", "/channels/a?older_than=7"), HasSubstr("older_than"));
  EXPECT_EQ(error_of("DELETE", "/channels/a?_=1&cacheBuster=2&1798761600&ts=1&reason=gdpr", "{}"), "");
  for (const char* room : {"k?2", "k?v2", "k?_draft", "k?robust", "k#2"})
    EXPECT_NE(error_of("DELETE", std::string("/documents/") + room), "") << room;
  for (const char* nothing : {"null\n", "[]"})
    EXPECT_EQ(error_of("DELETE", "/channels/a", nothing), "");
}

TEST(RequestInput, AFieldThatWouldChangeAStrokeIsNamed) {
  const auto error_with = [](const std::string& field) {
    return error_of("POST", kStrokes, R"({"client":"c","op":1,"data":1,)" + field + "}");
  };
  for (const auto& [field, message] : Cases{{R"("remove":{})", "remove: write removes"},
                                            {R"("Retry":true)", "Retry"},
                                            {R"("dry_run":true)", "dry_run"},
                                            {R"("expected_version":1)", "expected_version"},
                                            {R"("ttl_seconds":1)", "ttl_seconds"},
                                            {R"("data":2)", "data twice"},
                                            {R"("channel":"b")", "another channel"}}) {
    EXPECT_THAT(error_with(field), HasSubstr(message));
  }
  for (const char* fields :
       {R"("removes":null,"retry":null)", R"("removes":{})", R"("removes":[])",
        R"("type":"publish","id":1,"channel":"a")", R"("date":1,"op":1)", R"("channel":"","removed":false)"})
    EXPECT_EQ(error_with(fields), "");
}

TEST(RequestInput, TheFeedFromNowHasNoChangesEvenFromAnOlderNode) {
  const auto request = std::get<surveys::Request>(ask("GET", "/changes?cursor=now"));
  const ChangePage first_page{{{"a", 1}}, {"00000000", 1}, true, true};
  const auto page = std::get<surveys::FeedPage>(surveys::join(request, {"old", "silent"}, {{"old", first_page}}));
  EXPECT_TRUE(page.changes.empty() && !page.more && !page.is_reset);
  EXPECT_EQ(page.cursor.at("old~00000000"), 1U);
}

}  // namespace
}  // namespace inkmesh::node::request_input_test
