// Merges: one stroke replaces those of many edits.
#include <utility>

#include "documents/documents.h"
#include "documents/open_document.h"
#include "yjs/stroke_data.h"

namespace inkmesh::node {
namespace {

/// Fewer edits since the last merge are not worth another one.
constexpr std::size_t kRecentMin = 10;
/// Nodes begin at different times, and then look whether another one was first.
constexpr MonotonicMs kSpreadMs = 1'000;
/// Strokes of a merge that are published at once.
constexpr std::size_t kOnWay = 16;

}  // namespace

void Documents::plan_merge(Document& document) {
  const bool ends = document.people.empty() && document.edited;
  if (document.wants_merge(ends ? kRecentMin : sizes_.merge_edits)) merge_soon(document);
}

void Documents::merge_soon(Document& document) {
  if (document.merge_ms != 0) return;
  document.merge_ms = now_ms_ + 1 + random_() % kSpreadMs;
  plan(document);
}

void Documents::merge(Document& document) {
  document.merge_ms = 0;
  DocumentContent& content = document.content;
  if (document.working || document.merging() || content.awaits_merge(now_ms_)) return merge_soon(document);
  // Another node may have been first.
  if (!document.wants_merge(kRecentMin)) return;
  content.forget_growth();
  if (document.people.empty()) document.edited = false;
  const auto mergeable = std::make_shared<DocumentContent::Mergeable>(content.mergeable());
  mergeable->input.makes_room = std::exchange(document.needs_room, false);
  run(document, document.share, content.stored_bytes(),
      [this, conn = document.conn, mergeable, merges = content.merges(),
       name = kMergePrefix + new_update_name()]() -> DocumentResult {
        const Merged merged = merge_updates(mergeable->input);
        if (merged.update.empty()) return [] {};
        const auto strokes = std::make_shared<std::vector<std::string>>(yjs::to_stroke_data(merged.update, name));
        return [this, conn, mergeable, merges, also = merged.also, strokes] {
          Document* const merging = find(conn);
          if (merging == nullptr) return;
          // Another node was first. Its merge may lack some edits.
          if (merging->content.merges() != merges || merging->content.awaits_merge(now_ms_))
            return merge_soon(*merging);
          publish_merge(*merging, std::move(*strokes),
                        merging->content.removal_of(*mergeable, also, now_ms_, away_ms_));
        };
      });
}

void Documents::publish_merge(Document& document, std::vector<std::string>&& strokes, RangeSet&& replaced) {
  if (replaced.to_bytes().size() > kRemovesBytesMax) return;
  ++merges_;
  for (std::string& data : strokes)
    document.merged.push_back(std::move(data));
  document.removes = std::make_shared<const RangeSet>(std::move(replaced));
  publish_merged(document);
}

/// The last stroke replaces others. It follows when all before it are safe.
void Documents::publish_merged(Document& document) {
  while (!document.merged.empty() && document.unanswered < kOnWay) {
    const bool is_last = document.merged.size() == 1;
    if (is_last && document.unanswered > 0) return;
    Publish publish;
    publish.conn = document.conn;
    publish.id = publish.op = ++last_op_;
    publish.channel = document.channel;
    publish.client = name_;
    publish.data = std::move(document.merged.front());
    if (is_last) publish.removes = std::exchange(document.removes, nullptr);
    document.merged.pop_front();
    ++document.unanswered;
    output_.events.emplace_back(std::move(publish));
  }
}

/// `stored`: on enough disks. Otherwise the merge ends, and the next one removes its strokes.
void Documents::on_merge_answer(Document& document, bool stored) {
  if (document.unanswered > 0) --document.unanswered;
  if (!stored) document.merged.clear();
  publish_merged(document);
  if (stored) plan_merge(document);
}

}  // namespace inkmesh::node
