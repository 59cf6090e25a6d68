#include "cli/common/uncoded_answers.h"

#include <utility>

#include "base/text.h"
#include "inkmesh/problem_codes.h"

namespace inkmesh::cli {

ReportedProblem recognize_problem(std::string text) {
  const NodeId subject = text.substr(0, text.find(' '));
  if (starts_with(text, subject + " does not answer other nodes."))
    return {ProblemCode::peer_down, std::move(text), subject};
  if (starts_with(text, subject + " has not been reached by other nodes"))
    return {ProblemCode::peer_not_reached, std::move(text), subject};
  if (starts_with(text, "STROKES MAY BE MISSING")) return {ProblemCode::disk_loss, std::move(text)};
  return {std::nullopt, std::move(text)};
}

std::optional<ProblemCode> recognize_refusal(int status, std::string_view message) {
  if (status == 400 && starts_with(message, "until is missing")) return ProblemCode::until_missing;
  if (status == 403 && starts_with(message, "the cluster has no auth")) return ProblemCode::listing_restricted;
  if (status == 404 && starts_with(message, "this address is for operators")) return ProblemCode::admin_address;
  if (status == 413 && starts_with(message, "the body is over ")) return ProblemCode::body_too_large;
  return std::nullopt;
}

}  // namespace inkmesh::cli
