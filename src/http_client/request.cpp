#include "http_client/request.h"

#include <algorithm>
#include <cctype>
#include <memory>
#include <new>
#include <utility>

#include "http_client/transfer.h"

namespace inkmesh::http_client {
namespace {

constexpr std::size_t kHeadBytesMax = std::size_t{64} << 10;

/// An answer while it arrives.
struct Arrival {
  const Transfer& transfer;
  std::size_t body_bytes_max = 0;
  std::size_t cut_after_bytes = 0;
  std::size_t head_bytes = 0;
  bool is_too_large = false;
  bool is_cut = false;
  std::string body = {};
  std::optional<Certificate> certificate = {};
};

// libcurl ends the transfer if one of these two returns another number than `count`.

std::size_t count_head(char* /*bytes*/, std::size_t /*one*/, std::size_t count, void* given) {
  Arrival& arrival = *static_cast<Arrival*>(given);
  // The connection may be closed once the answer is whole.
  if (!arrival.certificate) arrival.certificate = arrival.transfer.certificate();
  arrival.head_bytes += count;
  return arrival.head_bytes <= kHeadBytesMax ? count : 0;
}

std::size_t take_body(char* bytes, std::size_t /*one*/, std::size_t count, void* given) {
  Arrival& arrival = *static_cast<Arrival*>(given);
  const auto announced = std::max<curl_off_t>(arrival.transfer.get<curl_off_t>(CURLINFO_CONTENT_LENGTH_DOWNLOAD_T), 0);
  std::size_t size = std::max(static_cast<std::size_t>(announced), arrival.body.size() + count);
  if (arrival.cut_after_bytes != 0) size = std::min(size, arrival.cut_after_bytes);
  arrival.is_cut = arrival.body.size() + count > size;
  arrival.is_too_large = size > arrival.body_bytes_max;
  if (arrival.is_too_large) return 0;
  try {
    // A string that grows by doubling would need twice the memory.
    if (arrival.body.empty()) arrival.body.reserve(size);
    arrival.body.append(bytes, std::min(count, size - arrival.body.size()));
  } catch (const std::bad_alloc&) {  // must not pass through libcurl
    return 0;
  }
  return arrival.is_cut ? 0 : count;
}

using HeaderList = std::unique_ptr<curl_slist, void (*)(curl_slist*)>;

HeaderList headers_of(const Request& request, const Transfer& transfer) {
  // An empty header is not sent. Without it, libcurl would decide by the size of the body.
  const char* const expect = request.expects_continue ? "Expect: 100-continue" : "Expect:";
  HeaderList list(libcurl().slist_append(nullptr, expect), libcurl().slist_free_all);
  for (const std::string& header : request.headers) {
    if (header.find_first_of("\r\n") != std::string::npos) {
      transfer.fail("the value for the header " + header.substr(0, header.find(':')) + " has a line end");
    }
    if (!list || libcurl().slist_append(list.get(), header.c_str()) == nullptr) throw std::bad_alloc();
  }
  return list;
}

void set_time_limit(Transfer& transfer, const Request& request) {
  const auto timeout = std::max(request.timeout, std::chrono::milliseconds(1));  // 0 would be no limit
  if (request.bytes_per_s_min == 0) {
    transfer.set(CURLOPT_TIMEOUT_MS, static_cast<long>(timeout.count()));
    return;
  }
  transfer.set(CURLOPT_LOW_SPEED_LIMIT, static_cast<long>(request.bytes_per_s_min));
  transfer.set(CURLOPT_LOW_SPEED_TIME, static_cast<long>(std::chrono::ceil<std::chrono::seconds>(timeout).count()));
}

/// curl_easy_perform() would notice a cancellation only once a second.
CURLcode perform_until(const Transfer& transfer, const std::atomic<bool>& cancelled) {
  constexpr int poll_ms = 50;
  const Libcurl& curl = libcurl();
  const auto end = [&](CURLM* ended) {
    curl.multi_remove_handle(ended, transfer.handle());
    curl.multi_cleanup(ended);
  };
  const std::unique_ptr<CURLM, decltype(end)> multi(curl.multi_init(), end);
  if (!multi || curl.multi_add_handle(multi.get(), transfer.handle()) != CURLM_OK) return CURLE_FAILED_INIT;
  while (!cancelled) {
    int count = 0;
    if (curl.multi_perform(multi.get(), &count) != CURLM_OK) return CURLE_FAILED_INIT;
    if (const CURLMsg* const done = curl.multi_info_read(multi.get(), &count)) return done->data.result;
    if (curl.multi_poll(multi.get(), nullptr, 0, poll_ms, nullptr) != CURLM_OK) return CURLE_FAILED_INIT;
  }
  return CURLE_ABORTED_BY_CALLBACK;
}

Response response_of(const Transfer& transfer, std::string body) {
  Response response;
  response.status = static_cast<int>(transfer.get<long>(CURLINFO_RESPONSE_CODE));
  response.body = std::move(body);
  if (const auto* const redirect = transfer.get<const char*>(CURLINFO_REDIRECT_URL)) response.redirect = redirect;
  curl_header* header = nullptr;
  while ((header = libcurl().easy_nextheader(transfer.handle(), CURLH_HEADER, -1, header)) != nullptr) {
    std::string name = header->name;
    for (char& c : name)
      c = static_cast<char>(std::tolower(static_cast<unsigned char>(c)));
    response.headers.emplace(std::move(name), header->value);
  }
  return response;
}

Response perform_once(const Site& site, const Request& request) {
  Transfer transfer(site, request.target, request.timeout);
  const HeaderList headers = headers_of(request, transfer);
  transfer.set(CURLOPT_HTTPHEADER, headers.get());
  transfer.set(CURLOPT_USERAGENT, "inkmesh");
  transfer.set(CURLOPT_CUSTOMREQUEST, request.method.c_str());
  if (request.body) {
    transfer.set(CURLOPT_POSTFIELDSIZE_LARGE, static_cast<curl_off_t>(request.body->size()));
    // With null, libcurl would read the standard input.
    transfer.set(CURLOPT_POSTFIELDS, request.body->empty() ? "" : request.body->data());
  }
  set_time_limit(transfer, request);
  Arrival arrival{transfer, request.answer_mib_max << 20U, request.cut_after_bytes};
  transfer.set(CURLOPT_HEADERFUNCTION, &count_head);
  transfer.set(CURLOPT_HEADERDATA, &arrival);
  transfer.set(CURLOPT_WRITEFUNCTION, &take_body);
  transfer.set(CURLOPT_WRITEDATA, &arrival);

  const CURLcode code = request.cancelled != nullptr ? perform_until(transfer, *request.cancelled)
                                                     : libcurl().easy_perform(transfer.handle());
  if (arrival.is_too_large)
    transfer.fail("the answer is larger than " + std::to_string(request.answer_mib_max) + " MiB");
  // libcurl reports a single header of more than 100 KiB as a lack of memory, and later releases as CURLE_TOO_LARGE.
  constexpr int too_large = 100;
  if (arrival.head_bytes > kHeadBytesMax || code == CURLE_OUT_OF_MEMORY || static_cast<int>(code) == too_large)
    transfer.fail("this is not an HTTP server, or the headers of its answer are larger than 64 KiB");
  if (!arrival.is_cut) transfer.check(code);
  transfer.check_proxy_login();
  Response response = response_of(transfer, std::move(arrival.body));
  response.certificate = arrival.certificate;
  return response;
}

}  // namespace

Response perform(const Site& site, const Request& request) {
  constexpr int expectation_failed = 417;
  Response response = perform_once(site, request);
  if (response.status != expectation_failed || !request.expects_continue) return response;
  Request plain = request;
  plain.expects_continue = false;
  return perform_once(site, plain);
}

void require_libcurl() {
  libcurl();
}

}  // namespace inkmesh::http_client
