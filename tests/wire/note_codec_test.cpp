#include "wire/note_codec.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "mesh_samples.h"
#include "wire/mesh_codec.h"

namespace inkmesh::wire::note_codec_test {
namespace {

SignalMessage signal(const std::string& key, const std::string& text) {
  return {kDeletionsChannel, {"node", key, '"' + text + '"'}};
}

TEST(NoteCodec, EachKindHasTheBytesOfRelease020) {
  struct Sample {
    Note note;
    SignalMessage signal;
  };
  const std::vector<Sample> samples{
      {{Unfit{}}, signal("unfit", "")},
      {{LacksStroke{"d", "ws1~5k2m9x1q", 7}}, signal("lacks", "d ws1~5k2m9x1q 7")},
      {{HashWanted{"d", "ws1~5k2m9x1q", 7}}, signal("hash-wanted", "d ws1~5k2m9x1q 7")},
      {{HashFound{"d", "ws1~5k2m9x1q", 7, UINT64_MAX}}, signal("hash", "d ws1~5k2m9x1q 7 18446744073709551615")},
      {{Expunged{"d"}}, signal("expunged", "d")},
      {{ListProgress{99, ListProgress::Stage::taken, true}}, signal("list", "99 2 1")},
      {{Uncounted{}}, signal("uncounted", "")},
      {{DroppingCopies{{"a", "b"}}}, signal("giving", "a b ")},
      {{MayDropCopies{4, 99}}, signal("may-give", "4 99")},
      {{DropCopies{4, 99}}, signal("give", "4 99")}};
  ASSERT_EQ(samples.size(), std::variant_size_v<Note::Body>);
  for (const Sample& sample : samples) {
    const std::string bytes = encode(Frame{{sample.signal}});
    EXPECT_EQ(encode(Frame{{sample.note}}), bytes) << sample.signal.signal.key;
    EXPECT_TRUE(test::same(decode_frame(bytes).value_or(Frame{}), Frame{{sample.note}})) << sample.signal.signal.key;
  }
}

TEST(NoteCodec, AnUnknownOrMalformedNoteIsNoneAndLeavesItsFrameValid) {
  for (const SignalMessage& wrong :
       {signal("future", "1"), signal("lacks", "d ws1~5k2m9x1q"), signal("lacks", "d no-origin 7"),
        signal("lacks", "d ws1~5k2m9x1q -7"), signal("give", "4 18446744073709551616"), signal("give", "4 9x"),
        signal("list", "99 3 0"), signal("list", "99 1 2"), signal("expunged", ""), signal("giving", "a  b "),
        SignalMessage{kDeletionsChannel, {"node", "unfit", "1"}}, SignalMessage{"d", {"node", "unfit", "\"\""}}}) {
    EXPECT_FALSE(note_of(wrong)) << wrong.signal.key << ' ' << wrong.signal.data;
    EXPECT_TRUE(decode_frame(encode(Frame{{wrong}})));
  }
}

TEST(Profile, FieldsOfLaterReleasesAreIgnored) {
  Hello hello{"ws1", "5k2m9x1q", 7};
  hello.profile = Profile{UINT64_MAX, {5, 6, true}, true, false, true};
  EXPECT_TRUE(test::same(decode_hello(encode(hello) + "more").value_or(Hello{}), hello));
}

}  // namespace
}  // namespace inkmesh::wire::note_codec_test
