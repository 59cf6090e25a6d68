// The address and the token with which a command reaches its cluster. What the operator leaves out comes from the cluster's files.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "cli/common/cluster_folder.h"

namespace inkmesh::cli {

/// What a command does. They can be combined.
enum Purpose : unsigned {
  kReads = 0,
  kChanges = 1U << 0U,      ///< it says on which cluster it acts, unless it was given the URL
  kRunsLong = 1U << 1U,     ///< its token lasts for 30 days instead of one
  kListsNames = 1U << 2U,   ///< without `auth`, nodes answer it only at their admin addresses
  kNeedsStatus = 1U << 3U,  ///< it only asks for the status, which admin addresses give without a token
};

struct Target {
  std::string url;
  std::string token;                         ///< empty: none
  std::optional<OwnCluster> own = {};        ///< nothing: the operator gave the URL
  std::optional<ClusterConfig> signer = {};  ///< whose secret has signed `token`; nothing: the operator gave it
};

/// `url`: an address, a folder of `inkmesh init`, or empty for find_own_cluster(). `token`: empty for one with `admin` on `*`, if the cluster's
/// files have a secret. Of a cluster's addresses, the first that answers is taken, or else the first of all. Throws UsageError if there is
/// no cluster, and config::ConfigError.
Target find_target(const std::string& url, const std::string& token, unsigned purpose);

/// The same for a cluster that the caller has found.
Target target_in(OwnCluster cluster, const std::string& token, unsigned purpose);

/// The cluster that an empty `url` or a folder means. Nothing for an address. Throws as find_target() does.
std::optional<OwnCluster> own_cluster_meant(const std::string& url);

/// Fills in the members `url` and `token` of a command's arguments.
template <typename Arguments>
Arguments with_target(Arguments arguments, unsigned purpose) {
  Target target = find_target(arguments.url, arguments.token, purpose);
  arguments.url = std::move(target.url);
  arguments.token = std::move(target.token);
  return arguments;
}

/// The addresses to which a token may go. For a folder these are only the advertised ones: its machine may be in any network, where a
/// server's private address belongs to a stranger, and the way to a public one is not encrypted.
std::vector<std::string> token_urls_of(const OwnCluster& own);

/// own_admin_token(), but only for a `url` with the scheme, host, port and path of one of token_urls_of(): a mistyped address must not get a
/// token. If the secret is unusable, it says so and returns none, because the address may need no token.
std::string unasked_token(const OwnCluster& own, const std::string& url, unsigned purpose = kReads);

/// `given` if that is not empty. Otherwise own_admin_token() of the file at `config_path`, or without a path the token of find_target().
std::string token_for(const std::string& url, const std::string& given, const std::string& config_path);

/// For a word that could also be a channel or a node's id.
bool looks_like_address(const std::string& word);

}  // namespace inkmesh::cli
