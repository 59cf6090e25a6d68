#include "node/recycler.h"

#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <vector>

namespace inkmesh::node {
namespace {

TEST(Recycler, NeverTouchesAContainerThatAReaderHolds) {
  Recycler<std::string> recycler;
  std::vector<std::shared_ptr<std::string>> held;
  for (int i = 0; i < 100; ++i) {
    held.emplace_back(recycler.take())->append(std::to_string(i));
    if (i % 30 == 0) recycler.rewind();
  }
  for (std::size_t i = 0; i < held.size(); ++i)
    EXPECT_EQ(*held[i], std::to_string(i));
}

TEST(Recycler, ReusesOnlyShortBuffers) {
  Recycler<std::string> recycler;
  for (const std::size_t bytes : {std::size_t{500}, std::size_t{50'000}}) {
    recycler.rewind();
    recycler.take()->assign(bytes, 'x');
    recycler.rewind();
    const auto again = recycler.take();
    EXPECT_TRUE(again->empty());
    EXPECT_EQ(again->capacity() >= bytes, bytes == 500);
  }
}

}  // namespace
}  // namespace inkmesh::node
