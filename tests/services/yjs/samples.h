// Updates that Yjs 13.6 wrote for small documents, all of client 1.
#pragma once

#include <array>
#include <string>
#include <string_view>

namespace inkmesh::yjs::test {

struct Sample {
  const char* name;
  const char* hex;
};

inline constexpr Sample kString{"a string: a, an emoji, e with accent", "01010100040101740761f09f9880c3a900"};
inline constexpr Sample kDeleted{"abc, without its b", "010301000401017401618101000184010101630101010101"};
inline constexpr Sample kCollected{"an array whose text xy was deleted", "01020100010101610100020101010003"};
inline constexpr Sample kAny{
    "values of all kinds",
    "01010100080101610a7e7d017dc6017c3f0000007b3fb999999999999a7978770173760401757f01627a000000000000000c"
    "016b75017d01017974010775017d0200"};
inline constexpr Sample kBinary{"bytes", "01010100030101610301020300"};
inline constexpr Sample kEmbed{"an image in a text", "01010100050101740d7b22696d616765223a2278227d00"};
inline constexpr Sample kFormat{"a bold b",
                                "010301000601017404626f6c640474727565840100016286010104626f6c64046e756c6c00"};
inline constexpr Sample kMap{"a map whose k was 1 and is 2", "010201002101016d016b01a80100017d020101010001"};
inline constexpr Sample kXml{"an XML element with an attribute and a text",
                             "01040100070101780301700700010006040001010174280001000269640177016900"};
inline constexpr Sample kHook{"an XML hook", "010101000701017805016800"};
inline constexpr Sample kDocument{"a document within a map", "010101002901016d01730167760000"};
inline constexpr Sample kJson{"values of older releases", "010101000201016102013109756e646566696e656400"};
inline constexpr Sample kNothing{"an empty document", "0000"};

inline constexpr std::array kSamples{kString, kDeleted, kCollected, kAny,      kBinary, kEmbed,  kFormat,
                                     kMap,    kXml,     kHook,      kDocument, kJson,   kNothing};

/// The bytes of hexadecimal digits. Spaces are ignored.
inline std::string from_hex(std::string_view hex) {
  constexpr std::string_view digits = "0123456789abcdef";
  std::string bytes;
  std::size_t half = std::string::npos;
  for (const char c : hex) {
    if (c == ' ') continue;
    const std::size_t digit = digits.find(c);
    if (half == std::string::npos) {
      half = digit;
    } else {
      bytes.push_back(static_cast<char>(half << 4U | digit));
      half = std::string::npos;
    }
  }
  return bytes;
}

inline std::string to_hex(std::string_view bytes) {
  constexpr std::string_view digits = "0123456789abcdef";
  std::string hex;
  for (const char c : bytes) {
    hex += digits[static_cast<unsigned char>(c) >> 4U];
    hex += digits[static_cast<unsigned char>(c) & 15U];
  }
  return hex;
}

}  // namespace inkmesh::yjs::test
