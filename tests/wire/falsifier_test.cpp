// The false peer of scripts/faults must be able to encode whatever it makes. Only long searches build that program.
#include "faults/false_peer/falsifier.h"

#include <gtest/gtest.h>

#include <variant>
#include <vector>

#include "mesh_samples.h"
#include "wire/mesh_codec.h"

namespace inkmesh::wire::falsifier_test {
namespace {

TEST(Falsifier, MakesWellFormedMessagesOfEveryType) {
  test::Random random(1);
  test::Falsifier falsifier(random);
  std::vector<int> well_formed(std::variant_size_v<LinkMessage::variant>);
  for (int round = 0; round < 300; ++round) {
    for (LinkMessage& message : test::one_of_each(random)) {
      falsifier.learn(message);
      if (random.chance(2)) falsifier.make_plausible(message);
      falsifier.falsify(message);
      if (decode_frame(encode(Frame{{message}}))) ++well_formed[message.index()];
    }
  }
  for (std::size_t type = 0; type < well_formed.size(); ++type)
    EXPECT_GT(well_formed[type], 0) << "type " << type;
}

}  // namespace
}  // namespace inkmesh::wire::falsifier_test
