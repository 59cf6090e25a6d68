// The parts of `inkmesh draw`: strokes from a file, and their publication at the rate that the node accepts.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <stdexcept>
#include <string>
#include <string_view>
#include <utility>

#include "base/descriptor.h"
#include "base/unicode_text.h"
#include "inkmesh/types.h"

namespace inkmesh::cli {

/// The input has a drawing of Excalidraw, or a picture, instead of strokes.
struct OtherDrawing : std::runtime_error {
  explicit OtherDrawing(std::string given)
      : std::runtime_error("a drawing of Excalidraw, and no strokes"), bytes(std::move(given)) {}

  std::string bytes;  ///< the whole input
};

/// Reads strokes from a file or standard input: lines of JSON, one JSON array, or one JSON value on several lines.
/// Never waits for input, so that a pipe can stay open for ever.
class StrokeSource {
 public:
  /// `path` "-" is standard input. Throws UsageError if the file cannot be opened.
  explicit StrokeSource(const std::string& path);

  /// The next stroke's data; nothing if none is available now. Throws UsageError with the line's number for invalid
  /// JSON, for another encoding than UTF-8 and UTF-16, and for more than 64 KiB. Throws OtherDrawing.
  std::optional<std::string> next();

  /// True after the last stroke.
  bool ended() const {
    return at_end_ && ready_.empty();
  }

  /// The part of the file that has been read, 0 to 1; negative for a pipe.
  double progress() const;

 private:
  void read_some();
  void take_lines();
  void take_whole();
  void take_value(std::string_view json);
  void take_stroke(std::string_view data);
  std::string place() const;
  [[noreturn]] void refuse(const std::string& reason) const;

  std::string name_;
  Descriptor file_;
  std::size_t size_bytes_ = 0;  ///< 0: unknown
  std::size_t read_bytes_ = 0;
  TextDecoder decoder_;
  std::string text_;         ///< read and not yet parsed
  bool is_picture_ = false;  ///< `text_` has its bytes
  std::size_t line_ = 0;
  bool has_begun_ = false;  ///< a value has been read
  std::deque<std::string> ready_;
  bool input_ended_ = false;
  bool at_end_ = false;
};

/// Numbers strokes, remembers them until they are acknowledged, and repeats them when necessary. The node stores each
/// once, however often it is sent. The caller transports the messages and brings the time.
class Publisher {
 public:
  using Clock = std::chrono::steady_clock;

  struct Counts {
    std::uint64_t acked = 0;
    std::uint64_t duplicates = 0;  ///< of the acked: the cluster had them already
    std::uint64_t resent = 0;
    std::uint64_t copies_min = 0;  ///< the fewest copies that an acknowledgement named; 0: none yet
  };

  /// At most `window` strokes wait for their acknowledgement.
  explicit Publisher(Channel channel, std::size_t window = 256) : channel_(std::move(channel)), window_(window) {}

  /// In strokes per second.
  void set_rate(double per_s) {
    per_s_ = per_s;
  }

  /// True if window and rate allow a new stroke now.
  bool has_room(Clock::time_point now);

  /// The message for a new stroke. Only after has_room().
  std::string publish(std::string data);

  /// Marks all strokes without an acknowledgement to be sent again.
  void connection_lost(Clock::time_point now);

  /// The message of a stroke that has to be sent again now.
  std::optional<std::string> repeat(Clock::time_point now);

  /// Takes a message of the node. Throws std::runtime_error if a stroke is refused for good.
  void take(std::string_view message, Clock::time_point now);

  /// Strokes without an acknowledgement.
  std::size_t outstanding() const {
    return pending_.size();
  }
  const Counts& counts() const {
    return counts_;
  }

 private:
  struct Pending {
    std::string data;
    std::optional<Clock::time_point> repeat_at;  ///< nothing while an answer is expected
  };

  std::string message(Op op, const Pending& pending, bool retry) const;
  bool refill(Clock::time_point now);

  Channel channel_;
  std::size_t window_;
  Op next_op_ = 1;
  double per_s_ = 0;
  double tokens_ = 1;
  std::optional<Clock::time_point> refilled_;
  std::map<Op, Pending> pending_;
  Clock::time_point hold_until_;  ///< the node asked for a pause until then
  Counts counts_;
};

}  // namespace inkmesh::cli
