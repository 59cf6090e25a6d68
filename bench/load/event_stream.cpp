#include "load/event_stream.h"

#include <stdexcept>

namespace inkmesh::bench {
namespace {

/// `block`: lines that all end with a line feed.
EventStream::Event fields_of(std::string_view block) {
  constexpr std::string_view kData = "data: ";
  constexpr std::string_view kId = "id: ";
  EventStream::Event event;
  while (!block.empty()) {
    const auto line = block.substr(0, block.find('\n'));
    block.remove_prefix(line.size() + 1);
    if (line.starts_with(kId)) event.id = line.substr(kId.size());
    if (!line.starts_with(kData)) continue;
    if (!event.data.empty()) throw std::runtime_error("received an event with several data lines");
    event.data = line.substr(kData.size());
  }
  return event;
}

class ChannelEvents final : public MessageStream {
 public:
  explicit ChannelEvents(const std::string& channel) : path_("/channels/" + channel + "/events") {}

  std::string request(const std::string& headers) const override {
    return "GET " + path_ + " HTTP/1.1\r\n" + headers + "Accept: text/event-stream\r\n\r\n";
  }
  bool is_accepted(std::string_view head) const override {
    return begins_event_stream(head);
  }
  bool read(std::string_view bytes, const std::function<void(std::string_view)>& take) override {
    events_.add(bytes);
    while (const auto event = events_.next()) {
      if (event->id.empty() && event->data.starts_with(R"({"type":"stroke)")) {
        throw RunFailed("received strokes in an event without an id");
      }
      take(event->data);
    }
    return !events_.ended();
  }

 private:
  const std::string path_;
  EventStream events_;
};

}  // namespace

std::unique_ptr<MessageStream> events_of(const std::string& channel) {
  return std::make_unique<ChannelEvents>(channel);
}

bool begins_event_stream(std::string_view head) {
  return head.starts_with("HTTP/1.1 200") && head.find("\r\nContent-Type: text/event-stream") != std::string_view::npos;
}

void EventStream::add(std::string_view bytes) {
  using Chunks = server::ChunkedBody::Result;
  text_.erase(0, read_);
  read_ = 0;
  const Chunks result = chunks_.read(bytes, text_);
  ended_ = result == Chunks::complete;
  if (!ended_ && result != Chunks::incomplete) throw std::runtime_error("received an event stream with invalid chunks");
}

std::optional<EventStream::Event> EventStream::next() {
  while (true) {
    const auto rest = std::string_view(text_).substr(read_);
    const auto end = rest.find("\n\n");
    if (end == std::string_view::npos) {
      if (rest.size() > kEventBytesMax) throw std::runtime_error("received an event that is too large");
      return std::nullopt;
    }
    read_ += end + 2;
    if (const Event event = fields_of(rest.substr(0, end + 1)); !event.data.empty()) return event;
  }
}

}  // namespace inkmesh::bench
