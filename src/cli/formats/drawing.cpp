#include "cli/formats/drawing.h"

#include <algorithm>
#include <optional>
#include <stdexcept>
#include <utility>

#include "base/json_scanner.h"
#include "base/json_writer.h"
#include "base/reserved_names.h"
#include "base/text.h"
#include "base/varint.h"
#include "config/config_values.h"
#include "model/removal_marks.h"
#include "services/shapes/shape_format.h"

namespace inkmesh::cli {
namespace {

/// The largest `removes` that nodes accept.
constexpr std::size_t kRemovesBytes = std::size_t{48} << 10;

[[noreturn]] void refuse_entry(const std::string& what) {
  throw std::runtime_error("the node sent a history that this release cannot read: " + what);
}

/// What decides whether and where a stroke is painted. It passes through four sorts, while the stroke's text stays in its place.
struct Candidate {
  DrawnStroke stroke;       ///< without `json`
  std::string shape;        ///< the name `NAME~replaced` that the versions of its shape share
  bool has_fields = false;  ///< it is a version of a shape with fields, which counts also while it is hidden
  bool is_removed = false;
  Seq range_end = 0;  ///< not 0: this is no stroke, but says that the strokes from `seq` to this one are removed
  std::uint64_t text_position = 0;
  std::size_t text_bytes = 0;

  std::string to_bytes() const {
    std::string bytes;
    for (const std::string* const text : {&stroke.origin, &stroke.client, &shape}) {
      put_varint(bytes, text->size());
      bytes += *text;
    }
    for (const std::uint64_t number : {stroke.seq, stroke.ts, stroke.op, range_end, text_position, text_bytes})
      put_varint(bytes, number);
    for (const bool flag : {has_fields, is_removed})
      put_varint(bytes, flag ? 1 : 0);
    return bytes;
  }

