#include "config/config_text.h"

#include <unictype.h>
#include <uniname.h>
#include <yaml-cpp/emitterstyle.h>
#include <yaml-cpp/eventhandler.h>
#include <yaml-cpp/exceptions.h>
#include <yaml-cpp/node/parse.h>
#include <yaml-cpp/parser.h>

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <sstream>
#include <vector>

#include "base/printable.h"
#include "base/text.h"
#include "base/unicode_text.h"
#include "base/utf8.h"

namespace inkmesh::config {
namespace {

/// Templates leave some empty documents around the real one. After a stray comma yaml-cpp finds empty ones without end.
constexpr std::size_t kDocumentsMax = 8;
constexpr const char* kNoText = "not text in UTF-8 or UTF-16. Save the file as UTF-8";

/// Web pages and word processors put such characters in place of those that YAML needs.
constexpr std::uint32_t kLookalikeCategories = UC_CATEGORY_MASK_Z | UC_CATEGORY_MASK_P | UC_CATEGORY_MASK_Cf;

/// True if a value without quotes would silently keep typographic quotes around it, or an invisible character at one end.
bool has_stray_ends(std::string_view value) {
  if (value.empty()) return false;
  const char32_t first = take_character(value);
  char32_t last = first;
  while (!value.empty())
    last = take_character(value);
  const auto is_invisible = [](char32_t c) { return c > 0x7f && (uc_is_property_white_space(c) || is_unprintable(c)); };
  const auto is_quote = [](char32_t c) { return c > 0x7f && uc_is_property_quotation_mark(c); };
  return is_invisible(first) || is_invisible(last) || (is_quote(first) && is_quote(last));
}

/// The name of the first tab, or space or punctuation outside of ASCII, before the comment of a line; empty: none.
std::string lookalike_in(std::string_view line) {
  for (line = line.substr(0, line.find('#')); !line.empty();) {
    const char32_t c = take_character(line);
    if (c == U'\t') return "a tab";
    std::array<char, UNINAME_MAX> name{};
    const bool is_lookalike = c > 0x7f && uc_is_general_category_withtable(c, kLookalikeCategories);
    if (is_lookalike && unicode_character_name(c, name.data()) != nullptr)
      return std::string("the character ") + name.data();
  }
  return {};
}

/// Finds the documents of a text, and the values that yaml-cpp would read otherwise than they are meant.
class Outline : public YAML::EventHandler {
 public:
  struct Document {
    unsigned line = 0;
    bool is_empty = true;
  };

  /// Throws YAML::Exception.
  explicit Outline(const std::string& text) {
    std::istringstream stream(text);
    YAML::Parser parser(stream);
    while (documents.size() <= kDocumentsMax && parser.HandleNextDocument(*this)) {
    }
  }

  std::vector<Document> documents;
  Mistakes mistakes;
  unsigned last_quote_line = 0;  ///< of the last value, if that is in quotes; else 0

 private:
  void OnDocumentStart(const YAML::Mark& mark) override {
    documents.push_back({line_of(mark), true});
  }
  void OnScalar(const YAML::Mark& mark, const std::string& tag, YAML::anchor_t, const std::string& value) override {
    documents.back().is_empty = false;
    // yaml-cpp gives values in quotes the tag "!", and others "?".
    last_quote_line = tag == "!" ? line_of(mark) : 0;
    if (!is_utf8(value)) {
      mistakes.push_back({line_of(mark), "", kNoText});
    } else if (tag == "?" && has_stray_ends(value)) {
      mistakes.push_back(
          {line_of(mark), "", "expected plain text or straight quotes, found " + shown(YAML::Node(value))});
    } else if (tag != "?" && tag != "!" && !starts_with(tag, "tag:yaml.org,")) {
      mistakes.push_back({line_of(mark), "", "tags such as !env and !vault are not evaluated: write the value itself"});
    }
  }
  void OnSequenceStart(const YAML::Mark&, const std::string&, YAML::anchor_t, YAML::EmitterStyle::value) override {
    documents.back().is_empty = false;
  }
  void OnMapStart(const YAML::Mark&, const std::string&, YAML::anchor_t, YAML::EmitterStyle::value) override {
    documents.back().is_empty = false;
  }
  void OnDocumentEnd() override {}
  void OnNull(const YAML::Mark&, YAML::anchor_t) override {}
  void OnAlias(const YAML::Mark&, YAML::anchor_t) override {}
  void OnSequenceEnd() override {}
  void OnMapEnd() override {}
};

/// yaml-cpp lets the end of the file close a quote, so the rest of the file would be one value. It does refuse the end of a
/// document there.
bool ends_inside_quotes(const std::string& text) {
  try {
    static_cast<void>(Outline(text + "\n...\n"));
    return false;
  } catch (const YAML::Exception& error) {
    return error.msg == YAML::ErrorMsg::DOC_IN_SCALAR;
  }
}

}  // namespace

std::string normalized_text(std::string_view bytes) {
  std::string text = as_utf8(bytes);
  for (std::size_t at = 0; (at = text.find('\r', at)) != std::string::npos; ++at) {
    if (text[at + 1] != '\n') text[at] = '\n';
  }
  return text;
}

std::optional<YAML::Node> parse_yaml(const std::string& text, Mistakes& mistakes) {
  const auto refuse = [&mistakes](unsigned line, const std::string& what) {
    mistakes.push_back({line, "", what});
    return std::nullopt;
  };
  if (const auto zero = std::find(text.begin(), text.end(), '\0'); zero != text.end())
    return refuse(static_cast<unsigned>(std::count(text.begin(), zero, '\n')) + 1, kNoText);
  try {
    const Outline outline(text);
    const auto& documents = outline.documents;
    const auto has_content = [](const Outline::Document& document) { return !document.is_empty; };
    const auto first = std::find_if(documents.begin(), documents.end(), has_content);
    if (first == documents.end()) return refuse(1, "empty; expected the key nodes");
    const auto other = documents.size() > kDocumentsMax ? documents.begin() + 1
                                                        : std::find_if(first + 1, documents.end(), has_content);
    if (other != documents.end()) return refuse(other->line, "expected one document, found another");
    if (outline.last_quote_line != 0 && ends_inside_quotes(text)) {
      return refuse(outline.last_quote_line, "not YAML: the quote in this line is never closed");
    }
    mistakes.insert(mistakes.end(), outline.mistakes.begin(), outline.mistakes.end());
    if (!outline.mistakes.empty()) return std::nullopt;
    return YAML::LoadAll(text).at(static_cast<std::size_t>(first - documents.begin()));
  } catch (const YAML::Exception& error) {
    return refuse(line_of(error.mark), "not YAML: " + error.msg);
  }
}

void name_lookalikes(std::string_view text, Mistakes& mistakes) {
  std::vector<std::string> found = {""};  // lines count from 1
  std::istringstream lines{std::string(text)};
  for (std::string line; std::getline(lines, line);)
    found.push_back(lookalike_in(line));
  for (ConfigMistake& mistake : mistakes) {
    // yaml-cpp often notices a syntax error one line late.
    const unsigned lines_before = starts_with(mistake.text, "not YAML") ? 1 : 0;
    for (unsigned line = mistake.line - lines_before; line <= mistake.line && line < found.size(); ++line) {
      if (found[line].empty()) continue;
      mistake.text +=
          (mistake.text.back() == '?' ? " Line " : ". Line ") + std::to_string(line) + " has " + found[line];
    }
  }
}

}  // namespace inkmesh::config
