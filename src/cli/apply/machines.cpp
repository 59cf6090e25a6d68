#include "cli/apply/machines.h"

#include <unistd.h>

#include <algorithm>
#include <array>
#include <filesystem>
#include <iostream>
#include <stdexcept>

#include "cli/init/setup_addresses.h"

namespace inkmesh::cli::setup {
namespace {

/// As ssh reports it, also through a jump host.
bool is_silence(const std::string& errors) {
  constexpr std::array signs = {"connect to host", "connect failed", "timed out"};
  return std::any_of(signs.begin(), signs.end(),
                     [&](const char* sign) { return errors.find(sign) != std::string::npos; });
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

std::vector<std::string> Machines::words_for(const std::string& host) const {
  if (is_this_machine(host)) return {};
  std::vector<std::string> words{"ssh", "-T"};
  for (const std::string& option :
       std::vector<std::string>{"ConnectTimeout=10", "ServerAliveInterval=5", "ControlMaster=auto", "ControlPersist=60",
                                "ControlPath=" + sockets_.path() + "/%C"})
    words.insert(words.end(), {"-o", option});
  if (!user_.empty()) words.insert(words.end(), {"-l", user_});
  words.insert(words.end(), {"--", host});
  return words;
}

std::optional<std::string> Machines::log_in(const std::string& host) {
  std::vector<std::string> words = words_for(host);
  words.emplace_back("sh");
  const Outcome outcome = run_subprocess({words, R"sh(
    if [ "$(id -u)" = 0 ]; then echo root=login
    elif sudo -k -n true </dev/null 2>/dev/null; then echo root=sudo
    elif command -v sudo >/dev/null; then echo root=password
    else echo root=none; fi
  )sh"});
  // The user's profile may print lines, too.
  const auto is_by = [&outcome](const std::string& way) {
    return outcome.output.find("root=" + way) != std::string::npos;
  };
  if (outcome.code == kSshFailed && is_silence(outcome.errors)) return outcome.errors;
  if (is_by("none")) throw std::runtime_error(host + " has no sudo. Install it there, or log in with --user root");
  if (!is_by("")) {
    const std::string reason = outcome.errors + outcome.output;
    throw std::runtime_error("cannot log in to " + host + ": " + reason + "\nCheck that `ssh " +
                             (user_.empty() ? "" : user_ + "@") + host + "` works. --user names another user");
  }
  logins_[host].root = is_by("login") ? Root::by_login : is_by("sudo") ? Root::by_sudo : Root::by_password;
  if (logins_[host].root == Root::by_password) ask_password(host);
  return std::nullopt;
}

/// Machines usually have the same password, so the last one is tried first.
void Machines::ask_password(const std::string& host) {
  constexpr int tries_max = 3;
  std::vector<std::string> words = words_for(host);
  words.insert(words.end(), {"sudo", "-k", "-S", "true"});
  std::string refusal = "this is no terminal, so the command cannot ask for its password";
  for (int tries = last_password_.empty() ? 1 : 0; tries <= tries_max; ++tries) {
    if (tries > 0) {
      const char* const typed =
          ::isatty(STDIN_FILENO) == 1 ? ::getpass(("Password for sudo at " + host + ": ").c_str()) : nullptr;
      if (typed == nullptr) break;
      last_password_ = typed;
    }
    const Outcome outcome = run_subprocess({words, last_password_ + "\n"});
    logins_[host].password = last_password_;
    if (outcome.code == 0) return;
    refusal = outcome.errors;
  }
  throw std::runtime_error("sudo does not work at " + host + ": " + refusal);
}

Outcome Machines::run(const std::string& host, const std::string& script, bool shares_output) const {
  const Login& login = logins_.at(host);
  // The archive is installed in /usr/local, which sudo leaves out of PATH on some systems.
  Subprocess subprocess{words_for(host), "{\ncd /\nPATH=$PATH:/usr/local/bin\n" + script + "\n} </dev/null\n"};
  subprocess.shares_output = shares_output;
  std::vector<std::string>& words = subprocess.words;
  if (login.root == Root::by_sudo) words.insert(words.end(), {"sudo", "-n"});
  if (login.root == Root::by_password) {
    // With -k, sudo always reads the first line, which sh would otherwise run.
    words.insert(words.end(), {"sudo", "-k", "-S", "--prompt="});
    subprocess.input.insert(0, login.password + "\n");
  }
  words.emplace_back("sh");
  return run_subprocess(subprocess);
}

}  // namespace inkmesh::cli::setup
