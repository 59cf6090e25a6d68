// The way to one connection of a Yjs client. A document with images can be a message of many megabytes, so long messages leave in
// fragments, as fast as the client reads. Nothing else may come between the fragments of a message (RFC 6455, section 5.4): so all
// messages for the connection wait here while one is being sent.
#pragma once

#include <cstddef>
#include <deque>
#include <string>

#include "inkmesh/types.h"

namespace inkmesh::node {

class DocumentOutlet {
 public:
  /// A message of `head` and then `body`, which connections may share. Null: `head` alone.
  void push(std::string head, SharedBytes body = nullptr);

  /// Whole WebSocket frames with the next part: at least one frame, and further ones while they are shorter than `bytes`. Empty:
  /// nothing waits.
  std::string take(std::size_t bytes);

  bool empty() const {
    return messages_.empty();
  }
  /// Of all messages that wait, without bodies.
  std::size_t own_bytes() const {
    return own_bytes_;
  }

 private:
  struct Message {
    std::string head;
    SharedBytes body;
  };

  std::deque<Message> messages_;
  std::size_t sent_ = 0;  ///< of the first message
  std::size_t own_bytes_ = 0;
};

}  // namespace inkmesh::node
