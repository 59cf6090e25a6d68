#include "cli/drawings/document.h"

#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <cstdio>
#include <optional>
#include <stdexcept>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include "base/percent_encoding.h"
#include "base/reserved_names.h"
#include "base/text.h"
#include "cli/common/node_client.h"
#include "cli/common/terminal.h"
#include "cli/common/usage_error.h"
#include "cli/drawings/channel_io.h"
#include "cli/drawings/refusal.h"
#include "cli/formats/drawing_file.h"
#include "inkmesh/problem_codes.h"
#include "services/yjs/combine.h"
#include "services/yjs/compact.h"
#include "services/yjs/comparison.h"
#include "services/yjs/outline.h"
#include "services/yjs/room_name.h"
#include "services/yjs/update.h"
#include "services/yjs/update_reader.h"

namespace inkmesh::cli {
namespace {

constexpr std::chrono::milliseconds kDocumentTimeout{30'000};
/// Well below the default of limits.document_message, and small enough for nodes to merge.
constexpr yjs::PieceSize kPieceSize{std::size_t{4} << 20, yjs::kPartsMax / 2};
/// A server that refuses this little has another reason than the size.
constexpr std::size_t kPieceBytesMin = 1'024;
/// A file of the user may have more than a node takes at once.
constexpr std::size_t kAllRanges = SIZE_MAX;
constexpr const char* kMayMiss =
    "because a node is down or resyncing. `inkmesh status` shows which one. Export again when it is back";

std::string target_of(const ChannelArguments& arguments) {
  return "/documents/" + percent_encoded(arguments.room);
}

struct ReadDocument {
  std::string update;
  bool complete = false;  ///< false: nodes that do not answer may have more
  bool is_empty = false;  ///< nobody has ever written in the room
};

std::string refusal_text(const HttpAnswer& answer, const ChannelArguments& arguments) {
  if (answer.status == 404)
    return without_secrets(arguments.url) + " has no documents: it is not the client address of a node";
  const std::string message = answer.message();
  return "the node refuses this: " + (message.empty() ? "HTTP status " + std::to_string(answer.status) : message);
}

HttpAnswer get_document(const NodeUrl& url, const ChannelArguments& arguments) {
  return http_get(url, target_of(arguments), kDocumentTimeout, arguments.token, HttpSize::large);
}

ReadDocument read_document(const ChannelArguments& arguments, const ChannelSession& session) {
  ClusterConnection connection(session.settings, session.report);
  HttpAnswer answer = ask(connection, session.report, [&](const NodeUrl& url) { return get_document(url, arguments); });
  connection.close();
  if (answer.status != 200) throw_refusal(answer.code(), refusal_text(answer, arguments));
  const bool is_empty = answer.body == yjs::write({});
  return {std::move(answer.body), answer.complete, is_empty};
}

std::string unused(const ChannelArguments& arguments) {
  return "nobody has ever written in the room \"" + arguments.room + "\". Is the name right?";
}

// ---- import ---------------------------------------------------------------------------------------------------------

/// Throws a UsageError if the file is no update.
yjs::Outline outline_of_file(const std::string& bytes, const std::string& name) {
  auto read = yjs::outline_of(bytes, kAllRanges);
  const auto* const refusal = std::get_if<yjs::Refusal>(&read);
  auto* const outline = std::get_if<yjs::Outline>(&read);
  // Any file that starts with two zeros is an empty update with trailing bytes.
  if (outline != nullptr && (outline->trailing_bytes == 0 || !outline->empty())) return std::move(*outline);
  throw UsageError(
      name + ": expected an update of Yjs, as 'inkmesh export' writes it and Y.encodeStateAsUpdate() returns it: " +
      (refusal != nullptr ? refusal->reason : "bytes behind the end"));
}

struct RoomComparison {
  yjs::Comparison file;
  bool complete = false;  ///< false: nodes that do not answer may have more of the room
};

/// Nothing: the room cannot be read now. An import does not depend on that, so it is not tried for long.
std::optional<HttpAnswer> try_to_read(const ChannelArguments& arguments, ClusterConnection& connection,
                                      const Report& report) {
  constexpr int kTriesMax = 2;
  int tries = 0;
  HttpAnswer answer = ask(connection, report, [&](const NodeUrl& url) {
    return ++tries <= kTriesMax ? get_document(url, arguments) : HttpAnswer();
  });
  if (answer.status != 200) return std::nullopt;
  return answer;
}

std::optional<RoomComparison> compare_with_room(const std::string& bytes, const yjs::Outline& outline,
                                                const std::optional<HttpAnswer>& room) {
  if (!room) return std::nullopt;
  const auto of_room = yjs::outline_of(room->body, kAllRanges);
  if (!std::holds_alternative<yjs::Outline>(of_room)) return std::nullopt;
  return RoomComparison{yjs::compare(bytes, outline, std::get<yjs::Outline>(of_room)), room->complete};
}

/// The clocks that the file deletes and still has the content of, sorted. Snapshots need that content to show old versions.
yjs::ClockRanges history_of(const std::string& bytes, const yjs::Outline& outline) {
  yjs::ClockRanges history;
  yjs::UpdateReader reader(bytes);
  yjs::Compactor compactor(outline.deletions);
  for (yjs::Struct part; reader.next_struct(part);) {
    if (!part.has_content()) continue;
    compactor.add(part, false, [&](const yjs::Struct& piece) {
      if (!piece.has_content()) yjs::append(history, piece.range());
    });
  }
  yjs::sort_and_join(history);
  return history;
}

bool has_dropped_any(const std::string& document, const yjs::ClockRanges& history) {
  yjs::UpdateReader reader(document);
  for (yjs::Struct part; reader.next_struct(part);) {
    if (!part.has_content() && yjs::overlaps(history, part.range())) return true;
  }
  return false;
}

/// How to raise the limit on a body, if the answer says that the body is over it. Otherwise null. A full document is 413 too, but has
/// no problem code. A proxy sends no message.
const char* advice_on_body_limit(const HttpAnswer& answer) {
  if (answer.status != 413) return nullptr;
  if (answer.message().empty()) return "Raise the body limit of the proxy in front of the node";
  if (answer.problem() == ProblemCode::body_too_large) return "Raise limits.document_message";
  return nullptr;
}

/// Sends the file in pieces that the node takes. Throws if it refuses one.
void send_file(const std::string& bytes, const ChannelArguments& arguments, ClusterConnection& connection,
               const Report& report, Console& console) {
  const std::vector<SharedBytes> file{SharedBytes(SharedBytes(), &bytes)};  // does not own the bytes
  yjs::Selection everything;
  everything.keeps_deleted = true;  // the rules of the room decide
  yjs::PieceSize size = kPieceSize;
  std::vector<std::string> pieces = yjs::combine(file, everything, size);
  bool has_stored = false;
  for (std::size_t done = 0; done < pieces.size();) {
    console.show(static_cast<double>(done) / static_cast<double>(pieces.size()), size_text(bytes.size()));
    const HttpAnswer answer = ask(connection, report, [&](const NodeUrl& url) {
      return http_post(url, target_of(arguments), "application/octet-stream", pieces[done], kDocumentTimeout,
                       arguments.token, HttpSize::large);
    });
    if (answer.status == 201) {
      has_stored = true;
      ++done;
      continue;
    }
    const std::size_t refused_bytes = pieces[done].size();
    const char* const advice = advice_on_body_limit(answer);
    const bool is_too_large = advice != nullptr && refused_bytes >= kPieceBytesMin;
    if (!is_too_large || refused_bytes > size.bytes) {
      throw_refusal(answer.code(),
                    refusal_text(answer, arguments) +
                        (is_too_large ? ". The file has a single value of " + size_text(refused_bytes) +
                                            ", which cannot be cut. " + advice
                                      : "") +
                        (has_stored ? ". A part of the file is stored: the same command completes it later" : ""));
    }
    // Nodes do not store again what they have, so all pieces are sent again.
    size.bytes = refused_bytes / 2;
    pieces.clear();
    pieces = yjs::combine(file, everything, size);
    done = 0;
  }
}

std::string shell_word(const std::string& text) {
  constexpr const char* kPlain = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789_-.,:/@%+=";
  if (text.find_first_not_of(kPlain) == std::string::npos) return text;
  std::string word = "'";
  for (const char c : text)
    word += c == '\'' ? std::string("'\\''") : std::string(1, c);
  return word + "'";
}

std::string restore_command(const DrawArguments& arguments) {
  std::string room = arguments.room + "-restored";
  if (room.size() > kRoomBytesMax) room = "restored";
  return "inkmesh import " + shell_word(without_secrets(arguments.url)) + " " + shell_word("yjs/" + room) + " " +
         shell_word(arguments.file) + (arguments.stay ? " --stay" : "");
}

/// `has_history`: see history_of().
void report_import(const std::optional<RoomComparison>& comparison, std::size_t bytes, bool has_history,
                   const DrawArguments& arguments, Console& console) {
  const std::string merged = "merged " + size_text(bytes) + " into the room " + arguments.room;
  const std::string restore = "To restore the file as it is, import it into a new room" +
                              std::string(has_history ? " that has the rule keep_deleted" : "") +
                              (arguments.token.empty() ? "" : ", with a token for that room") + ":\n  " +
                              restore_command(arguments);
  if (!comparison) {
    console.say(merged +
                ". The room could not be read, so it is unknown how much was new. Content that was deleted in the room "
                "does not come back. " +
                restore);
    return;
  }
  switch (comparison->file.news) {
    case yjs::Comparison::News::all:
      console.say(merged + ": all of it was new");
      break;
    case yjs::Comparison::News::some:
      console.say(merged + ": some of it was new, and the room had the rest");
      break;
    case yjs::Comparison::News::none:
      console.say("nothing was new: the room " + arguments.room + " already had every edit in the file");
      break;
  }
  if (!comparison->complete) {
    console.say("a node is down or resyncing, so the room may have more edits and deletions than were compared");
  }
  if (comparison->file.has_deleted_content) {
    console.warn("content of the file was deleted or overwritten in the room since, and it did NOT come back. " +
                 restore);
  }
}

/// Nodes do not tell their rules, so this looks at what the room has kept. `room`: as read after the import.
void report_history(const yjs::ClockRanges& history, const std::optional<HttpAnswer>& room, Console& console) {
  if (room && !has_dropped_any(room->body, history)) return;
  console.warn(
      std::string("the file has deleted content, which snapshots need to show old versions. ") +
      (room ? "The room did NOT keep it" : "The room could not be read, so it is unknown whether it kept that") +
      ". If the app shows old versions, keep the file, and import it into a new room that has the rule "
      "keep_deleted under `documents` in the cluster file of every node");
}

}  // namespace

void require_output_for_document(const ExportArguments& arguments) {
  if (arguments.output.empty() && ::isatty(STDOUT_FILENO) != 0) {
    throw UsageError("a document is not text for a terminal: --output names a file for it");
  }
}

int export_document(const ExportArguments& arguments) {
  require_output_for_document(arguments);
  Console console("export", arguments.quiet);
  const ChannelSession session = session_of(arguments, console);
  std::optional<DrawingFile> file;
  if (!arguments.output.empty()) file.emplace(arguments.output);
  const ReadDocument document = read_document(arguments, session);
  if (document.is_empty) {
    console.warn(unused(arguments) + " Nothing was written");
    return kUnused;
  }
  if (file) {
    file->save(document.update);
  } else if (std::fwrite(document.update.data(), 1, document.update.size(), stdout) != document.update.size()) {
    refuse_output();
  }
  console.say("wrote " + size_text(document.update.size()) + " of the room " + arguments.room +
              (file ? " to " + arguments.output : std::string()));
  if (document.complete) return kOk;
  console.warn(std::string("EDITS MAY BE MISSING in this copy, ") + kMayMiss);
  return kFailed;
}

int import_document(const DrawArguments& arguments, const std::string& bytes) {
  const std::string name = arguments.file == "-" ? "standard input" : arguments.file;
  const yjs::Outline outline = outline_of_file(bytes, name);
  Console console("import", arguments.quiet);
  if (outline.trailing_bytes > 0) {
    console.warn(name + " has " + size_text(outline.trailing_bytes) +
                 " behind the end of its update. These bytes are not imported, and Yjs ignores them too");
  }
  const ChannelSession session = session_of(arguments, console);
  ClusterConnection connection(session.settings, session.report);
  const auto comparison = compare_with_room(bytes, outline, try_to_read(arguments, connection, session.report));
  send_file(bytes, arguments, connection, session.report, console);
  const yjs::ClockRanges history = history_of(bytes, outline);
  const auto room = history.empty() ? std::nullopt : try_to_read(arguments, connection, session.report);
  connection.close();
  console.clear();
  report_import(comparison, bytes.size(), !history.empty(), arguments, console);
  if (!history.empty()) report_history(history, room, console);
  return kOk;
}

void require_no_document(const DeleteArguments& arguments, const ChannelSession& session) {
  if (!has_room_prefix(arguments.channel)) return;
  std::string encoded = arguments.channel.substr(kRoomPrefix.size());
  const bool is_digest = encoded.rfind("::", 0) == 0;
  std::replace(encoded.begin(), encoded.end(), ':', '%');
  DeleteArguments of_room = arguments;
  const bool has_room = append_percent_decoded(of_room.room, encoded) && !of_room.room.empty() &&
                        yjs::drawing_of_room(of_room.room) == arguments.channel;
  if (!is_digest && (!has_room || read_document(of_room, session).is_empty)) return;
  throw std::runtime_error("nothing was deleted: the document of a room would go with " + arguments.channel +
                           ", and the copy would lack it. Copy both with `inkmesh export`, the document as yjs/" +
                           (is_digest ? "ROOM" : of_room.room) + ". Then delete without --export");
}

int delete_document(const DeleteArguments& arguments) {
  Console console("delete", arguments.quiet);
  const ChannelSession session = session_of(arguments, console);
  if (!arguments.yes) require_terminal();
  std::optional<DrawingFile> file;
  if (!arguments.copy.empty()) file.emplace(arguments.copy);
  ReadDocument document = read_document(arguments, session);
  if (document.is_empty) throw std::runtime_error("nothing was deleted: " + unused(arguments));
  if (!arguments.yes) {
    const std::string question = "Delete the document of the room " + arguments.room + " (" +
                                 size_text(document.update.size()) +
                                 ") permanently? No room can ever have this name again." +
                                 (file ? "" : " There is no copy: --export FILE makes one.");
    if (!agreed(question)) {
      console.warn("nothing was deleted");
      return kFailed;
    }
    if (file) document = read_document(arguments, session);  // people may have gone on
  }
  if (file) {
    if (!document.complete) {
      throw std::runtime_error(std::string("nothing was deleted: the copy would lack edits, ") + kMayMiss);
    }
    file->save(document.update);
    console.say("wrote " + size_text(document.update.size()) + " to " + arguments.copy);
  }
  send_delete(arguments);
  console.say("deleted the document of the room " + arguments.room);
  return kOk;
}

void refuse_document(const ChannelArguments& arguments, const std::string& instead) {
  if (!arguments.room.empty()) throw UsageError("yjs/" + arguments.room + " is a Yjs document. " + instead);
}

bool is_document_file(const std::string& bytes) {
  const auto read = yjs::outline_of(bytes, kAllRanges);
  const auto* const outline = std::get_if<yjs::Outline>(&read);
  return outline != nullptr && outline->trailing_bytes == 0;
}

}  // namespace inkmesh::cli
