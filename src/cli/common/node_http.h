// The HTTP requests of the commands.
#pragma once

#include <chrono>
#include <optional>
#include <stdexcept>
#include <string>

#include "cli/common/node_url.h"
#include "inkmesh/problem.h"

namespace inkmesh::cli {

/// The certificate at an address has expired, or is not valid yet, by this machine's clock. Nothing else is wrong with it.
class CertificateOutOfDate : public std::runtime_error {
 public:
  CertificateOutOfDate(const std::string& address, bool has_expired);

  /// What it means for users, and what to do. `owner`: the node's id or address.
  static std::string explain(const std::string& owner, bool has_expired);

  const bool has_expired;
};

struct HttpAnswer {
  int status = 0;
  std::string content_type;
  std::string body;
  bool complete = true;  ///< false: nodes that do not answer may have more of the document

  /// The node's explanation of an error; empty: none.
  std::string message() const;
  /// The protocol's code of an error; empty: none.
  std::string code() const;
  /// What tells an error from others with the same code. Nothing for most errors.
  std::optional<ProblemCode> problem() const;
};

/// Why a node refuses a request that needs the right admin, and what to do. `action`: such as "delete drawings". `needs`: such as
/// "this token may not delete drawing_demo: it needs the right admin".
std::string refusal_of(const HttpAnswer& answer, const std::string& url, const std::string& action,
                       const std::string& needs);

enum class HttpSize {
  tiny,   ///< as small, but with at most 1 MiB, for many requests at once
  small,  ///< the answer has at most 64 MiB, and the timeout is for the whole request
  large,  ///< the answer has at most 4 GiB, and the request may take any time while 4 kB/s are transferred
};

/// GET over HTTP. Waits at most `timeout` for each address, and follows the redirects that redirected_url() allows. `token`: empty: none.
/// It is sent in place of the URL's password. Several threads may call this at once. Throws std::runtime_error with the address and the
/// reason, or CertificateOutOfDate.
HttpAnswer http_get(const NodeUrl& url, const std::string& target, std::chrono::milliseconds timeout,
                    const std::string& token = {}, HttpSize size = HttpSize::small);

/// The same with DELETE.
HttpAnswer http_delete(const NodeUrl& url, const std::string& target, std::chrono::milliseconds timeout,
                       const std::string& token = {});

/// The same with POST and a body. Returns the answer also if the node refuses the body before it has read all of it.
HttpAnswer http_post(const NodeUrl& url, const std::string& target, const std::string& content_type,
                     const std::string& body, std::chrono::milliseconds timeout, const std::string& token = {},
                     HttpSize size = HttpSize::small);

/// The address at which a GET of `target` ends, after all redirects. `has_token`: the caller will send a token there.
NodeUrl after_redirects(NodeUrl url, const std::string& target, std::chrono::milliseconds timeout, bool has_token);

/// The header with the URL's user and password, without a line end; empty if it has none.
std::string login_header(const NodeUrl& url);

/// Throws a failure at `url` again, as CertificateOutOfDate if that is its cause.
[[noreturn]] void throw_explained(const http_client::Failure& failure, const NodeUrl& url);

}  // namespace inkmesh::cli
