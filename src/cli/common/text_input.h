// The text of files as people save them. Notepad and PowerShell write byte order marks and UTF-16.
#pragma once

#include <cstddef>
#include <cstdio>
#include <memory>
#include <string>
#include <string_view>

namespace inkmesh::cli {

/// True for the bytes of a PNG picture.
bool is_png(std::string_view bytes);

/// The bytes of a file, part by part. Throws UsageError if it cannot be read.
class InputFile {
 public:
  /// `path` "-" is standard input.
  explicit InputFile(std::string path);

  /// Empty at the end.
  std::string next();
  std::string rest();

 private:
  std::string path_;
  std::unique_ptr<std::FILE, int (*)(std::FILE*)> opened_;
};

/// All bytes of a file. `path` "-" is standard input. Throws UsageError if it cannot be read.
std::string read_bytes(const std::string& path);

/// The text of a whole file as UTF-8. Throws UsageError with the line if the bytes are neither UTF-8 nor UTF-16.
std::string text_of_file(std::string_view bytes, const std::string& name);

/// The same check for a decoded part. `lines_before`: those of the file before it.
void require_utf8(std::string_view text, const std::string& name, std::size_t lines_before = 0);

bool is_blank(std::string_view text);

/// The first line that is not blank, without its line feed; empty if there is none.
std::string_view first_line_of(std::string_view text);

}  // namespace inkmesh::cli
