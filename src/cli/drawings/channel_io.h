// Reading a whole drawing, and storing its files: for the commands that copy, clear and delete drawings.
#pragma once

#include <functional>
#include <string>

#include "cli/common/commands.h"
#include "cli/common/node_client.h"
#include "cli/common/terminal.h"
#include "cli/drawings/tail.h"
#include "cli/formats/drawing.h"
#include "inkmesh/cursor.h"
#include "inkmesh/types.h"

namespace inkmesh::cli {

/// Gets a line for the operator.
using Report = std::function<void(const std::string&)>;

/// A drawing that a command reads or changes.
struct ChannelSession {
  ClusterConnection::Settings settings;
  Channel channel;
  Report report;
  Report progress;  ///< gets a text such as "12 strokes read"
};

/// `console` must outlive the session. Throws UsageError if the address or the channel is not valid. From now on, Ctrl-C sets
/// stop_asked().
ChannelSession session_of(const ChannelArguments& arguments, Console& console);

/// A client's name that no other client uses, such as draw-5k2m9x1q.
ClientName random_client(const std::string& command);

/// Sends an HTTP request to the connected node. If it is lost or busy, another one gets the request. Throws std::runtime_error
/// if none answers, and after Ctrl-C.
HttpAnswer ask(ClusterConnection& connection, const Report& report,
               const std::function<HttpAnswer(const NodeUrl&)>& request);

enum class Received { complete, incomplete, stopped };
/// Subscribes, and passes on what comes until the node knows that no stroke is missing, or for 10 s after it has sent all that it
/// has. `for_ever`: until Ctrl-C.
Received receive(ClusterConnection& connection, ChannelReader& reader, bool for_ever,
                 const std::function<void(const ReaderNews&)>& take);

/// Reads a drawing without its files. If no node can confirm within 10 s that no stroke is missing, the drawing is not complete.
/// Throws std::runtime_error if the node refuses, and after Ctrl-C.
WholeDrawing read_drawing(const ChannelSession& session, Drawing::Detail detail = Drawing::Detail::with_json);

/// Adds the files that the strokes name, such as images. If a file cannot be read, the drawing is not complete. Throws
/// std::runtime_error if no node answers, and after Ctrl-C.
void read_files(const ChannelSession& session, WholeDrawing& drawing);

/// Stores files in a drawing. Those that it has are not stored twice. Throws std::runtime_error if the node refuses one,
/// and after Ctrl-C.
void store_files(const ChannelSession& session, const DrawnFiles& files);

/// Subscribes to new strokes, and waits until the node knows all others, because a stroke is painted over those that its node has seen.
/// Throws as read_drawing() does.
void subscribe_on_top(ClusterConnection& connection, const ChannelSession& session);

}  // namespace inkmesh::cli
