// Stores, loads and removes the files of drawings for HTTP requests.
#pragma once

#include "node/service.h"
#include "services/files/file_transfers.h"

namespace inkmesh::node {

class FileService : public Service {
 public:
  explicit FileService(Host& host)
      : host_(host),
        self_(host.parts().core.hello().node),
        transfers_(host.answerer(), host.parts().core.hello().epoch) {}

  bool take_request(server::ServiceRequest& request) override;
  bool take_effect(Effect& effect) override {
    return transfers_.take(effect);
  }
  MonotonicMs next_ms() const override;
  void run() override;

 private:
  bool is_home_of(const Channel& drawing) const;

  Host& host_;
  const NodeId self_;
  FileTransfers transfers_;
};

}  // namespace inkmesh::node
