// Turns the core's answers to HTTP requests into responses.
#pragma once

#include <string>
#include <variant>

#include "inkmesh/effect.h"
#include "server/http_messages.h"

namespace inkmesh::node {

using HttpAnswer = std::variant<SendAck, SendDeleted, SendFrozen, SendError, HistoryPage>;

server::HttpResponse json_response(int status, std::string body);

/// Ends a request whose client has left, see server::AnswerDemand. Nobody reads it.
server::HttpResponse abandoned_response();

/// An error with the field `problem`.
server::HttpResponse refusal_response(int status, ErrorCode code, ProblemCode problem, std::string message);

server::HttpResponse response_to(const SendAck& ack);
server::HttpResponse response_to(const SendDeleted& deleted);
server::HttpResponse response_to(const SendFrozen& frozen);
server::HttpResponse response_to(const SendError& error);
server::HttpResponse response_to(const HistoryPage& page);

}  // namespace inkmesh::node
