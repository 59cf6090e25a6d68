// inkmesh invite: prints the link with which a person signs in.
#include <filesystem>
#include <iostream>
#include <stdexcept>
#include <string>
#include <variant>

#include "access/board_name.h"
#include "access/sign_in.h"
#include "base/clock.h"
#include "base/printable.h"
#include "base/text.h"
#include "cli/admin/person_list.h"
#include "cli/common/commands.h"
#include "cli/common/own_cluster.h"
#include "cli/common/service.h"
#include "cli/common/target.h"
#include "cli/common/terminal.h"
#include "cli/common/usage_error.h"
#include "config/config_yaml.h"

namespace inkmesh::cli {
namespace {

/// The name is the person's identity, so a difference that nobody sees would give her another set of boards.
void require_plain_name(const std::string& name) {
  if (!valid_user(name) || name.size() > kUserNameBytesMax)
    throw UsageError("NAME: expected 1 to 100 bytes of UTF-8 without control characters, such as ann or 'Ms Lee'");
  if (board::trimmed(name) != name) throw UsageError("NAME: remove the spaces at its start or end");
  if (board::composed(name) != name)
    throw UsageError("NAME: a letter and its accent are two characters here. Type the name instead of pasting it");
}

constexpr const char* kOtherFile =
    ". --config names another cluster file, such as data/dev/cluster.yaml for inkmesh dev --sign-in";

OwnCluster inviting_cluster(const std::string& given) {
  if (std::optional<OwnCluster> own = given.empty() ? find_own_cluster() : std::nullopt) return std::move(*own);
  const std::filesystem::path file = given.empty() ? "cluster.yaml" : given;
  if (given.empty() && !std::filesystem::exists(file)) {
    throw UsageError(std::string("found neither a folder of inkmesh init, nor ") + kServiceConfig +
                     ", nor cluster.yaml" + kOtherFile);
  }
  return {file, config::load_cluster(file)};
}

/// Why the name may be another person's already. Empty: it is new, and the nodes have noted it now.
std::string claim_name(const OwnCluster& own, const std::string& name) {
  const Target target = target_in(own, {}, kReads);
  std::string failure = "some nodes are down or resyncing";
  try {
    const ListOfPerson list = ask_list_of(name, target.url, target.token);
    if (!list.is_empty) return "Somebody named " + printable(name) + " has been invited before, or has boards";
    note_invitation(name, target.url, target.token);
    if (list.is_complete) return {};
  } catch (const std::runtime_error& error) {
    failure = error.what();
  }
  return "Whether the name " + printable(name) + " is in use cannot be checked (" + failure + ")";
}

bool may_invite(const OwnCluster& own, const InviteArguments& arguments) {
  const std::string doubt = claim_name(own, arguments.name);
  if (doubt.empty() || arguments.yes) return true;
  std::cerr << doubt << ". The link opens all boards of that name, so another person needs another name.\n";
  require_terminal();
  return agreed("Make a link for this name?");
}

}  // namespace

int run_invite(const InviteArguments& arguments) {
  require_plain_name(arguments.name);
  const OwnCluster own = inviting_cluster(arguments.config);
  const std::string& path = own.source;
  const ClusterConfig& cluster = own.config;
  if (!cluster.auth) throw UsageError(path + " has no auth, so its nodes let everybody use every board" + kOtherFile);
  if (!cluster.auth->sign_in) {
    throw UsageError(path + " has no auth.sign_in. Add 'sign_in: {key: ID}' under auth, with the id of an HS256 key, " +
                     "and reload each node. For the demo, run inkmesh dev --sign-in");
  }
  const access::TokenChecker tokens(*cluster.auth);
  const std::int64_t now_s = wall_s();
  const std::string token = access::sign_invitation(tokens, arguments.name, now_s).text;
  const auto checked = tokens.check(token, now_s);
  if (const auto* reason = std::get_if<std::string>(&checked))
    throw std::runtime_error("nodes would refuse this invitation: " + *reason + ". See auth.revoked in " + path);
  if (!may_invite(own, arguments)) return kFailed;
  std::cerr << "This link signs in as " << printable(arguments.name) << ", on any number of devices, for "
            << counted(cluster.auth->sign_in->days, "day") << ". Send it to that person only:\n";
  std::cout << urls_of(cluster).front() << "/boards#sign-in=" << token << '\n';
  return kOk;
}

}  // namespace inkmesh::cli
