// The inputs with which the fuzzers of mesh messages begin (tests/fuzz/corpus). They must be valid messages of the present
// version, or the fuzzers find nothing. INKMESH_REWRITE=1 writes them anew.
#include <gtest/gtest.h>

#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <map>
#include <memory>
#include <string>

#include "mesh_samples.h"
#include "support/source_folder.h"
#include "wire/mesh_codec.h"

namespace inkmesh::wire::fuzz_seeds_test {
namespace {

namespace fs = std::filesystem;
using Seeds = std::map<std::string, std::string>;  // file names and bytes

/// A gap, a removal without data, and one with data.
StrokeRun removals() {
  Stroke gap;
  gap.channel = "drawing_abc123";
  gap.origin = "ws1~5k2m9x1q";
  gap.seq = 58;
  gap.ts = 1'763'890'000'000'000;
  gap.removes = std::make_shared<const RangeSet>(RangeSet::Entries{{"ws2~h80c3jzt", {{3, 5}, {9, 9}}}});
  gap.gap = std::make_shared<const Gap>(Gap{44, 0x0807060504030201, RangeSet({{"ann", {{17, 30}}}})});
  Stroke removal{gap.channel, gap.origin, 59, gap.ts + 5, "bob", 7, "", false};
  removal.removes = gap.removes;
  Stroke replacement = removal;
  replacement.seq = 60;
  replacement.data = "{}";
  return {{std::make_shared<Stroke>(gap), std::make_shared<Stroke>(removal), std::make_shared<Stroke>(replacement)},
          false};
}

Seeds frames() {
  test::Random random(1);
  Seeds seeds{{"several", encode(test::random_frame(random))}, {"removals", encode(Frame{{removals()}})}};
  for (const LinkMessage& message : test::one_of_each(random))
    seeds["message_" + std::to_string(message.index())] = encode(Frame{{message}});
  return seeds;
}

Seeds gossip() {
  const Heartbeat heartbeat{7, 0x0807060504030201, 1'763'890'000'000'000, false, true};
  return {{"heartbeat", encode(GossipMessage{"ws1", "5k2m9x1q", heartbeat})},
          {"interest_delta", encode(GossipMessage{"ws1", "5k2m9x1q", InterestDelta{7, {1, 2}, {3}}})}};
}

Seeds hellos() {
  const Hello dialled{"ws1", "5k2m9x1q", 0x0807060504030201, "", false};
  Hello answer = dialled;
  answer.accepts = "h80c3jzt";
  Hello probe = dialled;
  probe.probe = true;
  Hello with_profile = answer;
  with_profile.profile = Profile{3, {0x1122334455667788, 0, false}, true, false, false};
  std::string other_version = encode(dialled);
  ++other_version.front();
  return {{"dialled", encode(dialled)},
          {"answer", encode(answer)},
          {"probe", encode(probe)},
          {"profile", encode(with_profile)},
          {"other_version", other_version}};
}

Seeds files_in(const fs::path& folder) {
  Seeds seeds;
  for (const auto& entry : fs::directory_iterator(folder)) {
    std::ifstream in(entry.path(), std::ios::binary);
    seeds[entry.path().filename()] = {std::istreambuf_iterator<char>(in), {}};
  }
  return seeds;
}

constexpr const char* kRemedy = "after a change of the messages: INKMESH_REWRITE=1 build/release/test_wire";

/// The files of a fuzzer's corpus. With INKMESH_REWRITE they become `seeds` first.
Seeds corpus(const char* fuzzer, const Seeds& seeds) {
  const fs::path folder = fs::path(source_folder()) / "tests/fuzz/corpus" / fuzzer;
  if (std::getenv("INKMESH_REWRITE") != nullptr) {
    fs::remove_all(folder);
    fs::create_directories(folder);
    for (const auto& [name, bytes] : seeds)
      std::ofstream(folder / name, std::ios::binary) << bytes;
  }
  return files_in(folder);
}

TEST(FuzzSeeds, AreMessagesOfThePresentVersion) {
  EXPECT_EQ(corpus("gossip", gossip()), gossip()) << kRemedy;
  EXPECT_EQ(corpus("hello", hellos()), hellos()) << kRemedy;

  // The random values in these depend on the order in which the compiler evaluates arguments. So they are decoded, and not compared.
  const Seeds wanted = frames();
  const Seeds kept = corpus("mesh_frame", wanted);
  EXPECT_EQ(kept.size(), wanted.size()) << kRemedy;
  for (const auto& [name, bytes] : kept) {
    EXPECT_EQ(wanted.count(name), 1U) << name << ": " << kRemedy;
    const std::optional<Frame> frame = decode_frame(bytes);
    ASSERT_TRUE(frame) << name << ": " << kRemedy;
    EXPECT_EQ(encode(*frame), bytes) << name << ": " << kRemedy;
  }
}

}  // namespace
}  // namespace inkmesh::wire::fuzz_seeds_test
