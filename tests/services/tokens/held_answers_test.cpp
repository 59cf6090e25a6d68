#include "services/tokens/held_answers.h"

#include <gtest/gtest.h>

namespace inkmesh::node::held_answers_test {
namespace {

TEST(HeldAnswers, AnAnswerWaitsForTheCleaningOrItsDeadline) {
  HeldAnswers answers;
  ASSERT_TRUE(answers.hold({1, 7, "a"}, 0));
  ASSERT_TRUE(answers.hold({1, 8, "b"}, 5));
  EXPECT_EQ(answers.due_ms(), HeldAnswers::kWaitMs);
  EXPECT_FALSE(answers.next(false, HeldAnswers::kWaitMs - 1));
  EXPECT_EQ(answers.next(false, HeldAnswers::kWaitMs).value().channel, "a");
  EXPECT_FALSE(answers.next(false, HeldAnswers::kWaitMs));
  EXPECT_EQ(answers.next(true, HeldAnswers::kWaitMs).value().channel, "b");
  EXPECT_FALSE(answers.next(true, HeldAnswers::kWaitMs));
  EXPECT_FALSE(answers.due_ms());
}

TEST(HeldAnswers, TheirNumberIsBounded) {
  HeldAnswers answers;
  for (std::size_t count = 0; count < HeldAnswers::kCountMax; ++count)
    ASSERT_TRUE(answers.hold({1, 7, "a"}, 0));
  EXPECT_FALSE(answers.hold({1, 7, "a"}, 0));
}

}  // namespace
}  // namespace inkmesh::node::held_answers_test
