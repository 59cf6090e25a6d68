#include "node/status/request_settings.h"

#include <set>
#include <vector>

#include "access/encoding.h"
#include "base/json_writer.h"

namespace inkmesh::node {
namespace {

std::string digest_of_list(const std::vector<std::string>& entries) {
  return entries.empty() ? "none" : access::short_digest(JsonWriter().value(entries).take());
}

std::string digest_of_set(const std::vector<std::string>& entries) {
  const std::set<std::string> sorted(entries.begin(), entries.end());
  return digest_of_list({sorted.begin(), sorted.end()});
}

std::string digest_of_rights(const Rights& rights) {
  std::vector<std::string> entries;
  entries.reserve(rights.patterns().size());
  for (const auto& [pattern, right] : rights.patterns())
    entries.push_back(pattern + '=' + std::string(name_of(right)));
  return digest_of_set(entries);
}

std::string digest_of_revoked(const std::vector<RevokedTokens>& revoked) {
  std::vector<std::string> entries;
  entries.reserve(revoked.size());
  for (const auto& [token_id, user, before_s] : revoked)
    entries.push_back(json_string(token_id) + json_string(user) + std::to_string(before_s));
  return digest_of_set(entries);
}

std::string digest_of_rules(const std::vector<DocumentRule>& rules) {
  const auto digit = [](bool option) { return option ? '1' : '0'; };
  std::vector<std::string> entries;
  entries.reserve(rules.size());
  for (const auto& [rooms, keep_deleted, stateless, readers_present] : rules)
    entries.push_back(rooms + digit(keep_deleted) + digit(stateless) + digit(readers_present));
  return digest_of_list(entries);
}

std::string digest_of_rules(const std::vector<SizeRule>& rules) {
  std::vector<std::string> entries;
  entries.reserve(rules.size());
  for (const auto& [channels, bytes] : rules)
    entries.push_back(channels + ' ' + std::to_string(bytes));
  return digest_of_list(entries);
}

}  // namespace

std::map<std::string, std::string> request_settings(const ClusterConfig& config) {
  // The other limits are about a server's capacity, and may well differ.
  std::map<std::string, std::string> settings = {
      {"auth", config.auth ? "on" : "none"},
      {"tls", config.tls ? "on" : "none"},
      {"origins", digest_of_set(config.origins)},
      {"trusted_proxies", digest_of_set(config.trusted_proxies)},
      {"documents", digest_of_rules(config.documents)},
      {"size_limits", digest_of_rules(config.size_limits)},
      {"limits.document", std::to_string(config.limits.document_bytes)},
      {"limits.document_message", std::to_string(config.limits.document_message_bytes)},
      {"limits.documents_per_connection", std::to_string(config.limits.documents_per_connection)},
      {"limits.channels_per_connection", std::to_string(config.limits.channels_per_connection)}};
  if (config.auth) {
    // A new field of AuthSettings does not compile until it is named here.
    const auto& [audience, keys, anonymous, revoked, sign_in] = *config.auth;
    settings["auth.audience"] = audience;
    settings["auth.anonymous"] = digest_of_rights(anonymous);
    settings["auth.revoked"] = digest_of_revoked(revoked);
    settings["auth.sign_in"] =
        sign_in ? digest_of_list({sign_in->key, std::to_string(sign_in->days), sign_in->user_header}) : "none";
  }
  return settings;
}

std::map<std::string, std::string> node_key_fingerprints(const ClusterConfig& config) {
  std::map<std::string, std::string> fingerprints;
  for (const NodeSettings& node : config.nodes)
    fingerprints[node.id] = digest_of_set(node.keys);
  return fingerprints;
}

}  // namespace inkmesh::node
