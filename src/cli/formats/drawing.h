// What is on a drawing: the strokes of its history without those that were removed. A drawing can be larger than the memory, so its
// strokes and files are kept in spools.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "cli/common/json_slice.h"
#include "cli/common/spool.h"
#include "inkmesh/cursor.h"
#include "inkmesh/types.h"

namespace inkmesh::cli {

struct DrawnStroke {
  Origin origin;
  Seq seq = 0;
  TimeUs ts = 0;
  ClientName client;
  Op op = 0;
  std::string json;  ///< the stroke on one line, as a page of the history has it
};

/// Strokes in the order in which they are painted.
class PaintedStrokes {
 public:
  std::size_t size() const {
    return size_;
  }
  bool empty() const {
    return size_ == 0;
  }
  /// The `ts` of the last one; 0: there is none.
  TimeUs last_ts() const {
    return last_ts_;
  }
  void for_each(const std::function<void(const DrawnStroke&)>& visit) const;
  /// All of them in memory.
  std::vector<DrawnStroke> loaded() const;

 private:
  friend class Drawing;

  Spool order_;
  Spool texts_;
  std::size_t size_ = 0;
  TimeUs last_ts_ = 0;
};

/// Collects the entries of a history, in any order.
class Drawing {
 public:
  /// Without `json`, strokes can be counted, and need far less room.
  enum class Detail { with_json, without_json };

  explicit Drawing(Detail detail = Detail::with_json) : detail_(detail) {}

  /// Takes a stroke, a removal or a gap. Throws std::runtime_error for anything else.
  void take(const JsonObject& entry);

  /// Strokes that were taken, with those that a removal names.
  std::size_t size() const {
    return size_;
  }

  /// The strokes that no removal names. Of duplicates there is only the first, or none if one of them is removed, and of the versions
  /// of a shape only the last, unless they have fields. The drawing is empty after this.
  /// `last_left`: gets the last stroke of each origin that no removal names, which may be a hidden one.
  /// `is_withheld`: leaves out further strokes at the end. It does not get their `json`.
  PaintedStrokes take_painted(Cursor* last_left = nullptr,
                              const std::function<bool(const DrawnStroke&)>& is_withheld = nullptr);

 private:
  /// Returns the `NAME~replaced` in it; empty: none.
  std::string take_removes(std::string_view removes);

  Detail detail_;
  std::size_t size_ = 0;
  Sorter by_number_;  ///< strokes and removed ranges
  Spool texts_;
};

/// A file of a drawing, such as an image.
struct DrawnFile {
  std::string name;  ///< its SHA-256, as strokes name it
  std::string type;  ///< such as image/png
  std::string bytes;
};

class DrawnFiles {
 public:
  void add(const DrawnFile& file);
  std::size_t size() const {
    return size_;
  }
  bool empty() const {
    return size_ == 0;
  }
  void for_each(const std::function<void(const DrawnFile&)>& visit) const;

 private:
  Spool parts_;
  std::size_t size_ = 0;
};

struct WholeDrawing {
  PaintedStrokes strokes;
  DrawnFiles files;         ///< those that the strokes name, if they were read
  Cursor cursor;            ///< everything that was read, also removals and removed strokes
  bool complete = false;    ///< false: strokes or files may be missing
  Cursor last_left;         ///< see Drawing::take_painted()
  std::int64_t time_s = 0;  ///< a Unix time for the first line of its file; 0: when the file is written
};

/// Why nodes would refuse a JSON value as a stroke's data; empty if they take it.
std::string data_mistake(std::string_view data);

/// The data for a copy of a stroke. The `step` of a shape's version names ops of its author, for which editors would wait in vain.
std::string without_step(std::string_view data);

/// Such as "12 strokes" or "12 strokes and 2 files".
std::string content_of(const WholeDrawing& drawing);

/// The texts in the strokes that can be names of files.
std::set<std::string> names_of_files(const PaintedStrokes& strokes);

/// The `removes` of the publishes that remove everything up to a cursor.
std::vector<std::string> removals_up_to(const Cursor& cursor);

/// Part of a JSON value, for a message.
std::string excerpt_of(std::string_view value);

}  // namespace inkmesh::cli
