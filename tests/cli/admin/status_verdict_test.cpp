// The states in which a script must not go on, although no node reports a problem.
#include "cli/admin/status_verdict.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <string_view>
#include <vector>

#include "inkmesh/problem_codes.h"

namespace inkmesh::cli::status_verdict_test {
namespace {

using ::testing::AllOf;
using ::testing::ElementsAre;
using ::testing::EndsWith;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

/// A healthy node of two. `members` and `of_peer` replace members of the status and of its peer.
NodeAnswer answer(const std::string& id, const std::string& members = {}, const std::string& of_peer = {}) {
  const std::string other = id == "ws1" ? "ws2" : "ws1";
  const auto more = [](const std::string& text) { return text.empty() ? "" : "," + text; };
  NodeAnswer node;
  node.id = id;
  node.status = NodeStatus::parse(
      R"({"node":")" + id + R"(","epoch":"e)" + id + R"(","version":"0.3.0","ready":true,"problems":[],"ack":2,)" +
      R"("nodes":[{"id":"ws1"},{"id":"ws2"}],"list_change":{"stage":"none"},"peers":[{"id":")" + other +
      R"(","epoch":"e)" + other + R"(","state":"up","handed_over":true)" + more(of_peer) + "}]" + more(members) + "}");
  EXPECT_TRUE(node.status);
  return node;
}

Verdict verdict_with(const std::string& members, const std::string& of_peer = {}) {
  return judge({answer("ws1", members, of_peer), answer("ws2")});
}

TEST(Verdict, AHealthyClusterPassesAlsoWhilePeopleDraw) {
  EXPECT_EQ(verdict_with(R"("strokes":{"acks_waiting":40})", R"("lag_strokes":1000)").kind(), Verdict::Kind::ok);
}

TEST(Verdict, UnfinishedStatesOfAPeerAreProblems) {
  for (const auto& [of_peer, text] : {std::pair(R"("state":"suspect")", "heartbeats of ws2 are late"),
                                      std::pair(R"("state":"unknown")", "ws2 is not up"),
                                      std::pair(R"("epoch":"earlier")", "answers as ws2 is not the one"),
                                      std::pair(R"("handed_over":false)", "comparison of stores with ws2"),
                                      std::pair(R"("lag_strokes":1001)", "ws2 lags")}) {
    EXPECT_THAT(verdict_with({}, of_peer).problems, ElementsAre(AllOf(HasSubstr(text), EndsWith("Seen by ws1."))));
  }
}

TEST(Verdict, ADeletionIsUnfinishedUntilThePeerConfirmsOrShowsIt) {
  const NodeAnswer first = answer("ws1", R"("deletions":{"channels":2})", R"("deletions_missing":1)");
  EXPECT_THAT(judge({first}).problems, ElementsAre(HasSubstr("ws2 has not yet confirmed")));
  EXPECT_THAT(judge({first, answer("ws2", R"("deletions":{"channels":1})")}).problems,
              ElementsAre(HasSubstr("ws2 has")));
  EXPECT_THAT(judge({first, answer("ws2", R"("deletions":{"channels":2})")}).problems, IsEmpty());
}

TEST(Verdict, UnfinishedStatesOfANodeAreProblems) {
  for (const auto& [members, text] :
       {std::pair(R"("ready":false)", "ws1 accepts no clients"),
        std::pair(R"("deletions":{"channels_unfinished":1})", "ws1 is still erasing"),
        std::pair(R"("cluster_files_differ":true)", "ws1 has another node list"),
        std::pair(R"("list_change":{"stage":"moved"})", "ws1 has another node list"),
        std::pair(R"("ack":1)", "At ws1: ws1, ws2 (replicas 0, ack 1). At ws2: ws1, ws2 (replicas 0, ack 2).")}) {
    EXPECT_THAT(verdict_with(members).problems, ElementsAre(HasSubstr(text)));
  }
}

TEST(Verdict, AProblemThatTheNodeExplainsIsNotRepeated) {
  const std::string own = R"("problems":["own"],"notes":[],)";
  EXPECT_THAT(verdict_with(own + R"("needs_restart":["keep"])", R"("state":"down")").problems, ElementsAre("own"));
  EXPECT_THAT(verdict_with(own + R"("needs_resync":true)", R"("handed_over":false)").problems, ElementsAre("own"));
}

