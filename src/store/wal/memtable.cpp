#include "store/wal/memtable.h"

#include <algorithm>
#include <utility>

#include "model/removal_marks.h"

namespace inkmesh::store {

bool Memtable::is_valid(const Hint& hint, const Stroke& stroke) const {
  return hint.memtable == id_ && hint.log->origin == stroke.origin;
}

Memtable::Hint Memtable::make_hint(const Stroke& stroke) {
  ChannelStrokes& channel = channels_[stroke.channel];
  const auto [log, is_new_log] = channel.logs.try_emplace(stroke.origin);
  if (is_new_log) {
    log->second.origin = stroke.origin;
    log->second.channel = &channel;
    ++logs_;
  }
  return {id_, &log->second, &channel.authors[stroke.client]};
}

void Memtable::add(Append::Item item, Hint& hint) {
  const Stroke& stroke = *item.stroke;
  if (!is_valid(hint, stroke)) hint = make_hint(stroke);
  Log& log = *hint.log;
  log.head = stroke.seq;
  log.entries.push_back({std::move(item), strokes_++});
  bytes_ += stroke_bytes(stroke);
  if (stroke.duplicate) log.channel->has_duplicates = true;
  if (stroke.removes != nullptr) {
    log.has_removals = true;
    core::add_forgotten(*stroke.removes, log.channel->forgotten);
  }
  Author& author = *hint.author;
  if (stroke.op > author.highest) {
    author.highest = stroke.op;
    author.rising.push_back(&stroke);
  } else if (author.find(stroke.op) == nullptr) {
    author.late.emplace(stroke.op, &stroke);
  }
}

Seq* Memtable::checked_head(const Stroke& stroke, const Hint& hint) {
  Log* log = hint.log;
  if (!is_valid(hint, stroke)) {
    const auto channel = channels_.find(stroke.channel);
    if (channel == channels_.end()) return nullptr;
    const auto found = channel->second.logs.find(stroke.origin);
    if (found == channel->second.logs.end()) return nullptr;
    log = &found->second;
  }
  if (std::exchange(log->check, checks_) != checks_) log->checked_head = log->head;
  return &log->checked_head;
}

Seq Memtable::head(std::string_view channel, std::string_view origin) const {
  const auto found = channels_.find(channel);
  if (found == channels_.end()) return 0;
  const auto log = found->second.logs.find(origin);
  return log == found->second.logs.end() ? 0 : log->second.head;
}

const Stroke* Memtable::Author::find(Op op) const {
  const auto next = std::partition_point(rising.begin(), rising.end(), [op](const Stroke* at) { return at->op < op; });
  if (next != rising.end() && (*next)->op == op) return *next;
  const auto found = late.find(op);
  return found == late.end() ? nullptr : found->second;
}

const Memtable::Author* Memtable::find_author(std::string_view channel, std::string_view client) const {
  const auto found = channels_.find(channel);
  if (found == channels_.end()) return nullptr;
  const auto author = found->second.authors.find(client);
  return author == found->second.authors.end() ? nullptr : &author->second;
}

const Stroke* Memtable::find_op(std::string_view channel, std::string_view client, Op op) const {
  const Author* const author = find_author(channel, client);
  return author == nullptr ? nullptr : author->find(op);
}

Op Memtable::highest_op(std::string_view channel, std::string_view client) const {
  const Author* const author = find_author(channel, client);
  return author == nullptr ? 0 : author->highest;
}

void Memtable::read(std::string_view channel, const Cursor& after, const Cursor& upto, std::string_view only,
                    std::size_t max, Strokes& strokes) const {
  const auto found = channels_.find(channel);
  if (found == channels_.end()) return;
  for (const auto& [origin, log] : found->second.logs) {
    if (!only.empty() && origin != only) continue;
    const Seq unseen = log.head - std::min(log.head, after.at(log.origin));
    const std::size_t begin = log.entries.size() - std::min<Seq>(log.entries.size(), unseen);
    const std::size_t end = begin + std::min(max, log.entries.size() - begin);
    const Seq last = upto.empty() ? kNumberMax : upto.at(log.origin);
    for (std::size_t at = begin; at < end && first_seq(*log.entries[at].item.stroke) <= last; ++at)
      strokes.push_back(log.entries[at].item.stroke);
  }
}

void Memtable::add_forgotten(std::string_view channel, RangeSet& forgotten) const {
  if (const auto found = channels_.find(channel); found != channels_.end()) forgotten.add(found->second.forgotten);
}

void Memtable::add_heads(const ChannelStrokes& channel, std::vector<StoredHead>& heads) {
  for (const auto& [origin, log] : channel.logs) {
    const auto& [last, running_hash] = log.entries.back().item;
    heads.push_back({last->channel, last->origin, last->seq, running_hash, last->ts, log.has_removals});
  }
}

void Memtable::add_heads(std::string_view channel, std::vector<StoredHead>& heads) const {
  if (const auto found = channels_.find(channel); found != channels_.end()) add_heads(found->second, heads);
}

void Memtable::add_heads(std::vector<StoredHead>& heads) const {
  for (const auto& [name, channel] : channels_)
    add_heads(channel, heads);
}

std::vector<const Append::Item*> Memtable::by_channel() const {
  std::vector<std::pair<std::string_view, const ChannelStrokes*>> channels;
  channels.reserve(channels_.size());
  for (const auto& [name, channel] : channels_)
    channels.emplace_back(name, &channel);
  std::sort(channels.begin(), channels.end());
  std::vector<const Append::Item*> items;
  items.reserve(strokes_);
  std::vector<const Entry*> entries;
  for (const auto& [name, channel] : channels) {
    entries.clear();
    for (const auto& [origin, log] : channel->logs) {
      for (const Entry& entry : log.entries)
        entries.push_back(&entry);
    }
    if (channel->has_duplicates)
      std::sort(entries.begin(), entries.end(),
                [](const Entry* a, const Entry* b) { return a->position < b->position; });
    for (const Entry* entry : entries)
      items.push_back(&entry->item);
  }
  return items;
}

}  // namespace inkmesh::store
