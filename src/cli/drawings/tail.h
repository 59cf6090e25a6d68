// The subscription of `inkmesh tail`: writes the requests and reads the messages of a node.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "cli/common/json_slice.h"
#include "inkmesh/cursor.h"
#include "inkmesh/types.h"

namespace inkmesh::cli {

struct ReaderStart {
  enum class Kind { full, cursor, since, live, last } kind = Kind::full;
  Cursor cursor;
  TimeUs since = 0;
  std::uint64_t last = 0;  ///< the number of newest strokes
};

/// The content of one message.
struct ReaderNews {
  std::string lines;                      ///< a line of JSON for each new stroke and each gap
  std::vector<JsonObject> strokes;        ///< the same. They refer to the text of the message
  bool from_start = false;                ///< strokes follow from a new beginning: earlier ones no longer count
  std::vector<std::string> violations;    ///< promises of the protocol that the message broke
  std::string note;                       ///< for the operator
  bool live = false;                      ///< the node has sent everything that it stores
  bool complete = false;                  ///< and the node knows that nothing is missing
  std::optional<std::uint32_t> retry_ms;  ///< the node is overloaded: subscribe again after this time
};

/// Checks that each origin's strokes come in the order of their seq, each once, as a stroke or within a gap.
class ChannelReader {
 public:
  ChannelReader(Channel channel, ReaderStart start);

  /// The request for a new connection: from the chosen start, later from the cursor.
  std::string subscribe_message(std::size_t bytes_max = kFrameBytesMax) const;

  /// Takes a message of the node. Throws std::runtime_error if the node refuses the subscription, and if the channel
  /// was deleted.
  ReaderNews take(std::string_view message);

  const Cursor& cursor() const {
    return cursor_;
  }
  std::uint64_t violations() const {
    return violations_;
  }

 private:
  void take_stroke(const JsonObject& stroke, ReaderNews& news);
  void take_subscribed(const JsonObject& message, ReaderNews& news);
  void take_error(const JsonObject& message, ReaderNews& news);
  void add_violation(ReaderNews& news, std::string text);
  bool has_cursor() const;

  Channel channel_;
  ReaderStart start_;
  bool subscribed_ = false;  ///< a node has answered once: from then on the cursor counts
  Cursor cursor_;
  std::uint64_t violations_ = 0;
};

/// A cursor from its JSON, `{"ws1~5k2m9x1q":42}`; nothing if the text is something else.
std::optional<Cursor> cursor_of(std::string_view json);
std::string json_of(const Cursor& cursor);

}  // namespace inkmesh::cli