TEST(Verdict, ASlowDiskIsNotBlamedOnThePeersThatWaitForIt) {
  const NodeAnswer first =
      answer("ws1", R"("problems":["stand-ins"],"problem_codes":["standins_in_use"],"problem_peers":["ws2"])",
             R"("lag_strokes":1001)");
  const NodeAnswer second = answer("ws2", R"("problems":["slow"],"problem_codes":["disk_slow"],"problem_peers":[""])");
  EXPECT_THAT(judge({first, second}).problems, ElementsAre("slow"));
}

TEST(Verdict, ANodeThatHasAnsweredNeedsNoStart) {
  const NodeAnswer first = answer("ws1", R"("problems":["ws2 does not answer other nodes. Start ws2","ws2 is full"],)"
                                         R"("problem_codes":["peer_down","store_full"],"problem_peers":["ws2","ws2"])");
  const NodeAnswer second =
      answer("ws2", R"("problems":["ws1 has not been reached by other nodes since they started. Start ws1",)"
                    R"("ws3 does not answer other nodes. Start ws3"],)"
                    R"("problem_codes":["peer_not_reached","peer_down"],"problem_peers":["ws1","ws3"])");
  EXPECT_THAT(judge({first}).problems, ElementsAre(EndsWith("Start ws2"), "ws2 is full"));
  EXPECT_THAT(judge({first, second}).problems,
              ElementsAre("ws2 is full", EndsWith("Start ws3"),
                          AllOf(HasSubstr("not reached: ws1 (by ws2), ws2 (by ws1)."),
                                HasSubstr("current cluster file"), HasSubstr("restart"))));
}

TEST(Verdict, ADeadNodeIsOneProblem) {
  const auto reporting = [](const std::string& id, const std::string& code, const std::string& peer) {
    return answer(id, R"("problems":[")" + id + " misses " + peer + R"("],"problem_codes":[")" + code +
                          R"("],"problem_peers":[")" + peer + R"("])");
  };
  const NodeAnswer down = reporting("ws1", "peer_down", "ws3");
  const NodeAnswer restarted = reporting("ws2", "peer_not_reached", "ws3");
  EXPECT_THAT(judge({down, restarted}).problems, ElementsAre("ws1 misses ws3"));
  EXPECT_THAT(judge({restarted, down}).problems, ElementsAre("ws1 misses ws3"));
  EXPECT_THAT(judge({down, reporting("ws2", "peer_down", "ws3")}).problems, ElementsAre("ws1 misses ws3"));
  EXPECT_THAT(judge({down, reporting("ws2", "peer_down", "ws4")}).problems,
              ElementsAre("ws1 misses ws3", "ws2 misses ws4"));
}

/// Judges a status in which one problem about ws2 and one note have this code and this text.
Verdict verdict_of_code(std::string_view code, const std::string& text) {
  const std::string codes = "[\"" + std::string(code) + "\"]";
  const std::string texts = "[\"" + text + "\"]";
  return verdict_with(R"("problems":)" + texts + R"(,"problem_codes":)" + codes +
                      R"(,"problem_peers":["ws2"],"notes":)" + texts + R"(,"note_codes":)" + codes);
}

TEST(Verdict, RewordingATextChangesNoVerdict) {
  std::vector<std::string_view> codes(std::begin(kProblemNames), std::end(kProblemNames));
  codes.emplace_back("of_a_later_release");
  for (const std::string_view code : codes) {
    for (const char* text : {"Other words.", "ws2 does not answer other nodes.", "STROKES MAY BE MISSING"}) {
      SCOPED_TRACE(std::string(code) + ": " + text);
      const Verdict verdict = verdict_of_code(code, text);
      const bool is_absent = code == "peer_down" || code == "peer_not_reached";
      EXPECT_THAT(verdict.problems, ElementsAre(HasSubstr(is_absent ? "are not reached: ws2 (by ws1)" : text)));
      EXPECT_THAT(verdict.notes, ElementsAre(text));
      EXPECT_EQ(verdict.has_disk_loss, code == "disk_loss");
    }
  }
}

