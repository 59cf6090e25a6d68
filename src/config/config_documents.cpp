#include "config/config_documents.h"

#include <algorithm>
#include <array>

#include "base/json_writer.h"
#include "base/reserved_names.h"
#include "inkmesh/access.h"

namespace inkmesh::config {
namespace {

constexpr std::size_t kDocumentRulesMax = 1000;
constexpr const char* kRoomsExpected = "a room name of 1 to 1000 bytes, or a prefix followed by *";

struct DocumentOption {
  const char* key;
  bool DocumentRule::*value;
};
constexpr std::array<DocumentOption, 3> kDocumentOptions = {{{"keep_deleted", &DocumentRule::keep_deleted},
                                                             {"stateless", &DocumentRule::stateless},
                                                             {"readers_present", &DocumentRule::readers_present}}};

/// Empty after a mistake.
std::string read_rooms(const Entry& entry, Mistakes& mistakes) {
  std::string text = entry.value.IsScalar() ? entry.value.Scalar() : std::string();
  const std::size_t name_bytes = std::min(text.find('*'), text.size());
  if (text.empty() || name_bytes + 1 < text.size() || !valid_text(text.substr(0, name_bytes), kRoomBytesMax)) {
    refuse(entry, kRoomsExpected, mistakes);
    return {};
  }
  // `keep` writes yjs:ROOM and the commands write yjs/ROOM. Copied from there, the rule would silently match nothing.
  if (has_room_prefix(text) || text.rfind("yjs/", 0) == 0) {
    const std::string prefix = text.substr(0, kRoomPrefix.size());
    mistakes.push_back({entry.line, entry.key,
                        "expected the room as the app names it, without " + prefix + " in front, found " +
                            shown(entry.value) + ". If the app's names do start with " + prefix + ", write \"yjs*\""});
    return {};
  }
  return text;
}

DocumentRule read_document_rule(const Entry& entry, Mistakes& mistakes) {
  DocumentRule rule;
  Section section(entry, mistakes);
  const bool has_channels =
      section.refuse_misplaced("channels", "write rooms, with the name that the app uses, as in rooms: \"notes/*\"");
  if (const Entry* rooms = has_channels ? section.find("rooms") : section.require("rooms", kRoomsExpected)) {
    rule.rooms = read_rooms(*rooms, mistakes);
  }
  for (const DocumentOption& option : kDocumentOptions) {
    const Entry* value = section.find(option.key);
    rule.*option.value = value != nullptr && read_boolean(*value, mistakes);
  }
  section.refuse_misplaced("idle_days", "it belongs in keep, as in keep: [{channels: \"yjs:notes*\", idle_days: 90}]");
  section.finish();
  return rule;
}

}  // namespace

std::vector<DocumentRule> read_document_rules(const Entry& list, Mistakes& mistakes) {
  const std::vector<Entry> entries =
      items_of(list, "a list of rules, as in [{rooms: \"notes/*\", keep_deleted: true}]", mistakes);
  if (entries.size() > kDocumentRulesMax) {
    mistakes.push_back(
        {list.line, list.key,
         "expected at most " + std::to_string(kDocumentRulesMax) + " rules, found " + std::to_string(entries.size())});
    return {};
  }
  std::vector<DocumentRule> rules;
  for (const Entry& entry : entries) {
    const DocumentRule rule = read_document_rule(entry, mistakes);
    // A pattern that matches the text of another pattern matches all its rooms.
    const auto hiding = std::find_if(rules.begin(), rules.end(), [&rule](const DocumentRule& earlier) {
      return !earlier.rooms.empty() && !rule.rooms.empty() && matches(earlier.rooms, rule.rooms);
    });
    if (hiding != rules.end()) {
      const Entry& first = entries[static_cast<std::size_t>(hiding - rules.begin())];
      mistakes.push_back({entry.line, entry.key,
                          "never applies, because " + first.key + " in line " + std::to_string(first.line) +
                              " matches all its rooms and only the first match counts; " +
                              (hiding->rooms == rule.rooms ? "join the two rules" : "move it above that rule")});
    }
    rules.push_back(rule);
  }
  return rules;
}

bool refuse_document_options(Section& section) {
  bool has_any = false;
  for (const DocumentOption& option : kDocumentOptions) {
    const std::string example = std::string("documents: [{rooms: \"notes/*\", ") + option.key + ": true}]";
    if (section.refuse_misplaced(option.key, "it belongs in documents, as in " + example)) has_any = true;
  }
  return has_any;
}

std::string documents_yaml(const std::vector<DocumentRule>& rules) {
  std::string out;
  for (const DocumentRule& rule : rules) {
    out += "  - {rooms: " + json_string(rule.rooms);
    for (const DocumentOption& option : kDocumentOptions) {
      if (rule.*option.value) out += std::string(", ") + option.key + ": true";
    }
    out += "}\n";
  }
  return out.empty() ? out : "documents:\n" + out;
}

}  // namespace inkmesh::config
