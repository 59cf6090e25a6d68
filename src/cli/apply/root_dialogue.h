// Starts sh as root on a machine, through whatever login shell and sudo it has, and gives it a script.
//
// Nothing is sent unasked: the password only after sudo's prompt, and the script only after the root shell has greeted. That shell also
// discards its input up to a start line, so a password that sudo has asked for and not read is never code.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <utility>

#include "cli/common/subprocess.h"

namespace inkmesh::cli::setup {

class RootDialogue {
 public:
  /// A line for any login shell, such as sh, csh or fish.
  static std::string command();

  /// Called for each prompt of sudo, with the number of earlier ones. Nothing: there is no password to try.
  using Password = std::function<std::optional<std::string>(unsigned refused)>;

  RootDialogue(std::string script, Password password) : script_(std::move(script)), password_(std::move(password)) {}

  /// For Subprocess::reply. Once the script runs, `so_far` loses what login scripts and sudo have printed.
  Reply reply(Outcome& so_far);

  bool has_begun() const {
    return has_begun_;
  }
  bool has_clean_errors() const {
    return has_clean_errors_;
  }
  /// The messages of ssh and sudo, without the prompts.
  static std::string without_prompts(const std::string& errors);

 private:
  const std::string script_;
  const Password password_;
  unsigned prompts_ = 0;
  std::size_t answered_to_ = 0;  ///< the position in the errors
  bool has_begun_ = false;
  bool has_clean_errors_ = false;
};

}  // namespace inkmesh::cli::setup
