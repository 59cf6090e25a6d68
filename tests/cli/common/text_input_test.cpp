#include "cli/common/text_input.h"

#include <gtest/gtest.h>

#include <string>

#include "base/unicode_text.h"
#include "cli/common/usage_error.h"

namespace inkmesh::cli::text_input_test {
namespace {

using namespace std::string_literals;

const std::string kText = "{\"a\":\"\xC3\xA4 \xE4\xBC\x9A \xF0\x9F\x96\x8A\"}\r\n";  // ä 会 and a pen

/// UTF-16 of kText, low bytes first.
const std::string kLittle = "{\0\"\0a\0\"\0:\0\"\0\xE4\0 \0\x1A\x4F \0\x3D\xD8\x8A\xDD\"\0}\0\r\0\n\0"s;

std::string swapped(std::string text) {
  for (std::size_t i = 0; i + 1 < text.size(); i += 2)
    std::swap(text[i], text[i + 1]);
  return text;
}

/// The text when the bytes arrive one by one.
std::string decoded(const std::string& bytes) {
  TextDecoder decoder;
  std::string text;
  for (const char byte : bytes)
    text += decoder.take(std::string_view(&byte, 1), false);
  text += decoder.take({}, true);
  EXPECT_EQ(text, text_of_file(bytes, "a.jsonl"));
  return text;
}

std::string refusal_of(const std::string& bytes) {
  try {
    decoded(bytes);
  } catch (const UsageError& error) {
    return error.what();
  }
  return "accepted";
}

TEST(TextDecoder, ReadsUtf8AndUtf16WithAndWithoutAByteOrderMark) {
  EXPECT_EQ(decoded(kText), kText);
  EXPECT_EQ(decoded("\xEF\xBB\xBF" + kText), kText);
  EXPECT_EQ(decoded(kLittle), kText);
  EXPECT_EQ(decoded("\xFF\xFE" + kLittle), kText);
  EXPECT_EQ(decoded(swapped(kLittle)), kText);
  EXPECT_EQ(decoded("\xFE\xFF" + swapped(kLittle)), kText);
}

TEST(TextDecoder, ReadsShortFiles) {
  EXPECT_EQ(decoded(""), "");
  EXPECT_EQ(decoded("7"), "7");
  EXPECT_EQ(decoded("\xEF\xBB\xBF"), "");
  EXPECT_EQ(decoded("\xFF\xFE"), "");
}

TEST(TextDecoder, HalfOfACharacterBecomesAMark) {
  EXPECT_EQ(decoded("\xFF\xFE{\0}"s), "{\xEF\xBF\xBD");
  EXPECT_EQ(decoded("\xFF\xFE\x3D\xD8!\0\x3D\xD8"s), "\xEF\xBF\xBD!\xEF\xBF\xBD");
}

TEST(TextDecoder, OtherEncodingsAreRefusedWithTheirLine) {
  const std::string cause = ": not text in UTF-8 or UTF-16. Save the file as UTF-8, or unpack it if it is compressed";
  EXPECT_EQ(refusal_of("1\n2\n\"\xE4\"\n"), "a.jsonl:3" + cause);
  for (const std::string& bytes :
       {"\xFF\xFE\0\0{\0\0\0"s, "\0\0\xFE\xFF\0\0\0{"s, "{\0\0\0"s, "\x1F\x8B\x08\0more"s, "PK\x03\x04\x14\0"s})
    EXPECT_EQ(refusal_of(bytes), "a.jsonl:1" + cause);
}

}  // namespace
}  // namespace inkmesh::cli::text_input_test
