// What requests and streams share: a handle of libcurl that is set up for a site, and its errors as text for people.
#pragma once

#include <array>
#include <chrono>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "http_client/libcurl.h"
#include "http_client/request.h"
#include "http_client/site.h"

namespace inkmesh::http_client {

class Transfer {
 public:
  /// `target`: the path and the query, percent-encoded. `timeout`: for the connection; more than 10 s count as 10 s.
  Transfer(Site site, const std::string& target, std::chrono::milliseconds timeout);
  Transfer(const Transfer&) = delete;
  Transfer& operator=(const Transfer&) = delete;
  ~Transfer() = default;

  CURL* handle() const {
    return handle_.get();
  }

  template <typename Value>
  void set(CURLoption option, Value value) {
    check(libcurl().easy_setopt(handle(), option, value));
  }

  /// `Value` is the type that libcurl documents for `info`.
  template <typename Value>
  Value get(CURLINFO info) const {
    Value value{};
    libcurl().easy_getinfo(handle(), info, &value);
    return value;
  }

  /// Of the site, while the connection lasts. Nothing without TLS, or before the handshake has ended.
  std::optional<Certificate> certificate() const;

  /// Throws Failure unless the code is CURLE_OK. It names the proxy instead of the site if the proxy has failed.
  void check(CURLcode code) const;
  /// Throws Failure if the answer is a proxy's demand for a password.
  void check_proxy_login() const;
  /// Throws Failure with the site's address and the reason.
  [[noreturn]] void fail(const std::string& reason, Failure::Cause cause = Failure::Cause::other) const;

 private:
  Failure::Cause cause_of(CURLcode code) const;
  std::string reason_for(CURLcode code) const;
  std::string refusal_of_certificate(long verdict) const;
  std::string failure_of_proxy(CURLcode code) const;
  [[noreturn]] void fail_at_proxy(const char* variable, const std::string& reason) const;

  Site site_;
  std::uint16_t dialed_port_ = 0;               ///< of the site or of a proxy; 0: none yet
  std::array<char, CURL_ERROR_SIZE> detail_{};  ///< libcurl's text for the last error
  std::unique_ptr<curl_slist, void (*)(curl_slist*)> connect_to_{nullptr, libcurl().slist_free_all};
  std::unique_ptr<CURL, void (*)(CURL*)> handle_;
};

}  // namespace inkmesh::http_client
