#include "generator/drawing.h"

#include <algorithm>
#include <utility>

#include "generator/clock.h"
#include "generator/strokes.h"

namespace inkmesh::bench {
namespace {

constexpr std::size_t kFirstRing = 16;
constexpr std::size_t kStrokesInTurn = 512;

}  // namespace

void Tally::add(const Tally& other) {
  latency.add(other.latency);
  ack_latency.add(other.ack_latency);
  lateness.add(other.lateness);
  strokes += other.strokes;
  stroke_bytes += other.stroke_bytes;
  acks += other.acks;
}

std::string drawing_name(const std::string& prefix, std::uint32_t channel) {
  return prefix + "-drawing-" + std::to_string(channel);
}

Drawing::Drawing(std::vector<Target> targets, const Dialect& dialect, std::string prefix)
    : prefix_(std::move(prefix)), fleet_(std::move(targets), dialect, *this) {}

void Drawing::place(const std::vector<Member>& members) {
  const std::size_t first_role = roles_.size();
  const std::size_t first_author = authors_.size();
  std::vector<std::uint32_t> last_reader;
  for (const auto& member : members) {
    while (channel_names_.size() <= member.channel)
      channel_names_.push_back(drawing_name(prefix_, static_cast<std::uint32_t>(channel_names_.size())));
    last_reader.resize(channel_names_.size(), kNone);
    const auto index = static_cast<std::uint32_t>(roles_.size());
    Role role;
    role.member = member;
    if (member.draws) {
      role.publisher = ledger_.add_publisher(member.channel);
      role.unacked.resize(kFirstRing);
      authors_.push_back({index, member.reads ? index : kNone});
    }
    if (member.reads && !member.silent) last_reader[member.channel] = index;
    roles_.push_back(std::move(role));
  }
  for (std::size_t i = first_role; i < roles_.size(); ++i) {
    if (Role& role = roles_[i]; role.member.reads) role.subscriber = ledger_.add_subscriber(role.member.channel);
  }
  for (std::size_t i = first_author; i < authors_.size(); ++i) {
    Author& author = authors_[i];
    if (author.paced_by == kNone) author.paced_by = last_reader[roles_[author.connection].member.channel];
  }
}

void Drawing::add(const std::vector<Member>& members, const Follow& follow) {
  place(members);
  joining_ += members.size();
  for (const Member& member : members) {
    const auto client = prefix_ + "-" + std::to_string(fleet_.size());
    if (follow && !member.draws) {
      fleet_.follow(member.node, client, follow(channel_names_[member.channel]), member.silent);
    } else {
      fleet_.open(member.node, client, member.silent);
    }
  }
}

void Drawing::end_joining(Role& role, Role::State state) {
  if (role.state != Role::State::joining) return;
  role.state = state;
  --joining_;
}

void Drawing::dismiss(std::uint32_t member) {
  end_joining(roles_[member], Role::State::out);
  roles_[member].state = Role::State::out;
  fleet_.close(fleet_.at(member));
}

void Drawing::ready(Connection& connection) {
  Role& role = roles_[connection.index];
  if (!role.member.reads) return end_joining(role, Role::State::in);
  fleet_.subscribe(connection, channel_names_[role.member.channel]);
}

void Drawing::subscribed(Connection& connection, std::uint64_t) {
  end_joining(roles_[connection.index], Role::State::in);
}

void Drawing::lost(Connection& connection, const Loss& loss) {
  Role& role = roles_[connection.index];
  if (role.state == Role::State::joining) {
    if (!refusal_) refusal_ = loss;
    end_joining(role, Role::State::out);
    for (const Connection* waiting : fleet_.cancel_waiting())
      end_joining(roles_[waiting->index], Role::State::out);
    return;
  }
  // A server may disconnect a client that does not read.
  if (!role.member.silent || !drawing_) Listener::lost(connection, loss);
  ++lost_silent_;
}

void Drawing::start(Round round) {
  round_ = std::move(round);
  tally_ = {};
  scheduled_ = 0;
  drawing_ = !round_.authors.empty();
  if (round_.rate > 0) return;
  for (const std::uint32_t author : round_.authors) {
    for (std::uint32_t i = 0; i < round_.window; ++i)
      draw(fleet_.at(author), round_.start_ns, round_.start_ns);
    fleet_.flush(fleet_.at(author));
  }
}

void Drawing::draw(Connection& author, std::uint64_t due, std::uint64_t now) {
  Role& role = roles_[author.index];
  if (role.sent - role.acked == role.unacked.size()) {
    // The ring buffer is full: double it.
    std::vector<std::uint64_t> larger(role.unacked.size() * 2);
    for (std::size_t i = role.acked; i < role.sent; ++i) {
      larger[i % larger.size()] = role.unacked[i % role.unacked.size()];
    }
    role.unacked = std::move(larger);
  }
  role.unacked[role.sent++ % role.unacked.size()] = due;
  stroke_.clear();
  append_stroke({role.publisher, ledger_.next_seq(role.publisher), due}, stroke_);
  fleet_.publish(author, role.sent, channel_names_[role.member.channel], stroke_);
  if (!measured(due)) return;
  ++role.measured;
  ++tally_.strokes;
  tally_.stroke_bytes += stroke_.size();
  tally_.lateness.add(now - due);
}

void Drawing::delivered(Connection& connection, const Mark& mark, std::uint64_t now) {
  const Role& role = roles_[connection.index];
  if (role.subscriber == kNone) throw RunFailed("a client without a subscription received a stroke");
  ledger_.delivered(role.subscriber, mark.publisher, mark.seq);
  if (measured(mark.due_ns) && !role.member.silent) tally_.latency.add(now - mark.due_ns);
  if (round_.rate > 0 || !drawing_ || mark.publisher >= authors_.size()) return;
  const Author& author = authors_[mark.publisher];
  if (author.paced_by != connection.index) return;
  Connection& next = fleet_.at(author.connection);
  draw(next, now, now);
  if (&next != &connection) fleet_.flush(next);
}

void Drawing::acked(Connection& connection, std::uint64_t now) {
  Role& role = roles_[connection.index];
  if (role.publisher == kNone || role.acked == role.sent) return;
  const auto due = role.unacked[role.acked++ % role.unacked.size()];
  ++acks_;
  if (measured(now)) ++tally_.acks;
  if (measured(due)) tally_.ack_latency.add(now - due);
  if (round_.rate == 0 && drawing_ && authors_[role.publisher].paced_by == kNone) draw(connection, now, now);
}

std::uint64_t Drawing::next_due() const {
  return round_.start_ns + nanoseconds(static_cast<double>(scheduled_) / round_.rate);
}

void Drawing::draw_due(std::uint64_t now) {
  // A generator that has fallen behind must still read.
  for (std::size_t i = 0; i < kStrokesInTurn; ++i) {
    const auto due = next_due();
    if (due > now) return;
    Connection& author = fleet_.at(round_.authors[scheduled_ % round_.authors.size()]);
    draw(author, due, now);
    fleet_.flush(author);
    ++scheduled_;
  }
}

void Drawing::draw_until(std::uint64_t end_ns) {
  while (true) {
    const auto now = now_ns();
    if (now >= end_ns) return;
    auto next = end_ns;
    if (drawing_ && round_.rate > 0) {
      draw_due(now);
      next = std::min(end_ns, next_due());
    }
    fleet_.turn(next > now ? next - now : 0);
  }
}

}  // namespace inkmesh::bench
