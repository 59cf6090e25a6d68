#include "cli/apply/root_dialogue.h"

#include <string_view>

#include "base/text.h"

namespace inkmesh::cli::setup {
namespace {

// command() spells both in another way, because sudo's refusals and a shell's trace quote it.
constexpr std::string_view kSudoPrompt = "inkmesh%password:";
constexpr std::string_view kRootGreeting = "inkmesh:root\n";

/// False if the text has no greeting yet.
bool erase_through_greeting(std::string& text) {
  const std::size_t at = text.find(kRootGreeting);
  if (at != std::string::npos) text.erase(0, at + kRootGreeting.size());
  return at != std::string::npos;
}

}  // namespace

/// Login shells agree on single quotes only if those have no backslash, exclamation mark or line end.
std::string RootDialogue::command() {
  return R"sh(sh -c '[ "$(id -u)" = 0 ] || exec sudo -S -p inkmesh%%password: sh -c "$0"; exec sh -c "$0"' )sh"
         R"sh('echo inkmesh:"root" >&2; echo inkmesh:"root"; )sh"
         R"sh(while read -r line; do case "$line" in inkmesh:start) exec sh;; esac; done; exit 1')sh";
}

Reply RootDialogue::reply(Outcome& so_far) {
  const bool begins = !has_begun_ && erase_through_greeting(so_far.output);
  has_begun_ = has_begun_ || begins;
  if (has_begun_) {
    has_clean_errors_ = has_clean_errors_ || erase_through_greeting(so_far.errors);
    // The archive is installed in /usr/local, which sudo leaves out of PATH on some systems.
    return {begins ? "inkmesh:start\n{\ncd /\nPATH=$PATH:/usr/local/bin\n" + script_ + "\n} </dev/null\n" : "", true};
  }
  const std::size_t prompt = so_far.errors.find(kSudoPrompt, answered_to_);
  if (prompt == std::string::npos) return {};
  answered_to_ = prompt + kSudoPrompt.size();
  const std::optional<std::string> password = password_(prompts_++);
  return password ? Reply{*password + "\n", false} : Reply{"", true};
}

std::string RootDialogue::without_prompts(const std::string& errors) {
  return replace_all(errors, kSudoPrompt, "");
}

}  // namespace inkmesh::cli::setup
