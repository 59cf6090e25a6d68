// inkmesh revoke: revokes the tokens of a user, or those with one id, at all nodes.
#include <chrono>
#include <cstdint>
#include <iostream>
#include <stdexcept>
#include <string>
#include <thread>

#include "base/clock.h"
#include "base/json_writer.h"
#include "base/printable.h"
#include "cli/admin/person_list.h"
#include "cli/common/commands.h"
#include "cli/common/json_slice.h"
#include "cli/common/node_http.h"
#include "cli/common/usage_error.h"
#include "config/config_values.h"
#include "inkmesh/revocation.h"

namespace inkmesh::cli {
namespace {

/// For one request, and for asking a node again that answers 503.
constexpr std::chrono::seconds kRevokeTimeout{30};
constexpr std::chrono::milliseconds kRevokeAgain{500};

std::int64_t before_of(const RevokeArguments& arguments, std::int64_t now_s) {
  // `iat` has whole seconds, so tokens of this second are revoked only by the next one.
  if (arguments.before == "now") return now_s + 1;
  if (const auto time_s = config::parse_time(arguments.before)) return *time_s;
  throw UsageError("--before: expected now, or a time with its zone, such as 2026-12-31T18:30:00Z, found " +
                   arguments.before);
}

std::runtime_error unexpected_answer(const HttpAnswer& answer) {
  return std::runtime_error("the node answers with HTTP " + std::to_string(answer.status));
}

/// Nodes have no table of users, so an empty list of boards is the only sign of a mistyped name.
void warn_if_unknown(const RevokeArguments& arguments) {
  const ListOfPerson list = ask_list_of(arguments.user, arguments.url, arguments.token);
  if (!list.is_empty) return;
  std::cerr << "Warning: nobody named " << printable_json(json_string(arguments.user)) << " has any boards"
            << (list.is_complete ? "" : ", as far as the nodes that answer know")
            << ". If the name is mistyped, repeat the command: capital letters count.\n";
}

void warn_about_sign_in(const RevokeArguments& arguments) {
  const HttpAnswer answer = http_get(parse_url(arguments.url), "/access", kRevokeTimeout, arguments.token);
  const auto told = slice_object(answer.body);
  if (answer.status != 200 || !told) throw unexpected_answer(answer);
  // A revocation ends only the tokens that exist, and a proxy that still knows the person gets her a new one.
  if (told->text("sign_in") == "proxy") {
    std::cerr << "Warning: with single sign-on, a browser signs in again by itself while the proxy accepts its cookie. "
                 "To prevent that, see 'Lock somebody out' in docs/operating/whiteboard.md.\n";
  }
  if (told->text("sign_in") != "off") warn_if_unknown(arguments);
}

/// Returns the body of the answer.
std::string post_revocation(const RevokeArguments& arguments, const std::string& body) {
  const NodeUrl url = parse_url(arguments.url);
  const auto deadline = std::chrono::steady_clock::now() + kRevokeTimeout;
  for (;; std::this_thread::sleep_for(kRevokeAgain)) {
    HttpAnswer answer = http_post(url, "/revocations", "application/json", body, kRevokeTimeout, arguments.token);
    if (answer.status == 201 && slice_object(answer.body)) return std::move(answer.body);
    if (answer.status == 503 && std::chrono::steady_clock::now() < deadline) continue;
    std::string reason = refusal_of(answer, arguments.url, "revoke tokens",
                                    "this token may not revoke tokens: it needs the right admin on *");
    if (answer.status >= 500) reason += ". The revocation may still take effect: repeat the command to be sure";
    throw std::runtime_error(reason);
  }
}

}  // namespace

int run_revoke(const RevokeArguments& arguments) {
  const bool of_user = !arguments.user.empty();
  if (of_user == !arguments.token_id.empty()) throw UsageError("expected either --user ID or --jti ID");
  const std::string& name = of_user ? arguments.user : arguments.token_id;
  const std::int64_t now_s = wall_s();
  const std::int64_t before_s = before_of(arguments, now_s);
  const std::string before = config::format_time(before_s);
  JsonWriter body;
  body.begin_object().member(of_user ? "sub" : "jti", name);
  if (!arguments.all) body.member("before", before);
  body.member("until", config::format_time(Revocation::kNever));  // a node of 1.0.0 needs it
  const std::string answer = post_revocation(arguments, body.end_object().take());
  // Tokens that are signed after the command has ended must be valid.
  while (!arguments.all && arguments.before == "now" && wall_s() == now_s)
    std::this_thread::sleep_for(std::chrono::milliseconds(10));
  if (arguments.json) {
    std::cout << printable_json(answer) << '\n';
  } else {
    std::cout << "Revoked: all tokens " << (of_user ? "of the user " : "with the id ")
              << printable_json(json_string(name)) << (arguments.all ? "" : " that were issued before " + before)
              << ", and the links that were made with them.\n";
  }
  try {
    if (of_user) warn_about_sign_in(arguments);
  } catch (const std::runtime_error& error) {
    std::cerr << "Warning: the tokens are revoked, but the name could not be checked: " << error.what() << '\n';
  }
  return kOk;
}

}  // namespace inkmesh::cli
