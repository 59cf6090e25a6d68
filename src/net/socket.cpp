#include "net/socket.h"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

#include <array>
#include <cerrno>
#include <cstring>
#include <new>
#include <utility>

#include <asio/post.hpp>

namespace inkmesh::net {
namespace {

/// True if the kernel reports that neither bytes nor a FIN follow those of the message.
bool nothing_follows(const msghdr& message) {
  const cmsghdr* const control = CMSG_FIRSTHDR(&message);
  if (control == nullptr || control->cmsg_level != IPPROTO_TCP || control->cmsg_type != TCP_CM_INQ) return false;
  int rest = 0;
  std::memcpy(&rest, CMSG_DATA(control), sizeof rest);
  return rest == 0;
}

/// `direction`: BIO_FLAGS_READ or BIO_FLAGS_WRITE.
int bio_result(BIO* bio, ssize_t result, int direction) {
  BIO_clear_retry_flags(bio);
  if (result < 0 && errno == EAGAIN) BIO_set_flags(bio, direction | BIO_FLAGS_SHOULD_RETRY);
  return static_cast<int>(result);
}

int bio_read(BIO* bio, char* into, int size) {
  auto& socket = *static_cast<Socket*>(BIO_get_data(bio));
  return bio_result(bio, socket.read_now(into, static_cast<std::size_t>(size)), BIO_FLAGS_READ);
}

int bio_write(BIO* bio, const char* bytes, int size) {
  auto& socket = *static_cast<Socket*>(BIO_get_data(bio));
  return bio_result(bio, socket.write_now(bytes, static_cast<std::size_t>(size)), BIO_FLAGS_WRITE);
}

long bio_control(BIO* /*bio*/, int command, long /*number*/, void* /*pointer*/) {
  return command == BIO_CTRL_FLUSH ? 1 : 0;
}

BIO_METHOD* make_bio_method() {
  BIO_METHOD* const method = BIO_meth_new(BIO_get_new_index() | BIO_TYPE_SOURCE_SINK, "inkmesh socket");
  if (method == nullptr) throw std::bad_alloc();
  BIO_meth_set_read(method, bio_read);
  BIO_meth_set_write(method, bio_write);
  BIO_meth_set_ctrl(method, bio_control);
  return method;
}

}  // namespace

Socket::Socket(TcpSocket&& socket) : TcpSocket(std::move(socket)) {}

void Socket::await_input(std::shared_ptr<Reader> reader, bool at_once) {
  if (at_once || !empty_) return asio::post(get_executor(), [reader = std::move(reader)] { reader->on_readable({}); });
  empty_ = false;
  async_wait(wait_read, [reader = std::move(reader)](const asio::error_code& error) { reader->on_readable(error); });
}

ssize_t Socket::read_now(char* into, std::size_t size, int flags) {
  if (empty_) {
    errno = EAGAIN;
    return -1;
  }
  if (!std::exchange(asked_for_rest_, true)) {
    // Without this option the socket is read until a read fails.
    const int on = 1;
    static_cast<void>(setsockopt(native_handle(), IPPROTO_TCP, TCP_INQ, &on, sizeof on));
  }
  iovec part{into, size};
  alignas(cmsghdr) std::array<char, CMSG_SPACE(sizeof(int))> control;
  msghdr message{};
  message.msg_iov = &part;
  message.msg_iovlen = 1;
  message.msg_control = control.data();
  message.msg_controllen = control.size();
  const ssize_t got = recvmsg(native_handle(), &message, flags | MSG_DONTWAIT);
  empty_ = got < 0 ? errno == EAGAIN : got > 0 && nothing_follows(message);
  return got;
}

ssize_t Socket::write_now(const char* bytes, std::size_t size) {
  return ::send(native_handle(), bytes, size, MSG_NOSIGNAL | MSG_DONTWAIT);
}

access::BioPtr Socket::make_bio() {
  static const BIO_METHOD* const method = make_bio_method();
  access::BioPtr bio(BIO_new(method));
  if (bio == nullptr) throw std::bad_alloc();
  BIO_set_data(bio.get(), this);
  BIO_set_init(bio.get(), 1);
  return bio;
}

}  // namespace inkmesh::net
