// The settings of cluster.yaml after validation. docs/reference/configuration.md explains them; src/config reads them and
// guarantees the ranges that are named here. Sizes and times have their unit in the name.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "inkmesh/access.h"
#include "inkmesh/numeric_settings.h"
#include "inkmesh/types.h"

namespace inkmesh {

struct Address {
  std::string host;        ///< IPv4, IPv6 without brackets, or a host name in lower case
  std::uint16_t port = 0;  ///< TCP, 1 to 65535
};

/// Where one of a node's services is. Both addresses are equal unless the file has `listen` and `advertise`.
struct ServiceAddress {
  Address listen;     ///< where the node listens
  Address advertise;  ///< where others reach it
};

struct NodeSettings {
  NodeId id;
  ServiceAddress client;  ///< WebSocket and HTTP. With `client_url` only its `listen` is given
  ServiceAddress gossip;  ///< heartbeats and lists of open channels
  ServiceAddress mesh;    ///< strokes from other nodes
  /// Where clients reach the node, if that is no address: `https://draw.example.org/path`, without a slash at its end.
  /// Several nodes may have the same. Empty: they use client.advertise.
  std::string client_url = {};
  std::optional<Address> admin = {};  ///< HTTP for operators, without tokens
  /// The node's public keys, as `inkmesh keygen` prints them. Two while one replaces the other. Empty: links to the
  /// node are not encrypted.
  std::vector<std::string> keys = {};
  std::string machine = {};  ///< empty: see machine_of()
  std::string zone = {};     ///< of all nodes, or empty for all
};

enum class Durability {
  sync,  ///< a stroke is on this node's disk before anybody sees it
  async  ///< a stroke is shown at once and committed within commit_interval_ms
};

/// For channels without a KeepRule.
constexpr std::uint32_t kHistoryDays = 7;

/// How long the strokes of some channels are kept. 0: without a limit.
struct KeepRule {
  std::string channels;                       ///< a pattern as in Rights
  std::uint32_t days = 0;                     ///< older strokes are removed
  std::uint32_t strokes = 0;                  ///< of more strokes than that the oldest are removed
  std::uint32_t idle_days = 0;                ///< the channel is deleted so long after its last stroke
  std::uint32_t history_days = kHistoryDays;  ///< removed strokes stay in the history for so long; 0: they do not
};

/// The most that some drawings may take each, with history, files and document. See model/drawing_size.h.
struct SizeRule {
  std::string channels;  ///< a pattern as in Rights
  std::uint64_t bytes = 0;

