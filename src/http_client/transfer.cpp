#include "http_client/transfer.h"

#include <netinet/in.h>
#include <sys/socket.h>

#include <algorithm>
#include <cstdlib>
#include <cstring>
#include <utility>

#include "access/certificate.h"
#include "access/openssl.h"
#include "access/tls.h"
#include "base/cluster_config.h"
#include "base/text.h"
#include "http_client/authorities.h"

namespace inkmesh::http_client {
namespace {

using std::chrono::milliseconds;

/// libcurl waits half of this time for a silent address of a name, before it tries the next one of the same family.
constexpr milliseconds kConnectTimeoutMax{10'000};

constexpr long kProxyWantsLogin = 407;
constexpr const char* kLoginAdvice = "it wants a valid password, as in http://USER:PASSWORD@HOST:PORT";

/// `own`: Site::authorities.
CURLcode set_up_tls(CURL* /*handle*/, void* given, void* own) {
  auto* const context = static_cast<SSL_CTX*>(given);
  if (!accept_authorities(context, static_cast<X509_STORE*>(own))) return CURLE_OUT_OF_MEMORY;
  // The unsent bytes of a stream grow and move between two attempts to send them.
  SSL_CTX_set_mode(context, SSL_MODE_ENABLE_PARTIAL_WRITE | SSL_MODE_ACCEPT_MOVING_WRITE_BUFFER);
  return CURLE_OK;
}

/// Child processes must not inherit the socket. `port`: Transfer::dialed_port_.
curl_socket_t open_socket(void* port, curlsocktype /*purpose*/, curl_sockaddr* address) {
  // The port has the same place in the addresses of IPv4 and IPv6.
  sockaddr_in dialed{};
  std::memcpy(&dialed, &address->addr, sizeof dialed);
  *static_cast<std::uint16_t*>(port) = ntohs(dialed.sin_port);
  return ::socket(address->family, address->socktype | SOCK_CLOEXEC, address->protocol);
}

/// The variable that sets a proxy for the site, unless no_proxy exempts it. Null: there is none.
const char* proxy_variable(const Site& site) {
  if (!site.may_use_proxy) return nullptr;
  const char* const own = site.tls ? "https_proxy" : "http_proxy";
  // libcurl ignores HTTP_PROXY.
  for (const char* name : {own, site.tls ? "HTTPS_PROXY" : own, "all_proxy", "ALL_PROXY"}) {
    const char* const value = std::getenv(name);
    if (value != nullptr && *value != '\0') return name;
  }
  return nullptr;
}

/// The host and port, without the password.
std::string proxy_address(const char* variable) {
  const char* const value = std::getenv(variable);
  std::string address = value != nullptr ? value : "";
  if (const std::size_t login = address.rfind('@'); login != std::string::npos) address.erase(0, login + 1);
  if (const std::size_t scheme = address.find("://"); scheme != std::string::npos) address.erase(0, scheme + 3);
  return address.substr(0, address.find('/'));
}

}  // namespace

Transfer::Transfer(Site site, const std::string& target, milliseconds timeout)
    : site_(std::move(site)), handle_(libcurl().easy_init(), libcurl().easy_cleanup) {
  if (!handle_) fail("libcurl cannot start a transfer");
  set(CURLOPT_ERRORBUFFER, detail_.data());
  set(CURLOPT_URL, ((site_.tls ? "https://" : "http://") + format_address(site_.address) + target).c_str());
  set(CURLOPT_PATH_AS_IS, 1L);  // ".." is a valid name of a channel
  set(CURLOPT_HTTP_VERSION, long{CURL_HTTP_VERSION_1_1});
  set(CURLOPT_NOSIGNAL, 1L);
#if LIBCURL_VERSION_NUM >= 0x075700
  // Otherwise the end of a transfer waits for a silent name server. A library before 7.87 refuses the option, and does wait.
  libcurl().easy_setopt(handle(), CURLOPT_QUICK_EXIT, 1L);
#endif
  set(CURLOPT_OPENSOCKETFUNCTION, &open_socket);
  set(CURLOPT_OPENSOCKETDATA, &dialed_port_);
  set(CURLOPT_CONNECTTIMEOUT_MS, static_cast<long>(std::clamp(timeout, milliseconds(1), kConnectTimeoutMax).count()));
  if (!site_.may_use_proxy) set(CURLOPT_PROXY, "");
  set(CURLOPT_CAINFO, static_cast<const char*>(nullptr));
  set(CURLOPT_CAPATH, static_cast<const char*>(nullptr));
  set(CURLOPT_SSL_CTX_FUNCTION, &set_up_tls);
  set(CURLOPT_SSL_CTX_DATA, site_.authorities.get());
  if (!site_.connect_to.empty()) {
    const std::string rule = "::" + format_address({site_.connect_to, site_.address.port});
    connect_to_.reset(libcurl().slist_append(nullptr, rule.c_str()));
    set(CURLOPT_CONNECT_TO, connect_to_.get());
  }
  if (site_.any_certificate) {
    set(CURLOPT_SSL_VERIFYPEER, 0L);
    set(CURLOPT_SSL_VERIFYHOST, 0L);
  }
}

std::optional<Certificate> Transfer::certificate() const {
  const auto* const session = site_.tls ? get<curl_tlssessioninfo*>(CURLINFO_TLS_SSL_PTR) : nullptr;
  if (session == nullptr || session->internals == nullptr) return std::nullopt;
  const auto* const tls = static_cast<SSL*>(session->internals);
  X509* const own = SSL_get0_peer_certificate(tls);
  // While a proxy answers CONNECT, the session may be that with the proxy.
  if (own == nullptr || get<long>(CURLINFO_RESPONSE_CODE) == 0) return std::nullopt;
  access::Validity validity = access::validity_of(own);
  // Not the chain as it was sent, which may have an expired certificate that no client needs.
  const auto* const chain = SSL_get_verify_result(tls) == X509_V_OK ? SSL_get0_verified_chain(tls) : nullptr;
  for (int i = 1; i < sk_X509_num(chain); ++i) {
    if (const access::Validity issuer = access::validity_of(sk_X509_value(chain, i)); issuer.end_s < validity.end_s)
      validity = issuer;
  }
  // Unless told otherwise, libcurl has compared the names already.
  return Certificate{validity.begin_s, validity.end_s,
                     !site_.any_certificate || access::is_for(own, site_.address.host)};
}

void Transfer::check(CURLcode code) const {
  if (code == CURLE_OK) return;
  const char* const proxy = proxy_variable(site_);
  if (const std::string reason = proxy != nullptr ? failure_of_proxy(code) : ""; !reason.empty())
    fail_at_proxy(proxy, reason);
  if (code == CURLE_PEER_FAILED_VERIFICATION) {
    const auto verdict = get<long>(CURLINFO_SSL_VERIFYRESULT);
    fail(refusal_of_certificate(verdict), verdict == X509_V_ERR_CERT_HAS_EXPIRED ? Failure::Cause::certificate_expired
                                          : verdict == X509_V_ERR_CERT_NOT_YET_VALID
                                              ? Failure::Cause::certificate_not_yet_valid
                                              : Failure::Cause::other);
  }
  fail(reason_for(code) + (proxy != nullptr ? std::string(" (") + proxy + " is set: no_proxy can exempt a host)" : ""),
       cause_of(code));
}

Failure::Cause Transfer::cause_of(CURLcode code) const {
  if (code == CURLE_COULDNT_RESOLVE_HOST || (code == CURLE_OPERATION_TIMEDOUT && dialed_port_ == 0))
    return Failure::Cause::unknown_name;
  const bool is_silent = code == CURLE_OPERATION_TIMEDOUT && get<curl_off_t>(CURLINFO_CONNECT_TIME_T) == 0;
  return code == CURLE_COULDNT_CONNECT || is_silent ? Failure::Cause::unreachable : Failure::Cause::other;
}

void Transfer::check_proxy_login() const {
  const char* const proxy = proxy_variable(site_);
  if (proxy != nullptr && get<long>(CURLINFO_RESPONSE_CODE) == kProxyWantsLogin) fail_at_proxy(proxy, kLoginAdvice);
}

/// Empty if the site itself may have caused the failure.
std::string Transfer::failure_of_proxy(CURLcode code) const {
  // This is 0 before a TLS handshake with a proxy, and after one that has succeeded.
  if (const auto verdict = get<long>(CURLINFO_PROXY_SSL_VERIFYRESULT); verdict != X509_V_OK)
    return code == CURLE_PEER_FAILED_VERIFICATION ? refusal_of_certificate(verdict) : reason_for(code);
  const auto tunnel = get<long>(CURLINFO_HTTP_CONNECTCODE);
  if (tunnel == kProxyWantsLogin) return kLoginAdvice;
  if (tunnel >= 300) return "it answers CONNECT with HTTP status " + std::to_string(tunnel);
  const bool is_unreached = cause_of(code) == Failure::Cause::unreachable;
  const bool has_dialed_proxy = dialed_port_ != 0 && dialed_port_ != site_.address.port;
  const bool is_of_proxy =
      code == CURLE_COULDNT_RESOLVE_PROXY || code == CURLE_PROXY || (is_unreached && has_dialed_proxy);
  return is_of_proxy ? reason_for(code) : "";
}

void Transfer::fail_at_proxy(const char* variable, const std::string& reason) const {
  throw Failure("the proxy " + proxy_address(variable) + ": " + reason + " (" + variable +
                    " is set: no_proxy can exempt " + site_.address.host + ")",
                Failure::Cause::unreachable);
}

void Transfer::fail(const std::string& reason, Failure::Cause cause) const {
  const Address dialed = site_.connect_to.empty() ? site_.address : Address{site_.connect_to, site_.address.port};
  throw Failure(format_address(dialed) + ": " + reason, cause);
}

std::string Transfer::reason_for(CURLcode code) const {
  std::string detail = detail_[0] != '\0' ? detail_.data() : libcurl().easy_strerror(code);
  switch (code) {
    case CURLE_COULDNT_CONNECT: {
      const auto error = static_cast<int>(get<long>(CURLINFO_OS_ERRNO));
      return error != 0 ? std::strerror(error) : detail;
    }
    case CURLE_OPERATION_TIMEDOUT:
      return starts_with(detail, "Resolving") || starts_with(detail, "Failed to resolve")
                 ? "no answer in time from the name server"
                 : "no answer in time";
    case CURLE_GOT_NOTHING:
      return "the connection closed before an answer";
    case CURLE_PARTIAL_FILE:
      return "the connection closed within the answer";
    case CURLE_UNSUPPORTED_PROTOCOL:
    case CURLE_WEIRD_SERVER_REPLY:
      return "this is not an HTTP server";
    case CURLE_SSL_CONNECT_ERROR:
      return "no TLS connection: " + detail;
    default:
      return detail;
  }
}

std::string Transfer::refusal_of_certificate(long verdict) const {
  const std::string refused = "its certificate is not accepted: ";
  std::string reason = refused + X509_verify_cert_error_string(verdict);
  switch (verdict) {
    case X509_V_OK:
    case X509_V_ERR_UNSPECIFIED:  // libcurl compares the names itself
      return refused + detail_.data() + ". Use an address that the certificate names";
    case X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT:
    case X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT_LOCALLY:
    case X509_V_ERR_UNABLE_TO_VERIFY_LEAF_SIGNATURE:
    case X509_V_ERR_DEPTH_ZERO_SELF_SIGNED_CERT:
    case X509_V_ERR_SELF_SIGNED_CERT_IN_CHAIN:
      return site_.authorities ? reason : reason + ". " + advice_on_authorities();
    default:
      return reason;
  }
}

}  // namespace inkmesh::http_client
