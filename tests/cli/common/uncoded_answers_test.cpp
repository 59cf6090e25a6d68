// The codes of a node's answers: as the node sends them, or from the sentences of release 0.5.0, which are copied here.
#include "cli/common/uncoded_answers.h"

#include <gtest/gtest.h>

#include <string>
#include <tuple>

#include "cli/admin/listing.h"
#include "cli/common/node_http.h"
#include "inkmesh/problem_codes.h"

namespace inkmesh::cli::uncoded_answers_test {
namespace {

/// `problem`: empty for an answer of 0.5.0.
HttpAnswer error(int status, const std::string& message, const std::string& problem = {}) {
  const std::string field = problem.empty() ? "" : R"(,"problem":")" + problem + '"';
  return {status, "application/json", R"({"type":"error","message":")" + message + '"' + field + "}"};
}

TEST(UncodedAnswers, ProblemsOfAnAbsentPeerNameThatPeer) {
  const std::string text =
      "ws2 does not answer other nodes. They store its channels meanwhile. Start ws2 again if it has stopped, or "
      "repair the network.";
  const ReportedProblem down = recognize_problem(text);
  EXPECT_EQ(down.code, ProblemCode::peer_down);
  EXPECT_EQ(down.peer, "ws2");
  EXPECT_EQ(down.text, text);
  const ReportedProblem unknown =
      recognize_problem("eu-3 has not been reached by other nodes since they started. Start eu-3 if it does not run.");
  EXPECT_EQ(unknown.code, ProblemCode::peer_not_reached);
  EXPECT_EQ(unknown.peer, "eu-3");
}

TEST(UncodedAnswers, OnlyTheNoteAboutLostDisksIsADiskLoss) {
  EXPECT_EQ(recognize_problem("STROKES MAY BE MISSING, because ws1, ws2 lost their disks or data on them at the same "
                              "time, and may have had the only copies.")
                .code,
            ProblemCode::disk_loss);
  for (const char* text : {"Strokes may be missing, because these nodes were given up: ws7.",
                           "ws1 cannot send strokes to ws2, whose mesh address does not answer.", ""})
    EXPECT_EQ(recognize_problem(text).code, std::nullopt) << text;
}

TEST(UncodedAnswers, RefusalsAreKnownByStatusAndSentence) {
  for (const auto& [status, message, code] : {
           std::tuple(400, "until is missing: the time at which the last of these tokens expires",
                      ProblemCode::until_missing),
           std::tuple(403, "the cluster has no auth, so pages of other origins may not list its drawings",
                      ProblemCode::listing_restricted),
           std::tuple(403,
                      "the cluster has no auth, and a page could have pointed this host name at the node: use the "
                      "node's IP address or localhost",
                      ProblemCode::listing_restricted),
           std::tuple(404, "this address is for operators: /healthz, /readyz, /status, /metrics and /verify",
                      ProblemCode::admin_address),
           std::tuple(413,
                      "the body is over limits.document_message (32MiB): send it as several smaller updates, or raise "
                      "the limit",
                      ProblemCode::body_too_large),
       }) {
    EXPECT_EQ(error(status, message).problem(), code) << message;
    EXPECT_EQ(error(503, message).problem(), std::nullopt) << message;
  }
  EXPECT_EQ(error(400, "until is in the past, so this would revoke nothing").problem(), std::nullopt);
  EXPECT_EQ((HttpAnswer{413, "text/html", "<h1>Too large</h1>"}.problem()), std::nullopt) << "a proxy's answer";
}

TEST(UncodedAnswers, ACodeDecidesWhateverTheMessageSays) {
  for (const std::string_view name : kProblemNames)
    EXPECT_EQ(name_of(error(400, "until is missing", std::string(name)).problem().value()), name);
  EXPECT_EQ(error(400, "until is missing", "of_a_later_release").problem(), std::nullopt);
  const auto advice = [](const HttpAnswer& answer) {
    return listing_refusal("http://a", answer, "list").substr(0, 28);
  };
  EXPECT_EQ(advice(error(404, "reworded", "admin_address")), "http://a is an admin address");
  EXPECT_EQ(advice(error(403, "reworded", "listing_restricted")), "the node lists nothing at th");
}

}  // namespace
}  // namespace inkmesh::cli::uncoded_answers_test
