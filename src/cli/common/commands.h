// The commands and their arguments. program.cpp reads the arguments from the command line; each command has a file.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "inkmesh/config.h"
#include "node/node.h"

namespace inkmesh::cli {

constexpr int kOk = 0;
constexpr int kFailed = 1;  ///< the command was correct and did not succeed
constexpr int kUsage = 2;   ///< a mistake in the command line or in the cluster file
constexpr int kUnused = 3;  ///< nobody has ever drawn on the channel, so the command had nothing to do
/// Of `inkmesh status --check` and `inkmesh backup`: something is wrong or unfinished.
constexpr int kHasProblems = 4;
/// Of `inkmesh status --check`: no problem is known, but not every node gave its status. Of `inkmesh list` and `inkmesh changes`: the
/// output may be incomplete. Of `inkmesh backup` and `inkmesh restore`: strokes may be missing.
constexpr int kCannotTell = 5;
constexpr int kWrongDelivery = 6;  ///< of `inkmesh bench`: a stroke was lost, repeated or out of order

struct NodeArguments {
  std::string config;
  std::string node;  ///< empty: the one whose address this machine has
  node::RunOptions options;
};

struct DevArguments {
  unsigned nodes = 3;
  std::uint16_t port = 8081;      ///< client port of ws1; ws2 has the next one
  std::uint16_t gossip_port = 0;  ///< of ws1; 0: port + 1000
  std::uint16_t mesh_port = 0;    ///< of ws1; 0: port + 2000
  std::string folder = "data/dev";
  std::uint32_t replicas = 2;
  std::uint32_t ack = 0;  ///< 0: 2, or fewer where there are fewer homes
  std::string durability = "sync";
  std::string map_size = "64GiB";
  std::string log_level = "info";
  bool tokens = false;    ///< clients need a token
  bool sign_in = false;   ///< the same, and people sign in
  bool network = false;   ///< clients may be on other machines
  std::string advertise;  ///< with `network`: the host at which they find this machine; empty: detected
};

struct CheckArguments {
  std::string path = "cluster.yaml";
  std::string node;        ///< also the files of this node, on this machine; empty: found by its address
  bool may_leave = false;  ///< `node` need not be in the file
  bool quiet = false;
  bool print_id = false;  ///< only print the ids of this machine's nodes
};

struct InitArguments {
  std::string name;
  std::vector<std::string> servers;
  std::vector<std::string> balancers;  ///< empty: the first server, or those of the cluster file
  std::vector<std::string> new_keys;   ///< the nodes that get one
  unsigned nodes_per_server = 0;       ///< 0: not given
};

struct ApplyArguments {
  std::string folder;
  std::string user;  ///< for ssh; empty: its own choice
  bool yes = false;
  bool dry_run = false;
};

struct KeygenArguments {
  std::string node;
  std::string folder = ".";
};

struct TokenArguments {
  std::string check;   ///< a token to be explained; empty: one is made
  std::string key;     ///< a file with the secret or the private key
  std::string config;  ///< the cluster file, for `check`
  std::string id;      ///< `kid`
  std::string audience = "inkmesh";
  std::string token_id;  ///< `jti`
  std::string user;
  std::string name;
  std::string color;
  std::vector<std::string> channels;  ///< `drawing_*=write`
  std::string ttl = "1h";
};

struct InviteArguments {
  std::string name;
  std::string config;  ///< empty: that of find_own_cluster(), or cluster.yaml
  bool yes = false;
};

struct RevokeArguments {
  std::string url;
  std::string token;
  std::string user;            ///< `sub`
  std::string token_id;        ///< `jti`
  std::string before = "now";  ///< or a time
  bool all = false;            ///< with `token_id`, in place of `before`
  bool json = false;
};

struct BenchArguments {
  std::string url;
  std::string token;
  bool stay = false;
  std::uint32_t people = 300;  ///< with `ramp`: of the first step
  std::uint32_t group = 3;     ///< people in a drawing
  double rate = 5;             ///< strokes a second of each person
  std::uint32_t seconds = 10;  ///< that are measured in each step
  bool ramp = false;
  std::uint32_t limit_ms = 100;
  bool json = false;
  bool yes = false;
  bool clean = false;  ///< only delete what earlier runs have left
};

struct RestartArguments {
  std::string node;               ///< the instance of the systemd service
  std::uint32_t turn_s = 0;       ///< between the restarts of two nodes; 0: the command chooses
  std::uint32_t patience_h = 24;  ///< after this time the command gives up
};

struct StatusArguments {
  std::string url;
  std::string token;
  bool json = false;
  bool one = false;
  bool details = false;
  bool check = false;                   ///< the exit code is the verdict
  std::optional<std::uint32_t> wait_s;  ///< the same, and the command waits so long for a cluster without problems
};

struct VerifyArguments {
  std::string url;
  std::string token;
  bool no_wait = false;
  bool quiet = false;
};

struct GiveUpArguments {
  std::string url;
  std::vector<std::string> nodes;
  std::string token;
  bool yes = false;
  bool disk_loss = false;  ///< in place of `nodes`
};

/// Of the commands that read or change a drawing.
struct ChannelArguments {
  std::string url;
  std::string token;
  std::string channel;
  std::string room;  ///< the document of this room, whose drawing is `channel`. Empty: the drawing
  bool stay = false;
  bool quiet = false;
};

struct TailArguments : ChannelArguments {
  std::optional<std::uint64_t> since;
  std::optional<std::uint64_t> last;
  std::string before;  ///< with `last`: where an earlier run has ended. Empty: at the newest stroke
  bool live = false;
  std::string cursor;
  bool once = false;
};

struct ExportArguments : ChannelArguments {
  std::string output;  ///< empty: standard output
};

struct DrawArguments : ChannelArguments {
  std::string file = "-";
  std::string client;  ///< the author's name, or for `import` its beginning; empty: a random one
  double rate = 0;     ///< strokes per second; 0: what the node accepts
};

struct ClearArguments : ChannelArguments {
  bool yes = false;  ///< do not ask
};

struct DeleteArguments : ChannelArguments {
  bool yes = false;  ///< do not ask
  std::string copy;  ///< the file for a copy; empty: none
};

/// Of the commands that ask all nodes for names.
struct ListingArguments {
  std::string url;
  std::string token;
  std::string prefix;  ///< of channels and rooms; with yjs/ in front, only of rooms
  bool json = false;
};

struct ListArguments : ListingArguments {
  bool drawings = false;   ///< and no documents
  bool documents = false;  ///< and no drawings
  bool connections = false;
  unsigned largest = 0;  ///< only so many, by size; 0: all, by name
  std::string channel;   ///< that the connections have open, in any form of CHANNEL; empty: any or none
  std::string user;      ///< of the connections; empty: any or none
};

struct ChangesArguments : ListingArguments {
  std::string cursor = "{}";
  std::string cursor_file;  ///< in place of `cursor`; empty: none
  bool follow = false;
};

struct BackupArguments {
  std::string url;
  std::string token;
  std::string folder;
  bool check = false;      ///< the only argument, `url`, is the folder then
  std::string max_age;     ///< for `check`, such as 26h; empty: any age passes
  std::string config;      ///< with it, the only argument may be the folder, too
  std::string warn_after;  ///< such as 36h, or never; empty: as the last run that named it
  bool quiet = false;
  bool nightly = false;           ///< all settings come from the environment
  bool check_generation = false;  ///< `url` is empty, or the folder in which the generation stays
  bool counts = true;             ///< false: the nodes are not told, because the backup has yet to be saved
};

struct RestoreArguments {
  std::string folder;
  std::string url;  ///< of a running cluster. Empty: the folder becomes the store of `node`
  std::string token;
  bool yes = false;
  std::string config;
  std::string node;
};

struct RetireArguments {
  std::string url;  ///< empty: those of the cluster file
  std::string token;
  std::string config;
  std::string node;  ///< empty: the one that has a store on this server
};

/// Throws UsageError with the known nodes if the cluster file, which is at `path`, does not list `node`.
void require_node(const ClusterConfig& cluster, const std::string& path, const NodeId& node);

// Each runs a command to its end and returns the exit code. UsageError and ConfigError mean kUsage, any other exception
// means kFailed.

int run_node(const NodeArguments& arguments);
int run_dev(const DevArguments& arguments);
int run_check(const CheckArguments& arguments);
int run_init(const InitArguments& arguments);
int run_apply(const ApplyArguments& arguments);
int run_keygen(const KeygenArguments& arguments);
int run_token(const TokenArguments& arguments);
int run_invite(const InviteArguments& arguments);
int run_revoke(const RevokeArguments& arguments);
int run_restart(const RestartArguments& arguments);
int run_status(const StatusArguments& given);
int run_verify(const VerifyArguments& arguments);
int run_give_up(const GiveUpArguments& arguments);
int run_bench(const BenchArguments& arguments);
int run_tail(const TailArguments& arguments);
int run_draw(const DrawArguments& arguments);
int run_export(const ExportArguments& arguments);
int run_import(const DrawArguments& arguments);
int run_clear(const ClearArguments& arguments);
int run_delete(const DeleteArguments& arguments);
int run_list(const ListArguments& arguments);
int run_changes(const ChangesArguments& arguments);
int run_backup(const BackupArguments& arguments);
int run_backup_check(const BackupArguments& arguments);
int run_nightly_backup();
int run_generation_check(const BackupArguments& arguments);
int run_restore(const RestoreArguments& arguments);
int run_restore_into_cluster(const RestoreArguments& arguments);
int run_retire(const RetireArguments& arguments);
/// As run_give_up(), but it may also end the warning about lost disks.
int run_give_up_any(const GiveUpArguments& arguments);
/// As run_export(), but `url` may also be the folder of a backup.
int run_export_from_any(const ExportArguments& arguments);

/// The part of run_delete() that changes something. Sends the request again while the node is busy. Throws
/// std::runtime_error that says what to do.
void send_delete(const DeleteArguments& arguments);

}  // namespace inkmesh::cli
