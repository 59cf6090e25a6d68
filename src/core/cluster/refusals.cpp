#include "core/cluster/refusals.h"

#include <iterator>

#include "core/cluster/timing.h"
#include "inkmesh/stroke.h"

namespace inkmesh::core {

void Refusals::note(const Hello& hello, const std::string& address, Reason reason) {
  const Origin key = make_origin(hello.node, hello.epoch);
  if (entries_.size() >= kReportedMax && entries_.count(key) == 0) return;
  Entry& entry = entries_.try_emplace(key, Entry{{hello.node, address, reason}, turn_.ms()}).first->second;
  entry.heard_ms = turn_.ms();
  entry.process.reason = reason;
  if (!address.empty()) entry.process.address = address;
  entry.process.text = explain(entry.process, hello);
}

void Refusals::forget(const Hello& hello) {
  if (!entries_.empty()) entries_.erase(make_origin(hello.node, hello.epoch));
}

void Refusals::tick() {
  for (auto it = entries_.begin(); it != entries_.end();)
    it = turn_.ms() > it->second.heard_ms + kDuplicateGoneMs ? entries_.erase(it) : std::next(it);
  for (auto& [key, entry] : entries_) {
    const Reason reason = entry.process.reason;
    const bool may_be_starting = reason != Reason::other_cluster && reason != Reason::removed;
    if (may_be_starting && entry.heard_ms < entry.since_ms + kOneWayMs) continue;
    if (entry.logged_ms != 0 && turn_.ms() < entry.logged_ms + kLogAgainMs) continue;
    entry.logged_ms = turn_.ms();
    turn_.log_repeated(reason == Reason::removed ? Severity::warning : Severity::error, "refused " + entry.process.node,
                       entry.process.text);
  }
}

std::vector<RefusedProcess> Refusals::report() const {
  std::vector<RefusedProcess> all;
  for (const auto& [key, entry] : entries_) {
    if (entry.logged_ms != 0) all.push_back(entry.process);
  }
  return all;
}

std::string Refusals::explain(const RefusedProcess& process, const Hello& hello) const {
  const NodeId& node = process.node;
  const std::string at = process.address.empty() ? "" : " at " + process.address;
  switch (process.reason) {
    case Reason::other_cluster:
      return self_ + " refuses a process that runs as " + node + at +
             ", because its store belongs to another cluster (" + Identity::text_of(hello.profile.cluster.value) +
             ", not " + Identity::text_of(identity_.id().value) +
             "). Correct the addresses in the cluster files, or give the node its own store. If the strokes and "
             "deletions of that store belong into this cluster, stop its node and run `inkmesh restore FOLDER URL`.";
    case Reason::wrong_address:
      return self_ + " refuses a process that connects as " + node + at +
             ", because it does not answer at the mesh address of " + node +
             ". If it belongs to another cluster, correct its cluster file. If it is " + node +
             ", correct that address in the cluster file of " + self_ + ", or open the firewall.";
    case Reason::does_not_call:
      return self_ + " exchanges nothing with the process at the mesh address of " + node +
             ", because it does not connect back. It belongs to another cluster, its cluster file does not have the "
             "address of " +
             self_ + ", or a firewall blocks it.";
    case Reason::other_addresses:
      return self_ + " exchanges nothing with the process at the mesh address of " + node +
             ": one of the two has a new or copied store, and their cluster files have different addresses, so it may "
             "belong to a test cluster. "
             "Put the same file on both servers and reload, or start all nodes. A test cluster must have no live "
             "address.";
    case Reason::removed:
      break;
  }
  return node + " is not in the node list, but is running" + at +
         ". If it was removed, run inkmesh retire on its server, and keep its disk until then.";
}

}  // namespace inkmesh::core
