// Who may call what. Each row has method, pattern, right, source of the token, body limit, allowed names, handler, flags, and the memory
// to reserve for its answer: server/routes.h says what they mean. docs/openapi.yaml describes the same routes, and a test holds it to this table.
#include "wiring/routes.h"

#include <cstddef>

#include "inkmesh/mesh_message.h"
#include "node/http/channel_routes.h"
#include "node/http/report_routes.h"
#include "server/server.h"
#include "services/files/file_routes.h"
#include "services/histories/history_routes.h"
#include "services/listings/listing_routes.h"
#include "services/rooms/room_routes.h"
#include "services/shapes/shape_routes.h"
#include "services/tokens/revocation_calls.h"
#include "services/tokens/sign_in_routes.h"

namespace inkmesh::wiring {

const server::Routes& routes() {
  using namespace node;
  using namespace server;
  using namespace wire::takes;
  constexpr Right read = Right::read;
  constexpr Right write = Right::write;
  constexpr Right admin = Right::admin;
  constexpr TokenFrom header = TokenFrom::header;
  constexpr TokenFrom header_or_query = TokenFrom::header_or_query;
  constexpr TokenFrom header_if_valid = TokenFrom::header_if_valid;
  constexpr TokenFrom nowhere = TokenFrom::nowhere;
  constexpr TokenFrom proxy = TokenFrom::proxy;
  constexpr TokenFrom protocol = TokenFrom::protocol;
  constexpr BodyLimit kFileBody{{kFileBytesMax, "the limit for a file"}};
  constexpr BodyLimit kDocumentBody{{0, kDocumentMessageLimit},
                                    ": send it as several smaller updates, or raise the limit"};
  // The question must fit into a frame between nodes.
  constexpr BodyLimit kBackupBody{{std::size_t{2} << 20, "the limit for a request of a backup"}};
  // A parsed change of a shape, or a name in `unset`, takes several times its text.
  constexpr std::size_t kParsedCopies = 8;
  constexpr BodyLimit kChangeBody{kRequestBody.size, "", kParsedCopies};
  constexpr BodyLimit kStepBody{
      {kShapeChangesBytesMax, "the limit for a step"}, ": send the changes as several steps", kParsedCopies};
  constexpr unsigned kMonitoring = kAtAdminAddress | kProbe;
  constexpr std::size_t kOneShape = kFrameBytesMax;
  constexpr std::size_t kOnePage = std::size_t{1} << 20;
  constexpr std::size_t kOneFrame = kLinkFrameBytesMax;

  // clang-format off
  static const Routes table = {
      // The strokes of a channel.
      {"GET",    "/channels/{channel}/strokes",               on_channel(read),  header,          kRequestBody, kHistory,    read_history, 0, kOnePage},
      {"POST",   "/channels/{channel}/strokes",               on_channel(write), header,          kRequestBody, kStrokeBody, read_publish},
      {"DELETE", "/channels/{channel}/strokes/{client}/{op}", on_channel(write), header,          kRequestBody, kNothing,    read_removal},
      {"GET",    "/channels/{channel}/events",                on_channel(read),  header_or_query, kRequestBody, kEvents,     read_events, kOpensClient},
      {"POST",   "/channels/{channel}/signals",               on_channel(write), header,          kRequestBody, kSignalBody, read_signal},
      {"DELETE", "/channels/{channel}",                       on_channel(admin), header,          kRequestBody, kNothing,    read_deletion},
      {"POST",   "/channels/{channel}/freeze",   on_channel_or_room(admin, "freeze"),   header, kRequestBody, kNothing,    read_freeze},
      {"POST",   "/channels/{channel}/unfreeze", on_channel_or_room(admin, "unfreeze"), header, kRequestBody, kNothing,    read_unfreeze},
      {"GET",    "/welcome",                                  kAnyone,           header,          kRequestBody, kWelcome,    ServerAnswer::welcome, kOpensClient},
      {"GET",    "/ws",                                       kAnyone,           protocol,        kRequestBody, kNothing,    &kJsonEndpoint},

      // Operators.
      {"GET",  "/healthz", kAnyone,                nowhere,         kRequestBody, kAnything, ServerAnswer::health, kMonitoring},
      {"GET",  "/readyz",  kAnyone,                nowhere,         kRequestBody, kAnything, read_report<Report::ready>, kMonitoring | kAnswersOptions},
      {"GET",  "/status",  on_all(admin),          header_if_valid, kRequestBody, kStatus,   read_report<Report::status>, kMonitoring | kBeforeRevocations},
      // Also with `node`: `inkmesh status` learns from this answer which node behind a balancer has refused its token.
      {"GET",  "/status",  kAnyone,                header_if_valid, kRequestBody, kStatus,   read_report<Report::nodes>, kMonitoring | kBeforeRevocations},
      {"GET",  "/metrics", on_all(admin),          header_if_valid, kRequestBody, kNothing,  read_report<Report::metrics>, kMonitoring},
      {"GET",  "/verify",  on_all(admin),          header,          kRequestBody, kNothing,  read_report<Report::verify>, kAtAdminAddress},
      {"POST", "/verify",  on_all(admin, "begin"), header,          kRequestBody, kNothing,  read_report<Report::begin_verify>, kAtAdminAddress},
      {"POST", "/give-up", on_all(admin, "begin"), header,          kRequestBody, kGiveUp,   read_report<Report::give_up>, kBeforeRevocations},

      // services/files
      {"POST",   "/channels/{channel}/files",        on_channel(write), header, kFileBody, kBytes,   read_store_file,  kNamedByContent},
      {"GET",    "/channels/{channel}/files/{name}", on_channel(read),  header, kFileBody, kNothing, read_load_file,   kNamedByContent, kPieceBytesMax},
      {"PUT",    "/channels/{channel}/files/{name}", on_channel(write), header, kFileBody, kBytes,   read_store_file,  kNamedByContent},
      {"DELETE", "/channels/{channel}/files/{name}", on_channel(admin, kRemovePermanently), header, kFileBody, kNothing, read_remove_file},

      // services/shapes
      {"GET",    "/channels/{channel}/shapes",      on_channel(read),  header, kRequestBody, kNothing,    read_shapes,        0,            kOnePage},
      {"POST",   "/channels/{channel}/shapes",      on_channel(write), header, kStepBody,    kShapeStep,  read_shape_changes, kHasVersions, kOneShape},
      {"GET",    "/channels/{channel}/shapes/{id}", on_channel(read),  header, kRequestBody, kNothing,    read_shapes,        0,            kOneShape},
      {"PUT",    "/channels/{channel}/shapes/{id}", on_channel(write), header, kChangeBody,  kShapeBody,  read_shape_change,  kHasVersions, kOneShape},
      {"PATCH",  "/channels/{channel}/shapes/{id}", on_channel(write), header, kChangeBody,  kShapePatch, read_shape_change,  kHasVersions, kOneShape},
      {"DELETE", "/channels/{channel}/shapes/{id}", on_channel(write), header, kRequestBody, kNothing,    read_shape_change,  kHasVersions, kOneShape},

      // services/rooms
      {"GET",    "/documents/*", on_room(read),  header,   kDocumentBody, kNothing,  read_load_document,  kHasVersions | kLoadsDocument, kOnePage},
      {"POST",   "/documents/*", on_room(write), header,   kDocumentBody, kBytes,    read_store_document, kHasVersions, kOnePage},
      {"DELETE", "/documents/*", on_room(admin), header,   kDocumentBody, kNothing,  read_deletion,       kHasVersions},
      {"GET",    "/yjs/*",       kAnyone,        protocol, kRequestBody,  kAnything, &kYjsEndpoint},
      {"GET",    "/yjs",         kAnyone,        protocol, kRequestBody,  kAnything, &kHocuspocusEndpoint},

      // services/histories
      {"GET",    "/document-history/*", on_room(write, "read the history of"),  header, kRequestBody, kVersions, read_document_history, kLoadsDocument, kOnePage},
      {"DELETE", "/document-history/*", on_room(admin, "erase the history of"), header, kRequestBody, kNothing,  read_history_erasure,  kLoadsDocument, kOnePage},

      // services/listings
      {"GET",  "/changes",     kListing, header, kRequestBody, kChanges,     read_changes, 0, kOnePage},
      {"GET",  "/channels",    kListing, header, kRequestBody, kChannels,    read_channel_names, 0, kOnePage},
      {"GET",  "/documents",   kListing, header, kRequestBody, kDocuments,   read_document_names, 0, kOnePage},
      {"GET",  "/connections", kListing, header, kRequestBody, kConnections, read_connections, 0, kOnePage},
      {"POST", "/backup",      kListing, header, kBackupBody,  kBytes,       read_backup, 0, kOneFrame},
      {"GET",  "/channels/{channel}/files", on_channel(admin, "list the files of"), header, kRequestBody, kFiles,       read_file_names, 0, kOnePage},

      // services/tokens
      {"POST", "/revocations",   on_all(admin, "revoke", "tokens"), header,  kRequestBody, kRevocation, read_revocation},
      // The body names the drawing, so these two handlers check the right `admin` on it.
      {"POST", "/links",         signed_in("make", "links"),        header,  kRequestBody, kLink,       make_link},
      {"POST", "/codes",         signed_in("show", "codes"),        header,  kRequestBody, kShownCode,  show_code},
      {"POST", "/codes/open",    kAnyone,                           nowhere, kRequestBody, kTypedCode,  open_code, kOpensClient},
      {"POST", "/sign-in/renew", signed_in("renew", "a sign-in"),   header,  kRequestBody, kNothing,    renew_sign_in},
      {"GET",  "/sign-in",       kAnyone,                           nowhere, kRequestBody, kAnything,   return_from_login, kNotForOtherSites},
      {"POST", "/sign-in",       kAnyone,                           proxy,   kRequestBody, kNothing,    sign_in_by_proxy, kNotForOtherSites},
      {"GET",  "/sign-out",      kAnyone,                           nowhere, kRequestBody, kAnything,   return_from_logout},
      {"GET",  "/access",        kAnyone,                           nowhere, kRequestBody, kAccess,     tell_access},

      // services/pages. It fits every path, so it is the last row.
      {"GET", "/*", kAnyone, nowhere, kRequestBody, kAnything, ServerAnswer::page},
  };
  // clang-format on
  return table;
}

}  // namespace inkmesh::wiring
