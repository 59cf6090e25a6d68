#include "services/webhooks/marks.h"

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
constexpr const char* kFailingEntry = "failing webhooks";

}  // namespace

std::string mark_key(const WebhookSettings& hook) {
  const std::string url = (hook.tls ? "https://" : "http://") + format_address(hook.address) + hook.target;
  return access::sha256(hook.id + ' ' + url + ' ' + hook.prefix).substr(0, 16);
}

Marks::Marks(store::Store& store) : store_(store) {
  std::map<std::string, std::string> meta = store_.meta();
  const MutexLock lock(mutex_);
  std::istringstream failing(meta[kFailingEntry]);
  for (std::pair<std::string, std::int64_t> hook; failing >> hook.first >> hook.second;)
    failing_since_s_.insert(hook);
  std::istringstream text(meta[kEntry]);
  std::string key;
  for (FeedPosition position; marks_.size() < kMarksMax && text >> key >> position.process >> position.number;) {
    if (position.process == kNoProcess) position.process.clear();
    marks_.emplace_back(key, position);
  }
}

void Marks::drop_after_restore(store::Store& store) {
  std::map<std::string, std::string> meta = store.meta();
  const std::string& state = meta[kCompleteMark];
  const bool is_put_back = state == name_of(ResyncReason::restored) || state == name_of(ResyncReason::copied);
  if (is_put_back && !meta[kEntry].empty()) Marks(store).write({kEntry, {}});
}

std::optional<FeedPosition> Marks::find(const std::string& key) const {
  const MutexLock lock(mutex_);
  for (const auto& [name, position] : marks_) {
    if (name == key && !(has_loss_ && position.number == 0)) return position;
  }
  return std::nullopt;
}

void Marks::put(const std::string& key, const FeedPosition& position) {
  const MutexLock lock(mutex_);
  const auto is_at_start = [](const auto& mark) { return mark.second.number == 0; };
  if (has_loss_.exchange(false)) marks_.erase(std::remove_if(marks_.begin(), marks_.end(), is_at_start), marks_.end());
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
  has_loss_ = true;
}

std::optional<std::int64_t> Marks::failing_since(const std::string& key) const {
  const MutexLock lock(mutex_);
  const auto found = failing_since_s_.find(key);
  return found == failing_since_s_.end() ? std::nullopt : std::optional(found->second);
}

void Marks::set_failing_since(const std::string& key, std::optional<std::int64_t> since_s) {
  if (failing_since(key) == since_s) return;
  const MutexLock lock(mutex_);
  failing_since_s_.erase(key);
  // Only webhooks that were removed while they failed can fill the list.
  if (failing_since_s_.size() >= kMarksMax) {
    failing_since_s_.erase(std::min_element(failing_since_s_.begin(), failing_since_s_.end(),
                                            [](const auto& a, const auto& b) { return a.second < b.second; }));
  }
  if (since_s) failing_since_s_.emplace(key, *since_s);
  std::string text;
  for (const auto& [name, time_s] : failing_since_s_)
    text.append(name).append(" ").append(std::to_string(time_s)).append("\n");
  write({kFailingEntry, text});
}

void Marks::save() {
  std::string text;
  for (const auto& [key, position] : marks_) {
    text.append(key).append(" ").append(position.process.empty() ? kNoProcess : position.process.c_str());
    text.append(" ").append(std::to_string(position.number)).append("\n");
  }
  write({kEntry, text});
}

void Marks::write(const MetaEntry& entry) {
  // A full store has its own problem in /status, and an older mark only repeats entries after a restart.
  const store::WriteOutcome outcome = store_.put_meta({entry});
  if (outcome.result == store::WriteResult::fatal) throw store::StoreError(outcome.detail);
}

}  // namespace inkmesh::node
