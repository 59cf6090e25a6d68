// Awareness: names and cursors of the people in a document. Each Yjs client has one entry, and counts its changes with a
// clock.
//
// Clients send back what they hear, so entries travel in circles until somebody drops them. The rules of y-protocols do that: an entry
// replaces another one if its clock is higher. With the same clock, it does so only if it ends the entry.
//
// A client remembers the clocks of ended entries, so an entry comes back only with a higher clock. Its owner would raise the clock
// within 15 s. A node does not wait for that: it renews the entry, which means that it raises the clock and tells the owner.
//
// No message says which entry is a client's own, so a node guesses. A client without a state may begin with an echo, and a dead connection
// may deliver late. Several people can therefore claim an entry, while one of them holds it. Four rules make a wrong guess harmless:
//   - A person who claims an entry without holding it is told of its changes, in a way that cannot replace an owner's state (Question).
//   - An old clock counts only from the holder, or in a client's first entry. From anybody else it is an echo, or late.
//   - When a claim moves, the person is told the end of the entry that it held. If a message from its queue has moved the claim, the
//     person is asked again: only an owner answers an end with a higher clock, and that moves the claim back.
//   - A series of echoes can pass for proof. So even a proven claim on another's entry moves to an entry whose clock the person raises.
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

#include "services/yjs/clocks.h"

namespace inkmesh::yjs {

/// With its client and its clock, a state fits into one signal.
constexpr std::size_t kAwarenessStateBytes = std::size_t{60} * 1024;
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
/// out, and so are those past kAwarenessEntriesMax. `left_out`, unless null, gets their number.
std::variant<AwarenessEntries, Refusal> read_awareness(std::string_view bytes, std::size_t* left_out = nullptr);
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
    AwarenessEntries news;        ///< for the other nodes. People here get them from newer()
    AwarenessEntries answer;      ///< for the person: with this, its client counts on from the renewed clock
    std::size_t dropped = 0;      ///< entries beyond a limit
    bool has_returned = false;    ///< the person was here before: it claims a known entry, or its queue ends one
    bool may_be_old = false;      ///< what it has sent as its own entry may not be the latest, so ask it again
    bool is_own_dropped = false;  ///< its own entry is among the `dropped`
  };
  /// The entry that a person seems to own.
  struct Claim {
    YjsClient client = 0;
    std::uint64_t clock = 0;  ///< the highest that the person has sent or was told
    bool is_proven = false;   ///< the person has sent what no echo can be, such as a higher clock
    bool is_asked = false;    ///< if it sends the holder's state next, that is an answer and no echo
    unsigned answers = 0;     ///< since the person last sent a clock that was new to the node
  };
  /// A person of this node.
  struct Sender {
    std::string name;
    std::optional<Claim> own = {};
    bool is_new = true;  ///< the client has just connected: the next entry that it sends is its own
    bool has_sent_own = false;
    bool may_send_old = false;  ///< its socket may still send what it has queued, also for providers that are gone

    std::optional<YjsClient> own_client() const {
      return own ? std::optional(own->client) : std::nullopt;
    }
  };

  /// Takes the entries that a person sent. All but its own were sent back, or come from other tabs
  /// of the browser. The entries of one person may take as much room as they leave for others.
  Changes take(Sender& sender, const AwarenessEntries& entries, std::uint64_t now_ms);
  /// For a person whom others may not see: only learns from the entries which one is its own.
  void overhear(Sender& sender, const AwarenessEntries& entries) const;
  /// The person's client has no state at all, so an entry that it holds without proof was an echo. Returns that entry's end. Nobody holds
  /// it then, so all who claim it get a Question, and an owner brings it back.
  AwarenessEntries disclaim(const Sender& sender, std::uint64_t now_ms);
  /// Renews the person's own entry, if it is present.
  Changes renew(Sender& sender, std::uint64_t now_ms);

  /// Three messages: `end`, a query for the client's entries, and `state`. If the entry is at clock 6, `end` has clock 5. The owner reacts
  /// by raising its clock to 6, takes the entry back with its answer, and ignores `state`, whose clock is not higher. Any other client
  /// removes the entry, answers without it, and accepts `state`.
  struct Question {
    AwarenessEntry end;
    std::optional<AwarenessEntry> state = {};  ///< nothing if the entry has ended, or the claim is proven
  };
  /// What a person is sent if somebody else has changed its own entry, which newer() leaves out. `known`, `up_to`: as in that call.
  std::optional<Question> question(Sender& sender, std::uint64_t known, std::uint64_t up_to) const;

  /// Takes an entry that another node signalled. `node`: who signalled it there. Returns the entry's end if people here would ignore the
  /// signal because of that end.
  std::optional<AwarenessEntry> take_signal(std::string_view node, const AwarenessEntry& entry, std::uint64_t now_ms);

  /// True if the entry's clock is known with another state. Clients that have seen that state ignore the entry.
  bool contradicts(const AwarenessEntry& entry) const;
  /// True if the client's entry has not ended, and is that of this person.
  bool is_present(YjsClient client, std::string_view person) const;
  /// Empty if the entry is unknown or has ended.
  std::string_view state_of(YjsClient client) const;
  /// The number of entries that have not ended.
  std::size_t present() const {
    return present_.size();
  }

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
  struct Receiver {
    std::uint64_t known = 0;            ///< the last change that it knows. 0: none
    std::optional<YjsClient> own = {};  ///< its own entry, which it is not told
    bool is_blank = true;               ///< with `known` 0: it has no entries, so it needs no ends
  };
  /// The entries that have changed since, oldest first. `bytes`: of their states together; a single one may have more.
  News newer(const Receiver& receiver, std::size_t bytes) const;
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
    bool is_current = false;     ///< `person` has sent this state with this clock
    /// It has ended, and a message that may be old has moved the claim of `person` away from it.
    bool is_displaced = false;
  };
  using ByClient = std::map<YjsClient, Known>;
  using Entry = ByClient::value_type;
  using ByTime = std::set<std::pair<std::uint64_t, YjsClient>>;

  bool identify(Sender& sender, const AwarenessEntry& entry) const;
  const Known* contested(const Sender& sender) const;
  void release(const Sender& sender, YjsClient claimed, std::uint64_t now_ms, Changes& changes);
  void take_own(Sender& sender, const AwarenessEntry& entry, std::uint64_t now_ms, Changes& changes);
  void take_other(const Sender& sender, const AwarenessEntry& entry, std::uint64_t now_ms, Changes& changes);
  void renew(Sender& sender, const AwarenessEntry& last, bool is_current, std::uint64_t now_ms, Changes& changes);
  bool accept(std::string_view person, const AwarenessEntry& entry, std::uint64_t now_ms, Changes& changes);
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
};

}  // namespace inkmesh::yjs
