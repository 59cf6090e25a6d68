#include "load/crowd.h"

#include <algorithm>
#include <csignal>

#include "generator/clock.h"
#include "generator/strokes.h"
#include "load/fill.h"

namespace inkmesh::bench {
namespace {

constexpr std::uint64_t kTurn = 5 * kMillisecond;
constexpr std::uint64_t kCrowdOpensWithin = 120 * kSecond;
constexpr std::uint64_t kRetry = 100 * kMillisecond;
/// After the kill, the generator needs this time to close 10,000 connections. Then the first client returns.
constexpr double kCloseS = 0.2;
constexpr std::uint32_t kChecked = 100;      // one client of the crowd in so many is checked
constexpr std::uint32_t kPeople = 3;         // clients in each drawing of a crowd that returns
constexpr std::size_t kTurnsOfRound = 50;    // data is discarded every 250 ms
constexpr std::uint64_t kRoundsOfPing = 60;  // a ping every 15 s, because the pings of the node are discarded

}  // namespace

Crowd::Crowd(const Setting& setting, const CrowdCase& wanted)
    : setting_(setting), wanted_(wanted), fleet_(setting.targets, *setting.dialect, *this) {
  add_clients();
}

void Crowd::add_clients() {
  const auto add = [this](std::string channel) {
    clients_.emplace_back();
    clients_.back().channel = setting_.prefix + std::move(channel);
  };
  ledger_.add_publisher(0);  // the author of the stored strokes
  authors_.resize(wanted_.authors + wanted_.others);
  for (std::uint32_t i = 0; i < authors_.size(); ++i) {
    authors_[i].other = i >= wanted_.authors;
    ledger_.add_publisher(authors_[i].other ? 1 : 0);
    add(authors_[i].other ? "-other" : wanted_.victim ? "-own" : "-drawing-0");
  }
  for (std::uint32_t i = 0; i < wanted_.clients; ++i)
    add("-drawing-" + std::to_string(wanted_.victim ? i / kPeople : 0));
  for (std::uint32_t i = 0; i < clients_.size(); ++i) {
    if (i < authors_.size()) {
      clients_[i].subscriber = ledger_.add_subscriber(authors_[i].other ? 1 : 0);
    } else if (!wanted_.victim && i % kChecked == 0) {
      clients_[i].subscriber = ledger_.add_subscriber(0);
    }
  }
}

std::uint32_t Crowd::node_of(std::uint32_t index) const {
  const auto nodes = static_cast<std::uint32_t>(setting_.urls.size());
  if (!wanted_.victim) return index % nodes;
  return index < authors_.size() || killed_ ? 1 + index % (nodes - 1) : 0;
}

// ---- the crowd ------------------------------------------------------------------------------------------------------

void Crowd::store_strokes() {
  if (wanted_.strokes == 0) return;
  const std::uint32_t drawings = wanted_.victim ? (wanted_.clients + kPeople - 1) / kPeople : 1;
  Fill(setting_, {.strokes = wanted_.strokes * drawings, .drawings = drawings}).run();
  for (std::uint32_t i = 0; i < wanted_.strokes && !wanted_.victim; ++i)
    ledger_.next_seq(0);
}

// Opens the connections of the authors, and those of the crowd if it comes early.
void Crowd::open_early() {
  const std::size_t count = wanted_.early ? clients_.size() : authors_.size();
  missing_ = count;
  while (fleet_.size() < count) {
    const auto index = static_cast<std::uint32_t>(fleet_.size());
    fleet_.open(node_of(index), setting_.prefix + "-client-" + std::to_string(index));
  }
  const auto give_up = now_ns() + kCrowdOpensWithin;
  while (missing_ != 0) {
    if (now_ns() > give_up) throw RunFailed(std::to_string(missing_) + " clients were not live in time");
    run_until(now_ns() + kTurn);
  }
  fleet_.set_opening(clients_.size());
}

void Crowd::schedule_arrivals() {
  const auto first = static_cast<std::uint32_t>(authors_.size());
  const double after_s = wanted_.victim ? kCloseS : 0;
  for (std::uint32_t i = first; i < clients_.size(); ++i) {
    Client& client = clients_[i];
    client.due_ns = begin_ns_ + nanoseconds(after_s + (wanted_.within_s - after_s) * (i - first) / wanted_.clients);
    client.live_ns = 0;
    client.arriving = true;
    arrivals_.emplace(client.due_ns, i);
  }
  missing_ = wanted_.clients;
}

void Crowd::arrive(std::uint64_t now) {
  while (!arrivals_.empty() && arrivals_.begin()->first <= now) {
    const std::uint32_t index = arrivals_.begin()->second;
    arrivals_.erase(arrivals_.begin());
    clients_[index].arriving = false;
    if (index == fleet_.size()) {
      fleet_.open(node_of(index), setting_.prefix + "-client-" + std::to_string(index));
    } else {
      fleet_.reopen(fleet_.at(index), node_of(index));
    }
  }
}

void Crowd::lost(Connection& connection, const Loss& loss) {
  Client& client = clients_[connection.index];
  if (connection.index < authors_.size() || client.live_ns != 0 || begin_ns_ > now_ns())
    Listener::lost(connection, loss);
  if (client.arriving) return;
  ++refused_;
  client.arriving = true;
  arrivals_.emplace(now_ns() + kRetry, connection.index);
}

void Crowd::ready(Connection& connection) {
  const Client& client = clients_[connection.index];
  if (client.due_ns != 0) measure("handshake_latency", client.due_ns, now_ns());
  if (client.cursor.empty()) {
    fleet_.subscribe(connection, client.channel);
  } else {
    fleet_.resume(connection, client.channel, client.cursor);
  }
}

bool Crowd::message(Connection& connection, std::string_view text, std::uint64_t now) {
  constexpr std::string_view kCursor = R"("cursor":)";
  Client& client = clients_[connection.index];
  if (client.subscriber != kNone) {
    if (!text.starts_with(R"({"type":"signal")")) return false;
    std::size_t from = 0;
    Mark mark;
    if (connection.index < authors_.size() || !next_mark(text, from, mark)) return true;
    ++signals_received_;
    measure("signal_latency", mark.due_ns, now);
    return true;
  }
  if (text.starts_with(R"({"type":"live")")) {
    if (const auto at = text.find(kCursor); wanted_.victim && at != std::string_view::npos) {
      client.cursor = text.substr(at + kCursor.size(), text.find('}', at) + 1 - at - kCursor.size());
    }
    subscribed(connection, now);
  } else if (text.starts_with(R"({"type":"subscribed")") && client.due_ns != 0) {
    measure("subscribed_latency", client.due_ns, now);
  }
  return !text.starts_with(R"({"type":"error")");
}

void Crowd::subscribed(Connection& connection, std::uint64_t now) {
  Client& client = clients_[connection.index];
  if (client.live_ns != 0) return;
  client.live_ns = now;
  --missing_;
  if (client.due_ns != 0) {
    measure("open_latency", client.due_ns, now);
    all_live_ns_ = now;
  }
  // A crowd that returns receives nothing, so it costs nothing.
  if (client.subscriber != kNone || wanted_.victim) return;
  fleet_.stop_reading(connection);
  unread_.push_back(connection.index);
}

void Crowd::discard_some(std::uint64_t now) {
  if (now < next_discard_ns_) return;
  next_discard_ns_ = now + kTurn;
  for (auto count = std::min(unread_.size(), unread_.size() / kTurnsOfRound + 1); count > 0; --count) {
    Connection& connection = fleet_.at(unread_[next_unread_]);
    fleet_.discard(connection);
    if ((rounds_ + next_unread_) % kRoundsOfPing == 0) {
      fleet_.send_text(connection, R"({"type":"ping"})");
      fleet_.flush(connection);
    }
    if (++next_unread_ < unread_.size()) continue;
    next_unread_ = 0;
    ++rounds_;
  }
}

// ---- the authors ----------------------------------------------------------------------------------------------------

void Crowd::start_drawing() {
  const auto now = now_ns();
  begin_ns_ = now + nanoseconds(setting_.warm_s);
  // The authors draw at different times.
  for (std::size_t i = 0; i < authors_.size(); ++i) {
    const double part = static_cast<double>(i) / static_cast<double>(authors_.size());
    authors_[i].next_stroke_ns = now + nanoseconds(part / wanted_.rate);
    authors_[i].next_signal_ns =
        wanted_.signals == 0 || authors_[i].other ? ~std::uint64_t{0} : now + nanoseconds(part / wanted_.signals);
  }
}

void Crowd::draw_due(std::uint64_t now) {
  for (std::uint32_t i = 0; i < authors_.size() && begin_ns_ != ~std::uint64_t{0}; ++i) {
    Author& author = authors_[i];
    for (; author.next_stroke_ns <= now; author.next_stroke_ns += nanoseconds(1 / wanted_.rate))
      draw(i, author.next_stroke_ns, now);
    for (; author.next_signal_ns <= now; author.next_signal_ns += nanoseconds(1 / wanted_.signals))
      send_signal(i, author.next_signal_ns);
    fleet_.flush(fleet_.at(i));
  }
}

void Crowd::draw(std::uint32_t index, std::uint64_t due, std::uint64_t now) {
  text_.clear();
  const std::uint32_t seq = ledger_.next_seq(index + 1);
  append_stroke({.publisher = index + 1, .seq = seq, .due_ns = due}, text_);
  fleet_.publish(fleet_.at(index), seq, clients_[index].channel, text_);
  authors_[index].unacked.push_back(due);
  measure("send_late", due, now);
}

void Crowd::send_signal(std::uint32_t index, std::uint64_t due) {
  text_ = R"({"type":"signal","channel":")" + clients_[index].channel + R"(","key":"pointer","data":{"m":")";
  append_mark({.publisher = index + 1, .due_ns = due}, text_);
  text_ += R"(","pointer":[120,80]}})";
  fleet_.send_text(fleet_.at(index), text_);
}

