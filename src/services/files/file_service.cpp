#include "services/files/file_service.h"

#include <algorithm>
#include <utility>
#include <vector>

namespace inkmesh::node {

bool FileService::take_request(server::ServiceRequest& request) {
  if (auto* const store = request.as<StoreFile>()) {
    store->asks_homes = !is_home_of(store->drawing);
    transfers_.begin(std::move(*store), host_.now_ms());
  } else if (auto* const load = request.as<LoadFile>()) {
    load->asks_homes = !is_home_of(load->drawing);
    downloads_.begin(std::move(*load));
  } else if (auto* const remove = request.as<RemoveFile>()) {
    transfers_.begin(std::move(*remove), host_.now_ms());
  } else {
    return false;
  }
  return true;
}

bool FileService::is_home_of(const Channel& drawing) const {
  const std::vector<NodeId> homes = host_.parts().core.homes(drawing);
  return std::find(homes.begin(), homes.end(), self_) != homes.end();
}

MonotonicMs FileService::next_ms() const {
  if (waits() && !host_.parts().core.behind()) return 0;
  return waits() || transfers_.has_throttled() ? host_.now_ms() + 1 : kNoDeadline;
}

/// Like the requests of clients, transfers wait while the core is behind.
void FileService::run() {
  const Core& core = host_.parts().core;
  if ((!waits() && !transfers_.has_throttled()) || core.behind()) return;
  transfers_.set_backlog(core.has_backlog());
  const auto step = [this](Event&& event) { host_.step(std::move(event)); };
  transfers_.run(step, host_.now_ms());
  downloads_.run(step);
}

}  // namespace inkmesh::node
