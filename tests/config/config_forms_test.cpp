// cluster.yaml as editors, templates and people write it. Each form is taken, or refused with its cause.
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <unistd.h>

#include <filesystem>
#include <string>
#include <utility>
#include <vector>

#include "config/config_paths.h"
#include "config_test_support.h"

namespace inkmesh::config::config_forms_test {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::StartsWith;
using Cases = std::vector<std::pair<std::string, std::string>>;

std::string bytes_of(const std::u16string& text, bool is_big_endian) {
  std::string bytes;
  for (const char16_t unit : text) {
    const auto high = static_cast<char>(unit >> 8U);
    const auto low = static_cast<char>(unit & 0xFFU);
    bytes += {is_big_endian ? high : low, is_big_endian ? low : high};
  }
  return bytes;
}

std::string with_line_ends(const std::string& text, const std::string& end) {
  std::string out;
  for (const char c : text)
    out += c == '\n' ? end : std::string(1, c);
  return out;
}

TEST(ConfigForms, EncodingsLineEndsAndEmptyDocumentsChangeNothing) {
  const std::string text = kOneNode + "auth: {audience: ü😀}\norigins: [null]\n";
  const std::u16string wide =
      std::u16string(kOneNode.begin(), kOneNode.end()) + u"auth: {audience: ü😀}\norigins: [null]\n";
  for (const std::string& form : {"\xEF\xBB\xBF" + text, with_line_ends(text, "\r\n"), with_line_ends(text, "\r"),
                                  bytes_of(u"\uFEFF" + wide, false), bytes_of(u"\uFEFF" + wide, true),
                                  bytes_of(wide, false), "---\n# made by a template\n---\n" + text + "---\n",
                                  "%YAML 1.1\n---\n" + text + "...\n", "# Windows-1252: \xFC\n" + text}) {
    EXPECT_EQ(to_yaml(parse(form)), to_yaml(parse(text))) << form;
  }
}

TEST(ConfigForms, BooleansAndWordsMayHaveAnyCase) {
  for (const char* word : {"true", "True", "TRUE", "yes", "On"})
    EXPECT_TRUE(parse(kOneNode + "insecure: " + word).insecure) << word;
  for (const char* word : {"false", "False", "NO", "off"})
    EXPECT_FALSE(parse(kOneNode + "insecure: " + word).insecure) << word;
  EXPECT_TRUE(parse(kOneNode + "documents: [{rooms: a, stateless: True}]").documents.at(0).stateless);
  EXPECT_EQ(parse(kOneNode + "log_level: INFO").log_level, "info");
  EXPECT_EQ(parse(kOneNode + "log_level: false").log_level, "off");
  EXPECT_EQ(
      parse(kOneNode + "auth: {keys: [{id: a, algorithm: es256, public_key_file: a}]}").auth->keys.at(0).algorithm,
      TokenAlgorithm::es256);
  for (const char* missing : {"None", "false", "null", ""})
    EXPECT_THAT(mistakes_in(kOneNode + "auth: " + missing), HasSubstr("or none in lower case"));
}

TEST(ConfigForms, TheCharacterThatBreaksALineIsNamed) {
  const Cases cases = {{"storage:\n\tpath: a\n", "Line 7 has a tab"},
                       {"storage:\n  \tpath: a\n", "Line 7 has a tab"},
                       {"\t- id: ws2\n", "Line 6 has a tab"},
                       {"\u00A0\u00A0- id: ws2\n    zone: a\n", "Line 6 has the character NO-BREAK SPACE"},
                       {"ack:\u00A01\n", "Line 6 has the character NO-BREAK SPACE"},
                       {"ack:\u00A01\nreplicas: 1\n", "Line 6 has the character NO-BREAK SPACE"},
                       {"ack：1\n", "Line 6 has the character FULLWIDTH COLON"},
                       {"storage:\n  path: data\u200B\n", "Line 7 has the character ZERO WIDTH SPACE"},
                       {"auth:\n  audience: “app”\n", "Line 7 has the character LEFT DOUBLE QUOTATION MARK"},
                       {"auth:\n  audience: «app»\n", ":7: expected plain text or straight quotes"},
                       {"auth:\n  audience: b\xFC"
                        "cher\n",
                        ":7: not text in UTF-8 or UTF-16"},
                       {"<<<<<<< HEAD\nack: 1\n=======\nack: 2\n>>>>>>> b\n", "not YAML: "},
                       {"storage:\n  path: \"data\nack: 1\n", ":7: not YAML: the quote in this line is never closed"},
                       {"storage: {path: data/{node}}\n", ":6: not YAML: "},
                       {"    admin: [::1]:9090\n", ":6: not YAML: "},
                       {"origins: [*]\n", ":6: not YAML: "},
                       {"key_file: \"C:\\data\"\n", ":6: not YAML: unknown escape character"},
                       {std::string(3, '\0'), ":6: not text in UTF-8 or UTF-16"},
                       {"key_file: !env KEY\n", ":6: tags such as !env"},
                       {"keep: [&a {channels: a, days: 3}, {<<: *a}]\n", "merge keys are not supported"}};
  for (const auto& [lines, cause] : cases)
    EXPECT_THAT(mistakes_in(kOneNode + lines), HasSubstr(cause));
}

TEST(ConfigForms, SuchCharactersAreTakenWhereTheyAreMeant) {
  EXPECT_EQ(parse(kOneNode + "auth:\t{audience: \"“app”\"}  # it’s\u00A0fine\n").auth->audience, "“app”");
  EXPECT_EQ(parse(kOneNode + "auth: {audience: Ann’s\u00A0app}\nack: !!int 1\n").auth->audience, "Ann’s\u00A0app");
  EXPECT_EQ(parse(kOneNode + "ack: &one 1\nreplicas: *one\n").replicas, 1U);
}

TEST(ConfigForms, AddressesAndOriginsOfOtherServersGetARemedy) {
  EXPECT_THAT(parse(kOneNode + "origins: [\"file://\", \"app://.\"]").origins, ElementsAre("file://", "app://."));
  const Cases cases = {
      {"origins: [\"file:///app/index.html\"]", "list \"file://\""},
      {"origins: [\"*\"]", "remove the key origins"},
      {"origins: [\"https://*.example.org\"]", "no wildcards"},
      {"origins: [\"https://bücher.example\"]", "Punycode"},
      {"    admin: :9090", "0.0.0.0"},
      {"    admin: tcp://127.0.0.1:9090", "Remove the scheme"},
      {"    admin: $HOST:9090", "not expanded"},
      {"    admin: a.example.:9090", "Remove the dot"},
      {"auth: {keys: [{id: a, algorithm: HS256, public_key_file: a}]}", "needs algorithm: RS256 or ES256"}};
  for (const auto& [lines, remedy] : cases)
    EXPECT_THAT(mistakes_in(kOneNode + lines), HasSubstr(remedy));
}

std::string path_mistakes(const std::string& lines) {
  std::vector<ConfigMistake> mistakes;
  check_paths(parse(kOneNode + lines), mistakes);
  return mistakes.empty() ? "none" : mistakes[0].key + ": " + mistakes[0].text;
}

TEST(ConfigForms, ASecretInTheWrongPlaceIsNotRepeated) {
  const std::string secret(40, 'Q');
  for (const std::string& line :
       {"auth: " + secret, "auth: {keys: " + secret + "}", "auth: {keys: [" + secret + "]}",
        "tls: -----BEGIN PRIVATE KEY----- " + secret, "    key: MC4CAQAwBQYDK2VwBCIEI" + secret}) {
    EXPECT_THAT(mistakes_in(kOneNode + line + "\n"),
                ::testing::AllOf(HasSubstr("a secret"), ::testing::Not(HasSubstr("QQQ"))));
  }
}

TEST(ConfigForms, PathsThatNeedAShellAreRefused) {
  const Cases cases = {
      {"storage: {path: ~nobody/data}", "storage.path: ~ is not expanded"},
      {"storage: {path: /var/$NAME/data}", "storage.path: variables"},
      {"key_file: ${CREDENTIALS_DIRECTORY}/key", "key_file: variables"},
      {"key_file: |\n  ws1.key\n", "key_file: the path has a line break"},
      {"tls: {certificate: a, key: \"-----BEGIN PRIVATE KEY-----\\nAAAA\"}", "tls.key: expected the name of a file"},
      {"auth: {keys: [{id: a, algorithm: RS256, public_key_file: \"https://id.example.org/certs\"}]}",
       "auth.keys[0].public_key_file: expected a path, found a URL"},
      {"storage: {path: ./~/a~b}", "none"}};
  for (const auto& [lines, mistake] : cases)
    EXPECT_THAT(path_mistakes(lines), StartsWith(mistake));
}

TEST(ConfigForms, AFolderThatAnEarlierReleaseHasMadeStaysInUse) {
  const std::string folder = testing::TempDir() + "inkmesh_paths_" + std::to_string(getpid());
  const std::string lines = "storage:\n  path: " + folder + "/{node}/$NAME/data\n";
  EXPECT_NE(path_mistakes(lines), "none");
  std::filesystem::create_directories(folder + "/ws1/$NAME");
  EXPECT_EQ(path_mistakes(lines), "none");
  std::filesystem::remove_all(folder);
}

}  // namespace
}  // namespace inkmesh::config::config_forms_test