void Crowd::acked(Connection& connection, std::uint64_t now) {
  Author& author = authors_.at(connection.index);
  if (author.unacked.empty()) throw RunFailed("received an unexpected ack");
  measure(author.other ? "other_ack_latency" : "ack_latency", author.unacked.front(), now);
  author.unacked.pop_front();
}

// Only deliveries at other nodes than the author's are measured.
void Crowd::delivered(Connection& connection, const Mark& mark, std::uint64_t now) {
  const Client& client = clients_[connection.index];
  ledger_.delivered(client.subscriber, mark.publisher, mark.seq);
  if (mark.publisher == 0 || mark.publisher > authors_.size()) return;
  const std::uint32_t author = mark.publisher - 1;
  if (client.live_ns == 0 || mark.due_ns < client.live_ns || fleet_.at(author).node == connection.node) return;
  measure(authors_[author].other ? "other_latency" : "latency", mark.due_ns, now);
}

// ---- the run --------------------------------------------------------------------------------------------------------

void Crowd::measure(const std::string& name, std::uint64_t due, std::uint64_t now) {
  auto found = series_.find(name);
  if (found == series_.end()) {
    found = series_.emplace(name, Series{{}, Timeline(begin_ns_, nanoseconds(wanted_.step_s))}).first;
  }
  found->second.over_time.add(due, now - due);
  if (due >= begin_ns_ && due < end_ns_) found->second.window.add(now - due);
}

