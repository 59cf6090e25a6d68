// The queries to the store's index that are under way. A part keeps an Awaited for each of its own, and looks into it when the core lets
// it advance. A part that drops it gets no answer.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <utility>
#include <variant>

#include "core/cluster/turn.h"
#include "inkmesh/index.h"

namespace inkmesh::core {

using AnswerPlace = std::shared_ptr<std::optional<IndexAnswer>>;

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

class IndexQueries {
 public:
  explicit IndexQueries(Turn& turn) : turn_(turn) {}

  /// `Answer`: the kind that belongs to the query.
  template <typename Answer>
  Awaited<Answer> ask(IndexQuery query) {
    const Ticket ticket = turn_.next_ticket();
    turn_.emit(AskIndex{ticket, std::move(query)});
    return Awaited<Answer>(places_[ticket] = std::make_shared<std::optional<IndexAnswer>>());
  }
  void on_answer(IndexAnswered event) {
    const auto place = places_.extract(event.ticket);
    if (!place.empty()) *place.mapped() = std::move(event.answer);
  }

 private:
  Turn& turn_;
  std::map<Ticket, AnswerPlace> places_;
};

}  // namespace inkmesh::core
