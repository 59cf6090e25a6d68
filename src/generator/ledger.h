// Checks deliveries: every subscriber must receive the strokes of every publisher of its channel as 1, 2, 3…
#pragma once

#include <cstdint>
#include <string>
#include <unordered_set>
#include <vector>

namespace inkmesh::bench {

/// Numbers of deliveries.
struct Faults {
  void add(const Faults& other);
  /// Such as "2 lost, 1 repeated". Empty if there is none.
  std::string text() const;

  std::uint64_t lost = 0;
  std::uint64_t repeated = 0;
  std::uint64_t reordered = 0;
  std::uint64_t foreign = 0;  ///< of a stroke that nobody has drawn in that channel
};

class Ledger {
 public:
  /// Adds a publisher and returns its number, which its strokes carry.
  std::uint32_t add_publisher(std::uint32_t channel);
  /// Adds a subscriber, which must receive all later strokes of the channel and no earlier ones. Add all publishers
  /// of the channel first.
  std::uint32_t add_subscriber(std::uint32_t channel);

  /// The next sequence number of the publisher, from 1.
  std::uint32_t next_seq(std::uint32_t publisher);
  std::uint32_t sent(std::uint32_t publisher) const {
    return publishers_[publisher].sent;
  }

  /// Records a received stroke. False if it is not the next one of its publisher, or not of this channel.
  bool delivered(std::uint32_t subscriber, std::uint32_t publisher, std::uint32_t seq) {
    if (publisher >= publishers_.size()) return count_foreign();
    const auto& from = publishers_[publisher];
    auto& to = subscribers_[subscriber];
    if (from.channel != to.channel || seq > from.sent) return count_foreign();
    std::uint32_t& expected = next_[to.first + from.slot];
    if (seq != expected) return count_wrong(subscriber, publisher, seq, expected);
    ++expected;
    ++delivered_;
    return true;
  }

  std::uint64_t strokes() const {
    return strokes_;
  }
  /// The number of expected deliveries.
  std::uint64_t expected() const {
    return expected_total_;
  }
  std::uint64_t delivered() const {
    return delivered_;
  }
  bool complete() const {
    return delivered_ == expected_total_ && missing_.empty();
  }

  /// Empty if everything is right. Otherwise the number of strokes that are lost, repeated, out of order or unexpected.
  std::string verdict() const {
    return faults().text();
  }
  /// All that has not arrived counts as lost.
  Faults faults() const;
  /// The deliveries that have not arrived, although a later one of their publisher has.
  std::uint64_t skipped() const {
    return missing_.size();
  }
  /// The other deliveries that have not arrived.
  std::uint64_t awaited() const {
    return expected_total_ - delivered_ - skipped();
  }

 private:
  struct Publisher {
    std::uint32_t channel;
    std::uint32_t slot;  ///< index among the publishers of its channel
    std::uint32_t sent;
  };
  struct Subscriber {
    std::uint32_t channel;
    std::size_t first;  ///< index in next_ for the first publisher of its channel
  };
  struct Channel {
    std::vector<std::uint32_t> publishers;  ///< by slot
    std::uint32_t subscribers = 0;
  };

  Channel& channel(std::uint32_t number);
  bool count_foreign();
  bool count_wrong(std::uint32_t subscriber, std::uint32_t publisher, std::uint32_t seq, std::uint32_t& expected);

  std::vector<Channel> channels_;
  std::vector<Publisher> publishers_;
  std::vector<Subscriber> subscribers_;
  std::vector<std::uint32_t> next_;          ///< the next sequence number, by subscriber and publisher
  std::unordered_set<std::string> missing_;  ///< skipped strokes; empty in successful runs
  std::uint64_t strokes_ = 0;
  std::uint64_t expected_total_ = 0;
  std::uint64_t delivered_ = 0;
  std::uint64_t reordered_ = 0;
  std::uint64_t repeated_ = 0;
  std::uint64_t foreign_ = 0;
};

}  // namespace inkmesh::bench
