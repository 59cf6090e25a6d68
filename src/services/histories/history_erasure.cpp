#include "services/histories/history_erasure.h"

#include <algorithm>
#include <deque>
#include <utility>
#include <vector>

#include "base/json_writer.h"
#include "model/removal_marks.h"
#include "model/text_versions.h"
#include "node/http/answers.h"
#include "server/http.h"
#include "services/documents/document_content.h"
#include "services/yjs/combine.h"
#include "services/yjs/deleted_clocks.h"

namespace inkmesh::node {
namespace {

/// Even if each has an origin of its own, with the longest node id and its mark, they fit into kRemovesBytesMax.
constexpr std::size_t kErasedRangesPerStroke = 300;

/// Reads the recorded versions, and then publishes what the subclass has planned.
class VersionRemoval : public HistoryTask {
 public:
  explicit VersionRemoval(HistorySubject subject) : subject_(std::move(subject)) {}

  Step start() override {
    return page_after(subject_.drawing, {});
  }
  Step on_page(const HistoryPage& page) override {
    for (const StrokePtr& entry : page.strokes) {
      if (!core::is_text_version(*entry)) continue;
      recorded_.add(entry->origin, {entry->seq, entry->seq});
      newest_ts_ = std::max(newest_ts_, entry->ts);
    }
    if (page.more) return page_after(subject_.drawing, page.cursor);
    return page.complete ? on_recorded(recorded_, newest_ts_) : nodes_are_away();
  }
  Step on_stored() override {
    if (!planned_.empty()) {
      Publish next = std::move(planned_.front());
      planned_.pop_front();
      return next;
    }
    JsonWriter json;
    json.begin_object().member("channel", subject_.drawing).member("erased", true).end_object();
    return json_response(200, json.take());
  }

 protected:
  virtual Step on_recorded(const RangeSet& strokes, TimeUs newest_ts) = 0;

  static Step nodes_are_away() {
    return server::http_error(503, "nodes that may have a part of the history do not answer: try again");
  }
  const HistorySubject& subject() const {
    return subject_;
  }
  Publish& plan(const Channel& channel, std::string data) {
    Publish& publish = planned_.emplace_back();
    publish.channel = channel;
    publish.data = std::move(data);
    publish.allowance = Allowance::unlimited;  // it is the way out of a full drawing
    return publish;
  }
  /// `data`: of the first stroke, which is returned. `strokes` must not be empty.
  Publish& plan_removal(const Channel& channel, const RangeSet& strokes, core::Mark mark, std::string data = {}) {
    const std::size_t first = planned_.size();
    std::vector<RangeSet> parts(1);
    for (const auto& [origin, ranges] : strokes.entries()) {
      for (const NumberRange& range : ranges) {
        if (parts.back().size() == kErasedRangesPerStroke) parts.emplace_back();
        parts.back().add(origin, range);
      }
    }
    for (RangeSet& part : parts) {
      core::add_marked(part, mark);
      if (!is_document(channel) && mark == core::kExpunged) part.add(RangeKey::shapes_continue(), {1, 1});
      plan(channel, std::exchange(data, {})).removes = std::make_shared<const RangeSet>(std::move(part));
    }
    return planned_[first];
  }

 private:
  const HistorySubject subject_;
  RangeSet recorded_;
  TimeUs newest_ts_ = 0;
  std::deque<Publish> planned_;
};

class RecordedExpiry final : public VersionRemoval {
 public:
  using VersionRemoval::VersionRemoval;

 private:
  Step on_recorded(const RangeSet& strokes, TimeUs newest_ts) override {
    if (!strokes.empty() && newest_ts <= subject().horizon) plan_removal(subject().drawing, strokes, core::kOutdated);
    return on_stored();
  }
};

class HistoryErasure final : public VersionRemoval {
 public:
  HistoryErasure(const HistorySubject& subject, std::string name, std::string user, std::string caller)
      : VersionRemoval(subject),
        channel_(document_channel(subject.drawing)),
        name_(kMergePrefix + std::move(name)),
        user_(std::move(user)),
        caller_(std::move(caller)),
        content_(subject.bytes_max) {}

  Step on_page(const HistoryPage& page) override {
    if (page.channel != channel_) return VersionRemoval::on_page(page);
    for (const StrokePtr& entry : page.strokes) {
      if (auto arrived = content_.take(*entry, 0)) content_.add(std::move(*arrived));
    }
    if (content_.memory_bytes() > subject().bytes_max)
      return server::http_error(413, "the document is far beyond limits.document: raise the limit");
    if (page.more) return page_after(channel_, page.cursor, false);
    if (!page.complete) return nodes_are_away();
    plan_rewrite();
    return on_stored();
  }

 private:
  Step on_recorded(const RangeSet& strokes, TimeUs /*newest_ts*/) override {
    if (!strokes.empty()) sign(plan_removal(subject().drawing, strokes, core::kExpunged));
    return page_after(channel_, {}, false);
  }

  /// Only the last stroke removes others, and each one follows when those before it are safe.
  void plan_rewrite() {
    const RangeSet replaced = content_.strokes();
    if (replaced.empty()) return;
    yjs::Selection selection;
    selection.keeps_deleted = subject().keeps_deleted;
    const std::vector<SharedBytes> updates = content_.after({}).all;
    if (!selection.keeps_deleted) selection.deleted = std::make_shared<const yjs::Deletions>(yjs::deleted_in(updates));
    std::vector<std::string> strokes;
    for (const std::string& piece : yjs::combine(updates, selection, kStoredPiece)) {
      for (std::string& data : yjs::to_stroke_data(piece, name_ + '-' + std::to_string(strokes.size())))
        strokes.push_back(std::move(data));
    }
    for (std::size_t next = 0; next + 1 < strokes.size(); ++next)
      plan(channel_, std::move(strokes[next]));
    sign(plan_removal(channel_, replaced, core::kExpunged, std::move(strokes.back())));
  }

  void sign(Publish& removal) const {
    removal.user = user_;
    removal.caller = caller_;
  }

  const Channel channel_;
  const std::string name_;
  const std::string user_;
  const std::string caller_;
  DocumentContent content_;
};

}  // namespace

std::unique_ptr<HistoryTask> erase_history(const HistorySubject& subject, std::string name, std::string user,
                                           std::string caller) {
  return std::make_unique<HistoryErasure>(subject, std::move(name), std::move(user), std::move(caller));
}

std::unique_ptr<HistoryTask> expire_recorded_versions(const HistorySubject& subject) {
  return std::make_unique<RecordedExpiry>(subject);
}

}  // namespace inkmesh::node
