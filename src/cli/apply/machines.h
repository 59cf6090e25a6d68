// Runs scripts as root on the machines of a cluster, with the system's ssh. Each machine gets one login, which all scripts share.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "cli/common/private_file.h"
#include "cli/common/subprocess.h"

namespace inkmesh::cli::setup {

/// The exit code of ssh's own failures.
constexpr int kSshFailed = 255;

class Machines {
 public:
  /// `user`: empty for the one that ssh chooses.
  explicit Machines(std::string user) : user_(std::move(user)) {}
  /// Logs out.
  ~Machines();
  Machines(const Machines&) = delete;
  Machines& operator=(const Machines&) = delete;

  /// `name`: under which ssh knows the machine. Returns why the machine does not answer, or nothing if run() can be used. Throws
  /// std::runtime_error if it answers, but does not let this user become root.
  std::optional<std::string> log_in(const std::string& host, const std::string& name);

  /// `script` is for sh, and nothing of it runs unless all of it arrives. It travels on standard input, so it may contain secrets. The outcome
  /// has only the script's own output. Asks at the terminal if sudo wants a password.
  Outcome run(const std::string& host, const std::string& script, bool shares_output = false) const;

 private:
  /// The words that give a command line to the machine's shell.
  std::vector<std::string> words_for(const std::string& host, const std::string& name) const;
  std::optional<std::string> password_for(const std::string& host, unsigned refused) const;

  const std::string user_;
  const TemporaryFolder sockets_{"/tmp"};
  std::map<std::string, std::vector<std::string>> words_;  ///< by host
  mutable std::map<std::string, std::string> passwords_;   ///< for sudo, by host
  mutable std::optional<std::string> last_password_;
};

}  // namespace inkmesh::cli::setup
