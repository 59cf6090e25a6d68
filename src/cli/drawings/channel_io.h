// Reading a whole drawing, and publishing into one in order: for the commands that copy, clear and delete drawings.
#pragma once

#include <chrono>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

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
WholeDrawing read_drawing(const ChannelSession& session);

/// Adds the files that the strokes name, such as images. If a file cannot be read, the drawing is not complete. Throws
/// std::runtime_error if no node answers, and after Ctrl-C.
void read_files(const ChannelSession& session, WholeDrawing& drawing);

/// Stores files in a drawing. Those that it has are not stored twice. Throws std::runtime_error if the node refuses one,
/// and after Ctrl-C.
void store_files(const ChannelSession& session, const std::vector<DrawnFile>& files);

/// Publishes strokes one after the other. The next one is sent after the acknowledgement of the last one, so they are
/// painted in this order, also when a node refuses one for some time or is lost.
class OrderedPublisher {
 public:
  /// `per_s_max`: strokes per second; 0: what the node accepts.
  explicit OrderedPublisher(const ChannelSession& session, double per_s_max = 0);
  ~OrderedPublisher();
  OrderedPublisher(const OrderedPublisher&) = delete;
  OrderedPublisher& operator=(const OrderedPublisher&) = delete;

  enum class Result { stored, known, stopped };

  /// Publishes a stroke with `data`, `removes` or both, as JSON, and waits for its acknowledgement. Known: this client has
  /// used the op in an earlier run. Stopped: by Ctrl-C; the stroke may be stored or not. Throws std::runtime_error if the
  /// node refuses it for good.
  Result publish(Op op, std::string_view data, std::string_view removes = {});

 private:
  using Clock = std::chrono::steady_clock;

  void connect(bool paints);
  std::optional<Result> wait_for_answer(Op op);
  void pause(std::chrono::milliseconds duration) const;

  Channel channel_;
  Report report_;
  double per_s_max_;
  ClusterConnection connection_;
  Clock::time_point next_at_;  ///< keeps the publishes below the node's limit
};

}  // namespace inkmesh::cli
