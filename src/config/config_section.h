// Shared by the readers of cluster.yaml: values with their place in the file, and maps whose keys are all accounted for.
#pragma once

#include <strings.h>
#include <yaml-cpp/node/convert.h>
#include <yaml-cpp/node/detail/impl.h>
#include <yaml-cpp/node/impl.h>
#include <yaml-cpp/node/iterator.h>
#include <yaml-cpp/node/node.h>

#include <algorithm>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <type_traits>
#include <utility>
#include <variant>
#include <vector>

#include "base/nearest_word.h"
#include "config/config_numbers.h"
#include "config/config_values.h"
#include "config/config_yaml.h"

namespace inkmesh::config {

using Mistakes = std::vector<ConfigMistake>;

/// Sizes are multiples of this. The machine's pages may be larger.
constexpr std::uint64_t kPageBytes = 4096;

/// Text for which parse_pattern() has a result.
constexpr const char* kPatternExpected = "a channel, or a prefix followed by *";

/// A value, with what a mistake in it is reported under.
struct Entry {
  std::string key;  ///< from the file's root: "nodes[2].client"
  unsigned line = 1;
  YAML::Node value;
};

inline unsigned line_of(const YAML::Mark& mark) {
  return mark.line < 0 ? 1 : static_cast<unsigned>(mark.line) + 1;
}

/// A value as messages quote it: `"12"`, "a list", "nothing".
inline std::string shown(const YAML::Node& value) {
  if (value.IsNull()) return "nothing";
  if (value.IsSequence()) return value.size() == 0 ? "an empty list" : "a list";
  if (value.IsMap()) return value.size() == 0 ? "an empty map" : "a map";
  // The second mark begins each private Ed25519 key in base64.
  for (const char* mark : {"PRIVATE KEY", "MC4CAQAwBQYDK2Vw", "whsec_"}) {
    if (value.Scalar().find(mark) != std::string::npos) return "a secret, which belongs in a file of its own";
  }
  constexpr std::size_t kShownBytesMax = 60;
  std::string text = value.Scalar().substr(0, kShownBytesMax);
  std::replace_if(
      text.begin(), text.end(), [](char c) { return static_cast<unsigned char>(c) < 0x20 || c == 0x7f; }, '?');
  return '"' + text + (value.Scalar().size() > kShownBytesMax ? "…\"" : "\"");
}

/// `advice`: a sentence without its period; empty: none.
inline void refuse(const Entry& entry, const std::string& expected, Mistakes& mistakes,
                   const std::string& advice = {}) {
  constexpr std::size_t secret_bytes_min = 32;
  const bool may_be_secret =
      (entry.key == "auth" || entry.key.rfind("auth.keys", 0) == 0 || entry.key.rfind("auth.sign_in", 0) == 0) &&
      entry.value.IsScalar() && entry.value.Scalar().size() >= secret_bytes_min;
  const std::string found = may_be_secret ? "a text that may be a secret" : shown(entry.value);
  mistakes.push_back(
      {entry.line, entry.key, "expected " + expected + ", found " + found + (advice.empty() ? "" : ". " + advice)});
}

/// Reads one map. finish() reports the keys that were not asked for.
class Section {
 public:
  /// `map` must outlive the section.
  Section(const Entry& map, Mistakes& mistakes) : map_(map), mistakes_(mistakes) {
    if (!map.value.IsMap()) {
      refuse(map, "a map of keys and values", mistakes);
      return;
    }
    for (const auto& pair : map.value) {
      const unsigned line = line_of(pair.first.Mark());
      const std::string& key = pair.first.Scalar();
      if (!pair.first.IsScalar()) {
        mistakes.push_back({line, map.key, "expected a plain word as a key"});
        continue;
      }
      // yaml-cpp gives a missing value the place of the next token.
      const unsigned value_line = pair.second.IsNull() ? line : line_of(pair.second.Mark());
      const auto [first, is_new] = entries_.emplace(key, Child{{path_of(key), value_line, pair.second}, line});
      if (!is_new) {
        mistakes.push_back(
            {line, path_of(key), "given twice, first in line " + std::to_string(first->second.key_line)});
      }
    }
  }

  std::string path_of(const std::string& key) const {
    return map_.key.empty() ? key : map_.key + "." + key;
  }

  /// The key's entry; null if the map does not have it.
  const Entry* find(const std::string& key) {
    known_.push_back(key);
    const auto found = entries_.find(key);
    return found == entries_.end() ? nullptr : &found->second.entry;
  }

  /// The same, but a missing key is a mistake.
  const Entry* require(const std::string& key, const std::string& expected) {
    const Entry* entry = find(key);
    if (entry == nullptr && map_.value.IsMap()) {
      mistakes_.push_back({map_.line, path_of(key), "missing; expected " + expected});
    }
    return entry;
  }

