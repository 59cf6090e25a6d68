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

TEST(RequestInput, AnImpossibleValueIsNamed) {
  for (const auto& [query, message] : Cases{{"cursor[]=1", "cursor[ORIGIN]"},
                                            {"cursor[a~00000000]=1.5", "whole number"},
                                            {"cursor[a~00000000]=1&a~00000000=2", "twice"},
                                            {"cursor[a~00000000]=1&cursor={}", "twice"},
                                            {"cursor[a~00000000]=1&since=0", "not both"},
                                            {"since=0&last=1", "not both"},
                                            {"since=1798761600", "looks like seconds"},
                                            {"since=1798761600000", "or milliseconds"},
                                            {"since=1798761600000000000", "microseconds"},
                                            {"last=10001", "last must be"},
                                            {"last=", "last must be"},
                                            {"last=-1&cursor={}", "last must be"},
                                            {"last=%Z", "percent-encoding in last"},
                                            {"last=1&%6Cast=1", "last twice"},
                                            {"last=1&plain=maybe", "plain must be"}}) {
    EXPECT_THAT(error_of("GET", kStrokes + query), HasSubstr(message)) << query;
    EXPECT_THAT(error_of("GET", "/channels/a/events?" + query), HasSubstr(message)) << query;
  }
  for (const auto& [target, message] : Cases{{kStrokes + "last=1&before=null", "before must be"},
                                             {kStrokes + "last=1&before=", "before must be"},
                                             {kStrokes + "last=1&before=1-1-&plain=2", "plain must be"},
                                             {kStrokes + "removed=17", "removed must be"},
                                             {kStrokes + "removed=0&removed=1", "removed twice"},
                                             {"/channels/a/events?lastEventId=ann", "lastEventId must be"},
                                             {"/channels?order=name", "order must be"},
                                             {"/channels?limit=", "limit must be"},
                                             {"/connections?user=", "user is empty"},
                                             {"/connections?user=ann&channel", "channel is empty"},
                                             {"/connections?room=", "room is empty"},
                                             {"/status?node=ws%202", "node must be"},
                                             {"/status?channel=a%20b", "channel must be"}}) {
    EXPECT_THAT(error_of("GET", target), HasSubstr(message)) << target;
  }
}

TEST(RequestInput, AnUnknownNameIsRefusedWithTheNearestKnownOne) {
  for (const auto& [target, message] :
       Cases{{kStrokes + "curser={}", "unknown parameter curser: did you mean cursor?"},
             {kStrokes + "nocache", "unknown parameter nocache"},
             {kStrokes + "live=1", "unknown parameter live"},
             {"/channels?prefx=a", "unknown parameter prefx: did you mean prefix?"},
             {"/documents?order=size", "unknown parameter order: this request takes prefix, after, limit"},
             {"/channels?a~00000000=1", "unknown parameter a~00000000"},
             {"/channels?lastEventId=", "unknown parameter lastEventId"}}) {
    EXPECT_THAT(error_of("GET", target), HasSubstr(message)) << target;
  }
  EXPECT_THAT(error_of("POST", kStrokes, R"({"data":1,"remove":{}})"), HasSubstr("did you mean removes?"));
  EXPECT_THAT(error_of("POST", kStrokes, R"({"data":1,"data":1})"), HasSubstr("data twice"));
  EXPECT_THAT(error_of("POST", kStrokes + "retry=1", R"({"data":1})"), HasSubstr("retry belongs in the JSON body"));
  EXPECT_THAT(error_of("POST", kStrokes + "ts=1", R"({"data":1})"), HasSubstr("unknown parameter ts"));
  EXPECT_THAT(error_of("POST", "/channels/a/signals", R"({"data":1,"too":"bob"})"), HasSubstr("did you mean to?"));
}

TEST(RequestInput, ARouteWithoutABodyRefusesArgumentsInOne) {
  for (const char* body : {R"({"before":null})", "\xEF\xBB\xBF{\"before\":1}", "before=7", "x_a=1&before"})
    EXPECT_THAT(error_of("DELETE", "/channels/a", body), HasSubstr("the body has before")) << body;
  EXPECT_THAT(error_of("DELETE", "/channels/a", "[1]"), HasSubstr("reads no body"));
  EXPECT_THAT(error_of("GET", kStrokes, R"({"last":5})"), HasSubstr("It takes cursor, since, last"));
  for (const char* body : {"null\n", "[]", " {} ", "\r\n", R"({"x_reason":1})", "x_reason=gdpr"})
    EXPECT_EQ(error_of("DELETE", "/channels/a", body), "") << body;
  EXPECT_THAT(error_of("DELETE", "/documents/k#2"), HasSubstr("%23"));
}

TEST(RequestInput, WhatStockClientsAndOurCommandsSendIsAccepted) {
  for (const char* target :
       {"/channels/a/strokes?x_a=1&x_a=2&x-b&_=17&org.htmx.cache-buster=true&&", "/channels/a/events?once=1&0.731",
        "/channels/a/events?once=1&1.2e-7", "/channels/a/events?lastEventId=&lastEventId={}",
        "/channels/a/events?evs_preamble=2056&evs_buffer_size_limit=1&evs_last_event_id={}",
        "/changes?prefix=&cursor=", "/channels?prefix=&after=", "/readyz?verbose"})
    EXPECT_EQ(error_of("GET", target), "") << target;
  for (
      const std::string fields :
      {R"("removes":null,"retry":null)", R"("removes":{})", R"("removes":[])",
       R"("type":"stroke","channel":"b","origin":"a~00000000","first":1,"seq":1,"ts":2,"user":"ann","duplicate":true)"})
    EXPECT_EQ(error_of("POST", kStrokes, R"({"client":"c","op":1,"data":1,)" + fields + "}"), "") << fields;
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
