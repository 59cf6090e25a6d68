// permessage-deflate (RFC 7692) and gzip in memory.
#include "server/deflate.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <random>
#include <string>
#include <string_view>
#include <vector>

#include "base/websocket_frame.h"

namespace inkmesh::server::deflate_test {
namespace {

using Result = Inflater::Result;

constexpr std::size_t kMax = 100'000;
constexpr const char* kAnswer = "permessage-deflate; server_no_context_takeover; client_no_context_takeover";
constexpr const char* kChrome = "Mozilla/5.0 (X11; Linux x86_64) AppleWebKit/537.36 Chrome/143.0.0.0 Safari/537.36";

std::string accept(std::string_view offers) {
  return accept_deflate(offers, kChrome);
}

template <std::size_t size>
std::string bytes(const char (&text)[size]) {
  return {text, size - 1};
}

std::string strokes(std::size_t count) {
  std::string text = "[";
  for (std::size_t i = 0; i < count; ++i)
    text +=
        R"({"client":"ann","op":)" + std::to_string(i) + R"(,"data":{"points":[[)" + std::to_string(i * 7) + ",1]]}},";
  return text + "0]";
}

std::string noise(std::size_t size) {
  std::mt19937 random(1);
  std::string text(size, '\0');
  for (char& c : text)
    c = static_cast<char>(random());
  return text;
}

std::string frame(std::string_view payload) {
  std::string out;
  websocket::append_server_frame(websocket::Opcode::text, payload, out);
  return out;
}

struct Received {
  bool compressed;
  std::string text;
  bool operator==(const Received& other) const {
    return compressed == other.compressed && text == other.text;
  }
};

/// The messages that a client reads from these frames.
std::vector<Received> read(std::string frames) {
  std::vector<Received> messages;
  Inflater inflater;
  for (std::size_t at = 0; at < frames.size();) {
    const bool compressed = (frames[at] & 0x40) != 0;
    frames[at] = static_cast<char>(frames[at] & ~0x40);
    websocket::Frame frame;
    std::size_t used = 0;
    if (websocket::parse_frame(&frames[at], frames.size() - at, kMax, frame, used) != websocket::Parsed::frame) break;
    at += used;
    if (!compressed) {
      messages.push_back({false, std::string(frame.payload)});
    } else if (inflater.inflate(frame.payload, kMax) == Result::message) {
      messages.push_back({true, std::string(inflater.message())});
    }
  }
  return messages;
}

/// The payload of a compressed message, from a sender that flushes after each `step` bytes.
std::string packed(std::string text, int level, int memory_level, int flush, std::size_t step) {
  z_stream stream{};
  EXPECT_EQ(deflateInit2(&stream, level, Z_DEFLATED, -15, memory_level, Z_DEFAULT_STRATEGY), Z_OK);
  std::string payload(2 * text.size() + 16 * (text.size() / step) + 100, '\0');
  stream.next_in = reinterpret_cast<Bytef*>(text.data());
  stream.next_out = reinterpret_cast<Bytef*>(payload.data());
  stream.avail_out = static_cast<uInt>(payload.size());
  for (std::size_t left = text.size(); left > 0;) {
    stream.avail_in = static_cast<uInt>(std::min(step, left));
    left -= stream.avail_in;
    deflate(&stream, left > 0 || flush == Z_FINISH ? flush : Z_SYNC_FLUSH);
  }
  payload.resize(stream.total_out - (flush == Z_FINISH ? 0 : 4));  // senders leave out the end of a flush
  deflateEnd(&stream);
  return payload;
}

TEST(AcceptDeflate, AnOfferIsAnsweredWithoutContexts) {
  EXPECT_EQ(accept("permessage-deflate"), kAnswer);
  EXPECT_EQ(accept("permessage-deflate; client_max_window_bits"), kAnswer) << "Chromium and ws";
  EXPECT_EQ(accept("permessage-deflate;client_max_window_bits=12 ; server_no_context_takeover"), kAnswer);
  EXPECT_EQ(accept("permessage-deflate; client_max_window_bits=\"9\""), kAnswer);
  EXPECT_EQ(accept("x-other; a=\"b, c\", permessage-deflate"), kAnswer);
}

TEST(AcceptDeflate, AShorterWindowIsNotAcceptedButTheNextOfferMaySuit) {
  EXPECT_EQ(accept("permessage-deflate; server_max_window_bits=12; client_max_window_bits=12"), "");
  EXPECT_EQ(accept("permessage-deflate; server_max_window_bits=10, permessage-deflate"), kAnswer);
  EXPECT_EQ(accept("permessage-deflate; server_max_window_bits=15"),
            std::string(kAnswer) + "; server_max_window_bits=15");
}

TEST(AcceptDeflate, WhatIsNotValidIsNoOffer) {
  for (const char* offers :
       {"", ",", ";", "permessage-deflat", "x-other; a=\"permessage-deflate",
        "permessage-deflate; server_max_window_bits", "permessage-deflate; server_max_window_bits=16",
        "permessage-deflate; server_max_window_bits=015", "permessage-deflate; client_max_window_bits=7",
        "permessage-deflate; client_no_context_takeover=1", "permessage-deflate; unknown",
        "permessage-deflate; client_max_window_bits; client_max_window_bits"}) {
    EXPECT_EQ(accept(offers), "") << offers;
  }
}

TEST(AcceptDeflate, BrowsersThatCompressWronglyGetNoCompression) {
  const auto accepts = [](const char* user_agent) { return !accept_deflate("permessage-deflate", user_agent).empty(); };
  EXPECT_FALSE(
      accepts("Mozilla/5.0 (Macintosh; Intel Mac OS X 10_15_7) AppleWebKit/605.1.15 Version/15.3 Safari/605.1.15"));
  EXPECT_FALSE(
      accepts("Mozilla/5.0 (iPhone; CPU iPhone OS 15_0_2 like Mac OS X) CriOS/96.0 Mobile/15E148 Safari/604.1"));
  EXPECT_TRUE(
      accepts("Mozilla/5.0 (Macintosh; Intel Mac OS X 10_15_7) AppleWebKit/605.1.15 Version/15.4 Safari/605.1.15"));
  EXPECT_TRUE(
      accepts("Mozilla/5.0 (iPhone; CPU iPhone OS 15_8 like Mac OS X) Version/15.6.7 Mobile/15E148 Safari/604.1"));
  EXPECT_TRUE(accepts(""));
}

TEST(Inflater, ReadsTheExamplesOfTheStandard) {
  Inflater inflater;
  for (const std::string& payload : {
           bytes("\xf2\x48\xcd\xc9\xc9\x07\x00"),                          // 7.2.3.1: one block
           bytes("\x00\x05\x00\xfa\xffHello\x00"),                         // 7.2.3.3: stored
           bytes("\xf3\x48\xcd\xc9\xc9\x07\x00\x00"),                      // 7.2.3.4: a last block
           bytes("\xf2\x48\x05\x00\x00\x00\xff\xff\xca\xc9\xc9\x07\x00"),  // 7.2.3.5: two blocks
       }) {
    ASSERT_EQ(inflater.inflate(payload, kMax), Result::message);
    EXPECT_EQ(inflater.message(), "Hello");
  }
  ASSERT_EQ(inflater.inflate(bytes("\x02\x00"), kMax), Result::message) << "7.2.3.6: an empty message";
  EXPECT_EQ(inflater.message(), "");
}

TEST(Inflater, StopsAtTheLimit) {
  Deflater deflater;
  Inflater inflater;
  const auto payload_of = [&](std::size_t size) {
    const std::string compressed = deflater.frames(frame(std::string(size, 'x'))).value();
    return compressed.substr(websocket::header_bytes(static_cast<std::uint8_t>(compressed[1])));
  };
  ASSERT_EQ(inflater.inflate(payload_of(kMax), kMax), Result::message);
  EXPECT_EQ(inflater.message(), std::string(kMax, 'x'));
  EXPECT_EQ(inflater.inflate(payload_of(kMax + 1), kMax), Result::too_large);
  EXPECT_EQ(inflater.inflate(payload_of(50'000'000), kMax), Result::too_large);
  EXPECT_EQ(inflater.message(), "");
}

TEST(Inflater, DamagedMessagesAreBroken) {
  Inflater inflater;
  EXPECT_EQ(inflater.inflate(bytes("\xff\xff\xff"), kMax), Result::broken) << "a block of a reserved type";
  EXPECT_EQ(inflater.inflate(bytes("\xf2\x48\xcd"), kMax), Result::broken) << "a block without its end";
  EXPECT_EQ(inflater.inflate(bytes("\x00\x05\x00\xfa\xffHe"), kMax), Result::broken)
      << "a stored block without its end";
  EXPECT_EQ(inflater.inflate(bytes("\x82\x01"), kMax), Result::broken) << "a copy of bytes before the message";
  ASSERT_EQ(inflater.inflate(bytes("\xf2\x48\xcd\xc9\xc9\x07\x00"), kMax), Result::message) << "the next one is read";
}

TEST(Inflater, AMessageOfManyBlocksIsRefused) {
  // An empty block that is stored takes five bytes.
  const auto blocks = [](std::size_t count) {
    std::string payload;
    while (count-- > 0)
      payload += bytes("\x00\x00\x00\xff\xff");
    return payload + '\0';
  };
  Inflater inflater;
  EXPECT_EQ(inflater.inflate(blocks(900), kMax), Result::message);
  EXPECT_EQ(inflater.inflate(blocks(1'100), kMax), Result::too_many_blocks);
  EXPECT_EQ(inflater.inflate(blocks(1'100), std::size_t{32} << 20), Result::too_many_blocks) << "whatever the limit";
}

TEST(Inflater, BlocksWithCodesOfTheirOwnAreLimitedAlsoAfterMuchContent) {
  std::string letters = noise(200);
  for (char& c : letters)
    c = static_cast<char>('a' + (c & 3));
  const std::string block = packed(letters, 6, 8, Z_SYNC_FLUSH, 200) + bytes("\x00\x00\xff\xff");
  ASSERT_EQ(block[0] & 7, 4) << "a dynamic block";
  std::string payload;
  for (int i = 0; i < 3'000; ++i)
    payload += block;
  Inflater inflater;
  EXPECT_EQ(inflater.inflate(payload + '\0', 600'000), Result::message);

  // Four dynamic blocks. Each has a code for the end of the block, and no content.
  const std::string empty_blocks = bytes(
      "\x04\xc0\x81\x00\x00\x00\x00\x00\x90\xff\x6b\x10\x00\x07\x02\x00\x00\x00\x00\x40\xfe\xaf\x41\x00"
      "\x1c\x08\x00\x00\x00\x00\x00\xf9\xbf\x06\x01\x70\x20\x00\x00\x00\x00\x00\xe4\xff\x1a");
  payload = packed(std::string(kMax / 2, 'x'), 6, 8, Z_SYNC_FLUSH, kMax) + bytes("\x00\x00\xff\xff");
  for (int i = 0; i < 200; ++i)
    payload += empty_blocks;
  EXPECT_EQ(inflater.inflate(payload + '\0', kMax), Result::message);
  for (int i = 0; i < 2'000; ++i)
    payload += empty_blocks;
  EXPECT_EQ(inflater.inflate(payload + '\0', kMax), Result::too_many_blocks);
}

TEST(Inflater, ReadsMessagesOfEveryLevelAndMemoryLevel) {
  Inflater inflater;
  for (const std::string& text : {noise(400'000), strokes(7'000)}) {
    for (const int memory_level : {1, 2, 3, 9}) {
      for (const int level : {0, 1, 6}) {
        const std::string payload = packed(text, level, memory_level, Z_SYNC_FLUSH, text.size());
        ASSERT_EQ(inflater.inflate(payload, text.size()), Result::message) << level << " " << memory_level;
        EXPECT_TRUE(inflater.message() == text);
      }
    }
  }
}

TEST(Inflater, ReadsMessagesOfEveryFlushPattern) {
  Inflater inflater;
  const std::string text = strokes(600);
  for (const int flush : {Z_SYNC_FLUSH, Z_FULL_FLUSH, Z_PARTIAL_FLUSH, Z_BLOCK}) {
    for (const std::size_t step : {1U, 7U, 60U}) {
      ASSERT_EQ(inflater.inflate(packed(text, 6, 1, flush, step), kMax), Result::message) << flush << " " << step;
      EXPECT_TRUE(inflater.message() == text);
    }
  }
  for (const int level : {0, 6}) {
    ASSERT_EQ(inflater.inflate(packed(text, level, 8, Z_FINISH, text.size()), kMax), Result::message);
    EXPECT_TRUE(inflater.message() == text);
  }
}

TEST(Deflater, FragmentsAreOneCompressedMessageWhicheverOfThemAreStored) {
  const std::vector<std::string> parts = {strokes(300), "", noise(70'000), strokes(200), "end"};
  Deflater deflater;
  Inflater inflater;
  for (const std::size_t count : {4U, 5U}) {
    for (unsigned stored = 0; stored < 1U << count; ++stored) {
      std::string text;
      std::string payload;
      for (std::size_t i = 0; i < count; ++i) {
        std::string fragment = frame(parts[i]);
        const unsigned first = (i == 0 ? 0x02U : 0U) | (i + 1 == count ? 0x80U : 0U);
        fragment[0] = static_cast<char>(first);
        ASSERT_TRUE(has_fragments(frame("whole") + fragment));
        const std::string form =
            ((stored >> i & 1U) != 0 ? stored_frames(fragment) : deflater.frames(fragment)).value();
        EXPECT_EQ(static_cast<std::uint8_t>(form[0]), i == 0 ? first | 0x40U : first);
        payload += form.substr(websocket::header_bytes(static_cast<std::uint8_t>(form[1])));
        text += parts[i];
      }
      ASSERT_EQ(inflater.inflate(payload, 2 * kMax), Result::message) << stored;
      EXPECT_TRUE(inflater.message() == text);
    }
  }
  EXPECT_EQ(stored_frames(frame(strokes(300))), std::nullopt);
}

TEST(Deflater, CompressesTheLongFramesOfABuffer) {
  Deflater deflater;
  const std::string large = strokes(500);
  const std::string random = noise(5'000);
  const std::string frames = frame("small") + frame(large) + frame(random) + frame("") + frame(large) + frame("end");
  const auto compressed = deflater.frames(frames);
  ASSERT_TRUE(compressed);
  EXPECT_LT(compressed->size(), random.size() + large.size() / 2);
  EXPECT_EQ(read(*compressed),
            (std::vector<Received>{
                {false, "small"}, {true, large}, {false, random}, {false, ""}, {true, large}, {false, "end"}}));
}

TEST(Deflater, LeavesWhatGainsNothing) {
  Deflater deflater;
  EXPECT_EQ(deflater.frames(frame(std::string(kCompressedBytesMin - 1, 'x'))), std::nullopt);
  EXPECT_EQ(deflater.frames(frame(noise(50'000)) + frame(noise(100))), std::nullopt);
  EXPECT_EQ(deflater.gzip(noise(50'000)), std::nullopt);
  EXPECT_EQ(deflater.gzip(""), std::nullopt);
}

TEST(Deflater, WritesGzip) {
  Deflater deflater;
  const std::string body = strokes(1'000);
  const auto packed = deflater.gzip(body);
  ASSERT_TRUE(packed);
  z_stream stream{};
  ASSERT_EQ(inflateInit2(&stream, 15 + 16), Z_OK);
  std::string unpacked(body.size() + 1, '\0');
  std::string in = *packed;
  stream.next_in = reinterpret_cast<Bytef*>(in.data());
  stream.avail_in = static_cast<uInt>(in.size());
  stream.next_out = reinterpret_cast<Bytef*>(unpacked.data());
  stream.avail_out = static_cast<uInt>(unpacked.size());
  EXPECT_EQ(inflate(&stream, Z_FINISH), Z_STREAM_END) << "zlib has compared the checksum and the length";
  EXPECT_EQ(stream.avail_in, 0U);
  EXPECT_EQ(unpacked.substr(0, stream.total_out), body);
  inflateEnd(&stream);
}

}  // namespace
}  // namespace inkmesh::server::deflate_test
