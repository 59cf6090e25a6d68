// Mesh messages keep every field, and stand in the bytes that the grammar in mesh_codec.cpp says.
#include "wire/mesh_codec.h"

#include <gtest/gtest.h>

#include <limits>

#include "mesh_samples.h"

namespace inkmesh::wire::mesh_codec_test {
namespace {

using test::Random;

Frame frame_with(LinkMessage message) {
  return {{std::move(message)}};
}

TEST(MeshCodec, EveryTypeOfMessageComesBackAsItWas) {
  for (std::uint64_t seed = 1; seed <= 300; ++seed) {
    Random random(seed);
    const auto all = test::one_of_each(random);
    ASSERT_EQ(all.size(), std::variant_size_v<LinkMessage::variant>);
    for (std::size_t i = 0; i < all.size(); ++i) {
      ASSERT_EQ(all[i].index(), i);
      const Frame frame = frame_with(all[i]);
      const auto back = decode_frame(encode(frame));
      ASSERT_TRUE(back) << "type " << i << ", seed " << seed;
      ASSERT_TRUE(test::same(frame, *back)) << "type " << i << ", seed " << seed;
    }
  }
}

TEST(MeshCodec, FramesOfManyMessagesComeBackAsTheyWere) {
  for (std::uint64_t seed = 1; seed <= 500; ++seed) {
    Random random(seed);
    const Frame frame = test::random_frame(random);
    const std::string bytes = encode(frame);
    const auto back = decode_frame(bytes);
    ASSERT_TRUE(back && test::same(frame, *back)) << "seed " << seed;
    ASSERT_EQ(encode(*back), bytes) << "seed " << seed;
  }
}

TEST(MeshCodec, GossipComesBackAsItWas) {
  for (std::uint64_t seed = 1; seed <= 1000; ++seed) {
    Random random(seed);
    const GossipMessage message = test::random_gossip(random);
    const auto back = decode_gossip(encode(message));
    ASSERT_TRUE(back && test::same(message, *back)) << "seed " << seed;
  }
}

TEST(MeshCodec, HellosComeBackAsTheyWere) {
  for (std::uint64_t seed = 1; seed <= 1000; ++seed) {
    Random random(seed);
    const Hello hello = test::random_hello(random);
    const auto back = decode_hello(encode(hello));
    ASSERT_TRUE(back && test::same(hello, *back)) << "seed " << seed;
  }
}

TEST(MeshCodec, BytesAreTheGrammars) {
  StrokeRun run;
  run.strokes.push_back(std::make_shared<Stroke>(Stroke{"c", "n~00000000", 5, 1000, "ann", 1, "{}", false}));
  run.strokes.push_back(std::make_shared<Stroke>(Stroke{"c", "n~00000000", 6, 999, "ann", 3, "7", true}));
  using namespace std::string_literals;
  EXPECT_EQ(encode(frame_with(run)),
            "\x01\x20\x01"s                 // messages' count
            "c\x0An~00000000\x00\x05\x02"s  // tag to strokes' count
            "\x10\x03"s
            "ann\x00\xD0\x0F\x02{}"s  // no user; 1000 is 0xD0 0x0F as a delta
            "\x09\x00\x01\x04"s
            "7"s);  // duplicate, same author, -1, +2
  EXPECT_EQ(encode(Hello{"ws1", "5k2m9x1q", 0x0807060504030201, "", true}),
            "\x07\x03ws1\x08"s
            "5k2m9x1q\x01\x02\x03\x04\x05\x06\x07\x08\x00\x01\x00\x80\x1F"s +
                std::string(38, '\0'));
}

/// The strokes 5 to 300 of an origin were removed; one of them removed 1 and 2 of another one. After them a removal.
StrokeRun run_with_gap() {
  Stroke gap;
  gap.channel = "c";
  gap.origin = "n~00000000";
  gap.seq = 300;
  gap.ts = 1000;
  gap.removes = std::make_shared<const RangeSet>(RangeSet::Entries{{"m~00000000", {{1, 2}}}});
  gap.gap = std::make_shared<const Gap>(Gap{5, 0x0807060504030201, RangeSet({{"ann", {{3, 3}}}})});
  Stroke removal{"c", "n~00000000", 301, 1001, "ann", 4, "", false};
  removal.removes = gap.removes;
  StrokeRun run;
  run.strokes = {std::make_shared<const Stroke>(gap), std::make_shared<const Stroke>(removal)};
  return run;
}

TEST(MeshCodec, GapsAndRemovalsAreTheGrammars) {
  using namespace std::string_literals;
  const std::string named =
      "\x0E\x0A"s
      "m~00000000\x01\x01\x01"s;
  EXPECT_EQ(encode(frame_with(run_with_gap())),
            "\x01\x20\x01"s
            "c\x0An~00000000\x00\x05\x02"s
            "\x06\xA8\x02\xD0\x0F\x01\x02\x03\x04\x05\x06\x07\x08\x07\x03"s  // 296 strokes
            "ann\x01\x03\x00"s +
                named +
                "\x02\x03"s
                "ann\x00\xD2\x0F\x08"s +  // deltas to the stroke before, of which there is none
                named);
}

TEST(MeshCodec, AStrokeInARunCostsFewBytesBesidesItsData) {
  StrokeRun run;
  const std::string data(200, '1');
  for (Seq seq = 1; seq <= 100; ++seq) {
    run.strokes.push_back(std::make_shared<Stroke>(Stroke{
        "drawing_abc123", "ws1~5k2m9x1q", seq, 1'763'890'000'000'000 + seq * 1000, "ann", 17 + seq, data, false}));
  }
  EXPECT_LE(encode(frame_with(run)).size(), 100 * (200 + 6) + 100);
}

TEST(MeshCodec, ASenderOfAnotherVersionCanBeNamed) {
  std::string bytes = encode(Hello{"ws1", "5k2m9x1q"});
  bytes.front() = static_cast<char>(kMeshVersion + 1);
  EXPECT_FALSE(decode_hello(bytes));
  EXPECT_EQ(version_of(bytes), kMeshVersion + 1);
  EXPECT_EQ(sender_of(bytes), "ws1");
  EXPECT_FALSE(sender_of(std::string_view(bytes).substr(0, 4))) << "cut short";
  using namespace std::string_literals;
  for (const std::string& other : {""s, "\3"s, "\3\0"s, "\3\3w.1"s, "\3\377ws1"s})
    EXPECT_FALSE(sender_of(other));
}

TEST(MeshCodec, AHelloWithoutARequiredCapabilityIsOutdated) {
  Hello hello{"ws1", "5k2m9x1q"};
  EXPECT_FALSE(is_outdated(encode(hello)));
  const std::string without_profile = encode(hello).substr(0, 25);
  EXPECT_TRUE(is_outdated(without_profile));
  EXPECT_FALSE(decode_hello(without_profile));
  EXPECT_FALSE(is_outdated(without_profile.substr(0, 24))) << "cut short";
  for (const std::uint64_t capabilities : {0U, 255U, 1023U, 4095U - 512U}) {
    hello.profile.capabilities = capabilities;
    EXPECT_TRUE(is_outdated(encode(hello))) << capabilities;
  }
  hello.profile.capabilities = 2047;
  EXPECT_FALSE(is_outdated(encode(hello))) << "release 1.0.0";
}

TEST(MeshCodec, FieldsOfLaterReleasesAtTheEndOfAHelloAreIgnored) {
  Hello hello{"ws1", "5k2m9x1q", 7};
  hello.profile = Profile{UINT64_MAX, {5, 6, true}, true, false, true};
  EXPECT_TRUE(test::same(decode_hello(encode(hello) + "more").value_or(Hello{}), hello));
}

TEST(MeshCodec, AWholeInterestSetFitsAFrame) {
  InterestFull full{7, std::vector<std::uint64_t>(kInterestChannelsMax, 0x1122334455667788)};
  const std::string bytes = encode(frame_with(full));
  EXPECT_LE(bytes.size(), kLinkFrameBytesMax);
  ASSERT_TRUE(decode_frame(bytes));
  full.channels.push_back(1);
  EXPECT_FALSE(decode_frame(encode(frame_with(full))));
}

TEST(MeshCodec, AFrameOfTheLargestStrokesFits) {
  StrokeRun run;
  for (Seq seq = 1; seq <= 60; ++seq) {
    run.strokes.push_back(std::make_shared<Stroke>(
        Stroke{"c", "n~00000000", seq, seq, "ann", seq, std::string(kDataBytesMax, '1'), false}));
  }
  const std::string bytes = encode(frame_with(run));
  ASSERT_LE(bytes.size(), kLinkFrameBytesMax);
  const auto back = decode_frame(bytes);
  ASSERT_TRUE(back && test::same(*back, frame_with(run)));
}

/// Whether a frame with this one message is decoded.
bool accepted(LinkMessage message) {
  return decode_frame(encode(frame_with(std::move(message)))).has_value();
}

StrokeRun run_of(Stroke stroke) {
  StrokeRun run;
  run.strokes.push_back(std::make_shared<Stroke>(std::move(stroke)));
  return run;
}

const Stroke kStroke{"c", "n~00000000", 1, 5, "ann", 1, "1", false};

TEST(MeshCodec, NumbersPastTheirRangeAreRefused) {
  constexpr std::uint64_t past = kNumberMax + 1;
  ASSERT_TRUE(accepted(run_of(kStroke)));
  for (const std::uint64_t bad : {past, std::numeric_limits<std::uint64_t>::max()}) {
    Stroke stroke = kStroke;
    stroke.ts = bad;
    EXPECT_FALSE(accepted(run_of(stroke)));
    stroke = kStroke;
    stroke.op = bad;
    EXPECT_FALSE(accepted(run_of(stroke)));
    stroke = kStroke;
    stroke.seq = bad;
    EXPECT_FALSE(accepted(run_of(stroke)));
    EXPECT_FALSE(accepted(Pull{1, "c", Cursor(Cursor::Map{{"n~00000000", bad}}), false}));
    EXPECT_FALSE(accepted(Fetch{"c", "n~00000000", 1, bad}));
    EXPECT_FALSE(accepted(Heads{{Confirm{"c", Cursor(Cursor::Map{{"n~00000000", bad}})}}}));
    EXPECT_FALSE(accepted(OpQuery{1, "c", "ann", bad}));
    EXPECT_FALSE(accepted(OpAnswer{1, true, "n~00000000", 1, bad, 0}));
  }
  Stroke stroke = kStroke;
  stroke.op = 0;
  EXPECT_FALSE(accepted(run_of(stroke)));
  EXPECT_FALSE(accepted(Fetch{"c", "n~00000000", 5, 4}));
  EXPECT_FALSE(accepted(Fetch{"c", "n~00000000", 0, 4}));
  EXPECT_FALSE(accepted(OpQuery{1, "c", "ann", 0}));
}

TEST(MeshCodec, VersionsCountAsFarAsOneCanFollow) {
  constexpr std::uint64_t last = std::numeric_limits<std::uint64_t>::max() - 1;
  EXPECT_TRUE(accepted(PresenceFull{"c", last, {}}));
  EXPECT_FALSE(accepted(PresenceFull{"c", last + 1, {}}));
  EXPECT_FALSE(accepted(PresenceDelta{"c", last + 1, {}, {}}));
  EXPECT_FALSE(accepted(InterestFull{last + 1, {}}));
  EXPECT_FALSE(decode_gossip(encode(GossipMessage{"n", "00000000", InterestDelta{last + 1, {}, {}}})));
}

TEST(MeshCodec, ARunThatCountsPastTheLastNumberIsRefused) {
  Stroke stroke = kStroke;
  stroke.seq = kNumberMax;
  ASSERT_TRUE(accepted(run_of(stroke)));
  StrokeRun run = run_of(stroke);
  stroke.seq = kNumberMax + 1;
  run.strokes.push_back(std::make_shared<Stroke>(stroke));
  EXPECT_FALSE(accepted(run));
}

TEST(MeshCodec, NamesThatAreNoneAreRefused) {
  EXPECT_FALSE(accepted(Heads{{HeadsWanted{""}}}));
  EXPECT_FALSE(accepted(Heads{{HeadsWanted{"a b"}}}));
  EXPECT_FALSE(accepted(Heads{{HeadsWanted{"a\"b"}}}));
  EXPECT_FALSE(accepted(Heads{{HeadsWanted{std::string(129, 'a')}}}));
  EXPECT_TRUE(accepted(Heads{{HeadsWanted{std::string(128, 'a')}}}));
  EXPECT_FALSE(accepted(Fetch{"c", "n", 1, 1}));
  EXPECT_FALSE(accepted(Fetch{"c", "n~0000000", 1, 1}));
  EXPECT_FALSE(accepted(Fetch{"c", "n~0000000!", 1, 1}));
  EXPECT_FALSE(accepted(OpQuery{1, "c", "", 1}));
  EXPECT_FALSE(accepted(OpQuery{1, "c", std::string(65, 'a'), 1}));
  const auto accepted_hello = [](Hello hello) { return decode_hello(encode(hello)).has_value(); };
  EXPECT_TRUE(accepted_hello({"ab", "5k2m9x1q"}));
  EXPECT_FALSE(accepted_hello({"", "5k2m9x1q"}));
  EXPECT_FALSE(accepted_hello({"a.b", "5k2m9x1q"}));
  EXPECT_FALSE(accepted_hello({"ab", ""}));
  EXPECT_FALSE(accepted_hello({"ab", "5k2m9x1"}));
  EXPECT_FALSE(accepted_hello({"ab", "5K2m9x1q"}));
  EXPECT_FALSE(accepted_hello({"ab", "5k2m9x1q", 1, "5k2m9x1"}));
}

TEST(MeshCodec, DataPastItsBoundsIsRefused) {
  Stroke stroke = kStroke;
  stroke.data = "";
  EXPECT_FALSE(accepted(run_of(stroke)));
  stroke.data.assign(kDataBytesMax + 1, '1');
  EXPECT_FALSE(accepted(run_of(stroke)));
  stroke.data.pop_back();
  EXPECT_TRUE(accepted(run_of(stroke)));
  EXPECT_FALSE(accepted(SignalMessage{"c", {"ann", "", ""}}));
  EXPECT_FALSE(accepted(SignalMessage{"c", {"ann", "", std::string(kDataBytesMax + 1, '1')}}));
}

Stroke gap_of(Seq first, Seq last) {
  Stroke gap = *run_with_gap().strokes.front();
  gap.seq = last;
  gap.gap = std::make_shared<const Gap>(Gap{first, 1, gap.gap->ops});
  return gap;
}

RangeSet numbers_of(const std::string& name) {
  return RangeSet({{name, {{1, 2}}}});
}

TEST(MeshCodec, GapsOutsideTheirBoundsAreRefused) {
  EXPECT_TRUE(accepted(run_of(gap_of(1, kNumberMax))));
  EXPECT_TRUE(accepted(run_of(gap_of(kNumberMax, kNumberMax))));
  EXPECT_FALSE(accepted(run_of(gap_of(1, kNumberMax + 1))));
  EXPECT_FALSE(accepted(run_of(gap_of(0, 5))));
  EXPECT_FALSE(accepted(run_of(gap_of(5, 4)))) << "a gap of no strokes";
  Stroke gap = gap_of(1, 5);
  gap.ts = kNumberMax + 1;
  EXPECT_FALSE(accepted(run_of(gap)));
  StrokeRun past = run_of(gap_of(1, kNumberMax));
  Stroke next = kStroke;
  next.seq = kNumberMax + 1;
  past.strokes.push_back(std::make_shared<Stroke>(next));
  EXPECT_FALSE(accepted(past));
}

TEST(MeshCodec, RangesOfInvalidNamesAreRefused) {
  const auto removes = [](const std::string& name) {
    Stroke stroke = kStroke;
    stroke.removes = std::make_shared<const RangeSet>(numbers_of(name));
    return run_of(stroke);
  };
  EXPECT_TRUE(accepted(removes("n~00000000")));
  EXPECT_FALSE(accepted(removes("ann"))) << "not an origin";
  EXPECT_FALSE(accepted(removes("n ~00000000")));
  const auto ops = [](const std::string& name) {
    Stroke gap = gap_of(1, 5);
    gap.gap = std::make_shared<const Gap>(Gap{1, 1, numbers_of(name)});
    return run_of(gap);
  };
  EXPECT_TRUE(accepted(ops("ann")));
  EXPECT_FALSE(accepted(ops("a b")));
  Stroke of_nothing = kStroke;
  of_nothing.removes = std::make_shared<const RangeSet>();
  EXPECT_FALSE(accepted(run_of(of_nothing)));
}

TEST(MeshCodec, OnlyARemovalMayBeWithoutData) {
  Stroke stroke = kStroke;
  stroke.data.clear();
  EXPECT_FALSE(accepted(run_of(stroke)));
  stroke.removes = std::make_shared<const RangeSet>(numbers_of("n~00000000"));
  EXPECT_TRUE(accepted(run_of(stroke)));
}

TEST(MeshCodec, AGapWithDataOrADuplicateMarkIsRefused) {
  const std::string bytes = encode(frame_with(run_with_gap()));
  const std::size_t entry = bytes.find("n~00000000") + 13;
  ASSERT_EQ(bytes[entry], '\x06');
  for (const char first : {'\x05', '\x07', '\x0C', '\x0E', '\x16'}) {
    std::string changed = bytes;
    changed[entry] = first;
    EXPECT_FALSE(decode_frame(changed)) << int{first};
  }
}

TEST(MeshCodec, DigestsOutsideTheTreeAreRefused) {
  EXPECT_TRUE(accepted(Digest{1, {{16, ~std::uint64_t{0}, 1}}}));
  EXPECT_TRUE(accepted(Digest{1, {{1, std::uint64_t{0xF} << 60U, 1}}}));
  EXPECT_FALSE(accepted(Digest{1, {{17, 0, 1}}}));
  EXPECT_FALSE(accepted(Digest{1, {{255, 0, 1}}}));
  EXPECT_FALSE(accepted(Digest{1, {{0, 1, 1}}}));
  EXPECT_FALSE(accepted(Digest{1, {{1, std::uint64_t{0xFF} << 56U, 1}}}));
}

TEST(MeshCodecDeathTest, ARunWithAGapIsNeverWritten) {
  StrokeRun run = run_of(kStroke);
  Stroke next = kStroke;
  next.seq = 3;
  run.strokes.push_back(std::make_shared<Stroke>(next));
  EXPECT_DEATH(encode(frame_with(run)), "seq 3 of .* instead of seq 2");
  next.seq = 2;
  next.channel = "d";
  run.strokes.back() = std::make_shared<Stroke>(next);
  EXPECT_DEATH(encode(frame_with(run)), "seq 2 of .* instead of seq 2");
  EXPECT_DEATH(encode(frame_with(StrokeRun{})), "a run of no strokes");
}

}  // namespace
}  // namespace inkmesh::wire::mesh_codec_test