  friend bool operator==(const SizeRule& a, const SizeRule& b) {
    return a.channels == b.channels && a.bytes == b.bytes;
  }
};

/// How nodes treat the Yjs documents of some rooms. The defaults are for rooms without a rule.
struct DocumentRule {
  std::string rooms;             ///< a room as apps name it. One that ends in `*` is for all that begin so
  bool keep_deleted = false;     ///< deleted content is kept, so that snapshots show old versions
  bool stateless = false;        ///< stateless messages of Hocuspocus clients are passed on to the room
  bool readers_present = false;  ///< clients that may only read have a name and a cursor, too
};

struct StorageSettings {
  std::string path = "data/{node}";  ///< folder of the store; `{node}` stands for the node's id
  std::string relative_path;         ///< as in the file, if config::load_cluster() has made `path` absolute
  Durability durability = Durability::sync;
  INKMESH_STORAGE_SETTINGS(INKMESH_SETTING_FIELD)
};

/// Limits of one node.
struct LimitSettings {
  INKMESH_LIMIT_SETTINGS(INKMESH_SETTING_FIELD)
  std::uint32_t back_end_publish_per_s = 2'000;  ///< has no key: a file that sets publish_per_s sets this too
};

/// Encrypts the connections of clients.
struct TlsSettings {
  std::string certificate;  ///< a file: the certificate and its chain, as PEM
  std::string key;          ///< a file: the private key, as PEM
};

enum class TokenAlgorithm { hs256, es256, rs256 };

/// A key that signs tokens.
struct TokenKeySettings {
  std::string id;  ///< the `kid` of tokens
  TokenAlgorithm algorithm = TokenAlgorithm::hs256;
  std::string file;  ///< the secret, or the public key as PEM
};

/// Tokens that are not valid any more: those with `token_id` or of `user` that were issued before `before_s`.
struct RevokedTokens {
  std::string token_id;       ///< `jti`
  std::string user;           ///< `sub`
  std::int64_t before_s = 0;  ///< seconds since 1970; 0: whenever they were issued
};

/// No personal token and no link lasts longer.
constexpr std::uint32_t kSignInDaysMax = 730;

/// Nodes sign tokens themselves: personal ones, and links to one drawing. See docs/operating/whiteboard.md.
struct SignInSettings {
  std::string key;           ///< the id of the HS256 key that signs them
  std::uint32_t days = 365;  ///< how long links, invitations and renewed tokens last; 1 to kSignInDaysMax
  std::string user_header;   ///< in which a trusted proxy names the user. Empty: people need an invitation
};

/// Rights to channels. See docs/operating/access.md.
struct AuthSettings {
  std::string audience = "inkmesh";  ///< the `aud` of tokens
  std::vector<TokenKeySettings> keys;
  Rights anonymous;  ///< of clients without a token
  std::vector<RevokedTokens> revoked;
  std::optional<SignInSettings> sign_in = {};  ///< nothing: nodes sign no tokens
};

/// A back end that each node calls with the changes of its store. See docs/apps/back_ends.md.
struct WebhookSettings {
  std::string id;              ///< 1 to 32 of A-Z a-z 0-9 _ -; unique
  bool tls = true;             ///< the URL begins with https
  Address address;             ///< of the URL
  std::string target = "/";    ///< its path and query, in ASCII. May contain a secret, so it is never shown
  std::string secret_file;     ///< one or two secrets of the form `whsec_...`
  std::string ca_file;         ///< the only authorities that may sign the certificate, as PEM. Empty: the system's
  std::string prefix;          ///< of the channels and rooms that are reported; up to kChannelBytesMax
  std::uint32_t every_s = 10;  ///< how often a node looks for changes; 1 to 3'600
  bool insecure = false;       ///< calls may go to another machine without TLS
};

struct ClusterConfig {
  std::vector<NodeSettings> nodes;  ///< 1 to 1000, sorted by id; ids and addresses are unique
  std::uint32_t replicas = 2;       ///< homes of each channel, 0 to 16; more than there are nodes means all nodes
  std::uint32_t ack = 2;            ///< machines that have a stroke before it is acknowledged; 1 to replicas and nodes
  std::uint32_t ack_zones = 1;      ///< the same for zones; 1 to `ack` and zones
  StorageSettings storage;
  std::vector<KeepRule> keep;  ///< for each channel the first rule that matches counts; none: it is kept for ever
  std::vector<SizeRule> size_limits;    ///< for each drawing the first rule that matches counts; none: it has no limit
  std::vector<DocumentRule> documents;  ///< for each room the first rule that matches counts
  LimitSettings limits;
  std::vector<WebhookSettings> webhooks;  ///< up to 8
  /// Pages at these origins, such as `https://app.example.org`, may use the node. Empty: pages at any origin.
  std::vector<std::string> origins;
  /// IP addresses and networks (`172.16.0.0/12`) whose X-Forwarded-For header is believed.
  std::vector<std::string> trusted_proxies;
  /// IP addresses and networks to which `inkmesh apply` opens the admin ports.
  std::vector<std::string> prometheus;
  NodeId backup_node;                ///< `inkmesh apply` installs the nightly backup on its server. Empty: on none
  std::string key_file;              ///< a node's private key; `{node}` stands for its id
  std::optional<TlsSettings> tls;    ///< nothing: clients connect without TLS
  std::optional<AuthSettings> auth;  ///< nothing: everybody may do everything
  bool open_to_all = false;          ///< the file says `auth: none`
  bool insecure = false;             ///< links between machines may go without keys
  std::string log_level = "info";    ///< trace, debug, info, warning, error or off
  bool log_json = false;             ///< log lines are JSON (`log_format: json`)
};

}  // namespace inkmesh
