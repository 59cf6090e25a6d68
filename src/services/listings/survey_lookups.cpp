#include "services/listings/survey_lookups.h"

#include <exception>
#include <string>
#include <utility>
#include <variant>

#include "base/clock.h"
#include "node/node.h"
#include "node/process/logging.h"
#include "store/common/listings.h"

namespace inkmesh::node {
namespace {

/// The core also has a connection for each open document, and those of Yjs clients without their rooms.
bool is_json_client(ConnId conn) {
  return kind_of(conn) == ConnKind::text || is_stream(conn);
}

}  // namespace

void SurveyLookups::begin(surveys::Lookup&& lookup) {
  if (const auto* const wanted = std::get_if<ConnectionsWanted>(&lookup.question)) {
    ConnectionPage page;
    core_.list_connections(*wanted, is_json_client, page);
    documents_.list_connections(*wanted, page);
    return inbox_.put(server::ServiceRequest::of(surveys::LookupDone{lookup.ticket, std::move(page)}));
  }
  thread_.run(0, [this, lookup = std::move(lookup), asked_ms = monotonic_ms()] {
    try {
      inbox_.put(server::ServiceRequest::of(read_store(lookup, asked_ms)));
    } catch (const std::exception& error) {
      end_process(kExitHalted, std::string("the store failed: ") + error.what());
    }
  });
}

surveys::LookupDone SurveyLookups::read_store(const surveys::Lookup& lookup, MonotonicMs asked_ms) {
  // Nobody waits for the answer any more, and later lookups should be in time.
  if (monotonic_ms() > asked_ms + surveys::Surveys::kWaitMs) return {lookup.ticket};
  if (const auto* const sizes = std::get_if<SizesWanted>(&lookup.question)) {
    auto listed = store::list_sizes(store_, *sizes, asked_ms);
    return {lookup.ticket, std::move(listed.page), listed.is_behind};
  }
  if (const auto* const strokes = std::get_if<StrokesWanted>(&lookup.question))
    return {lookup.ticket, backup_reader_.read(*strokes)};
  if (const auto* const copies = std::get_if<CopiesWanted>(&lookup.question)) {
    auto listed = store::list_copies(store_, *copies, asked_ms);
    return {lookup.ticket, std::move(listed.page), listed.is_behind};
  }
  store::ListedChanges listed = store::list_changes(store_, std::get<ChangesWanted>(lookup.question), asked_ms);
  return {lookup.ticket, std::move(listed.page), listed.is_behind};
}

}  // namespace inkmesh::node
