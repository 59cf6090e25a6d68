#include "services/pages/embedded_files.h"

#include <map>
#include <memory>
#include <stdexcept>
#include <string>
#include <string_view>
#include <utility>

#include "base/inflate.h"
#include "base/mutex.h"
#include "server/http.h"
#include "web/embedded_files.h"

namespace inkmesh::node {
namespace {

constexpr std::string_view kHashed = "/assets/";

bool is_hashed(std::string_view path) {
  return path.substr(0, kHashed.size()) == kHashed;
}

/// True for addresses of npm packages, such as `/inkmesh-client-0.2.0.tgz`.
bool is_package(std::string_view path) {
  constexpr std::string_view begin = "/inkmesh-";
  constexpr std::string_view end = ".tgz";
  return path.size() > begin.size() + end.size() && path.substr(0, begin.size()) == begin &&
         path.substr(path.size() - end.size()) == end;
}

std::string unpack(const web::File& file) {
  const auto plain = inflated(file.bytes, file.plain_bytes);
  if (!plain) throw std::logic_error("the program's file " + std::string(file.path) + " cannot be unpacked");
  return *plain;
}

server::HttpResponse response_of(const web::File& file, bool gzip) {
  server::HttpResponse response;
  response.content_type = file.content_type;
  response.body = gzip || file.plain_bytes == 0 ? std::string(file.bytes) : unpack(file);
  // The names of these contain a hash. Browsers ask for others each time: after an upgrade they must not combine old and new.
  response.headers = {{"Cache-Control", is_hashed(file.path) ? "public, max-age=31536000, immutable" : "no-cache"},
                      {"ETag", "\"" + std::string(file.hash) + (gzip ? "-gzip\"" : "\"")},
                      {"X-Content-Type-Options", "nosniff"}};
  if (gzip) response.headers.emplace_back("Content-Encoding", "gzip");
  return response;
}

/// The responses, each from its first request on: next to nobody asks for the files of the release before, or without compression.
class Files {
 public:
  Files() {
    for (const web::File& file : web::all_files())
      files_.emplace(file.path, &file);
    for (const web::Redirect& redirect : web::all_redirects())
      redirects_.emplace(redirect.path, server::redirect_to(redirect.file));
  }

  const server::HttpResponse* find(const std::string& path, bool accepts_gzip) {
    const auto found = files_.find(path);
    if (found == files_.end()) {
      if (const auto redirect = redirects_.find(path); redirect != redirects_.end()) return &redirect->second;
      if (is_package(path)) return &missing_package_;
      return is_hashed(path) && path.find('?') == std::string::npos ? &missing_ : nullptr;
    }
    const web::File& file = *found->second;
    const bool gzip = accepts_gzip && file.plain_bytes != 0;
    const MutexLock lock(mutex_);
    auto& response = responses_[{file.path, gzip}];
    if (!response) response = std::make_unique<server::HttpResponse>(response_of(file, gzip));
    return response.get();
  }

 private:
  std::map<std::string_view, const web::File*> files_;
  std::map<std::string_view, server::HttpResponse> redirects_;
  server::HttpResponse missing_ = server::http_error(404, "this release has no such file: load the page again");
  server::HttpResponse missing_package_ =
      server::http_error(404,
                         "this release has no such package: /inkmesh-client.tgz, /inkmesh-excalidraw.tgz and "
                         "/inkmesh-socketio.tgz lead to those that it has");
  Mutex mutex_;
  std::map<std::pair<std::string_view, bool>, std::unique_ptr<server::HttpResponse>> responses_ GUARDED_BY(mutex_);
};

}  // namespace

server::HttpFiles embedded_files() {
  return [files = std::make_shared<Files>()](const std::string& path, bool gzip) { return files->find(path, gzip); };
}

}  // namespace inkmesh::node
