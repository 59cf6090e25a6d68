// The channels of the web pages' boards. web/pages/common/address.js has the same rule.
#pragma once

#include <strings.h>
#include <uninorm.h>
#include <unistr.h>

#include <algorithm>
#include <cstdint>
#include <cstdlib>
#include <iterator>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "access/encoding.h"
#include "base/percent_encoding.h"
#include "inkmesh/types.h"

namespace inkmesh {
namespace board {

constexpr std::string_view kPrefix = "drawing_";
constexpr std::string_view kEncoded = "u:";  ///< begins the names that have characters which channels do not allow
constexpr std::string_view kEncrypted =
    "u::";  ///< begins the names of encrypted boards; no other board has such a channel
constexpr std::string_view kEncryptedPage = "encrypted";  ///< the last part of their pages' address
constexpr std::string_view kListPrefix = "boards:";       ///< of the channel with the list of a person's boards
constexpr std::string_view kOwnerDigits = "0123456789abcdefghijklmnopqrstuv";  ///< of the name that follows that prefix
constexpr std::size_t kOwnerLength = 16;
constexpr std::string_view kDefault = "demo";
constexpr std::string_view kPlain = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789_.:-";

/// One way to write each text: é is a single character or an e with a mark, and keyboards send either. As JavaScript's
/// normalize('NFC').
inline std::string composed(const std::string& text) {
  std::size_t size = 0;
  const std::unique_ptr<std::uint8_t, decltype(&std::free)> whole(
      u8_normalize(UNINORM_NFC, reinterpret_cast<const std::uint8_t*>(text.data()), text.size(), nullptr, &size),
      &std::free);
  return whole == nullptr ? text : std::string(reinterpret_cast<const char*>(whole.get()), size);
}

/// As JavaScript's trim() sees them.
constexpr std::string_view kSpaces[] = {"\t",     "\n",     "\v",     "\f",     "\r",     " ",      "\u00a0",
                                        "\u1680", "\u2000", "\u2001", "\u2002", "\u2003", "\u2004", "\u2005",
                                        "\u2006", "\u2007", "\u2008", "\u2009", "\u200a", "\u2028", "\u2029",
                                        "\u202f", "\u205f", "\u3000", "\ufeff"};

/// A text without the spaces at its ends. Nothing: it is not UTF-8.
inline std::optional<std::string> trimmed(std::string_view text) {
  if (u8_check(reinterpret_cast<const std::uint8_t*>(text.data()), text.size()) != nullptr) return std::nullopt;
  const auto begins = [&](std::string_view space) { return text.substr(0, space.size()) == space; };
  const auto ends = [&](std::string_view space) {
    return text.size() >= space.size() && text.substr(text.size() - space.size()) == space;
  };
  const auto* const none = std::end(kSpaces);
  for (const auto* found = kSpaces; (found = std::find_if(kSpaces, none, begins)) != none;)
    text.remove_prefix(found->size());
  for (const auto* found = kSpaces; (found = std::find_if(kSpaces, none, ends)) != none;)
    text.remove_suffix(found->size());
  return std::string(text);
}

/// The name in the address of a page, such as `https://draw.example.org/?board=class+7b#token=…`; empty if it has none.
/// Nothing: the text is no address.
inline std::optional<std::string> name_in_address(std::string_view text) {
  const auto begins = [text](std::string_view scheme) {
    return text.size() >= scheme.size() && ::strncasecmp(text.data(), scheme.data(), scheme.size()) == 0;
  };
  const bool is_url = begins("http://") || begins("https://");
  text = text.substr(0, text.find('#'));
  const std::size_t mark = text.find('?');
  std::string_view query = mark == std::string_view::npos ? std::string_view() : text.substr(mark + 1);
  while (!query.empty()) {
    const std::string_view parameter = query.substr(0, query.find('&'));
    constexpr std::string_view kName = "board=";
    if (parameter.substr(0, kName.size()) == kName) {
      std::string value(parameter.substr(kName.size()));
      std::replace(value.begin(), value.end(), '+', ' ');
      std::string name;
      append_percent_decoded(name, value);  // browsers also leave a wrong `%` as it is
      return name;
    }
    query.remove_prefix(std::min(query.size(), parameter.size() + 1));
  }
  return is_url ? std::optional(std::string()) : std::nullopt;
}

/// Whether an address is that of an encrypted board, such as `https://draw.example.org/encrypted?board=plan`.
inline bool is_encrypted_page(std::string_view address) {
  const std::string_view path = address.substr(0, address.find_first_of("?#"));
  return path.substr(path.rfind('/') + 1) == kEncryptedPage;
}

}  // namespace board

/// The channel of a board: the board `plan` is the channel `drawing_plan`, and `class 7b` is `drawing_u:Y2xhc3MgN2I`. The
/// text is the board's name as people type it, or the address of its page; only by its address, an encrypted board is found:
/// `drawing_u::plan`. Nothing: no board can have this name, because it is too long or not UTF-8.
inline std::optional<Channel> channel_of_board(std::string_view text) {
  auto given = board::trimmed(text);
  if (!given) return std::nullopt;
  bool is_encrypted = false;
  if (const auto in_address = board::name_in_address(*given)) {
    is_encrypted = board::is_encrypted_page(*given);
    given = board::trimmed(*in_address);
    if (!given) return std::nullopt;
  }
  std::string name = board::composed(*given);
  if (name.empty()) name = board::kDefault;
  const bool is_plain =
      name.find_first_not_of(board::kPlain) == std::string::npos && name.rfind(board::kEncoded, 0) != 0;
  Channel channel(board::kPrefix);
  if (is_encrypted) channel += board::kEncrypted;
  channel += is_plain ? name : std::string(board::kEncoded) + access::base64_url(name);
  return channel.size() <= kChannelBytesMax ? std::optional(std::move(channel)) : std::nullopt;
}

}  // namespace inkmesh
