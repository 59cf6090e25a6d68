#include "services/histories/history_reads.h"

#include <map>
#include <optional>
#include <string>
#include <utility>

#include "base/json_writer.h"
#include "inkmesh/problem_codes.h"
#include "model/text_versions.h"
#include "node/http/answers.h"
#include "server/http.h"
#include "services/documents/document_content.h"
#include "services/documents/history_extent.h"
#include "services/documents/version_list.h"
#include "services/rooms/room_routes.h"
#include "services/yjs/combine.h"
#include "wire/client_codec.h"

namespace inkmesh::node {
namespace {

void write_version(JsonWriter& json, const Version& version) {
  json.begin_object().member("ts", version.ts).member("first_ts", version.first_ts).member("client", version.client);
  if (!version.user.empty()) json.member("user", version.user);
  if (!version.name.empty()) json.member("name", version.name);
  json.member("added", version.added).member("deleted", version.deleted).end_object();
}

/// A task that first reads the whole history.
class HistoryReading : public HistoryTask {
 public:
  /// `at`: see HistoryExtent.
  HistoryReading(const HistorySubject& subject, TimeUs at)
      : channel_(document_channel(subject.drawing)), extent_(subject.horizon, at) {}

  Step start() override {
    return page_after(channel_, {});
  }

 protected:
  /// Returns the request for the next page. Nothing: this page is the last one, and tells whether the history is complete.
  std::optional<Step> survey(const HistoryPage& page) {
    for (const StrokePtr& entry : page.strokes) {
      extent_.add(*entry);
      heads_.raise(entry->origin, entry->seq);
    }
    if (page.more) return page_after(channel_, page.cursor);
    // While a home is down, any gap makes a read incomplete. A new read behind the gaps tells whether something else is missing.
    if (page.complete || !extent_.has_only_forgotten_gaps() || std::exchange(has_skipped_gaps_, true))
      return std::nullopt;
    return page_after(channel_, heads_);
  }
  const Channel& channel() const {
    return channel_;
  }
  const HistoryExtent& extent() const {
    return extent_;
  }
  /// The last entries that were read.
  Cursor& heads() {
    return heads_;
  }

 private:
  const Channel channel_;
  HistoryExtent extent_;
  Cursor heads_;
  bool has_skipped_gaps_ = false;
};

class VersionListing final : public HistoryReading {
 public:
  VersionListing(const HistorySubject& subject, TimeUs before) : HistoryReading(subject, 0), versions_(before, {}) {}

  Step on_page(const HistoryPage& page) override {
    for (const StrokePtr& entry : page.strokes)
      versions_.add(*entry);
    if (std::optional<Step> next = survey(page)) return std::move(*next);
    const std::optional<TimeUs> since = extent().since();
    const VersionList::Page found = versions_.finish(since.value_or(0));
    JsonWriter json;
    json.begin_object();
    if (since) json.member("since", *since);
    json.member("complete", page.complete).member("more", found.before.has_value());
    if (found.before) json.member("before", *found.before);
    json.key("versions").begin_array();
    for (const Version& version : found.versions)
      write_version(json, version);
    return json_response(200, json.end_array().end_object().take());
  }

 private:
  VersionList versions_;
};

/// The first pass finds out which strokes the document had, and the second one reads only those. One pass would have to keep each edit
/// until it meets the merge that replaces it, which may be at the end of another origin.
class PastDocument final : public HistoryReading {
 public:
  PastDocument(const HistorySubject& subject, TimeUs at)
      : HistoryReading(subject, at), at_(at), bytes_max_(subject.bytes_max), content_(subject.bytes_max) {}

  Step on_page(const HistoryPage& page) override {
    if (wanted_) return collect(page);
    if (std::optional<Step> further = survey(page)) return std::move(*further);
    is_complete_ = page.complete;
    if (at_ < extent().since().value_or(0)) return lacks_strokes();
    wanted_ = extent().live_strokes();
    return next();
  }

