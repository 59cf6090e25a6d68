// What webhooks send, their marks, their pauses, and what operators see of them. tests/e2e/operations/webhooks.test.mjs has real calls.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <memory>
#include <string>

#include "base/clock.h"
#include "inkmesh/resync_reason.h"
#include "node/status/metrics.h"
#include "node/status/problems.h"
#include "node/status/status_json.h"
#include "services/webhooks/webhooks.h"
#include "support/fake_tables.h"

namespace inkmesh::node::webhooks_test {
namespace {

using ::testing::AllOf;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::Not;

constexpr const char* kReset = "\"reset\":true";

void draw(store::Store& store, const Channel& channel) {
  Append append;
  append.items.push_back({std::make_shared<Stroke>(Stroke{channel, "ws1~aaaaaaaa", 1, 5, "anna", 1, "{}"}), 1});
  ASSERT_EQ(store.append({&append}).result, store::WriteResult::ok);
}

Delivery after(store::DiskStore& store, const std::optional<FeedPosition>& mark, const std::string& prefix = {}) {
  return next_delivery(store, "ws1", mark, prefix).value();
}

TEST(WebhookDelivery, PagesFollowTheMarkAndOnlyTheFirstIsAReset) {
  store::FakeTables store;
  for (std::size_t i = 0; i <= kChangesPerDeliveryMax; ++i)
    draw(store, "d" + std::to_string(i));
  const Delivery first = after(store, std::nullopt);
  EXPECT_THAT(first.body, AllOf(HasSubstr("\"d99\""), Not(HasSubstr("\"d100\"")), HasSubstr(kReset)));
  EXPECT_TRUE(first.more);
  EXPECT_NE(after(store, std::nullopt).id, first.id);
  const Delivery second = after(store, first.reached);
  EXPECT_THAT(second.body, AllOf(Not(HasSubstr("\"d99\"")), HasSubstr("\"d100\""), Not(HasSubstr(kReset))));
  EXPECT_FALSE(second.more);
  EXPECT_THAT(after(store, second.reached).body, IsEmpty());
}

TEST(WebhookDelivery, AnUnknownMarkIsAResetAlsoWithoutChanges) {
  store::FakeTables store;
  const Delivery empty = after(store, FeedPosition{"zzzzzzzz", 7});
  EXPECT_THAT(empty.body, AllOf(HasSubstr("\"changes\":[]"), HasSubstr(kReset)));
  EXPECT_THAT(after(store, empty.reached).body, IsEmpty());
}

TEST(WebhookDelivery, ChangesOutsideThePrefixOnlyMoveTheMark) {
  store::FakeTables store;
  draw(store, "chat");
  const Delivery skipped = after(store, FeedPosition(), "drawing_");
  EXPECT_THAT(skipped.body, IsEmpty());
  EXPECT_EQ(skipped.reached.number, 1U);
}

TEST(WebhookDelivery, PausesDoubleUpToFiveMinutes) {
  EXPECT_EQ(retry_pause(1, 0).count(), 1'000);
  EXPECT_EQ(retry_pause(1, 250).count(), 750);
  EXPECT_EQ(retry_pause(4, 0).count(), 8'000);
  EXPECT_EQ(retry_pause(UINT64_MAX, 0).count(), 300'000);
}

TEST(WebhookDelivery, RetryAfterIsReadInEachForm) {
  constexpr std::int64_t now_s = 784'111'717;
  for (const char* minute : {"60", "060", "59.2", "Sun, 06 Nov 1994 08:49:37 GMT", "Sunday, 06-Nov-94 08:49:37 GMT",
                             "Sun Nov  6 08:49:37 1994", "1994-11-06T08:49:37Z"}) {
    EXPECT_EQ(asked_pause(minute, "", now_s).count(), 60) << minute;
    EXPECT_EQ(asked_pause(minute, "Sun, 06 Nov 1994 08:48:37 GMT", now_s + 999).count(), 60) << minute;
  }
  for (const char* none : {"", "0", "-5", "soon", "nan", "Sat, 05 Nov 1994 08:49:37 GMT"})
    EXPECT_EQ(asked_pause(none, "", now_s).count(), 0) << none;
  EXPECT_GT(asked_pause(std::string(400, '9'), "", now_s), kAskedPauseMax);
}

TEST(WebhookMarks, BelongToAnIdAUrlAndAPrefix) {
  const WebhookSettings hook;
  const auto keeps_mark = [&hook](void (*change)(WebhookSettings&)) {
    WebhookSettings changed = hook;
    change(changed);
    return mark_key(changed) == mark_key(hook);
  };
  EXPECT_FALSE(keeps_mark([](WebhookSettings& to) { to.id = "a"; }));
  EXPECT_FALSE(keeps_mark([](WebhookSettings& to) { to.address.port = 1; }));
  EXPECT_FALSE(keeps_mark([](WebhookSettings& to) { to.target = "/a"; }));
  EXPECT_FALSE(keeps_mark([](WebhookSettings& to) { to.prefix = "a"; }));
  EXPECT_TRUE(keeps_mark([](WebhookSettings& to) { to.secret_file = to.ca_file = "a"; }));
  EXPECT_TRUE(keeps_mark([](WebhookSettings& to) { to.every_s = 1; }));
}

TEST(WebhookMarks, TheNewestSurviveARestart) {
  store::FakeTables store;
  Marks marks(store);
  for (std::size_t i = 0; i < Marks::kMarksMax; ++i)
    marks.put(std::string(15, 'k') + static_cast<char>('a' + i), {"aaaaaaaa", UINT64_MAX - i});
  marks.put("empty", {});
  EXPECT_LE(store.meta().at(Marks::kEntry).size(), kMetaBytesMax);
  const Marks again(store);
  EXPECT_FALSE(again.find("kkkkkkkkkkkkkkka"));
  EXPECT_EQ(again.find("kkkkkkkkkkkkkkkb").value().number, UINT64_MAX - 1);
  EXPECT_EQ(again.find("kkkkkkkkkkkkkkkb").value().process, "aaaaaaaa");
  EXPECT_EQ(again.find("empty").value().process, "");
}

TEST(WebhookMarks, AStoreThatWasPutBackLosesThem) {
  for (const ResyncReason reason : {ResyncReason::restored, ResyncReason::copied}) {
    store::FakeTables store;
    Marks(store).put("key", {"aaaaaaaa", 1});
    store.memory.set_meta({kCompleteMark, std::string(name_of(reason))});
    Marks::drop_after_restore(store);
    EXPECT_FALSE(Marks(store).find("key"));
    store.memory.set_meta({kCompleteMark, "123"});
    EXPECT_FALSE(Marks(store).find("key"));
  }
}

TEST(WebhookMarks, MoveOnAFullStoreAndReportABrokenOne) {
  store::FakeTables store;
  Marks marks(store);
  store.memory.refuse_next(store::WriteResult::full);
  marks.put("key", {"aaaaaaaa", 1});
  EXPECT_EQ(marks.find("key").value().number, 1U);
  store.memory.refuse_next(store::WriteResult::fatal);
  EXPECT_THROW(marks.put("key", {"aaaaaaaa", 2}), store::StoreError);
}

TEST(Webhooks, AFailureOutlastsARestartUntilAnAttemptSucceeds) {
  store::FakeTables store;
  const auto failing_s = [&store] {
    Webhooks hooks("ws1", store);
    hooks.apply({Webhook{{}, {access::WebhookSecrets("whsec_" + std::string(32, 'A')), nullptr}}});
    return hooks.status().at(0).failing_s;
  };
  Marks(store).set_failing_since(mark_key({}), wall_s() - 1000);
  EXPECT_GE(failing_s(), 1000U);
  Marks(store).set_failing_since(mark_key({}), std::nullopt);
  EXPECT_EQ(failing_s(), 0U);
}

TEST(Webhooks, PauseWhileTheStoreDoesNotSpeakForTheCluster) {
  CoreStatus core;
  core.refused.emplace_back();
  EXPECT_EQ(webhook_pause(core, true), "");
  EXPECT_THAT(webhook_pause(core, false), HasSubstr("deleted"));
  core.peers.emplace_back().state = "unknown";
  EXPECT_THAT(webhook_pause(core, true), HasSubstr("another cluster"));
  core.peers[0].state = "up";
  EXPECT_EQ(webhook_pause(core, true), "");
  core.superseded_by = "aaaaaaaa";
  EXPECT_THAT(webhook_pause(core, true), HasSubstr("another process"));
  core.list_change.stage = ListChangeStatus::Stage::left;
  EXPECT_THAT(webhook_pause(core, true), HasSubstr("removed"));
}

TEST(Webhooks, AFailingOneIsReportedAndAProblemAfterFiveMinutes) {
  Snapshot now;
  now.webhooks = {{"search", "example.org:443", "", "no answer", 299, 310, 4, 9}};
  EXPECT_THAT(texts_of(problems(ClusterConfig(), now)), IsEmpty());
  now.webhooks[0].failing_s = 300;
  EXPECT_THAT(texts_of(problems(ClusterConfig(), now)),
              ElementsAre(AllOf(HasSubstr("webhook search"), HasSubstr("no answer"))));
  EXPECT_THAT(status_json(ClusterConfig(), now, {}),
              HasSubstr(R"("webhooks":[{"id":"search","address":"example.org:443","paused":"","error":"no answer",)"
                        R"("failing_s":300,"lag_s":310,"delivered":4,"failures":9}])"));
  EXPECT_THAT(metrics_text(now), AllOf(HasSubstr("inkmesh_webhook_failing_seconds{webhook=\"search\"} 300\n"),
                                       HasSubstr("inkmesh_webhook_lag_seconds{webhook=\"search\"} 310\n"),
                                       HasSubstr("inkmesh_webhook_deliveries_total{webhook=\"search\"} 4\n"),
                                       HasSubstr("inkmesh_webhook_failures_total{webhook=\"search\"} 9\n")));
}

}  // namespace
}  // namespace inkmesh::node::webhooks_test
