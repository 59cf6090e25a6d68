// Answers the lookups of surveys: from the connections at once, and from the store on a thread of its own.
#pragma once

#include "inkmesh/core.h"
#include "node/inbox.h"
#include "server/fair_thread.h"
#include "services/documents/documents.h"
#include "services/surveys/surveys.h"
#include "store/common/backup_reader.h"
#include "store/common/disk_store.h"

namespace inkmesh::node {

/// For the loop's thread.
class SurveyLookups {
 public:
  /// All must outlive the object.
  SurveyLookups(const Core& core, const Documents& documents, store::DiskStore& store, Inbox& inbox)
      : core_(core),
        documents_(documents),
        store_(store),
        inbox_(inbox),
        backup_reader_(store, [&inbox](DamageFound&& damage) { inbox.put(Event{std::move(damage)}); }) {}

  /// The inbox gets the LookupDone. A damaged store ends the process.
  void begin(surveys::Lookup&& lookup);

 private:
  surveys::LookupDone read_store(const surveys::Lookup& lookup, MonotonicMs asked_ms);

  const Core& core_;
  const Documents& documents_;
  store::DiskStore& store_;
  Inbox& inbox_;
  store::BackupReader backup_reader_;  ///< for thread_
  server::FairThread thread_{"surveys", 5};
};

}  // namespace inkmesh::node
