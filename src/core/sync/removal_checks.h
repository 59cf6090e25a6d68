// The rule: a removal never reaches a stroke that is drawn after the removal was accepted, or long after it arrived.
//
// A client can name any numbers, so a removal is stored as it is only if its strokes are known to exist, or if their process has ended.
// Mostly this node has the strokes. Otherwise the removal waits while peers are asked for their heads, which takes one round trip.
// Numbers that their process has not used yet are left out. What the answers leave open is stored as unproven (model/unproven_removals.h),
// so that erasing also works while the only node with a stroke is cut off.
//
// The question is a HeadsWanted. Its answer has no request number, and a peer without strokes gives none. So a Fetch of a number that no
// stroke can have follows, and its LacksStroke marks the end of that peer's answer.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string_view>
#include <vector>

#include "core/log/basics.h"
#include "core/sync/catch_up.h"
#include "inkmesh/event.h"
#include "model/unproven_removals.h"

namespace inkmesh::core {

/// True if the publish removes strokes that `own`, this process, has not drawn yet, or has drawn for others while the publish waited.
bool lists_undrawn(const ChannelLog& log, const Origin& own, const Publish& publish);

class RemovalChecks : Basics {
 public:
  RemovalChecks(const Basics& basics, const CatchUp& catch_up) : Basics(basics), catch_up_(catch_up) {}

  /// False if the publish may be stored as it is. `log`: its channel, which is loaded.
  bool is_needed(const ChannelLog& log, const Publish& publish) const;
  /// Begins or continues the check of a publish. True once it has ended, which may have replaced `publish.removes`. The publish must stay
  /// in place until forget().
  bool passes(ChannelLog& log, Publish& publish);
  /// For a publish that has to wait, as soon as its channel is loaded: strokes that are drawn meanwhile stay out of its reach.
  void limit_reach(ChannelLog& log, Publish& publish);
  /// A client's removals may list what it has published before them. `before`: this process's last stroke before that publish.
  void extend_reach(ConnId conn, const ChannelLog& log, Seq before);
  void forget(Publish& publish);

  /// Returns the connection whose removal has passed with this answer.
  std::optional<ConnId> on_answer(NodeIx peer, const LacksStroke& lacks);
  /// Ends the checks whose time is over. `ends_all`: and all others, because too many events wait.
  void expire(bool ends_all);

 private:
  struct Check {
    ChannelRef log;
    Publish* publish = nullptr;
    std::vector<NodeIx> awaited = {};   ///< ascending
    std::vector<NodeIx> answered = {};  ///< ascending
    MonotonicMs not_before_ms = 0;      ///< answers that prove too little do not end it earlier
    MonotonicMs until_ms = 0;
    TimeUs late_us = 0;  ///< strokes of this last period are out of its reach
  };
  using Checks = std::map<std::uint64_t, Check>;
  /// A name under which a removal lists strokes that may not exist yet.
  struct Doubt {
    const RangeKey* key = nullptr;
    Seq named = 0;               ///< the last number that it lists
    Seq head = 0;                ///< the last stroke of that process at this node or any peer
    std::optional<NodeIx> node;  ///< whose process it is, as far as known
  };
  using Doubts = std::map<std::string_view, Doubt>;  ///< by name

  /// `answered`: the peers that have answered since the removal arrived.
  Doubts doubts_of(const ChannelLog& log, const RangeSet& removes, const std::vector<NodeIx>& answered) const;
  bool has_ended(const Doubt& doubt, const std::vector<NodeIx>& answered) const;
  std::optional<NodeIx> peer_with(std::string_view epoch) const;
  /// A time that is earlier than that of any stroke which this process numbers from now on.
  TimeUs time_of(std::string_view epoch) const;
  /// It has an unproven name with a time that has not come yet, or a mark whose epoch no process can have.
  bool has_false_name(const RangeSet& removes) const;

  void begin(ChannelLog& log, Publish& publish);
  /// Returns false if the check has to go on. `is_late`: it must end.
  bool try_to_end(Checks::iterator entry, bool is_late);
  bool knows_last_stroke(const Check& check, std::string_view epoch) const;
  /// The removal without the strokes that do not exist, and with those that may exist as unproven.
  RangeSet rewritten(const Check& check, const Doubts& doubts) const;

  const CatchUp& catch_up_;
  Checks running_;                                   ///< by number. DelayedEvents bounds them
  std::map<const Publish*, std::uint64_t> numbers_;  ///< of running checks, and of ended ones until forget()
  std::set<Publish*> guesses_;                       ///< waiting removals with an `own_reach`
  std::uint64_t last_number_ = 0;
};

}  // namespace inkmesh::core
