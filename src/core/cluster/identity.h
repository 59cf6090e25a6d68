// The cluster to which this node's store belongs. A node refuses a process whose store belongs to another one.
//
// The first node of the list picks a random id once it has met all others, and none of them has one. A node without an id adopts that of
// its first peer. Until then only the addresses protect it (membership.h).
//
// A copied or restored store at another address keeps its id only if an original store confirms it. If all stores are such copies, they found
// a new cluster, whose parent is the old one. For example, the backups of cluster A start a test cluster, which becomes B with parent A. The
// nodes of A refuse those of B, and a backup of B. Another backup of A may still be restored into B.
//
// A new or copied store at a member's address looks like a replaced disk. It may also be a test node on a live server, whose file has other
// addresses for some nodes. So a newcomer and a member become peers only if their files have the same addresses, or if the newcomer has
// verified all of its own (Standing). Files may differ for good reasons, as with tunnels.
#pragma once

#include <cstdint>
#include <string>

#include "core/cluster/durable_state.h"
#include "core/cluster/turn.h"
#include "inkmesh/mesh_message.h"

namespace inkmesh::core {

class Identity {
 public:
  /// `addresses`: see CoreSettings.
  Identity(Turn& turn, DurableState& state, std::uint64_t addresses)
      : turn_(turn), state_(state), id_(state->cluster), addresses_(addresses) {}

  const ClusterId& id() const {
    return id_;
  }
  /// False if either side has no id.
  bool is_foreign(const Profile& profile) const;
  /// True if the process may not become a peer yet, because one side is a newcomer whose file may lead into two clusters.
  bool must_wait(const Profile& profile) const;
  Standing standing() const {
    return standing_;
  }
  void set_standing(Standing standing) {
    standing_ = standing;
  }
  std::uint64_t addresses() const {
    return addresses_;
  }
  void set_addresses(std::uint64_t addresses) {
    addresses_ = addresses;
  }
  /// True if the process may tell this node that it was removed or replaced. A node that has an id does not believe a newcomer,
  /// which may belong to a test cluster that never formed.
  bool has_authority(const Profile& profile) const;

  /// Takes the id of a peer, if this node has none or waits for its confirmation.
  void adopt(const ClusterId& theirs);
  /// A node with that id could found a cluster together with this one.
  bool can_found_with(const ClusterId& theirs) const {
    return theirs.value == id_.value && (theirs.value == 0 || theirs.is_of_copy);
  }
  /// `value`: random, and not 0.
  void found(std::uint64_t value);

  /// 16 hexadecimal digits; empty for 0.
  static std::string text_of(std::uint64_t value);

 private:
  void set(const ClusterId& id);

  Turn& turn_;
  DurableState& state_;
  const ClusterId& id_;  ///< in `state_`
  Standing standing_ = Standing::unknown;
  std::uint64_t addresses_;
};

}  // namespace inkmesh::core
