#include "server/missing_page.h"

#include <algorithm>
#include <string>
#include <vector>

#include "server/http_syntax.h"

namespace inkmesh::server {

bool asks_for_page(std::string_view accept) {
  const std::vector<std::string_view> types = list_elements(accept);
  return !types.empty() && equal_in_any_case(types[0], "text/html") &&
         (types.size() == 1 || equal_in_any_case(types[1], "application/xhtml+xml"));
}

HttpResponse missing_page(int status, std::string_view path) {
  constexpr std::ptrdiff_t depth_max = 32;
  std::string home = "./";
  for (auto depth = std::min(std::count(path.begin(), path.end(), '/'), depth_max); depth > 1; --depth)
    home += "../";
  HttpResponse page;
  page.status = status;
  page.content_type = "text/html; charset=utf-8";
  if (status == 401) page.headers.emplace_back("WWW-Authenticate", "Bearer");
  page.body = R"(<!doctype html>
<html lang="en">
<meta charset="utf-8">
<meta http-equiv="Content-Security-Policy" content="default-src 'none'; style-src 'unsafe-inline'; base-uri 'none'; form-action 'none'">
<meta name="viewport" content="width=device-width, initial-scale=1">
<meta name="color-scheme" content="light dark">
<title>Page not found · inkmesh</title>
<style>main { margin: 25vh auto 0; padding: 0 1rem; font: 1rem/1.5 system-ui, sans-serif; text-align: center }</style>
<main>
<h1>Page not found</h1>
<p>There is nothing at this address)";
  page.body += status == 401 ? ", or it needs a token." : ".";
  page.body += " Check that the link is complete.</p>\n<p><a href=\"" + home +
               "boards\">Your boards</a></p>\n</main>\n</html>\n";
  return page;
}

}  // namespace inkmesh::server
