// One HTTP request on a connection of its own.
#pragma once

#include <atomic>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "http_client/site.h"

namespace inkmesh::http_client {

struct Request {
  std::string method = "GET";
  std::string target = "/";              ///< the path and the query, percent-encoded
  std::vector<std::string> headers;      ///< such as "Content-Type: image/png"
  std::optional<std::string_view> body;  ///< is not copied
  /// Sends "Expect: 100-continue", so that the server can refuse the body before it is sent. A server that does not know the header
  /// costs a second. If a proxy answers 417, the request is sent once more, without the header.
  bool expects_continue = false;
  std::chrono::milliseconds timeout{10'000};
  /// 0: `timeout` is for the whole request. Otherwise the request fails when it has been slower than this for `timeout`.
  std::size_t bytes_per_s_min = 0;
  std::size_t answer_mib_max = 1;  ///< the limit for the answer's body
  /// Not 0: the connection is closed after so many bytes of the answer's body, which is no failure.
  std::size_t cut_after_bytes = 0;
  /// Another thread sets it to make the request fail within 50 ms. Null: it cannot be cancelled.
  const std::atomic<bool>* cancelled = nullptr;
};

/// The server's own. It has the dates of an issuer that expires earlier, if the chain was verified.
struct Certificate {
  std::int64_t begin_s = 0;  ///< since 1970
  std::int64_t end_s = 0;
  bool is_for_host = false;
};

struct Response {
  int status = 0;
  std::map<std::string, std::string> headers;  ///< names are in lower case
  std::string body;
  std::string redirect;                    ///< the whole URL to which the answer redirects; empty: none
  std::optional<Certificate> certificate;  ///< nothing without TLS
};

/// Blocks until the answer is whole, and follows no redirect. Several threads may call it at once. The process must ignore SIGPIPE.
/// Throws Failure, and std::runtime_error if libcurl is missing.
Response perform(const Site& site, const Request& request);

/// Loads libcurl before the first request. Throws std::runtime_error that says what to install.
void require_libcurl();

}  // namespace inkmesh::http_client
