#include "cli/admin/person_list.h"

#include <chrono>
#include <stdexcept>

#include "access/sign_in.h"
#include "base/printable.h"
#include "cli/common/json_slice.h"
#include "cli/common/node_http.h"

namespace inkmesh::cli {
namespace {

constexpr std::chrono::seconds kListTimeout{15};

std::string list_target(const std::string& user) {
  return "/channels/" + access::list_of(user) + "/strokes";
}

std::runtime_error list_refusal(const std::string& url, const HttpAnswer& answer) {
  const std::string message = printable(answer.message());
  return std::runtime_error(url + " answers with HTTP " + std::to_string(answer.status) +
                            (message.empty() ? "" : ": " + message));
}

}  // namespace

ListOfPerson ask_list_of(const std::string& user, const std::string& url, const std::string& token) {
  const HttpAnswer answer = http_get(parse_url(url), list_target(user), kListTimeout, token);
  const auto page = slice_object(answer.body);
  if (answer.status != 200 || !page) throw list_refusal(url, answer);
  return {page->raw("strokes") == "[]", page->flag("complete")};
}

void note_invitation(const std::string& user, const std::string& url, const std::string& token) {
  const HttpAnswer answer = http_post(parse_url(url), list_target(user), "application/json",
                                      R"({"data":{"kind":"invitation"}})", kListTimeout, token);
  if (answer.status != 201) throw list_refusal(url, answer);
}

}  // namespace inkmesh::cli
