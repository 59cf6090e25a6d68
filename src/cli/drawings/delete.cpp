// inkmesh delete: deletes a drawing for good.
#include <algorithm>
#include <chrono>
#include <optional>
#include <stdexcept>
#include <string>
#include <thread>

#include "base/percent_encoding.h"
#include "base/reserved_names.h"
#include "base/text.h"
#include "cli/common/channel_name.h"
#include "cli/common/commands.h"
#include "cli/common/json_slice.h"
#include "cli/common/node_client.h"
#include "cli/common/terminal.h"
#include "cli/drawings/channel_io.h"
#include "cli/drawings/document.h"
#include "cli/formats/drawing_file.h"

namespace inkmesh::cli {
namespace {

using Clock = std::chrono::steady_clock;
using std::chrono::milliseconds;

constexpr milliseconds kDeletionTimeout{30'000};
/// How long a node that is busy is asked again.
constexpr milliseconds kDeletionBusyTimeout{30'000};

}  // namespace

void send_delete(const DeleteArguments& arguments) {
  const NodeUrl url = parse_url(arguments.url);
  const std::string target =
      arguments.room.empty() ? "/channels/" + arguments.channel : "/documents/" + percent_encoded(arguments.room);
  const auto deadline = Clock::now() + kDeletionBusyTimeout;
  for (;;) {
    const HttpAnswer answer = http_delete(url, target, kDeletionTimeout, arguments.token);
    if (answer.status == 200) return;
    const bool busy = answer.status == 429 || answer.status == 503;
    if (!busy || Clock::now() >= deadline || stop_asked()) {
      throw std::runtime_error(
          refusal_of(answer, arguments.url, "delete drawings",
                     "this token may not delete " + arguments.channel + ": it needs the right admin"));
    }
    const auto error = slice_object(answer.body);
    const std::uint64_t retry_ms = error ? error->number("retry_ms").value_or(0) : 0;
    std::this_thread::sleep_for(milliseconds(std::clamp<std::uint64_t>(retry_ms, 50, 5'000)));
  }
}

int run_delete(const DeleteArguments& arguments) {
  if (!arguments.room.empty()) return delete_document(arguments);
  Console console("delete", arguments.quiet);
  const ChannelSession session = session_of(arguments, console);
  if (!arguments.yes) require_terminal();
  std::optional<DrawingFile> file;
  if (!arguments.copy.empty()) file.emplace(arguments.copy);
  const auto read = [&] {
    WholeDrawing drawing = read_drawing(session, file ? Drawing::Detail::with_json : Drawing::Detail::without_json);
    if (file) read_files(session, drawing);
    console.clear();
    if (file && !drawing.complete) {
      throw std::runtime_error(
          "nothing was deleted: the copy would lack strokes or files, because a node is down or resyncing. `inkmesh "
          "status` shows which one");
    }
    return drawing;
  };
  WholeDrawing drawing = read();
  // Its strokes do not show whether there is a Yjs document with this name, and a copy of the drawing would lack it.
  const bool may_have_document = has_room_prefix(arguments.channel);
  if (drawing.complete && drawing.cursor.empty() && (!may_have_document || file)) {
    throw std::runtime_error("nothing was deleted: " +
                             explain_unused(arguments.channel, meant_instead_of(session.settings, arguments.channel)));
  }
  if (file) require_no_document(arguments, session);
  if (!arguments.yes) {
    const std::string question = "Delete " + arguments.channel + " with " + (drawing.complete ? "" : "at least ") +
                                 counted(drawing.strokes.size(), "stroke") +
                                 (may_have_document ? " and its Yjs document" : "") +
                                 " permanently? No drawing can ever have this name again." +
                                 (file ? "" : " There is no copy: --export FILE makes one.");
    if (!agreed(question)) {
      console.warn("nothing was deleted");
      return kFailed;
    }
    if (file) drawing = read();  // people may have drawn on
  }
  if (file) {
    file->save(arguments.channel, drawing);
    console.say("wrote " + content_of(drawing) + " to " + arguments.copy);
  }
  send_delete(arguments);
  console.say("deleted " + arguments.channel);
  return kOk;
}

}  // namespace inkmesh::cli
