#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <map>
#include <string>

#include "services/listings/listing_routes.h"
#include "wiring/dispatch.h"

namespace inkmesh::node::request_input_test {
namespace {

using server::HttpAction;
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
    EXPECT_EQ(service_request<SurveyWanted>(ask("GET", std::string("/changes?") + query)).request.cursor, cursor)
        << query;
  }
}

TEST(RequestInput, AHistoryRefusesOnlyWhatItCannotRead) {
  for (const auto& [query, message] : Cases{{"cursor[]=1", "cursor[ORIGIN]"},
                                            {"cursor[a~00000000]=1.5", "whole number"},
                                            {"cursor[a~00000000]=1&a~00000000=2", "twice"},
                                            {"cursor[a~00000000]=1&cursor={}", "twice"},
                                            {"cursor[a~00000000]=1&since=0", "not both"},
                                            {"since=1798761600", "looks like seconds"},
                                            {"since=1798761600000", "or milliseconds"},
                                            {"since=1798761600000000000", "microseconds"}}) {
    EXPECT_THAT(error_of("GET", kStrokes + query), HasSubstr(message)) << query;
  }
  for (const char* query : {"ts=1&ts=2", "0.731", "limit=5&order=asc&page=1", "sinse=1", "dry_run=1", "removed=true"})
    EXPECT_EQ(error_of("GET", kStrokes + query, R"({"limit":1})"), "") << query;
  const Event event = std::get<server::Allowed<Event>>(ask("GET", kStrokes + "removed=0&removed=1")).take();
  EXPECT_TRUE(std::get<HistoryRequest>(event).removed);
}

TEST(RequestInput, AListRefusesAFilterThatItDoesNotHave) {
  for (const auto& [target, name] : Cases{{"/channels?user=ann", "user"},
                                          {"/channels?Prefix=a", "Prefix"},
                                          {"/documents?offset=50", "offset"},
                                          {"/changes?since=7", "since"},
                                          {"/channels?q=old", "q"},
                                          {"/connections?sub=ann", "sub"},
                                          {"/connections?prefix=a", "prefix"}}) {
    EXPECT_THAT(error_of("GET", target), HasSubstr("parameter " + name + " is not supported"));
  }
  for (const char* query : {"user=", "offset=0", "gclid=1&_=2", "format=json"})
    EXPECT_EQ(error_of("GET", std::string("/channels?") + query), "") << query;
}

TEST(RequestInput, ADeletionRefusesFiltersAndConditions) {
  for (const std::string path : {"/channels/a", "/documents/a"}) {
    const std::string start = path + '?';
    for (const char* query : {"older_than=7", "olderThan=7", "before=", "before=0", "client=ann", "ids[]=1", "dry-run",
                              "dry_run=", "soft=true", "if_version="}) {
      EXPECT_THAT(error_of("DELETE", start + query), HasSubstr("not supported")) << query;
      EXPECT_THAT(error_of("DELETE", path, query), HasSubstr("not supported")) << query;
    }
    for (const char* body : {R"({"before":""})", R"({"reason":"x","seq":1})", "\xEF\xBB\xBF{\"keep\":1}", "[1]"})
      EXPECT_THAT(error_of("DELETE", path, body), HasSubstr("Nothing was done")) << body;
    for (const char* query :
         {"_=1&1798761600&reason=gdpr", "force&confirm=yes&by=ann", "dry_run=false&soft=0", "a=b#c"})
      EXPECT_EQ(error_of("DELETE", start + query), "") << query;
    for (const char* body : {"null\n", "[]", "{}", "cleanup", R"({"before":null,"dryRun":false,"reason":"x"})",
                             R"({"id":"1f","channel":"a","ts":1,"version":"2e"})"})
      EXPECT_EQ(error_of("DELETE", path, body), "") << body;
  }
  EXPECT_THAT(error_of("DELETE", "/documents/k#2"), HasSubstr("%23"));
}

TEST(RequestInput, AStrokeRefusesTrialRunsConditionsAndLifetimes) {
  const auto error_with = [](const std::string& field) {
    return error_of("POST", kStrokes, R"({"client":"c","op":1,"data":1,)" + field + "}");
  };
  for (const auto& [field, message] :
       Cases{{R"("dry_run":true)", "dry_run"}, {R"("expectedVersion":0)", "expectedVersion"}, {R"("ttl":60)", "ttl"}}) {
    EXPECT_THAT(error_with(field), HasSubstr(message));
  }
  for (const char* fields :
       {R"("removes":null,"retry":null)", R"("removes":{})", R"("removes":[])", R"("data":2)",
        R"("type":"stroke","channel":"b","origin":"a~00000000","seq":1,"ts":2,"user":"ann")",
        R"("remove":1,"retries":2,"expires_at":3,"expected_reply":4)", R"("ttl":0,"dry_run":"","if_match":false)"})
    EXPECT_EQ(error_with(fields), "") << fields;
}

TEST(RequestInput, OtherWritesRefuseWhatTheyWouldNotDo) {
  EXPECT_THAT(error_of("POST", "/documents/a?replace=true"), HasSubstr("replace"));
  EXPECT_EQ(error_of("POST", "/channels/a/files?overwrite=true&ttl=&name=cat.png", "bytes"), "");
  EXPECT_THAT(error_of("DELETE", "/channels/a/strokes/c/1", R"({"dry_run":1})"), HasSubstr("dry_run"));
  EXPECT_EQ(error_of("DELETE", "/channels/a/strokes/c/1?user=ann", R"({"client":"c","op":1,"seq":3})"), "");
}

TEST(RequestInput, TheFeedFromNowHasNoChangesEvenFromAnOlderNode) {
  const auto request = service_request<SurveyWanted>(ask("GET", "/changes?cursor=now")).request;
  const ChangePage first_page{{{"a", 1}}, {"00000000", 1}, true, true};
  const auto page = std::get<surveys::FeedPage>(surveys::join(request, {"old", "silent"}, {{"old", first_page}}));
  EXPECT_TRUE(page.changes.empty() && !page.more && !page.is_reset);
  EXPECT_EQ(page.cursor.at("old~00000000"), 1U);
}

}  // namespace
}  // namespace inkmesh::node::request_input_test
