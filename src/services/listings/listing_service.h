// Connects the surveys (services/surveys) to HTTP requests, the peers and the store. They answer the change feed, lists, backups, restores,
// and requests for another node's status.
#pragma once

#include <deque>
#include <vector>

#include "node/http/report_routes.h"
#include "node/service.h"
#include "services/backups/backup_service.h"
#include "services/documents/documents.h"
#include "services/listings/listing_routes.h"
#include "services/listings/survey_lookups.h"
#include "services/surveys/surveys.h"

namespace inkmesh::node {

class ListingService : public Service {
 public:
  /// `documents` know their own connections, and `backups` learn of each backup.
  ListingService(Host& host, const Documents& documents, BackupService& backups);

  bool take_request(server::ServiceRequest& request) override;
  void on_demand(const server::AnswerDemand& demand) override;
  bool take_effect(Effect& effect) override;
  MonotonicMs next_ms() const override {
    return surveys_.has_output() || can_begin_next() ? 0 : kNoDeadline;
  }
  void run() override;

 private:
  struct Waiting {
    SurveyWanted wanted;
    MonotonicMs until_ms = 0;  ///< a survey that began later could end after the server's own 503
  };

  bool can_begin_next() const {
    return !waiting_.empty() && surveys_.has_room_for(waiting_.front().wanted.request);
  }
  void begin_waiting();
  /// False if the request is not for another node's status.
  bool relay_status(const ReportWanted& wanted);
  void look_up(std::vector<surveys::Lookup>&& lookups);

  Host& host_;
  BackupService& backups_;
  surveys::Surveys surveys_;
  SurveyLookups lookups_;
  std::deque<Waiting> waiting_;  ///< bounded by what each request reserves of the server's ClientMemory
};

}  // namespace inkmesh::node
