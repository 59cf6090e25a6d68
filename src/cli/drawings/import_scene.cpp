// Imports of Excalidraw's drawings: the board shows them as if somebody had drawn them.
#include <array>
#include <deque>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "base/text.h"
#include "cli/common/channel_name.h"
#include "cli/common/terminal.h"
#include "cli/drawings/channel_io.h"
#include "cli/drawings/import.h"
#include "cli/formats/board_changes.h"
#include "cli/formats/scene.h"

namespace inkmesh::cli {
namespace {

using Kind = BoardChange::Kind;

/// What makes a file the same one after its drawing has changed: its name. Browsers add a number when they save it again, as
/// in `plan (1).excalidraw`.
std::string identity_of(const std::string& path) {
  std::string name = path.substr(path.rfind('/') + 1);
  const std::size_t begin = name.rfind('(');
  const std::size_t end = begin == std::string::npos ? begin : name.find_first_not_of("0123456789", begin + 1);
  if (end != std::string::npos && end > begin + 1 && name[end] == ')') {
    name.erase(begin, end + 1 - begin);
    if (begin > 0 && name[begin - 1] == ' ') name.erase(begin - 1, 1);
  }
  return "excalidraw " + name;
}

/// "added 3 elements, changed 1 element"
class Summary {
 public:
  void count(Kind kind) {
    ++counts_.at(static_cast<std::size_t>(kind));
  }

  std::string text() const {
    std::string text;
    const auto add = [&](const char* verb, Kind kind, const char* noun) {
      const std::size_t count = counts_.at(static_cast<std::size_t>(kind));
      if (count > 0) text += (text.empty() ? "" : ", ") + std::string(verb) + " " + counted(count, noun);
    };
    add("added", Kind::added, "element");
    add("changed", Kind::changed, "element");
    add("removed", Kind::removed, "element");
    add("added", Kind::image, "image");
    add("changed", Kind::background, "background");
    return text;
  }

 private:
  std::array<std::size_t, 5> counts_{};
};

/// Hands out the changes, and counts what becomes of them. Their order does not matter, because each element has an index.
class PlannedChanges {
 public:
  /// `changes` must outlive this.
  explicit PlannedChanges(const std::vector<BoardChange>& changes) {
    for (const BoardChange& change : changes)
      unsent_.emplace_back(change.op, &change);
  }

  bool ended() const {
    return unsent_.empty();
  }

  Change next() {
    const auto [op, change] = unsent_.front();
    unsent_.pop_front();
    sent_.emplace(op, change);
    return {op, change->data, change->removes};
  }

  void take(const Publisher::Answer& answer) {
    const BoardChange& change = *sent_.extract(answer.op).mapped();
    if (answer.is_known && change.again != 0 && answer.op != change.again) {
      unsent_.emplace_front(change.again, &change);
      return;
    }
    ++done;
    if (answer.is_known) {
      ++kept;
      if (change.kind == Kind::added) ++erased;
    } else {
      summary.count(change.kind);
      if (change.stand_in) ++stand_ins;
    }
  }

  Summary summary;
  std::size_t done = 0;
  std::size_t kept = 0;    ///< an earlier import has published them
  std::size_t erased = 0;  ///< of those: elements that the board no longer has
  std::size_t stand_ins = 0;

 private:
  std::deque<std::pair<Op, const BoardChange*>> unsent_;
  std::multimap<Op, const BoardChange*> sent_;
};

}  // namespace

int import_scene(const DrawArguments& arguments, const std::string& text, const std::string& name) {
  refuse_encrypted_board(arguments.channel);
  Console console("import", arguments.quiet);
  ChannelSession session = session_of(arguments, console);
  const Scene scene = read_scene(text, name);
  ImporterName author(arguments.channel);
  author.add(identity_of(arguments.file));
  session.settings.client = author.finish(arguments.client);
  const WholeDrawing board = read_drawing(session);
  if (!board.complete) {
    console.warn(
        "this node may lack shapes, because other nodes are down. Repeat the import when `inkmesh status` shows no "
        "problem");
  }
  if (board.cursor.empty()) warn_if_no_board(session.channel, session.report);
  const BoardChanges planned = changes_for(scene, board.strokes.loaded(), session.settings.client);
  store_files(session, planned.files);
  PlannedChanges source(planned.changes);
  Publishing publishing(session, Publisher::Mode::resumable, arguments.rate);
  publish_all(publishing,
              {[&] { return source.next(); }, [&] { return source.ended(); },
               [&](const Publisher::Answer& answer) { source.take(answer); }},
              console, source.done, planned.changes.size(), "change",
              " are on the board. The same command continues, and adds nothing twice");
  if (!scene.elements.empty() && source.erased + planned.gone == scene.elements.size()) throw nothing_drawn(name);
  const std::string changes = source.summary.text();
  console.say((changes.empty() ? "nothing is new" : changes) + " on " + arguments.channel + ", from " + name);
  if (source.stand_ins > 0) {
    console.say("the board shows a dashed box in place of " + counted(source.stand_ins, "element") +
                " whose type it does not support or whose content is damaged. Exports keep the original data");
  }
  if (scene.empty > 0) {
    console.say("left out " + counted(scene.empty, "empty element") + ", such as a text without letters");
  }
  if (source.kept > 0) {
    console.say(
        counted(source.kept, "change") +
        " had been imported before, and people have changed the board since: their changes stay. To import the whole "
        "file again, use another --client");
  }
  if (planned.gone > 0) {
    console.say("left out " + counted(planned.gone, "element") + " that somebody permanently removed from this board");
  }
  if (scene.files_missing > 0) {
    console.say(
        counted(scene.files_missing, "image") +
        " cannot be shown: the file names them and does not have them. Save the drawing again in Excalidraw, with its "
        "images visible");
  }
  return board.complete ? kOk : kFailed;
}

}  // namespace inkmesh::cli
