#include "inkmesh/small_vector.h"

#include <gtest/gtest.h>

#include <cstddef>
#include <random>
#include <stdexcept>
#include <string>
#include <utility>
#include <vector>

namespace inkmesh {
namespace {

using Texts = SmallVector<std::string>;

std::vector<std::string> texts_of(const Texts& texts) {
  return {texts.begin(), texts.end()};
}

/// Too long for a string's own buffer, so that a value which was moved away shows.
std::string long_text(std::size_t number) {
  return "a text of more than fifteen bytes, number " + std::to_string(number);
}

/// Applies one random change to both.
void change_both(std::mt19937& random, Texts& ours, std::vector<std::string>& model) {
  const std::string text = long_text(random());
  const auto at = static_cast<std::ptrdiff_t>(random() % (model.size() + 1));
  const std::size_t count = random() % 3;
  const std::vector<std::string> some(count, text);
  switch (random() % 8) {
    case 0:
      ours.push_back(text);
      return model.push_back(text);
    case 1:
      ASSERT_EQ(*ours.insert(ours.begin() + at, text), text);
      model.insert(model.begin() + at, text);
      return;
    case 2:
      ours.insert(ours.begin() + at, some.begin(), some.end());
      model.insert(model.begin() + at, some.begin(), some.end());
      return;
    case 3:
      ours.erase(ours.begin(), ours.begin() + at);
      model.erase(model.begin(), model.begin() + at);
      return;
    case 4:
      ours.resize(count);
      return model.resize(count);
    case 5:
      return ours.reserve(count);
    case 6:
      ours = Texts(ours);
      return;
    default:
      ours.clear();
      return model.clear();
  }
}

TEST(SmallVector, BehavesLikeAVector) {
  for (unsigned seed = 0; seed < 500; ++seed) {
    std::mt19937 random(seed);
    Texts ours;
    std::vector<std::string> model;
    for (int step = 0; step < 20; ++step) {
      change_both(random, ours, model);
      ASSERT_EQ(texts_of(ours), model) << "seed " << seed << ", step " << step;
      ASSERT_EQ(ours.empty(), model.empty());
      ASSERT_EQ(ours, Texts(model));
    }
  }
}

TEST(SmallVector, KeepsASingleValueInItself) {
  Texts texts;
  texts.reserve(1);
  const void* const value = &texts.emplace_back("one");
  EXPECT_TRUE(value >= static_cast<const void*>(&texts) && value < static_cast<const void*>(&texts + 1));
  EXPECT_THROW(texts.at(1), std::out_of_range);
}

TEST(SmallVector, TakesACopyOfItsOwnSingleValue) {
  Texts texts{long_text(1)};
  texts.emplace_back(texts.front());
  EXPECT_EQ(texts_of(texts), std::vector<std::string>(2, long_text(1)));
}

TEST(SmallVector, IsEmptyAfterAMove) {
  std::vector<Texts> places{{long_text(1)}, {}};
  places[1] = std::move(places[0]);
  EXPECT_TRUE(places[0].empty());
  EXPECT_EQ(places[1], Texts{long_text(1)});
}

}  // namespace
}  // namespace inkmesh
