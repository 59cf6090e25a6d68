// The settings of the nightly backup, and the decisions that follow from them. docs/operating/backups.md explains each setting.
#pragma once

#include <chrono>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "cli/common/subprocess.h"

namespace inkmesh::cli {

inline constexpr const char* kBackupSettingsFile = "/etc/inkmesh/backup.env";
/// Their names in the folder of `inkmesh init`.
inline constexpr const char* kBackupSettings = "backup.env";
inline constexpr const char* kBackupPassword = "restic.password";

/// The variables in such a file, as systemd reads them. A line may also begin with `export`, as in restic's manual, which systemd would ignore.
Environment parse_environment_file(std::string_view text);

struct NightlySettings {
  /// Empty variables count as missing. Never throws, so that a run with wrong settings can still tell the nodes.
  explicit NightlySettings(Environment variables);

  std::string latest() const {
    return folder + "/latest";
  }
  std::string default_repository() const {
    return folder + "/generations";
  }
  std::string default_password_file() const {
    return folder + "/" + kBackupPassword;
  }
  bool uses_default_password() const {
    const auto file = restic.find("RESTIC_PASSWORD_FILE");
    return file != restic.end() && file->second == default_password_file();
  }

  std::string mistake;  ///< empty: the settings are usable
  std::string folder;
  std::string config;
  std::string url;    ///< empty: those of the cluster file
  std::string token;  ///< empty: the cluster file's secret signs one
  std::uint64_t keep_days = 0;
  std::chrono::milliseconds time_limit{0};  ///< of each step
  /// For restic. It gets a default repository or password only if the operator has named none in any of restic's ways.
  Environment restic;
};

/// How many of the newest generations stay. restic's own rules count from the newest one, so nothing would expire while backups fail. Here a
/// generation expires `keep_days` after its successor was saved, so the last copy of a lost cluster survives any pause.
std::size_t generations_to_keep(const std::vector<std::int64_t>& saved_s, std::int64_t now_s, std::uint64_t keep_days);

/// The folder of a repository that restic reads as files. Empty if it is at a server.
std::string folder_of_repository(const std::string& repository);

}  // namespace inkmesh::cli
