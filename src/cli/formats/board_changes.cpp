#include "cli/formats/board_changes.h"

#include <algorithm>
#include <map>
#include <set>
#include <string_view>
#include <utility>

#include "access/client_names.h"
#include "access/encoding.h"
#include "base/json_writer.h"
#include "cli/common/json_slice.h"
#include "cli/formats/element_look.h"
#include "cli/formats/element_order.h"

namespace inkmesh::cli {
namespace {

using Kind = BoardChange::Kind;
constexpr const char* kPlainBackground = "#ffffff";

/// 52 bits that follow from a text, from 1.
Op op_of(std::string_view text) {
  constexpr std::size_t kDigits = 13;
  return std::stoull(access::sha256(text).substr(0, kDigits), nullptr, 16) + 1;
}

/// Strokes of a board that mean the same thing, such as the versions of an element.
struct Versions {
  std::vector<const DrawnStroke*> strokes;
  const DrawnStroke* newest = nullptr;
  bool imported = false;  ///< by an earlier import of this file, and nobody has changed it since

  void add(const DrawnStroke& stroke, const ClientName& author, bool is_newest) {
    const bool own = access::is_name_of(stroke.client, author);
    imported = own && (strokes.empty() || imported);
    strokes.push_back(&stroke);
    if (is_newest) newest = &stroke;
  }

  std::string removes() const {
    std::map<Origin, std::string> ranges;
    for (const DrawnStroke* stroke : strokes) {
      const std::string seq = std::to_string(stroke->seq);
      std::string& text = ranges[stroke->origin];
      text.append(text.empty() ? "" : ",").append("[").append(seq).append(",").append(seq).append("]");
    }
    JsonWriter json;
    json.begin_object();
    for (const auto& [origin, text] : ranges)
      json.key(origin).raw("[" + text + "]");
    return strokes.empty() ? std::string() : json.end_object().take();
  }
};

struct BoardElement : Versions {
  SceneElement element;  ///< the newest version
};

struct Board {
  std::map<std::string, BoardElement> elements;  ///< by id
  std::map<std::string, std::string> images;     ///< names of files, by the ids that elements use
  Versions backgrounds;
  std::string background;
  std::set<std::string> indices;
  std::set<std::string> gone;  ///< the ids of elements that were removed for good
};

/// Excalidraw's rule.
bool is_newer(const SceneElement& a, const SceneElement& b) {
  return a.version != b.version ? a.version > b.version : a.nonce < b.nonce;
}

Board read_board(const std::vector<DrawnStroke>& strokes, const ClientName& author) {
  Board board;
  for (const DrawnStroke& stroke : strokes) {
    const auto entry = slice_object(stroke.json);
    const auto data = entry ? slice_object(entry->raw("data")) : std::nullopt;
    if (!data) continue;
    if (const std::vector<std::string> ids = data->texts("gone"); !ids.empty()) {
      board.gone.insert(ids.begin(), ids.end());
    } else if (auto element = element_of(data->raw("e")); element && !element->id.empty()) {
      if (valid_index(element->index)) board.indices.insert(element->index);
      BoardElement& known = board.elements[element->id];
      const bool is_newest = known.newest == nullptr || is_newer(*element, known.element);
      known.add(stroke, author, is_newest);
      if (is_newest) known.element = std::move(*element);
    } else if (const auto file = slice_object(data->raw("f"))) {
      board.images[file->text("id")] = file->text("hash");
    } else if (const std::string color = text_of(data->raw("b")); !color.empty()) {
      board.backgrounds.add(stroke, author, true);
      board.background = color;
    }
  }
  return board;
}

class Comparison {
 public:
  Comparison(const Scene& scene, const std::vector<DrawnStroke>& board, const ClientName& author)
      : scene_(scene), board_(read_board(board, author)) {}

