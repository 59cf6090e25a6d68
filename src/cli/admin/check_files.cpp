#include "cli/admin/check_files.h"

#include <sys/vfs.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdint>
#include <cstring>
#include <filesystem>
#include <iterator>
#include <memory>
#include <set>
#include <stdexcept>
#include <utility>

#include "access/certificate.h"
#include "access/key_file.h"
#include "access/node_key.h"
#include "access/openssl.h"
#include "access/proxy_secret.h"
#include "access/tls.h"
#include "access/token.h"
#include "access/webhook_keys.h"
#include "base/certificate_expiry.h"
#include "base/clock.h"
#include "base/cluster_config.h"
#include "base/network_file_system.h"
#include "base/reserved_names.h"
#include "base/text.h"
#include "config/config_values.h"
#include "http_client/request.h"

namespace inkmesh::cli {
namespace {

namespace fs = std::filesystem;

constexpr std::int64_t kDayS = 86'400;

bool is_missing(const std::string& file) {
  std::error_code error;
  return !fs::exists(file, error) && !error;
}

/// The owner's name, such as "CN = draw.example.org".
std::string subject_of(const X509* certificate) {
  const access::BioPtr out(BIO_new(BIO_s_mem()));
  X509_NAME_print_ex(out.get(), X509_get_subject_name(certificate), 0, XN_FLAG_ONELINE & ~ASN1_STRFLGS_ESC_MSB);
  char* text = nullptr;
  const long size = BIO_get_mem_data(out.get(), &text);
  return {text, static_cast<std::size_t>(std::max(size, 0L))};
}

/// The fault of the dates; empty: none.
std::string date_problem(const X509* certificate, std::int64_t now_s) {
  const auto [begin_s, end_s] = access::validity_of(certificate);
  const auto days = [](std::int64_t seconds) { return counted(static_cast<std::uint64_t>(seconds / kDayS), "day"); };
  if (now_s >= end_s) return "expired " + days(now_s - end_s) + " ago: browsers refuse it. Renew it now";
  if (now_s < begin_s) return "is not valid yet: browsers refuse it. Is the clock of this machine right?";
  if (!expires_soon(begin_s, end_s, now_s)) return {};
  return "expires in " + days(end_s - now_s) + ", and browsers refuse it then. Renew it";
}

/// The host in a client's address of a node; empty: there is none that others use.
std::string host_of(const NodeSettings& node) {
  if (node.client_url.empty()) {
    return config::is_wildcard(node.client.advertise) ? std::string() : node.client.advertise.host;
  }
  return config::split_url(node.client_url).value().address.host;
}

class Checks {
 public:
  Checks(const ClusterConfig& cluster, NodeId node) : cluster_(cluster), node_(std::move(node)) {}

  FileFindings run() {
    if (cluster_.tls) {
      read({cluster_.tls->certificate, cluster_.tls->key}, [this] { check_certificate(); });
    }
    if (cluster_.auth) {
      std::vector<std::string> files;
      for (const TokenKeySettings& key : cluster_.auth->keys)
        files.push_back(key.file);
      read(files, [this] {
        const access::TokenChecker checker(*cluster_.auth);
        found_.warnings.insert(found_.warnings.end(), checker.warnings().begin(), checker.warnings().end());
      });
    }
    if (const std::string file = access::proxy_secret_file(cluster_); !file.empty())
      read({file}, [&file] { access::ProxySecret::load(file); });
    for (const WebhookSettings& hook : cluster_.webhooks) {
      std::vector<std::string> files = {hook.secret_file};
      if (!hook.ca_file.empty()) files.push_back(hook.ca_file);
      read(files, [&] {
        access::load_webhook_keys(hook);
        if (!hook.ca_file.empty()) warn_of_unused_part(hook.ca_file);
      });
    }
    if (!node_.empty() && !cluster_.webhooks.empty()) read({}, http_client::require_libcurl);
    for (const KeepRule& rule : cluster_.keep) {
      if (!has_room_prefix(rule.channels) || rule.days + rule.strokes == 0) continue;
      found_.warnings.push_back("keep: days and strokes do not count for the Yjs documents of " + rule.channels +
                                ", because a text needs its old parts. idle_days deletes documents that nobody edits");
    }
    if (!node_.empty()) {
      const NodeSettings& own = node_settings(cluster_, node_);
      if (!own.keys.empty()) read({}, [&] { access::NodeKey::load_own(cluster_, own); });
      read({}, [this] { check_folder(path_of(cluster_.storage.path, node_)); });
    }
    return std::move(found_);
  }

