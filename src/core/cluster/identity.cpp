#include "core/cluster/identity.h"

#include <iomanip>
#include <sstream>
#include <utility>

#include "inkmesh/effect.h"

namespace inkmesh::core {
namespace {

bool is_backup_for(const ClusterId& backup, const ClusterId& cluster) {
  return backup.is_of_copy && backup.value == cluster.parent;
}

}  // namespace

Identity::Identity(Turn& turn, const std::map<std::string, std::string>& meta, bool is_copy, std::string address)
    : turn_(turn), address_(std::move(address)) {
  const auto entry = meta.find(kClusterEntry);
  if (entry == meta.end() || entry->second.empty()) return;
  stored_ = entry->second;
  std::string former_address;
  std::istringstream(stored_) >> std::hex >> id_.value >> id_.parent >> id_.is_of_copy >> former_address;
  id_.is_of_copy = id_.is_of_copy || (is_copy && former_address != address_);
}

void Identity::begin() {
  if (id_.value != 0) set(id_);
}

bool Identity::is_foreign(const std::optional<Profile>& profile) const {
  if (!profile || profile->cluster.value == 0 || id_.value == 0) return false;
  const ClusterId& theirs = profile->cluster;
  return theirs.value != id_.value && !is_backup_for(theirs, id_) && !is_backup_for(id_, theirs);
}

bool Identity::must_wait(const std::optional<Profile>& profile) const {
  if (!profile || profile->addresses == addresses_) return false;
  if (standing_ == Standing::member)
    return profile->standing != Standing::member && profile->standing != Standing::verified;
  return profile->standing == Standing::member && standing_ != Standing::verified;
}

bool Identity::has_authority(const std::optional<Profile>& profile) const {
  return !profile || id_.value == 0 || (profile->standing == Standing::member && !is_foreign(profile));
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
  std::ostringstream entry;
  entry << std::hex << id.value << ' ' << id.parent << ' ' << id.is_of_copy << ' ' << address_;
  if (std::exchange(stored_, entry.str()) != entry.str()) turn_.emit(MetaEntry{kClusterEntry, stored_});
  if (id.value != id_.value) {
    turn_.log(Severity::info, "this node belongs to cluster " + text_of(id.value) +
                                  (id.parent == 0 ? "" : ", founded from copied stores of " + text_of(id.parent)));
  }
  id_ = id;
}

std::string Identity::text_of(std::uint64_t value) {
  if (value == 0) return {};
  std::ostringstream text;
  text << std::hex << std::setfill('0') << std::setw(2 * sizeof value) << value;
  return text.str();
}

}  // namespace inkmesh::core