  BoardChanges run() {
    std::vector<const SceneElement*> wanted;
    std::set<std::string> images;
    std::vector<std::string> present;
    for (const SceneElement& element : scene_.elements) {
      if (board_.gone.count(element.id) > 0) continue;
      wanted.push_back(&element);
      if (const auto at = element.properties.find("fileId"); at != element.properties.end())
        images.insert(text_of(at->second));
      const BoardElement* const known = find(element.id);
      present.push_back(known == nullptr || known->element.deleted ? std::string() : known->element.index);
    }
    found_.gone = scene_.elements.size() - wanted.size();
    for (const SceneFile& file : scene_.files) {
      if (images.count(file.id) > 0) compare(file);
    }
    const std::vector<std::string> indices = placed(present, board_.indices);
    for (std::size_t i = 0; i < indices.size(); ++i)
      compare(*wanted[i], indices[i]);
    remove_missing();
    compare_background();
    return std::move(found_);
  }

 private:
  const BoardElement* find(const std::string& id) const {
    const auto at = board_.elements.find(id);
    return at == board_.elements.end() ? nullptr : &at->second;
  }

  /// `content`: what makes this change another one than those of other imports of the file.
  void add(Kind kind, const std::string& content, std::string data, const Versions& replaced, bool stand_in = false) {
    // A file can return to an earlier state: a, b, then a again.
    const Op again = replaced.imported ? op_of(std::to_string(replaced.newest->op) + " " + content) : 0;
    found_.changes.push_back({kind, op_of(content), again, std::move(data), replaced.removes(), stand_in});
  }

  void compare(const SceneFile& file) {
    const auto known = board_.images.find(file.id);
    if (known != board_.images.end() && known->second == file.file.name) return;
    found_.files.add(file.file);
    JsonWriter json;
    json.begin_object().key("f").begin_object().member("id", file.id).member("hash", file.file.name);
    const std::string data = json.end_object().end_object().take();
    add(Kind::image, data, data, {});
  }

  void compare(SceneElement element, const std::string& index) {
    const BoardElement* const known = find(element.id);
    const std::string look = element.look();
    element.index = index;
    const bool stand_in = shown_of(element) == Shown::stand_in;
    if (known == nullptr) return add(Kind::added, look, element.data(), {}, stand_in);
    const SceneElement& shown = known->element;
    if (!shown.deleted && shown.look() == look && shown.index == index && known->strokes.size() == 1) return;
    element.version = std::max(element.version, shown.version + 1);
    add(shown.deleted ? Kind::added : Kind::changed, look, element.data(), *known, stand_in);
  }

  void remove_missing() {
    std::set<std::string_view> ids;
    for (const SceneElement& element : scene_.elements)
      ids.insert(element.id);
    const auto is_shared = [&](const auto& entry) { return entry.second.imported && ids.count(entry.first) > 0; };
    // Another drawing may have had the same file name.
    if (std::none_of(board_.elements.begin(), board_.elements.end(), is_shared)) return;
    for (const auto& [id, known] : board_.elements) {
      if (!known.imported || known.element.deleted || ids.count(id) > 0) continue;
      SceneElement gone;
      gone.id = id;
      gone.version = known.element.version + 1;
      gone.nonce = known.element.nonce;
      gone.deleted = true;
      add(Kind::removed, "removed " + id, gone.data(), known);
    }
  }

  /// A drawing with a plain background does not change the one that people have chosen.
  void compare_background() {
    const std::string& color = scene_.background;
    if (color.empty() || color == board_.background) return;
    if (color == kPlainBackground && !board_.backgrounds.imported) return;
    const std::string data = JsonWriter().begin_object().member("b", color).end_object().take();
    add(Kind::background, data, data, board_.backgrounds);
  }

  const Scene& scene_;
  const Board board_;
  BoardChanges found_;
};

}  // namespace

BoardChanges changes_for(const Scene& scene, const std::vector<DrawnStroke>& board, const ClientName& author) {
  return Comparison(scene, board, author).run();
}

}  // namespace inkmesh::cli