TEST(Verdict, TheNoteAboutLostDisksGetsTheAddressAndIsThereOnce) {
  const std::string notes = R"("notes":["STROKES MAY BE MISSING: give-up URL --disk-loss","Ask URL again"],)"
                            R"("note_codes":["disk_loss","open_to_all"])";
  const Verdict verdict = judge({answer("ws1", notes), answer("ws2", notes)}, KeyRotation::tolerated, "http://a");
  EXPECT_TRUE(verdict.has_disk_loss);
  EXPECT_THAT(verdict.notes, ElementsAre(EndsWith("give-up http://a --disk-loss"), "Ask URL again"));
}

TEST(Verdict, ALeavingNodeThatOthersListAgainNeedsAReload) {
  const auto at = [](const std::string& id, const std::string& stage) {
    return answer(id, R"("problems":["own"],"nodes":[{"id":"ws1"}],"list_change":{"stage":")" + stage + "\"}");
  };
  EXPECT_THAT(judge({answer("ws1"), at("ws2", "moved")}).problems,
              ElementsAre("own", AllOf(HasSubstr("At ws2: ws1 ("), EndsWith("reload each node."))));
  EXPECT_THAT(judge({at("ws1", "moving"), at("ws2", "moved")}).problems, ElementsAre("own"));
  EXPECT_THAT(judge({answer("ws1"), at("ws2", "waiting")}).problems, ElementsAre("own")) << "it asks for the reload";
}

TEST(Verdict, ChosenSettingsAndNormalStatesAreNotes) {
  const std::string open = R"("auth: none","insecure: true")";
  const Verdict verdict =
      judge({answer("ws1", R"("notes":[)" + open + "]"),
             answer("ws2", R"("version":"0.4.0","store":{"deleted_since":7},"notes":[)" + open + "]")});
  EXPECT_EQ(verdict.kind(), Verdict::Kind::ok);
  EXPECT_THAT(verdict.notes, ElementsAre(HasSubstr("auth: none"), HasSubstr("insecure: true"),
                                         HasSubstr("releases: 0.3.0, 0.4.0"), HasSubstr("on the disk of ws2")));
  EXPECT_THAT(verdict_with(R"("ready":false,"notes":[)" + open + "]").problems, ElementsAre(HasSubstr("no clients")));
}

TEST(Verdict, SettingsAreComparedOnlyBetweenNodesThatReportThem) {
  const NodeAnswer first = answer("ws1", R"("request_settings":{"auth":"on","later":"1"},"token_keys":{"k1":"a"})");
  const auto with = [&first](const std::string& members) { return judge({first, answer("ws2", members)}).problems; };
  EXPECT_THAT(with({}), IsEmpty());
  EXPECT_THAT(with(R"("request_settings":{"auth":"on"},"token_keys":{"k1":"a"})"), IsEmpty());
  EXPECT_THAT(with(R"("request_settings":{"auth":"none"})"), ElementsAre(HasSubstr("ws2 has none; ws1 has on")));
  EXPECT_THAT(with(R"("token_keys":{})"), ElementsAre(HasSubstr("ws1 has a; ws2 has none")));
}

TEST(Verdict, KeysThatDifferAreANoteWhileAllNodesShareOne) {
  const NodeAnswer first = answer("ws1", R"("token_keys":{"k1":"A"},"token_key_sets":{"k1":["a"]})");
  const auto with = [&first](const std::string& members) { return judge({first, answer("ws2", members)}); };
  for (const char* rotating :
       {R"("token_keys":{"k1":"A","k2":"B"},"token_key_sets":{"k1":["a"],"k2":["b"]})",
        R"("token_keys":{"k1":"AB"},"token_key_sets":{"k1":["b","a"]})", R"("token_keys":{"k1":"A","k2":"B"})"}) {
    EXPECT_THAT(with(rotating).problems, IsEmpty()) << rotating;
    EXPECT_THAT(with(rotating).notes, ElementsAre(HasSubstr("normal during a key rotation"))) << rotating;
  }
  for (const char* broken :
       {R"("token_keys":{"k1":"B"},"token_key_sets":{"k1":["b"]})",
        R"("token_keys":{"k2":"B"},"token_key_sets":{"k2":["b"]})",
        R"("token_keys":{"k1":"B","k2":"C"},"token_key_sets":{"k1":["b"],"k2":["a"]})", R"("token_keys":{"k1":"B"})"})
    EXPECT_THAT(with(broken).problems, testing::Contains(HasSubstr("token key k1 differs"))) << broken;
}

