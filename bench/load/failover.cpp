#include "load/failover.h"

#include <poll.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <csignal>

#include "generator/clock.h"
#include "generator/strokes.h"
#include "load/scan.h"

namespace inkmesh::bench {
namespace {

constexpr std::uint64_t kFirstSubscribe = 1'000'000'000;  // ids of subscribe requests; a publish uses its op as id
constexpr std::uint64_t kRetryMs = 200;
constexpr std::uint64_t kFailoverTurn = 5 * kMillisecond;
constexpr std::uint64_t kBeforeKill = 15 * kMillisecond;  // about the time from a publish to its acknowledgement

double milliseconds(std::uint64_t from, std::uint64_t to) {
  return to > from ? static_cast<double>(to - from) / static_cast<double>(kMillisecond) : 0;
}

}  // namespace

Failover::Failover(const Setting& setting, const FailoverCase& wanted)
    : setting_(setting), wanted_(wanted), fleet_(setting.targets, *setting.dialect, *this) {}

// ---- messages to the node -------------------------------------------------------------------------------------------

void Failover::send_subscribe(Connection& connection) {
  Person& person = people_[connection.index];
  message_ = R"({"type":"subscribe","id":)" + std::to_string(kFirstSubscribe + ++connection.last_id) +
             R"(,"channel":")" + channel_of(person.drawing) + '"';
  if (person.opened) {
    message_ += R"(,"cursor":{)";
    bool first = true;
    for (const auto& [origin, seq] : person.cursor) {
      message_ += (first ? "\"" : ",\"") + origin + "\":" + std::to_string(seq);
      first = false;
    }
    message_ += '}';
  }
  message_ += '}';
  fleet_.send_text(connection, message_);
}

void Failover::send_publish(Connection& connection, std::uint64_t op) {
  Person& person = people_[connection.index];
  Sent& sent = person.outbox.at(op);
  const std::string number = std::to_string(op);
  message_ = R"({"type":"publish","id":)" + number + R"(,"channel":")" + channel_of(person.drawing) + R"(","op":)" +
             number + R"(,"data":)" + sent.data + (sent.repeated ? R"(,"retry":true})" : "}");
  sent.repeated = true;
  fleet_.send_text(connection, message_);
}

void Failover::draw(std::uint32_t index, std::uint64_t now) {
  Person& person = people_[index];
  const std::uint64_t op = ++person.ops;
  stroke_.clear();
  append_stroke({.publisher = index, .seq = static_cast<std::uint32_t>(op), .due_ns = now}, stroke_);
  person.outbox.emplace(op, Sent{.data = stroke_});
  person.acks.resize(op + 1);
  if (Connection& connection = fleet_.at(index); connection.state == Connection::State::ready) {
    send_publish(connection, op);
    fleet_.flush(connection);
  }
}

void Failover::ready(Connection& connection) {
  Person& person = people_[connection.index];
  send_subscribe(connection);
  for (const auto& [op, sent] : person.outbox)
    send_publish(connection, op);
  if (person.away && fault_ns_ != 0) {
    person.away = false;
    if (person.first_op_elsewhere == 0) {
      person.first_op_elsewhere = person.ops + 1;
      draw(connection.index, now_ns());
    }
  }
  fleet_.flush(connection);
}

void Failover::lost(Connection& connection, const Loss& loss) {
  Person& person = people_[connection.index];
  if (fault_ns_ == 0 || !person.measured) Listener::lost(connection, loss);
  person.live = false;
  if (!person.away) {
    person.away = true;
    person.last_op_before = person.ops;
    person.left_before = person.outbox.size();
    person.had_before = person.left_before != 0;
    if (!person.had_before) person.outbox_ns = fault_ns_;
  }
  ++attempts_;
  if (loss.error != 0) ++refused_;
  // Half of the clients try the other nodes in one order, half in the reverse order.
  const auto nodes = static_cast<std::uint32_t>(setting_.urls.size());
  fleet_.reopen(connection, connection.node + (connection.index % 2 == 0 ? 1 : nodes - 1));
}

// ---- messages from the node -----------------------------------------------------------------------------------------

