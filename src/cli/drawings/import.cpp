// inkmesh import: draws what a file has.
#include "cli/drawings/import.h"

#include <algorithm>
#include <stdexcept>
#include <string>
#include <string_view>
#include <vector>

#include "access/client_names.h"
#include "access/encoding.h"
#include "base/text.h"
#include "cli/common/channel_name.h"
#include "cli/common/terminal.h"
#include "cli/common/text_input.h"
#include "cli/common/usage_error.h"
#include "cli/drawings/channel_io.h"
#include "cli/drawings/document.h"
#include "cli/drawings/refusal.h"
#include "cli/formats/drawing.h"
#include "cli/formats/scene.h"

namespace inkmesh::cli {
namespace {

bool shows_import(const ChannelSession& session) {
  const std::vector<DrawnStroke> shown = read_drawing(session).strokes;
  return std::any_of(shown.begin(), shown.end(), [&](const DrawnStroke& stroke) {
    return access::is_name_of(stroke.client, session.settings.client);
  });
}

int import_strokes(const DrawArguments& arguments, const std::string& text, const std::string& name) {
  Console console("import", arguments.quiet);
  ChannelSession session = session_of(arguments, console);
  const DrawingContent content = read_drawing_file(text, name);
  const std::vector<std::string_view>& strokes = content.strokes;
  session.settings.client = importer(arguments.client, arguments.channel, text);
  warn_if_unused(session.settings, session.channel, session.report);
  store_files(session, content.files);
  OrderedPublisher publisher(session, arguments.rate);
  std::size_t known = 0;
  std::string done_and_next = " are acknowledged. The same command continues, and adds no stroke twice";
  if (arguments.file == "-") done_and_next += ", unless its input is a new export from a running cluster";
  publish_all(console, strokes.size(), "stroke", done_and_next, [&](std::size_t index) {
    const auto result = publisher.publish(index + 1, without_step(strokes[index]));
    if (result == OrderedPublisher::Result::known) ++known;
    return result;
  });
  if (known > 0 && known == strokes.size() && !shows_import(session)) throw nothing_drawn(name);
  const std::string files = content.files.empty() ? "" : " and " + counted(content.files.size(), "file");
  console.say("added " + counted(strokes.size() - known, "stroke") + files + " to " + arguments.channel + " as " +
              session.settings.client);
  if (!content.complete) console.warn("STROKES OR FILES MAY BE MISSING, because " + name + " is an incomplete export");
  if (known > 0) {
    console.say(counted(known, "stroke") +
                " had been imported before. Those that were removed since then stay removed: "
                "to draw them again, import with another --client");
  }
  return kOk;
}

int with_remedy(const std::function<int()>& import) {
  try {
    return import();
  } catch (const DrawingDeleted& error) {
    throw std::runtime_error(std::string(error.what()) +
                             ". Its name cannot be used again, so import under another name");
  }
}

}  // namespace

std::runtime_error nothing_drawn(const std::string& name) {
  return std::runtime_error("nothing was drawn: " + name +
                            " had been imported before, and all of it was removed since. "
                            "To draw it again, import with another --client");
}

void publish_all(Console& console, std::size_t count, const char* changes, const std::string& done_and_next,
                 const std::function<OrderedPublisher::Result(std::size_t)>& publish) {
  for (std::size_t done = 0; done < count; ++done) {
    const std::string state = std::to_string(done) + " of " + counted(count, changes);
    console.show(static_cast<double>(done) / static_cast<double>(count), state);
    try {
      if (publish(done) == OrderedPublisher::Result::stopped) throw std::runtime_error("stopped");
    } catch (const DrawingDeleted&) {
      console.clear();
      throw;
    } catch (const std::runtime_error& error) {
      console.clear();
      throw std::runtime_error(std::string(error.what()) + " (" + state + done_and_next + ")");
    }
  }
  console.clear();
}

ClientName importer(const std::string& begin, const Channel& channel, const std::string& content) {
  constexpr std::size_t kDigits = 10;  // 40 bits
  const std::string digits = access::sha256(channel + '\n' + content);
  ClientName name = begin + "-";
  for (const std::size_t half : {std::size_t{0}, kDigits})
    name += epoch_from_bits(std::stoull(digits.substr(half, kDigits), nullptr, 16));
  if (valid_client(name)) return name;
  throw UsageError("--client " + begin + ": expected 1 to 47 of A-Z a-z 0-9 _ . : -");
}

int import_drawing(const DrawArguments& arguments, const std::string& bytes) {
  const std::string name = arguments.file == "-" ? "standard input" : arguments.file;
  if (bytes.empty()) throw UsageError(name + " is empty, so nothing was imported");
  const std::string text = text_of_drawing(bytes, name);
  return with_remedy([&] { return (is_scene(text) ? import_scene : import_strokes)(arguments, text, name); });
}

int run_import(const DrawArguments& arguments) {
  const std::string bytes = read_bytes(arguments.file);
  if (!arguments.room.empty()) return with_remedy([&] { return import_document(arguments, bytes); });
  if (is_document_file(bytes)) {
    throw UsageError((arguments.file == "-" ? "standard input" : arguments.file) +
                     ": this is a Yjs document. Write yjs/ROOM in place of the channel");
  }
  return import_drawing(arguments, bytes);
}

}  // namespace inkmesh::cli
