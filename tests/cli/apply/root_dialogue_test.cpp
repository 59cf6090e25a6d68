// The password for sudo is never code and never printed, whatever sudo and the login scripts do. Scripts stand in for `id` and `sudo`.
#include "cli/apply/root_dialogue.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <filesystem>

#include "cli/common/private_file.h"

namespace inkmesh::cli::setup::root_dialogue_test {
namespace {

using ::testing::HasSubstr;
using ::testing::Not;

struct Session {
  Outcome outcome;
  unsigned prompts = 0;
  bool has_begun = false;
};

/// `sudo`: what it does before it runs the command. `ask` prints its prompt. `profile`: a login script.
Session log_in(const std::string& sudo, const std::string& profile = "") {
  const TemporaryFolder tools(std::filesystem::temp_directory_path());
  const auto add_tool = [&tools](const std::string& name, const std::string& script) {
    write_private_file(tools.path() + "/" + name, "#!/bin/sh\n" + script);
    std::filesystem::permissions(tools.path() + "/" + name, std::filesystem::perms::owner_all);
  };
  add_tool("id", "echo 1000");
  add_tool("sudo", "prompt=$3; ask() { printf \"$prompt\" >&2; }; shift 3\n" + sudo + "\nexec \"$@\"");
  Session session;
  RootDialogue dialogue("echo out; echo error >&2; exit 7", [&session](unsigned refused) {
    ++session.prompts;
    return refused < 2 ? std::optional("echo pass" + std::to_string(refused)) : std::nullopt;
  });
  Subprocess subprocess{{"sh", "-c", profile + "\n" + RootDialogue::command()}};
  subprocess.environment["PATH"] = tools.path() + ":" + subprocess.environment["PATH"];
  subprocess.reply = [&dialogue](Outcome& so_far) { return dialogue.reply(so_far); };
  session.outcome = run_subprocess(subprocess);
  session.has_begun = dialogue.has_begun();
  return session;
}

void expect_script_alone(const Session& session, unsigned prompts) {
  EXPECT_EQ(session.outcome.code, 7);
  EXPECT_EQ(session.outcome.output, "out\n");
  EXPECT_EQ(session.outcome.errors, "error");
  EXPECT_EQ(session.prompts, prompts);
}

TEST(RootDialogue, SudoGetsAPasswordOnlyWhenItAsks) {
  expect_script_alone(log_in(""), 0);
  expect_script_alone(log_in("echo 'We trust you' >&2; ask; read -r typed; [ \"$typed\" = 'echo pass0' ] || exit 1"),
                      1);
  expect_script_alone(log_in("ask; read -r typed; ask; read -r typed; [ \"$typed\" = 'echo pass1' ] || exit 1"), 2);
}

TEST(RootDialogue, APasswordThatSudoLeavesUnreadIsDiscarded) {
  const std::string awaits_input = "bash -c 'until read -t 0; do sleep 0.01; done'";
  expect_script_alone(log_in("ask; " + awaits_input), 1);
}

TEST(RootDialogue, LoginScriptsAreNotHeard) {
  expect_script_alone(log_in("", "printf 'Welcome'; printf 'No mail' >&2; set -x"), 0);
}

TEST(RootDialogue, NoScriptIsSentToASudoThatRefuses) {
  for (const char* const sudo : {"echo \"not allowed to execute $*\"; echo \"$*\" >&2; exit 1",
                                 "while ask && read -r typed; do :; done; exit 1"}) {
    const Session session = log_in(sudo);
    EXPECT_FALSE(session.has_begun);
    EXPECT_EQ(session.outcome.code, 1);
    EXPECT_THAT(RootDialogue::without_prompts(session.outcome.errors), Not(HasSubstr("pass")));
  }
}

TEST(RootDialogue, TheCommandMeansTheSameInCshAndFish) {
  EXPECT_EQ(RootDialogue::command().find_first_of("\\!\n"), std::string::npos);
}

}  // namespace
}  // namespace inkmesh::cli::setup::root_dialogue_test
