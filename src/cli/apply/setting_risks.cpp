#include "cli/apply/setting_risks.h"

#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <string_view>

#include "base/cluster_config.h"
#include "base/ip_network.h"
#include "base/text.h"
#include "config/config_values.h"
#include "model/fault_tolerance.h"

namespace inkmesh::cli::setup {
namespace {

/// One changed key, and the sentences about it.
struct Review {
  const config::SettingChange& change;
  const ClusterConfig& before;
  const ClusterConfig& after;
  std::string id;  ///< of the list's entry, as in nodes[ws1]
  std::vector<std::string> risks = {};

  void ask_if(bool is_risky, const std::string& sentence) {
    if (is_risky) risks.push_back(sentence);
  }
};

std::vector<std::string> added_to(const std::vector<std::string>& before, const std::vector<std::string>& after) {
  std::vector<std::string> added;
  std::copy_if(after.begin(), after.end(), std::back_inserter(added), [&before](const std::string& text) {
    return std::find(before.begin(), before.end(), text) == before.end();
  });
  return added;
}

/// Calls `compare(pattern, old rule, new rule)` for each pattern of both lists, of which the first matching rule applies. A pattern that matches
/// the text of another one matches all its names, so this covers every name.
template <typename Rule, typename Compare>
void compare_rules(const std::vector<Rule>& before, const std::vector<Rule>& after, std::string Rule::*pattern,
                   Compare compare) {
  std::set<std::string> patterns;
  for (const std::vector<Rule>* const rules : {&before, &after}) {
    for (const Rule& rule : *rules)
      patterns.insert(rule.*pattern);
  }
  for (const std::string& name : patterns) {
    const auto applied = [&](const std::vector<Rule>& rules) {
      const auto first =
          std::find_if(rules.begin(), rules.end(), [&](const Rule& rule) { return matches(rule.*pattern, name); });
      return first == rules.end() ? Rule() : *first;
    };
    compare(name, applied(before), applied(after));
  }
}

/// 0 means no limit.
bool is_tighter(std::uint64_t before, std::uint64_t after) {
  return after != 0 && (before == 0 || after < before);
}

// ---- data -----------------------------------------------------------------------------------------------------------

void review_keep(Review& review) {
  const auto compare = [&review](const std::string& channels, const KeepRule& before, const KeepRule& after) {
    const std::string start = "Channels that match " + channels;
    review.ask_if(is_tighter(before.strokes, after.strokes),
                  start + " keep only their newest " + counted(after.strokes, "stroke") +
                      ". All older ones are deleted permanently, also from the history.");
    review.ask_if(is_tighter(before.days, after.days), start + " permanently lose all strokes that are older than " +
                                                           counted(after.days, "day") + ", also from the history.");
    review.ask_if(is_tighter(before.idle_days, after.idle_days),
                  start + " are deleted permanently after " + counted(after.idle_days, "day") + " without use.");
    review.ask_if(after.history_days < before.history_days,
                  start + " keep their history for " + counted(after.history_days, "day") + " instead of " +
                      std::to_string(before.history_days) + ". Older versions are deleted permanently.");
  };
  compare_rules(review.before.keep, review.after.keep, &KeepRule::channels, compare);
}

void review_documents(Review& review) {
  const auto compare = [&review](const std::string& rooms, const DocumentRule& before, const DocumentRule& after) {
    const std::string start = "In rooms that match " + rooms;
    review.ask_if(before.keep_deleted && !after.keep_deleted,
                  start + ", deleted content is dropped permanently, so snapshots no longer show old versions.");
    review.ask_if(!before.stateless && after.stateless, start + ", clients may send any message to all others.");
    review.ask_if(!before.readers_present && after.readers_present,
                  start + ", people who may only read can show a name and a cursor to all others.");
  };
  compare_rules(review.before.documents, review.after.documents, &DocumentRule::rooms, compare);
}

void review_size_limits(Review& review) {
  const auto compare = [&review](const std::string& channels, const SizeRule& before, const SizeRule& after) {
    review.ask_if(before.bytes != 0 && after.bytes == 0,
                  "Drawings that match " + channels + " have no size limit, so one writer can fill the stores.");
  };
  compare_rules(review.before.size_limits, review.after.size_limits, &SizeRule::channels, compare);
}

void review_durability(Review& review) {
  const StorageSettings& before = review.before.storage;
  const StorageSettings& after = review.after.storage;
  review.ask_if(after.durability == Durability::async &&
                    (before.durability == Durability::sync || after.commit_interval_ms > before.commit_interval_ms),
                "People see strokes before those are on a disk, so a crash can take back the last " +
                    std::to_string(after.commit_interval_ms) + " ms of a drawing. Acknowledged strokes stay.");
}

void review_compaction(Review& review) {
  const std::uint32_t before = review.before.storage.compact_after_minutes;
  const std::uint32_t after = review.after.storage.compact_after_minutes;
  review.ask_if(after < before,
                "Removed strokes expire from the history up to " + counted(before - after, "minute") + " sooner.");
}

void review_rewrite(Review& review) {
  const std::uint32_t days = review.after.storage.rewrite_within_days;
  review.ask_if(days > review.before.storage.rewrite_within_days,
                "The bytes of deleted drawings may stay on the disks for " + counted(days, "day") + ".");
}

void review_store_path(Review& review) {
  review.ask_if(true, "The nodes use the stores at " + review.change.after + ". Strokes that are only at " +
                          review.change.before + " are lost.");
}

// ---- fault tolerance ------------------------------------------------------------------------------------------------

void review_tolerance(Review& review, const core::Tolerance& before, const core::Tolerance& after, const char* unit) {
  const auto failure = [unit](std::size_t tolerated) {
    return tolerated == 0 ? std::string("any one ") + unit : counted(tolerated + 1, unit);
  };
  review.ask_if(after.may_stop < before.may_stop,
                "Acknowledgements can stop while " + failure(after.may_stop) +
                    (after.may_stop == 0 ? " is down, as during each reboot." : " are down."));
  review.ask_if(after.may_be_lost < before.may_be_lost,
                "The loss of " + failure(after.may_be_lost) + " can destroy acknowledged strokes.");
}

void review_node_list(Review& review) {
  const core::FaultTolerance before = core::fault_tolerance(node_list(review.before));
  const core::FaultTolerance after = core::fault_tolerance(node_list(review.after));
  review_tolerance(review, before.machines, after.machines, "machine");
  review_tolerance(review, before.zones, after.zones, "zone");
  review.ask_if(after.machines.count < before.machines.count,
                "The cluster has " + counted(after.machines.count, "machine") + " instead of " +
                    std::to_string(before.machines.count) + ".");
  review.ask_if(after.zones.count < before.zones.count, "Drawings are spread over " +
                                                            counted(after.zones.count, "zone") + " instead of " +
                                                            std::to_string(before.zones.count) + ".");
  review.ask_if(review.after.ack_zones < review.before.ack_zones,
                "The disks of an acknowledgement need to be in only " + counted(review.after.ack_zones, "zone") + ".");
  review.ask_if(review.after.ack < review.before.ack,
                "A stroke is acknowledged once it is on " + counted(review.after.ack, "disk") + ".");
  review.ask_if(
      review.after.replicas < review.before.replicas,
      review.after.replicas == 0
          ? "Drawings have no homes, so only the nodes at which they are used store them."
          : "Each drawing has " + counted(review.after.replicas, "home") + ", and its other copies are dropped.");
}

// ---- access ---------------------------------------------------------------------------------------------------------

enum class Reach { nobody, own_machine, private_network, everybody };

Reach reach_of(const std::optional<Address>& address) {
  if (!address) return Reach::nobody;
  if (is_loopback(*address)) return Reach::own_machine;
  const bool is_private =
      parse_network(address->host) && !config::is_wildcard(*address) && !is_public_host(address->host);
  return is_private ? Reach::private_network : Reach::everybody;
}

void review_addresses(Review& review) {
  const NodeSettings& before = node_settings(review.before, review.id);
  const NodeSettings& after = node_settings(review.after, review.id);
  const auto compare = [&](const char* what, const std::optional<Address>& old, const std::optional<Address>& now) {
    if (!now || reach_of(now) <= reach_of(old)) return;
    review.risks.push_back(review.id + " listens at " + format_address(*now) + " for " + what +
                           ". More machines can reach that address, so only the firewall keeps them out.");
  };
  compare("clients", before.client.listen, after.client.listen);
  compare("gossip", before.gossip.listen, after.gossip.listen);
  compare("replication", before.mesh.listen, after.mesh.listen);
  compare("admin requests without a token", before.admin, after.admin);
  review.ask_if(before.client_url != after.client_url, "Clients are sent to " + client_address(after) +
                                                           " with their tokens, instead of " + client_address(before) +
                                                           ". Existing links keep the old address.");
  // The address also names the machine.
  review_node_list(review);
}

void review_node_keys(Review& review) {
  const std::vector<std::string>& before = node_settings(review.before, review.id).keys;
  const std::vector<std::string>& after = node_settings(review.after, review.id).keys;
  review.ask_if(
      after.empty(),
      "Links between nodes are not encrypted, and anyone who reaches their ports can read and write all drawings.");
  review.ask_if(after.size() > 1 && !added_to(before, after).empty(),
                "Anyone who has the added key of " + review.id + " can act as that node.");
}

void review_insecure(Review& review) {
  review.ask_if(review.after.insecure, "Nodes may run without keys, so that strangers could join them.");
}

void review_tls(Review& review) {
  review.ask_if(!review.after.tls,
                "The nodes take clients without TLS, so their network can read tokens and drawings.");
}

/// Tokens are turned on or off.
void review_auth(Review& review) {
  review.ask_if(!review.after.auth,
                "EVERYBODY who reaches the cluster can read, change and delete all drawings, without a token.");
  review.ask_if(review.after.auth.has_value(),
                "Clients without a valid token are locked out, unless auth.anonymous admits them.");
}

void review_audience(Review& review) {
  review.ask_if(
      true, "All present tokens, invitations and links end, and tokens for " + review.change.after + " are accepted.");
}

void review_token_key(Review& review) {
  const auto has_key = [&review](const ClusterConfig& cluster) {
    const std::vector<TokenKeySettings> keys = cluster.auth.value_or(AuthSettings()).keys;
    return std::any_of(keys.begin(), keys.end(), [&](const TokenKeySettings& key) { return key.id == review.id; });
  };
  review.ask_if(has_key(review.before),
                "All tokens, invitations and links that the key " + review.id + " has signed so far end.");
  review.ask_if(has_key(review.after),
                "Anyone who has the new key " + review.id + " can make tokens for all drawings.");
}

void review_anonymous(Review& review) {
  const Rights before = review.before.auth.value_or(AuthSettings()).anonymous;
  const Rights after = review.after.auth.value_or(AuthSettings()).anonymous;
  for (const auto& [channels, right] : after.patterns()) {
    review.ask_if(right > before.on(channels), "Everybody has the right " + std::string(name_of(right)) +
                                                   " on channels that match " + channels + ", without a token.");
  }
}

void review_revoked(Review& review) {
  const std::vector<RevokedTokens> before = review.before.auth.value_or(AuthSettings()).revoked;
  const std::vector<RevokedTokens> after = review.after.auth.value_or(AuthSettings()).revoked;
  for (const RevokedTokens& old : before) {
    const auto covers = [&old](const RevokedTokens& now) {
      return now.token_id == old.token_id && now.user == old.user &&
             !is_tighter(static_cast<std::uint64_t>(old.before_s), static_cast<std::uint64_t>(now.before_s));
    };
    review.ask_if(std::none_of(after.begin(), after.end(), covers),
                  old.user.empty() ? "The revoked token " + old.token_id + " works again."
                                   : "Revoked tokens of " + old.user + " work again.");
  }
}

void review_sign_in(Review& review) {
  const std::optional<SignInSettings> before = review.before.auth.value_or(AuthSettings()).sign_in;
  const std::optional<SignInSettings> after = review.after.auth.value_or(AuthSettings()).sign_in;
  if (!after) return review.ask_if(true, "People can no longer sign in, renew their sign-in or share boards.");
  const SignInSettings old = before.value_or(SignInSettings());
  review.ask_if(!before, "People who have signed in can make boards and share them by link.");
  review.ask_if(after->days > old.days,
                "New links, invitations and sign-ins last " + counted(after->days, "day") + ".");
  review.ask_if(!after->user_header.empty() && after->user_header != old.user_header,
                "Anyone whom the balancer names in the header " + after->user_header +
                    " is signed in as that person, so it must never pass on a visitor's own header.");
  review.ask_if(after->user_header.empty() && !old.user_header.empty(),
                "Single sign-on ends, so people need an invitation.");
}

void review_origins(Review& review) {
  review.ask_if(review.after.origins.empty(), "Pages of every site may use the cluster.");
  for (const std::string& origin : added_to(review.before.origins, review.after.origins))
    review.risks.push_back("Pages at " + origin + " may use the cluster, also with a visitor's cookies.");
}

void review_proxies(Review& review) {
  for (const std::string& proxy : added_to(review.before.trusted_proxies, review.after.trusted_proxies))
    review.risks.push_back(proxy + " may connect to the client ports, and claim any client's address.");
  for (const std::string& proxy : added_to(review.after.trusted_proxies, review.before.trusted_proxies))
    review.risks.push_back(proxy + " is no longer a balancer, so people who still connect through it can be cut off.");
}

void review_webhook(Review& review) {
  const auto hook_in = [&review](const ClusterConfig& cluster) {
    const auto found = std::find_if(cluster.webhooks.begin(), cluster.webhooks.end(),
                                    [&](const WebhookSettings& hook) { return hook.id == review.id; });
    return found == cluster.webhooks.end() ? std::nullopt : std::optional(*found);
  };
  const std::optional<WebhookSettings> before = hook_in(review.before);
  const std::optional<WebhookSettings> after = hook_in(review.after);
  if (!after) return;
  const std::string receiver = format_address(after->address);
  const WebhookSettings old = before.value_or(WebhookSettings());
  review.ask_if(
      receiver != format_address(old.address) || after->target != old.target || !starts_with(after->prefix, old.prefix),
      receiver + " learns the names of all drawings" +
          (after->prefix.empty() ? "" : " that begin with " + after->prefix) + ", and when they change.");
  review.ask_if((old.tls && !after->tls && !is_loopback(after->address)) || (after->insecure && !old.insecure),
                "Calls to " + receiver + " may go without TLS, so the network can read the names of drawings.");
  review.ask_if(before && after->ca_file != old.ca_file,
                "Other authorities vouch for the certificate of " + receiver + ".");
}

// ---- the table ------------------------------------------------------------------------------------------------------

void harmless(Review& /*review*/) {}

using Reviewer = void (*)(Review&);

/// By key, without the ids in it.
const std::map<std::string, Reviewer>& reviewers() {
  static const std::map<std::string, Reviewer> table = {
      {"nodes[]", review_node_list},
      {"nodes[].client", review_addresses},
      {"nodes[].client.listen", review_addresses},
      {"nodes[].client.advertise", review_addresses},
      {"nodes[].gossip", review_addresses},
      {"nodes[].gossip.listen", review_addresses},
      {"nodes[].gossip.advertise", review_addresses},
      {"nodes[].mesh", review_addresses},
      {"nodes[].mesh.listen", review_addresses},
      {"nodes[].mesh.advertise", review_addresses},
      {"nodes[].admin", review_addresses},
      {"nodes[].key", review_node_keys},
      {"nodes[].machine", review_node_list},
      {"nodes[].zone", review_node_list},
      {"replicas", review_node_list},
      {"ack", review_node_list},
      {"ack_zones", review_node_list},
      {"storage.path", review_store_path},
      {"storage.durability", review_durability},
      {"storage.commit_interval_ms", review_durability},
      {"storage.compact_after_minutes", review_compaction},
      {"storage.rewrite_within_days", review_rewrite},
      {"storage.map_size", harmless},
      {"storage.extra_copies_minutes", harmless},
      {"limits.connections", harmless},
      {"limits.connections_per_address", harmless},
      {"limits.handshakes", harmless},
      {"limits.channels_per_connection", harmless},
      {"limits.publish_per_s", harmless},
      {"limits.signal_per_s", harmless},
      {"limits.memory", harmless},
      {"limits.outbox", harmless},
      {"limits.idle_ms", harmless},
      {"limits.document", harmless},
      {"limits.document_message", harmless},
      {"limits.documents_per_connection", harmless},
      {"key_file", harmless},
      {"insecure", review_insecure},
      {"tls", review_tls},
      {"auth", review_auth},
      {"auth.audience", review_audience},
      {"auth.keys[]", review_token_key},
      {"auth.keys[].algorithm", review_token_key},
      {"auth.keys[].secret_file", review_token_key},
      {"auth.keys[].public_key_file", review_token_key},
      {"auth.anonymous", review_anonymous},
      {"auth.revoked", review_revoked},
      {"auth.sign_in", review_sign_in},
      {"auth.sign_in.key", review_sign_in},
      {"auth.sign_in.days", review_sign_in},
      {"auth.sign_in.user_header", review_sign_in},
      {"log_level", harmless},
      {"log_format", harmless},
      {"keep", review_keep},
      {"size_limits", review_size_limits},
      {"documents", review_documents},
      {"origins", review_origins},
      {"trusted_proxies", review_proxies},
      {"webhooks[]", review_webhook},
      {"webhooks[].url", review_webhook},
      {"webhooks[].prefix", review_webhook},
      {"webhooks[].insecure", review_webhook},
      {"webhooks[].ca_file", review_webhook},
      {"webhooks[].secret_file", harmless},
      {"webhooks[].every_s", harmless},
      // The installers ask, because they know what each machine admits and runs.
      {"prometheus", harmless},
      {"backup_node", harmless},
  };
  return table;
}

}  // namespace

std::vector<std::string> risks_of(const config::SettingChange& change, const ClusterConfig& before,
                                  const ClusterConfig& after) {
  Review review{change, before, after, {}};
  // The keys below auth.anonymous are the operator's patterns.
  std::string kind = starts_with(change.key, "auth.anonymous.") ? "auth.anonymous" : change.key;
  const std::size_t open = kind.find('[');
  if (open != std::string::npos) {
    review.id = kind.substr(open + 1, kind.rfind(']') - open - 1);
    kind.erase(open + 1, review.id.size());
  }
  const auto reviewer = reviewers().find(kind);
  if (reviewer == reviewers().end())
    return {change.key + " changes, and this command cannot tell whether that is safe."};
  reviewer->second(review);
  return review.risks;
}

}  // namespace inkmesh::cli::setup
