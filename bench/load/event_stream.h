// Reads the body of a response with server-sent events, as inkmesh writes it: in chunks, with one `data` line per event.
#pragma once

#include <cstddef>
#include <limits>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "generator/fleet.h"
#include "server/chunked_body.h"

namespace inkmesh::bench {

/// True if the head of a response, from its status line to its last header, begins an event stream.
bool begins_event_stream(std::string_view head);

class EventStream {
 public:
  static constexpr std::size_t kEventBytesMax = std::size_t{16} << 20;

  struct Event {
    std::string_view data;  ///< one message of the WebSocket protocol
    std::string_view id;    ///< the cursor after the event; empty if it has none
  };

  /// Takes the next bytes of the body, which may end anywhere. Throws std::runtime_error if they are not valid chunks.
  void add(std::string_view bytes);

  /// The next complete event, which is valid until add(). Skips comments and blocks without data. Throws
  /// std::runtime_error if an event has several `data` lines, or if an incomplete one exceeds kEventBytesMax.
  std::optional<Event> next();

  /// True after the last chunk of the response.
  bool ended() const {
    return ended_;
  }

 private:
  server::ChunkedBody chunks_{std::numeric_limits<std::size_t>::max()};
  std::string text_;      // the content of the chunks
  std::size_t read_ = 0;  // bytes of text_ that next() has passed
  bool ended_ = false;
};

/// The event stream of a channel, for Fleet::follow(). `channel` is not escaped.
std::unique_ptr<MessageStream> events_of(const std::string& channel);

}  // namespace inkmesh::bench
