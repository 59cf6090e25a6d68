#include "config/config_yaml.h"

#include <yaml-cpp/node/convert.h>
#include <yaml-cpp/node/detail/impl.h>
#include <yaml-cpp/node/impl.h>
#include <yaml-cpp/node/iterator.h>
#include <yaml-cpp/node/node.h>
#include <set>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstring>
#include <fstream>
#include <map>
#include <optional>
#include <utility>
#include <variant>

#include "base/cluster_config.h"
#include "base/ip_network.h"
#include "base/json_writer.h"
#include "base/size_text.h"
#include "config/config_access.h"
#include "config/config_documents.h"
#include "config/config_numbers.h"
#include "config/config_paths.h"
#include "config/config_section.h"
#include "config/config_text.h"
#include "config/config_values.h"
#include "config/config_webhooks.h"

namespace inkmesh::config {
namespace {

constexpr std::size_t kFileBytesMax = std::size_t{1} << 20;
constexpr std::size_t kMistakesMax = 100;
constexpr std::size_t kNodesMax = 1000;
constexpr std::uint64_t kAckMax = 16;

/// The longest time of a KeepRule: 100 years.
constexpr std::uint64_t kKeepDaysMax = 36'500;
constexpr std::uint64_t kSizeLimitMin = std::uint64_t{64} << 10;
constexpr std::uint64_t kSizeLimitMax = std::uint64_t{64} << 40;

// ---- nodes ----------------------------------------------------------------------------------------------------------

struct Role {
  const char* name;
  ServiceAddress NodeSettings::*service;
};
constexpr std::array<Role, 3> kRoles = {
    {{"client", &NodeSettings::client}, {"gossip", &NodeSettings::gossip}, {"mesh", &NodeSettings::mesh}}};

constexpr const char* kAddressExpected = "host:port (127.0.0.1:8081, [::1]:8081, ws1.example.org:8081)";

/// Where the file gives an id or an address, for the message that it is taken.
struct Place {
  std::string key;
  unsigned line = 0;
};

void refuse_taken(const Place& place, const std::string& what, const Place& owner, Mistakes& mistakes) {
  mistakes.push_back(
      {place.line, place.key, what + " is taken by " + owner.key + " in line " + std::to_string(owner.line)});
}

/// The remedy for forms of addresses that other servers take; empty: none.
std::string address_advice(const std::string& text) {
  const auto has = [&text](const char* part) { return text.find(part) != std::string::npos; };
  if (has("$")) return "Variables are not expanded";
  if (has("://")) return "Remove the scheme. Only the advertise of client may be a URL, with http:// or https://";
  if (has("%")) return "An IPv6 address must not need a zone: use one that is not link-local";
  if (has(".:")) return "Remove the dot at the end of the name";
  if (text.rfind("*:", 0) == 0 || (text.rfind(':') == 0 && text.size() > 1)) {
    return "To listen on all addresses, write {listen: \"0.0.0.0:PORT\", advertise: \"HOST:PORT\"}";
  }
  return {};
}

std::optional<Address> read_address(const Entry& entry, Mistakes& mistakes) {
  auto address = entry.value.IsScalar() ? parse_address(entry.value.Scalar()) : std::nullopt;
  if (!address) refuse(entry, "host:port", mistakes, address_advice(entry.value.Scalar()));
  return address;
}

/// An address at which other nodes and clients find this one.
std::optional<Address> read_advertised(const Entry& entry, Mistakes& mistakes) {
  auto address = read_address(entry, mistakes);
  if (!address || !is_wildcard(*address)) return address;
  mistakes.push_back(
      {entry.line, entry.key,
       address->host + " is every address of the machine; expected advertise: host:port, at which others find it"});
  return std::nullopt;
}

/// `https://draw.example.org/path`, without a slash at its end.
std::optional<std::string> parse_url(std::string text) {
  while (!text.empty() && text.back() == '/')
    text.pop_back();
  const bool valid = split_url(text) && text.find_first_of(" ?#\"\\<>") == std::string::npos;
  return valid ? std::optional(std::move(text)) : std::nullopt;
}

/// `url`: gets the address under which clients find the node, if it is no host and port.
std::optional<ServiceAddress> read_service(const Entry& entry, Mistakes& mistakes, std::string* url) {
  if (!entry.value.IsMap()) {
    const auto address = read_advertised(entry, mistakes);
    return address ? std::optional(ServiceAddress{*address, *address}) : std::nullopt;
  }
  Section section(entry, mistakes);
  const Entry* listen = section.require("listen", kAddressExpected);
  const Entry* advertise = section.require("advertise", kAddressExpected);
  section.finish();
  const auto listen_at = listen != nullptr ? read_address(*listen, mistakes) : std::nullopt;
  if (url != nullptr && advertise != nullptr && advertise->value.IsScalar()) {
    if (auto given = parse_url(advertise->value.Scalar())) {
      *url = std::move(*given);
      return listen_at ? std::optional(ServiceAddress{*listen_at, *listen_at}) : std::nullopt;
    }
  }
  const auto found_at = advertise != nullptr ? read_advertised(*advertise, mistakes) : std::nullopt;
  return listen_at && found_at ? std::optional(ServiceAddress{*listen_at, *found_at}) : std::nullopt;
}

bool overlap(const Address& a, const Address& b) {
  if (a.port != b.port) return false;
  if (is_wildcard(a) || is_wildcard(b)) return true;
  const std::vector<std::string> hosts = hosts_meant(a.host);
  const std::vector<std::string> others = hosts_meant(b.host);
  return std::find_first_of(hosts.begin(), hosts.end(), others.begin(), others.end()) != hosts.end();
}

/// Reads the list of nodes. An id or an advertised address may be there only once, and the roles of one node must not
/// listen at the same port.
class NodeReader {
 public:
  explicit NodeReader(Mistakes& mistakes) : mistakes_(mistakes) {}

