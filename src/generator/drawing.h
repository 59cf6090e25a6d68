// Authors draw and readers receive, on one thread. Every delivery is checked, and its latency counts from when its stroke was due.
//
// The caller adds members, calls draw_until() until they are in, and then runs any number of rounds: start(), draw_until(), stop(), and
// draw_until() for the last deliveries. More members can join between two rounds.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "generator/fleet.h"
#include "generator/histogram.h"
#include "generator/ledger.h"

namespace inkmesh::bench {

struct Member {
  std::uint32_t node = 0;
  std::uint32_t channel = 0;
  bool reads = false;
  bool draws = false;
  bool silent = false;  ///< does not read from its socket until the authors have finished; must then get everything
};

/// Times are those of now_ns().
struct Round {
  std::vector<std::uint32_t> authors;  ///< the numbers of members, in the order of their turns
  /// Open loop: strokes a second of all authors together, evenly spaced. 0 for a closed loop.
  double rate = 0;
  /// Closed loop: the number of outstanding strokes of an author. It sends the next one when one is delivered: to the
  /// author itself if it reads, else to the last reader of its channel. Without readers, when one is acknowledged.
  std::uint32_t window = 1;
  std::uint64_t start_ns = 0;  ///< the first stroke is due
  std::uint64_t begin_ns = 0;  ///< of the measured window
  std::uint64_t end_ns = 0;
};

/// Of the strokes that were due in a round's measured window. Durations are in nanoseconds.
struct Tally {
  void add(const Tally& other);

  Histogram latency;
  Histogram ack_latency;
  Histogram lateness;  ///< delay of the generator behind its schedule
  std::uint64_t strokes = 0;
  std::uint64_t stroke_bytes = 0;
  std::uint64_t acks = 0;  ///< that arrived in the window
};

class Drawing final : public Listener {
 public:
  /// Makes the stream from which a member reads a channel.
  using Follow = std::function<std::unique_ptr<MessageStream>(const std::string& channel)>;

  /// `prefix`: of the names of channels and clients. The dialect must outlive this object.
  Drawing(std::vector<Target> targets, const Dialect& dialect, std::string prefix);

  /// Begins to connect these members, which are numbered on from the earlier ones. They must be all members of their channels.
  /// `follow`: for members that only read; null: they use WebSockets.
  void add(const std::vector<Member>& members, const Follow& follow = nullptr);
  /// The members that are still connecting or subscribing.
  std::size_t joining() const {
    return joining_;
  }
  /// Why the first member could not join. Those that had not begun to connect then stay out, too.
  const std::optional<Loss>& refusal() const {
    return refusal_;
  }
  bool is_in(std::uint32_t member) const {
    return roles_[member].state == Role::State::in;
  }
  /// Disconnects a member. Nobody may draw in its channel afterwards.
  void dismiss(std::uint32_t member);

  void start(Round round);
  /// Draws the strokes that are due, and handles what arrives. Throws ConnectionLost, RequestRefused or another RunFailed.
  void draw_until(std::uint64_t end_ns);
  void stop() {
    drawing_ = false;
  }

  Fleet& fleet() {
    return fleet_;
  }
  const Ledger& ledger() const {
    return ledger_;
  }
  /// Of the last round.
  const Tally& tally() const {
    return tally_;
  }
  std::uint64_t unacknowledged() const {
    return ledger_.strokes() - acks_;
  }
  /// The strokes of a member in all rounds.
  std::uint64_t sent_by(std::uint32_t member) const {
    return roles_[member].sent;
  }
  /// Those of them that were measured.
  std::uint64_t measured_of(std::uint32_t member) const {
    return roles_[member].measured;
  }
  /// The silent members that the server has disconnected.
  std::uint64_t lost_silent() const {
    return lost_silent_;
  }

  void ready(Connection& connection) override;
  void subscribed(Connection& connection, std::uint64_t now) override;
  void acked(Connection& connection, std::uint64_t now) override;
  void delivered(Connection& connection, const Mark& mark, std::uint64_t now) override;
  void lost(Connection& connection, const Loss& loss) override;

 private:
  static constexpr std::uint32_t kNone = ~std::uint32_t{0};

  struct Role {
    enum class State { joining, in, out };

    Member member;
    State state = State::joining;
    std::uint32_t publisher = kNone;
    std::uint32_t subscriber = kNone;
    std::vector<std::uint64_t> unacked;  ///< send times of its strokes from `acked` on, as a ring buffer
    std::size_t acked = 0;
    std::size_t sent = 0;
    std::size_t measured = 0;
  };
  struct Author {
    std::uint32_t connection = kNone;
    std::uint32_t paced_by = kNone;  ///< connection whose deliveries trigger the next stroke; kNone: acks
  };

  void place(const std::vector<Member>& members);
  void end_joining(Role& role, Role::State state);
  void draw(Connection& author, std::uint64_t due, std::uint64_t now);
  void draw_due(std::uint64_t now);
  std::uint64_t next_due() const;
  bool measured(std::uint64_t due) const {
    return due >= round_.begin_ns && due < round_.end_ns;
  }

  const std::string prefix_;
  Fleet fleet_;
  Ledger ledger_;
  std::vector<Role> roles_;      // by connection
  std::vector<Author> authors_;  // by publisher
  std::vector<std::string> channel_names_;
  std::size_t joining_ = 0;
  std::optional<Loss> refusal_;

  Round round_;
  bool drawing_ = false;
  std::uint64_t scheduled_ = 0;  // strokes of the open loop that were sent
  Tally tally_;
  std::uint64_t acks_ = 0;
  std::uint64_t lost_silent_ = 0;
  std::string stroke_;
};

/// The name of a channel of a Drawing with that prefix.
std::string drawing_name(const std::string& prefix, std::uint32_t channel);

}  // namespace inkmesh::bench
