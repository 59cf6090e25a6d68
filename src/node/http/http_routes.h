// The node's HTTP API: turns requests into events for the core, and the core's effects into responses. No state.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <variant>

#include "inkmesh/effect.h"
#include "inkmesh/event.h"
#include "inkmesh/status_values.h"
#include "node/http/revocation_calls.h"
#include "server/document_needs.h"
#include "server/server.h"
#include "surveys/survey_pages.h"

namespace inkmesh::node {

/// Reports that need the running node's state.
enum class Report {
  ready,
  metrics,
  status,
  nodes,         ///< what clients need of the status, for those without the right to see it
  verify,        ///< the progress of the store's check
  begin_verify,  ///< the same, after the order to check now
  give_up        ///< the status, after read_give_up()
};

struct StoreFile {
  ConnId conn = 0;
  Channel drawing;
  std::string name;  ///< that the bytes must have; empty: any
  std::string type;  ///< for Content-Type
  std::string body;
  std::string user;  ///< see Stroke
};

struct LoadFile {
  ConnId conn = 0;
  Channel drawing;
  std::string name;
  bool is_public = false;  ///< everybody may read it
};

/// An update of Yjs for a room's document.
struct StoreDocument {
  ConnId conn = 0;
  Channel drawing;  ///< see yjs::drawing_of_room()
  CheckedUpdatePtr update;
  std::string user;         ///< see Stroke
  std::uint64_t share = 0;  ///< see ConnOpened
  std::string room = {};    ///< as the app names it
};

/// The answer is the whole document as one update.
struct LoadDocument {
  ConnId conn = 0;
  Channel drawing;
  std::uint64_t share = 0;
  std::string room = {};
  std::string if_none_match = {};  ///< the request's header
};

/// Of the answer to LoadDocument: `false` if nodes that do not answer may have more.
inline constexpr std::string_view kCompleteHeader = "Inkmesh-Complete";

/// A finished response, a report to write, a survey, a revocation, a file or document to store or load, an event stream, or an event for
/// the core. The core answers that event with an HttpAnswer for the same `conn`.
using HttpAction =
    std::variant<server::HttpResponse, Report, surveys::Request, server::Allowed<StoreFile>, server::Allowed<LoadFile>,
                 server::Allowed<StoreDocument>, server::Allowed<LoadDocument>, server::Allowed<Event>, RevocationCall,
                 server::Allowed<server::FollowEvents>>;
using HttpAnswer = std::variant<SendAck, SendDeleted, SendError, HistoryPage>;

/// The server itself answers /healthz and the pages, see server/http.h.
HttpAction route(server::HttpRequest&& request);

/// The event for `/give-up?nodes=ws4,ws5`, or the refusal if one of these is neither missing nor given up already.
std::variant<server::HttpResponse, GiveUpNodes> read_give_up(std::string_view target, const CoreStatus& core);

server::HttpResponse response_to(const SendAck& ack);
server::HttpResponse response_to(const SendDeleted& deleted);
server::HttpResponse response_to(const SendError& error);
server::HttpResponse response_to(const HistoryPage& page);
/// GET /readyz: 200 if the node takes clients, else 503 with the reasons.
server::HttpResponse readiness(const CoreStatus& core);

}  // namespace inkmesh::node

namespace inkmesh::server {

template <>
inline constexpr Needs<node::StoreFile> needs<node::StoreFile>{
    Right::write, CountsAs::nothing, [](const node::StoreFile& file) { return file.body.size(); }, no_fault};
template <>
inline constexpr Needs<node::LoadFile> needs<node::LoadFile>{Right::read, CountsAs::nothing, no_bytes, no_fault};
template <>
inline constexpr Needs<node::StoreDocument> needs<node::StoreDocument>{Right::write, CountsAs::nothing, update_bytes,
                                                                       no_fault};
template <>
inline constexpr Needs<node::LoadDocument> needs<node::LoadDocument>{Right::read, CountsAs::nothing, no_bytes,
                                                                     no_fault};

}  // namespace inkmesh::server
