#include "server/client_requests.h"

#include <algorithm>

#include "inkmesh/problem_codes.h"

namespace inkmesh::server {

bool apply_access(Publish& publish, const access::Access& access) {
  const bool is_admin = access.may(Right::admin, publish.channel);
  publish.lacks_admin = !is_admin;
  // Otherwise a guest's removals could take the room that the owner needs to remove them.
  if (publish.data.empty() && is_admin) publish.allowance = Allowance::unlimited;
  const auto is_permanent = [](const RangeKey& key) { return key.mark() != RangeKey::Mark::none; };
  if (publish.removes == nullptr || !publish.removes->has_key(is_permanent)) return true;
  publish.caller = access.caller();
  return is_admin;
}

bool apply_access(DeleteChannel& deletion, const access::Access& access) {
  deletion.caller = access.caller();
  return true;
}

bool apply_access(Subscribe& request, const access::Access& access) {
  request.may_see_removed = access.may(Right::write, request.channel);
  return true;
}

bool apply_access(HistoryRequest& request, const access::Access& access) {
  request.may_see_removed = access.may(Right::write, request.channel);
  return true;
}

std::string denial(const access::Access& access, std::string_view what, std::string_view on) {
  std::string with = access.token == nullptr ? " without a token" : " with this token";
  if (what == verb_of(Right::admin) || what == "freeze" || what == "unfreeze") with += ": that needs the right admin";
  if (access.is_unknown_page) with = " from a local file: serve the page from localhost";
  return std::string("the client may not ").append(what).append(" ").append(on).append(with);
}

ProblemCode denial_problem(const access::Access& access) {
  return access.token == nullptr ? ProblemCode::right_needs_token : ProblemCode::right_missing;
}

SendError forbidden(const access::Access& access, std::string_view what, std::string_view on) {
  SendError error{0, std::nullopt, ErrorCode::forbidden, denial(access, what, on)};
  error.problem = denial_problem(access);
  return error;
}

std::string_view verb_of(Right right) {
  return right == Right::admin ? "delete" : name_of(right);
}

bool is_clients_mistake(ErrorCode code) {
  switch (code) {
    case ErrorCode::rate_limited:
    case ErrorCode::unavailable:
    case ErrorCode::storage_full:
      return false;
    default:
      return true;
  }
}

}  // namespace inkmesh::server
