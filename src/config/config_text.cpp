#include "config/config_text.h"

#include <yaml-cpp/emitterstyle.h>
#include <yaml-cpp/eventhandler.h>
#include <yaml-cpp/exceptions.h>
#include <yaml-cpp/node/parse.h>
#include <yaml-cpp/parser.h>

#include <algorithm>
#include <array>
#include <cstddef>
#include <sstream>
#include <vector>

#include "base/text.h"
#include "base/unicode_text.h"

namespace inkmesh::config {
namespace {

/// Templates leave some empty documents around the real one. After a stray comma yaml-cpp finds empty ones without end.
constexpr std::size_t kDocumentsMax = 8;

/// A character that web pages, word processors and input methods put in place of one that YAML needs.
struct Lookalike {
  enum class Kind { space, quote, mark };

  std::string_view bytes;
  Kind kind;
  const char* advice;
};
constexpr std::array<Lookalike, 13> kLookalikes = {{
    {"\u00A0", Lookalike::Kind::space, "a no-break space (U+00A0): replace it with a space"},
    {"\u202F", Lookalike::Kind::space, "a no-break space (U+202F): replace it with a space"},
    {"\u3000", Lookalike::Kind::space, "a wide space (U+3000): replace it with a space"},
    {"\u200B", Lookalike::Kind::space, "an invisible character (U+200B): remove it"},
    {"\uFEFF", Lookalike::Kind::space, "a byte order mark (U+FEFF): remove it"},
    {"“", Lookalike::Kind::quote, "a typographic quote (“): replace it with \""},
    {"”", Lookalike::Kind::quote, "a typographic quote (”): replace it with \""},
    {"„", Lookalike::Kind::quote, "a typographic quote („): replace it with \""},
    {"‘", Lookalike::Kind::quote, "a typographic quote (‘): replace it with '"},
    {"’", Lookalike::Kind::quote, "a typographic quote (’): replace it with '"},
    {"–", Lookalike::Kind::mark, "a dash (U+2013): replace it with -"},
    {"：", Lookalike::Kind::mark, "a wide colon (U+FF1A): replace it with a colon and a space"},
    {"，", Lookalike::Kind::mark, "a wide comma (U+FF0C): replace it with a comma"},
}};

/// The lines of a text, without their comments.
std::vector<std::string_view> lines_of(std::string_view text) {
  std::vector<std::string_view> lines;
  while (!text.empty()) {
    const std::string_view line = text.substr(0, text.find('\n'));
    text.remove_prefix(std::min(text.size(), line.size() + 1));
    lines.push_back(starts_with(line, "#") ? std::string_view()
                                           : line.substr(0, std::min(line.find(" #"), line.find("\t#"))));
  }
  return lines;
}

/// The first one in the line outside of straight quotes; null: none.
const Lookalike* lookalike_in(std::string_view line) {
  for (bool is_quoted = false; !line.empty(); line.remove_prefix(1)) {
    if (line.front() == '"') is_quoted = !is_quoted;
    if (is_quoted || static_cast<unsigned char>(line.front()) < 0x80) continue;
    for (const Lookalike& each : kLookalikes) {
      if (starts_with(line, each.bytes)) return &each;
    }
  }
  return nullptr;
}

/// A cause of a syntax error that also makes later lines fail; empty: none.
std::string cause_in_structure(std::string_view line) {
  const std::size_t indent = line.find_first_not_of(" \t\r");
  if (indent == std::string_view::npos) return {};
  if (line.substr(0, indent).find('\t') != std::string_view::npos)
    return "this line is indented with a tab: use spaces";
  if (starts_with(line, "<<<<<<< ")) return "this line is the marker of a merge conflict: resolve the conflict";
  const Lookalike* const found = lookalike_in(line);
  if (found == nullptr) return {};
  // Inside a value such a character breaks nothing.
  const std::string_view before = line.substr(0, line.find(found->bytes));
  const bool is_in_value = before.find(": ") != std::string_view::npos && before.back() != ':';
  return is_in_value ? "" : std::string("this line has ") + found->advice;
}

/// A cause of a syntax error in this very line; empty: none.
std::string cause_in_line(std::string_view line, const std::string& error) {
  const auto has = [line](std::string_view part) { return line.find(part) != std::string_view::npos; };
  if (has({"\0", 1})) return "this line has a zero byte: the file is damaged, or it is no text";
  if (starts_with(error, YAML::ErrorMsg::INVALID_ESCAPE)) return "a backslash in double quotes must be written twice";
  const bool is_special = has("{node}") || has("${") || has("{{") || has("]:") || has("*");
  return is_special ? error + ". Put a value in quotes if it has one of * [ ] { }" : "";
}

/// yaml-cpp often names a later line than the wrong one, and seldom the character.
ConfigMistake syntax_mistake(std::string_view text, const YAML::Exception& error) {
  const unsigned line = line_of(error.mark);
  const std::vector<std::string_view> lines = lines_of(text);
  for (unsigned at = 0; at < line && at < lines.size(); ++at) {
    const std::string cause = cause_in_structure(lines[at]);
    if (!cause.empty()) return {at + 1, "", "not YAML: " + cause};
  }
  const std::string cause = line <= lines.size() ? cause_in_line(lines[line - 1], error.msg) : "";
  return {line, "", "not YAML: " + (cause.empty() ? error.msg : cause)};
}

/// True if a value without quotes would silently keep typographic quotes around it, or an invisible character at one end.
bool has_stray_ends(std::string_view value) {
  const auto has = [value](Lookalike::Kind kind, bool at_end) {
    return std::any_of(kLookalikes.begin(), kLookalikes.end(), [&](const Lookalike& each) {
      const std::size_t at = at_end ? value.size() - std::min(value.size(), each.bytes.size()) : 0;
      return each.kind == kind && starts_with(value.substr(at), each.bytes);
    });
  };
  return has(Lookalike::Kind::space, false) || has(Lookalike::Kind::space, true) ||
         (has(Lookalike::Kind::quote, false) && has(Lookalike::Kind::quote, true));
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
    if (tag == "?" && has_stray_ends(value)) {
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
    mistakes.push_back(syntax_mistake(text, error));
    return std::nullopt;
  }
}

void name_lookalikes(std::string_view text, Mistakes& mistakes) {
  const std::vector<std::string_view> lines = lines_of(text);
  for (ConfigMistake& mistake : mistakes) {
    const Lookalike* const found =
        mistake.line >= 1 && mistake.line <= lines.size() ? lookalike_in(lines[mistake.line - 1]) : nullptr;
    if (found == nullptr || mistake.text.find(found->advice) != std::string::npos) continue;
    mistake.text += std::string(mistake.text.back() == '?' ? " " : ". ") + "This line has " + found->advice;
  }
}

}  // namespace inkmesh::config
