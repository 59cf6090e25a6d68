// The server's limits that no operator sets (those are in LimitSettings).
#pragma once

#include <cstddef>
#include <cstdint>

#include "base/token_bucket.h"
#include "inkmesh/types.h"

namespace inkmesh::server {

// Rates of one connection. Past them it is closed with 1013.
constexpr Rate kErrorRate{10, 100};  ///< messages in error
constexpr Rate kPingRate{20, 100};   ///< pings; WebSocket frames and messages are counted apart

// Times that a client is asked to wait before it retries, in ms.
constexpr std::uint32_t kBusyRetryMs = 500;  ///< the node is too busy
constexpr std::uint32_t kRateRetryMsMin = 50;
constexpr std::uint32_t kRateRetryMsMax = 5'000;

// Deadlines of one connection. Past them it is closed.
constexpr MonotonicMs kHelloMs = 5'000;                ///< for hello, if it must have a token
constexpr MonotonicMs kHandshakeMs = 3'000;            ///< for the line and headers of an HTTP request
constexpr MonotonicMs kCloseHandshakeMs = 2'000;       ///< for the answer to a close frame
constexpr MonotonicMs kAbuseCloseHandshakeMs = 1'000;  ///< the same after a close with 1013
constexpr MonotonicMs kHttpIdleMs = 15'000;            ///< for the next HTTP request on the connection
constexpr MonotonicMs kHttpReadMs = 10'000;            ///< without a byte of the body of an HTTP request arriving
constexpr MonotonicMs kHttpAnswerMs = 10'000;          ///< for the node to answer a request; then it is a 503
constexpr MonotonicMs kMemoryWaitMs = 30'000;          ///< for memory for a request, before that; then it is a 503
constexpr std::size_t kLoadBytesPerMs = 32 << 10;      ///< kHttpAnswerMs is longer for a document, by limits.document
constexpr MonotonicMs kHttpWriteMs = 10'000;           ///< without a byte of an HTTP answer leaving
constexpr MonotonicMs kMessageShortMs = 2'000;         ///< the same while memory is short
constexpr MonotonicMs kMessageMs = 30'000;             ///< for all fragments of one message,
constexpr std::size_t kMessageBytesPerMs = 4;          ///< and longer while so much of it arrives
constexpr MonotonicMs kCloseMs = 3'000;                ///< for unsent frames to leave before a close
constexpr MonotonicMs kLastInputMs = 300'000;  ///< for the node to handle what a client sent before it went away

// Event streams. The times are well below the 15 s after which the shipped nginx.conf gives up on a silent response.
constexpr MonotonicMs kCommentMs = 4'000;  ///< between two comments. httpx gives up after 5 s by default
constexpr std::uint32_t kPollMs = 8'000;   ///< the longest time of a long poll
constexpr std::size_t kPollBytesMax = std::size_t{1} << 20;  ///< a long poll ends once it has so much

/// How often a connection without a token is checked for its deadline.
constexpr MonotonicMs kTokenCheckMs = 4'000;
/// How often a request that waits checks whether its client is still there, and one that holds memory whether it is in the way.
constexpr MonotonicMs kHttpCheckMs = 250;
/// How often a connection is checked whose writing has ended.
constexpr MonotonicMs kLastInputCheckMs = 1'000;

/// Of the node's time: what an address that was idle may use before others have their turn. Opening a page takes less.
constexpr std::uint64_t kServeCreditUs = 2'000;

/// The most that one read of a client counts.
constexpr std::uint64_t kChargeUsMax = 5'000;

/// Of a JSON message, of the query of a channel's URL, and of Last-Event-ID. Each can carry a cursor, which grows by one origin with each
/// restart.
constexpr std::size_t kCursorRequestBytesMax = std::size_t{512} << 10;

// Sizes.
constexpr std::size_t kAnswersBytesMin = 4'096;   ///< unsent answers that do not stop reading in any case
constexpr std::size_t kMessagePartBytes = 4'096;  ///< shorter parts of messages are not counted
constexpr std::size_t kHttpSmallBytes = 4'096;    ///< nor are shorter requests and answers
constexpr std::size_t kSkippedBytesMax = std::size_t{1}
                                         << 30;                ///< of a message over the limit that is read and dropped
constexpr std::size_t kLongMessageStartBytes = 2'048;          ///< of such a message are kept: enough for a room's name
constexpr std::size_t kReadBytes = 1'024;                      ///< of one read from a client
constexpr std::size_t kBodyReadBytes = std::size_t{64} << 10;  ///< the same while the body of an HTTP request arrives
/// A longer body is not compressed, and not copied behind its head. Clients that get the same one share it.
constexpr std::size_t kCopiedBodyBytesMax = std::size_t{1} << 20;
/// Of a streamed answer, a slow client holds the first size at a time, and a fast one the second.
constexpr std::size_t kPieceBytesMin = std::size_t{64} << 10;
constexpr std::size_t kPieceBytesMax = std::size_t{512} << 10;

}  // namespace inkmesh::server
