#include "checker.h"

#include <algorithm>

#include "model/clash_ops.h"
#include "model/deleted_channels.h"
#include "model/removal_marks.h"
#include "model/shapes.h"
#include "places.h"

namespace inkmesh::sim {
namespace {

std::string name_of(const Stroke& stroke) {
  return stroke.origin + ":" + std::to_string(stroke.seq) + " (" + stroke.client + "/" + std::to_string(stroke.op) +
         ")";
}

void add_to_lists(const StrokePtr& stroke, Checker::ChannelRecord& record) {
  if (stroke->removes != nullptr) {
    record.removed.add(*stroke->removes);
    record.removals.push_back(stroke);
  }
  if (stroke->data.empty()) return;
  Strokes& copies = record.copies[{stroke->client, stroke->op}];
  for (const StrokePtr& other : copies)
    record.duplicates.insert(record.duplicates.end(), {{stroke, other}, {other, stroke}});
  copies.push_back(stroke);
}

/// A node may store parts of a removal as unproven. RemovalWatch checks what becomes of them.
bool is_as_sent(const Stroke& stroke, const Checker::Sent& sent) {
  return stroke.data == sent.data &&
         data_hash(stroke.data, stroke.removes.get()) == data_hash(sent.data, sent.removes.get());
}

/// A node drops a version of a finished shape, and a replacement of a stroke of whose shape nothing is left.
bool is_late_version(const Checker::ChannelRecord& record, const Checker::Sent& sent) {
  if (sent.data.empty() || sent.removes == nullptr) return false;
  if (const std::string* const shape = core::replacement_mark_in(*sent.removes))
    return core::is_finished(record.removed, *shape);
  if (!sent.replaces) return false;
  const auto is_gone = [&record](const Origin& origin, Seq seq, const StrokePtr& stroke) {
    return core::is_marked(record.removed, origin, seq, core::kExpunged) ||
           (stroke != nullptr && !stroke->data.empty() && core::is_finished(record.removed, core::shape_of(*stroke)));
  };
  // A liar's ranges can be far longer than the log.
  for (const auto& [origin, strokes] : record.strokes) {
    for (const NumberRange& range : sent.removes->of(origin)) {
      for (Seq seq = range.first; seq <= std::min<Seq>(range.last, strokes.size()); ++seq) {
        if (is_gone(origin, seq, strokes[seq - 1])) return true;
      }
    }
  }
  return false;
}

/// A node may count a copy on a lost disk until it notices that the peer has restarted.
constexpr SimUs kLossUnnoticedUs = 4_s;

}  // namespace

void Checker::violation(const Channel& channel, const std::string& text, const std::string& topic) {
  if (!violation_) violation_ = Violation{agenda_.now(), channel, text, topic};
}

std::vector<std::pair<Origin, Seq>> Checker::named_strokes() const {
  std::vector<std::pair<Origin, Seq>> concerned;
  const auto record = violation_ ? channels_.find(violation_->channel) : channels_.end();
  if (record == channels_.end()) return concerned;
  std::string text = violation_->text + " ";
  for (char& each : text) {
    if (each == '(' || each == ')' || each == ',' || each == ';') each = ' ';
  }
  for (const auto& [origin, strokes] : record->second.strokes) {
    for (Seq seq = 1; seq <= strokes.size(); ++seq) {
      const StrokePtr& stroke = strokes[seq - 1];
      const bool place = text.find(origin + ":" + std::to_string(seq) + " ") != std::string::npos;
      const bool op = stroke && text.find(stroke->client + "/" + std::to_string(stroke->op) + " ") != std::string::npos;
      if (place || op) concerned.emplace_back(origin, seq);
    }
  }
  return concerned;
}

// ---- events

void Checker::published(const Channel& channel, const ClientName& client, Op op, const Sent& sent) {
  ChannelRecord& record = channels_[channel];
  const auto [first, is_new] = record.sent.try_emplace({client, op}, sent);
  if (is_new || first->second.data == sent.data) return;
  record.clashing.emplace(first->first, sent);
  // Nodes may publish either of the two again.
  for (const std::string& data : {first->second.data, sent.data}) {
    if (!data.empty())
      record.clashing.emplace(std::pair(client, core::op_after_clash(op, data_hash(data))), Sent{data, nullptr});
  }
}

bool Checker::same(const Stroke& a, const Stroke& b) const {
  return a.ts == b.ts && a.client == b.client && a.op == b.op && a.data == b.data && same_removes(a, b.removes);
}

bool Checker::same_removes(const Stroke& stroke, const std::shared_ptr<const RangeSet>& removes) {
  const RangeSet none;
  return (stroke.removes == nullptr ? none : *stroke.removes) == (removes == nullptr ? none : *removes);
}

void Checker::check_new(const ChannelRecord& record, const Stroke& stroke) {
  if (has_op(stroke)) {
    const auto sent = record.sent.find({stroke.client, stroke.op});
    const auto [begin, end] = record.clashing.equal_range({stroke.client, stroke.op});
    const bool clashes =
        std::any_of(begin, end, [&stroke](const auto& other) { return is_as_sent(stroke, other.second); });
    if (!clashes && sent == record.sent.end()) {
      violation(stroke.channel, "no client published " + name_of(stroke));
    } else if (!clashes && stroke.client != kLiar && !is_as_sent(stroke, sent->second)) {
      violation(stroke.channel, name_of(stroke) + " has other data than was published");
    }
  }
  if (stroke.ts > kNumberMax) violation(stroke.channel, name_of(stroke) + " has a ts of 2^53 or more");
}

void Checker::observed(const StrokePtr& stroke) {
  // What a gap stands for was observed before it was removed.
  if (stroke->gap != nullptr) return;
  ChannelRecord& record = channels_[stroke->channel];
  std::vector<StrokePtr>& strokes = record.strokes[stroke->origin];
  if (stroke->seq == 0 || !valid_origin(stroke->origin)) {
    violation(stroke->channel, "invalid origin or seq: " + name_of(*stroke));
    return;
  }
  if (strokes.size() < stroke->seq) strokes.resize(stroke->seq);
  StrokePtr& known = strokes[stroke->seq - 1];
  if (known == stroke) return;
  if (known) {
    if (!same(*known, *stroke)) {
      violation(stroke->channel, "two contents: " + name_of(*known) + " and " + name_of(*stroke));
    }
    return;
  }
  known = stroke;
  check_new(record, *stroke);
  add_to_lists(stroke, record);
  const Seq seq = stroke->seq;
  const bool after = seq < 2 || !strokes[seq - 2] || strokes[seq - 2]->ts < stroke->ts;
  const bool before = seq >= strokes.size() || !strokes[seq] || strokes[seq]->ts > stroke->ts;
  if (!after || !before)
    violation(stroke->channel, "the ts of " + name_of(*stroke) + " does not increase with its seq");
}

std::vector<NodeId> Checker::holders(const Channel& channel, const Origin& origin, Seq seq) const {
  std::vector<NodeId> nodes;
  for (NodeIndex node = 0; node < disks_.size(); ++node) {
    if (disks_[node]->head(channel, origin) >= seq) nodes.push_back(ids_[node]);
  }
  return nodes;
}

void Checker::acked(const SendAck& ack, const ClientName& client, Op op, const NodeList& list) {
  ++acks_;
  ChannelRecord& record = channels_[ack.channel];
  if (ack.removed) return check_removed(ack.channel, record, client, op, list);
  const std::string name =
      "ack of " + client + "/" + std::to_string(op) + " at " + ack.origin + ":" + std::to_string(ack.seq);
  const auto strokes = record.strokes.find(ack.origin);
  const StrokePtr stroke = strokes == record.strokes.end() || ack.seq == 0 || strokes->second.size() < ack.seq
                               ? nullptr
                               : strokes->second[ack.seq - 1];
  if (!stroke) {
    violation(ack.channel, name + ": no node has stored it");
    return;
  }
  const bool removes_op = !has_op(*stroke) && record.removed_by_op.count({client, op}) != 0;
  if (!removes_op && (stroke->client != client || stroke->op != op))
    violation(ack.channel, name + " is for " + name_of(*stroke));
  if (stroke->ts != ack.ts) violation(ack.channel, name + " has another ts");
  if (ack.copies < list.ack) violation(ack.channel, name + " says " + std::to_string(ack.copies) + " copies");
  const unsigned there = copies(ack.channel, ack.origin, ack.seq);
  const bool lost = last_disk_loss_ && *last_disk_loss_ + kLossUnnoticedUs > agenda_.now();
  if (there < ack.copies && !lost && !record.delete_asked) {
    violation(ack.channel,
              name + " says " + std::to_string(ack.copies) + " copies, there are " + std::to_string(there));
  }
  if (!lost && !record.delete_asked && !is_quorum(list, holders(ack.channel, ack.origin, ack.seq)))
    violation(ack.channel, name + ": its copies are on too few machines, or in too few zones");
  // With `ack` 1, the only copy may have been lost a moment before the ack.
  if (there == 0 && lost && list.ack == 1) return;
  record.acked.push_back(Acked{agenda_.now(), ack.origin, ack.seq});
}

void Checker::check_removed(const Channel& channel, const ChannelRecord& record, const ClientName& client, Op op,
                            const NodeList& list) {
  const auto sent = record.sent.find({client, op});
  if (sent != record.sent.end() && is_late_version(record, sent->second)) return;
  bool is_removed = false;
  bool is_durable = false;
  for (const auto& [origin, strokes] : record.strokes) {
    for (const StrokePtr& stroke : strokes) {
      if (stroke == nullptr || stroke->client != client || stroke->op != op) continue;
      is_removed = is_removed || stroke->data.empty() || record.removed.has(origin, stroke->seq) ||
                   core::is_forgotten(record.removed, origin, stroke->seq);
      // The client stops sending the stroke, but what it removes must stay removed.
      is_durable = is_durable || stroke->removes == nullptr || is_quorum(list, holders(channel, origin, stroke->seq));
      // "Removed strokes that can reappear" in docs/reference/reliability.md: such a stroke becomes a gap without a quorum.
      if (core::is_forgotten(record.removed, origin, stroke->seq)) is_durable = true;
    }
  }
  const std::string name = client + "/" + std::to_string(op);
  if (!is_removed) violation(channel, name + " is called removed, and nobody has removed it");
  // Nodes count these copies when they compact, which can be long before the retry.
  const bool same_copies = !has_lost_a_disk() && !record.delete_asked && options_.list_change == ListChange::none;
  if (!is_durable && same_copies) violation(channel, "the removal " + name + " is acknowledged with too few copies");
}

void Checker::deleted(const Channel& channel) {
  ChannelRecord& record = channels_[channel];
  if (record.deleted) return;
  record.deleted = agenda_.now();
  // The deletion is a stroke itself. Of several, the one on most disks was acknowledged.
  const std::string deletion = core::DeletedChannels::deletion_of(channel);
  ChannelRecord& deletions = channels_[kDeletionsChannel];
  Acked acked{agenda_.now(), {}, 0};
  unsigned most = 0;
  for (const auto& [origin, strokes] : deletions.strokes) {
    for (const StrokePtr& stroke : strokes) {
      if (stroke == nullptr || stroke->data != deletion || copies(kDeletionsChannel, origin, stroke->seq) <= most)
        continue;
      most = copies(kDeletionsChannel, origin, stroke->seq);
      acked.origin = origin;
      acked.seq = stroke->seq;
    }
  }
  if (most == 0) return violation(channel, "is called deleted, and no node has stored that");
  deletions.acked.push_back(acked);
}

void Checker::complete(const NodeId& id, const Channel& channel, const Cursor& cursor, SimUs begun) {
  if (channels_[channel].delete_asked) return;
  for (const Acked& acked : channels_[channel].acked) {
    if (acked.at + options_.complete_grace_us >= begun) return;
    if (cursor.at(acked.origin) < acked.seq) {
      violation(channel, id + " complete without " + acked.origin + ":" + std::to_string(acked.seq) +
                             ", which was acknowledged " + std::to_string((begun - acked.at) / 1000) +
                             " ms before the request");
      return;
    }
  }
}

// ---- for the faults

bool Checker::has_stored_strokes(const NodeId& node) const {
  return disks_[static_cast<std::size_t>(std::find(ids_.begin(), ids_.end(), node) - ids_.begin())]->position() != 0;
}

bool Checker::has_other_copy(NodeIndex node, const Channel& channel, const Origin& origin, Seq seq) const {
  for (NodeIndex other = 0; other < disks_.size(); ++other) {
    if (other != node && disks_[other]->intact(channel, origin, seq)) return true;
  }
  return false;
}

bool Checker::expendable(NodeIndex node) const {
  for (const auto& [channel, record] : channels_) {
    if (record.delete_asked) continue;
    for (const Acked& acked : record.acked) {
      if (!has_other_copy(node, channel, acked.origin, acked.seq)) return false;
    }
    for (const auto& [origin, strokes] : record.strokes) {
      for (Seq seq = 1; seq <= strokes.size(); ++seq) {
        // A damaged record must have an intact copy on a third disk.
        for (NodeIndex other = 0; other < disks_.size(); ++other) {
          if (other == node || disks_[other]->head(channel, origin) < seq) continue;
          if (!disks_[other]->intact(channel, origin, seq) && !has_other_copy(node, channel, origin, seq)) return false;
        }
      }
    }
  }
  return true;
}

Cursor Checker::stored(const Channel& channel) const {
  Cursor stored;
  const auto record = channels_.find(channel);
  if (record == channels_.end()) return stored;
  for (const auto& [origin, strokes] : record->second.strokes) {
    for (const store::MemoryStore* disk : disks_)
      stored.raise(origin, disk->head(channel, origin));
  }
  return stored;
}

}  // namespace inkmesh::sim
