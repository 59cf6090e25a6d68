// Notes: short messages between nodes, which travel as text. wire/note_codec.h has their bytes.
#pragma once

#include <cstdint>
#include <variant>
#include <vector>

#include "inkmesh/types.h"

namespace inkmesh {

/// The sender has a health problem, so the receiver must not send its clients there. See core/clients/admission.h.
struct Unfit {};

/// The sender has no intact copy of that stroke. Answers a Fetch.
struct LacksStroke {
  Channel channel;
  Origin origin;
  Seq seq = 0;
};

/// Asks for the running hash of an origin at `seq`. See core/sync/running_hashes.h.
struct HashWanted {
  Channel channel;
  Origin origin;
  Seq seq = 0;
};

struct HashFound {
  Channel channel;
  Origin origin;
  Seq seq = 0;
  std::uint64_t hash = 0;
};

/// Strokes of the channel were removed permanently. See core/retention/former_readers.h.
struct Expunged {
  Channel channel;
};

/// The sender's progress in a change of the node list. See core/rebalance/list_change.h.
struct ListProgress {
  /// The numbers are sent.
  enum class Stage : std::uint8_t { waiting = 0, moved = 1, taken = 2 };

  std::uint64_t list_hash = 0;  ///< of the sender's next list, or of the one that it has taken; 0: there is no change
  Stage stage = Stage::waiting;
  bool receiver_joins = false;  ///< the receiver is only on that list
};

/// The sender is joining, and has acknowledged strokes before it knew that. See Membership::note_uncounted().
struct Uncounted {};

/// The sender is about to drop its copies of these channels. See core/rebalance/extra_copies.h.
struct DroppingCopies {
  std::vector<Channel> channels;  ///< their names take less than kDataBytesMax
};

/// Ends a batch of DroppingCopies, and asks the receiver to agree.
struct MayDropCopies {
  std::uint64_t batch = 0;
  std::uint64_t list_hash = 0;
};

/// The sender no longer counts the receiver's copies of that batch.
struct DropCopies {
  std::uint64_t batch = 0;
  std::uint64_t list_hash = 0;
};

struct Note {
  using Body = std::variant<Unfit, LacksStroke, HashWanted, HashFound, Expunged, ListProgress, Uncounted,
                            DroppingCopies, MayDropCopies, DropCopies>;
  Body body;
};

}  // namespace inkmesh
