// Holds every row of inkmesh/numeric_settings.h against the parser, the example file and the manual, so a new setting needs no test here.
#include "config/config_numbers.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <fstream>
#include <sstream>
#include <string>

#include "config/reload.h"
#include "config_test_support.h"

namespace inkmesh::config::config_numbers_test {
namespace {

using ::testing::Contains;
using ::testing::HasSubstr;

std::string text_of_file(const char* path) {
  std::ostringstream text;
  text << std::ifstream(path).rdbuf();
  return text.str();
}

std::string path_of_key(const Number& number) {
  return number.section.empty() ? number.key : number.section + "." + number.key;
}

std::string file_with(const Number& number, std::uint64_t value) {
  const std::string entry = number.key + ": " + number.text_of(value);
  return kOneNode + (number.section.empty() ? entry : number.section + ": {" + entry + "}") + "\n";
}

std::uint64_t value_in(ClusterConfig config, std::size_t row) {
  return numbers_of(config).at(row).get();
}

class ConfigNumbers : public testing::Test {
 protected:
  ClusterConfig defaults_ = parse(kOneNode);
  const std::vector<Number> numbers_ = numbers_of(defaults_);
};

TEST_F(ConfigNumbers, TheEndsOfEachRangeAreReadAndWritten) {
  for (std::size_t row = 0; row < numbers_.size(); ++row) {
    const Number& number = numbers_[row];
    for (const std::uint64_t value : {number.min, number.max}) {
      const ClusterConfig config = parse(file_with(number, value));
      EXPECT_EQ(value_in(config, row), value) << number.key;
      EXPECT_EQ(value_in(parse(to_yaml(config)), row), value) << number.key;
    }
  }
}

TEST_F(ConfigNumbers, AValueOutOfRangeIsRefusedWithItsKeyAndTheRange) {
  for (const Number& number : numbers_) {
    const std::uint64_t step = number.unit == Unit::bytes ? 4096 : 1;
    const auto names_range =
        testing::AllOf(HasSubstr(":6: " + path_of_key(number) + ": "),
                       HasSubstr(number.text_of(number.min) + " to " + number.text_of(number.max)));
    EXPECT_THAT(mistakes_in(file_with(number, number.max + step)), names_range);
    if (number.min != 0) {
      EXPECT_THAT(mistakes_in(file_with(number, number.min - step)), names_range);
    }
  }
}

TEST_F(ConfigNumbers, AReloadAppliesEachLimitAndReportsEveryOtherChange) {
  for (const Number& number : numbers_) {
    const std::uint64_t other = number.standard == number.max ? number.min : number.max;
    const node::ConfigChanges changes = node::compare(defaults_, parse(file_with(number, other)), "ws1");
    if (number.section == "limits" || changes.needs_restart.empty()) {
      EXPECT_THAT(changes.applied, Contains(path_of_key(number)));
    } else {
      EXPECT_THAT(changes.needs_restart, Contains(path_of_key(number)));
    }
  }
}

TEST_F(ConfigNumbers, TheExampleFileShowsEachOneWithItsDefault) {
  const std::string file = text_of_file(INKMESH_CLUSTER_YAML);
  for (const Number& number : numbers_) {
    const std::string entry = number.key + ": " + (number.standard < number.min ? "" : number.text_of(number.standard));
    EXPECT_TRUE(file.find(" " + entry) != std::string::npos || file.find("\n" + entry) != std::string::npos)
        << "cluster.yaml lacks \"" << entry << '"';
  }
}

TEST_F(ConfigNumbers, TheManualHasEachOneWithItsDefaultAndRange) {
  std::string manual = text_of_file(INKMESH_CONFIGURATION_MD);
  manual.erase(std::remove(manual.begin(), manual.end(), ','), manual.end());
  for (const Number& number : numbers_) {
    if (number.section.empty()) continue;
    const std::size_t section = manual.find("\n## " + number.section + "\n");
    const std::string table = manual.substr(section, manual.find("\n## ", section + 1) - section);
    const std::string start =
        "| `" + number.key + "` | " + (number.standard < number.min ? "" : number.text_of(number.standard) + " ");
    const std::size_t row = table.find(start);
    ASSERT_NE(row, std::string::npos) << "the table " << number.section
                                      << " in docs/reference/configuration.md lacks \"" << start << '"';
    EXPECT_THAT(table.substr(row, table.find('\n', row) - row),
                HasSubstr("| " + number.text_of(number.min) + " to " + number.text_of(number.max) + " |"));
  }
}

}  // namespace
}  // namespace inkmesh::config::config_numbers_test
