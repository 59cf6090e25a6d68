// The spellings that RFC 9110 calls equal: case, lists, weights, entity tags and percent-encoding. Code that interprets a header uses
// these functions instead of searching its text.
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace inkmesh::server {

bool equal_in_any_case(std::string_view a, std::string_view b);

/// The trimmed elements of a list, without empty ones (section 5.6.1). A separator between quotes belongs to its element.
std::vector<std::string_view> list_elements(std::string_view list, char separator = ',');

/// `text/html` for `text/html ; q=0.5`.
std::string_view without_parameters(std::string_view element);

bool has_token(std::string_view list, std::string_view token);

/// True if gzip is the best answer to this Accept-Encoding header (section 12.5.3).
bool accepts_gzip(std::string_view accept_encoding);

/// True if the list of an If-Match or If-None-Match header has `*` or this ETag, with or without `W/`. `tag` is empty for a resource
/// without one.
bool names_tag(std::string_view list, std::string_view tag);

/// Decodes the characters that never need percent-encoding, so `/%73tatus` becomes `/status` (section 4.2.3).
std::string normal_target(std::string_view target);

}  // namespace inkmesh::server
