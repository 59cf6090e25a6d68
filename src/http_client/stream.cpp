#include "http_client/stream.h"

#include <poll.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstdint>
#include <cstring>

#include "http_client/transfer.h"

namespace inkmesh::http_client {

Stream::Stream(const Site& site, std::chrono::milliseconds timeout)
    : transfer_(std::make_unique<Transfer>(site, "/", timeout)) {
  transfer_->set(CURLOPT_CONNECT_ONLY, 1L);
  transfer_->set(CURLOPT_HTTPPROXYTUNNEL, 1L);
  transfer_->check(libcurl().easy_perform(transfer_->handle()));
  descriptor_ = transfer_->get<curl_socket_t>(CURLINFO_ACTIVESOCKET);
  if (descriptor_ == CURL_SOCKET_BAD) fail("the connection closed");
}

Stream::~Stream() = default;

bool Stream::wait(short events, Clock::time_point deadline) const {
  if ((events & POLLIN) != 0 && may_have_more_) return true;
  pollfd entry{descriptor_, events, 0};
  const auto left = std::chrono::ceil<std::chrono::milliseconds>(deadline - Clock::now()).count();
  const int ready = ::poll(&entry, 1, static_cast<int>(std::max<std::int64_t>(left, 0)));
  if (ready < 0 && errno != EINTR) fail(std::strerror(errno));
  return ready != 0;
}

std::size_t Stream::send_some(std::string_view bytes) {
  std::size_t sent = 0;
  const CURLcode code = libcurl().easy_send(transfer_->handle(), bytes.data(), bytes.size(), &sent);
  if (code == CURLE_AGAIN) return 0;
  transfer_->check(code);
  return sent;
}

bool Stream::receive_some(std::string& bytes) {
  std::array<char, 65536> buffer{};
  std::size_t got = 0;
  const CURLcode code = libcurl().easy_recv(transfer_->handle(), buffer.data(), buffer.size(), &got);
  may_have_more_ = code == CURLE_OK && got > 0;
  if (code == CURLE_AGAIN) return true;
  transfer_->check(code);
  bytes.append(buffer.data(), got);
  return got > 0;
}

void Stream::fail(const std::string& reason) const {
  transfer_->fail(reason);
}

}  // namespace inkmesh::http_client
