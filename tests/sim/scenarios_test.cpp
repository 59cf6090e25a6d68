// Runs the commands of each file in tests/scenarios and compares the output. INKMESH_REWRITE=1 writes the new output
// into the files: commit only differences that you understand.
#include <gtest/gtest.h>

#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <sstream>
#include <string>
#include <vector>

#include "scenario.h"
#include "support/source_folder.h"

namespace inkmesh::sim::scenarios_test {
namespace {

std::string read(const std::filesystem::path& path) {
  std::ifstream in(path);
  std::ostringstream text;
  text << in.rdbuf();
  return text.str();
}

/// The file with the output of this run.
std::string replay(const std::string& text) {
  Scenario scenario;
  std::string result;
  std::string commands;
  std::istringstream lines(text);
  bool in_output = false;
  for (std::string line; std::getline(lines, line);) {
    if (line == "----") {
      result += commands + "----\n" + scenario.apply(commands) + "\n";
      commands.clear();
      in_output = true;
    } else if (line.empty()) {
      in_output = false;
    } else if (!in_output) {
      commands += line + "\n";
    }
  }
  return result + commands;
}

std::vector<std::filesystem::path> files() {
  std::vector<std::filesystem::path> found;
  for (const auto& entry : std::filesystem::directory_iterator(std::string(source_folder()) + "/tests/scenarios")) {
    if (entry.path().extension() == ".txt") found.push_back(entry.path());
  }
  std::sort(found.begin(), found.end());
  return found;
}

class Scenarios : public testing::TestWithParam<std::filesystem::path> {};

TEST_P(Scenarios, GiveTheWrittenOutput) {
  const std::string expected = read(GetParam());
  const std::string now = replay(expected);
  EXPECT_EQ(now.find("BROKEN"), std::string::npos) << now;
  if (std::getenv("INKMESH_REWRITE") != nullptr) {
    std::ofstream(GetParam()) << now;
    return;
  }
  EXPECT_EQ(now, expected);
}

INSTANTIATE_TEST_SUITE_P(Files, Scenarios, testing::ValuesIn(files()),
                         [](const auto& tested) { return tested.param.stem().string(); });

}  // namespace
}  // namespace inkmesh::sim::scenarios_test
