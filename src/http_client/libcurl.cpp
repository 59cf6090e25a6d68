#include "http_client/libcurl.h"

#include <dlfcn.h>

#include <stdexcept>
#include <string>

namespace inkmesh::http_client {
namespace {

/// deploy/container-files, deploy/release/archive and cmake/InkmeshPackage.cmake name it, too.
constexpr const char* kLibrary = "libcurl.so.4";

[[noreturn]] void refuse_library(const std::string& reason) {
  throw std::runtime_error("libcurl cannot be used: " + reason +
                           ". Install libcurl 7.84 or later, built with OpenSSL 3 (Debian: apt install libcurl4)");
}

template <typename Function>
void find(void* library, const char* name, Function& function) {
  function = reinterpret_cast<Function>(::dlsym(library, name));
  if (function == nullptr) refuse_library(std::string(kLibrary) + " has no " + name);
}

Libcurl load() {
  void* const library = ::dlopen(kLibrary, RTLD_LAZY | RTLD_LOCAL);
  if (library == nullptr) refuse_library(::dlerror());
  Libcurl curl;
  find(library, "curl_easy_init", curl.easy_init);
  find(library, "curl_easy_cleanup", curl.easy_cleanup);
  find(library, "curl_easy_setopt", curl.easy_setopt);
  find(library, "curl_easy_getinfo", curl.easy_getinfo);
  find(library, "curl_easy_perform", curl.easy_perform);
  find(library, "curl_easy_send", curl.easy_send);
  find(library, "curl_easy_recv", curl.easy_recv);
  find(library, "curl_easy_nextheader", curl.easy_nextheader);
  find(library, "curl_easy_strerror", curl.easy_strerror);
  find(library, "curl_multi_init", curl.multi_init);
  find(library, "curl_multi_cleanup", curl.multi_cleanup);
  find(library, "curl_multi_add_handle", curl.multi_add_handle);
  find(library, "curl_multi_remove_handle", curl.multi_remove_handle);
  find(library, "curl_multi_perform", curl.multi_perform);
  find(library, "curl_multi_poll", curl.multi_poll);
  find(library, "curl_multi_info_read", curl.multi_info_read);
  find(library, "curl_slist_append", curl.slist_append);
  find(library, "curl_slist_free_all", curl.slist_free_all);

  decltype(&curl_global_init) global_init = nullptr;
  find(library, "curl_global_init", global_init);
  if (const CURLcode code = global_init(CURL_GLOBAL_DEFAULT); code != CURLE_OK)
    refuse_library(curl.easy_strerror(code));

  // Transfer calls this program's OpenSSL on libcurl's objects.
  decltype(&curl_version_info) version_info = nullptr;
  find(library, "curl_version_info", version_info);
  const char* const tls = version_info(CURLVERSION_NOW)->ssl_version;
  const std::string built_with = tls != nullptr ? tls : "no TLS";
  if (built_with.rfind("OpenSSL/3", 0) != 0) refuse_library("it is built with " + built_with);
  return curl;
}

}  // namespace

const Libcurl& libcurl() {
  static const Libcurl curl = load();
  return curl;
}

}  // namespace inkmesh::http_client