bool Failover::message(Connection& connection, std::string_view text, std::uint64_t now) {
  Person& person = people_[connection.index];
  const auto type = text_of(text.substr(0, 32), R"({"type":")");
  if (type == "stroke" || type == "strokes") {
    read_strokes(person, text, now);
  } else if (type == "ack") {
    read_ack(connection, text, now);
  } else if (type == "live") {
    person.live = true;
    if (fault_ns_ != 0 && person.live_ns == 0) person.live_ns = now;
  } else if (type == "subscribed") {
    if (!person.opened && text.find(R"("mode":"full")") == std::string_view::npos) {
      throw RunFailed("a new subscription does not begin at the start: " + std::string(text.substr(0, 200)));
    }
    person.opened = true;
  } else if (type == "error") {
    read_error(connection, text, now);
  } else {
    return false;
  }
  return true;
}

void Failover::read_strokes(Person& person, std::string_view text, std::uint64_t now) {
  constexpr std::string_view kOrigin = R"("origin":")";
  std::size_t at = 0;
  while ((at = text.find(kOrigin, at)) != std::string_view::npos) {
    at += kOrigin.size();
    const auto origin = text.substr(at, text.find('"', at) - at);
    const std::uint64_t seq = number_of(text.substr(at, 128), R"("seq":)");
    Mark mark;
    if (!next_mark(text, at, mark) || mark.publisher >= people_.size()) {
      throw RunFailed("received a stroke that nobody drew: " + std::string(text.substr(0, 200)));
    }
    auto known = person.cursor.find(origin);
    if (known == person.cursor.end()) known = person.cursor.emplace(origin, 0).first;
    if (seq != known->second + 1 && broken_.empty()) {
      broken_ = "seq " + std::to_string(seq) + " of " + std::string(origin) + " arrived after " +
                std::to_string(known->second);
    }
    known->second = std::max(known->second, seq);
    const Person& author = people_[mark.publisher];
    if (author.drawing != person.drawing && broken_.empty()) broken_ = "received a stroke of another drawing";
    auto& copies = person.received[author.slot];
    if (copies.size() <= mark.seq) copies.resize(mark.seq + 1);
    // The protocol allows a second copy with another origin. Clients draw the lower one.
    if (copies[mark.seq]++ != 0) {
      ++second_copies_;
    } else {
      person.last_received_ns = now;
    }
  }
}

