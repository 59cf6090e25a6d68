// What clients read when the server refuses something.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

#include "inkmesh/problem.h"

namespace inkmesh::server {

struct HttpResponse;

/// An HTTP error whose field `problem` tells it from others with the same status, so that no caller has to read the message.
HttpResponse http_refusal(int status, ProblemCode problem, std::string_view message);

/// The code for a reason from access::access_with() or ClientProtocol::refresh().
ProblemCode token_problem(std::string_view reason);

constexpr const char* kNodeStops = "the node is stopping";

/// A control frame has 125 bytes, of which the close code takes 2.
constexpr std::size_t kCloseReasonBytesMax = 123;

/// A text as the reason of a close frame: cut between characters, and with `?` for bytes that are not UTF-8. Browsers report
/// 1006 instead of the close code if the reason is not valid. The code of a coded_reason() is never cut.
std::string close_reason_of(std::string_view text);

/// The limit on a message or body.
struct SizeLimit {
  std::size_t bytes;
  const char* name;  ///< follows "is over": "limits.document_message", "the limit for a file"
};

constexpr const char* kDocumentMessageLimit = "limits.document_message";

/// "the message is over limits.document_message (32MiB)", where `what` is "the message".
std::string over_limit(std::string_view what, const SizeLimit& limit);

}  // namespace inkmesh::server
