#include "wire/legacy_messages.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "mesh_samples.h"
#include "wire/mesh_codec.h"

namespace inkmesh::wire::legacy_messages_test {
namespace {

SignalMessage signal(const std::string& key, const std::string& text) {
  return {kDeletionsChannel, {"node", key, '"' + text + '"'}};
}

void expect_form(const LinkMessage& message, const std::string& bytes) {
  EXPECT_EQ(encode_legacy(Frame{{message}}), bytes) << message.index();
  EXPECT_TRUE(test::same(decode_frame(bytes).value_or(Frame{}), Frame{{message}})) << message.index();
}

TEST(LegacyMessages, TenShortOnesAreSignals) {
  struct Sample {
    LinkMessage note;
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
  for (const Sample& sample : samples)
    expect_form(sample.note, encode(Frame{{sample.signal}}));
}

TEST(LegacyMessages, RemovedStrokesAreAFileThatNoDrawingHas) {
  const Channel file = file_channel("d", std::string(62, '0') + "77");
  const Cursor cursor(Cursor::Map{{"ws1~5k2m9x1q", 3}});
  const auto run_of = [](const Channel& channel) {
    return StrokeRun{{std::make_shared<const Stroke>(Stroke{channel, "ws1~5k2m9x1q", 4, 9, "ann", 1, "{}"})}};
  };
  expect_form(HistoryPull{77, "d", cursor}, encode(Frame{{Pull{77, file, cursor}}}));
  expect_form(HistoryRun{77, run_of("d")}, encode(Frame{{run_of(file)}}));
  expect_form(HistoryDone{77, "d", true, false}, encode(Frame{{PullDone{77, file, {}, true, false, false}}}));
  expect_form(HistoryDone{77, "d", false, true}, encode(Frame{{PullDone{77, file, {}, false, false, true}}}));
  EXPECT_EQ(legacy::history_request_of(file_channel("d", std::string(44, '0') + "18446744073709551615")), UINT64_MAX);
  for (const std::string& name : {std::string(64, '7'), std::string(60, '0') + "abcd"})
    expect_form(run_of(file_channel("d", name)), encode(Frame{{run_of(file_channel("d", name))}}));
}

TEST(LegacyMessages, AStatusHasItsOwnTags) {
  const std::string request = '\x07' + std::string(7, '\0');
  expect_form(SurveyQuestion{7, StatusWanted{"x"}}, "\x01\x60" + request + "\x01x");
  expect_form(SurveyAnswer{7, SurveyAnswer::Quality::whole, 0, StatusReport{"{}"}}, "\x01\x61" + request + "\x02{}");
}

TEST(LegacyMessages, AnUnknownOrMalformedNoteIsNoneAndLeavesItsFrameValid) {
  for (const SignalMessage& wrong :
       {signal("future", "1"), signal("lacks", "d ws1~5k2m9x1q"), signal("lacks", "d no-origin 7"),
        signal("lacks", "d ws1~5k2m9x1q -7"), signal("give", "4 18446744073709551616"), signal("give", "4 9x"),
        signal("list", "99 3 0"), signal("list", "99 1 2"), signal("expunged", ""), signal("giving", "a  b "),
        SignalMessage{kDeletionsChannel, {"node", "unfit", "1"}}, SignalMessage{"d", {"node", "unfit", "\"\""}}}) {
    SCOPED_TRACE(wrong.signal.key + ' ' + wrong.signal.data);
    expect_form(wrong, encode(Frame{{wrong}}));
  }
}

TEST(Profile, FieldsOfLaterReleasesAreIgnored) {
  Hello hello{"ws1", "5k2m9x1q", 7};
  hello.profile = Profile{UINT64_MAX, {5, 6, true}, true, false, true};
  EXPECT_TRUE(test::same(decode_hello(encode(hello) + "more").value_or(Hello{}), hello));
}

}  // namespace
}  // namespace inkmesh::wire::legacy_messages_test
