// A token checker for fuzzers.
#pragma once

#include <stdlib.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "access/token.h"

namespace inkmesh::fuzz {

inline const std::string kSecret = std::string(32, 's');

/// Its only key is kSecret, with the id `k`.
inline std::shared_ptr<const access::TokenChecker> checker_with_one_secret(std::optional<SignInSettings> sign_in = {}) {
  std::string file = std::filesystem::temp_directory_path() / "inkmesh-secret-XXXXXX";
  close(mkstemp(file.data()));
  std::ofstream(file) << kSecret;
  AuthSettings settings;
  settings.keys = {{"k", TokenAlgorithm::hs256, file}};
  settings.sign_in = std::move(sign_in);
  auto checker = std::make_shared<const access::TokenChecker>(settings);
  std::filesystem::remove(file);
  return checker;
}

}  // namespace inkmesh::fuzz
