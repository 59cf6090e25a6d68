// Connects the surveys (services/surveys) to HTTP requests, the peers and the store. They answer the change feed, lists, backups, restores,
// and requests for another node's status.
#pragma once

#include <vector>

#include "node/http/report_routes.h"
#include "node/service.h"
#include "services/backups/backup_service.h"
#include "services/documents/documents.h"
#include "services/listings/survey_lookups.h"
#include "services/surveys/surveys.h"

namespace inkmesh::node {

class ListingService : public Service {
 public:
  /// `documents` know their own connections, and `backups` learn of each backup.
  ListingService(Host& host, const Documents& documents, BackupService& backups);

  bool take_request(server::ServiceRequest& request) override;
  bool take_effect(Effect& effect) override;
  MonotonicMs next_ms() const override {
    return surveys_.has_output() ? 0 : kNoDeadline;
  }
  void run() override;

 private:
  /// False if the request is not for another node's status.
  bool relay_status(const ReportWanted& wanted);
  void look_up(std::vector<surveys::Lookup>&& lookups);

  Host& host_;
  BackupService& backups_;
  surveys::Surveys surveys_;
  SurveyLookups lookups_;
};

}  // namespace inkmesh::node
