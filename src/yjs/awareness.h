// Awareness: names and cursors of the people in a document. Each Yjs client has one entry, and counts its changes with a
// clock.
//
// Clients send back what they hear, so entries travel in circles until somebody drops them. The rules here are those of
// y-protocols: an entry replaces another one if its clock is higher. With the same clock, it does so only if it ends the
// entry.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include "yjs/clocks.h"

namespace inkmesh::yjs {

constexpr std::size_t kAwarenessStateBytes = std::size_t{16} * 1024;
constexpr std::size_t kAwarenessEntriesMax = 1'000;
/// Of all states in a document.
constexpr std::size_t kAwarenessBytesMax = std::size_t{1} << 20;

struct AwarenessEntry {
  YjsClient client = 0;
  std::uint64_t clock = 0;
  /// A JSON object. Empty: the person has left, which Yjs writes as `null`.
  std::string state;

  friend bool operator==(const AwarenessEntry& a, const AwarenessEntry& b) {
    return a.client == b.client && a.clock == b.clock && a.state == b.state;
  }
};
using AwarenessEntries = std::vector<AwarenessEntry>;

/// Reads the content of an awareness message. Entries whose state is neither an object nor null, or larger than kAwarenessStateBytes, are left
/// out, and so are those past kAwarenessEntriesMax.
std::variant<AwarenessEntries, Refusal> read_awareness(std::string_view bytes);
/// No entries: a message that only keeps a connection from being silent.
std::string write_awareness(const AwarenessEntries& entries);

/// An entry as a signal to other nodes. The latest signal with a key replaces others that wait.
std::string signal_key(const AwarenessEntry& entry);
std::string signal_data(const AwarenessEntry& entry);
/// Nothing if the data is of another kind.
std::optional<AwarenessEntry> from_signal(std::string_view data);

/// The entries of one document at one node. Times are those of a monotonic clock, in ms. A `person` is any name for the
/// connection that brings an entry, here or at another node: the client's name in the channel, for example.
class Awareness {
 public:
  struct Changes {
    /// For all other people here, and, if they come from a person of this node, for the other nodes.
    AwarenessEntries news;
    /// For the one who sent the entries: its own entry has ended here, so others would ignore what it sends. Its client
    /// answers with a higher clock.
    AwarenessEntries answer;
  };

  /// Takes the entries that a person of this node sent. Some may be those of others, sent back. What exceeds a limit is
  /// dropped. The entries of one person may take as much room as they leave for others.
  Changes take(std::string_view person, const AwarenessEntries& entries, std::uint64_t now_ms);
  /// Takes an entry that another node signalled. `person`: who signalled it there. Returns true if it is news for the
  /// people here.
  bool take_signal(std::string_view person, const AwarenessEntry& entry, std::uint64_t now_ms);

  /// The person closed the document. Returns its entries, which have ended, for all other people, and for the other
  /// nodes.
  AwarenessEntries left(std::string_view person, std::uint64_t now_ms);
  /// The person's connection or node was lost. Its entries end after 3 s, unless its client comes back.
  void lost(std::string_view person, std::uint64_t now_ms);
  /// Returns the entries that have ended since the last call, for all people here. Other nodes find out by themselves.
  AwarenessEntries advance(std::uint64_t now_ms);
  /// When advance() has something to do next. Nothing: not before the next change.
  std::optional<std::uint64_t> next_ms() const;

  /// Changes of entries are numbered, from 1 on. 0: there was none.
  std::uint64_t last_change() const {
    return last_change_;
  }
  struct News {
    AwarenessEntries entries;
    std::uint64_t up_to = 0;  ///< with these, the person knows all changes up to this one
  };
  /// The entries of others that have changed after the change `known`, oldest first. 0: for a newcomer. `bytes`: of their states
  /// together; a single one may have more.
  News newer(std::uint64_t known, std::string_view person, std::size_t bytes) const;
  /// The entries of one person that have not ended: for a node that opens the document and asks the others.
  AwarenessEntries of(std::string_view person) const;

  /// About the memory that it takes.
  std::size_t memory_bytes() const;

 private:
  struct Known {
    std::uint64_t clock = 0;
    std::string state;  ///< empty: it has ended
    std::string person;
    std::uint64_t until_ms = 0;  ///< then it ends, or, if it has, is forgotten
    std::uint64_t change = 0;    ///< the last one
  };
  using ByClient = std::map<YjsClient, Known>;
  using Entry = ByClient::value_type;
  using ByTime = std::set<std::pair<std::uint64_t, YjsClient>>;

  bool is_news(std::string_view person, const AwarenessEntry& entry, bool may_return) const;
  bool leaves_room(std::string_view person, const AwarenessEntry& entry) const;
  bool apply(std::string_view person, const AwarenessEntry& entry, std::uint64_t now_ms);
  void change(Entry& entry, std::string_view state, std::uint64_t until_ms);
  void wait(Entry& entry, std::uint64_t until_ms);
  void forget(const Entry& entry);
  AwarenessEntry end(Entry& entry, std::uint64_t now_ms);

  ByClient entries_;
  ByTime present_;  ///< the entries of people who are there, by `until_ms`
  ByTime ended_;    ///< the others
  std::map<std::uint64_t, const Entry*> by_change_;
  std::uint64_t last_change_ = 0;
  std::size_t state_bytes_ = 0;  ///< of all states
  /// The client of the first entry that each person here sent. That is its own one, because it had heard no others yet.
  std::map<std::string, YjsClient, std::less<>> own_;
};

}  // namespace inkmesh::yjs