TEST(Verdict, WaitingLastsUntilAllNodesHaveTheSameTokenKeys) {
  const std::string own = R"("token_keys":{"k1":"AB","k2":"C"},"token_key_sets":{"k1":["a","b"],"k2":["c"]})";
  const auto with = [&own](const std::string& members, KeyRotation rotation) {
    return judge({answer("ws1", own), answer("ws2", members)}, rotation).problems;
  };
  for (const char* unfinished :
       {R"("token_keys":{"k1":"AB"},"token_key_sets":{"k1":["a","b"]})",
        R"("token_keys":{"k1":"AB"},"token_key_sets":{"k1":["a","b"]},"version":"9.0.0")",
        R"("token_keys":{"k1":"AB","k2":"C","k3":"D"},"token_key_sets":{"k1":["a","b"],"k2":["c"],"k3":["d"]})",
        R"("token_keys":{"k1":"A","k2":"C"},"token_key_sets":{"k1":["a"],"k2":["c"]})",
        R"("token_keys":{"k1":"BD","k2":"C"},"token_key_sets":{"k1":["b","d"],"k2":["c"]})"}) {
    EXPECT_THAT(with(unfinished, KeyRotation::awaited), ElementsAre(EndsWith("reload each node."))) << unfinished;
    EXPECT_THAT(with(unfinished, KeyRotation::tolerated), IsEmpty()) << unfinished;
  }
  // The same keys under other kids; a later release that can use one more key of the file.
  for (const char* finished :
       {R"("token_keys":{"k1":"BA","k2":"C"},"token_key_sets":{"k1":["b","a","a"],"k2":["c"]})",
        R"("token_keys":{"k1":"ABD","k2":"C"},"token_key_sets":{"k1":["a","b","d"],"k2":["c"]},"version":"9.0.0")"})
    EXPECT_THAT(with(finished, KeyRotation::awaited), IsEmpty()) << finished;
}

TEST(Verdict, KeysOfNodesAndWebhooksThatDifferAreNotes) {
  const NodeAnswer first = answer("ws1", R"("node_keys":{"ws1":"a","ws2":"b"},"webhook_secrets":{"search":"s"})");
  const auto with = [&first](const std::string& members) {
    return judge({first, answer("ws2", members)}, KeyRotation::awaited);
  };
  const Verdict rotating = with(R"("node_keys":{"ws1":"x","ws2":"b"},"webhook_secrets":{"search":"t"})");
  EXPECT_THAT(rotating.problems, IsEmpty());
  EXPECT_THAT(rotating.notes,
              ElementsAre(HasSubstr("keys of the node ws1 differ"), HasSubstr("webhook search differ")));
  EXPECT_THAT(with(R"("node_keys":{"ws2":"b","ws3":"c"},"webhook_secrets":{})").notes, IsEmpty());
  EXPECT_THAT(with({}).notes, IsEmpty());
}

TEST(Verdict, OnlyANodeThatMayBeSwitchedOffPassesAfterItsRemoval) {
  const auto removed = [](const std::string& stage, const std::string& listed) {
    return judge({answer("ws1",
                         R"("ready":false,"problems":["own"],"list_change":{"stage":")" + stage +
                             R"("},"nodes":[{"id":")" + listed + "\"}]",
                         R"("state":"down")")});
  };
  EXPECT_THAT(removed("left", "ws2").problems, IsEmpty());
  EXPECT_THAT(removed("left", "ws2").notes, ElementsAre("own"));
  EXPECT_THAT(removed("left", "ws1").problems, ElementsAre("own")) << "it is in its cluster file again";
  EXPECT_THAT(removed("dropped", "ws2").problems, ElementsAre("own"));
  EXPECT_THAT(removed("moved", "ws2").problems, ElementsAre("own"));
}

}  // namespace
}  // namespace inkmesh::cli::status_verdict_test
