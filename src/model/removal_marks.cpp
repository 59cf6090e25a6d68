#include "model/removal_marks.h"

#include <algorithm>
#include <string>
#include <vector>

namespace inkmesh::core {
namespace {

bool ends_with(std::string_view name, std::string_view end) {
  return name.size() >= end.size() && name.substr(name.size() - end.size()) == end;
}

}  // namespace

std::string_view epoch_of(std::string_view origin) {
  return origin.substr(origin.rfind('~') + 1);
}

std::string_view forgotten_epoch(std::string_view name) {
  return ends_with(name, kExpunged) || ends_with(name, kOutdated) ? node_of(name) : std::string_view();
}

bool removes_for_good(const RangeSet& removes, std::string_view mark) {
  return std::any_of(removes.entries().begin(), removes.entries().end(), [mark](const auto& entry) {
    return !forgotten_epoch(entry.first).empty() && ends_with(entry.first, mark);
  });
}

void add_marked(RangeSet& removes, std::string_view mark) {
  RangeSet::Entries marked;
  for (const auto& [origin, ranges] : removes.entries())
    marked.emplace_back(std::string(epoch_of(origin)).append(mark), ranges);
  removes.add(RangeSet(std::move(marked)));
}

bool add_forgotten(const RangeSet& removes, RangeSet& forgotten) {
  bool any = false;
  for (const auto& [name, ranges] : removes.entries()) {
    if (forgotten_epoch(name).empty()) continue;
    any = true;
    for (const NumberRange& range : ranges)
      forgotten.add(name, range);
  }
  return any;
}

bool is_marked(const RangeSet& forgotten, std::string_view origin, Seq seq, std::string_view mark) {
  return forgotten.has(std::string(epoch_of(origin)).append(mark), seq);
}

}  // namespace inkmesh::core