  std::vector<NodeSettings> read(Section& file) {
    const std::string expected = "a list of 1 to " + std::to_string(kNodesMax) + " nodes";
    const Entry* list = file.require("nodes", expected);
    if (list == nullptr) return {};
    const std::size_t size = list->value.size();
    if (!list->value.IsSequence() || size == 0) {
      refuse(*list, expected, mistakes_);
      return {};
    }
    if (size > kNodesMax) {
      mistakes_.push_back({list->line, list->key, "expected " + expected + ", found " + std::to_string(size)});
      return {};
    }
    std::vector<NodeSettings> nodes;
    nodes.reserve(size);
    for (const auto& node : list->value) {
      nodes.push_back(read_node({"nodes[" + std::to_string(nodes.size()) + "]", line_of(node.Mark()), node}));
    }
    return nodes;
  }

 private:
  NodeSettings read_node(const Entry& entry) {
    constexpr const char* kIdExpected = "1 to 32 of A-Z a-z 0-9 _ -";
    NodeSettings node;
    Section section(entry, mistakes_);
    if (const Entry* id = section.require("id", kIdExpected)) {
      if (id->value.IsScalar() && valid_node_id(id->value.Scalar())) {
        node.id = id->value.Scalar();
        const auto [first, is_new] = ids_.emplace(node.id, Place{entry.key, id->line});
        if (!is_new) refuse_taken({id->key, id->line}, '"' + node.id + '"', first->second, mistakes_);
      } else {
        refuse(*id, kIdExpected, mistakes_);
      }
    }
    std::vector<std::pair<Address, Place>> listening;
    for (const Role& role : kRoles) {
      const Entry* value = section.require(role.name, kAddressExpected);
      std::string* const url = role.service == &NodeSettings::client ? &node.client_url : nullptr;
      const auto service = value != nullptr ? read_service(*value, mistakes_, url) : std::nullopt;
      if (!service) continue;
      node.*role.service = *service;
      const Place place{value->key, value->line};
      // A balancer's address is the same for all nodes.
      const bool is_url = url != nullptr && !url->empty();
      if (!is_url && !advertise(service->advertise, place)) continue;
      for (const auto& [address, owner] : listening) {
        if (overlap(address, service->listen)) refuse_taken(place, format_address(service->listen), owner, mistakes_);
      }
      listening.emplace_back(service->listen, place);
    }
    if (const Entry* admin = section.find("admin")) {
      node.admin = read_address(*admin, mistakes_);
      for (const auto& [address, owner] : listening) {
        if (node.admin && overlap(address, *node.admin)) {
          refuse_taken({admin->key, admin->line}, format_address(address), owner, mistakes_);
        }
      }
    }
    if (const Entry* key = section.find("key")) node.keys = read_keys(*key);
    if (const Entry* machine = section.find("machine")) node.machine = read_place(*machine);
    const Entry* zone = section.find("zone");
    if (zone != nullptr) node.zone = read_place(*zone);
    check_zone(node, zone == nullptr ? Place{entry.key, entry.line} : Place{zone->key, zone->line});
    section.finish();
    return node;
  }

