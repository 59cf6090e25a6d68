#include "core/clients/walk_reads.h"

#include <cstdint>
#include <utility>

namespace inkmesh::core {

std::vector<OrderedWalk::Part> parts_between(const ChannelLog& log, const Cursor& after, const Cursor& upto) {
  std::vector<OrderedWalk::Part> parts;
  for (const auto& [origin, last] : upto.seqs()) {
    if (const Seq seen = after.at(origin); seen < last) parts.push_back({origin, seen, last, log.find(origin)->ts()});
  }
  return parts;
}

WindowRead::WindowRead(const ChannelLog& log, const OrderedWalk& walk, std::size_t limit_bytes)
    : window_(walk.next_window()), limit_bytes_(limit_bytes) {
  Read read{0, log.name, window_.after, limit_bytes, 1, {}};
  read.is_for_client = true;
  std::size_t bytes = 0;
  for (const auto& [origin, last] : window_.upto.seqs()) {
    const OriginLog* const origin_log = log.find(origin);
    if (origin_log == nullptr) continue;  // the channel was deleted
    const Seq after = window_.after.at(origin);
    StrokePtr entry = origin_log->recent(after + 1);
    if (entry == nullptr) {
      read.upto.set(origin, last);
      read.limit_strokes += last - after;
    }
    for (; entry != nullptr && !is_cut_; entry = entry->seq < last ? origin_log->recent(entry->seq + 1) : nullptr) {
      bytes += stroke_bytes(*entry);
      is_cut_ = !recent_.empty() && bytes > limit_bytes;
      if (!is_cut_) recent_.push_back(entry);
    }
  }
  if (!read.upto.empty()) stored_ = std::move(read);
}

OrderedWalk::Merged WindowRead::merge(const ChannelLog& log, OrderedWalk& walk, const ReadDone& done,
                                      const ViewSnapshot* at) const {
  Strokes entries;
  entries.reserve(recent_.size() + done.strokes.size());
  for (const Strokes* const part : {&recent_, &done.strokes}) {
    for (const StrokePtr& entry : *part)
      entries.push_back(log.view.for_reader(entry, true, at));
  }
  return walk.merge(window_, entries, is_cut_ || done.more, limit_bytes_);
}

}  // namespace inkmesh::core
