#include "server/http_syntax.h"

#include <strings.h>

#include <algorithm>
#include <cctype>
#include <cstdlib>
#include <optional>

#include "base/percent_encoding.h"
#include "base/text.h"

namespace inkmesh::server {
namespace {

/// The parameter `q` of a token. Nothing: the list lacks the token.
std::optional<double> weight_of(const std::vector<std::string_view>& elements, std::string_view token) {
  for (const std::string_view element : elements) {
    if (!equal_in_any_case(without_parameters(element), token)) continue;
    for (const std::string_view parameter : list_elements(element, ';')) {
      if (equal_in_any_case(parameter.substr(0, 2), "q="))
        return std::strtod(std::string(parameter.substr(2)).c_str(), nullptr);
    }
    return 1;
  }
  return std::nullopt;
}

std::string_view opaque_tag(std::string_view tag) {
  return tag.substr(starts_with(tag, "W/") ? 2 : 0);
}

bool is_unreserved(char c) {
  return std::isalnum(static_cast<unsigned char>(c)) != 0 || c == '-' || c == '.' || c == '_' || c == '~';
}

}  // namespace

bool equal_in_any_case(std::string_view a, std::string_view b) {
  return a.size() == b.size() && (a.empty() || strncasecmp(a.data(), b.data(), a.size()) == 0);
}

std::vector<std::string_view> list_elements(std::string_view list, char separator) {
  std::vector<std::string_view> elements;
  while (!list.empty()) {
    std::size_t end = 0;
    for (bool is_quoted = false; end < list.size() && (is_quoted || list[end] != separator); ++end) {
      if (list[end] == '"') is_quoted = !is_quoted;
    }
    if (const std::string_view element = trim(list.substr(0, end)); !element.empty()) elements.push_back(element);
    list.remove_prefix(std::min(list.size(), end + 1));
  }
  return elements;
}

std::string_view without_parameters(std::string_view element) {
  return trim(element.substr(0, element.find(';')));
}

bool has_token(std::string_view list, std::string_view token) {
  const std::vector<std::string_view> elements = list_elements(list);
  return std::any_of(elements.begin(), elements.end(),
                     [token](std::string_view element) { return equal_in_any_case(element, token); });
}

bool accepts_gzip(std::string_view accept_encoding) {
  const std::vector<std::string_view> codings = list_elements(accept_encoding);
  const std::optional<double> identity = weight_of(codings, "identity");
  for (const std::string_view name : {"gzip", "x-gzip"}) {
    if (const std::optional<double> gzip = weight_of(codings, name)) return *gzip > 0 && *gzip >= identity.value_or(0);
  }
  // A client that sends only `*` accepts plain bytes too, and may be unable to decompress.
  return identity && weight_of(codings, "*").value_or(0) > *identity;
}

bool names_tag(std::string_view list, std::string_view tag) {
  // A tag has its quotes, so it cannot be a part of another one. Scripts often quote a received ETag again, as in "W/"a"".
  if (!tag.empty() && list.find(opaque_tag(tag)) != std::string_view::npos) return true;
  const std::vector<std::string_view> elements = list_elements(list);
  return std::find(elements.begin(), elements.end(), "*") != elements.end();
}

std::string normal_target(std::string_view target) {
  std::string normal;
  for (std::size_t at = target.find('%'); at != std::string_view::npos; at = target.find('%')) {
    const std::string_view escape = target.substr(at, 3);
    std::string byte;
    // Decoding after a stray `%` could form a new escape, as in `%%34%31`.
    if (!append_percent_decoded(byte, escape)) break;
    normal.append(target.substr(0, at)).append(is_unreserved(byte.front()) ? std::string_view(byte) : escape);
    target.remove_prefix(at + escape.size());
  }
  return normal.append(target);
}

}  // namespace inkmesh::server
