#include "base/json_writer.h"

#include <gtest/gtest.h>

#include <cstdint>

namespace inkmesh::json_writer_test {
namespace {

TEST(JsonWriter, SetsCommasBetweenValues) {
  JsonWriter json;
  json.begin_object().member("a", 1).key("b").begin_array();
  json.value("x").value(true).begin_object().end_object().value(std::uint64_t{18446744073709551615U}).end_array();
  json.key("c").begin_array().end_array().key("d").raw("[1.50]").member("e", -7).end_object();
  EXPECT_EQ(json.take(), R"({"a":1,"b":["x",true,{},18446744073709551615],"c":[],"d":[1.50],"e":-7})");
}

TEST(JsonWriter, TextThatEndsLikeAnOpenObjectIsAValue) {
  JsonWriter json;
  json.begin_array().value("{").value("[").value(":").end_array();
  EXPECT_EQ(json.take(), R"(["{","[",":"])");
}

TEST(JsonWriter, EscapesStrings) {
  EXPECT_EQ(json_string("a\"b\\c\nd\x01\x7f/ü"), "\"a\\\"b\\\\c\\u000ad\\u0001\\u007f/ü\"");
  EXPECT_EQ(json_string(std::string("\0", 1)), "\"\\u0000\"");
  EXPECT_EQ(json_string("\xff\xc3|\xed\xa0\x80"), "\"??|???\"") << "not UTF-8";
}

}  // namespace
}  // namespace inkmesh::json_writer_test
