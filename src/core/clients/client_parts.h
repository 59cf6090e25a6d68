// The parts that serve clients.
#pragma once

#include "core/clients/admission.h"
#include "core/clients/backlogs.h"
#include "core/clients/busy_channels.h"
#include "core/clients/connections.h"
#include "core/clients/cursor_checks.h"
#include "core/clients/disk_health.h"
#include "core/clients/fan_out.h"
#include "core/clients/history_pages.h"
#include "core/clients/lingering_interest.h"
#include "core/clients/orphans.h"
#include "core/clients/painted_search.h"
#include "core/clients/presence.h"
#include "core/clients/publish.h"
#include "core/clients/repeated_publishes.h"
#include "core/clients/signals.h"
#include "core/clients/size_limits.h"
#include "core/clients/subscriptions.h"
#include "core/clients/version_scans.h"
#include "core/sync/sync_parts.h"

namespace inkmesh::core {

struct ClientParts {
  ClientParts(const CoreSettings& given, const Basics& basics, Membership& membership, Interest& interest,
              ReplicationParts& push, SyncParts& sync);

  void tick();
  /// At the end of a turn: sends clients what the turn has made visible.
  void flush();

  Connections connections;
  VersionScans versions;
  FanOut fan_out;
  DiskHealth disk;
  Admission admission;
  RepeatedPublishes repeated;
  SizeLimits size_limits;
  Publisher publisher;
  Orphans orphans;
  PaintedSearch painted;
  CursorChecks cursor_checks;
  HistoryPages history_pages;
  Subscriptions subscriptions;
  LingeringInterest lingering;
  Presence presence;
  Signals signals;
  Backlogs backlogs;
  BusyChannels busy;
};

}  // namespace inkmesh::core
