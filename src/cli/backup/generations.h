// The generations of the nightly backup, in a repository of restic.
#pragma once

#include <stdexcept>
#include <string>
#include <vector>

#include "cli/backup/nightly_settings.h"
#include "cli/common/terminal.h"
#include "inkmesh/backup.h"

namespace inkmesh::cli {

/// what() has the details and the remedy, for the log. The nodes learn `result`.
struct NightlyFailure : std::runtime_error {
  NightlyFailure(NightlyResult given, const std::string& text) : std::runtime_error(text), result(given) {}

  NightlyResult result;
};

/// Throws NightlyFailure if the path lies on a disk or share that should be mounted, and still is not after a minute.
void await_mount(const std::string& path);

/// All functions throw NightlyFailure.
class Generations {
 public:
  /// Both must outlive the object.
  Generations(const NightlySettings& settings, Console& console) : settings_(settings), console_(console) {}

  /// Makes sure that the repository is the one with the earlier generations, and that the operator's password opens it. Creates it only
  /// where there has never been one. Call it before save() and expire().
  void open();
  void save() const;
  void expire() const;
  /// What the nodes learn of a run without a failure.
  NightlyResult success() const;

  /// The repository has generations, although this machine has never used one. Changes nothing.
  bool are_inherited() const;
  /// Unpacks the newest generation below `target`, and returns the folder of its backup. Changes nothing in the repository.
  std::string unpack_newest(const std::string& target) const;

 private:
  struct Generation {
    std::string id;
    std::int64_t saved_s = 0;
    std::string path;
  };

  Outcome try_restic(std::vector<std::string> words, const Environment& variables) const;
  /// Returns the output. `result`: of a failure.
  std::string restic(NightlyResult result, const std::vector<std::string>& words) const;
  std::string repository() const;
  std::vector<Generation> list(NightlyResult result) const;
  /// The generations would be lost with this machine's disk.
  bool are_local() const;
  bool lacks_password() const;
  Outcome read_config() const;
  void create() const;
  [[noreturn]] void refuse_password() const;
  std::string record_path() const;
  std::string recorded_id() const;

  const NightlySettings& settings_;
  Console& console_;
};

}  // namespace inkmesh::cli
