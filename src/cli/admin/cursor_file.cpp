#include "cli/admin/cursor_file.h"

#include <unistd.h>

#include <cerrno>
#include <cstdio>
#include <cstring>
#include <filesystem>
#include <memory>
#include <stdexcept>
#include <system_error>

#include "base/flush_folder.h"
#include "base/json_writer.h"
#include "base/printable.h"
#include "cli/common/json_slice.h"
#include "cli/common/text_input.h"
#include "cli/common/usage_error.h"

namespace inkmesh::cli {

std::string load_cursor(const std::string& path, const std::string& prefix) {
  constexpr std::uintmax_t bytes_max = 1 << 20;
  std::error_code error;
  if (path == "-") throw UsageError("--cursor-file: expected the name of a file");
  const std::uintmax_t bytes = std::filesystem::file_size(path, error);
  if (error == std::errc::no_such_file_or_directory) return "{}";
  if (error) throw UsageError(path + ": expected a regular file for the cursor: " + error.message());
  if (bytes == 0) return "{}";
  const std::string text = bytes > bytes_max ? std::string() : read_bytes(path);
  const auto fields = slice_object(text);
  if (!fields || fields->raw("prefix").empty() || !slice_object(fields->raw("cursor")))
    throw UsageError(path + " is not a cursor file of this command, and was left as it is. Choose another name");
  if (json_string(fields->text("prefix")) != json_string(prefix)) {
    throw UsageError(path + " has the cursor for --prefix \"" + printable(fields->text("prefix")) +
                     "\". With another prefix, earlier changes would be missing: use one file for each prefix");
  }
  return printable_json(fields->raw("cursor"));
}

void save_cursor(const std::string& path, const std::string& prefix, const std::string& cursor) {
  const auto failure = [&path](int number) {
    return std::runtime_error(path + ": the cursor cannot be saved: " + std::strerror(number));
  };
  const std::string text =
      JsonWriter().begin_object().member("prefix", prefix).key("cursor").raw(cursor).end_object().take() + '\n';
  const std::string fresh = path + ".new";
  const auto close_file = [](std::FILE* opened) { std::fclose(opened); };
  const std::unique_ptr<std::FILE, decltype(close_file)> file(std::fopen(fresh.c_str(), "we"), close_file);
  if (!file || std::fputs(text.c_str(), file.get()) < 0 || std::fflush(file.get()) != 0 ||
      ::fsync(::fileno(file.get())) != 0 || std::rename(fresh.c_str(), path.c_str()) != 0)
    throw failure(errno);
  if (const int number = flush_folder(std::filesystem::absolute(path).parent_path().string()); number != 0)
    throw failure(number);
}

}  // namespace inkmesh::cli
