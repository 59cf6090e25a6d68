// The merge of versions, the strokes of a step, and when a write is answered. tests/e2e/clients/shapes.test.mjs has real nodes.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <fstream>
#include <map>
#include <memory>
#include <sstream>
#include <string>
#include <vector>

#include "base/json_scanner.h"
#include "services/shapes/shape_answers.h"
#include "services/shapes/shape_writes.h"
#include "support/source_folder.h"
#include "wire/client_codec.h"
#include "wire/json_fields.h"

namespace inkmesh::node::shapes_test {
namespace {

using shapes::Change;
using shapes::PresentShapes;
using testing::HasSubstr;

constexpr TimeUs kNow = 1'800'000'000'000'000;

std::vector<std::string_view> elements_of(std::string_view list) {
  std::vector<std::string_view> elements;
  JsonScanner scanner(list, kDataDepthMax);
  JsonSlice element;
  for (scanner.begin_array(); scanner.next_element() && scanner.value(element);)
    elements.push_back(element.text);
  return elements;
}

StrokePtr entry_of(std::string_view json) {
  const wire::JsonFields fields(json);
  const auto number = [&](const char* name) { return std::stoull("0" + std::string(fields[name].text)); };
  const auto text = [&](const char* name) { return fields[name].absent() ? "" : *json_unescape(fields[name].text); };
  Stroke entry{
      "c", text("origin"), number("seq"), number("ts"), text("client"), number("op"), std::string(fields["data"].text)};
  if (const JsonSlice removes = fields["removes"]; !removes.absent())
    entry.removes =
        std::get<Publish>(wire::parse_http_publish("c", "{\"removes\":" + std::string(removes.text) + "}")).removes;
  if (number("first") != 0) entry.gap = std::make_shared<const Gap>(Gap{number("first"), 0, {}});
  return std::make_shared<const Stroke>(std::move(entry));
}

/// In a form that does not depend on the order of the fields.
std::string shown(std::string_view id, std::string_view fields) {
  std::map<std::string_view, std::string_view> sorted;
  JsonScanner scanner(fields, kDataDepthMax);
  JsonSlice value;
  scanner.begin_object();
  for (std::string_view key; scanner.next_member(key) && scanner.value(value);)
    sorted[key] = value.text;
  return *json_unescape(id) + testing::PrintToString(sorted);
}

TEST(SharedShapeCases, HoldInEachOrderOfTheOrigins) {
  std::stringstream file;
  file << std::ifstream(std::string(source_folder()) + "/tests/node/shape_cases.json").rdbuf();
  const std::string cases = file.str();
  ASSERT_GT(elements_of(cases).size(), 20U);
  for (const std::string_view text : elements_of(cases)) {
    const wire::JsonFields one(text);
    std::vector<std::string> expected;
    for (const std::string_view shape : elements_of(one["shapes"].text))
      expected.push_back(shown(elements_of(shape).at(0), elements_of(shape).at(1)));
    std::vector<Origin> origins{"ws1~aaaaaaaa", "ws2~bbbbbbbb", "ws3~cccccccc"};
    do {
      PresentShapes present;
      for (const Origin& origin : origins) {
        for (const std::string_view json : elements_of(one["strokes"].text)) {
          if (const StrokePtr entry = entry_of(json); entry->origin == origin) present.add(entry);
        }
      }
      JsonWriter json;
      present.write_all(json);
      const std::string all = json.take();
      std::vector<std::string> found;
      for (const std::string_view shape : elements_of(all))
        found.push_back(shown(wire::JsonFields(shape)["id"].text, wire::JsonFields(shape)["fields"].text));
      EXPECT_EQ(found, expected) << one["name"].text;
    } while (std::next_permutation(origins.begin(), origins.end()));
  }
}

class ShapeSteps : public testing::Test {
 protected:
  void store(std::string data, std::shared_ptr<const RangeSet> removes = nullptr) {
    ++seq;
    present.add(std::make_shared<const Stroke>(
        Stroke{"c", "ws1~aaaaaaaa", seq, kNow, "ann", seq, std::move(data), false, {}, std::move(removes)}));
  }
  void store(const ShapeAnswer& answer) {
    for (const Publish& publish : answer.publishes)
      store(publish.data, publish.removes);
  }
  ShapeAnswer ask(std::vector<Change> changes, bool complete = true) {
    return answers.answer({7, "c", {}, 0, {}, std::move(changes)}, present, complete, kNow);
  }
  static Change update(std::string fields) {
    return {Change::Kind::update, "a", std::move(fields)};
  }