  std::string read_place(const Entry& entry) {
    if (entry.value.IsScalar() && valid_client(entry.value.Scalar())) return entry.value.Scalar();
    refuse(entry, "a name of 1 to 64 of A-Z a-z 0-9 _ . : -", mistakes_);
    return "?";
  }

  /// All nodes have a zone, or none. A machine is in one zone.
  void check_zone(const NodeSettings& node, const Place& place) {
    if (!has_zones_) has_zones_ = !node.zone.empty();
    const auto& [zone, owner] = zones_.try_emplace(machine_of(node), node.zone, place).first->second;
    if (*has_zones_ == node.zone.empty()) {
      mistakes_.push_back({place.line, place.key, "expected a zone for every node, or for none"});
    } else if (zone != node.zone && !machine_of(node).empty()) {
      mistakes_.push_back({place.line, place.key,
                           "expected " + zone + " as in line " + std::to_string(owner.line) + ", found " + node.zone +
                               ": both nodes are on the machine " + machine_of(node) +
                               ". If they are not, give each a machine"});
    }
  }

  /// One key, or a list while a new one replaces it. A key may be there only once.
  std::vector<std::string> read_keys(const Entry& entry) {
    constexpr const char* expected = "a key such as ed25519:..., as inkmesh keygen prints it";
    const auto valid = [](const std::string& text) {
      constexpr std::string_view prefix = "ed25519:";
      constexpr std::size_t bytes = prefix.size() + 44;
      return text.size() == bytes && text.rfind(prefix, 0) == 0 ? std::optional(text) : std::nullopt;
    };
    std::vector<std::string> keys;
    if (entry.value.IsSequence()) {
      keys = read_list(entry, "keys", expected, mistakes_, valid);
    } else if (const auto key = valid(entry.value.IsScalar() ? entry.value.Scalar() : std::string())) {
      keys = {*key};
    } else {
      refuse(entry, expected, mistakes_);
    }
    for (const std::string& key : keys) {
      const Place place{entry.key, entry.line};
      const auto [first, is_new] = keys_.emplace(key, place);
      if (!is_new) refuse_taken(place, "this key", first->second, mistakes_);
    }
    return keys;
  }

  /// False if another role has the address.
  bool advertise(const Address& address, const Place& place) {
    for (const std::string& host : hosts_meant(address.host)) {
      const auto [first, is_new] = advertised_.emplace(std::pair(host, address.port), place);
      if (is_new) continue;
      refuse_taken(place, format_address(address), first->second, mistakes_);
      return false;
    }
    return true;
  }

