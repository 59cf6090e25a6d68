// The table of open store requests. Each entry has the continuation that its sender gave, so an answer goes straight to its owner.
//
// Appends are not in the table: the store answers them in order, and one failure takes back all later ones (ChannelLogs).
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <utility>
#include <variant>

#include "base/invariant.h"
#include "core/cluster/turn.h"
#include "inkmesh/event.h"
#include "inkmesh/index.h"

namespace inkmesh::core {

/// The answer to a Repair, which the store gives as Committed or AppendFailed.
struct RepairDone {
  Ticket ticket = 0;
  bool is_stored = false;
};

using AnswerPlace = std::shared_ptr<std::optional<IndexAnswer>>;

/// The answer to an index query, for a part that polls for it. Dropping the object discards the answer.
template <typename Answer>
class Awaited {
 public:
  Awaited() = default;
  explicit Awaited(AnswerPlace place) : place_(std::move(place)) {}

  /// There is a query, and its answer was not taken yet.
  bool is_open() const {
    return place_ != nullptr;
  }
  /// The answer, once.
  std::optional<Answer> take() {
    if (place_ == nullptr || !place_->has_value()) return std::nullopt;
    const AnswerPlace place = std::exchange(place_, nullptr);
    return std::get<Answer>(std::move(**place));
  }

 private:
  AnswerPlace place_;
};

class StoreRequests {
 public:
  /// Runs once, in the turn of the answer. A ChannelRef that it captures keeps its channel in memory until then.
  template <typename Answer>
  using Then = std::function<void(Answer&&)>;

  explicit StoreRequests(Turn& turn) : turn_(turn) {}

  // Each gives the request a ticket, emits it, and returns the ticket.

  Ticket send(Read request, Then<ReadDone> then) {
    Channel channel = request.channel;
    return emit(std::move(request), {std::move(then), std::move(channel)});
  }
  Ticket send(FindOp request, Then<OpFound> then) {
    return emit(std::move(request), {std::move(then)});
  }
  Ticket send(Compact request, Then<Compacted> then) {
    return emit(std::move(request), {std::move(then)});
  }
  Ticket send(Repair request, Then<RepairDone> then) {
    return emit(std::move(request), {std::move(then)});
  }
  Ticket send(AskIndex request, Then<IndexAnswered> then) {
    return emit(std::move(request), {std::move(then)});
  }

  /// `Answer`: the kind that belongs to the query.
  template <typename Answer>
  Awaited<Answer> ask(IndexQuery query) {
    const auto place = std::make_shared<std::optional<IndexAnswer>>();
    send(AskIndex{0, std::move(query)}, [place](IndexAnswered&& answered) { *place = std::move(answered.answer); });
    return Awaited<Answer>(place);
  }

  /// Closes the request and runs its continuation. False: no open request has the answer's ticket.
  template <typename Answer>
  bool answer(Answer event) {
    const auto request = open_.extract(event.ticket);
    if (request.empty()) return false;
    const auto* const then = std::get_if<Then<Answer>>(&request.mapped().then);
    require(then != nullptr, "the store's answer is of the kind of its request");
    (*then)(std::move(event));
    return true;
  }

  /// The channel of an open Read. Nothing for any other ticket.
  std::optional<Channel> channel_read(Ticket ticket) const {
    const auto request = open_.find(ticket);
    return request == open_.end() ? std::nullopt : request->second.channel_read;
  }

 private:
  struct Open {
    std::variant<Then<ReadDone>, Then<OpFound>, Then<Compacted>, Then<RepairDone>, Then<IndexAnswered>> then;
    std::optional<Channel> channel_read = {};
  };

  template <typename Request>
  Ticket emit(Request request, Open open) {
    const Ticket ticket = request.ticket = turn_.next_ticket();
    open_.emplace(ticket, std::move(open));
    turn_.emit(std::move(request));
    return ticket;
  }

  Turn& turn_;
  std::map<Ticket, Open> open_;
};

}  // namespace inkmesh::core
