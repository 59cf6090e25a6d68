#include "cli/common/node_http.h"

#include <cstddef>
#include <utility>

#include "access/encoding.h"
#include "base/cluster_config.h"
#include "cli/common/json_slice.h"
#include "http_client/request.h"
#include "inkmesh/problem_codes.h"

namespace inkmesh::cli {
namespace {

using http_client::Request;
using std::chrono::milliseconds;

constexpr std::size_t kSmallBodyMiBMax = 64;
constexpr std::size_t kLargeBodyMiBMax = 4'096;
constexpr std::size_t kLargeBytesPerSMin = 4'000;
constexpr unsigned kRedirectsMax = 5;
// A server that refuses a body often closes the connection at once. If we are still sending then, we get a reset in place of its
// answer. So a body that does not fit into a socket's buffer waits for "100 Continue".
constexpr std::size_t kUnaskedBodyBytesMax = std::size_t{16} << 10U;

Request request_for(const char* method, const std::string& target, milliseconds timeout, HttpSize size) {
  Request request;
  request.method = method;
  request.target = target;
  request.timeout = timeout;
  request.bytes_per_s_min = size == HttpSize::large ? kLargeBytesPerSMin : 0;
  request.answer_mib_max = size == HttpSize::large ? kLargeBodyMiBMax : kSmallBodyMiBMax;
  if (size == HttpSize::tiny) request.answer_mib_max = 1;
  return request;
}

/// The request's target is below the URL's path.
http_client::Response perform_at(const NodeUrl& url, Request request, const std::string& token) {
  request.target.insert(0, url.path);
  const std::string authorization = token.empty() ? login_header(url) : "Authorization: Bearer " + token;
  if (!authorization.empty()) request.headers.push_back(authorization);
  try {
    return http_client::perform(url, request);
  } catch (const http_client::Failure& failure) {
    throw_explained(failure, url);
  }
}

/// Repeats the request, with its method and body, wherever the node has moved. `url` becomes the address that has answered.
http_client::Response follow(NodeUrl& url, const Request& request, const std::string& token, bool has_token) {
  for (unsigned redirects = 0; redirects <= kRedirectsMax; ++redirects) {
    http_client::Response response = perform_at(url, request, token);
    if (response.redirect.empty()) return response;
    url = redirected_url(url, request.target, response.redirect, has_token);
  }
  throw std::runtime_error(format_address(url.address) + ": more than " + std::to_string(kRedirectsMax) +
                           " redirects. Check the proxy in front of the node");
}

HttpAnswer answer_to(NodeUrl url, const Request& request, const std::string& token) {
  http_client::Response response = follow(url, request, token, !token.empty());
  return {response.status, response.headers["content-type"], std::move(response.body),
          response.headers["inkmesh-complete"] != "false"};
}

}  // namespace

CertificateOutOfDate::CertificateOutOfDate(const std::string& address, bool expired)
    : std::runtime_error(explain(address, expired)), has_expired(expired) {}

std::string CertificateOutOfDate::explain(const std::string& owner, bool has_expired) {
  return "The certificate of " + owner +
         (has_expired
              ? " has expired: browsers refuse it. Renew it: put the new certificate and its key in place of the "
                "old files. A node loads them within 10 s, without a restart."
              : " is not valid yet: browsers refuse it. Check the clock of this machine. If it is right, use "
                "another certificate.");
}

std::string HttpAnswer::code() const {
  const auto error = slice_object(body);
  return error ? error->text("code") : "";
}

std::string HttpAnswer::message() const {
  const auto error = slice_object(body);
  return error ? error->text("message") : "";
}

std::optional<ProblemCode> HttpAnswer::problem() const {
  const auto error = slice_object(body);
  return error ? problem_named(error->text("problem")) : std::nullopt;
}

std::string refusal_of(const HttpAnswer& answer, const std::string& url, const std::string& action,
                       const std::string& needs) {
  std::string message = answer.message();
  const std::string reason = message.empty() ? "" : " (" + message + ")";
  if (answer.status == 401) return "the node wants a valid token with the right admin: --token names it" + reason;
  if (answer.problem() == ProblemCode::local_only) return message;
  if (answer.status == 403) return needs + reason;
  if (answer.status != 404 && answer.status != 405) {
    return "the node answers with HTTP status " + std::to_string(answer.status) + reason;
  }
  return without_secrets(url) + " cannot " + action + ": it is not the client address of a node" + reason;
}

HttpAnswer http_get(const NodeUrl& url, const std::string& target, milliseconds timeout, const std::string& token,
                    HttpSize size) {
  return answer_to(url, request_for("GET", target, timeout, size), token);
}

HttpAnswer http_delete(const NodeUrl& url, const std::string& target, milliseconds timeout, const std::string& token) {
  return answer_to(url, request_for("DELETE", target, timeout, HttpSize::small), token);
}

HttpAnswer http_post(const NodeUrl& url, const std::string& target, const std::string& content_type,
                     const std::string& body, milliseconds timeout, const std::string& token, HttpSize size) {
  Request request = request_for("POST", target, timeout, size);
  request.headers.push_back("Content-Type: " + content_type);
  request.body = body;
  request.expects_continue = body.size() > kUnaskedBodyBytesMax;
  return answer_to(url, request, token);
}

NodeUrl after_redirects(NodeUrl url, const std::string& target, milliseconds timeout, bool has_token) {
  follow(url, request_for("GET", target, timeout, HttpSize::small), {}, has_token);
  return url;
}

std::string login_header(const NodeUrl& url) {
  if (url.login.empty()) return {};
  std::string header = "Authorization: Basic ";
  access::append_base64(header, url.login);
  return header;
}

void throw_explained(const http_client::Failure& failure, const NodeUrl& url) {
  const bool expired = failure.cause() == http_client::Failure::Cause::certificate_expired;
  if (!expired && failure.cause() != http_client::Failure::Cause::certificate_not_yet_valid) throw failure;
  throw CertificateOutOfDate(format_address(url.address), expired);
}

}  // namespace inkmesh::cli