  Mistakes& mistakes_;
  std::map<std::string, Place> ids_;
  std::map<std::string, Place> keys_;
  std::optional<bool> has_zones_;                               ///< as the first node has
  std::map<std::string, std::pair<std::string, Place>> zones_;  ///< by machine
  std::map<std::pair<std::string, std::uint16_t>, Place> advertised_;
};

// ---- the rest -------------------------------------------------------------------------------------------------------

/// A number from 1 to `max`. `limits`: the other keys that `max` comes from. Without an entry `count` stays.
void read_count(const Entry* entry, std::uint64_t max, const std::string& limits, std::uint32_t& count,
                Mistakes& mistakes) {
  if (entry == nullptr) return;
  const auto found = parse_whole(entry->value.Scalar());
  if (found && *found >= 1 && *found <= max) {
    count = static_cast<std::uint32_t>(*found);
  } else {
    refuse(*entry, "a whole number from 1 to " + std::to_string(max) + " (at most " + limits + ")", mistakes);
  }
}

/// `ack` is at most `replicas` and the number of nodes. Its default is 2 where that is possible.
void read_ack(Section& file, ClusterConfig& config, Mistakes& mistakes) {
  // Without nodes there is a mistake already, and no number to compare `ack` with.
  const std::uint64_t nodes = config.nodes.empty() ? kAckMax : config.nodes.size();
  const std::uint64_t max = std::min<std::uint64_t>(std::max(config.replicas, 1U), nodes);
  config.ack = static_cast<std::uint32_t>(std::min<std::uint64_t>(2, max));
  read_count(file.find("ack"), max, "replicas, and the number of nodes", config.ack, mistakes);
}

void read_ack_zones(Section& file, ClusterConfig& config, Mistakes& mistakes) {
  std::set<std::string> zones;
  for (const NodeSettings& node : config.nodes)
    zones.insert(node.zone);
  const std::uint64_t max = std::clamp<std::uint64_t>(zones.size(), 1, config.ack);
  read_count(file.find("ack_zones"), max, "ack, and the number of zones of the nodes", config.ack_zones, mistakes);
}

void read_path(Section& section, ClusterConfig& config, Mistakes& mistakes) {
  const Entry* entry = section.find("path");
  if (entry == nullptr) return;
  const std::string& path = entry->value.Scalar();
  const std::string rest = path_of(path, {});
  if (path.empty() || rest.find_first_of(std::string_view("{}\0", 3)) != std::string::npos) {
    refuse(*entry, "a folder, with {node} where the node's id goes", mistakes,
           path.find('$') == std::string::npos ? "" : "Variables are not expanded");
    return;
  }
  config.storage.path = path;
  if (rest != path) return;
  std::map<std::string, NodeId> hosts;
  for (const NodeSettings& node : config.nodes) {
    const std::string& host = node.mesh.advertise.host;
    if (host.empty()) continue;
    const auto [first, is_new] = hosts.emplace(host, node.id);
    if (is_new) continue;
    mistakes.push_back({entry->line, entry->key,
                        "expected {node} in it, found " + shown(entry->value) + ": " + first->second + " and " +
                            node.id + " share the host " + host});
    return;
  }
}

std::vector<std::string> read_networks(const Entry& list, Mistakes& mistakes) {
  return read_list(list, "addresses and networks", "an IPv4 or IPv6 address, or a network such as 172.16.0.0/12",
                   mistakes, [](const std::string& text) {
                     const auto network = parse_network(text);
                     return network ? std::optional(format_network(*network)) : std::nullopt;
                   });
}

NodeId read_backup_node(const Entry& entry, const std::vector<NodeSettings>& nodes, Mistakes& mistakes) {
  if (entry.value.IsScalar() && find_node(nodes, entry.value.Scalar()) != nullptr) return entry.value.Scalar();
  refuse(entry, "the id of one of the nodes, whose server makes the nightly backup", mistakes);
  return {};
}

/// The key `channels` of a rule. Empty after a mistake.
std::string read_channels(Section& rule, Mistakes& mistakes) {
  const Entry* const channels = rule.require("channels", kPatternExpected);
  if (channels == nullptr) return {};
  const std::string text = channels->value.IsScalar() ? channels->value.Scalar() : std::string();
  const auto pattern = parse_pattern(text);
  const std::string hint = text.rfind("yjs/", 0) == 0 ? " (rooms of Yjs are named yjs:ROOM here)" : "";
  if (!pattern) refuse(*channels, kPatternExpected + hint, mistakes);
  return pattern.value_or(std::string());
}

std::vector<SizeRule> read_size_limits(const Entry& list, Mistakes& mistakes) {
  std::vector<SizeRule> rules;
  for (const Entry& entry :
       items_of(list, "a list of rules, as in [{channels: \"drawing_*\", size: 256MiB}]", mistakes)) {
    SizeRule& rule = rules.emplace_back();
    Section section(entry, mistakes);
    rule.channels = read_channels(section, mistakes);
    if (section.require("size", "a size such as 256MiB") != nullptr)
      section.read({"", "size", Unit::bytes, kSizeLimitMin, kSizeLimitMax, &rule.bytes});
    section.finish();
  }
  return rules;
}

std::string size_limits_yaml(const std::vector<SizeRule>& rules) {
  std::string out;
  for (const auto& [channels, bytes] : rules)
    out += "  - {channels: " + json_string(channels) + ", size: " + format_size(bytes) + "}\n";
  return out.empty() ? out : "size_limits:\n" + out;
}

std::vector<KeepRule> read_keep(const Entry& list, Mistakes& mistakes) {
  std::vector<KeepRule> rules;
  for (const Entry& entry : items_of(list, "a list of rules, as in [{channels: \"chat_*\", days: 30}]", mistakes)) {
    KeepRule& rule = rules.emplace_back();
    Section section(entry, mistakes);
    rule.channels = read_channels(section, mistakes);
    section.read({"", "days", Unit::count, 1, kKeepDaysMax, &rule.days});
    section.read({"", "strokes", Unit::count, 1, UINT32_MAX, &rule.strokes});
    section.read({"", "idle_days", Unit::count, 1, kKeepDaysMax, &rule.idle_days});
    section.read({"", "history_days", Unit::count, 0, kKeepDaysMax, &rule.history_days});
    const bool is_for_documents = refuse_document_options(section);
    section.finish();
    const bool is_empty = entry.value.IsMap() && !is_for_documents && !entry.value["history_days"].IsDefined() &&
                          rule.days + rule.strokes + rule.idle_days == 0;
    if (is_empty) {
      mistakes.push_back({entry.line, entry.key, "expected at least one of days, strokes, idle_days and history_days"});
    }
  }
  return rules;
}

std::string keep_yaml(const std::vector<KeepRule>& rules) {
  std::string out;
  for (const KeepRule& rule : rules) {
    out += "  - {channels: " + json_string(rule.channels);
    for (const auto& [key, value] :
         {std::pair("days", rule.days), {"strokes", rule.strokes}, {"idle_days", rule.idle_days}}) {
      if (value != 0) out += std::string(", ") + key + ": " + std::to_string(value);
    }
    const bool has_others = rule.days + rule.strokes + rule.idle_days != 0;
    if (!has_others || rule.history_days != kHistoryDays) {
      out += ", history_days: " + std::to_string(rule.history_days);
    }
    out += "}\n";
  }
  return out.empty() ? out : "keep:\n" + out;
}

/// `null` without quotes is no text in YAML, and neither is an empty item. The place in the file tells them apart: pages
/// that anybody can make have the origin null, so it must be written down.
bool is_written_null(const YAML::Node& item, std::string_view file) {
  constexpr std::string_view null = "null";
  const int at = item.Mark().pos;
  return item.IsNull() && at >= 0 && static_cast<std::size_t>(at) < file.size() &&
         file.substr(static_cast<std::size_t>(at), null.size()) == null;
}

/// Empty: the expected form says enough.
std::string origin_advice(const std::string& text) {
  if (text == "*") return "To allow all pages, remove the key origins";
  if (text.find('*') != std::string::npos) return "There are no wildcards: list each origin";
  if (text.rfind("file:", 0) == 0) return "For pages from files, list \"file://\" and \"null\"";
  const bool is_ascii =
      std::all_of(text.begin(), text.end(), [](char c) { return static_cast<unsigned char>(c) < 0x80; });
  return is_ascii ? "" : "Browsers send international names as Punycode (xn--): location.origin shows it";
}

std::vector<std::string> read_origins(const Entry& list, std::string_view file, Mistakes& mistakes) {
  std::vector<std::string> origins;
  for (const Entry& entry : items_of(list, "a list of origins", mistakes)) {
    const YAML::Node& item = entry.value;
    const std::string text = is_written_null(item, file) ? "null" : item.IsScalar() ? item.Scalar() : std::string();
    const auto origin = parse_origin(text);
    if (!origin) {
      refuse(entry, "an origin such as https://app.example.org, in lower case and without a path, or \"null\"",
             mistakes, origin_advice(text));
    }
    origins.push_back(origin.value_or(std::string()));
  }
  return origins;
}

/// `text`: the whole file.
ClusterConfig read_cluster(const YAML::Node& root, std::string_view text, Mistakes& mistakes) {
  ClusterConfig config;
  const std::vector<Number> numbers = numbers_of(config);
  const auto read_numbers = [&numbers](Section& section, const std::string& name) {
    for (const Number& number : numbers) {
      if (number.section == name) section.read(number);
    }
  };
  const Entry whole{"", line_of(root.Mark()), root};
  Section file(whole, mistakes);
  config.nodes = NodeReader(mistakes).read(file);
  read_numbers(file, "");
  read_ack(file, config, mistakes);
  read_ack_zones(file, config, mistakes);
  if (const Entry* entry = file.find("storage")) {
    Section storage(*entry, mistakes);
    read_path(storage, config, mistakes);
    if (const Entry* durability = storage.find("durability")) {
      const bool is_async = read_word(*durability, {"sync", "async"}, mistakes) == "async";
      config.storage.durability = is_async ? Durability::async : Durability::sync;
    }
    read_numbers(storage, "storage");
    storage.finish();
  }
  if (const Entry* entry = file.find("limits")) {
    Section limits(*entry, mistakes);
    read_numbers(limits, "limits");
    if (limits.has("channels_per_connection") && !limits.has("documents_per_connection")) {
      config.limits.documents_per_connection = config.limits.channels_per_connection;
    }
    if (limits.has("publish_per_s")) config.limits.back_end_publish_per_s = config.limits.publish_per_s;
    limits.finish();
  }
  read_access(file, config, mistakes);
  if (const Entry* list = file.find("keep")) config.keep = read_keep(*list, mistakes);
  if (const Entry* list = file.find("size_limits")) config.size_limits = read_size_limits(*list, mistakes);
  if (const Entry* list = file.find("documents")) config.documents = read_document_rules(*list, mistakes);
  if (const Entry* list = file.find("origins")) config.origins = read_origins(*list, text, mistakes);
  if (const Entry* list = file.find("trusted_proxies")) config.trusted_proxies = read_networks(*list, mistakes);
  if (const Entry* list = file.find("webhooks")) config.webhooks = read_webhooks(*list, mistakes);
  if (const Entry* list = file.find("prometheus")) config.prometheus = read_networks(*list, mistakes);
  if (const Entry* id = file.find("backup_node")) config.backup_node = read_backup_node(*id, config.nodes, mistakes);
  file.finish();
  if (mistakes.empty()) check_sign_in(config, mistakes);
  std::sort(config.nodes.begin(), config.nodes.end(),
            [](const NodeSettings& a, const NodeSettings& b) { return a.id < b.id; });
  return config;
}

std::string joined(const std::string& file, const Mistakes& mistakes) {
  std::string out;
  for (const ConfigMistake& mistake : mistakes) {
    if (!out.empty()) out += '\n';
    out += file;
    if (mistake.line > 0) out += ':' + std::to_string(mistake.line);
    out += ": ";
    if (!mistake.key.empty()) out += mistake.key + ": ";
    out += mistake.text;
  }
  return out;
}

Mistakes sorted(Mistakes mistakes) {
  std::stable_sort(mistakes.begin(), mistakes.end(),
                   [](const ConfigMistake& a, const ConfigMistake& b) { return a.line < b.line; });
  if (mistakes.size() > kMistakesMax) {
    const std::size_t more = mistakes.size() - kMistakesMax;
    mistakes.resize(kMistakesMax);
    mistakes.push_back({mistakes.back().line, "", "and " + std::to_string(more) + " more errors"});
  }
  return mistakes;
}

std::string service_yaml(const ServiceAddress& service, const std::string& url) {
  const std::string listen = json_string(format_address(service.listen));
  const std::string advertise = json_string(url.empty() ? format_address(service.advertise) : url);
  return listen == advertise ? listen : "{listen: " + listen + ", advertise: " + advertise + "}";
}

std::string list_yaml(const char* key, const std::vector<std::string>& values) {
  std::string out = std::string(key) + ": [";
  for (const std::string& value : values)
    out += (&value == values.data() ? "" : ", ") + json_string(value);
  return out + "]\n";
}

}  // namespace

ConfigError::ConfigError(const std::string& file, std::vector<ConfigMistake> mistakes)
    : std::runtime_error(joined(file, mistakes)), mistakes_(std::move(mistakes)) {}

ClusterConfig parse_cluster(std::string_view text, const std::string& file) {
  if (text.size() > kFileBytesMax) throw ConfigError(file, {{1, "", "longer than 1 MiB: this is no cluster file"}});
  const std::string normalized = normalized_text(text);
  Mistakes mistakes;
  ClusterConfig config;
  if (const auto root = parse_yaml(normalized, mistakes)) config = read_cluster(*root, normalized, mistakes);
  if (mistakes.empty()) return config;
  mistakes = sorted(std::move(mistakes));
  name_lookalikes(normalized, mistakes);
  throw ConfigError(file, std::move(mistakes));
}

ClusterConfig load_cluster(const std::string& path) {
  const auto refuse = [&path](const std::string& text) { return ConfigError(path, {{0, "", text}}); };
  errno = 0;
  std::ifstream in(path, std::ios::binary);
  if (!in) throw refuse("cannot be opened: " + std::string(std::strerror(errno)));
  std::string text(kFileBytesMax + 1, '\0');
  in.read(text.data(), static_cast<std::streamsize>(text.size()));
  // A short file sets eofbit and failbit. badbit alone means that reading failed (a folder, a broken disk).
  if (in.bad() || (in.gcount() == 0 && !in.eof())) {
    const int error = errno;
    throw refuse("cannot be read: " + std::string(std::strerror(error)) +
                 (error == EISDIR ? ". Name the cluster file in it, such as cluster.yaml" : ""));
  }
  text.resize(static_cast<std::size_t>(in.gcount()));
  ClusterConfig config = parse_cluster(text, path);
  Mistakes mistakes = unprotected(config);
  check_paths(config, mistakes);
  if (!mistakes.empty()) throw ConfigError(path, std::move(mistakes));
  resolve_storage_path(path, config.storage);
  return config;
}

/// Strings are written as JSON, which YAML reads alike.
std::string to_yaml(const ClusterConfig& config) {
  ClusterConfig copy = config;
  const std::vector<Number> numbers = numbers_of(copy);
  std::string out = "nodes:\n";
  for (const NodeSettings& node : config.nodes) {
    out += "  - id: " + json_string(node.id) + "\n";
    for (const Role& role : kRoles)
      out += std::string("    ") + role.name + ": " +
             service_yaml(node.*role.service, role.service == &NodeSettings::client ? node.client_url : "") + "\n";
    if (node.admin) out += "    admin: " + json_string(format_address(*node.admin)) + "\n";
    if (!node.keys.empty()) out += "    " + list_yaml("key", node.keys);
    if (!node.machine.empty()) out += "    machine: " + json_string(node.machine) + "\n";
    if (!node.zone.empty()) out += "    zone: " + json_string(node.zone) + "\n";
  }
  const auto add_numbers = [&](const std::string& section) {
    for (const Number& number : numbers) {
      if (number.section != section || is_implied(number, config.limits)) continue;
      out += (section.empty() ? "" : "  ") + number.key + ": " + number.text_of(number.get()) + "\n";
    }
  };
  add_numbers("");
  out += "ack: " + std::to_string(config.ack) + "\n";
  if (config.ack_zones != 1) out += "ack_zones: " + std::to_string(config.ack_zones) + "\n";
  out += "storage:\n  path: " + json_string(config.storage.path) + "\n";
  out += std::string("  durability: ") + (config.storage.durability == Durability::sync ? "sync" : "async") + "\n";
  add_numbers("storage");
  out += "limits:\n";
  add_numbers("limits");
  out += access_yaml(config);
  if (!config.prometheus.empty()) out += list_yaml("prometheus", config.prometheus);
  if (!config.backup_node.empty()) out += "backup_node: " + json_string(config.backup_node) + "\n";
  return out + keep_yaml(config.keep) + size_limits_yaml(config.size_limits) + documents_yaml(config.documents) +
         list_yaml("origins", config.origins) + list_yaml("trusted_proxies", config.trusted_proxies) +
         webhooks_yaml(config.webhooks);
}

}  // namespace inkmesh::config
