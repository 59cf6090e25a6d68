#include "cli/common/channel_name.h"

#include <chrono>
#include <optional>
#include <stdexcept>
#include <string_view>
#include <thread>

#include "access/board_name.h"
#include "base/reserved_names.h"
#include "cli/common/json_slice.h"
#include "cli/common/usage_error.h"
#include "services/yjs/room_name.h"

namespace inkmesh::cli {
namespace {

using Clock = std::chrono::steady_clock;
using std::chrono::milliseconds;

constexpr std::string_view kBoardPrefix = "drawing_";
constexpr milliseconds kLookupTimeout{5'000};
/// How long a node may take to learn from the others whether they have strokes.
constexpr milliseconds kLookupCompleteTimeout{3'000};
constexpr milliseconds kLookupPause{100};

constexpr std::string_view kRoomFolder = "yjs/";

bool has_prefix(std::string_view name) {
  return name.substr(0, kBoardPrefix.size()) == kBoardPrefix;
}

/// Nothing: no node says for sure.
std::optional<bool> ask(const ClusterConnection::Settings& settings, const Channel& channel) {
  // The page after the last stroke has the cursor, and no strokes.
  const std::string target = "/channels/" + channel + "/strokes?since=" + std::to_string(kNumberMax);
  const auto deadline = Clock::now() + kLookupCompleteTimeout;
  for (;;) {
    const HttpAnswer answer = http_get(settings.url, target, kLookupTimeout, settings.token);
    const auto page = answer.status == 200 ? slice_object(answer.body) : std::nullopt;
    if (!page) return std::nullopt;
    const auto cursor = slice_object(page->raw("cursor"));
    if (cursor && !cursor->members().empty()) return true;
    if (page->flag("complete")) return false;
    if (Clock::now() >= deadline) return std::nullopt;
    std::this_thread::sleep_for(kLookupPause);
  }
}

}  // namespace

Channel channel_named(const std::string& text) {
  if (valid_client_channel(text)) return text;
  if (const std::string room = room_named(text); !room.empty()) return yjs::drawing_of_room(room);
  // People who know the channels of boards write the prefix before a name that needs another form: "drawing_class 7b".
  const auto channel = channel_of_board(has_prefix(text) ? text.substr(kBoardPrefix.size()) : text);
  if (text.empty() || !channel) {
    throw UsageError(
        "\"" + text +
        "\": expected a channel of 1 to 128 of A-Z a-z 0-9 _ . : -, the name of a board, or the address of its "
        "page. This name is " +
        (text.empty() ? "empty" : "too long, or not UTF-8"));
  }
  return *channel;
}

std::string room_named(const std::string& text) {
  if (text.substr(0, kRoomFolder.size()) != kRoomFolder) return {};
  std::string room = text.substr(kRoomFolder.size());
  if (room.empty() || room.size() > kRoomBytesMax) throw UsageError(text + ": a room's name has 1 to 1000 bytes");
  return room;
}

bool is_used(const ClusterConnection::Settings& settings, const Channel& channel) {
  try {
    return ask(settings, channel).value_or(true);
  } catch (const std::runtime_error&) {  // the command itself says why the node does not answer
    return true;
  }
}

Channel meant_instead_of(const ClusterConnection::Settings& settings, const Channel& channel) {
  const Channel other =
      has_prefix(channel) ? channel.substr(kBoardPrefix.size()) : channel_of_board(channel).value_or(Channel());
  try {
    return valid_client_channel(other) && ask(settings, other).value_or(false) ? other : Channel();
  } catch (const std::runtime_error&) {  // a hint is not worth a failure
    return {};
  }
}

void warn_if_unused(const ClusterConnection::Settings& settings, const Channel& channel,
                    const std::function<void(const std::string&)>& report) {
  // Boards are drawn on for the first time every day.
  if (has_prefix(channel) || is_used(settings, channel)) return;
  const Channel meant = meant_instead_of(settings, channel);
  if (meant.empty()) return;
  report("nobody has ever drawn on the channel " + channel + ". The board \"" + channel + "\" is the channel " + meant +
         ". This command draws into " + channel + " all the same. If you meant " + meant + ", `inkmesh clear " +
         settings.url.text() + " " + channel + "` removes the strokes again");
}

void warn_if_no_board(const Channel& channel, const std::function<void(const std::string&)>& report) {
  if (has_prefix(channel)) return;
  report("the board \"" + channel + "\" does not show the channel " + channel + ": its channel is " +
         channel_of_board(channel).value_or(Channel(kBoardPrefix) + "…"));
}

void refuse_encrypted_board(const Channel& channel) {
  const std::string prefix = std::string(board::kPrefix) + std::string(board::kEncrypted);
  if (channel.compare(0, prefix.size(), prefix) != 0) return;
  throw UsageError(channel +
                   " is an encrypted board, and this command cannot encrypt: nobody would see the drawing. Draw on the "
                   "board's page instead, where shapes of Excalidraw can be pasted");
}

std::string explain_unused(const Channel& channel, const Channel& meant) {
  const std::string text = "nobody has ever drawn on the channel " + channel + ". ";
  if (has_room_prefix(channel)) {
    return text + "If you mean the document of a room, write yjs/ROOM, with the name that its app uses.";
  }
  if (meant.empty()) return text + "Is the name right?";
  if (!has_prefix(meant)) return text + "There are strokes on " + meant + ": use that name if you mean it.";
  return text + "The board \"" + channel + "\" is the channel " + meant + ": use that name.";
}

}  // namespace inkmesh::cli
