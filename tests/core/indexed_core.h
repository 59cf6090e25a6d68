// A core whose queries to the store's index are answered at once. Tests answer all other requests to the store themselves.
#pragma once

#include <cstddef>
#include <map>
#include <utility>
#include <variant>
#include <vector>

#include "inkmesh/core.h"
#include "support/memory_index.h"

namespace inkmesh {

/// Comes before the core, which needs it to start.
struct IndexOfCore {
  store::MemoryIndex index;
};

class IndexedCore : public IndexOfCore, public Core {
 public:
  /// `heads`: of a store whose index is new.
  IndexedCore(CoreSettings settings, const std::vector<StoredHead>& heads)
      : IndexedCore(index_of(heads), std::move(settings)) {}
  /// The next process with that index.
  IndexedCore(store::MemoryIndex stored, CoreSettings settings)
      : IndexOfCore{std::move(stored)}, Core(std::move(settings), index.at_start()) {}

  void step(Event event, const Now& now, Effects& effects) {
    note(event);
    // As the server does for a client that may write.
    if (auto* const subscribe = std::get_if<Subscribe>(&event)) subscribe->may_see_removed = readers_may_write;
    if (auto* const request = std::get_if<HistoryRequest>(&event)) request->may_see_removed = readers_may_write;
    const std::size_t first = effects.size();
    Core::step(std::move(event), now, effects);
    answer(first, now, effects);
  }
  void end_turn(const Now& now, Effects& effects) {
    for (bool has_answered = true; has_answered;) {
      const std::size_t first = effects.size();
      Core::end_turn(now, effects);
      has_answered = answer(first, now, effects);
    }
    // Tests with many channels make many turns.
    if (++turns_ < 1000 || turns_ % 1000 == 0) check_invariants();
  }

  /// Queries stay among the effects, and get no answer.
  bool is_slow = false;
  bool readers_may_write = true;

 private:
  static store::MemoryIndex index_of(const std::vector<StoredHead>& heads) {
    store::MemoryIndex made;
    for (const StoredHead& head : heads)
      made.set_head(head, false);
    return made;
  }

  void note(const Event& event) {
    if (const auto* const erased = std::get_if<Erased>(&event); erased != nullptr && erased->done)
      index.erase(erased->channel);
    const auto* const committed = std::get_if<Committed>(&event);
    if (committed == nullptr) return;
    for (const auto& [stroke, running_hash] : appends_[committed->ticket]) {
      index.set_head(
          {stroke->channel, stroke->origin, stroke->seq, running_hash, stroke->ts, stroke->removes != nullptr});
      index.add_deletion(*stroke);
    }
    appends_.erase(committed->ticket);
  }

  /// Answers the queries among the effects from `next` on, and removes them. Returns true if there were any.
  bool answer(std::size_t next, const Now& now, Effects& effects) {
    bool has_answered = false;
    while (next < effects.size()) {
      if (const auto* const append = std::get_if<Append>(&effects[next])) appends_[append->ticket] = append->items;
      const auto* const ask = is_slow ? nullptr : std::get_if<AskIndex>(&effects[next]);
      if (ask == nullptr) {
        ++next;
        continue;
      }
      IndexAnswered answered{
          ask->ticket, std::visit([this](const auto& one) -> IndexAnswer { return index.answer(one); }, ask->query)};
      effects.erase(effects.begin() + static_cast<std::ptrdiff_t>(next));
      Core::step(std::move(answered), now, effects);
      has_answered = true;
    }
    return has_answered;
  }

  std::map<Ticket, std::vector<Append::Item>> appends_;
  std::size_t turns_ = 0;
};

}  // namespace inkmesh
