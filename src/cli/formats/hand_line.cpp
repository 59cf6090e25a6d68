#include "cli/formats/hand_line.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <cmath>
#include <optional>
#include <string_view>
#include <utility>
#include <vector>

#include "cli/common/json_slice.h"

namespace inkmesh::cli {
namespace {

struct Point {
  double x = 0;
  double y = 0;
  std::optional<double> pressure;
};
using Line = std::vector<Point>;

std::optional<double> rounded(std::string_view json) {
  double number = 0;
  const auto [end, error] = std::from_chars(json.data(), json.data() + json.size(), number);
  if (error != std::errc() || end != json.data() + json.size()) return std::nullopt;
  return std::round(number * 100) / 100;
}

std::string json_number(double number) {
  // The longest double has 309 digits before its point.
  std::array<char, 400> text{};
  return {text.data(), std::to_chars(text.data(), text.data() + text.size(), number, std::chars_format::fixed).ptr};
}

std::optional<Line> line_of(std::string_view points, std::string_view pressures) {
  const auto places = slice_array(points);
  const auto forces = slice_array(pressures);
  if (!places) return std::nullopt;
  Line line;
  for (std::size_t i = 0; i < places->size(); ++i) {
    const auto place = slice_array((*places)[i]);
    if (!place || place->size() < 2) return std::nullopt;
    const auto x = rounded((*place)[0]);
    const auto y = rounded((*place)[1]);
    if (!x || !y) return std::nullopt;
    line.push_back({*x, *y, forces && i < forces->size() ? rounded((*forces)[i]) : std::nullopt});
  }
  return line;
}

/// The square of the distance between a point and the straight line from `begin` to `end`.
double distance(const Point& point, const Point& begin, const Point& end) {
  const double dx = end.x - begin.x;
  const double dy = end.y - begin.y;
  const double length = dx * dx + dy * dy;
  const double along =
      length > 0 ? std::clamp(((point.x - begin.x) * dx + (point.y - begin.y) * dy) / length, 0.0, 1.0) : 0.0;
  const double x = point.x - begin.x - along * dx;
  const double y = point.y - begin.y - along * dy;
  return x * x + y * y;
}

/// The algorithm of Douglas and Peucker: the line stays within `tolerance` of all points that it loses.
Line simplified(const Line& line, double tolerance) {
  std::vector<bool> stays(line.size(), false);
  stays.front() = stays.back() = true;
  std::vector<std::pair<std::size_t, std::size_t>> parts = {{0, line.size() - 1}};
  while (!parts.empty()) {
    const auto [begin, end] = parts.back();
    parts.pop_back();
    double farthest = tolerance * tolerance;
    std::size_t found = begin;
    for (std::size_t i = begin + 1; i < end; ++i) {
      const double far = distance(line[i], line[begin], line[end]);
      if (far <= farthest) continue;
      farthest = far;
      found = i;
    }
    if (found == begin) continue;
    stays[found] = true;
    parts.emplace_back(begin, found);
    parts.emplace_back(found, end);
  }
  Line kept;
  for (std::size_t i = 0; i < line.size(); ++i) {
    if (stays[i]) kept.push_back(line[i]);
  }
  return kept;
}

void write(const Line& line, std::map<std::string, std::string>& properties) {
  std::string points = "[";
  std::string pressures = "[";
  for (const Point& point : line) {
    points += (points.size() > 1 ? ",[" : "[") + json_number(point.x) + "," + json_number(point.y) + "]";
    if (point.pressure) pressures += (pressures.size() > 1 ? "," : "") + json_number(*point.pressure);
  }
  properties["points"] = points + "]";
  if (properties.count("pressures") > 0) properties["pressures"] = pressures + "]";
}

std::string_view raw_of(const std::map<std::string, std::string>& properties, const char* name) {
  const auto at = properties.find(name);
  return at == properties.end() ? std::string_view() : at->second;
}

std::size_t size_of(const std::map<std::string, std::string>& properties) {
  std::size_t size = 0;
  for (const auto& [name, json] : properties)
    size += name.size() + json.size() + 4;
  return size;
}

}  // namespace

void shorten_line(std::map<std::string, std::string>& properties, std::size_t bytes_max) {
  auto line = line_of(raw_of(properties, "points"), raw_of(properties, "pressures"));
  if (!line || line->size() < 3) return;  // a dot is shorter
  write(*line, properties);
  for (double tolerance = 0.1; size_of(properties) > bytes_max && line->size() > 2; tolerance *= 2) {
    line = simplified(*line, tolerance);
    write(*line, properties);
  }
}

}  // namespace inkmesh::cli
