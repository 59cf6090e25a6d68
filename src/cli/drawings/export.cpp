// inkmesh export: writes a drawing to a file.
#include <cstdio>
#include <optional>
#include <string>

#include "base/text.h"
#include "cli/common/channel_name.h"
#include "cli/common/commands.h"
#include "cli/common/terminal.h"
#include "cli/drawings/channel_io.h"
#include "cli/drawings/document.h"
#include "cli/formats/drawing_file.h"

namespace inkmesh::cli {

int run_export(const ExportArguments& arguments) {
  if (!arguments.room.empty()) return export_document(arguments);
  Console console("export", arguments.quiet);
  const ChannelSession session = session_of(arguments, console);
  std::optional<DrawingFile> file;
  if (!arguments.output.empty()) file.emplace(arguments.output);
  WholeDrawing drawing = read_drawing(session);
  if (drawing.complete && drawing.cursor.empty()) {
    console.warn(explain_unused(session.channel, meant_instead_of(session.settings, session.channel)) +
                 " Nothing was written");
    return kUnused;
  }
  read_files(session, drawing);
  console.clear();
  if (file) {
    file->save(arguments.channel, drawing);
  } else {
    write_drawing(stdout, arguments.channel, drawing);
  }
  console.say("wrote " + content_of(drawing) + " of " + arguments.channel +
              (file ? " to " + arguments.output : std::string()));
  if (drawing.complete) return kOk;
  console.warn(
      "STROKES OR FILES MAY BE MISSING in this copy: no reachable node knows the whole "
      "drawing, because a node is down or resyncing. `inkmesh status` shows which one. Export again when it is "
      "back");
  return kFailed;
}

}  // namespace inkmesh::cli
