#include "services/yjs/messages.h"

#include <gtest/gtest.h>

#include <string>
#include <variant>

#include "samples.h"

namespace inkmesh::yjs::messages_test {
namespace {

using test::from_hex;
using test::to_hex;

/// The message of this type. `bytes` must outlive it.
template <typename Message>
Message parsed(const std::string& bytes) {
  const auto message = parse_message(bytes);
  if (const auto* refusal = std::get_if<Refusal>(&message)) {
    ADD_FAILURE() << to_hex(bytes) << ": " << refusal->reason;
    return {};
  }
  const auto* found = std::get_if<Message>(&std::get<ClientMessage>(message));
  if (found == nullptr) ADD_FAILURE() << to_hex(bytes) << " is another message";
  return found == nullptr ? Message() : *found;
}

TEST(Messages, AreRead) {
  const std::string vector = from_hex("0000 020101");
  EXPECT_EQ(parsed<SyncStep1>(vector).vector, "\x01\x01");
  const std::string answer = from_hex("0001 020000");
  EXPECT_EQ(parsed<SyncStep2>(answer).update, std::string(2, '\0'));
  const std::string edit = from_hex("0002 020000");
  EXPECT_EQ(parsed<Edit>(edit).update, std::string(2, '\0'));
  const std::string awareness = from_hex("01 0100");
  EXPECT_EQ(parsed<AwarenessSent>(awareness).entries, std::string(1, '\0'));
  parsed<AwarenessWanted>(from_hex("03"));
  const std::string stateless = "\x05\x02hi";
  EXPECT_EQ(parsed<Stateless>(stateless).text, "hi");
  parsed<DocumentClosed>(from_hex("07"));
  parsed<Ping>(from_hex("09"));
  parsed<Pong>(from_hex("0a"));
  EXPECT_EQ(parsed<UnknownMessage>(from_hex("0b01")).type, 11U);
}

TEST(Messages, AVersionBehindTheTokenIsIgnored) {
  const std::string old_client = from_hex("0200 03") + "abc";
  EXPECT_EQ(parsed<TokenSent>(old_client).token, "abc");
  const std::string client = old_client + "\x05" + "4.8.0";
  EXPECT_EQ(parsed<TokenSent>(client).token, "abc");
}

TEST(Messages, AreTakenOneAfterTheOther) {
  const std::string frame = from_hex("0000 0100  01 0100  0b 03");
  std::string_view rest = frame;
  EXPECT_TRUE(std::holds_alternative<SyncStep1>(std::get<ClientMessage>(take_message(rest))));
  EXPECT_TRUE(std::holds_alternative<AwarenessSent>(std::get<ClientMessage>(take_message(rest))));
  EXPECT_TRUE(std::holds_alternative<UnknownMessage>(std::get<ClientMessage>(take_message(rest))));
  EXPECT_TRUE(rest.empty()) << "the end of an unknown message is unknown";
}

TEST(Messages, WhatIsWrongIsRefused) {
  for (const char* refused : {"", "00", "0000", "000005", "00030100", "0201", "0200", "0102", "0501ff", "80"})
    EXPECT_TRUE(std::holds_alternative<Refusal>(parse_message(from_hex(refused)))) << refused;
}

TEST(Messages, AreWritten) {
  EXPECT_EQ(to_hex(encode(SyncStep1{"\x01"})), "00000101");
  EXPECT_EQ(to_hex(encode(SyncStep2{"\x01"})), "00010101");
  EXPECT_EQ(to_hex(encode(Edit{"\x01"})), "00020101");
  EXPECT_EQ(to_hex(encode(AwarenessSent{std::string_view("\0", 1)})), "010100");
  EXPECT_EQ(to_hex(encode(AwarenessWanted{})), "03");
  EXPECT_EQ(encode(TokenSent{"abc"}), from_hex("0200 03") + "abc");
  EXPECT_EQ(to_hex(encode(TokenWanted{})), "0200");
  EXPECT_EQ(encode(Denied{"no"}), from_hex("0201 02") + "no");
  EXPECT_EQ(encode(Authenticated{true}), from_hex("0202 08") + "readonly");
  EXPECT_EQ(encode(Authenticated{false}), from_hex("0202 0a") + "read-write");
  EXPECT_EQ(to_hex(encode(SyncStatus{true})), "0801");
  EXPECT_EQ(to_hex(encode(SyncStatus{false})), "0800");
  EXPECT_EQ(encode(Stateless{"hi"}), "\x05\x02hi");
  EXPECT_EQ(encode(DocumentClosed{"gone"}), "\x07\x04gone");
  EXPECT_EQ(to_hex(encode(Ping{})), "09");
  EXPECT_EQ(to_hex(encode(Pong{})), "0a");
}

TEST(Messages, OfHocuspocusBeginWithTheDocument) {
  const std::string name("plan\0x1y2", 9);
  const std::string frame = with_name(name, encode(AwarenessWanted{}));
  EXPECT_EQ(frame, "\x09" + name + "\x03");
  const auto named = parse_named(frame);
  ASSERT_TRUE(std::holds_alternative<NamedMessage>(named));
  EXPECT_EQ(std::get<NamedMessage>(named).name, name);
  EXPECT_EQ(std::get<NamedMessage>(named).message, "\x03");
  EXPECT_EQ(document_of(name), "plan");
  EXPECT_EQ(document_of("plan"), "plan");

  const std::string pong = "\x0a";
  EXPECT_EQ(std::get<NamedMessage>(parse_named(pong)).message, pong);
  for (const char* refused : {"", "00", "0003", "0561", "01ff03", "020061 03"})
    EXPECT_TRUE(std::holds_alternative<Refusal>(parse_named(from_hex(refused)))) << refused;
}

}  // namespace
}  // namespace inkmesh::yjs::messages_test
