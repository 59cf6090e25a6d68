#include "cli/dev/dev_tokens.h"

#include <fcntl.h>
#include <unistd.h>

#include <cerrno>
#include <cstdint>
#include <cstring>
#include <stdexcept>

#include "access/openssl.h"
#include "access/sign_in.h"
#include "access/token.h"
#include "base/clock.h"
#include "base/descriptor.h"
#include "base/json_writer.h"
#include "cli/common/private_file.h"

namespace inkmesh::cli {
namespace {

/// A link in an application's settings works as long as somebody develops it.
constexpr std::int64_t kValidDays = 365;
/// The links of the board share a `jti`, so that one revocation ends both.
constexpr const char* kBoardLinksId = "links:drawing_demo";

std::string token_for(const TokenKeySettings& key, const std::string& secret, const std::string& right) {
  const std::int64_t now = wall_s();
  JsonWriter claims;
  claims.begin_object()
      .member("aud", AuthSettings().audience)
      .member("iat", now)
      .member("exp", now + kValidDays * access::kSecondsOfDay);
  if (right != "admin") claims.member("jti", kBoardLinksId);
  claims.key("channels").begin_object().member("*", right).end_object().end_object();
  return access::sign_token(claims.take(), key.algorithm, secret, key.id);
}

}  // namespace

AuthSettings dev_auth(const std::string& secret_file, bool signs_in) {
  AuthSettings auth;
  auth.keys.push_back({"dev", TokenAlgorithm::hs256, secret_file});
  if (signs_in) auth.sign_in.emplace().key = "dev";
  return auth;
}

void make_secret(const std::string& path) {
  const std::string text = random_secret();
  const Descriptor file(::open(path.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600));
  if (!file && errno == EEXIST) return;
  if (!file || ::write(file.get(), text.data(), text.size()) != static_cast<ssize_t>(text.size()))
    throw std::runtime_error(path + ": cannot be written: " + std::strerror(errno));
}

std::string admin_link(const AuthSettings& auth, const std::string& address) {
  const TokenKeySettings& key = auth.keys.front();
  return address + "/mesh#token=" + token_for(key, access::read_secret(key.file), "admin");
}

std::string token_links(const AuthSettings& auth, const std::string& address, const std::string& mesh) {
  const TokenKeySettings& key = auth.keys.front();
  const std::string secret = access::read_secret(key.file);
  if (auth.sign_in) {
    return "Sign in as a teacher, make a board, and share it:\n  " + address +
           "/boards#sign-in=" + access::sign_invitation(access::TokenChecker(auth), "Teacher", wall_s()).text + '\n' +
           mesh;
  }
  const std::string board = address + "/?board=demo#token=";
  return "A link for people who draw:\n  " + board + token_for(key, secret, "write") +
         "\nA link for people who may only read:\n  " + board + token_for(key, secret, "read") +
         "\nYour boards, pads and texts, and new ones:\n  " + address +
         "/boards#token=" + token_for(key, secret, "write") + '\n' + mesh +
         "These tokens hold for every channel and for " + std::to_string(kValidDays) +
         " days. Your back end signs others with the key \"" + key.id + "\", HS256. Its secret:\n  " + key.file + "\n";
}

}  // namespace inkmesh::cli
