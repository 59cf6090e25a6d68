// The text of files as people save them. Notepad and PowerShell write byte order marks and UTF-16.
#pragma once

#include <string>
#include <string_view>

namespace inkmesh::cli {

/// True for the bytes of a PNG picture.
bool is_png(std::string_view bytes);

/// All bytes of a file. `path` "-" is standard input. Throws UsageError if it cannot be read.
std::string read_bytes(const std::string& path);

/// The text of a whole file as UTF-8. Throws UsageError with the line if the bytes are neither UTF-8 nor UTF-16.
std::string text_of_file(std::string_view bytes, const std::string& name);

}  // namespace inkmesh::cli