 private:
  /// Runs a check that reads these files and throws std::runtime_error for a mistake.
  void read(const std::vector<std::string>& files, const std::function<void()>& check) {
    const auto missing = std::find_if(files.begin(), files.end(), is_missing);
    if (node_.empty() && missing != files.end()) {
      found_.warnings.push_back(access::shown_path(*missing) +
                                " is not on this machine, so it was not checked. Run this command on a server, too");
      return;
    }
    try {
      check();
    } catch (const std::runtime_error& error) {
      found_.mistakes.emplace_back(error.what());
    }
  }

  void check_certificate() {
    const std::shared_ptr<SSL_CTX> context = access::client_context(*cluster_.tls);
    const std::string& file = cluster_.tls->certificate;
    X509* const own = SSL_CTX_get0_certificate(context.get());
    std::vector<X509*> chain = {own};
    STACK_OF(X509)* others = nullptr;
    SSL_CTX_get0_chain_certs(context.get(), &others);
    for (int i = 0; i < sk_X509_num(others); ++i)
      chain.push_back(sk_X509_value(others, i));
    for (const X509* certificate : chain) {
      const std::string problem = date_problem(certificate, wall_s());
      if (!problem.empty()) {
        found_.warnings.push_back(file + ": the certificate of " + subject_of(certificate) + " " + problem);
      }
    }
    check_hosts(own);
    warn_of_unused_part(file);
  }

  void warn_of_unused_part(const std::string& file) {
    const access::KeyFile parts = access::parse_key_file(access::read_file(file));
    if (!parts.unusable.empty())
      found_.warnings.push_back(file + ": its certificates count, but it also has " + parts.unusable);
  }

  /// Clients go to the addresses that the nodes name. Each server may have its own certificate under the same file name.
  void check_hosts(X509* certificate) {
    std::set<std::string> hosts;
    for (const NodeSettings& node : cluster_.nodes) {
      if (node_.empty() || node.id == node_) hosts.insert(host_of(node));
    }
    hosts.erase("");
    std::vector<std::string> refused;
    std::copy_if(hosts.begin(), hosts.end(), std::back_inserter(refused),
                 [&](const std::string& host) { return !access::is_for(certificate, host); });
    if (refused.size() < hosts.size()) return;
    for (const std::string& host : refused) {
      found_.warnings.push_back(
          cluster_.tls->certificate + ": the certificate is not for " + host +
          ", where clients are sent: browsers refuse it there. Its subjectAltName must have that name");
    }
  }

  /// The node makes the folder if it is missing.
  static void check_folder(const fs::path& folder) {
    fs::path present = fs::absolute(folder);
    while (is_missing(present.string()) && present.has_relative_path())
      present = present.parent_path();
    const auto refuse = [&](const std::string& place, int error) {
      throw std::runtime_error("storage.path: " + place + ": " + std::strerror(error) +
                               ". The node's user must be able to read and write it");
    };
    if (::access(present.c_str(), R_OK | W_OK | X_OK) != 0) refuse(present.string(), errno);
    struct statfs info {};
    if (::statfs(present.c_str(), &info) != 0) refuse(present.string(), errno);
    if (network_file_system(static_cast<unsigned long>(info.f_type)) != nullptr) {
      throw std::runtime_error("storage.path: " + present.string() +
                               " is on a network file system, where memory-mapped files lose data. Name a local disk");
    }
    if (present != fs::absolute(folder)) return;
    // Files that root has put back from a backup.
    for (const fs::directory_entry& file : fs::directory_iterator(present)) {
      if (::access(file.path().c_str(), R_OK | W_OK) != 0) refuse(file.path().string(), errno);
    }
  }

  const ClusterConfig& cluster_;
  const NodeId node_;
  FileFindings found_;
};

}  // namespace

FileFindings check_files(const ClusterConfig& cluster, const NodeId& node) {
  return Checks(cluster, node).run();
}

}  // namespace inkmesh::cli
