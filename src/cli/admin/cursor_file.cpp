#include "cli/admin/cursor_file.h"

#include <filesystem>
#include <system_error>

#include "base/json_writer.h"
#include "base/printable.h"
#include "cli/common/json_slice.h"
#include "cli/common/private_file.h"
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
  JsonWriter json;
  write_private_file(path,
                     json.begin_object().member("prefix", prefix).key("cursor").raw(cursor).end_object().take() + '\n');
}

}  // namespace inkmesh::cli
