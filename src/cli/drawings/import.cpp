// inkmesh import: draws what a file has.
#include "cli/drawings/import.h"

#include <functional>
#include <stdexcept>
#include <string>
#include <string_view>
#include <utility>

#include "access/client_names.h"
#include "base/text.h"
#include "base/unicode_text.h"
#include "cli/common/channel_name.h"
#include "cli/common/terminal.h"
#include "cli/common/text_input.h"
#include "cli/common/usage_error.h"
#include "cli/drawings/channel_io.h"
#include "cli/drawings/document.h"
#include "cli/drawings/refusal.h"
#include "cli/formats/drawing_file.h"
#include "cli/formats/scene.h"

namespace inkmesh::cli {
namespace {

bool shows_import(const ChannelSession& session) {
  bool shows = false;
  read_drawing(session, Drawing::Detail::without_json).strokes.for_each([&](const DrawnStroke& stroke) {
    shows = shows || access::is_name_of(stroke.client, session.settings.client);
  });
  return shows;
}

std::string name_of_input(const DrawArguments& arguments) {
  return arguments.file == "-" ? "standard input" : arguments.file;
}

/// `author`: has got the text of the file.
int import_strokes(const DrawArguments& arguments, const DrawingContent& content, ImporterName& author) {
  const std::string name = name_of_input(arguments);
  Console console("import", arguments.quiet);
  ChannelSession session = session_of(arguments, console);
  session.settings.client = author.finish(arguments.client);
  warn_if_unused(session.settings, session.channel, session.report);
  store_files(session, content.files);
  std::string done_and_next = " are acknowledged. The same command continues, and adds no stroke twice";
  if (arguments.file == "-") done_and_next += ", unless its input is a new export from a running cluster";
  Spool::Reader strokes(content.strokes);
  Op op = 0;
  std::size_t done = 0;
  std::size_t known = 0;
  const auto next = [&] { return Change{++op, without_step(strokes.next().value())}; };
  const auto answered = [&](const Publisher::Answer& answer) {
    ++done;
    if (answer.is_known) ++known;
  };
  Publishing publishing(session, Publisher::Mode::in_order, arguments.rate);
  publish_all(publishing, {next, [&] { return op == content.stroke_count; }, answered}, console, done,
              content.stroke_count, "stroke", done_and_next);
  if (known > 0 && known == content.stroke_count && !shows_import(session)) throw nothing_drawn(name);
  const std::string files = content.files.empty() ? "" : " and " + counted(content.files.size(), "file");
  console.say("added " + counted(content.stroke_count - known, "stroke") + files + " to " + arguments.channel + " as " +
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

/// Checks the whole file before anything is drawn, and keeps its content in spools, because a pipe can be read only once.
/// `bytes`: the first part of `input`.
int import_lines(const DrawArguments& arguments, std::string bytes, InputFile& input) {
  DrawingReader reader(name_of_input(arguments));
  ImporterName author(arguments.channel);
  TextDecoder decoder;
  for (bool is_last = false; !is_last; bytes = input.next()) {
    is_last = bytes.empty();
    const std::string text = decoder.take(bytes, is_last);
    author.add(text);
    reader.take(text);
  }
  return with_remedy([&] { return import_strokes(arguments, reader.finish(), author); });
}

}  // namespace

std::runtime_error nothing_drawn(const std::string& name) {
  return std::runtime_error("nothing was drawn: " + name +
                            " had been imported before, and all of it was removed since. "
                            "To draw it again, import with another --client");
}

void publish_all(Publishing& publishing, Publishing::Source source, Console& console, const std::size_t& done,
                 std::size_t count, const char* changes, const std::string& done_and_next) {
  const auto state = [&] { return std::to_string(done) + " of " + counted(count, changes); };
  source.show = [&] { console.show(static_cast<double>(done) / static_cast<double>(count), state()); };
  try {
    if (!publishing.run(source)) throw std::runtime_error("stopped");
  } catch (const DrawingDeleted&) {
    console.clear();
    throw;
  } catch (const std::runtime_error& error) {
    console.clear();
    throw std::runtime_error(std::string(error.what()) + " (" + state() + done_and_next + ")");
  }
  console.clear();
}

ImporterName::ImporterName(const Channel& channel) {
  add(channel + '\n');
}

void ImporterName::add(std::string_view content) {
  hash_.add(content);
}

ClientName ImporterName::finish(const std::string& begin) {
  constexpr std::size_t kDigits = 10;  // 40 bits
  const std::string digits = hash_.finish();
  ClientName name = begin + "-";
  for (const std::size_t half : {std::size_t{0}, kDigits})
    name += epoch_from_bits(std::stoull(digits.substr(half, kDigits), nullptr, 16));
  if (valid_client(name)) return name;
  throw UsageError("--client " + begin + ": expected 1 to 47 of A-Z a-z 0-9 _ . : -");
}

int import_drawing(const DrawArguments& arguments, const std::string& bytes) {
  const std::string name = name_of_input(arguments);
  if (bytes.empty()) throw UsageError(name + " is empty, so nothing was imported");
  const std::string text = text_of_drawing(bytes, name);
  if (is_scene(text)) return with_remedy([&] { return import_scene(arguments, text, name); });
  ImporterName author(arguments.channel);
  author.add(text);
  return with_remedy([&] { return import_strokes(arguments, read_drawing_file(text, name), author); });
}

int run_import(const DrawArguments& arguments) {
  InputFile input(arguments.file);
  if (!arguments.room.empty()) return with_remedy([&] { return import_document(arguments, input.rest()); });
  std::string bytes = input.next();
  if (begins_lines(first_line_of(as_utf8(bytes)))) return import_lines(arguments, std::move(bytes), input);
  bytes += input.rest();
  if (is_document_file(bytes))
    throw UsageError(name_of_input(arguments) + ": this is a Yjs document. Write yjs/ROOM in place of the channel");
  return import_drawing(arguments, bytes);
}

}  // namespace inkmesh::cli
