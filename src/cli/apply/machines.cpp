#include "cli/apply/machines.h"

#include <unistd.h>

#include <algorithm>
#include <array>
#include <filesystem>
#include <iostream>
#include <stdexcept>

#include "cli/apply/root_dialogue.h"
#include "cli/init/logins.h"
#include "cli/init/setup_addresses.h"

namespace inkmesh::cli::setup {
namespace {

/// As ssh reports it, also through a jump host.
bool is_silence(const std::string& errors) {
  constexpr std::array signs = {"connect to host", "connect failed", "timed out"};
  return std::any_of(signs.begin(), signs.end(),
                     [&](const char* sign) { return errors.find(sign) != std::string::npos; });
}

/// Leaves an unfinished line in `text`.
void print_whole_lines(std::string& text, std::ostream& stream) {
  const std::size_t size = text.rfind('\n') + 1;
  stream << text.substr(0, size) << std::flush;
  text.erase(0, size);
}

}  // namespace

Machines::~Machines() {
  try {
    for (const auto& socket : std::filesystem::directory_iterator(sockets_.path()))
      run_subprocess({{"ssh", "-O", "exit", "-S", socket.path(), "any"}});
  } catch (const std::runtime_error& error) {
    std::cerr << "Warning: the logins stay open for a minute: " << error.what() << '\n';
  }
}

std::vector<std::string> Machines::words_for(const std::string& host, const std::string& name) const {
  if (is_this_machine(host)) return {"sh", "-c"};
  // The first three turn off what ssh_config may have for interactive logins, as scp does.
  std::vector<std::string> options{
      "RemoteCommand=none",    "ClearAllForwardings=yes",
      "PermitLocalCommand=no", "ControlMaster=auto",
      "ControlPersist=60",     "ControlPath=" + sockets_.path() + "/" + std::to_string(words_.size())};
  std::map<std::string, std::string> settings = ssh_settings(name);
  // The time for a jump host includes its questions at the terminal.
  const bool is_indirect = settings.count("proxyjump") + settings.count("proxycommand") != 0;
  if (settings["connecttimeout"] == "none")
    options.emplace_back(is_indirect ? "ConnectTimeout=60" : "ConnectTimeout=10");
  if (settings["serveraliveinterval"] == "0") options.emplace_back("ServerAliveInterval=5");
  std::vector<std::string> words{"ssh", "-T"};
  for (const std::string& option : options)
    words.insert(words.end(), {"-o", option});
  if (!user_.empty()) words.insert(words.end(), {"-l", user_});
  words.insert(words.end(), {"--", name});
  return words;
}

std::optional<std::string> Machines::log_in(const std::string& host, const std::string& name) {
  words_.emplace(host, words_for(host, name));
  const Outcome outcome = run(host, ":");
  if (outcome.code == 0) return std::nullopt;
  const std::string reason = outcome.errors + outcome.output;
  if (outcome.code == kSshFailed && is_silence(reason)) return reason;
  if (outcome.code == kSshFailed) {
    throw std::runtime_error(
        "cannot log in to " + host + ": " + reason + "\nCheck that `ssh " + (user_.empty() ? "" : user_ + "@") + name +
        "` works. --user names another user. If ssh knows the machine by another name, put the line \"" + host +
        " NAME\" into the folder's file " + kLoginsFile);
  }
  throw std::runtime_error(
      "cannot become root at " + host + ": " + reason +
      "\nThe user must be allowed to run `sudo sh` without a terminal, so sudoers must not have requiretty for that "
      "user. A password can only be typed at a terminal. Or log in with --user root");
}

/// Machines usually have the same password, so the last one is tried first.
std::optional<std::string> Machines::password_for(const std::string& host, unsigned refused) const {
  if (refused == 0 && last_password_) return passwords_.try_emplace(host, *last_password_).first->second;
  if (::isatty(STDIN_FILENO) != 1) return std::nullopt;
  const char* const typed = ::getpass(("Password for sudo at " + host + ": ").c_str());
  if (typed == nullptr) return std::nullopt;
  return last_password_ = passwords_[host] = typed;
}

Outcome Machines::run(const std::string& host, const std::string& script, bool shares_output) const {
  RootDialogue dialogue(script, [&](unsigned refused) { return password_for(host, refused); });
  Subprocess subprocess{words_.at(host)};
  subprocess.words.push_back(RootDialogue::command());
  subprocess.reply = [&](Outcome& so_far) {
    Reply reply = dialogue.reply(so_far);
    if (shares_output && dialogue.has_begun()) print_whole_lines(so_far.output, std::cout);
    if (shares_output && dialogue.has_clean_errors()) print_whole_lines(so_far.errors, std::cerr);
    return reply;
  };
  Outcome outcome = run_subprocess(subprocess);
  if (!dialogue.has_begun()) {
    outcome.errors = RootDialogue::without_prompts(outcome.errors);
    // A forced command may end well without having run the script.
    if (outcome.code == 0) outcome.code = 1;
    if (outcome.code == Outcome::kMissing && outcome.errors == "ssh is not installed") outcome.code = kSshFailed;
  }
  if (shares_output) {
    std::cout << outcome.output << std::flush;
    std::cerr << outcome.errors << (outcome.errors.empty() ? "" : "\n");
  }
  return outcome;
}

}  // namespace inkmesh::cli::setup
