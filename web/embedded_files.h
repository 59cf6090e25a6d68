// The pages, the client library and the npm packages, which are part of the binary. web/embed.mjs generates the source.
#pragma once

#include <cstddef>
#include <string_view>
#include <vector>

namespace inkmesh::web {

/// The members are valid until the process ends.
struct File {
  std::string_view path;  ///< the request path: "/", "/pad", "/assets/…"; "/?whole=1" for the page as one file
  std::string_view content_type;  ///< includes the charset
  std::string_view bytes;         ///< compressed by gzip, unless `plain_bytes` is 0
  std::size_t plain_bytes;        ///< the size without compression
  std::string_view hash;          ///< of the content: another version has another one
};

/// Returns all files, sorted by path. Thread-safe.
const std::vector<File>& all_files();

/// Another name of a file. The members are valid until the process ends.
struct Redirect {
  std::string_view path;  ///< the request path: "/inkmesh-client.tgz"
  std::string_view file;  ///< the name of a file beside it: "inkmesh-client-2.0.0.tgz"
};

/// Thread-safe.
const std::vector<Redirect>& all_redirects();

}  // namespace inkmesh::web
