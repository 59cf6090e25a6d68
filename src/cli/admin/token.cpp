// inkmesh token: makes tokens for clients, and explains why one is refused.
#include "access/token.h"

#include "access/key_file.h"
#include "access/openssl.h"
#include "access/token_keys.h"

#include <algorithm>
#include <iostream>
#include <optional>
#include <stdexcept>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/clock.h"
#include "base/json_writer.h"
#include "base/printable.h"
#include "cli/admin/duration.h"
#include "cli/common/channel_name.h"
#include "cli/common/commands.h"
#include "cli/common/usage_error.h"
#include "config/config_yaml.h"

namespace inkmesh::cli {
namespace {

/// A pattern as it is, or the channel of a board.
std::string pattern_of(const std::string& text) {
  if (valid_pattern(text)) return text;
  if (!text.empty() && text.back() == '*') {
    throw UsageError("--channel: * stands only behind A-Z a-z 0-9 _ . : -, found " + text +
                     ". Name each board, or allow all of them with drawing_*");
  }
  return channel_named(text);
}

void add_rights(JsonWriter& json, std::string_view member,
                const std::vector<std::pair<std::string, std::string>>& rights) {
  json.key(member).begin_object();
  for (const auto& [pattern, right] : rights)
    json.member(pattern, right);
  json.end_object();
}

std::string claims_of(const TokenArguments& arguments) {
  const auto ttl = parse_duration(arguments.ttl);
  if (!ttl) throw UsageError("--ttl: expected " + kDurationExpected + ", found " + arguments.ttl);
  const auto now = static_cast<std::uint64_t>(wall_s());
  JsonWriter json;
  json.begin_object().member("aud", arguments.audience).member("iat", now).member("exp", now + *ttl);
  if (!arguments.user.empty()) json.member("sub", arguments.user);
  if (!arguments.token_id.empty()) json.member("jti", arguments.token_id);
  if (!arguments.name.empty()) json.member("name", arguments.name);
  if (!arguments.color.empty()) json.member("color", arguments.color);
  std::vector<std::pair<std::string, std::string>> channels;
  std::vector<std::pair<std::string, std::string>> rooms;
  for (const std::string& channel : arguments.channels) {
    const std::size_t equals = channel.rfind('=');  // the address of a page has others
    const std::string name = channel.substr(0, equals);
    const std::string right = equals == std::string::npos ? "" : channel.substr(equals + 1);
    if (!right_of(right)) {
      throw UsageError("--channel: expected CHANNEL=read, =write or =admin, as in drawing_*=write, found " + channel);
    }
    if (const std::string room = room_named(name); !room.empty()) {
      rooms.emplace_back(room, right);
    } else {
      channels.emplace_back(pattern_of(name), right);
    }
  }
  add_rights(json, "channels", channels);
  if (!rooms.empty()) add_rights(json, "rooms", rooms);
  return json.end_object().take();
}

access::TokenKey key_in(const std::string& path) {
  const std::string contents = access::read_file(path);
  try {
    access::TokenKey key = access::signing_key(contents);
    if (key.signature.algorithm() == TokenAlgorithm::hs256 && !access::parse_key_file(contents).private_keys.empty()) {
      std::cerr << "Warning: " << path
                << " has a private key as one line of base64, and is used as a secret for HS256. "
                << "To sign with the key, decode it first: base64 -d " << path << '\n';
    }
    return key;
  } catch (const std::runtime_error& error) {
    throw std::runtime_error(path + ": " + error.what());
  }
}

int make(const TokenArguments& arguments) {
  if (arguments.key.empty()) throw UsageError("--key is missing: the file with the secret or the private key");
  if (arguments.channels.empty()) throw UsageError("--channel is missing, as in --channel 'drawing_*=write'");
  const std::string claims = claims_of(arguments);
  const access::TokenKey key = key_in(arguments.key);
  const std::string token = access::sign_token(claims, key.signature, arguments.id.empty() ? key.id : arguments.id);
  if (const std::string reason = access::why_malformed(token); !reason.empty())
    throw UsageError("nodes would refuse this token: " + reason);
  if (arguments.user.empty() && !(arguments.name.empty() && arguments.color.empty()))
    std::cerr << "Warning: nodes show --name and --color only for a token with --user.\n";
  std::cout << token << '\n';
  return kOk;
}

int explain(const TokenArguments& arguments) {
  const ClusterConfig cluster = config::load_cluster(arguments.config);
  if (!cluster.auth) throw UsageError(arguments.config + " has no auth: its nodes need no tokens");
  const access::TokenChecker checker(*cluster.auth);
  const auto checked = checker.check(arguments.check, wall_s());
  if (const auto* reason = std::get_if<std::string>(&checked)) {
    std::cerr << "Refused: " << printable(*reason) << ".\n";
    return kFailed;
  }
  const access::Token& token = *std::get<access::TokenPtr>(checked);
  std::cout << "Accepted. It expires in " << std::max<std::int64_t>(0, token.expires_s - wall_s()) << " s.\n";
  if (token.user != nullptr) std::cout << "User: " << printable(token.user->id) << '\n';
  if (!token.id.empty()) std::cout << "Id (jti): " << printable_json(json_string(token.id)) << '\n';
  for (const auto& [pattern, right] : token.rights->patterns())
    std::cout << name_of(right) << ": " << pattern << '\n';
  for (const auto& [pattern, right] : token.rooms->patterns())
    std::cout << name_of(right) << ": yjs/" << printable(pattern) << '\n';
  std::cerr << "This checks the cluster file only. Nodes may know a revocation from `inkmesh revoke`.\n";
  return kOk;
}

}  // namespace

int run_token(const TokenArguments& arguments) {
  return arguments.check.empty() ? make(arguments) : explain(arguments);
}

}  // namespace inkmesh::cli
