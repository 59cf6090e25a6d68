#include "cli/drawings/document.h"

#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <cstdio>
#include <optional>
#include <stdexcept>
#include <utility>
#include <variant>
#include <vector>

#include "base/percent_encoding.h"
#include "base/reserved_names.h"
#include "cli/common/node_client.h"
#include "cli/common/terminal.h"
#include "cli/common/usage_error.h"
#include "cli/drawings/channel_io.h"
#include "cli/formats/drawing.h"
#include "yjs/room_name.h"
#include "yjs/update.h"

namespace inkmesh::cli {
namespace {

constexpr std::chrono::milliseconds kDocumentTimeout{30'000};
/// Nodes take 10 MiB and yjs::kPartsMax parts at once.
constexpr std::size_t kPieceBytes = std::size_t{8} << 20;
constexpr std::size_t kPieceParts = yjs::kPartsMax / 2;
/// A file of the user may have more.
constexpr std::size_t kAllParts = SIZE_MAX;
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

[[noreturn]] void fail(const HttpAnswer& answer, const ChannelArguments& arguments) {
  const std::string message = answer.message();
  if (answer.status == 404) {
    throw std::runtime_error(arguments.url +
                             " has no documents: its release of inkmesh is too old, or it is not a node");
  }
  throw std::runtime_error("the node refuses this: " +
                           (message.empty() ? "HTTP status " + std::to_string(answer.status) : message));
}

ReadDocument read_document(const ChannelArguments& arguments, const ChannelSession& session) {
  ClusterConnection connection(session.settings, session.report);
  HttpAnswer answer = ask(connection, session.report, [&](const NodeUrl& url) {
    return http_get(url, target_of(arguments), kDocumentTimeout, arguments.token);
  });
  connection.close();
  if (answer.status != 200) fail(answer, arguments);
  const bool is_empty = answer.body == yjs::write({});
  return {std::move(answer.body), answer.complete, is_empty};
}

std::string unused(const ChannelArguments& arguments) {
  return "nobody has ever written in the room \"" + arguments.room + "\". Is the name right?";
}

/// The update as several ones that are small enough for a node. Yjs takes them in this order.
std::vector<std::string> pieces_of(const yjs::Update& update) {
  std::vector<std::string> pieces;
  yjs::Update piece;
  std::size_t bytes = 0;
  const auto make_room = [&](std::size_t next_bytes) {
    if (piece.empty() || (bytes + next_bytes <= kPieceBytes && piece.parts() < kPieceParts)) return;
    pieces.push_back(yjs::write(piece));
    piece = {};
    bytes = 0;
  };
  for (const yjs::Struct& one : update.structs) {
    make_room(one.bytes.size());
    piece.structs.push_back(one);
    bytes += one.bytes.size() + sizeof one;
  }
  for (const yjs::ClockRange& deletion : update.deletions) {
    make_room(0);
    piece.deletions.push_back(deletion);
  }
  pieces.push_back(yjs::write(piece));
  return pieces;
}

}  // namespace

int export_document(const ExportArguments& arguments) {
  if (arguments.output.empty() && ::isatty(STDOUT_FILENO) != 0) {
    throw UsageError("a document is not text for a terminal: --output names a file for it");
  }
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
  const auto read = yjs::read(bytes, kAllParts);
  if (const auto* const refusal = std::get_if<yjs::Refusal>(&read)) {
    throw UsageError(
        name + ": expected an update of Yjs, as 'inkmesh export' writes it and Y.encodeStateAsUpdate() returns it: " +
        refusal->reason);
  }
  Console console("import", arguments.quiet);
  const ChannelSession session = session_of(arguments, console);
  ClusterConnection connection(session.settings, session.report);
  const std::vector<std::string> pieces = pieces_of(std::get<yjs::Update>(read));
  for (std::size_t done = 0; done < pieces.size(); ++done) {
    console.show(static_cast<double>(done) / static_cast<double>(pieces.size()), size_text(bytes.size()));
    const HttpAnswer answer = ask(connection, session.report, [&](const NodeUrl& url) {
      return http_post(url, target_of(arguments), "application/octet-stream", pieces[done], kDocumentTimeout,
                       arguments.token);
    });
    if (answer.status != 201) fail(answer, arguments);
  }
  connection.close();
  console.clear();
  console.say("merged " + size_text(bytes.size()) + " into the room " + arguments.room);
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
                                 ") for good? No room can ever have this name again." +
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
  if (!arguments.room.empty()) throw UsageError("yjs/" + arguments.room + " is a document of Yjs. " + instead);
}

bool is_document_file(const std::string& bytes) {
  return std::holds_alternative<yjs::Update>(yjs::read(bytes, kAllParts));
}

}  // namespace inkmesh::cli
