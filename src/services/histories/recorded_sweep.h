// Finds the drawings of this node that may have versions of model/text_versions.h, once a day. No page removes those any more, so their
// deleted text would stay forever.
#pragma once

#include <optional>
#include <vector>

#include "inkmesh/index.h"
#include "inkmesh/types.h"

namespace inkmesh::node {

class RecordedSweep {
 public:
  explicit RecordedSweep(MonotonicMs now_ms);

  /// When next_query() or next_drawing() may have something.
  MonotonicMs next_ms() const {
    return due_ms_;
  }
  /// What the store's index should be asked now. on_listed() must follow.
  std::optional<ListChannels> next_query(MonotonicMs now_ms);
  void on_listed(ChannelsListed&& listed, MonotonicMs now_ms);
  std::optional<Channel> next_drawing(MonotonicMs now_ms);

 private:
  void pause(MonotonicMs now_ms);

  MonotonicMs due_ms_;
  std::vector<HashRange> rest_;
  std::vector<Channel> found_;
};

}  // namespace inkmesh::node
