// A stroke: one stored event of a channel. A removal is a stroke that names others. What is left of removed strokes is a
// gap: one entry in place of consecutive strokes of an origin.
#pragma once

#include <memory>
#include <string>

#include "inkmesh/range_set.h"
#include "inkmesh/small_vector.h"
#include "inkmesh/types.h"

namespace inkmesh {

/// What is left of consecutive strokes of one origin.
struct Gap {
  Seq first = 0;                   ///< the number of the first of them. Stroke::seq is that of the last one
  std::uint64_t running_hash = 0;  ///< after the last one, see next_running_hash()
  RangeSet ops;                    ///< for each client the ops of these strokes: a repeated publish is recognized
};

/// Also a gap: it has `channel`, `origin`, `seq`, `ts`, `gap` and perhaps `removes`.
struct Stroke {
  Channel channel;
  Origin origin;
  Seq seq = 0;
  TimeUs ts = 0;
  ClientName client;
  Op op = 0;
  /// The client's JSON, unchanged: at most kDataBytesMax bytes and kDataDepthMax levels. Empty: the stroke only removes.
  std::string data;
  /// This node had another stroke of the same (channel, client, op) when it stored this one. Nodes may differ in this
  /// mark: it is not part of the stroke's content.
  bool duplicate = false;
  /// The id of the user whose token allowed the publish; empty: the client had none.
  std::string user = {};
  /// The strokes that this one removes: for each origin their numbers. A gap has those that the removals in it named. Null:
  /// none.
  std::shared_ptr<const RangeSet> removes = {};
  std::shared_ptr<const Gap> gap = {};  ///< null: an ordinary stroke
};

/// The first number that the entry stands for. The last one is `seq`.
inline Seq first_seq(const Stroke& stroke) {
  return stroke.gap == nullptr ? stroke.seq : stroke.gap->first;
}

/// A stroke does not change once it is numbered. Threads share it.
using StrokePtr = std::shared_ptr<const Stroke>;
using Strokes = SmallVector<StrokePtr>;

/// True if a client published it, and may publish it again. Nodes also remove strokes by themselves: `client` is then the
/// node's origin.
inline bool has_op(const Stroke& stroke) {
  return stroke.gap == nullptr && stroke.client != stroke.origin;
}

/// The part of a gap past `seq`.
StrokePtr rest_of_gap(const Stroke& whole, Seq seq);

/// About the bytes of a stroke in a message. Bounds count with it.
inline std::size_t stroke_bytes(const Stroke& stroke) {
  const std::size_t removal_bytes = (stroke.removes == nullptr ? 0 : stroke.removes->memory_bytes()) +
                                    (stroke.gap == nullptr ? 0 : stroke.gap->ops.memory_bytes());
  return 128 + stroke.channel.size() + stroke.origin.size() + stroke.client.size() + stroke.data.size() +
         stroke.user.size() + removal_bytes;
}

/// 64-bit hash of a channel's name. Its homes follow from it, and nodes tell each other by it which channels are open. The
/// files of a drawing have the drawing's hash.
std::uint64_t channel_hash(std::string_view channel);

/// The running hash of an origin's strokes in a channel: the hash after `stroke`, from the one before it (0 before the
/// first). It covers origin, seq, ts, client, op, data, user and removes. The hash after a gap is stored in the gap. Equal
/// heads with different running hashes are a fork: two nodes have other strokes under the same numbers.
std::uint64_t next_running_hash(std::uint64_t previous, const Stroke& stroke);

/// Hash of the content of a publish: a repeated publish has the same, a reused op another one. `removes` may be null.
std::uint64_t data_hash(std::string_view data, const RangeSet* removes = nullptr);

}  // namespace inkmesh