void Failover::read_ack(Connection& connection, std::string_view text, std::uint64_t now) {
  Person& person = people_[connection.index];
  const std::uint64_t op = number_of(text, R"("id":)");
  const auto found = person.outbox.find(op);
  if (found == person.outbox.end()) {
    throw RunFailed("received an unexpected ack: " + std::string(text.substr(0, 200)));
  }
  person.outbox.erase(found);
  person.acks[op] = {.origin = std::string(text_of(text, R"("origin":")")), .seq = number_of(text, R"("seq":)")};
  person.last_ack_ns = now;
  if (fault_ns_ == 0 || person.first_op_elsewhere == 0) return;
  if (person.ack_ns == 0) person.ack_ns = now;
  if (op >= person.first_op_elsewhere && person.new_ack_ns == 0) person.new_ack_ns = now;
  if (op <= person.last_op_before && --person.left_before == 0) person.outbox_ns = now;
}

void Failover::read_error(Connection& connection, std::string_view text, std::uint64_t now) {
  const auto code = text_of(text, R"("code":")");
  if (code != "unavailable" && code != "rate_limited" && code != "storage_full") {
    throw RunFailed("the server refused a request of " + connection.client + ": " + std::string(text.substr(0, 200)));
  }
  ++errors_;
  const auto id = number_of(text, R"("id":)");
  const auto wait =
      text.find(R"("retry_ms":)") == std::string_view::npos ? kRetryMs : number_of(text, R"("retry_ms":)");
  retries_.push_back({.due_ns = now + wait * kMillisecond,
                      .index = connection.index,
                      .fd = connection.fd,
                      .op = id >= kFirstSubscribe ? 0 : id});
}

void Failover::send_due(std::uint64_t now) {
  for (auto count = retries_.size(); count > 0; --count) {
    const Retry next = retries_.front();
    retries_.pop_front();
    if (next.due_ns > now) {
      retries_.push_back(next);
      continue;
    }
    Connection& connection = fleet_.at(next.index);
    if (connection.fd != next.fd || connection.state != Connection::State::ready) continue;
    if (next.op == 0) {
      send_subscribe(connection);
    } else if (people_[next.index].outbox.contains(next.op)) {
      send_publish(connection, next.op);
    }
    fleet_.flush(connection);
  }
}

// ---- the run --------------------------------------------------------------------------------------------------------

void Failover::open_all() {
  const auto nodes = static_cast<std::uint32_t>(setting_.urls.size());
  const auto add = [this](std::uint32_t drawing, std::uint32_t node, bool measured) {
    const auto& connection = fleet_.open(node, setting_.prefix + "-" + std::to_string(people_.size()));
    if (drawing >= drawings_.size()) drawings_.resize(drawing + 1);
    Person person;
    person.drawing = drawing;
    person.slot = static_cast<std::uint32_t>(drawings_[drawing].size());
    person.measured = measured;
    person.acks.resize(1);
    drawings_[drawing].push_back(connection.index);
    people_.push_back(std::move(person));
  };
  for (std::uint32_t i = 0; i < wanted_.clients; ++i)
    add(i / wanted_.people, wanted_.victim ? 0 : i, true);
  if (wanted_.victim) {
    const auto drawings = static_cast<std::uint32_t>(drawings_.size());
    for (std::uint32_t drawing = 0; drawing < drawings; ++drawing) {
      for (std::uint32_t node = 1; node < nodes; ++node)
        add(drawing, node, false);
    }
  }
  for (auto& person : people_)
    person.received.resize(drawings_[person.drawing].size());
  const auto give_up = now_ns() + nanoseconds(wanted_.within_s);
  while (!std::ranges::all_of(people_, &Person::live)) {
    if (now_ns() > give_up) throw RunFailed("not all clients were live in time");
    fleet_.turn(kFailoverTurn);
  }
  // The clients draw at different times, so that some strokes are always outstanding.
  const auto period = nanoseconds(1 / wanted_.rate);
  const auto now = now_ns();
  for (std::size_t i = 0; i < people_.size(); ++i)
    people_[i].next_due_ns = now + period * i / people_.size();
}

void Failover::draw_until(std::uint64_t end_ns) {
  const auto period = nanoseconds(1 / wanted_.rate);
  for (auto now = now_ns(); now < end_ns; now = now_ns()) {
    auto next = std::min(end_ns, now + kFailoverTurn);
    for (std::uint32_t i = 0; i < people_.size(); ++i) {
      Person& person = people_[i];
      if (person.next_due_ns <= now) {
        draw(i, now);
        person.next_due_ns += period;
      }
      next = std::min(next, person.next_due_ns);
    }
    send_due(now);
    fleet_.turn(next > now ? next - now : 0);
  }
}

bool Failover::all_recovered() const {
  return std::ranges::all_of(people_, [](const Person& person) {
    return !person.measured ||
           (person.live_ns != 0 && person.ack_ns != 0 && person.new_ack_ns != 0 && person.outbox_ns != 0);
  });
}

void Failover::wait_for_heal() {
  std::string line;
  for (const auto give_up = now_ns() + nanoseconds(60); now_ns() < give_up;) {
    draw_until(now_ns() + kFailoverTurn);
    pollfd input{.fd = STDIN_FILENO, .events = POLLIN, .revents = 0};
    if (poll(&input, 1, 0) <= 0) continue;
    std::array<char, 128> bytes{};
    const auto count = read(STDIN_FILENO, bytes.data(), bytes.size());
    if (count <= 0) break;
    line.append(bytes.data(), static_cast<std::size_t>(count));
    if (line.find('\n') == std::string::npos) continue;
    if (!line.starts_with("healed ")) break;
    fault_ns_ = number_at(std::string_view(line).substr(7));
    return;
  }
  throw RunFailed("expected a line \"healed NANOSECONDS\" on stdin");
}

/// Describes missing acknowledgements and deliveries. Empty if there are none.
std::string Failover::missing() const {
  std::uint64_t unacked = 0, unseen = 0;
  std::string first;
  for (const auto& person : people_) {
    unacked += person.outbox.size();
    const auto& authors = drawings_[person.drawing];
    for (std::size_t slot = 0; slot < authors.size(); ++slot) {
      const auto& copies = person.received[slot];
      const std::uint64_t drawn = people_[authors[slot]].ops;
      for (std::uint64_t op = 1; op <= drawn; ++op) {
        if (op < copies.size() && copies[op] != 0) continue;
        ++unseen;
        if (first.empty())
          first = ", the first is op " + std::to_string(op) + " of client " + std::to_string(authors[slot]);
      }
    }
  }
  if (unacked + unseen == 0) return {};
  return std::to_string(unacked) + " strokes are not acknowledged, " + std::to_string(unseen) +
         " deliveries are missing" + first;
}

void Failover::check(Result& outcome) {
  if (const auto left = missing(); !left.empty()) outcome.failures.push_back(left);
  if (!broken_.empty()) outcome.failures.push_back("promise 1: " + broken_);
  std::uint64_t beyond = 0;
  for (const auto& drawing : drawings_) {
    for (const auto author : drawing) {
      for (const auto& [origin, seq] : people_[author].acks) {
        if (origin.empty()) continue;
        for (const auto reader : drawing) {
          const auto known = people_[reader].cursor.find(origin);
          if (known == people_[reader].cursor.end() || known->second < seq) ++beyond;
        }
      }
    }
  }
  if (beyond != 0) outcome.failures.push_back(std::to_string(beyond) + " acknowledged strokes were not delivered");
}

Result Failover::run() {
  if (setting_.urls.size() < 2) throw RunFailed("at least two nodes are required");
  if (wanted_.rate <= 0) throw RunFailed("--rate must be above 0");
  open_all();
  fleet_.set_opening(wanted_.clients);
  draw_until(now_ns() + nanoseconds(setting_.warm_s));
  announce("begin");
  const Moment begin = sample_moment(setting_.processes);
  if (wanted_.victim) {
    // Every client draws one more stroke, and the node is killed while these strokes are outstanding.
    for (std::uint32_t i = 0; i < wanted_.clients; ++i)
      draw(i, now_ns());
    draw_until(now_ns() + now_ns() % kBeforeKill);
    fault_ns_ = now_ns();
    if (kill(*wanted_.victim, SIGKILL) != 0) throw RunFailed("cannot kill process " + std::to_string(*wanted_.victim));
    const auto give_up = fault_ns_ + nanoseconds(wanted_.within_s);
    while (!all_recovered() && now_ns() < give_up)
      draw_until(now_ns() + kFailoverTurn);
    if (!all_recovered()) throw RunFailed("not all clients were acknowledged and live in time after the kill");
  } else {
    wait_for_heal();
  }
  const auto give_up = now_ns() + nanoseconds(wanted_.within_s);
  while (!missing().empty() && now_ns() < give_up) {
    send_due(now_ns());
    fleet_.turn(kFailoverTurn);
  }
  const Moment end = sample_moment(setting_.processes);
  announce("end");

  Result outcome;
  std::uint64_t strokes = 0;
  std::vector<double> acked, fresh, outbox, live, seen, last_acked;
  for (const auto& person : people_) {
    strokes += person.ops;
    if (!person.measured) continue;
    if (wanted_.victim) {
      acked.push_back(milliseconds(fault_ns_, person.ack_ns));
      fresh.push_back(milliseconds(fault_ns_, person.new_ack_ns));
      if (person.had_before) outbox.push_back(milliseconds(fault_ns_, person.outbox_ns));
      live.push_back(milliseconds(fault_ns_, person.live_ns));
    } else {
      seen.push_back(milliseconds(fault_ns_, person.last_received_ns));
      if (person.last_ack_ns > fault_ns_) last_acked.push_back(milliseconds(fault_ns_, person.last_ack_ns));
    }
  }
  outcome.figures.add("clients", wanted_.clients).add("strokes", strokes).add("attempts", attempts_);
  outcome.figures.add("refused", refused_).add("second_copies", second_copies_).add("errors", errors_);
  if (wanted_.victim) {
    outcome.figures.add("ack_ms", acked).add("new_ack_ms", fresh).add("outbox_ms", outbox).add("live_ms", live);
  } else {
    outcome.figures.add("seen_ms", seen).add("last_ack_ms", last_acked);
  }
  add_usage(begin, end, outcome);
  check(outcome);
  return outcome;
}

}  // namespace inkmesh::bench
