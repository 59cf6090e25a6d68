#include <gtest/gtest.h>

#include <asio/executor_work_guard.hpp>
#include <asio/io_context.hpp>
#include <string>

#include "node/inbox.h"

namespace inkmesh::node::inbox_test {
namespace {

/// A request of a client that may do everything.
template <typename Request>
server::Allowed<Event> allowed(Request&& request) {
  server::HttpRequest client;
  client.access = {};
  return std::get<server::Allowed<Event>>(client.allow(std::move(request)));
}

server::Allowed<Event> publish_of(std::size_t data_bytes) {
  Publish publish;
  publish.conn = 1;
  publish.channel = "drawing_a";
  publish.op = 1;
  publish.data.assign(data_bytes, 'x');
  return allowed(std::move(publish));
}

TEST(Inbox, AFewLongRequestsMakeTheServerQueueFairly) {
  asio::io_context loop;
  Inbox inbox(loop);
  const server::ServerSink sink = inbox.sink(Woken::yes);
  for (const bool is_ready : {true, false}) {
    server::HttpRequest request;
    request.last_event_id.assign(512 * std::size_t{1024}, 'x');
    ASSERT_TRUE(sink.http(std::move(request)));
    EXPECT_FALSE(sink.idle());
    EXPECT_EQ(sink.ready(), is_ready);
  }
  std::vector<Mail> mail;
  inbox.take_mail(mail);
  EXPECT_TRUE(sink.idle());
}

TEST(Inbox, RefusesRequestsPastItsBytesAndTakesWhatTellsOfConnections) {
  asio::io_context loop;
  Inbox inbox(loop);
  const server::ServerSink sink = inbox.sink(Woken::yes);
  std::size_t taken = 0;
  while (sink.request(publish_of(64 * 1024)) && taken < 100'000)
    ++taken;
  EXPECT_GT(taken, 900U);
  EXPECT_LT(taken, 1'100U) << "64 MiB of publishes, and no more";
  EXPECT_EQ(inbox.refused(), 1U);
  server::HttpRequest request;
  request.body.assign(64 * 1024, 'x');
  EXPECT_FALSE(sink.http(std::move(request)));
  EXPECT_EQ(inbox.refused(), 2U);
  sink.control(ConnClosed{1});
  inbox.answer(Committed{1});
  EXPECT_EQ(inbox.waiting(), taken + 2);
}

TEST(Inbox, RefusesRequestsPastTheirNumber) {
  asio::io_context loop;
  Inbox inbox(loop);
  const server::ServerSink sink = inbox.sink(Woken::yes);
  std::size_t taken = 0;
  while (sink.request(allowed(Unsubscribe{1, 1, "a"})) && taken < 1'000'000)
    ++taken;
  EXPECT_EQ(taken, 65'536U);
}

TEST(Inbox, WakesTheLoopUnlessTheLoopItselfPutsSomethingIn) {
  asio::io_context loop;
  const auto work = asio::make_work_guard(loop);
  Inbox inbox(loop);
  std::vector<Event> answers;
  std::vector<Mail> mail;
  const server::ServerSink own = inbox.sink(Woken::no);
  own.control(ConnOpened{1, "ann"});
  EXPECT_EQ(loop.poll(), 0U);
  EXPECT_EQ(inbox.waiting(), 1U);
  inbox.put(StopLoop{});
  EXPECT_EQ(loop.poll(), 1U) << "though something waited already";
  inbox.take_answers(answers);
  inbox.take_mail(mail);
  EXPECT_EQ(loop.poll(), 0U);
  EXPECT_EQ(mail.size(), 2U);
}

TEST(Inbox, KeepsTheStoresAnswersApart) {
  asio::io_context loop;
  Inbox inbox(loop);
  inbox.put(Event{ConnOpened{1, "ann"}});
  inbox.answer(Committed{7});
  std::vector<Event> answers;
  std::vector<Mail> mail;
  inbox.take_answers(answers);
  ASSERT_EQ(answers.size(), 1U);
  EXPECT_EQ(std::get<Committed>(answers[0]).ticket, 7U);
  EXPECT_EQ(inbox.waiting(), 1U);
  inbox.take_mail(mail);
  ASSERT_EQ(mail.size(), 1U);
  EXPECT_EQ(std::get<ConnOpened>(std::get<Event>(mail[0])).client, "ann");
}

}  // namespace
}  // namespace inkmesh::node::inbox_test
