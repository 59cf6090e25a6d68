// Runs a fuzz target on every file of the given folders, and on prefixes of each file. So every build repeats the
// inputs of the corpus and of earlier findings, with any compiler and sanitizer.
#include <algorithm>
#include <cstdio>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <memory>
#include <string>
#include <vector>

#include "target.h"

namespace {

namespace fs = std::filesystem;
using inkmesh::fuzz::EntryPoint;

/// The most prefixes of a file.
constexpr std::size_t kPrefixesMax = 512;

std::vector<fs::path> files_in(const fs::path& folder) {
  std::vector<fs::path> files;
  for (const auto& entry : fs::directory_iterator(folder)) {
    if (entry.is_regular_file()) files.push_back(entry.path());
  }
  std::sort(files.begin(), files.end());
  return files;
}

/// Runs on a copy of that size, so that a sanitizer detects reads past its end.
void run(EntryPoint target, const std::string& bytes, std::size_t size) {
  const auto copy = std::make_unique<std::uint8_t[]>(size);
  std::copy_n(bytes.begin(), size, copy.get());
  target(copy.get(), size);
}

bool replay(EntryPoint target, const fs::path& path) {
  std::ifstream in(path, std::ios::binary);
  const std::string bytes{std::istreambuf_iterator<char>(in), {}};
  if (!in.good() && !in.eof()) {
    std::fprintf(stderr, "%s: cannot be read\n", path.c_str());
    return false;
  }
  // Printed before the run, which may abort.
  std::fprintf(stderr, "%s: %zu bytes\n", path.c_str(), bytes.size());
  run(target, bytes, bytes.size());
  const std::size_t step = bytes.size() / kPrefixesMax + 1;
  for (std::size_t size = 0; size < bytes.size(); size += step)
    run(target, bytes, size);
  return true;
}

}  // namespace

int main(int argc, char** argv) {
  const EntryPoint target = argc > 1 ? inkmesh::fuzz::entry_point_of(argv[1]) : nullptr;
  if (target == nullptr) {
    std::fprintf(stderr, "usage: replay NAME FOLDER..., where tests/fuzz/fuzz_NAME.cpp is a fuzz target\n");
    return 2;
  }
  std::size_t replayed = 0;
  for (int i = 2; i < argc; ++i) {
    // git does not keep a folder without findings.
    if (!fs::exists(argv[i])) continue;
    for (const fs::path& path : files_in(argv[i])) {
      if (!replay(target, path)) return 1;
      ++replayed;
    }
  }
  std::fprintf(stderr, "%zu files\n", replayed);
  if (replayed == 0) std::fprintf(stderr, "no file in any of the folders: nothing was tried\n");
  return replayed == 0 ? 1 : 0;
}
