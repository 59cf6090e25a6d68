// The file that `inkmesh export` writes and `inkmesh import` reads: a line that describes it, a line for each file of the drawing, and
// a line for each stroke.
#pragma once

#include <cstddef>
#include <cstdint>
#include <cstdio>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "cli/common/spool.h"
#include "cli/common/usage_error.h"
#include "cli/formats/drawing.h"

namespace inkmesh::cli {

/// The member `format` in the first line.
inline constexpr const char* kDrawingFormat = "inkmesh drawing";

/// Throws std::runtime_error if that fails.
void write_drawing(std::FILE* out, const Channel& channel, const WholeDrawing& drawing);

/// A new file for a copy of a drawing or document. It is removed again if nothing was saved.
class DrawingFile {
 public:
  /// Throws UsageError if the file exists or cannot be made.
  explicit DrawingFile(std::string path);
  ~DrawingFile();
  DrawingFile(const DrawingFile&) = delete;
  DrawingFile& operator=(const DrawingFile&) = delete;

  // When they return, the copy is on the disk. Both throw std::runtime_error.
  void save(const Channel& channel, const WholeDrawing& drawing);
  void save(std::string_view bytes);

 private:
  void finish();

  std::string path_;
  std::FILE* file_;
  bool saved_ = false;
};

struct DrawingContent {
  Spool strokes;  ///< the data of each
  std::size_t stroke_count = 0;
  DrawnFiles files;
  bool complete = true;  ///< false: the export has noted that strokes or files may be missing
};

/// True if a file that begins with this line is for DrawingReader. Any other file must be read whole to tell what it is.
bool begins_lines(std::string_view first_line);

/// Checks the text of a file as it arrives. Its functions throw UsageError with a line for each mistake:
/// `drawing.jsonl:12: data: expected …, found …`.
class DrawingReader {
 public:
  /// `name`: of the file.
  explicit DrawingReader(std::string name) : name_(std::move(name)) {}

  /// The parts may end anywhere.
  void take(std::string_view text);
  /// The last call.
  DrawingContent finish();

 private:
  void take_line(std::string_view line);
  void take_first_line(std::string_view line);
  void take_file(const JsonObject& line);
  std::string place() const;

  std::string name_;
  std::string unfinished_;  ///< the last line so far
  std::size_t number_ = 0;  ///< of the last line that was taken
  bool has_begun_ = false;
  std::optional<std::uint64_t> expected_strokes_;
  Mistakes mistakes_;
  DrawingContent content_;
};

/// The same for a whole text, which may also be a damaged drawing of Excalidraw.
DrawingContent read_drawing_file(std::string_view text, const std::string& name);

}  // namespace inkmesh::cli
