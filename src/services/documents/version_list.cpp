#include "services/documents/version_list.h"

#include <algorithm>
#include <utility>
#include <variant>

#include "services/documents/document_content.h"
#include "services/yjs/outline.h"

namespace inkmesh::node {
namespace {

constexpr TimeUs kVersionPauseUs = 5'000'000;
/// Versions end at multiples of this, so that further edits do not change earlier versions.
constexpr TimeUs kVersionLengthUs = 60'000'000;
/// In clocks. An edit that deletes so much is a version of its own, and so many deletions in a row begin one.
constexpr std::uint64_t kLargeDeletion = 20;
constexpr std::size_t kSentRangesMax = 1'000;

/// JSON has no larger numbers.
std::uint64_t capped_sum(std::uint64_t a, std::uint64_t b) {
  return std::min<std::uint64_t>(a + b, kNumberMax);
}

std::uint64_t clocks_in(const yjs::ClockRanges& ranges) {
  std::uint64_t clocks = 0;
  for (const yjs::ClockRange& range : ranges)
    clocks = capped_sum(clocks, range.end - range.first.clock);
  return clocks;
}

}  // namespace

void VersionList::add(const Stroke& entry) {
  const bool is_merge = entry.removes != nullptr || yjs::is_part_named(entry.data, kMergePrefix);
  if (entry.data.empty() || is_merge || entry.ts >= before_) return;
  yjs::UpdateCollector::Result read = parts_.take(entry.data, entry.origin, entry.seq, 0);
  if (read.outcome != yjs::UpdateCollector::Outcome::update) return;
  Writer& writer = writers_[entry.client];
  const Author* const author = author_of(writer, entry, std::move(read.author));
  const auto checked = yjs::outline_of(read.update, SIZE_MAX);
  const auto* const outline = std::get_if<yjs::Outline>(&checked);
  if (outline == nullptr) return;
  const Edit edit{entry.ts, author, clocks_in(writer.sent.inserted().missing(outline->inserted)),
                  clocks_in(writer.sent.deleted().missing(outline->deletions))};
  writer.sent.add(*outline);
  if (writer.sent.ranges() > kSentRangesMax) writer.sent = {};
  if (edit.added + edit.deleted == 0 || entry.ts <= dropped_ts_) return;
  edits_.push_back(edit);
  if (edits_.size() > limits_.edits) drop_older_half();
}

/// `name`: empty if it is that of the client's last edit.
const VersionList::Author* VersionList::author_of(Writer& writer, const Stroke& stroke, std::string&& name) {
  if (name.empty() && writer.last != nullptr) {
    if (std::get<1>(*writer.last) == stroke.user) return writer.last;
    name = std::get<2>(*writer.last);
  }
  if (writer.first.empty()) writer.first = name;
  return writer.last = &*authors_.emplace(stroke.client, stroke.user, std::move(name)).first;
}

void VersionList::drop_older_half() {
  const auto middle = edits_.begin() + static_cast<std::ptrdiff_t>(edits_.size() / 2);
  std::nth_element(edits_.begin(), middle, edits_.end(), [](const Edit& a, const Edit& b) { return a.ts < b.ts; });
  dropped_ts_ = middle->ts;
  const auto is_older = [this](const Edit& edit) { return edit.ts <= dropped_ts_; };
  edits_.erase(std::remove_if(edits_.begin(), edits_.end(), is_older), edits_.end());
}

/// Sets `dropped_ts_` if the page is full.
std::vector<Version> VersionList::group(TimeUs since) {
  std::stable_sort(edits_.begin(), edits_.end(), [](const Edit& a, const Edit& b) { return a.ts < b.ts; });
  std::vector<Version> versions;
  // From the newest edit back, so that a page can end as soon as it is full.
  std::map<const Author*, std::size_t> open;
  std::map<const Author*, std::uint64_t> deleted_in_a_row;
  TimeUs last_ts = 0;
  for (auto edit = edits_.rbegin(); edit != edits_.rend() && edit->ts > since; last_ts = (edit++)->ts) {
    const bool is_large = edit->deleted >= kLargeDeletion;
    if (is_large) open.clear();
    std::uint64_t& deleted = deleted_in_a_row[edit->author];
    if (edit->added != 0 && deleted >= kLargeDeletion) open.erase(edit->author);
    deleted = edit->added != 0 ? 0 : capped_sum(deleted, edit->deleted);
    auto run = open.find(edit->author);
    const bool continues = run != open.end() && versions[run->second].first_ts - edit->ts <= kVersionPauseUs &&
                           versions[run->second].ts / kVersionLengthUs == edit->ts / kVersionLengthUs;
    if (!continues) {
      if (versions.size() >= limits_.versions && edit->ts != last_ts) {
        dropped_ts_ = edit->ts;
        break;
      }
      const auto& [client, user, name] = *edit->author;
      run = open.insert_or_assign(edit->author, versions.size()).first;
      versions.push_back({edit->ts, edit->ts, client, user, name.empty() ? writers_.at(client).first : name});
    }
    Version& version = versions[run->second];
    version.first_ts = edit->ts;
    version.added = capped_sum(version.added, edit->added);
    version.deleted = capped_sum(version.deleted, edit->deleted);
    if (is_large) open.clear();
  }
  std::reverse(versions.begin(), versions.end());
  return versions;
}

VersionList::Page VersionList::finish(TimeUs since) {
  Page page{group(since)};
  if (dropped_ts_ > since) page.before = dropped_ts_ + 1;
  return page;
}

}  // namespace inkmesh::node
