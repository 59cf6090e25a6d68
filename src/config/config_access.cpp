#include "config/config_access.h"

#include <algorithm>
#include <cctype>
#include <optional>
#include <utility>

#include "access/board_name.h"
#include "base/cluster_config.h"
#include "base/json_writer.h"
#include "base/text.h"
#include "config/config_values.h"

namespace inkmesh::config {
namespace {

/// In the order of TokenAlgorithm.
const std::vector<std::string> kAlgorithms = {"HS256", "ES256", "RS256"};

std::string read_text(Section& section, const char* key, const char* expected, bool required, Mistakes& mistakes) {
  const Entry* entry = required ? section.require(key, expected) : section.find(key);
  if (entry == nullptr) return {};
  if (entry->value.IsScalar() && !entry->value.Scalar().empty()) return entry->value.Scalar();
  refuse(*entry, expected, mistakes);
  return {};
}

TokenKeySettings read_token_key(const Entry& entry, Mistakes& mistakes) {
  TokenKeySettings key;
  Section section(entry, mistakes);
  key.id = read_text(section, "id", "a name: the kid of tokens that the key has signed", true, mistakes);
  if (const Entry* name = section.require("algorithm", "HS256, ES256 or RS256")) {
    const std::string word = read_word(*name, kAlgorithms, mistakes);
    const auto at = std::find(kAlgorithms.begin(), kAlgorithms.end(), word);
    key.algorithm = static_cast<TokenAlgorithm>(at - kAlgorithms.begin());
  }
  const bool secret = key.algorithm == TokenAlgorithm::hs256;
  key.file = read_text(section, secret ? "secret_file" : "public_key_file", "a file", true, mistakes);
  section.refuse_misplaced(secret ? "public_key_file" : "secret_file",
                           secret ? "a public key needs algorithm: RS256 or ES256" : "a secret needs algorithm: HS256");
  section.finish();
  return key;
}

RevokedTokens read_revoked(const Entry& entry, Mistakes& mistakes) {
  RevokedTokens revoked;
  Section section(entry, mistakes);
  revoked.token_id = read_text(section, "jti", "the jti of a token", false, mistakes);
  revoked.user = read_text(section, "sub", "the sub of tokens", false, mistakes);
  if (const Entry* before = section.find("before")) {
    const auto time = before->value.IsScalar() ? parse_time(before->value.Scalar()) : std::nullopt;
    if (!time) refuse(*before, "a time such as 2026-12-31T18:30:00Z or 2026-12-31T19:30:00+01:00", mistakes);
    // 0 would mean all tokens.
    revoked.before_s = std::max<std::int64_t>(time.value_or(1), 1);
  }
  if (revoked.token_id.empty() == revoked.user.empty()) {
    mistakes.push_back({entry.line, entry.key, "expected either jti or sub"});
  }
  section.finish();
  return revoked;
}

Rights read_rights(const Entry& entry, Mistakes& mistakes) {
  Rights rights;
  if (!entry.value.IsMap()) {
    refuse(entry, "a map of channels and rights, such as {\"demo_*\": write}", mistakes);
    return rights;
  }
  for (const auto& pair : entry.value) {
    const std::string pattern = pair.first.IsScalar() ? pair.first.Scalar() : std::string();
    const Entry right{entry.key + "." + pattern, line_of(pair.first.Mark()), pair.second};
    const auto given = pair.second.IsScalar() ? right_of(pair.second.Scalar()) : std::nullopt;
    const auto channels = parse_pattern(pattern);
    if (!channels) {
      mistakes.push_back(
          {right.line, entry.key, std::string("expected ") + kPatternExpected + ", found " + shown(pair.first)});
    } else if (!given) {
      refuse(right, "read, write or admin", mistakes);
    } else {
      rights.add(*channels, *given);
    }
  }
  return rights;
}

bool is_header_name(const std::string& name) {
  const auto is_plain = [](char c) { return std::isalnum(static_cast<unsigned char>(c)) != 0 || c == '-' || c == '_'; };
  return !name.empty() && std::all_of(name.begin(), name.end(), is_plain);
}

SignInSettings read_sign_in(const Entry& entry, const std::vector<TokenKeySettings>& keys, Mistakes& mistakes) {
  SignInSettings sign_in;
  if (!entry.value.IsMap()) {
    refuse(entry, "a map that names the key which signs, such as {key: k1}", mistakes);
    return sign_in;
  }
  Section section(entry, mistakes);
  constexpr const char* key_expected = "the id of a key in auth.keys with algorithm: HS256";
  if (const Entry* key = section.require("key", key_expected)) {
    sign_in.key = key->value.Scalar();
    const auto signs = [&sign_in](const TokenKeySettings& one) {
      return one.id == sign_in.key && one.algorithm == TokenAlgorithm::hs256;
    };
    if (std::none_of(keys.begin(), keys.end(), signs)) refuse(*key, key_expected, mistakes);
  }
  section.read({{}, "days", Unit::count, 1, kSignInDaysMax, &sign_in.days});
  if (const Entry* header = section.find("user_header")) {
    sign_in.user_header = header->value.Scalar();
    if (!is_header_name(sign_in.user_header))
      refuse(*header, "the name of a header, such as X-Forwarded-User", mistakes);
  }
  section.finish();
  return sign_in;
}

void read_auth(const Entry& entry, ClusterConfig& config, Mistakes& mistakes) {
  if (entry.value.IsScalar() && entry.value.Scalar() == "none") {
    config.open_to_all = true;
    return;
  }
  // None and false are what templates write for a missing value. They must not open the cluster.
  if (!entry.value.IsMap()) return refuse(entry, "a map of keys and values, or none in lower case", mistakes);
  AuthSettings auth;
  Section section(entry, mistakes);
  if (section.find("audience") != nullptr) {
    auth.audience = read_text(section, "audience", "the aud of tokens", false, mistakes);
  }
  if (const Entry* keys = section.find("keys")) {
    for (const Entry& key : items_of(*keys, "a list of keys", mistakes))
      auth.keys.push_back(read_token_key(key, mistakes));
  }
  if (const Entry* rights = section.find("anonymous")) auth.anonymous = read_rights(*rights, mistakes);
  if (const Entry* list = section.find("revoked")) {
    for (const Entry& item : items_of(*list, "a list of revoked tokens", mistakes))
      auth.revoked.push_back(read_revoked(item, mistakes));
  }
  if (const Entry* sign_in = section.find("sign_in")) auth.sign_in = read_sign_in(*sign_in, auth.keys, mistakes);
  section.finish();
  config.auth = std::move(auth);
}

/// An address at which the node means to serve other machines, itself or through a proxy.
std::optional<std::string> public_address_of(const NodeSettings& node) {
  if (!is_loopback(node.client.listen)) return format_address(node.client.listen);
  if (node.admin && !is_loopback(*node.admin)) return "the admin address " + format_address(*node.admin);
  const std::optional<UrlParts> url = split_url(node.client_url);
  if (!is_loopback(url ? url->address : node.client.advertise)) return client_address(node);
  return std::nullopt;
}

}  // namespace

void read_access(Section& file, ClusterConfig& config, Mistakes& mistakes) {
  config.key_file = read_text(file, "key_file", "a file, with {node} where the node's id goes", false, mistakes);
  if (const Entry* entry = file.find("tls")) {
    Section section(*entry, mistakes);
    config.tls = TlsSettings{read_text(section, "certificate", "a file in PEM", true, mistakes),
                             read_text(section, "key", "a file in PEM", true, mistakes)};
    section.finish();
  }
  if (const Entry* entry = file.find("auth")) read_auth(*entry, config, mistakes);
  if (const Entry* entry = file.find("insecure")) config.insecure = read_boolean(*entry, mistakes);
  if (const Entry* entry = file.find("log_level")) {
    // Tools that follow YAML 1.1 rewrite off as false.
    config.log_level = is_word(*entry, "false")
                           ? "off"
                           : read_word(*entry, {"trace", "debug", "info", "warning", "error", "off"}, mistakes);
  }
  if (const Entry* entry = file.find("log_format")) {
    config.log_json = read_word(*entry, {"text", "json"}, mistakes) == "json";
  }
}

/// True if the pattern matches the list of boards of some person.
bool matches_a_list(std::string_view pattern) {
  std::string list(board::kListPrefix);
  if (starts_with(pattern, list)) list = pattern.substr(0, pattern.find_first_not_of(board::kOwnerDigits, list.size()));
  list.resize(board::kListPrefix.size() + board::kOwnerLength, board::kOwnerDigits.front());
  return matches(pattern, list);
}

void check_sign_in(const ClusterConfig& config, Mistakes& mistakes) {
  if (!config.auth || !config.auth->sign_in) return;
  for (const KeepRule& rule : config.keep) {
    const bool removes = rule.days != 0 || rule.strokes != 0 || rule.idle_days != 0;
    if (removes && matches_a_list(rule.channels)) {
      mistakes.push_back({0, "keep",
                          "the rule for " + rule.channels +
                              " would also delete people's lists of their boards. Put this rule before it: "
                              "{channels: \"boards:*\", history_days: 0}"});
    }
    if (matches(rule.channels, std::string(board::kListPrefix) + '*')) break;  // the first matching rule applies
  }
}

Mistakes unprotected(const ClusterConfig& config) {
  Mistakes mistakes;
  const auto with_key = std::find_if(config.nodes.begin(), config.nodes.end(),
                                     [](const NodeSettings& node) { return !node.keys.empty(); });
  for (const NodeSettings& node : config.nodes) {
    const std::string keygen = "Run inkmesh keygen " + node.id + " on its server, and add the line that it prints";
    if (with_key != config.nodes.end()) {
      if (node.keys.empty()) {
        mistakes.push_back(
            {0, "key of " + node.id,
             "missing: nodes with a key, such as " + with_key->id + ", do not talk to nodes without one. " + keygen});
      }
    } else if (!config.insecure && !(is_loopback(node.gossip.listen) && is_loopback(node.mesh.listen))) {
      mistakes.push_back(
          {0, "key of " + node.id,
           "missing: everybody who reaches its gossip and mesh ports could read and write all drawings. " + keygen +
               ". In a closed network, insecure: true allows links without keys"});
    }
    if (const auto address = config.auth || config.open_to_all ? std::nullopt : public_address_of(node)) {
      mistakes.push_back(
          {0, "auth",
           "missing: everybody who reaches " + *address + " of " + node.id +
               " could read and write all drawings. See docs/operating/access.md, or write auth: none if that is "
               "meant"});
      break;
    }
  }
  if (with_key != config.nodes.end() && config.key_file.empty()) {
    mistakes.push_back({0, "key_file",
                        "missing: expected the file of a node's private key, such as "
                        "/etc/inkmesh/{node}.key"});
  }
  return mistakes;
}

std::string access_yaml(const ClusterConfig& config) {
  std::string out;
  if (!config.key_file.empty()) out += "key_file: " + json_string(config.key_file) + "\n";
  if (config.tls) {
    out +=
        "tls: {certificate: " + json_string(config.tls->certificate) + ", key: " + json_string(config.tls->key) + "}\n";
  }
  if (config.open_to_all) out += "auth: none\n";
  if (config.auth) {
    out += "auth:\n  audience: " + json_string(config.auth->audience) +
           "\n  keys:" + (config.auth->keys.empty() ? " []\n" : "\n");
    for (const TokenKeySettings& key : config.auth->keys) {
      const bool secret = key.algorithm == TokenAlgorithm::hs256;
      out += "    - {id: " + json_string(key.id) +
             ", algorithm: " + kAlgorithms[static_cast<std::size_t>(key.algorithm)] +
             (secret ? ", secret_file: " : ", public_key_file: ") + json_string(key.file) + "}\n";
    }
    out += "  anonymous: {";
    std::string comma;
    for (const auto& [pattern, right] : config.auth->anonymous.patterns()) {
      out += comma + json_string(pattern) + ": " + std::string(name_of(right));
      comma = ", ";
    }
    out += std::string("}\n  revoked:") + (config.auth->revoked.empty() ? " []\n" : "\n");
    for (const RevokedTokens& revoked : config.auth->revoked) {
      out += revoked.token_id.empty() ? "    - {sub: " + json_string(revoked.user)
                                      : "    - {jti: " + json_string(revoked.token_id);
      if (revoked.before_s != 0) out += ", before: " + json_string(format_time(revoked.before_s));
      out += "}\n";
    }
    if (const auto& sign_in = config.auth->sign_in) {
      out += "  sign_in: {key: " + json_string(sign_in->key) + ", days: " + std::to_string(sign_in->days);
      out += sign_in->user_header.empty() ? "}\n" : ", user_header: " + json_string(sign_in->user_header) + "}\n";
    }
  }
  if (config.insecure) out += "insecure: true\n";
  return out + "log_level: " + config.log_level + "\nlog_format: " + (config.log_json ? "json" : "text") + "\n";
}

}  // namespace inkmesh::config
