// Short messages between nodes that earlier releases do not know. They travel as signals of the channel of deletions, which no
// client can open: an earlier release has no subscriber for them, and drops them.
#pragma once

#include <string>
#include <utility>

#include "core/cluster/cluster_map.h"
#include "core/cluster/links.h"
#include "inkmesh/mesh_message.h"

namespace inkmesh::core {

class NodeNotes {
 public:
  // The keys of the signals.
  static constexpr const char* kUnfit = "unfit";             ///< see admission.h
  static constexpr const char* kLacks = "lacks";             ///< see repair.h
  static constexpr const char* kHashWanted = "hash-wanted";  ///< see running_hashes.h
  static constexpr const char* kHash = "hash";
  static constexpr const char* kExpunged = "expunged";    ///< see former_readers.h
  static constexpr const char* kList = "list";            ///< see list_change.h
  static constexpr const char* kUncounted = "uncounted";  ///< see Membership::note_uncounted()
  static constexpr const char* kGiving = "giving";        ///< see extra_copies.h
  static constexpr const char* kMayGive = "may-give";
  static constexpr const char* kGive = "give";

  explicit NodeNotes(Links& links) : links_(links) {}

  /// `text`: without quotes, backslashes and control characters, because a signal is JSON.
  void send(NodeIx peer, const char* key, const std::string& text) {
    const std::size_t bytes = 64 + text.size();
    links_.send(peer, SignalMessage{kDeletionsChannel, Signal{"node", key, '"' + text + '"'}}, bytes);
  }
  /// This node has no copy of the first record that the peer wants.
  void send_lacks(NodeIx peer, const Fetch& fetch) {
    send(peer, kLacks, fetch.channel + ' ' + fetch.origin + ' ' + std::to_string(fetch.first));
  }
  static bool is_note(const SignalMessage& message) {
    return message.channel == kDeletionsChannel;
  }
  /// Empty for anything else than a text.
  static std::string text_of(const SignalMessage& message) {
    const std::string& data = message.signal.data;
    return data.size() < 2 || data.front() != '"' ? std::string() : data.substr(1, data.size() - 2);
  }

 private:
  Links& links_;
};

}  // namespace inkmesh::core
