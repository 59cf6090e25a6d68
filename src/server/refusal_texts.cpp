#include "server/refusal_texts.h"

#include "access/token.h"
#include "base/size_text.h"
#include "base/utf8.h"
#include "inkmesh/problem_codes.h"
#include "model/coded_reason.h"
#include "server/http.h"

namespace inkmesh::server {

HttpResponse http_refusal(int status, ProblemCode problem, std::string_view message) {
  HttpResponse response = http_error(status, message);
  response.body = error_json(status, message, name_of(problem));
  return response;
}

ProblemCode token_problem(std::string_view reason) {
  if (reason == access::kTokenRequired) return ProblemCode::token_required;
  if (reason == access::kExpired) return ProblemCode::token_expired;
  if (reason == access::kRevoked || reason == access::kPostdated || reason == access::kUndated)
    return ProblemCode::token_revoked;
  return reason == access::kKeyRemoved ? ProblemCode::token_key_removed : ProblemCode::token_invalid;
}

std::string close_reason_of(std::string_view text) {
  const std::string_view code = code_suffix_of(text);
  text.remove_suffix(code.size());
  std::string reason;
  while (!text.empty()) {
    const bool ascii = static_cast<unsigned char>(text.front()) < 0x80;
    const std::size_t size = ascii ? 1 : utf8_multibyte(text.data(), text.data() + text.size());
    const std::string_view character = size == 0 ? "?" : text.substr(0, size);
    if (reason.size() + character.size() + code.size() > kCloseReasonBytesMax) break;
    reason += character;
    text.remove_prefix(character.size());
  }
  return reason.append(code);
}

std::string over_limit(std::string_view what, const SizeLimit& limit) {
  return std::string(what) + " is over " + limit.name + " (" + format_size(limit.bytes) + ")";
}

}  // namespace inkmesh::server