  static Candidate from(std::string_view bytes) {
    Candidate one;
    for (std::string* const text : {&one.stroke.origin, &one.stroke.client, &one.shape}) {
      const std::size_t size = take_own_varint(bytes);
      *text = bytes.substr(0, size);
      bytes.remove_prefix(size);
    }
    for (std::uint64_t* const number :
         {&one.stroke.seq, &one.stroke.ts, &one.stroke.op, &one.range_end, &one.text_position, &one.text_bytes})
      *number = take_own_varint(bytes);
    for (bool* const flag : {&one.has_fields, &one.is_removed})
      *flag = take_own_varint(bytes) != 0;
    return one;
  }
};

void add_to_key(std::string& key, std::string_view text) {
  key.append(text).push_back('\0');
}

void add_to_key(std::string& key, std::uint64_t number) {
  for (int shift = 56; shift >= 0; shift -= 8)
    key.push_back(static_cast<char>(number >> static_cast<unsigned>(shift)));
}

/// Adds a candidate that is sorted by these texts and numbers, and then in the order of painting.
template <typename... Parts>
void sort_by(Sorter& sorter, const Candidate& one, const Parts&... parts) {
  std::string key;
  (add_to_key(key, parts), ...);
  add_to_key(key, one.stroke.ts);
  add_to_key(key, one.stroke.origin);
  add_to_key(key, one.stroke.seq);
  sorter.add(std::move(key), one.to_bytes());
}

/// Puts a range before the stroke with which it begins.
void sort_by_number(Sorter& sorter, const Candidate& one) {
  sort_by(sorter, one, one.stroke.origin, one.stroke.seq, one.range_end == 0);
}

/// Returns the strokes by client and op, removed copies first.
Sorter mark_removed(Sorter by_number, Cursor* last_left) {
  Sorter by_op;
  Origin origin;
  Seq removed_upto = 0;
  by_number.drain([&](std::string_view bytes) {
    Candidate one = Candidate::from(bytes);
    if (std::exchange(origin, one.stroke.origin) != one.stroke.origin) removed_upto = 0;
    removed_upto = std::max(removed_upto, one.range_end);
    if (one.range_end != 0) return;
    one.is_removed = one.stroke.seq <= removed_upto;
    if (!one.is_removed && last_left != nullptr) last_left->set(origin, one.stroke.seq);
    sort_by(by_op, one, one.stroke.client, one.stroke.op, !one.is_removed);
  });
  return by_op;
}

/// Keeps the first copy of each op, unless a removed stroke takes its duplicates with it. Returns the strokes by shape.
Sorter drop_duplicates(Sorter by_op) {
  Sorter by_shape;
  std::optional<std::pair<ClientName, Op>> previous;
  by_op.drain([&](std::string_view bytes) {
    const Candidate one = Candidate::from(bytes);
    const std::pair op(one.stroke.client, one.stroke.op);
    if (std::exchange(previous, op) != op && !one.is_removed) sort_by(by_shape, one, one.shape);
  });
  return by_shape;
}

/// Returns the strokes in the order of painting.
Sorter drop_replaced(Sorter by_shape) {
  Sorter painted;
  std::optional<Candidate> previous;
  by_shape.drain([&](std::string_view bytes) {
    Candidate one = Candidate::from(bytes);
    if (previous && (previous->shape != one.shape || previous->has_fields)) sort_by(painted, *previous);
    previous = std::move(one);
  });
  if (previous) sort_by(painted, *previous);
  return painted;
}

}  // namespace

std::string excerpt_of(std::string_view value) {
  constexpr std::size_t kShownMax = 40;
  if (value.empty()) return "nothing";
  return std::string(value.substr(0, kShownMax)) + (value.size() > kShownMax ? "…" : "");
}

std::string data_mistake(std::string_view data) {
  if (data.empty()) return "expected the data of a stroke, found nothing";
  if (data.size() > kDataBytesMax) {
    return "expected at most " + std::to_string(kDataBytesMax) + " bytes, found " + std::to_string(data.size());
  }
  JsonScanner scanner(data, kDataDepthMax);
  JsonSlice value;
  if (!scanner.value(value))
    return "expected at most " + std::to_string(kDataDepthMax) + " levels of nesting, found more";
  return {};
}

void PaintedStrokes::for_each(const std::function<void(const DrawnStroke&)>& visit) const {
  for (Spool::Reader reader(order_); const auto bytes = reader.next();) {
    Candidate one = Candidate::from(*bytes);
    if (one.text_bytes > 0) one.stroke.json = texts_.at(one.text_position, one.text_bytes);
    visit(one.stroke);
  }
}

std::vector<DrawnStroke> PaintedStrokes::loaded() const {
  std::vector<DrawnStroke> strokes;
  for_each([&strokes](const DrawnStroke& stroke) { strokes.push_back(stroke); });
  return strokes;
}

std::string Drawing::take_removes(std::string_view removes) {
  std::string shape;
  const auto origins = slice_object(removes);
  if (!origins) refuse_entry("`removes` is not an object");
  for (const auto& [origin, raw] : origins->members()) {
    if (is_replacement_mark(origin)) shape = origin;
    const auto ranges = slice_array(raw);
    if (!ranges) refuse_entry("`removes` has no ranges for " + origin);
    for (const std::string_view range : *ranges) {
      const auto ends = slice_array(range).value_or(std::vector<std::string_view>{});
      const auto first = ends.size() == 2 ? config::parse_whole(ends[0]) : std::nullopt;
      const auto last = ends.size() == 2 ? config::parse_whole(ends[1]) : std::nullopt;
      if (!first || !last || *first > *last) refuse_entry("`removes` has the range " + excerpt_of(range));
      if (*last == 0 || is_replacement_mark(origin)) continue;
      Candidate removed;
      removed.stroke.origin = origin;
      removed.stroke.seq = *first;
      removed.range_end = *last;
      sort_by_number(by_number_, removed);
    }
  }
  return shape;
}

void Drawing::take(const JsonObject& entry) {
  Candidate one;
  if (const std::string_view removes = entry.raw("removes"); !removes.empty()) one.shape = take_removes(removes);
  // A gap has no data.
  if (entry.raw("data").empty()) return;
  one.stroke = {entry.text("origin"), entry.number("seq").value_or(0), entry.number("ts").value_or(0),
                entry.text("client"), entry.number("op").value_or(0),  {}};
  if (one.stroke.origin.empty() || one.stroke.seq == 0) refuse_entry("a stroke has no origin or no seq");
  if (one.shape.empty()) one.shape = core::implicit_shape(one.stroke.client, one.stroke.op);
  one.has_fields = shapes::parse_version(entry.raw("data")).has_value();
  if (detail_ == Detail::with_json) {
    JsonWriter json;
    json.begin_object();
    for (const auto& [name, raw] : entry.members()) {
      // A message with a single stroke has these two as well.
      if (name != "type" && name != "channel") json.key(name).raw(raw);
    }
    const std::string text = on_one_line(json.end_object().take());
    one.text_position = texts_.end();
    one.text_bytes = text.size();
    texts_.add(text);
  }
  sort_by_number(by_number_, one);
  ++size_;
}

PaintedStrokes Drawing::take_painted(Cursor* last_left, const std::function<bool(const DrawnStroke&)>& is_withheld) {
  Drawing taken = std::exchange(*this, Drawing(detail_));
  PaintedStrokes painted;
  painted.texts_ = std::move(taken.texts_);
  Sorter in_order = drop_replaced(drop_duplicates(mark_removed(std::move(taken.by_number_), last_left)));
  in_order.drain([&](std::string_view bytes) {
    const DrawnStroke stroke = Candidate::from(bytes).stroke;
    if (is_withheld && is_withheld(stroke)) return;
    painted.order_.add(bytes);
    painted.last_ts_ = stroke.ts;
    ++painted.size_;
  });
  return painted;
}

void DrawnFiles::add(const DrawnFile& file) {
  for (const std::string* const part : {&file.name, &file.type, &file.bytes})
    parts_.add(*part);
  ++size_;
}

void DrawnFiles::for_each(const std::function<void(const DrawnFile&)>& visit) const {
  Spool::Reader reader(parts_);
  for (std::size_t i = 0; i < size_; ++i) {
    DrawnFile file;
    for (std::string* const part : {&file.name, &file.type, &file.bytes})
      *part = reader.next().value();
    visit(file);
  }
}

std::vector<std::string> removals_up_to(const Cursor& cursor) {
  std::vector<std::string> removals;
  for (const auto& [origin, seq] : cursor.seqs()) {
    const std::string range = json_string(origin) + ":[[1," + std::to_string(seq) + "]]";
    // With a comma and the closing brace.
    if (removals.empty() || removals.back().size() + range.size() + 2 > kRemovesBytes) {
      removals.push_back("{" + range);
    } else {
      removals.back() += "," + range;
    }
  }
  for (std::string& removal : removals)
    removal += '}';
  return removals;
}

std::string without_step(std::string_view data) {
  if (!shapes::parse_version(data)) return std::string(data);
  const JsonObject version = slice_object(data).value();
  if (version.raw("step").empty()) return std::string(data);
  JsonWriter json;
  json.begin_object();
  for (const auto& [name, raw] : version.members()) {
    if (name != "step") json.key(name).raw(raw);
  }
  return json.end_object().take();
}

std::string content_of(const WholeDrawing& drawing) {
  const std::string strokes = counted(drawing.strokes.size(), "stroke");
  return drawing.files.empty() ? strokes : strokes + " and " + counted(drawing.files.size(), "file");
}

std::set<std::string> names_of_files(const PaintedStrokes& strokes) {
  std::set<std::string> names;
  strokes.for_each([&names](const DrawnStroke& stroke) {
    const std::string_view json = stroke.json;
    for (std::size_t quote = json.find('"'); quote != std::string_view::npos; quote = json.find('"', quote + 1)) {
      const std::string_view text = json.substr(quote + 1, json.find('"', quote + 1) - quote - 1);
      if (valid_file_name(text)) names.emplace(text);
    }
  });
  return names;
}

}  // namespace inkmesh::cli
