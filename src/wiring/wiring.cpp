#include "wiring/wiring.h"

#include <memory>
#include <utility>

#include "node/service.h"
#include "services/backups/backup_service.h"
#include "services/files/file_service.h"
#include "services/histories/history_service.h"
#include "services/listings/listing_service.h"
#include "services/pages/embedded_files.h"
#include "services/public_address/public_address_service.h"
#include "services/rooms/room_service.h"
#include "services/shapes/shape_service.h"
#include "services/tokens/code_service.h"
#include "services/tokens/list_service.h"
#include "services/tokens/revocation_service.h"
#include "services/webhooks/webhook_service.h"
#include "wiring/routes.h"

namespace inkmesh::wiring {
namespace {

template <typename One, typename... Others>
One& add(node::Services& services, node::Host& host, Others&... others) {
  return static_cast<One&>(*services.emplace_back(std::make_unique<One>(host, others...)));
}

/// In the order in which they run, and in which each input is offered to them.
node::Services all_services(node::Host& host) {
  node::Services services;
  // First, so that it sees the answer to each deletion.
  add<node::ListService>(services, host);
  // Before the rooms, which take the effects for all other connections of the node itself.
  add<node::CodeService>(services, host);
  add<node::ShapeService>(services, host);
  add<node::FileService>(services, host);
  const auto& rooms = add<node::RoomService>(services, host);  // early, because it takes the most
  add<node::HistoryService>(services, host);
  add<node::RevocationService>(services, host);
  // Before the listings, which take all other messages of peers.
  auto& backups = add<node::BackupService>(services, host);
  add<node::ListingService>(services, host, rooms.documents(), backups);
  add<node::WebhookService>(services, host);
  // After the webhooks, whose reload may fail.
  add<node::PublicAddressService>(services, host);
  return services;
}

void check_files(const ClusterConfig& config) {
  node::load_webhooks(config);
}

}  // namespace

const node::Wiring& whole_node() {
  static const node::Wiring wiring{routes(), node::embedded_files(), check_files, node::Marks::drop_after_restore,
                                   all_services};
  return wiring;
}

}  // namespace inkmesh::wiring
