#include "services/documents/document_outlet.h"

#include <algorithm>
#include <string_view>
#include <utility>

#include "base/websocket_frame.h"

namespace inkmesh::node {
namespace {

constexpr std::size_t kFragmentBytes = std::size_t{32} << 10;
constexpr unsigned kFinalFragment = 0x80;

/// Appends bytes [from, from + size) of the two texts together.
void append_part(std::string& out, std::string_view head, std::string_view body, std::size_t from, std::size_t size) {
  if (from < head.size()) {
    const std::string_view part = head.substr(from, size);
    out.append(part);
    from += part.size();
    size -= part.size();
  }
  if (size > 0) out.append(body.substr(from - head.size(), size));
}

}  // namespace

void DocumentOutlet::push(std::string head, SharedBytes body) {
  own_bytes_ += head.size();
  messages_.push_back({std::move(head), std::move(body)});
}

std::string DocumentOutlet::take(std::size_t bytes) {
  std::string frames;
  while (!messages_.empty() && (frames.empty() || frames.size() < bytes)) {
    const Message& message = messages_.front();
    const std::string_view body = message.body == nullptr ? std::string_view() : *message.body;
    const std::size_t left = message.head.size() + body.size() - sent_;
    const std::size_t size = std::min(left, kFragmentBytes);
    const std::size_t header = frames.size();
    websocket::append_header(sent_ == 0 ? websocket::Opcode::binary : websocket::Opcode::continuation, size, false,
                             frames);
    if (size < left) frames[header] = static_cast<char>(static_cast<unsigned char>(frames[header]) & ~kFinalFragment);
    append_part(frames, message.head, body, sent_, size);
    sent_ += size;
    if (size < left) continue;
    own_bytes_ -= message.head.size();
    messages_.pop_front();
    sent_ = 0;
  }
  return frames;
}

}  // namespace inkmesh::node
