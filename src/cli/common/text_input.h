// The text of files as people save them. Notepad and PowerShell write byte order marks and UTF-16.
#pragma once

#include <string>
#include <string_view>

namespace inkmesh::cli {

/// Turns the bytes of a file or a pipe into UTF-8 as they arrive. Reads UTF-8 and UTF-16 of both byte orders, with or
/// without a byte order mark.
class TextDecoder {
 public:
  /// `name`: of the file, for messages.
  explicit TextDecoder(std::string name) : name_(std::move(name)) {}

  /// Appends the text of these bytes to `text`. A character that is not whole yet follows with the next bytes. Throws
  /// UsageError that names the encoding and what to do, if the bytes are no text that it can read.
  void take(std::string_view bytes, std::string& text);
  /// After the last bytes.
  void end(std::string& text);

 private:
  enum class Encoding { unknown, utf8, utf16_little, utf16_big };

  bool detect(bool ended);
  void convert(bool ended, std::string& text);
  void convert_utf8(bool ended, std::string& text);
  void convert_utf16(bool ended, std::string& text);
  [[noreturn]] void refuse(const std::string& reason) const;

  std::string name_;
  Encoding encoding_ = Encoding::unknown;
  std::string bytes_;     ///< not converted yet
  std::size_t line_ = 1;  ///< of the next character
};

/// True for the bytes of a PNG picture.
bool is_png(std::string_view bytes);

/// All bytes of a file. `path` "-" is standard input. Throws UsageError if it cannot be read.
std::string read_bytes(const std::string& path);

/// The text of a whole file as UTF-8. Throws UsageError, see TextDecoder.
std::string text_of_file(std::string_view bytes, const std::string& name);

}  // namespace inkmesh::cli
