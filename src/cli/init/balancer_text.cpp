#include "cli/init/balancer_text.h"

#include <algorithm>
#include <array>
#include <string_view>

#include "access/proxy_secret.h"
#include "base/cluster_config.h"
#include "base/text.h"
#include "cli/init/shipped_files.h"
#include "cli/init/text_lines.h"
#include "config/config_values.h"

namespace inkmesh::cli::setup {
namespace {

/// A line of the shipped file, by its first words, and other words that do its job.
struct SafeDefault {
  const char* section;
  const char* setting;
  const char* alternative;
};
constexpr std::array<SafeDefault, 7> kSafeDefaults{
    {{"global", "user", "uid"},
     {"global", "group", "gid"},
     {"global", "chroot", ""},
     {"global", "hard-stop-after", ""},
     {"global", "tune.h2.initial-window-size", "tune.h2.fe.initial-window-size"},
     {"global", "ssl-default-bind-ciphers", ""},
     {"defaults", "option abortonclose", "no option abortonclose"}}};

std::string keyword_of(const std::string& line) {
  const std::vector<std::string> words = split_words(line);
  return words.empty() ? "" : words.front();
}

bool begins_section(const std::string& line) {
  constexpr std::array<std::string_view, 14> sections = {
      "global",  "defaults", "frontend", "backend", "listen", "resolvers",   "peers",
      "mailers", "userlist", "program",  "cache",   "ring",   "http-errors", "log-forward"};
  return std::find(sections.begin(), sections.end(), keyword_of(line)) != sections.end();
}

/// Also in a comment that has at most one more word.
bool mentions_setting(const Lines& lines, const char* setting) {
  const std::vector<std::string> wanted = split_words(setting);
  return !wanted.empty() && std::any_of(lines.begin(), lines.end(), [&wanted](const std::string& line) {
    const std::vector<std::string> words =
        split_words(line.substr(std::min(line.find_first_not_of("# \t"), line.size())));
    const bool is_prose = keyword_of(line).empty() && words.size() > wanted.size() + 1;
    return !is_prose && words.size() >= wanted.size() && std::equal(wanted.begin(), wanted.end(), words.begin());
  });
}

/// The first of the comment lines right above `line`, or else that line. `start`: of such a comment, with its indentation.
template <typename Iterator>
Iterator with_comments(Iterator first, Iterator line, std::string_view start) {
  while (line != first && starts_with(*(line - 1), start))
    --line;
  return line;
}

/// HAProxy would not find these files, sockets and programs from inside a jail.
bool needs_file_system(const std::string& line) {
  const std::vector<std::string> words = split_words(line);
  if (words.empty()) return false;
  const bool has_socket =
      words.size() > 2 && words[0] == "server" && (words[2][0] == '/' || starts_with(words[2], "unix@"));
  return has_socket || words[0] == "external-check" || words[0] == "lua-load";
}

bool binds_port_80(const std::string& line) {
  const std::vector<std::string> words = split_words(line);
  return words.size() > 1 && words[0] == "bind" && (words[1] + ",").find(":80,") != std::string::npos;
}

/// Replaces the lines of nodes in a backend. False if it has no `server` line.
bool list_servers(Lines& lines, const std::string& backend, const std::vector<Server>& servers,
                  const std::set<NodeId>& known) {
  const auto is_of_node = [&](const std::string& name, const std::string& address) {
    return known.count(name) != 0 || (starts_with(name, "ws") && config::parse_whole(name.substr(2))) ||
           std::any_of(servers.begin(), servers.end(), [&](const Server& server) {
             return server.node == name || format_address(server.client) == address;
           });
  };
  Lines kept;
  Lines old;
  std::optional<std::size_t> place;
  bool is_inside = false;
  for (const std::string& line : lines) {
    const std::vector<std::string> words = split_words(line);
    if (begins_section(line)) is_inside = words.size() > 1 && words[1] == backend && words[0] != "frontend";
    const bool is_server = is_inside && words.size() > 2 && words[0] == "server";
    const bool is_ours = is_server && is_of_node(words[1], words[2]);
    if (is_ours || (is_server && !place)) place = kept.size();
    (is_ours ? old : kept).push_back(line);
  }
  if (!place) return false;
  for (const Server& server : servers) {
    const std::string address = format_address(server.client);
    const auto same = std::find_if(old.begin(), old.end(),
                                   [&](const std::string& line) { return split_words(line)[1] == server.node; });
    kept.insert(kept.begin() + static_cast<std::ptrdiff_t>((*place)++),
                same == old.end() ? "    server " + server.node + " " + address
                                  : replace_all(*same, split_words(*same)[2], address));
  }
  lines = kept;
  return true;
}

}  // namespace

std::string new_balancer_file(const std::string& name) {
  const std::string text = replace_all(kHaproxyFile, "draw.example.org", name);
  return replace_all(replace_all(text, "bind :443", "bind :443,:::443 v6only"), "bind :80", "bind :80,:::80 v6only");
}

std::string name_in_balancer_file(const std::string& balancer_file) {
  constexpr std::string_view folder = "/etc/haproxy/";
  constexpr std::string_view ending = ".pem";
  for (const std::string& line : split_lines(balancer_file)) {
    for (const std::string& word : keyword_of(line) == "bind" ? split_words(line) : Lines()) {
      if (starts_with(word, folder) && ends_with(word, ending))
        return word.substr(folder.size(), word.size() - folder.size() - ending.size());
    }
  }
  return {};
}

std::optional<std::string> with_servers(const std::string& balancer_file, const std::vector<Server>& servers,
                                        const std::set<NodeId>& known) {
  Lines lines = split_lines(balancer_file);
  if (!list_servers(lines, "nodes", servers, known)) return std::nullopt;
  list_servers(lines, "tls_nodes", servers, known);
  return join_lines(lines);
}

std::string with_safe_defaults(const std::string& balancer_file, std::vector<std::string>& added) {
  const Lines shipped = split_lines(new_balancer_file({}));
  const auto in_shipped = [&shipped](const std::string& start) {
    return std::find_if(shipped.begin(), shipped.end(),
                        [&](const std::string& line) { return starts_with(trim(line), start); });
  };
  Lines lines = split_lines(balancer_file);
  const auto find_section = [&lines](std::string_view name) {
    return std::find_if(lines.begin(), lines.end(),
                        [name](const std::string& line) { return keyword_of(line) == name; });
  };
  if (find_section("global") == lines.end()) lines.insert(lines.begin(), {"global", ""});
  for (const auto& [section, setting, alternative] : kSafeDefaults) {
    const auto begin = find_section(section);
    if (begin == lines.end()) continue;
    auto end = std::find_if(begin + 1, lines.end(), begins_section);
    const Lines settings(begin, end);
    if (mentions_setting(settings, setting) || mentions_setting(settings, alternative)) continue;
    if (std::string_view(setting) == "chroot" && std::any_of(lines.begin(), lines.end(), needs_file_system)) continue;
    while (keyword_of(*(end - 1)).empty())
      --end;
    const auto line = in_shipped(setting);
    lines.insert(end, with_comments(shipped.begin(), line, "    #"), line + 1);
    added.emplace_back(setting);
  }
  if (balancer_file.find("to_https") == std::string::npos && std::none_of(lines.begin(), lines.end(), binds_port_80)) {
    const auto is_proxy = [](const std::string& line) {
      return keyword_of(line) == "frontend" || keyword_of(line) == "listen";
    };
    lines.insert(with_comments(lines.begin(), std::find_if(lines.begin(), lines.end(), is_proxy), "#"),
                 with_comments(shipped.begin(), in_shipped("frontend to_https"), "#"), in_shipped("frontend clients"));
    added.emplace_back("frontend to_https");
  }
  return join_lines(lines);
}

std::string with_proxy_secret(const std::string& balancer_file, std::vector<std::string>& added) {
  Lines lines = split_lines(balancer_file);
  const auto find_line = [&lines](const Lines& wanted) {
    return std::find_if(lines.begin(), lines.end(), [&wanted](const std::string& line) {
      const Lines words = split_words(line);
      return std::search(words.begin(), words.end(), wanted.begin(), wanted.end()) != words.end();
    });
  };
  const auto login = find_line({"backend", "login"});
  if (login == lines.end() || find_line({"use_backend", "login", "if", "{", "path", "/sign-in"}) == lines.end() ||
      find_line({access::kProxySecretHeader}) != lines.end()) {
    return balancer_file;
  }
  // deploy/init/install-balancer writes the map, because everybody can read haproxy.cfg.
  lines.insert(login + 1, std::string("    http-request set-header ") + access::kProxySecretHeader +
                              " %[str(secret),map(/etc/haproxy/inkmesh-secret.map)]");
  added.emplace_back(access::kProxySecretHeader);
  return join_lines(lines);
}

}  // namespace inkmesh::cli::setup
