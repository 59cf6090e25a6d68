#include "core/clients/publish.h"

#include <algorithm>
#include <utility>

#include "base/reserved_names.h"
#include "base/size_text.h"
#include "core/sync/removal_checks.h"
#include "inkmesh/problem_codes.h"
#include "model/clash_ops.h"
#include "model/drawing_size.h"
#include "model/idempotency_keys.h"
#include "model/removal_marks.h"
#include "model/shapes.h"
#include "model/unproven_removals.h"

namespace inkmesh::core {
namespace {

/// The origins in one removal of this node. With their marks and the longest node ids they fit into kRemovesBytesMax.
constexpr std::ptrdiff_t kOriginsPerRemoval = 400;
/// The ranges of finished shapes in one stroke. With the longest names they take less than half of kRemovesBytesMax.
constexpr std::size_t kFinishedPerRemoval = 200;

/// Moves the contents out of the publish.
Stroke take_stroke(Publish& publish) {
  Stroke stroke;
  stroke.client = std::move(publish.client);
  stroke.op = publish.op;
  stroke.data = std::move(publish.data);
  stroke.user = std::move(publish.user);
  stroke.removes = std::move(publish.removes);
  return stroke;
}

/// This node's removal of one stroke, which a client has named by its op.
Stroke removal_of(const KnownOp& named, std::string user) {
  Stroke removal;
  removal.user = std::move(user);
  RangeSet strokes;
  strokes.add(named.origin, {named.seq, named.seq});
  removal.removes = std::make_shared<const RangeSet>(std::move(strokes));
  return removal;
}

/// A version of a finished shape is not stored, unless it has a permanent removal of its own.
bool is_late_version(const ChannelLog& log, const Publish& publish) {
  if (publish.replaces_expunged) return true;
  if (log.view.permanent.finished().empty() || publish.data.empty() || publish.removes == nullptr) return false;
  const std::string* const shape = replacement_mark_in(*publish.removes);
  return shape != nullptr && is_finished(log.view.permanent.finished(), *shape) && !removes_for_good(*publish.removes);
}

Refusal reused_op(const Publish& publish, const KnownOp& known) {
  if (!known.removed && is_of_key(publish.client, publish.op)) {
    Refusal refusal{ErrorCode::op_reused,
                    "this Idempotency-Key was used for other data. A repetition must be the same, byte for byte"};
    refusal.problem = ProblemCode::key_reused;
    return refusal;
  }
  const char* const use = known.removed
                              ? "a stroke that was removed. Use a new op, or add \"retry\":true to a repetition"
                              : "other data. Use a new op, or repeat the same data, byte for byte";
  return {ErrorCode::op_reused, "op " + std::to_string(publish.op) + " of this client was used for " + use};
}

/// With `rate_limited`, every client keeps its change, repeats it, and stays at this node.
Refusal frozen_drawing() {
  // The close frame of a Yjs client has room for 123 bytes.
  Refusal refusal{ErrorCode::rate_limited, "the drawing is frozen: send the change again when it is unfrozen",
                  kFrozenRetryMs};
  refusal.problem = ProblemCode::drawing_frozen;
  return refusal;
}

/// For the log.
std::string removed_thing(const Channel& channel) {
  if (is_document(channel)) return "the history of the document " + Channel(drawing_of(channel));
  return (is_file(channel) ? "the file " : "strokes of ") + channel;
}

Refusal unknown_op(const Channel& channel) {
  Refusal refusal{ErrorCode::not_found, "no node knows a stroke with this op"};
  if (has_room_prefix(channel)) {
    refusal.message +=
        ". Edits of a Yjs document are not removed one by one: delete the text in an editor, or the whole document "
        "with "
        "DELETE /documents/ROOM";
  }
  return refusal;
}

}  // namespace

void Publisher::publish(ChannelLog& log, Publish&& publish) {
  if (!publish.next_client.empty() && !find_op(publish) && !must_ask_peers(log, publish)) {
    publish.client = std::exchange(publish.next_client, {});
    publish.known.reset();
    publish.is_op_unread = true;
    publish.has_asked_peers = false;
    Event renamed = std::move(publish);
    return router_.admit(renamed);
  }
  const Asker asker{publish.conn, publish.id, publish.arrived_us};
  const std::string caller = publish.caller;
  const RangeSet finished = publish.finished;
  const Strokes bystanders = std::move(publish.bystanders);
  Decision decision = decide(log, std::move(publish));
  if (auto* const stroke = std::get_if<Stroke>(&decision)) {
    if (!caller.empty()) turn_.log(Severity::info, caller + " permanently removes " + removed_thing(log.name));
    for (const StrokePtr& bystander : bystanders)
      append_uncounted(log, after_clash(*bystander));
    if (!finished.empty()) add_finished(log, finished, *stroke);
    const StrokePtr numbered = append(log, std::move(*stroke));
    acks_.add(log, numbered->origin, {numbered->seq, asker, numbered->ts});
  } else if (const auto* const known = std::get_if<KnownOp>(&decision)) {
    ++duplicates_;
    if (known->removed) {
      turn_.emit(SendAck{asker.conn, asker.id, log.name, {}, 0, 0, 0, false, true});
    } else {
      acks_.add(log, known->origin, {known->seq, asker, known->ts, true});
    }
  } else if (auto* const repeated = std::get_if<Publish>(&decision)) {
    repeated_.add(std::move(*repeated));
  } else {
    auto& refusal = std::get<Refusal>(decision);
    if (refusal.lacks_strokes) catch_up_.request_round(log);
    turn_.emit(error_for(asker, std::move(refusal)));
  }
}

/// What does not fit into the removal is published before it, so that the removal's ack covers all of it.
void Publisher::add_finished(ChannelLog& log, const RangeSet& finished, Stroke& removal) {
  RangeSet::Entries part;
  for (const auto& [name, ranges] : finished.entries()) {
    for (const NumberRange& range : ranges) {
      if (part.size() == kFinishedPerRemoval) publish_removal(log, RangeSet(std::exchange(part, {})));
      part.emplace_back(name, RangeSet::Ranges{range});
    }
  }
  removal.removes = with_added(removal.data, *removal.removes, RangeSet(std::move(part)));
}

Publisher::Decision Publisher::decide(const ChannelLog& log, Publish&& publish) const {
  if (log.deleted()) return Refusal{ErrorCode::deleted, "the channel was deleted"};
  // A publish of a known op is answered even while new ones are refused.
  const std::optional<KnownOp> known = find_op(publish);
  // A gap cannot tell whether the data is the same. Nodes choose the ops of files and documents, and never reuse one.
  if (known && known->removed)
    return publish.retry || drawing_of(log.name) != log.name ? Decision(*known) : reused_op(publish, *known);
  if (known && !publish.removes_op) {
    if (known->data_hash == data_hash(publish.data, publish.removes.get())) return *known;
    return reused_op(publish, *known);
  }
  if (is_late_version(log, publish)) return KnownOp::of_gap();
  if (publish.lacks_admin && log.frozen()) return frozen_drawing();
  // A publish that only removes makes room.
  const bool no_room = publish.data.empty() ? fill_.refuse_removals : fill_.refuse_publishes;
  if (auto refused = refusal(no_room || out_of_space())) return std::move(*refused);
  // Otherwise a flood of new drawings would use up the memory, and the strokes of people who draw would be refused too.
  if (!logs_.has_room_for(log) && !interest_.ours(log.hash)) {
    return Refusal{ErrorCode::unavailable, "the node is short of memory for more drawings", 500};
  }
  if (logs_.lacks_own(log)) {
    return Refusal{ErrorCode::unavailable,
                   "the node needs the drawing from its homes first, and none has answered; use another node",
                   kRoundAgainMs, true};
  }
  if (known) return within_limit(log, removal_of(*known, std::move(publish.user)), publish);
  // RemovalChecks has dealt with the strokes of all other processes.
  if (lists_undrawn(log, logs_.own(), publish))
    return Refusal{ErrorCode::bad_message, "`removes` names strokes that nobody has drawn yet"};
  if (must_ask_peers(log, publish)) {
    if (repeated_.has_room(publish.conn)) return std::move(publish);
    return Refusal{ErrorCode::rate_limited, "too many repeated publishes wait", 1000};
  }
  if (publish.removes_op) return unknown_op(log.name);
  return within_limit(log, take_stroke(publish), publish);
}

Publisher::Decision Publisher::within_limit(const ChannelLog& log, Stroke&& stroke, const Publish& publish) const {
  const Allowance allowance =
      std::max(publish.allowance, stroke.data.empty() ? Allowance::twice_the_limit : Allowance::limit);
  const std::uint64_t more_bytes = counted_bytes(stroke) + publish.announced_bytes;
  const std::uint64_t limit = size_limits_.exceeded_by(log, more_bytes, allowance);
  if (limit == 0) {
    if (allowance != Allowance::limit || size_limits_.has_room(log, more_bytes)) return std::move(stroke);
    // Without a `limit`, so that the client tries another node.
    return Refusal{ErrorCode::storage_full,
                   "the store is too full for large drawings. Delete some, or check storage.map_size and the disk",
                   kFullRetryMs};
  }
  // The close frame of a Yjs client has room for 123 bytes.
  const char* const remedy = stroke.data.empty() ? "At twice that size, only its owner can remove anything"
                                                 : "Remove something permanently, or raise the limit";
  return Refusal{ErrorCode::storage_full,
                 "the drawing is full: its size limit is " + format_size(limit) + " (size_limits). " + remedy,
                 kFullRetryMs, false, limit};
}

bool Publisher::must_ask_peers(const ChannelLog& log, const Publish& publish) const {
  const bool may_be_known = publish.retry || (publish.checks_op && !log.self_home);
  return may_be_known && !publish.has_asked_peers && !catch_up_.up_to_date(log) && !repeated_.peers_to_ask(log).empty();
}

/// The stroke that has the publish's op, as far as this node knows.
std::optional<KnownOp> Publisher::find_op(const Publish& publish) const {
  if (auto pending = logs_.pending_op(publish.channel, publish.client, publish.op)) return pending;
  // The store still knows the op of a lost stroke. It is stored again.
  const bool lost = publish.known && lost_.has(publish.channel, publish.known->origin, publish.known->seq);
  return lost ? std::nullopt : publish.known;
}

std::optional<Refusal> Publisher::refusal(bool no_room) const {
  if (draining_) return Refusal{ErrorCode::unavailable, "the node is about to stop: use another one"};
  if (membership_.rivals().superseded()) {
    return Refusal{ErrorCode::unavailable, membership_.rivals().why_superseded() + "; use another node", 1000};
  }
  if (!excluded_.empty()) return Refusal{ErrorCode::unavailable, excluded_ + "; use another node", 1000};
  if (clocks_.is_wrong()) {
    return Refusal{ErrorCode::unavailable, "the node's clock is " + clocks_.error(), 5000};
  }
  if (no_room) return Refusal{ErrorCode::storage_full, kStoreFullText, 5000};
  if (memory_full_) return Refusal{ErrorCode::unavailable, "the node is short of memory", 500};
  if (!logs_.takes_publishes()) return Refusal{ErrorCode::unavailable, "the node's disk is behind", 250};
  return std::nullopt;
}

StrokePtr Publisher::append(ChannelLog& log, Stroke&& stroke) {
  ++accepted_;
  return append_uncounted(log, std::move(stroke));
}

StrokePtr Publisher::append_uncounted(ChannelLog& log, Stroke&& stroke) {
  StrokePtr numbered = logs_.number(log, std::move(stroke));
  if (logs_.durability() == Durability::async) {
    fan_out_.deliver(log, log.of_own(), numbered);
    forwarding_.forward(log);
  }
  return numbered;
}

void Publisher::remove(ChannelLog& log, const RangeSet& strokes) {
  const RangeSet::Entries& all = strokes.entries();
  for (auto next = all.begin(); next != all.end();) {
    const auto first = std::exchange(next, next + std::min(kOriginsPerRemoval, all.end() - next));
    RangeSet part(RangeSet::Entries(first, next));
    add_marked(part, kOutdated);
    publish_removal(log, std::move(part));
  }
}

void Publisher::publish_removal(ChannelLog& log, RangeSet removes) {
  if (log.deleted() || logs_.lacks_own(log)) return;
  Stroke removal;
  removal.removes = std::make_shared<const RangeSet>(std::move(removes));
  append(log, std::move(removal));
}

}  // namespace inkmesh::core
