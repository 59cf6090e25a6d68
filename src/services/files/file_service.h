// Stores, loads and removes the files of drawings for HTTP requests.
#pragma once

#include "node/service.h"
#include "services/files/file_downloads.h"
#include "services/files/file_transfers.h"

namespace inkmesh::node {

class FileService : public Service {
 public:
  explicit FileService(Host& host)
      : host_(host),
        self_(host.parts().core.hello().node),
        transfers_(host.answerer(), host.parts().core.hello().epoch),
        downloads_(host.answerer()) {}

  bool take_request(server::ServiceRequest& request) override;
  bool take_effect(Effect& effect) override {
    return downloads_.take(effect) || transfers_.take(effect);
  }
  void on_demand(const server::AnswerDemand& demand) override {
    downloads_.take(demand);
  }
  MonotonicMs next_ms() const override;
  void run() override;

 private:
  bool waits() const {
    return transfers_.waits() || downloads_.waits();
  }
  bool is_home_of(const Channel& drawing) const;

  Host& host_;
  const NodeId self_;
  FileTransfers transfers_;
  FileDownloads downloads_;
};

}  // namespace inkmesh::node
