// The log warns of channels whose cursors grow long.
#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <variant>
#include <vector>

#include "core/two_nodes.h"
#include "inkmesh/core.h"

namespace inkmesh::long_cursor_test {
namespace {

Origin origin(unsigned epoch) {
  return make_origin("ws1", epoch_from_bits(epoch));
}

/// A node whose store holds a stroke of each of so many epochs of ws1 in each of those channels.
struct OfManyEpochs {
  IndexedCore core;
  Effects effects;

  OfManyEpochs(const std::vector<Channel>& channels, unsigned epochs) : core(two_nodes(), heads(channels, epochs)) {
    step(answer_of("ws1"));
  }
  static std::vector<StoredHead> heads(const std::vector<Channel>& channels, unsigned epochs) {
    std::vector<StoredHead> heads;
    for (const Channel& channel : channels) {
      for (unsigned epoch = 0; epoch < epochs; ++epoch)
        heads.push_back({channel, origin(epoch), 1, 1, 1});
    }
    return heads;
  }
  void step(Event event) {
    core.step(std::move(event), Now{1000, 1}, effects);
    core.end_turn(Now{1000, 1}, effects);
  }
  /// Another epoch of ws1 draws there, and the store takes it.
  void draws(const Channel& channel, unsigned epoch) {
    const Stroke stroke{channel, origin(epoch), 1, 1, "ann", epoch, "{}"};
    step(frame_of("ws1", {StrokeRun{{std::make_shared<Stroke>(stroke)}}}));
    Ticket ticket = 0;
    for (const Effect& effect : effects) {
      if (const auto* append = std::get_if<Append>(&effect)) ticket = append->ticket;
    }
    step(Committed{ticket});
  }
  std::vector<std::string> warned() {
    std::vector<std::string> lines;
    for (const Effect& effect : effects) {
      const auto* say = std::get_if<LogLine>(&effect);
      if (say != nullptr && say->text.find("A cursor of over") != std::string::npos)
        lines.push_back(say->text.substr(0, say->text.find(':')));
    }
    effects.clear();
    return lines;
  }
};

TEST(LongCursors, AreLoggedOnceForEachChannel) {
  OfManyEpochs node({"drawing", "other"}, kOriginsMany - 1);
  node.draws("drawing", 1000);
  EXPECT_EQ(node.warned(), std::vector<std::string>{}) << "so many are well";
  node.draws("drawing", 1001);
  EXPECT_EQ(node.warned(), std::vector<std::string>{"channel drawing has 301 origins"});
  node.draws("drawing", 1002);
  EXPECT_EQ(node.warned(), std::vector<std::string>{});
  node.draws("other", 1000);
  node.draws("other", 1001);
  EXPECT_EQ(node.warned(), std::vector<std::string>{"channel other has 301 origins"});
}

TEST(LongCursors, OfChannelsAtRestAreLoggedWhenTheLongestSoFarIsUsed) {
  OfManyEpochs node({"drawing", "other"}, kOriginsMany + 5);
  node.draws("drawing", 1000);
  EXPECT_EQ(node.warned(), std::vector<std::string>{"channel drawing has 305 origins"});
  node.draws("other", 1000);
  EXPECT_EQ(node.warned(), std::vector<std::string>{});
}

}  // namespace
}  // namespace inkmesh::long_cursor_test
