// A drawing that thousands of node processes have written to.
#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <variant>
#include <vector>

#include "core/two_nodes.h"
#include "inkmesh/core.h"

namespace inkmesh::many_origins_test {
namespace {

constexpr unsigned kOrigins = 5000;

class ManyOrigins : public testing::Test {
 protected:
  ManyOrigins() {
    start(core_);
  }
  static CoreSettings alone() {
    CoreSettings settings = two_nodes();
    settings.nodes = {"me"};
    settings.replicas = settings.ack = 1;
    settings.keep = {KeepRule{"drawing", /*days=*/30}};
    return settings;
  }
  static std::vector<StoredHead> heads() {
    std::vector<StoredHead> heads;
    for (unsigned epoch = 0; epoch < kOrigins; ++epoch)
      heads.push_back(
          {"drawing", std::string(kNodeIdBytesMax, 'n') + "~" + std::to_string(10'000'000 + epoch), 1, 1, 1});
    return heads;
  }
  static StartAt after_all() {
    StartAt at;
    at.kind = StartAt::Kind::cursor;
    for (const StoredHead& head : heads())
      at.cursor.set(head.origin, head.seq);
    return at;
  }
  Effects turn(Event event) {
    Effects effects;
    core_.step(std::move(event), now_, effects);
    core_.end_turn(now_, effects);
    return effects;
  }

  IndexedCore core_{alone(), heads()};
  Now now_{1001, 1'000'000};
};

TEST_F(ManyOrigins, OneCursorIsAcceptedWithLittleMemoryAndCausesNoWarning) {
  turn(FreeMemory{std::uint64_t{16} << 20});
  turn(ConnOpened{1, "ann"});
  const Effects effects = turn(Subscribe{1, 1, "drawing", after_all()});
  EXPECT_EQ(first<SendSubscribed>(effects).value().cursor.size(), kOrigins);
  EXPECT_TRUE(all<LogLine>(effects).empty());
}

TEST_F(ManyOrigins, FewerPagesMayWaitWithLongCursors) {
  const StartAt at = after_all();
  ConnId conn = 1;
  while (all<SendError>(turn(HistoryRequest{conn_as(ConnKind::http, conn), "drawing", at, true})).empty())
    ++conn;
  EXPECT_EQ(conn, 102U);
  EXPECT_TRUE(all<SendError>(turn(HistoryRequest{conn_as(ConnKind::http, conn), "drawing", {}, true})).empty());
}

TEST_F(ManyOrigins, ExpiredStrokesAreRemovedInPartsThatFitAMessage) {
  Publish removal;
  removal.channel = "drawing";
  removal.client = "ann";
  removal.op = 1;
  removal.removes = std::make_shared<const RangeSet>(RangeSet({{heads().front().origin, {{1, 1}}}}));
  turn(Committed{first<Append>(turn(removal)).value().ticket});
  now_.monotonic_ms += 2 * 3'600'000;
  Compacted answer;
  for (const Compact& compact : all<Compact>(turn(Tick{}))) {
    if (!compact.upto.empty()) answer.ticket = compact.ticket;
  }
  answer.channel = "drawing";
  answer.done = true;
  for (const StoredHead& head : heads())
    answer.expired.add(head.origin, {1, 1});

  const Append append = first<Append>(turn(answer)).value();
  RangeSet named;
  for (const Append::Item& item : append.items) {
    EXPECT_LE(item.stroke->removes->to_bytes().size(), kRemovesBytesMax);
    named.add(*item.stroke->removes);
  }
  EXPECT_EQ(named.size(), 2 * kOrigins) << "each origin, and its mark";
}

}  // namespace
}  // namespace inkmesh::many_origins_test
