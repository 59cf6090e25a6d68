#include "model/op_index.h"

#include <gtest/gtest.h>

#include <cstddef>
#include <map>
#include <string>
#include <tuple>
#include <vector>

#include "model/mix.h"

namespace inkmesh::op_index_test {
namespace {

TEST(OpIndex, KnowsTheFirstStrokeOfEachOpAsAMapDoes) {
  // Several strokes have each name, and names differ in one part only.
  core::Random random(1);
  std::vector<Stroke> strokes(30'000);
  for (Stroke& stroke : strokes) {
    stroke.channel = std::to_string(random.next() % 20);
    stroke.client = std::to_string(random.next() % 20);
    stroke.op = random.next() % 20;
  }
  OpIndex index(7);
  std::map<std::tuple<Channel, ClientName, Op>, const Stroke*> plain;
  const auto expected = [&plain](const Stroke& of) -> const Stroke*& { return plain[{of.channel, of.client, of.op}]; };
  const auto erase = [&](const Stroke& stroke) {
    index.erase(stroke);
    if (expected(stroke) == &stroke) expected(stroke) = nullptr;
  };
  for (std::size_t i = 0; i < strokes.size(); ++i) {
    const Stroke& stroke = strokes[i];
    ASSERT_EQ(index.find(stroke.channel, stroke.client, stroke.op), expected(stroke));
    index.insert(stroke);
    if (expected(stroke) == nullptr) expected(stroke) = &stroke;
    erase(strokes[random.next() % (i + 1)]);
  }
  for (const Stroke& stroke : strokes)
    erase(stroke);
  for (const Stroke& stroke : strokes)
    ASSERT_EQ(index.find(stroke.channel, stroke.client, stroke.op), nullptr);
}

}  // namespace
}  // namespace inkmesh::op_index_test