  /// Reports a key that belongs elsewhere in the file, with `advice` in place of the list of known keys. True if the map has it.
  bool refuse_misplaced(const std::string& key, const std::string& advice) {
    const auto found = entries_.find(key);
    if (found == entries_.end()) return false;
    mistakes_.push_back({found->second.key_line, path_of(key), "unknown key; " + advice});
    entries_.erase(found);
    return true;
  }

  bool has(const std::string& key) const {
    return entries_.count(key) != 0;
  }

  void read(const Number& number) {
    const Entry* entry = find(number.key);
    if (entry == nullptr) return;
    const bool bytes = number.unit == Unit::bytes;
    const std::string& text = entry->value.Scalar();
    const auto found = bytes ? parse_size(text) : parse_whole(text);
    if (found && *found >= number.min && *found <= number.max && (!bytes || *found % kPageBytes == 0)) {
      std::visit([&](auto* value) { *value = static_cast<std::remove_pointer_t<decltype(value)>>(*found); },
                 number.value);
      return;
    }
    std::string expected =
        bytes ? "a size from " + format_size(number.min) + " to " + format_size(number.max) +
                    " with its unit, in steps of 4KiB"
              : "a whole number from " + std::to_string(number.min) + " to " + std::to_string(number.max);
    if (text.size() > 1 && text[0] == '0' && text[1] >= '0' && text[1] <= '9') expected += ", without leading zeros";
    refuse(*entry, expected, mistakes_);
  }

  void finish() const {
    for (const auto& [key, child] : entries_) {
      if (std::find(known_.begin(), known_.end(), key) != known_.end()) continue;
      const std::string near = nearest(key, known_);
      std::string advice = "did you mean \"" + near + "\"?";
      if (key == "<<") {
        advice = "merge keys are not supported: write out the keys, or let an alias stand for a whole value";
      } else if (near.empty()) {
        advice = "expected one of ";
        for (const std::string& known : known_)
          advice += (&known == known_.data() ? "" : ", ") + known;
      }
      mistakes_.push_back({child.key_line, path_of(key), "unknown key; " + advice});
    }
  }

 private:
  struct Child {
    Entry entry;
    unsigned key_line = 1;
  };

  const Entry& map_;
  Mistakes& mistakes_;
  std::map<std::string, Child> entries_;
  std::vector<std::string> known_;
};

/// True if the value is this word, in any case of its letters.
inline bool is_word(const Entry& entry, const std::string& word) {
  const std::string& text = entry.value.Scalar();
  return text.size() == word.size() && strcasecmp(text.c_str(), word.c_str()) == 0;
}

/// The booleans of YAML 1.1 and 1.2. Nothing for other values.
inline std::optional<bool> boolean_of(const Entry& entry) {
  if (is_word(entry, "true") || is_word(entry, "yes") || is_word(entry, "on")) return true;
  if (is_word(entry, "false") || is_word(entry, "no") || is_word(entry, "off")) return false;
  return std::nullopt;
}

/// False after a mistake.
inline bool read_boolean(const Entry& entry, Mistakes& mistakes) {
  const std::optional<bool> value = boolean_of(entry);
  if (!value) refuse(entry, "true or false", mistakes);
  return value.value_or(false);
}

/// One of `words`, also after a mistake. The file may have it in any case.
inline std::string read_word(const Entry& entry, const std::vector<std::string>& words, Mistakes& mistakes) {
  const auto found =
      std::find_if(words.begin(), words.end(), [&entry](const std::string& word) { return is_word(entry, word); });
  if (found != words.end()) return *found;
  std::string expected;
  for (const std::string& word : words)
    expected += (&word == &words.front() ? "" : &word == &words.back() ? " or " : ", ") + word;
  refuse(entry, expected, mistakes);
  return words.front();
}

/// The items of a list. `expected`: such as "a list of origins".
inline std::vector<Entry> items_of(const Entry& list, const std::string& expected, Mistakes& mistakes) {
  std::vector<Entry> items;
  if (!list.value.IsSequence()) {
    refuse(list, expected, mistakes);
    return items;
  }
  for (const auto& item : list.value)
    items.push_back({list.key + "[" + std::to_string(items.size()) + "]", line_of(item.Mark()), item});
  return items;
}

/// `read(text)` gives a checked item; nothing: it is not valid.
template <typename Read>
std::vector<std::string> read_list(const Entry& list, const std::string& items, const std::string& item_expected,
                                   Mistakes& mistakes, Read&& read) {
  std::vector<std::string> values;
  for (const Entry& entry : items_of(list, "a list of " + items, mistakes)) {
    if (auto value = entry.value.IsScalar() ? read(entry.value.Scalar()) : std::nullopt) {
      values.push_back(std::move(*value));
    } else {
      refuse(entry, item_expected, mistakes);
    }
  }
  return values;
}

}  // namespace inkmesh::config
