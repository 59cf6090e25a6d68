#include "config/config_webhooks.h"

#include <algorithm>
#include <string_view>

#include "base/cluster_config.h"
#include "base/ip_network.h"
#include "base/json_writer.h"
#include "base/text.h"
#include "inkmesh/access.h"
#include "inkmesh/survey.h"

namespace inkmesh::config {
namespace {

constexpr std::size_t kWebhooksMax = 8;
constexpr std::size_t kWebhookTargetBytesMax = 2000;
constexpr const char* kWebhookExample =
    "{id: search, url: \"https://app.example.org/inkmesh\", secret_file: /etc/inkmesh/search.secret}";
constexpr const char* kWebhookIdExpected = "1 to 32 of A-Z a-z 0-9 _ -";
constexpr const char* kWebhookUrlExpected = "a URL such as https://app.example.org/inkmesh";
constexpr const char* kWebhookSecretExpected = "the name of a file with a secret of the form whsec_...";

/// A name such as 127.example.org may resolve to any address.
bool stays_on_machine(const Address& address) {
  return is_loopback(address) && (address.host == "localhost" || parse_network(address.host));
}

/// Fills `tls`, `address` and `target`. Returns what is wrong with the URL; empty: nothing.
std::string take_webhook_url(std::string_view url, WebhookSettings& hook) {
  if (!starts_with(url, "https://") && !starts_with(url, "http://"))
    return "it begins with neither https:// nor http://";
  const auto parts = split_url(url);
  if (!parts && url.find('@') != std::string_view::npos)
    return "it has a user or a password. Remove them: the receiver recognizes a node by its signature";
  if (!parts || is_wildcard(parts->address)) return "its host or port is not valid";
  const std::string& target = parts->path;
  const auto needs_escape = [](char c) {
    const auto byte = static_cast<unsigned char>(c);
    return byte <= ' ' || byte > '~' || std::string_view("\"#<>\\^`{|}").find(c) != std::string_view::npos;
  };
  if (std::any_of(target.begin(), target.end(), needs_escape))
    return "its path or query has a character that must be percent-encoded, such as a space or #";
  hook.tls = parts->tls;
  hook.address = parts->address;
  hook.target = starts_with(target, "/") ? target : "/" + target;
  if (hook.target.size() > kWebhookTargetBytesMax)
    return "its path and query are longer than " + counted(kWebhookTargetBytesMax, "byte");
  return {};
}

void read_webhook_url(const Entry& url, WebhookSettings& hook, Mistakes& mistakes) {
  if (const std::string wrong = take_webhook_url(url.value.Scalar(), hook); !wrong.empty()) {
    mistakes.push_back({url.line, url.key, std::string("expected ") + kWebhookUrlExpected + ", but " + wrong});
  } else if (!hook.tls && !hook.insecure && !stays_on_machine(hook.address)) {
    mistakes.push_back({url.line, url.key,
                        "http would send the names of drawings to " + hook.address.host +
                            " without encryption. Use https, or add insecure: true to this webhook"});
  }
}

std::string read_webhook_file(const Entry& entry, const std::string& expected, Mistakes& mistakes) {
  constexpr std::size_t path_bytes_max = 4096;
  const std::string& path = entry.value.Scalar();
  if (starts_with(path, "whsec_") || path.find("-----BEGIN") != std::string::npos) {
    mistakes.push_back({entry.line, entry.key, "expected the name of a file, found its contents. Save them in a file"});
  } else if (path.empty() || !valid_text(path, path_bytes_max)) {
    refuse(entry, expected, mistakes);
  }
  return path;
}

std::string read_webhook_prefix(const Entry& entry, Mistakes& mistakes) {
  const std::string& prefix = entry.value.Scalar();
  const bool is_pattern = ends_with(prefix, "*");
  if (!entry.value.IsScalar() || is_pattern || !valid_text(prefix, kPrefixBytesMax)) {
    refuse(entry, "the beginning of channels and rooms, up to " + counted(kPrefixBytesMax, "byte"), mistakes,
           is_pattern ? "Remove the *" : "");
  }
  return prefix;
}

WebhookSettings read_webhook(const Entry& entry, Mistakes& mistakes) {
  WebhookSettings hook;
  if (!entry.value.IsMap()) {
    mistakes.push_back({entry.line, entry.key, std::string("expected a map such as ") + kWebhookExample});
    return hook;
  }
  Section section(entry, mistakes);
  if (const Entry* id = section.require("id", kWebhookIdExpected)) {
    hook.id = id->value.Scalar();
    if (!valid_node_id(hook.id)) refuse(*id, kWebhookIdExpected, mistakes);
  }
  const Entry* const url = section.require("url", kWebhookUrlExpected);
  section.refuse_misplaced("secret", "save the secret in a file, and name that file in secret_file");
  if (const Entry* file = section.require("secret_file", kWebhookSecretExpected))
    hook.secret_file = read_webhook_file(*file, kWebhookSecretExpected, mistakes);
  if (const Entry* prefix = section.find("prefix")) hook.prefix = read_webhook_prefix(*prefix, mistakes);
  section.read({"", "every_s", Unit::count, 1, 3'600, &hook.every_s});
  const Entry* const authorities = section.find("ca_file");
  if (const Entry* insecure = section.find("insecure")) hook.insecure = read_boolean(*insecure, mistakes);
  if (url != nullptr) read_webhook_url(*url, hook, mistakes);
  if (authorities != nullptr) {
    hook.ca_file = read_webhook_file(*authorities, "the name of a file with certificates", mistakes);
    if (!hook.tls) mistakes.push_back({authorities->line, authorities->key, "needs a url that begins with https://"});
  }
  section.finish();
  return hook;
}

}  // namespace

std::vector<WebhookSettings> read_webhooks(const Entry& list, Mistakes& mistakes) {
  const std::string expected =
      "a list of up to " + counted(kWebhooksMax, "webhook") + ", as in [" + kWebhookExample + "]";
  if (!list.value.IsSequence() || list.value.size() > kWebhooksMax) {
    mistakes.push_back({list.line, list.key, "expected " + expected});
    return {};
  }
  std::vector<WebhookSettings> hooks;
  for (const Entry& entry : items_of(list, expected, mistakes)) {
    const WebhookSettings hook = read_webhook(entry, mistakes);
    const auto has_id = [&hook](const WebhookSettings& earlier) { return earlier.id == hook.id; };
    if (valid_node_id(hook.id) && std::any_of(hooks.begin(), hooks.end(), has_id))
      mistakes.push_back({entry.line, entry.key + ".id", '"' + hook.id + "\" is taken by an earlier webhook"});
    hooks.push_back(hook);
  }
  return hooks;
}

std::string webhooks_yaml(const std::vector<WebhookSettings>& hooks) {
  std::string out;
  for (const WebhookSettings& hook : hooks) {
    out += "  - {id: " + json_string(hook.id) +
           ", url: " + json_string((hook.tls ? "https://" : "http://") + format_address(hook.address) + hook.target) +
           ", secret_file: " + json_string(hook.secret_file) + ", prefix: " + json_string(hook.prefix) +
           ", every_s: " + std::to_string(hook.every_s);
    if (!hook.ca_file.empty()) out += ", ca_file: " + json_string(hook.ca_file);
    out += hook.insecure ? ", insecure: true}\n" : "}\n";
  }
  return out.empty() ? out : "webhooks:\n" + out;
}

}  // namespace inkmesh::config
