// GET /changes, /channels, /documents and /connections, and POST /backup: their requests and their answers. No state.
#pragma once

#include "inkmesh/types.h"
#include "server/routes.h"
#include "services/surveys/surveys.h"

namespace inkmesh::node {

struct SurveyWanted {
  ConnId conn = 0;
  surveys::Request request;
};

// The handlers: see server::ReadRequest.
server::HttpAction read_changes(server::HttpRequest& request, const server::RouteAddress& address);
server::HttpAction read_channel_names(server::HttpRequest& request, const server::RouteAddress& address);
server::HttpAction read_document_names(server::HttpRequest& request, const server::RouteAddress& address);
server::HttpAction read_file_names(server::HttpRequest& request, const server::RouteAddress& address);
server::HttpAction read_connections(server::HttpRequest& request, const server::RouteAddress& address);
server::HttpAction read_backup(server::HttpRequest& request, const server::RouteAddress& address);

server::HttpResponse response_to(const surveys::Result& result);
/// For a request that Surveys::begin() has refused.
server::HttpResponse too_many_listings();

}  // namespace inkmesh::node