void Crowd::run_until(std::uint64_t end_ns) {
  for (auto now = now_ns(); now < end_ns; now = now_ns()) {
    arrive(now);
    draw_due(now);
    discard_some(now);
    auto next = std::min(end_ns, now + kTurn);
    if (!arrivals_.empty()) next = std::min(next, arrivals_.begin()->first);
    for (const auto& author : authors_) {
      if (begin_ns_ != ~std::uint64_t{0}) next = std::min({next, author.next_stroke_ns, author.next_signal_ns});
    }
    fleet_.turn(next > now ? next - now : 0);
  }
}

Result Crowd::run() {
  if (wanted_.victim && setting_.urls.size() < 2) throw RunFailed("at least two nodes are required");
  if (wanted_.rate <= 0) throw RunFailed("--rate must be above 0");
  store_strokes();
  open_early();
  run_until(now_ns() + nanoseconds(setting_.settle_s));
  start_drawing();
  run_until(begin_ns_);
  announce("begin");
  const Moment begin = sample_moment(setting_.processes);
  if (wanted_.victim) {
    killed_ = true;
    if (kill(*wanted_.victim, SIGKILL) != 0) throw RunFailed("cannot kill process " + std::to_string(*wanted_.victim));
  }
  if (wanted_.victim || !wanted_.early) schedule_arrivals();
  run_until(begin_ns_ + nanoseconds(setting_.measured_s));
  const auto give_up = begin_ns_ + nanoseconds(wanted_.within_s) + kCrowdOpensWithin;
  while (missing_ != 0 && now_ns() < give_up)
    run_until(now_ns() + kTurn);
  end_ns_ = now_ns();
  const Moment end = sample_moment(setting_.processes);
  announce("end");
  // The plot also shows the time after the window.
  run_until(end_ns_ + nanoseconds(setting_.warm_s));
  for (auto& author : authors_)
    author.next_stroke_ns = author.next_signal_ns = ~std::uint64_t{0};
  const auto is_complete = [this] {
    return ledger_.complete() &&
           std::ranges::all_of(authors_, [](const auto& author) { return author.unacked.empty(); });
  };
  const auto last = now_ns() + nanoseconds(setting_.straggle_s);
  while (!is_complete() && now_ns() < last)
    run_until(now_ns() + kTurn);
  return result(begin, end);
}

Result Crowd::result(const Moment& begin, const Moment& end) const {
  Result outcome;
  auto& figures = outcome.figures;
  JsonObject over_time;
  for (const auto& [name, series] : series_) {
    figures.add(name + "_us", series.window);
    over_time.add(name, series.over_time.json());
  }
  figures.add("over_time", over_time);
  figures.add("clients", wanted_.clients).add("refused", refused_).add("strokes", ledger_.strokes());
  if (wanted_.victim) {
    figures.add("all_live_ms", static_cast<double>(all_live_ns_ - begin_ns_) / static_cast<double>(kMillisecond));
  }
  if (wanted_.signals != 0) figures.add("signals_received", signals_received_);
  add_usage(begin, end, outcome);
  if (missing_ != 0)
    outcome.failures.push_back(std::to_string(missing_) + " clients of the crowd were not live in time");
  if (const auto verdict = ledger_.verdict(); !verdict.empty()) outcome.failures.push_back("deliveries: " + verdict);
  for (const auto& author : authors_) {
    if (author.unacked.empty()) continue;
    outcome.failures.push_back(std::to_string(author.unacked.size()) + " strokes of an author were not acknowledged");
  }
  return outcome;
}

}  // namespace inkmesh::bench
