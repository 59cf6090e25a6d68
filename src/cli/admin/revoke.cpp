// inkmesh revoke: revokes the tokens of a user, or those with one id, at all nodes.
#include <chrono>
#include <cstdint>
#include <iostream>
#include <stdexcept>
#include <string>
#include <thread>
#include <vector>

#include "access/revocations.h"
#include "access/sign_in.h"
#include "base/clock.h"
#include "base/json_writer.h"
#include "base/printable.h"
#include "cli/admin/duration.h"
#include "cli/common/commands.h"
#include "cli/common/json_slice.h"
#include "cli/common/node_http.h"
#include "cli/common/own_cluster.h"
#include "cli/common/service.h"
#include "cli/common/usage_error.h"
#include "config/config_values.h"
#include "config/config_yaml.h"
#include "inkmesh/problem_codes.h"

namespace inkmesh::cli {
namespace {

/// For one request, and for asking a node again that answers 503.
constexpr std::chrono::seconds kRevokeTimeout{30};
constexpr std::chrono::milliseconds kRevokeAgain{500};
constexpr const char* kUntilRequired = "--until is required: when the last of these tokens expires, as in --until 30d";

std::int64_t before_of(const RevokeArguments& arguments, std::int64_t now_s) {
  // `iat` has whole seconds, so tokens of this second are revoked only by the next one.
  if (arguments.before == "now") return now_s + 1;
  if (const auto time_s = config::parse_time(arguments.before)) return *time_s;
  throw UsageError("--before: expected now, or a time with its zone, such as 2026-12-31T18:30:00Z, found " +
                   arguments.before);
}

std::int64_t until_of(const RevokeArguments& arguments, std::int64_t now_s) {
  if (const auto span_s = parse_duration(arguments.until)) return now_s + 1 + static_cast<std::int64_t>(*span_s);
  if (const auto time_s = config::parse_time(arguments.until)) return *time_s;
  throw UsageError("--until: expected " + kDurationExpected +
                   ", or a time with its zone, such as 2026-12-31T18:30:00Z, found " + arguments.until);
}

std::runtime_error unexpected_answer(const HttpAnswer& answer, const std::string& sender = "the node") {
  return std::runtime_error(sender + " answers with HTTP " + std::to_string(answer.status));
}

void require_answer(const std::string& url) {
  const HttpAnswer answer = http_get(parse_url(url), "/healthz", std::chrono::seconds(3));
  if (answer.status != 200) throw unexpected_answer(answer, url);
}

/// A revocation ends only the tokens that exist, and a proxy that still knows the person gets her a new one.
void warn_of_single_sign_on(const RevokeArguments& arguments) {
  const HttpAnswer answer = http_get(parse_url(arguments.url), "/access", kRevokeTimeout, arguments.token);
  if (answer.status != 200) throw unexpected_answer(answer);
  if (const auto told = slice_object(answer.body); !told || told->text("sign_in") != "proxy") return;
  std::cerr << "Warning: with single sign-on, a browser signs in again by itself while the proxy accepts its cookie. "
               "To prevent that, see 'Lock somebody out' in docs/operating/whiteboard.md.\n";
}

/// Nodes have no table of users, so an empty list of boards is the only sign of a mistyped name.
void warn_if_unknown(const RevokeArguments& arguments) {
  const std::string list = "/channels/" + access::list_of(arguments.user) + "/strokes";
  const HttpAnswer answer = http_get(parse_url(arguments.url), list, kRevokeTimeout, arguments.token);
  const auto page = slice_object(answer.body);
  if (answer.status != 200 || !page) throw unexpected_answer(answer);
  if (page->raw("strokes") != "[]") return;
  std::cerr << "Warning: nobody named " << printable_json(json_string(arguments.user)) << " has any boards"
            << (page->flag("complete") ? "" : ", as far as the nodes that answer know")
            << ". If the name is mistyped, repeat the command: capital letters count.\n";
}

/// Runs a check whose failure does not fail the command.
void check_afterwards(const char* subject, void (*check)(const RevokeArguments&), const RevokeArguments& arguments) {
  try {
    check(arguments);
  } catch (const std::runtime_error& error) {
    std::cerr << "Warning: the revocation is in force, but " << subject << " could not be checked: " << error.what()
              << '\n';
  }
}

/// Returns the body of the answer.
std::string post_revocation(const RevokeArguments& arguments, const std::string& body) {
  const NodeUrl url = parse_url(arguments.url);
  const auto deadline = std::chrono::steady_clock::now() + kRevokeTimeout;
  for (;; std::this_thread::sleep_for(kRevokeAgain)) {
    HttpAnswer answer = http_post(url, "/revocations", "application/json", body, kRevokeTimeout, arguments.token);
    if (answer.status == 201 && slice_object(answer.body)) return std::move(answer.body);
    if (answer.status == 503 && std::chrono::steady_clock::now() < deadline) continue;
    if (answer.problem() == ProblemCode::until_missing) throw UsageError(kUntilRequired);
    std::string reason = refusal_of(answer, arguments.url, "revoke tokens",
                                    "this token may not revoke tokens: it needs the right admin on *");
    if (answer.status >= 500) reason += ". The revocation may still take effect: repeat the command to be sure";
    throw std::runtime_error(reason);
  }
}

}  // namespace

int run_revoke(const RevokeArguments& given) {
  RevokeArguments arguments = given;
  const bool of_user = !arguments.user.empty();
  if (of_user == !arguments.token_id.empty()) throw UsageError("expected either --user ID or --jti ID");
  if (!of_user && arguments.until.empty()) throw UsageError(kUntilRequired);
  if (arguments.url.empty())
    arguments.url = first_answering(urls_of(config::load_cluster(kServiceConfig)), require_answer);
  arguments.token = token_for(arguments.url, given.token, {});
  const std::string& name = of_user ? arguments.user : arguments.token_id;
  const std::int64_t now_s = wall_s();
  const std::int64_t before_s = before_of(arguments, now_s);
  const std::string before = config::format_time(before_s);
  const auto revoke = [&](const std::string& spelling) {
    JsonWriter body;
    body.begin_object().member(of_user ? "sub" : "jti", spelling);
    if (!arguments.all) body.member("before", before);
    if (!arguments.until.empty()) body.member("until", config::format_time(until_of(arguments, now_s)));
    return post_revocation(arguments, body.end_object().take());
  };
  const std::string answer = revoke(name);
  if (const std::string lower = access::other_spelling(arguments.user); !lower.empty()) revoke(lower);
  // Tokens that are signed after the command has ended must be valid.
  while (!arguments.all && arguments.before == "now" && wall_s() == now_s)
    std::this_thread::sleep_for(std::chrono::milliseconds(10));
  if (arguments.json) {
    std::cout << printable_json(answer) << '\n';
  } else if (arguments.until.empty() && arguments.before == "now") {
    std::cout << "Revoked: the invitations, sign-ins and links that " << printable_json(json_string(name))
              << " has so far. A new invitation leads to the same boards.\n";
  } else {
    std::cout << "Revoked until " << printable(slice_object(answer)->text("until")) << ": all tokens "
              << (of_user ? "of the user " : "with the id ") << printable_json(json_string(name))
              << (arguments.all ? "" : " that were issued before " + before) << ".\n";
  }
  if (of_user) check_afterwards("the kind of sign-in", warn_of_single_sign_on, arguments);
  if (arguments.until.empty()) check_afterwards("the name", warn_if_unknown, arguments);
  return kOk;
}

}  // namespace inkmesh::cli
