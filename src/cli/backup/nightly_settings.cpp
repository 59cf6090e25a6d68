#include "cli/backup/nightly_settings.h"

#include <algorithm>
#include <utility>

#include "base/text.h"
#include "cli/admin/duration.h"
#include "cli/common/service.h"
#include "config/config_values.h"

namespace inkmesh::cli {
namespace {

constexpr std::uint64_t kKeepDaysMax = 1'000'000;

/// Takes a value up to the end of its line, or of its quotes if they span lines.
std::string take_value(std::string_view& text) {
  std::string value;
  std::size_t kept = 0;  // unquoted spaces at the end are no part of it
  char quote = 0;
  bool may_quote = true;  // only at the start, and right after other quotes
  for (; !text.empty() && (quote != 0 || (text[0] != '\n' && text[0] != '\r')); text.remove_prefix(1)) {
    char c = text[0];
    const bool is_space = quote == 0 && (c == ' ' || c == '\t');
    if (is_space && may_quote) continue;
    if (quote != 0 ? c == quote : may_quote && (c == '"' || c == '\'')) {
      quote = quote != 0 ? '\0' : c;
      continue;
    }
    may_quote = quote != 0;
    const bool is_escape = c == '\\' && text.size() > 1 && quote != '\'' &&
                           (quote == 0 || std::string_view("\"\\`$\n").find(text[1]) != std::string_view::npos);
    if (is_escape) {
      text.remove_prefix(1);
      c = text[0];
      if (c == '\n') continue;
    }
    value += c;
    if (!is_space) kept = value.size();
  }
  return value.substr(0, kept);
}

}  // namespace

Environment parse_environment_file(std::string_view text) {
  Environment variables;
  while (!text.empty()) {
    const std::size_t end = std::min(text.find_first_of("=\r\n"), text.size());
    std::string_view name = trim(text.substr(0, end));
    if (end == text.size() || text[end] != '=' || starts_with(name, "#") || starts_with(name, ";")) {
      text.remove_prefix(std::min(text.find_first_of("\r\n"), text.size() - 1) + 1);
      continue;
    }
    text.remove_prefix(end + 1);
    if (starts_with(name, "export ")) name = trim(name.substr(name.find(' ')));
    variables[std::string(name)] = take_value(text);
  }
  return variables;
}

NightlySettings::NightlySettings(Environment variables) : restic(std::move(variables)) {
  const auto setting = [this](const char* name, const std::string& otherwise = {}) {
    const auto found = restic.find(name);
    return found == restic.end() || found->second.empty() ? otherwise : found->second;
  };
  folder = setting("FOLDER", "/var/backups/inkmesh");
  config = setting("CONFIG", kServiceConfig);
  url = setting("URL");
  token = setting("INKMESH_TOKEN");

  const std::string days = setting("KEEP_DAYS", "28");
  keep_days = std::min(config::parse_whole(days).value_or(0), kKeepDaysMax);
  if (keep_days == 0) mistake = "KEEP_DAYS: expected a whole number from 1, found " + days;
  const std::string limit = setting("TIME_LIMIT", "6h");
  if (const auto seconds = parse_duration(limit)) {
    time_limit = std::chrono::seconds(*seconds);
  } else {
    mistake = "TIME_LIMIT: expected " + kDurationExpected + ", found " + limit;
  }

  restic["RESTIC_CACHE_DIR"] = setting("RESTIC_CACHE_DIR", folder + "/cache");
  if (setting("RESTIC_REPOSITORY", setting("RESTIC_REPOSITORY_FILE")).empty())
    restic["RESTIC_REPOSITORY"] = default_repository();
  if (setting("RESTIC_PASSWORD", setting("RESTIC_PASSWORD_FILE", setting("RESTIC_PASSWORD_COMMAND"))).empty())
    restic["RESTIC_PASSWORD_FILE"] = default_password_file();
}

std::size_t generations_to_keep(const std::vector<std::int64_t>& saved_s, std::int64_t now_s, std::uint64_t keep_days) {
  const std::int64_t oldest_s = now_s - static_cast<std::int64_t>(keep_days) * 86'400;
  const auto recent = std::count_if(saved_s.begin(), saved_s.end(), [=](std::int64_t s) { return s >= oldest_s; });
  return std::min(saved_s.size(), static_cast<std::size_t>(recent) + 1);
}

std::string folder_of_repository(const std::string& repository) {
  if (starts_with(repository, "local:")) return repository.substr(repository.find(':') + 1);
  const bool is_path = starts_with(repository, "/") || starts_with(repository, "../");
  return is_path || repository.find(':') == std::string::npos ? repository : "";
}

}  // namespace inkmesh::cli
