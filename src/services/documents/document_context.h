// What all parts of a node's documents share: the time, the settings, the output and the counts of memory.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <random>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/byte_shares.h"
#include "base/throttle.h"
#include "inkmesh/config.h"
#include "inkmesh/types.h"
#include "node/status/document_stats.h"
#include "services/documents/deadlines.h"
#include "services/documents/document_output.h"
#include "services/documents/document_settings.h"

namespace inkmesh::node {

/// A client in a room. No number is used twice. 0: nobody.
using PersonId = std::uint64_t;

inline SharedBytes share_bytes(std::string&& bytes) {
  return std::make_shared<const std::string>(std::move(bytes));
}

/// Memory that clients make the node hold, see HeldBytes.
struct HeldPool {
  ByteShares shares;
  std::uint64_t bytes = 0;
  std::uint64_t bytes_max = UINT64_MAX;
};

struct DocumentContext {
  DocumentContext(ClientName its_name, VisibleStrokes its_visible, const DocumentSizes& its_sizes);

  /// The first rule that matches, or the defaults.
  DocumentRule rule_for(std::string_view room) const;
  /// True while another node is away, and for some seconds after its return: this node may lack large parts of a document.
  bool may_be_behind() const;
  /// A name that nothing else has: for yjs::to_stroke_data(), for example.
  std::string new_update_name() {
    return name + '-' + std::to_string(++last_id);
  }

  const ClientName name;  ///< of this process in the channels of documents
  const VisibleStrokes visible;
  const DocumentSizes sizes;
  DocumentSettings settings;
  MonotonicMs now_ms = 0;
  MonotonicMs away_ms = 0;            ///< when another node was away last; 0: never
  bool lacks_only_witnesses = false;  ///< see Core
  Throttle long_updates;              ///< on their way to the core
  DocumentOutput output;
  Deadlines due;                 ///< of open documents
  RequestId last_id = 0;         ///< of a request to the core, or in a name
  std::size_t served_bytes = 0;  ///< read, merged or sent in this turn
  std::minstd_rand random;
  DroppedMessages dropped;
  std::uint64_t merges = 0;
  std::size_t held_edits = 0;  ///< see HeldEdits

  std::uint64_t documents_bytes = 0;  ///< see CountedBytes
  HeldPool for_messages;              ///< long ones, in both directions
  HeldPool for_people;                ///< what is known of each one
};

/// A part of the memory of open documents, for as long as this object exists.
class CountedBytes {
 public:
  explicit CountedBytes(DocumentContext& context) : all_(context.documents_bytes) {}
  ~CountedBytes() {
    set(0);
  }
  CountedBytes(const CountedBytes&) = delete;
  CountedBytes& operator=(const CountedBytes&) = delete;

  void set(std::size_t bytes) {
    all_ += bytes - std::exchange(bytes_, bytes);
  }
  std::size_t get() const {
    return bytes_;
  }

 private:
  std::uint64_t& all_;
  std::size_t bytes_ = 0;
};

/// Memory that one client makes the node hold, for as long as this object exists. The clients of an address may take half of what is
/// there for all.
class HeldBytes {
 public:
  /// Less is not counted.
  static constexpr std::size_t kCountedBytesMin = std::size_t{64} << 10;

  /// `share`: see ConnOpened.
  HeldBytes(HeldPool& pool, std::uint64_t share) : pool_(pool), share_(share) {}
  ~HeldBytes() {
    static_cast<void>(set(0));
  }
  HeldBytes(const HeldBytes&) = delete;
  HeldBytes& operator=(const HeldBytes&) = delete;

  /// False: the address holds too much, and nothing has changed.
  [[nodiscard]] bool set(std::size_t bytes) {
    return set(bytes, pool_.bytes_max);
  }
  /// The same, but any size is taken while nobody else holds anything. So a message or document within its limit is not refused forever.
  [[nodiscard]] bool set_for_messages(std::size_t bytes) {
    return set(bytes, pool_.bytes == bytes_ ? UINT64_MAX : pool_.bytes_max);
  }

 private:
  bool set(std::size_t bytes, std::uint64_t all);

  HeldPool& pool_;
  const std::uint64_t share_;
  std::size_t bytes_ = 0;
};

}  // namespace inkmesh::node
