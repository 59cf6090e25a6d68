// What is on a drawing: the strokes of its history without those that were removed, as `inkmesh export` writes them and
// `inkmesh import` reads them.
#pragma once

#include <cstddef>
#include <cstdint>
#include <cstdio>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "cli/common/json_slice.h"
#include "inkmesh/cursor.h"
#include "inkmesh/types.h"

namespace inkmesh::cli {

/// The member `format` in the first line of an exported drawing.
inline constexpr const char* kDrawingFormat = "inkmesh drawing";

struct DrawnStroke {
  Origin origin;
  Seq seq = 0;
  TimeUs ts = 0;
  ClientName client;
  Op op = 0;
  std::string json;         ///< the stroke on one line, as a page of the history has it
  std::string shape = {};   ///< the name `NAME~replaced` that the versions of its shape share
  bool has_fields = false;  ///< it is a version of a shape with fields, which counts also while it is hidden
};

/// Collects the entries of a history, in any order.
class Drawing {
 public:
  /// Takes a stroke, a removal or a gap. Throws std::runtime_error for anything else.
  void take(const JsonObject& entry);

  /// Strokes that were taken, with those that a removal names.
  std::size_t size() const {
    return strokes_.size();
  }

  /// The strokes that no removal names, in the order in which they are painted. Of duplicates there is only the first,
  /// or none if one of them is removed, and of the versions of a shape only the last, unless they have fields. The drawing
  /// is empty after this.
  /// `last_left`: gets the last stroke of each origin that no removal names, which may be a hidden one.
  std::vector<DrawnStroke> take_painted(Cursor* last_left = nullptr);

 private:
  struct Range {
    Origin origin;
    Seq first = 0;
    Seq last = 0;
  };

  std::map<std::pair<Origin, Seq>, DrawnStroke> strokes_;
  std::vector<Range> removed_;  ///< may name strokes that arrive later, and the same ones several times
};

/// A file of a drawing, such as an image.
struct DrawnFile {
  std::string name;  ///< its SHA-256, as strokes name it
  std::string type;  ///< such as image/png
  std::string bytes;
};

struct WholeDrawing {
  std::vector<DrawnStroke> strokes;  ///< what is on the drawing, in the order in which it is painted
  std::vector<DrawnFile> files;      ///< those that the strokes name, if they were read
  Cursor cursor;                     ///< everything that was read, also removals and removed strokes
  bool complete = false;             ///< false: strokes or files may be missing
  Cursor last_left = {};             ///< see Drawing::take_painted()
  std::int64_t time_s = 0;           ///< a Unix time for the first line of its file; 0: when the file is written
};

/// Why nodes would refuse a JSON value as a stroke's data; empty if they take it.
std::string data_mistake(std::string_view data);

/// The data for a copy of a stroke. The `step` of a shape's version names ops of its author, for which editors would wait in vain.
std::string without_step(std::string_view data);

/// Such as "12 strokes" or "12 strokes and 2 files".
std::string content_of(const WholeDrawing& drawing);

/// The texts in the strokes that can be names of files.
std::set<std::string> names_of_files(const std::vector<DrawnStroke>& strokes);

/// The `removes` of the publishes that remove everything up to a cursor.
std::vector<std::string> removals_up_to(const Cursor& cursor);

/// Writes the file of `inkmesh export`: a line that describes it, a line for each file of the drawing, and a line for each
/// stroke. Throws std::runtime_error if that fails.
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

/// The content of such a file.
struct DrawingContent {
  std::vector<std::string_view> strokes;  ///< the data of each. They refer to the text of the file
  std::vector<DrawnFile> files;
  bool complete = true;  ///< false: the export has noted that strokes or files may be missing
};

/// Reads the text of such a file. Throws UsageError with a line for each mistake:
/// `drawing.jsonl:12: data: expected …, found …`. `name` is that of the file.
DrawingContent read_drawing_file(std::string_view text, const std::string& name);

}  // namespace inkmesh::cli
