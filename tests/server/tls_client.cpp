#include "tls_client.h"

#include <poll.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <sys/stat.h>

#include <algorithm>
#include <array>
#include <filesystem>
#include <fstream>
#include <stdexcept>

#include <openssl/pem.h>

namespace inkmesh::server::test {
namespace {

std::string text_in(BIO* bio) {
  char* text = nullptr;
  const long size = BIO_get_mem_data(bio, &text);
  return std::string(text, static_cast<std::size_t>(size));
}

}  // namespace

Certificate::Certificate(const char* kind, long begin_s, long end_s) {
  const bool is_rsa = std::string_view(kind) == "RSA";
  const access::KeyPtr pair(is_rsa ? EVP_PKEY_Q_keygen(nullptr, nullptr, "RSA", std::size_t{2048})
                                   : EVP_PKEY_Q_keygen(nullptr, nullptr, "EC", "P-256"));
  const access::CertificatePtr made(X509_new());
  X509_set_version(made.get(), X509_VERSION_3);
  ASN1_INTEGER_set(X509_get_serialNumber(made.get()), 1);
  X509_gmtime_adj(X509_getm_notBefore(made.get()), begin_s);
  X509_gmtime_adj(X509_getm_notAfter(made.get()), end_s);
  X509_NAME* const name = X509_get_subject_name(made.get());
  X509_NAME_add_entry_by_txt(name, "CN", MBSTRING_ASC, reinterpret_cast<const unsigned char*>("localhost"), -1, -1, 0);
  X509_set_issuer_name(made.get(), name);
  X509_set_pubkey(made.get(), pair.get());
  X509_sign(made.get(), pair.get(), EVP_sha256());
  const access::BioPtr certificate_text(BIO_new(BIO_s_mem()));
  const access::BioPtr key_text(BIO_new(BIO_s_mem()));
  PEM_write_bio_X509(certificate_text.get(), made.get());
  PEM_write_bio_PrivateKey(key_text.get(), pair.get(), nullptr, nullptr, 0, nullptr, nullptr);
  certificate = text_in(certificate_text.get());
  key = text_in(key_text.get());
}

Folder::Folder() : path_(std::filesystem::temp_directory_path() / "inkmesh-tls-XXXXXX") {
  if (mkdtemp(path_.data()) == nullptr) throw std::runtime_error("no folder");
}

Folder::~Folder() {
  std::filesystem::remove_all(path_);
}

std::string Folder::write(const std::string& name, std::string_view text) const {
  const std::string path = path_ + "/" + name;
  std::ofstream(path) << text;
  chmod(path.c_str(), 0600);
  return path;
}

TlsClient::TlsClient(std::uint16_t port, bool small_fragments, int receive_buffer)
    : raw(port, "127.0.0.1", receive_buffer), context_(SSL_CTX_new(TLS_client_method())) {
  if (small_fragments) SSL_CTX_set_tlsext_max_fragment_length(context_.get(), TLSEXT_max_fragment_length_512);
  ssl_.reset(SSL_new(context_.get()));
  in_ = BIO_new(BIO_s_mem());
  out_ = BIO_new(BIO_s_mem());
  SSL_set_bio(ssl_.get(), in_, out_);  // takes both
  BIO_set_mem_eof_return(in_, -1);
  SSL_set_connect_state(ssl_.get());
  while (SSL_do_handshake(ssl_.get()) != 1) {
    raw.send_raw(taken());
    const std::string answer = raw.read_some();
    if (answer.empty()) throw std::runtime_error("no TLS handshake");
    BIO_write(in_, answer.data(), static_cast<int>(answer.size()));
  }
  raw.send_raw(taken());
}

std::string TlsClient::taken() {
  std::string bytes = text_in(out_);
  BIO_reset(out_);
  return bytes;
}

std::string TlsClient::sealed(std::string_view text) {
  SSL_write(ssl_.get(), text.data(), static_cast<int>(text.size()));
  return taken();
}

std::string TlsClient::read_some(Millis timeout) {
  const auto deadline = RealClock::now() + timeout;
  std::string text;
  for (std::array<char, 65'536> part;;) {
    for (int got = 0; (got = SSL_read(ssl_.get(), part.data(), static_cast<int>(part.size()))) > 0;)
      text.append(part.data(), static_cast<std::size_t>(got));
    const auto left = std::chrono::duration_cast<Millis>(deadline - RealClock::now());
    if (!text.empty() || left.count() <= 0) return text;
    const std::string bytes = raw.read_some(left);
    if (bytes.empty()) return text;
    BIO_write(in_, bytes.data(), static_cast<int>(bytes.size()));
  }
}

std::string TlsClient::read_until(std::string_view end, Millis timeout) {
  const auto deadline = RealClock::now() + timeout;
  std::string text;
  while (text.find(end) == std::string::npos) {
    const std::string more = read_some(std::chrono::duration_cast<Millis>(deadline - RealClock::now()));
    if (more.empty()) break;
    text += more;
  }
  return text;
}

}  // namespace inkmesh::server::test
