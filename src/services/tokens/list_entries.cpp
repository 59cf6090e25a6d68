#include "services/tokens/list_entries.h"

#include <string>

#include "access/board_name.h"
#include "base/json_scanner.h"
#include "base/reserved_names.h"
#include "base/text.h"
#include "services/yjs/room_name.h"

namespace inkmesh::node {

Channel list_with(std::string_view drawing) {
  const std::string encrypted = std::string(board::kPrefix).append(board::kEncrypted);
  for (const std::string_view begin : {std::string_view(encrypted), board::kPrefix, kRoomPrefix}) {
    if (!starts_with(drawing, begin)) continue;
    const std::string_view name = drawing.substr(begin.size());
    if (name.find_first_not_of(board::kOwnerDigits) != board::kOwnerLength || name[board::kOwnerLength] != '-') break;
    return std::string(board::kListPrefix).append(name.substr(0, board::kOwnerLength));
  }
  return {};
}

Channel drawing_listed_in(std::string_view data) {
  constexpr unsigned depth_max = 64;
  JsonScanner scanner(data, depth_max);
  if (!scanner.begin_object()) return {};
  std::string kind;
  std::string name;
  JsonSlice value;
  for (std::string_view key; scanner.next_member(key) && scanner.value(value);) {
    if (key == R"("deletedAt")") return {};
    if (value.kind != JsonKind::string) continue;
    if (key == R"("kind")") kind = json_unescape(value.text).value_or("");
    if (key == R"("name")") name = json_unescape(value.text).value_or("");
  }
  if (name.empty()) return {};
  if (kind == "text") return yjs::drawing_of_room(name);
  return std::string(board::kPrefix).append(kind == "encrypted" ? board::kEncrypted : "").append(name);
}

}  // namespace inkmesh::node
