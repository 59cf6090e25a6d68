// The input of `inkmesh draw`.
#pragma once

#include <cstddef>
#include <deque>
#include <optional>
#include <stdexcept>
#include <string>
#include <string_view>
#include <utility>

#include "base/descriptor.h"
#include "base/unicode_text.h"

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

}  // namespace inkmesh::cli