 private:
  Step collect(const HistoryPage& page) {
    RangeSet found;
    for (const StrokePtr& entry : page.strokes) {
      if (entry->gap != nullptr) {
        // They have been erased, or their node has stopped answering, since the first pass.
        const RangeSet gap({{entry->origin, {{entry->gap->first, entry->seq}}}});
        if (!(gap.without(*wanted_) == gap)) return try_again();
      } else if (wanted_->has(entry->origin, entry->seq)) {
        found.add(entry->origin, {entry->seq, entry->seq});
        if (auto arrived = content_.take(*entry, 0)) content_.add(std::move(*arrived));
      }
    }
    if (content_.memory_bytes() > bytes_max_)
      return server::http_error(413, "the document was far beyond limits.document at that time: raise the limit");
    // New edits of an earlier origin can fill a page.
    for (const StrokePtr& entry : page.strokes)
      heads().raise(entry->origin, entry->seq);
    if (found.empty() && !page.more) return try_again();
    wanted_ = wanted_->without(found);
    return next();
  }

  Step next() {
    if (wanted_->empty()) return update_response(yjs::combine(content_.after({}).all, {}).front(), is_complete_);
    Cursor after = heads();
    for (const auto& [origin, ranges] : wanted_->entries())
      after.set(origin, ranges.front().first - 1);
    return page_after(channel(), std::move(after));
  }

  Step lacks_strokes() const {
    if (!is_complete_) return try_again();
    return refusal_response(404, ErrorCode::not_found, ProblemCode::version_expired,
                            "the document's history does not reach back to that time: it has expired, or was erased");
  }
  static Step try_again() {
    return server::http_error(503, "nodes that may have this version do not answer, or it is being erased: try again");
  }

  const TimeUs at_;
  const std::size_t bytes_max_;
  bool is_complete_ = false;
  std::optional<RangeSet> wanted_;  ///< in the second pass: the strokes that it has yet to read
  DocumentContent content_;
};

class RecordedVersions final : public HistoryTask {
 public:
  explicit RecordedVersions(HistorySubject subject) : subject_(std::move(subject)) {}

  Step start() override {
    return page_after(subject_.drawing, {});
  }
  Step on_page(const HistoryPage& page) override {
    for (const StrokePtr& entry : page.strokes) {
      if (core::is_text_version(*entry)) add(entry);
    }
    if (page.more) return page_after(subject_.drawing, page.cursor);
    // Nothing removes the last keyframe and the versions after it, and each of those needs all earlier ones.
    if (!by_time_.empty() && by_time_.rbegin()->first <= subject_.horizon) by_time_.clear();
    JsonWriter json;
    json.begin_object().key("strokes").begin_array();
    for (const auto& [ts, stroke] : by_time_)
      json.raw(wire::encode_stroke(*stroke));
    return json_response(200, json.end_array().member("complete", page.complete).end_object().take());
  }

 private:
  /// The oldest ones make room.
  void add(const StrokePtr& stroke) {
    by_time_.emplace(stroke->ts, stroke);
    for (bytes_ += stroke_bytes(*stroke); bytes_ > subject_.bytes_max; by_time_.erase(by_time_.begin()))
      bytes_ -= stroke_bytes(*by_time_.begin()->second);
  }

  const HistorySubject subject_;
  std::multimap<TimeUs, StrokePtr> by_time_;
  std::size_t bytes_ = 0;
};

}  // namespace

std::unique_ptr<HistoryTask> list_versions(const HistorySubject& subject, TimeUs before) {
  return std::make_unique<VersionListing>(subject, before);
}

std::unique_ptr<HistoryTask> read_document_at(const HistorySubject& subject, TimeUs at) {
  return std::make_unique<PastDocument>(subject, at);
}

std::unique_ptr<HistoryTask> read_recorded_versions(const HistorySubject& subject) {
  return std::make_unique<RecordedVersions>(subject);
}

}  // namespace inkmesh::node
