#include "support/memory_store.h"

#include <algorithm>
#include <iterator>
#include <memory>
#include <variant>

#include "model/drawing_size.h"
#include "model/gaps.h"
#include "model/idempotency_keys.h"
#include "model/removal_marks.h"

namespace inkmesh::store {
namespace {

using Lock = std::lock_guard<std::mutex>;

const char* name_of(WriteResult result) {
  return result == WriteResult::full ? "injected: the map is full" : "injected: the write failed";
}

}  // namespace

// ---- writing --------------------------------------------------------------------------------------------------------

std::optional<WriteOutcome> MemoryStore::injected() {
  if (refuse_times_ == 0) return std::nullopt;
  --refuse_times_;
  return WriteOutcome{refuse_with_, name_of(refuse_with_)};
}

std::optional<WriteOutcome> MemoryStore::refusal(const std::vector<const Append*>& groups) const {
  std::uint64_t bytes = used_bytes_;
  std::map<std::pair<std::string_view, std::string_view>, Seq> next;
  for (const Append* group : groups) {
    for (const Append::Item& item : group->items) {
      const Stroke& stroke = *item.stroke;
      bytes += stroke_bytes(stroke);
      Seq& head = next[{stroke.channel, stroke.origin}];
      if (head == 0) {
        const Records* records = find(stroke.channel, stroke.origin);
        head = records == nullptr ? 0 : head_of(*records);
      }
      if (first_seq(stroke) != head + 1) {
        return WriteOutcome{WriteResult::fatal, "seq " + std::to_string(stroke.seq) + " of " + stroke.origin + " in " +
                                                    stroke.channel + " does not follow " + std::to_string(head)};
      }
      head = stroke.seq;
    }
  }
  if (bytes > map_bytes_) return WriteOutcome{WriteResult::full, "the map is full"};
  return std::nullopt;
}

bool MemoryStore::put(const Append::Item& item) {
  const Stroke& stroke = *item.stroke;
  ChannelRecords& channel = channels_[stroke.channel];
  bool has_known_op = false;
  if (stroke.gap != nullptr) {
    for (const auto& [client, ranges] : stroke.gap->ops.entries()) {
      for (const NumberRange& ops : ranges) {
        has_known_op = has_known_op || core::names_any(channel.removed_ops, client, ops) ||
                       channel.ops.lower_bound({client, ops.first}) != channel.ops.upper_bound({client, ops.last});
      }
    }
    channel.removed_ops.add(stroke.gap->ops);
  }
  if (stroke.removes != nullptr) core::add_forgotten(*stroke.removes, channel.forgotten);
  const bool duplicate =
      has_op(stroke) && (channel.removed_ops.has(stroke.client, stroke.op) ||
                         !channel.ops.try_emplace(OpKey{stroke.client, stroke.op}, KnownOp::of(stroke)).second);
  StrokePtr kept = item.stroke;
  if (kept->duplicate != duplicate) {
    auto marked = std::make_shared<Stroke>(stroke);
    marked->duplicate = duplicate;
    kept = std::move(marked);
  }
  channel.origins[stroke.origin].push_back(Record{std::move(kept), item.running_hash, false});
  index_.set_head({stroke.channel, stroke.origin, stroke.seq, item.running_hash, stroke.ts, stroke.removes != nullptr});
  index_.add_deletion(stroke);
  used_bytes_ += stroke_bytes(stroke);
  ++strokes_;
  return duplicate || has_known_op;
}

WriteOutcome MemoryStore::append(const std::vector<const Append*>& groups) {
  const Lock lock(mutex_);
  if (const auto outcome = injected()) return *outcome;
  if (const auto outcome = refusal(groups)) return *outcome;
  ++position_;
  WriteOutcome outcome;
  for (const Append* group : groups) {
    for (const Append::Item& item : group->items) {
      if (put(item)) outcome.duplicates.push_back(item.stroke->channel);
    }
  }
  return outcome;
}

std::uint64_t MemoryStore::position() const {
  const Lock lock(mutex_);
  return position_;
}

/// Gaps that lie partly under the numbers of the stroke keep the other part. An intact gap that begins earlier needs no
/// repair: it stays.
void MemoryStore::replace(Records& records, const StrokePtr& stroke) {
  const std::size_t begin = place_of(records, first_seq(*stroke));
  const std::size_t end = place_of(records, stroke->seq) + 1;
  const Record first = records[begin];
  if (!first.damaged && first_seq(*first.stroke) < first_seq(*stroke)) {
    if (first.stroke->seq < stroke->seq) replace(records, rest_of_gap(*stroke, first.stroke->seq));
    return;
  }
  const Record last = records[end - 1];
  Records now;
  if (first_seq(*first.stroke) < first_seq(*stroke)) {
    auto before = std::make_shared<Stroke>(*first.stroke);
    before->seq = first_seq(*stroke) - 1;
    now.push_back(Record{std::move(before), 0, first.damaged});
  }
  auto copy = std::make_shared<Stroke>(*stroke);
  copy->duplicate = first.stroke->duplicate;
  now.push_back(Record{std::move(copy), last.running_hash, false});
  if (last.stroke->seq > stroke->seq) {
    now.push_back(Record{rest_of_gap(*last.stroke, stroke->seq), last.running_hash, last.damaged});
  }
  for (std::size_t at = begin; at < end; ++at) {
    used_bytes_ -= stroke_bytes(*records[at].stroke);
    if (records[at].damaged) --damaged_;
  }
  for (const Record& record : now) {
    used_bytes_ += stroke_bytes(*record.stroke);
    if (record.damaged) ++damaged_;
  }
  const auto at = records.erase(records.begin() + static_cast<std::ptrdiff_t>(begin),
                                records.begin() + static_cast<std::ptrdiff_t>(end));
  records.insert(at, now.begin(), now.end());
}

WriteOutcome MemoryStore::repair(const Repair& repair) {
  const Lock lock(mutex_);
  if (const auto outcome = injected()) return *outcome;
  WriteOutcome outcome;
  for (const StrokePtr& stroke : repair.strokes) {
    const auto channel = channels_.find(stroke->channel);
    if (channel == channels_.end()) continue;
    const auto found = channel->second.origins.find(stroke->origin);
    if (found == channel->second.origins.end() || stroke->seq == 0 || stroke->seq > head_of(found->second)) continue;
    replace(found->second, stroke);
    if (stroke->gap != nullptr) channel->second.removed_ops.add(stroke->gap->ops);
    if (stroke->removes != nullptr) core::add_forgotten(*stroke->removes, channel->second.forgotten);
    if (has_op(*stroke)) channel->second.ops.try_emplace(OpKey{stroke->client, stroke->op}, KnownOp::of(*stroke));
    index_.add_deletion(*stroke);
    if (stroke->channel != kDeletionsChannel || stroke->gap == nullptr) continue;
    for (std::string& deletion : index_.deletions_in(*stroke))
      outcome.lost_deletions.push_back(std::move(deletion));
  }
  return outcome;
}

WriteOutcome MemoryStore::put_meta(const std::vector<MetaEntry>& entries) {
  const Lock lock(mutex_);
  if (const auto outcome = injected()) return *outcome;
  for (const MetaEntry& entry : entries)
    meta_[entry.name] = entry.value;
  return {};
}

std::map<std::string, std::string> MemoryStore::meta() {
  const Lock lock(mutex_);
  return meta_;
}

// ---- reading --------------------------------------------------------------------------------------------------------

Seq MemoryStore::head_of(const Records& records) {
  return records.empty() ? 0 : records.back().stroke->seq;
}

std::size_t MemoryStore::place_of(const Records& records, Seq seq) {
  // Without gaps a stroke's place is its number.
  if (seq <= records.size() && records[seq - 1].stroke->seq == seq) return seq - 1;
  const auto at = std::partition_point(records.begin(), records.end(),
                                       [seq](const Record& record) { return record.stroke->seq < seq; });
  return static_cast<std::size_t>(at - records.begin());
}

const MemoryStore::Records* MemoryStore::find(const Channel& channel, std::string_view origin) const {
  const auto found = channels_.find(channel);
  if (found == channels_.end()) return nullptr;
  const auto records = found->second.origins.find(origin);
  return records == found->second.origins.end() ? nullptr : &records->second;
}

StoreAtStart MemoryStore::at_start() {
  const Lock lock(mutex_);
  const StoreAtStart indexed = index_.at_start();
  return {channels_.size(), indexed.deletions, indexed.of_deletions, true, position_};
}

IndexAnswer MemoryStore::ask(const IndexQuery& query) {
  const Lock lock(mutex_);
  if (const auto* const give = std::get_if<GiveAway>(&query)) return give_away(*give);
  if (const auto* const add = std::get_if<AddToHistory>(&query)) return add_removed(*add);
  if (std::holds_alternative<PutToRest>(query) && used_bytes_ >= map_bytes_) return PutToRestDone{};
  if (const auto* const look_up = std::get_if<LookUp>(&query)) {
    LookedUp found = index_.answer(*look_up);
    for (std::size_t next = 0; next < found.channels.size(); ++next) {
      if (const auto channel = channels_.find(look_up->channels[next]); channel != channels_.end())
        found.channels[next].forgotten = channel->second.forgotten;
      found.channels[next].bytes = bytes_of(look_up->channels[next]);
      found.channels[next].drawing_bytes = bytes_of_drawing(drawing_of(look_up->channels[next]));
    }
    return found;
  }
  return std::visit([this](const auto& one) -> IndexAnswer { return index_.answer(one); }, query);
}

std::uint64_t MemoryStore::bytes_of(const Channel& channel) const {
  const auto found = channels_.find(channel);
  if (found == channels_.end()) return 0;
  std::uint64_t bytes = 0;
  for (const auto& [origin, records] : found->second.origins) {
    for (const Record& record : records)
      bytes += core::counted_bytes(*record.stroke);
  }
  for (const auto& [place, removed] : found->second.history)
    bytes += core::counted_bytes(*removed.stroke);
  return bytes;
}

std::uint64_t MemoryStore::bytes_of_drawing(std::string_view drawing) const {
  std::uint64_t bytes = bytes_of(Channel(drawing));
  auto part = channels_.lower_bound(file_channel(drawing, {}));
  for (; part != channels_.end() && drawing_of(part->first) == drawing; ++part)
    bytes += bytes_of(part->first);
  return bytes;
}

std::uint64_t MemoryStore::drawing_bytes(const Channel& drawing) const {
  const Lock lock(mutex_);
  return bytes_of_drawing(drawing);
}

std::optional<ChangePage> MemoryStore::changes(const ChangesWanted& wanted) {
  const Lock lock(mutex_);
  return index_.answer(wanted);
}

std::optional<NamePage> MemoryStore::names(const NamesWanted& wanted) {
  const Lock lock(mutex_);
  return index_.answer(wanted);
}

void MemoryStore::begin_process(const Epoch& process) {
  const Lock lock(mutex_);
  index_.begin_process(process);
}

GivenAway MemoryStore::give_away(const GiveAway& query) {
  GiveAway possible;
  std::uint64_t strokes = 0;
  for (const GiveAway::Item& item : query.items) {
    const auto found = channels_.find(item.channel);
    if (found == channels_.end() || !found->second.history.empty()) continue;
    possible.items.push_back(item);
    strokes += erase_records(item.channel);
  }
  return {index_.answer(possible).channels, strokes};
}

AddedToHistory MemoryStore::add_removed(const AddToHistory& query) {
  AddedToHistory added{true};
  for (const auto& [stroke, removed_at] : query.entries) {
    const Records* const records = find(query.channel, stroke->origin);
    if (records == nullptr || stroke->seq > head_of(*records)) continue;
    ChannelRecords& channel = channels_.at(query.channel);
    const Record& record = (*records)[place_of(*records, stroke->seq)];
    const bool belongs = record.damaged || core::is_gap_of(*record.stroke, *stroke);
    if (!belongs || core::is_forgotten(channel.forgotten, stroke->origin, stroke->seq) ||
        channel.history.count({stroke->origin, stroke->seq}) != 0)
      continue;
    if (!query.may_write || used_bytes_ >= map_bytes_) return {};
    channel.history[{stroke->origin, stroke->seq}] = Removed{stroke, removed_at};
    added.oldest_removed = added.oldest_removed == 0 ? removed_at : std::min(added.oldest_removed, removed_at);
  }
  if (added.oldest_removed != 0) index_.answer(query);
  return added;
}

bool MemoryStore::has_channel(const Channel& channel) const {
  const Lock lock(mutex_);
  return channels_.count(channel) != 0;
}

ReadDone MemoryStore::read(const Read& read) {
  const Lock lock(mutex_);
  ReadDone done;
  done.ticket = read.ticket;
  done.after = read.since ? Cursor() : read.after;
  const auto channel = channels_.find(read.channel);
  if (channel == channels_.end()) return done;
  const auto is_asked = [&](const Origin& origin) { return read.only.empty() || origin == read.only; };
  if (read.since) {
    for (const auto& [origin, records] : channel->second.origins) {
      // An origin's timestamps rise.
      const auto first = std::partition_point(records.begin(), records.end(),
                                              [&](const Record& record) { return record.stroke->ts < *read.since; });
      if (is_asked(origin) && first != records.begin()) done.after.set(origin, std::prev(first)->stroke->seq);
    }
  }
  done.forgotten = channel->second.forgotten;
  Page page(read, done);
  for (const auto& [origin, records] : channel->second.origins) {
    if (!is_asked(origin) || read_records(records, origin, channel->second, read, page, done)) continue;
    done.more = true;
    return done;
  }
  return done;
}

/// Adds an origin's strokes to the page. Returns false when it is full before their end.
bool MemoryStore::read_records(const Records& records, const Origin& origin, const ChannelRecords& channel,
                               const Read& read, Page& page, ReadDone& done) {
  const Seq after = done.after.at(origin);
  const auto into_page = [&page](StrokePtr stroke) { return page.add(std::move(stroke)); };
  if (read.removed == Read::Removed::alone) {
    for (StrokePtr stroke = channel.removed(origin, after + 1, head_of(records)); stroke != nullptr;
         stroke = channel.removed(origin, stroke->seq + 1, head_of(records))) {
      if (!page.add(stroke)) return false;
      done.removed_at.push_back(channel.history.at({origin, stroke->seq}).at);
    }
    return true;
  }
  for (std::size_t at = place_of(records, after + 1); at < records.size(); ++at) {
    const Record& record = records[at];
    const StrokePtr& stroke = record.stroke;
    if (!read.upto.empty() && std::max(first_seq(*stroke), after + 1) > read.upto.at(origin)) break;
    if (record.damaged) {
      done.damaged.push_back({origin, std::max(first_seq(*stroke), after + 1)});
      return true;
    }
    const auto known = [&](Seq seq) { return channel.removed(origin, seq, stroke->seq, read.since.value_or(0)); };
    bool fits = false;
    if (read.removed == Read::Removed::none) {
      fits = page.add(stroke);
    } else if (stroke->gap != nullptr) {
      fits = core::fill_gap(stroke, after + 1, known, into_page);
    } else {
      const bool is_forgotten = core::is_forgotten(channel.forgotten, origin, stroke->seq);
      fits = page.add(is_forgotten ? core::part_of_gap(*stroke, stroke->seq, stroke->seq, stroke->removes) : stroke);
    }
    if (!fits) return false;
  }
  return true;
}

StrokePtr MemoryStore::ChannelRecords::removed(const Origin& origin, Seq first, Seq last, TimeUs since) const {
  for (auto it = history.lower_bound({origin, first});
       it != history.end() && it->first.first == origin && it->first.second <= last; ++it) {
    const StrokePtr& stroke = it->second.stroke;
    if (stroke->ts >= since && !core::is_forgotten(forgotten, origin, stroke->seq)) return stroke;
  }
  return nullptr;
}

std::optional<KnownOp> MemoryStore::find_op(const Channel& channel, const ClientName& client, Op op) {
  const Lock lock(mutex_);
  const auto found = channels_.find(channel);
  if (found == channels_.end()) return std::nullopt;
  if (found->second.removed_ops.has(client, op)) return KnownOp::of_gap();
  const auto entry = found->second.ops.find(OpKey{client, op});
  return entry == found->second.ops.end() ? std::nullopt : std::optional(entry->second);
}

Op MemoryStore::highest_op(const Channel& channel, const ClientName& client) {
  const Lock lock(mutex_);
  const auto found = channels_.find(channel);
  if (found == channels_.end()) return 0;
  const auto& ops = found->second.ops;
  const auto past = ops.upper_bound(OpKey{client, UINT64_MAX});
  Op highest = past == ops.begin() || std::prev(past)->first.first != client ? 0 : std::prev(past)->first.second;
  for (const auto& [author, ranges] : found->second.removed_ops.entries()) {
    if (author == client) highest = std::max(highest, ranges.back().last);
  }
  return highest;
}

StoreUsage MemoryStore::usage() {
  const Lock lock(mutex_);
  return StoreUsage{map_bytes_, used_bytes_, used_bytes_, strokes_, channels_.size()};
}

// ---- compaction -----------------------------------------------------------------------------------------------------

Compacted MemoryStore::compact(const Compact& compact) {
  const Lock lock(mutex_);
  const std::uint64_t before = bytes_of(compact.channel);
  Compacted answer = compact_records(compact);
  answer.freed_bytes = before - bytes_of(compact.channel);
  return answer;
}

Compacted MemoryStore::compact_records(const Compact& compact) {
  Compacted answer;
  answer.ticket = compact.ticket;
  answer.channel = compact.channel;
  const auto found = channels_.find(compact.channel);
  answer.done = found == channels_.end() && compact.forget_before;
  if (found == channels_.end()) return answer;
  ChannelRecords& channel = found->second;
  if (compact.forget_before) forget(channel, compact, answer);
  std::map<Origin, Strokes> strokes;
  core::NamedStrokes named(compact.upto);
  for (const auto& [origin, records] : channel.origins) {
    for (const Record& record : records) {
      if (record.stroke->seq > compact.upto.at(origin)) break;
      if (record.damaged) answer.damaged.push_back({origin, first_seq(*record.stroke)});
      strokes[origin].push_back(record.stroke);
    }
    named.add(strokes[origin]);
  }
  if (!answer.damaged.empty()) return answer;
  const RangeSet removed = compact.removed ? *compact.removed : named.take();
  if (!compact.removed) {
    find_duplicates(channel, removed, answer.duplicates);
    core::add_unnamed(channel.forgotten, removed, compact.upto, answer.duplicates);
  }
  core::Expiry expiry(compact);
  for (const auto& [origin, old] : strokes) {
    if (old.empty()) continue;
    Records& records = channel.origins.at(origin);
    Records now;
    std::uint64_t running_hash = 0;
    const Strokes left =
        core::compacted_without_old_keys(old, removed, channel.forgotten, compact, running_hash, answer);
    if (compact.keys_since != 0) channel.removed_ops = channel.removed_ops.without(core::forgotten_ops(old, left));
    expiry.add(left);
    for (const StrokePtr& stroke : left) {
      const std::uint64_t hash = records[place_of(records, stroke->seq)].running_hash;
      now.push_back(Record{stroke, hash, false});
      used_bytes_ += stroke_bytes(*stroke);
      if (stroke->gap != nullptr) channel.removed_ops.add(stroke->gap->ops);
    }
    for (const StrokePtr& stroke : old) {
      used_bytes_ -= stroke_bytes(*stroke);
      const bool is_removed =
          stroke->gap == nullptr && (stroke->data.empty() || removed.has(stroke->origin, stroke->seq));
      if (is_removed && compact.removed_at != 0 && stroke->ts >= compact.keep_since)
        channel.history[{origin, stroke->seq}] = Removed{stroke, compact.removed_at};
    }
    const auto is_stroke = [](const auto& each) { return each->gap == nullptr; };
    answer.removed += static_cast<std::uint64_t>(std::count_if(old.begin(), old.end(), is_stroke) -
                                                 std::count_if(left.begin(), left.end(), is_stroke));
    strokes_ -= old.size() - now.size();
    now.insert(now.end(), records.begin() + static_cast<std::ptrdiff_t>(old.size()), records.end());
    records = std::move(now);
  }
  for (auto op = channel.ops.begin(); op != channel.ops.end();)
    op = channel.removed_ops.has(op->first.first, op->first.second) ? channel.ops.erase(op) : std::next(op);
  answer.done = true;
  if (!compact.removed) expiry.finish(answer);
  return answer;
}

void MemoryStore::forget(ChannelRecords& channel, const Compact& compact, Compacted& answer) {
  for (auto it = channel.history.begin(); it != channel.history.end();) {
    const auto& [place, removed] = *it;
    const bool stays = removed.at >= *compact.forget_before && removed.stroke->ts >= compact.keep_since &&
                       !core::is_forgotten(channel.forgotten, place.first, place.second);
    if (!stays) {
      it = channel.history.erase(it);
      continue;
    }
    const bool is_first = answer.oldest_removed == 0;
    answer.oldest_removed = is_first ? removed.at : std::min(answer.oldest_removed, removed.at);
    answer.oldest_removed_ts = is_first ? removed.stroke->ts : std::min(answer.oldest_removed_ts, removed.stroke->ts);
    ++it;
  }
}

Erased MemoryStore::erase(const Channel& channel) {
  const Lock lock(mutex_);
  index_.erase(channel);
  return {channel, true, erase_records(channel)};
}

std::uint64_t MemoryStore::erase_records(const Channel& channel) {
  const std::uint64_t before = strokes_;
  const auto found = channels_.find(channel);
  if (found == channels_.end()) return 0;
  for (const auto& [origin, records] : found->second.origins) {
    for (const Record& record : records) {
      used_bytes_ -= stroke_bytes(*record.stroke);
      if (record.damaged) --damaged_;
    }
    strokes_ -= records.size();
  }
  channels_.erase(found);
  return before - strokes_;
}

/// Adds the strokes that are not removed while another one with the same (client, op) is.
void MemoryStore::find_duplicates(const ChannelRecords& channel, const RangeSet& removed, RangeSet& duplicates) {
  std::map<OpKey, std::vector<const Stroke*>> by_op;
  for (const auto& [origin, records] : channel.origins) {
    for (const Record& record : records) {
      if (has_op(*record.stroke)) by_op[{record.stroke->client, record.stroke->op}].push_back(record.stroke.get());
    }
  }
  const auto is_removed = [&](const Stroke* stroke) { return removed.has(stroke->origin, stroke->seq); };
  for (const auto& [op, strokes] : by_op) {
    const bool any = (channel.removed_ops.has(op.first, op.second) && !core::is_of_key(op.first, op.second)) ||
                     std::any_of(strokes.begin(), strokes.end(), is_removed);
    for (const Stroke* stroke : strokes) {
      if (any && !is_removed(stroke) && !stroke->data.empty())
        duplicates.add(stroke->origin, {stroke->seq, stroke->seq});
    }
  }
}

// ---- faults ---------------------------------------------------------------------------------------------------------

void MemoryStore::lose_disk() {
  const Lock lock(mutex_);
  channels_.clear();
  index_ = {};
  used_bytes_ = strokes_ = damaged_ = position_ = 0;
  meta_.clear();
}

struct MemoryStore::Backup {
  std::map<Channel, ChannelRecords, std::less<>> channels;
  std::uint64_t used_bytes = 0;
  std::uint64_t strokes = 0;
  std::uint64_t damaged = 0;
  std::map<std::string, std::string> meta;
  MemoryIndex index;
  std::uint64_t position = 0;
};

std::shared_ptr<const MemoryStore::Backup> MemoryStore::backup() const {
  const Lock lock(mutex_);
  return std::make_shared<const Backup>(Backup{channels_, used_bytes_, strokes_, damaged_, meta_, index_, position_});
}

void MemoryStore::set_meta(const MetaEntry& entry) {
  const Lock lock(mutex_);
  meta_[entry.name] = entry.value;
}

void MemoryStore::restore(const Backup& backup) {
  const Lock lock(mutex_);
  channels_ = backup.channels;
  used_bytes_ = backup.used_bytes;
  strokes_ = backup.strokes;
  damaged_ = backup.damaged;
  meta_ = backup.meta;
  position_ = backup.position;
  index_ = backup.index;
}

void MemoryStore::refuse_next(WriteResult result, unsigned times) {
  const Lock lock(mutex_);
  refuse_with_ = result;
  refuse_times_ = times;
}

void MemoryStore::set_map_bytes(std::uint64_t map_bytes) {
  const Lock lock(mutex_);
  map_bytes_ = map_bytes;
}

bool MemoryStore::damage(const Channel& channel, const Origin& origin, Seq seq) {
  const Lock lock(mutex_);
  const auto found = channels_.find(channel);
  if (found == channels_.end()) return false;
  const auto records = found->second.origins.find(origin);
  if (records == found->second.origins.end() || seq == 0 || seq > head_of(records->second)) return false;
  Record& record = records->second[place_of(records->second, seq)];
  if (!record.damaged) ++damaged_;
  record.damaged = true;
  return true;
}

// ---- for checkers ---------------------------------------------------------------------------------------------------

Seq MemoryStore::head(const Channel& channel, std::string_view origin) const {
  const Lock lock(mutex_);
  const Records* records = find(channel, origin);
  return records == nullptr ? 0 : head_of(*records);
}

StrokePtr MemoryStore::intact(const Channel& channel, std::string_view origin, Seq seq) const {
  const Lock lock(mutex_);
  const Records* records = find(channel, origin);
  if (records == nullptr || seq == 0 || seq > head_of(*records)) return nullptr;
  const Record& record = (*records)[place_of(*records, seq)];
  return record.damaged ? nullptr : record.stroke;
}

bool MemoryStore::has_in_history(const Channel& channel, const Origin& origin, Seq seq) const {
  const Lock lock(mutex_);
  const auto found = channels_.find(channel);
  return found != channels_.end() && found->second.history.count({origin, seq}) != 0;
}

std::uint64_t MemoryStore::damaged() const {
  const Lock lock(mutex_);
  return damaged_;
}

}  // namespace inkmesh::store
