#include "cli/init/own_certificate.h"

#include <memory>
#include <stdexcept>

#include "access/certificate.h"
#include "access/tls.h"
#include "base/clock.h"
#include "base/text.h"
#include "cli/common/text_input.h"
#include "cli/common/usage_error.h"
#include "config/config_values.h"

namespace inkmesh::cli::setup {
namespace {

/// Throws std::runtime_error with the file and the reason.
void require_acceptable(const std::string& path, const std::string& name) {
  const std::shared_ptr<SSL_CTX> context = access::client_context({path, path});
  X509* const certificate = SSL_CTX_get0_certificate(context.get());
  if (!access::is_for(certificate, name)) throw std::runtime_error(path + " is not a certificate for " + name);
  const auto [begin_s, end_s] = access::validity_of(certificate);
  if (wall_s() >= end_s) throw std::runtime_error(path + " expired at " + config::format_time(end_s));
  if (wall_s() < begin_s) throw std::runtime_error(path + " is not valid before " + config::format_time(begin_s));
}

}  // namespace

std::string own_certificate(const Folder& folder, const std::string& name, const std::string& subfolder) {
  const std::string file = name + ".pem";
  if (!folder.has(file)) return {};
  std::string text = replace_all(text_of_file(folder.read(file), folder.path(file)), "\r", "");
  // `cat` joins two lines if a file lacks its last newline.
  text = replace_all(std::move(text), "----------BEGIN", "-----\n-----BEGIN");
  const std::string copy = subfolder + "/" + file;
  try {
    if (!folder.has(copy) || folder.read(copy) != text) require_acceptable(folder.path(file), name);
  } catch (const std::runtime_error& error) {
    throw UsageError(std::string(error.what()) + ". Put a valid certificate, its chain and its key into that file");
  }
  return text;
}

}  // namespace inkmesh::cli::setup
