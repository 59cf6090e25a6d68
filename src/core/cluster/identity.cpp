#include "core/cluster/identity.h"

#include <iomanip>
#include <sstream>

#include "inkmesh/effect.h"

namespace inkmesh::core {
namespace {

bool is_backup_for(const ClusterId& backup, const ClusterId& cluster) {
  return backup.is_of_copy && backup.value == cluster.parent;
}

}  // namespace

bool Identity::is_foreign(const Profile& profile) const {
  if (profile.cluster.value == 0 || id_.value == 0) return false;
  const ClusterId& theirs = profile.cluster;
  return theirs.value != id_.value && !is_backup_for(theirs, id_) && !is_backup_for(id_, theirs);
}

bool Identity::must_wait(const Profile& profile) const {
  if (profile.addresses == addresses_) return false;
  if (standing_ == Standing::member)
    return profile.standing != Standing::member && profile.standing != Standing::verified;
  return profile.standing == Standing::member && standing_ != Standing::verified;
}

bool Identity::has_authority(const Profile& profile) const {
  return id_.value == 0 || (profile.standing == Standing::member && !is_foreign(profile));
}

void Identity::adopt(const ClusterId& theirs) {
  if (theirs.value == 0) return;
  const bool confirms = id_.is_of_copy && !theirs.is_of_copy && theirs.value == id_.value;
  if (id_.value == 0 || confirms || is_backup_for(id_, theirs)) set(theirs);
}

void Identity::found(std::uint64_t value) {
  set({value, id_.value, false});
}

void Identity::set(const ClusterId& id) {
  if (id.value != id_.value) {
    turn_.log(Severity::info, "this node belongs to cluster " + text_of(id.value) +
                                  (id.parent == 0 ? "" : ", founded from copied stores of " + text_of(id.parent)));
  }
  state_.edit().cluster = id;
}

std::string Identity::text_of(std::uint64_t value) {
  if (value == 0) return {};
  std::ostringstream text;
  text << std::hex << std::setfill('0') << std::setw(2 * sizeof value) << value;
  return text.str();
}

}  // namespace inkmesh::core
