#include "node/webhooks/marks.h"

#include <algorithm>
#include <map>
#include <sstream>

#include "access/encoding.h"
#include "base/cluster_config.h"
#include "inkmesh/resync_reason.h"

namespace inkmesh::node {
namespace {

/// Stands for the empty process of a feed that has no changes yet.
constexpr const char* kNoProcess = "-";

}  // namespace

std::string mark_key(const WebhookSettings& hook) {
  const std::string url = (hook.tls ? "https://" : "http://") + format_address(hook.address) + hook.target;
  return access::sha256(hook.id + ' ' + url + ' ' + hook.prefix).substr(0, 16);
}

Marks::Marks(store::Store& store) : store_(store) {
  std::map<std::string, std::string> meta = store_.meta();
  if (meta[kEntry].empty()) return;
  const MutexLock lock(mutex_);
  const std::string& state = meta[kCompleteMark];
  if (state == name_of(ResyncReason::restored) || state == name_of(ResyncReason::copied)) {
    save();
    return;
  }
  std::istringstream text(meta[kEntry]);
  std::string key;
  for (FeedPosition position; marks_.size() < kMarksMax && text >> key >> position.process >> position.number;) {
    if (position.process == kNoProcess) position.process.clear();
    marks_.emplace_back(key, position);
  }
}

std::optional<FeedPosition> Marks::find(const std::string& key) const {
  const MutexLock lock(mutex_);
  for (const auto& [name, position] : marks_) {
    if (name == key) return position;
  }
  return std::nullopt;
}

void Marks::put(const std::string& key, const FeedPosition& position) {
  const MutexLock lock(mutex_);
  const auto old = std::find_if(marks_.begin(), marks_.end(), [&key](const auto& mark) { return mark.first == key; });
  if (old != marks_.end()) {
    if (old->second.process == position.process && old->second.number == position.number) return;
    marks_.erase(old);
  }
  marks_.emplace(marks_.begin(), key, position);
  if (marks_.size() > kMarksMax) marks_.pop_back();
  save();
}

void Marks::note_loss() {
  const MutexLock lock(mutex_);
  const auto is_at_start = [](const auto& mark) { return mark.second.number == 0; };
  marks_.erase(std::remove_if(marks_.begin(), marks_.end(), is_at_start), marks_.end());
}

void Marks::save() {
  std::string text;
  for (const auto& [key, position] : marks_) {
    text.append(key).append(" ").append(position.process.empty() ? kNoProcess : position.process.c_str());
    text.append(" ").append(std::to_string(position.number)).append("\n");
  }
  // A full store has its own problem in /status, and an older mark only repeats entries after a restart.
  const store::WriteOutcome outcome = store_.put_meta({{kEntry, text}});
  if (outcome.result == store::WriteResult::fatal) throw store::StoreError(outcome.detail);
}

}  // namespace inkmesh::node
