// The decisions of the nightly backup.
#include "cli/backup/nightly_settings.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "node/status/backup_record.h"

namespace inkmesh::cli::nightly_settings_test {
namespace {

using ::testing::HasSubstr;

TEST(NightlySettings, TheFileIsReadAsSystemdAndAShellReadIt) {
  const Environment expected{{"A", "x y"},         {"B", "a$b #c"},  {"C", "q\"\\n"},
                             {"D", "sftp:h:/a=b"}, {"E", "one two"}, {"F", "it's"}};
  EXPECT_EQ(parse_environment_file("# Z=1\n; Y=2\n\n A = x y  \r\nB='a$b #c'\nC=\"q\\\"\\n\"\nexport D=sftp:h:/a=b\n"
                                   "no variable\nE=one \\\ntwo\nF=it's"),
            expected);
}

TEST(NightlySettings, EachOfResticsWaysKeepsTheDefaultsAway) {
  for (const char* const name : {"RESTIC_PASSWORD", "RESTIC_PASSWORD_COMMAND"})
    EXPECT_EQ(NightlySettings(Environment{{name, "x"}}).restic.count("RESTIC_PASSWORD_FILE"), 0U) << name;
  EXPECT_EQ(NightlySettings(Environment{{"RESTIC_REPOSITORY_FILE", "x"}}).restic.count("RESTIC_REPOSITORY"), 0U);
  const NightlySettings defaults(Environment{{"FOLDER", "/b"}, {"RESTIC_PASSWORD", ""}});
  EXPECT_EQ(defaults.restic.at("RESTIC_PASSWORD_FILE"), "/b/restic.password");
  EXPECT_EQ(defaults.restic.at("RESTIC_REPOSITORY"), "/b/generations");
}

TEST(NightlySettings, NumbersAreChecked) {
  for (const auto& [text, ms] : {std::pair("90s", 90'000), std::pair("90m", 5'400'000), std::pair("", 21'600'000)})
    EXPECT_EQ(NightlySettings(Environment{{"TIME_LIMIT", text}}).time_limit.count(), ms);
  for (const char* const text : {"-1", "6 hours", "h", "6mh", "nan", "90", "1.5h", "0"})
    EXPECT_THAT(NightlySettings(Environment{{"TIME_LIMIT", text}}).mistake, HasSubstr("TIME_LIMIT")) << text;
  for (const char* const text : {"0", "4w", "-1", "010"})
    EXPECT_THAT(NightlySettings(Environment{{"KEEP_DAYS", text}}).mistake, HasSubstr("KEEP_DAYS")) << text;
}

TEST(NightlyGenerations, OneExpiresWhenItsSuccessorIsOldEnough) {
  constexpr std::int64_t day_s = 86'400;
  EXPECT_EQ(generations_to_keep({}, 100 * day_s, 28), 0U);
  EXPECT_EQ(generations_to_keep({day_s, 2 * day_s}, 100 * day_s, 28), 1U);
  EXPECT_EQ(generations_to_keep({day_s, 99 * day_s}, 100 * day_s, 28), 2U);
  EXPECT_EQ(generations_to_keep({70 * day_s, 71 * day_s, 72 * day_s, 73 * day_s}, 100 * day_s, 28), 3U);
}

TEST(NightlyGenerations, OnlyALocalRepositoryHasAFolder) {
  for (const auto& [repository, folder] : {std::pair("/mnt/a:b", "/mnt/a:b"), std::pair("local:/mnt/a", "/mnt/a"),
                                           std::pair("sftp:host:/mnt/a", ""), std::pair("s3:https://a/b", "")})
    EXPECT_EQ(folder_of_repository(repository), folder);
}

TEST(NightlyResult, IsStoredInTheRecord) {
  node::BackupRecord record{"cluster", 5, 60};
  record.take({{}, {}, NightlyResult::not_expired}, 100);
  record = node::BackupRecord::decode(record.entry().value);
  EXPECT_EQ(std::tuple(record.time_s, record.warn_after_s, record.nightly_s, record.nightly),
            std::tuple(5U, 60U, 100U, NightlyResult::not_expired));
  EXPECT_FALSE(node::nightly_failure("of_a_later_release").empty());
  record.take({{}, 0}, 200);
  EXPECT_EQ(record.nightly_s, 0U) << "--warn-after never";
}

}  // namespace
}  // namespace inkmesh::cli::nightly_settings_test