  void begin(ShapeAnswer answer) {
    writes.begin(1, std::move(answer), 0);
    run();
  }
  void run() {
    while (writes.waits())
      writes.run([this](Event&& event) { sent.push_back(std::get<Publish>(std::move(event))); }, false, 0);
  }
  void acknowledge(RequestId id, bool is_removed = false) {
    writes.take(1, SendAck{1, id, "c", {}, 0, 0, 2, false, is_removed});
    run();
  }

  PresentShapes present;
  Seq seq = 0;
  ShapeAnswers answers{"node"};
  std::vector<Publish> sent;
  std::vector<int> statuses;
  ShapeWrites writes{[this](ConnId /*conn*/, server::HttpResponse&& response) { statuses.push_back(response.status); }};
};

TEST_F(ShapeSteps, OnlyFieldsThatDifferGetAStampHoweverTheyAreSpelled) {
  store(R"({"$shape":"a","fields":{"n":{"x":5,"y":["é"]},"id":9007199254740993,"z":0},"created":9000000000000000})");
  const auto answer = ask({{Change::Kind::set, "a", R"({"id":9007199254740992, "n": {"y": ["\u00e9"], "x": 5.0}})"}});
  EXPECT_EQ(answer.publishes.at(0).data,
            R"({"$shape":"a","fields":{"n":{"x":5,"y":["é"]},"id":9007199254740992},"created":9000000000000000,)"
            R"("changed":{"id":9000000000000001,"z":9000000000000001}})");
}

TEST_F(ShapeSteps, ANewShapeFollowsThoseOfAFastClock) {
  store(R"({"$shape":"z","fields":{},"created":1900000000000000})");
  EXPECT_THAT(ask({{Change::Kind::set, "a"}}).publishes.at(0).data, HasSubstr(R"("created":1900000000000001)"));
}

TEST_F(ShapeSteps, RemovalsAreSplitCountedAndLast) {
  for (int copy = 0; copy < 1200; ++copy) {
    store(R"({"$shape":"a","fields":{}})");
    store("0");
  }
  const ShapeAnswer answer = ask({update(R"({"x":1})")});
  ASSERT_EQ(answer.publishes.size(), 3U);
  EXPECT_THAT(answer.publishes[0].data, HasSubstr(R"("step":[1,3])"));
  for (const Publish& publish : answer.publishes)
    EXPECT_LE(publish.removes->size(), 500U);
  store(answer);
  EXPECT_EQ(present.versions_of("a").size(), 1U);
}

TEST_F(ShapeSteps, MemoryReturnsWhenShapesAreRemoved) {
  const auto cycle = [this] {
    store(ask({{Change::Kind::set, "a"}, {Change::Kind::set, "b"}}));
    store(ask({{Change::Kind::remove, "a"}, {Change::Kind::remove, "b"}}));
    return present.bytes();
  };
  const std::size_t first = cycle();
  EXPECT_EQ(cycle(), first);
}

TEST_F(ShapeSteps, AnIncompleteDrawingIsNeitherChangedNorSaidToLackAShape) {
  EXPECT_EQ(ask({{Change::Kind::remove, "a"}}, false).response.status, 503);
  EXPECT_EQ(answers.answer({7, "c", {}, 0, "a"}, present, false, kNow).response.status, 503);
  EXPECT_EQ(answers.answer({7, "c", {}}, present, false, kNow).response.body, R"({"shapes":[],"complete":false})");
}

TEST_F(ShapeSteps, ARepetitionWaitsForTheAcknowledgementOfTheFirstAttempt) {
  store(R"({"$shape":"a","fields":{"x":1}})");
  begin(ask({update(R"({"x":1})")}));
  ASSERT_EQ(sent.size(), 1U);
  EXPECT_TRUE(sent[0].retry && sent[0].client == "ann" && sent[0].op == 1);
  EXPECT_THAT(statuses, testing::IsEmpty());
  acknowledge(0);
  EXPECT_THAT(statuses, testing::ElementsAre(200));
}

TEST_F(ShapeSteps, AStepEndsAtItsFirstRefusal) {
  begin(ask({{Change::Kind::set, "a"}, {Change::Kind::set, "b"}}));
  writes.take(1, SendError{1, 0, ErrorCode::storage_full, "full"});
  run();
  EXPECT_EQ(sent.size(), 1U);
  EXPECT_THAT(statuses, testing::ElementsAre(507));
}

TEST_F(ShapeSteps, AVersionThatWasNotStoredIsNoSuccess) {
  begin(ask({{Change::Kind::set, "a"}, {Change::Kind::set, "b"}}));
  acknowledge(0);
  acknowledge(1, true);
  EXPECT_THAT(statuses, testing::ElementsAre(503));
}

}  // namespace
}  // namespace inkmesh::node::shapes_test
