#include "store/wal/memtable.h"

#include <algorithm>
#include <utility>

namespace inkmesh::store {
namespace {

template <typename Logs>
auto find_log(Logs& logs, std::string_view origin) {
  return std::find_if(logs.begin(), logs.end(), [&](const auto& log) { return log.origin == origin; });
}

}  // namespace

void Memtable::add(const Append::Item& item) {
  const Stroke& stroke = *item.stroke;
  ChannelStrokes& channel = channels_[stroke.channel];
  auto log = find_log(channel.logs, stroke.origin);
  if (log == channel.logs.end()) log = channel.logs.insert(log, Log{stroke.origin, stroke.seq, {}});
  log->strokes.push_back(static_cast<Place>(channel.items.size()));
  log->has_removals = log->has_removals || stroke.removes != nullptr;
  channel.items.push_back(item);

  auto& ops = ops_[{stroke.channel, stroke.client}];
  ops.try_emplace(ops.end(), stroke.op, item.stroke);
  ++strokes_;
  bytes_ += stroke_bytes(stroke);
}

Seq Memtable::head(std::string_view channel, std::string_view origin) const {
  const auto found = channels_.find(channel);
  if (found == channels_.end()) return 0;
  const auto log = find_log(found->second.logs, origin);
  return log == found->second.logs.end() ? 0 : log->first + log->strokes.size() - 1;
}

StrokePtr Memtable::find_op(std::string_view channel, std::string_view client, Op op) const {
  const auto ops = ops_.find({channel, client});
  if (ops == ops_.end()) return nullptr;
  const auto found = ops->second.find(op);
  return found == ops->second.end() ? nullptr : found->second;
}

Op Memtable::highest_op(std::string_view channel, std::string_view client) const {
  const auto ops = ops_.find({channel, client});
  return ops == ops_.end() ? 0 : ops->second.rbegin()->first;
}

void Memtable::read(const Channel& channel, const Cursor& after, std::string_view only, std::size_t max,
                    Strokes& strokes) const {
  const auto found = channels_.find(channel);
  if (found == channels_.end()) return;
  for (const Log& log : found->second.logs) {
    if (!only.empty() && log.origin != only) continue;
    const Seq seen = after.at(log.origin);
    const std::size_t begin = seen < log.first ? 0 : static_cast<std::size_t>(seen - log.first + 1);
    const std::size_t end = begin + std::min(max, log.strokes.size() - std::min(begin, log.strokes.size()));
    for (std::size_t i = begin; i < end; ++i)
      strokes.push_back(found->second.items[log.strokes[i]].stroke);
  }
}

void Memtable::add_heads(std::string_view channel, std::vector<StoredHead>& heads) const {
  const auto found = channels_.find(channel);
  if (found == channels_.end()) return;
  for (const Log& log : found->second.logs) {
    const auto& [last, running_hash] = found->second.items[log.strokes.back()];
    heads.push_back({last->channel, last->origin, last->seq, running_hash, last->ts, log.has_removals});
  }
}

void Memtable::add_heads(std::vector<StoredHead>& heads) const {
  for (const auto& [channel, strokes] : channels_)
    add_heads(channel, heads);
}

std::vector<Append::Item> Memtable::by_channel() const {
  std::vector<const std::pair<const std::string_view, ChannelStrokes>*> channels;
  channels.reserve(channels_.size());
  for (const auto& entry : channels_)
    channels.push_back(&entry);
  std::sort(channels.begin(), channels.end(), [](const auto* a, const auto* b) { return a->first < b->first; });
  std::vector<Append::Item> items;
  items.reserve(strokes_);
  for (const auto* entry : channels)
    items.insert(items.end(), entry->second.items.begin(), entry->second.items.end());
  return items;
}

}  // namespace inkmesh::store
