#include <gtest/gtest.h>

#include <set>
#include <string>

#include "inkmesh/stroke.h"
#include "inkmesh/types.h"

namespace inkmesh::names_test {
namespace {

TEST(Names, ChannelsHave1To128AllowedCharacters) {
  EXPECT_TRUE(valid_channel("drawing_abc123"));
  EXPECT_TRUE(valid_channel("A-Z.a:z_0-9"));
  EXPECT_TRUE(valid_channel(std::string(128, 'x')));
  EXPECT_FALSE(valid_channel(std::string(129, 'x')));
  EXPECT_FALSE(valid_channel(""));
  for (const char bad : std::string("~/ \n\0é", 7))
    EXPECT_FALSE(valid_channel(std::string(1, bad)));
}

TEST(Names, AFileIsAChannelOfItsDrawing) {
  const std::string name(64, 'a');
  const Channel channel = file_channel("drawing_7", name);
  EXPECT_TRUE(valid_channel(channel));
  EXPECT_FALSE(valid_client_channel(channel));
  EXPECT_EQ(drawing_of(channel), "drawing_7");
  EXPECT_EQ(drawing_of("drawing_7"), "drawing_7");
  EXPECT_EQ(channel_hash(channel), channel_hash("drawing_7"));
  EXPECT_FALSE(valid_channel("drawing_7/"));
  EXPECT_FALSE(valid_channel("drawing_7/" + std::string(64, 'A')));
  EXPECT_FALSE(valid_channel("drawing_7/" + std::string(63, 'a')));
  EXPECT_FALSE(valid_channel("/" + name));
  EXPECT_FALSE(valid_channel(channel + "/" + name));
}

TEST(Names, ADocumentIsAChannelOfItsDrawingThatClientsCannotName) {
  const Channel document = document_channel("yjs:plan");
  EXPECT_TRUE(is_document(document));
  EXPECT_TRUE(valid_channel(document)) << "nodes of earlier releases store it like a file";
  EXPECT_FALSE(valid_client_channel(document));
  EXPECT_EQ(drawing_of(document), "yjs:plan");
  EXPECT_EQ(channel_hash(document), channel_hash("yjs:plan"));
  for (const Channel& other : {Channel("yjs:plan"), file_channel("yjs:plan", std::string(63, 'd') + 'e'),
                               file_channel("yjs:plan", std::string(63, 'd')), Channel("yjs:plan/")})
    EXPECT_FALSE(is_document(other)) << other;
}

TEST(Names, ClientsHaveAtMost64Characters) {
  EXPECT_TRUE(valid_client(std::string(64, 'c')));
  EXPECT_FALSE(valid_client(std::string(65, 'c')));
}

TEST(Names, AnOriginIsNodeTildeEpoch) {
  EXPECT_TRUE(valid_origin("ws1~5k2m9x1q"));
  EXPECT_FALSE(valid_origin("ws1~5k2m9x1"));
  EXPECT_FALSE(valid_origin("~5k2m9x1q"));
  EXPECT_FALSE(valid_origin("ws1~5K2M9X1Q"));
  EXPECT_FALSE(valid_origin("ws.1~5k2m9x1q"));
  EXPECT_EQ(node_of(make_origin("ws-1", "5k2m9x1q")), "ws-1");
}

TEST(Names, AnEpochHas40Bits) {
  std::set<Epoch> seen;
  for (unsigned bit = 0; bit < 40; ++bit) {
    const Epoch epoch = epoch_from_bits(std::uint64_t{1} << bit);
    EXPECT_TRUE(valid_origin(make_origin("n", epoch))) << epoch;
    seen.insert(epoch);
  }
  EXPECT_EQ(seen.size(), 40U);
  EXPECT_EQ(epoch_from_bits(std::uint64_t{1} << 40), epoch_from_bits(0));
}

}  // namespace
}  // namespace inkmesh::names_test
