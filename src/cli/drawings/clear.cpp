// inkmesh clear: removes everything that is on a drawing.
#include <stdexcept>
#include <string>
#include <vector>

#include "base/reserved_names.h"
#include "base/text.h"
#include "cli/common/channel_name.h"
#include "cli/common/commands.h"
#include "cli/common/terminal.h"
#include "cli/drawings/channel_io.h"
#include "cli/drawings/document.h"
#include "cli/drawings/publisher.h"
#include "cli/formats/drawing.h"

namespace inkmesh::cli {

int run_clear(const ClearArguments& arguments) {
  refuse_document(
      arguments,
      "Editors would send a cleared text again. Delete the text in an editor, or the document with 'inkmesh delete'");
  Console console("clear", arguments.quiet);
  ChannelSession session = session_of(arguments, console);
  session.settings.client = random_client("clear");
  if (!arguments.yes) require_terminal();
  const WholeDrawing drawing = read_drawing(session, Drawing::Detail::without_json);
  console.clear();
  if (!drawing.complete) {
    console.warn(
        "this node may lack strokes, because other nodes are down. Strokes that it does not know stay on the drawing, "
        "so clear it again when `inkmesh status` shows no problem");
    if (drawing.strokes.empty()) return kFailed;
  }
  const std::string strokes = counted(drawing.strokes.size(), "stroke");
  if (drawing.strokes.empty()) {
    const Channel meant = drawing.cursor.empty() ? meant_instead_of(session.settings, arguments.channel) : Channel();
    const bool is_other = !meant.empty() || (drawing.cursor.empty() && has_room_prefix(arguments.channel));
    console.say(is_other ? explain_unused(arguments.channel, meant) : arguments.channel + " is empty");
    return is_other ? kUnused : kOk;
  }
  if (!arguments.yes &&
      !agreed("Remove " + strokes + " from " + arguments.channel +
              ", for everybody? The history keeps them for some days. `inkmesh export` makes a copy.")) {
    console.warn("nothing was removed");
    return kFailed;
  }
  // Gaps keep `removes` forever, so origins that an earlier clear has emptied are not named again.
  const std::vector<std::string> removals = removals_up_to(drawing.last_left);
  Op op = 0;
  const auto next = [&] {
    const std::string& removes = removals[op];
    return Change{++op, {}, removes};
  };
  if (!Publishing(session, Publisher::Mode::fresh).run({next, [&] { return op == removals.size(); }}))
    throw std::runtime_error("stopped. A part of the drawing may be removed: the same command removes the rest");
  console.say("removed " + strokes + " from " + arguments.channel);
  return drawing.complete ? kOk : kFailed;
}

}  // namespace inkmesh::cli
