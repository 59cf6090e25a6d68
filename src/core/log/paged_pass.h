// What all passes over the store's channels share: they list the channels page by page, and load a few at a time.
#pragma once

#include <algorithm>
#include <cstddef>
#include <deque>
#include <iterator>
#include <optional>
#include <utility>
#include <vector>

#include "core/log/channel_log.h"

namespace inkmesh::core {

/// What a pass does with the next listed channel.
enum class PassStep {
  wake,
  skip,
  wait,  ///< the pass goes no further for now
};

/// `Page`: the index's answer to the owner's queries, with the member `channels`.
template <typename Page>
class PagedPass {
 public:
  /// A page has been asked for, or some of its channels have not had their turn.
  bool has_page() const {
    return page_.is_open() || !listed_.empty();
  }
  /// Also true while a channel is still loading.
  bool is_busy() const {
    return has_page() || !waking_.empty();
  }

  /// Asks for the next page. Only while has_page() is false.
  void ask(ChannelLogs& logs, IndexQuery query) {
    page_ = logs.store().ask<Page>(std::move(query));
  }

  /// Calls `on_page(page)` if the page has arrived, and `step_for(channel)` for its next channels while fewer than `room` are loading.
  /// Returns the channels that have finished loading.
  template <typename OnPage, typename StepFor>
  std::vector<ChannelRef> advance(ChannelLogs& logs, std::size_t room, const OnPage& on_page, const StepFor& step_for) {
    if (std::optional<Page> page = page_.take()) {
      on_page(*page);
      std::move(page->channels.begin(), page->channels.end(), std::back_inserter(listed_));
    }
    for (; !listed_.empty() && waking_.size() < room; listed_.pop_front()) {
      const PassStep step = step_for(listed_.front());
      if (step == PassStep::wait) break;
      if (step == PassStep::wake) waking_.emplace_back(&logs.wake(listed_.front().name, Urgency::background));
    }
    std::vector<ChannelRef> known;
    for (const ChannelRef& log : std::exchange(waking_, {}))
      (log->is_known() ? known : waking_).push_back(log);
    return known;
  }

 private:
  Awaited<Page> page_;
  std::deque<typename decltype(Page::channels)::value_type> listed_;
  std::vector<ChannelRef> waking_;
};

}  // namespace inkmesh::core
