// Turns real mesh messages into false ones. A false value is close to the real one, at the end of its range, or was recently seen in
// another field of the same name, so that it meets the receiver's state. The result may be malformed.
#pragma once

#include <algorithm>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <type_traits>
#include <typeindex>
#include <utility>
#include <variant>
#include <vector>

#include "wire/message_fields.h"
#include "wire/random_values.h"

namespace inkmesh::test {

class Falsifier {
 public:
  using Kinds = std::set<std::type_index>;

  explicit Falsifier(Random& random) : random_(random) {}

  /// Remembers the values of a real message.
  template <class Message>
  void learn(Message message) {
    run(Pass::learn, message);
  }
  /// Replaces the values of a random message by remembered ones.
  template <class Message>
  void make_plausible(Message& message) {
    run(Pass::recall, message);
  }
  /// Changes one value or list. Returns the types of the message and its parts.
  template <class Message>
  Kinds falsify(Message& message) {
    run(Pass::count, message);
    target_ = random_.between(1, std::max<std::size_t>(visited_, 1));
    run(Pass::change, message);
    return kinds_;
  }

 private:
  enum class Pass { learn, recall, count, change };
  template <class Value>
  using Seen = std::map<std::string_view, std::deque<Value>>;
  static constexpr std::size_t kSeenMax = 24;

  template <class Message>
  void run(Pass pass, Message& message) {
    pass_ = pass;
    visited_ = 0;
    kinds_.clear();
    walk("", message);
  }
  bool is_target() {
    return ++visited_ == target_ && pass_ == Pass::change;
  }
  template <class Value>
  Value pick(std::initializer_list<Value> values) {
    return values.begin()[random_.between(0, values.size() - 1)];
  }

  /// Fields with different names that hold the same kind of value.
  static std::string_view common_name(std::string_view field) {
    static const std::map<std::string_view, std::string_view> names = {{"first", "seq"},
                                                                       {"last", "seq"},
                                                                       {"channels", "channel"},
                                                                       {"open", "channel"},
                                                                       {"after", "channel"},
                                                                       {"reached", "channel"},
                                                                       {"scanned_upto", "channel"},
                                                                       {"nodes", "node"},
                                                                       {"to", "client"},
                                                                       {"ops", "client"},
                                                                       {"removes", "origin"},
                                                                       {"knew", "epoch"},
                                                                       {"accepts", "epoch"},
                                                                       {"from", "version"},
                                                                       {"batch", "seq"}};
    const auto found = names.find(field);
    return found == names.end() ? field : found->second;
  }

  std::uint64_t changed(std::uint64_t value) {
    const std::uint64_t step = random_.between(1, 9);
    return pick<std::uint64_t>({0, 1, value + 1, value - 1, value + step, value - step, value / 2, value * 2,
                                UINT32_MAX, kNumberMax, kNumberMax - step, UINT64_MAX - 1, random_.number()});
  }
  std::string changed(const std::string& value) {
    if (value.empty()) return random_.epoch();
    const std::size_t at = random_.between(0, value.size() - 1);
    const auto with = [&](char letter) { return std::string(value).replace(at, 1, 1, letter); };
    return pick<std::string>({"", value.substr(0, at) + value.back(), value + value,
                              with(static_cast<char>(value[at] + 1)), with(pick({'0', '9', 'A', 'z', '/'})),
                              with(static_cast<char>(random_.bits()))});
  }

  template <class Value>
  void walk_value(std::deque<Value>& seen, Value& value) {
    const bool changes = is_target();
    if (pass_ == Pass::learn) {
      seen.erase(std::remove(seen.begin(), seen.end(), value), seen.end());
      seen.push_front(value);
      if (seen.size() > kSeenMax) seen.pop_back();
    } else if (!seen.empty() && (pass_ == Pass::recall || (changes && random_.chance(2)))) {
      // The latest value is often that of an open request.
      value = seen[!changes && random_.chance(2) ? 0 : random_.between(0, seen.size() - 1)];
    } else if (changes) {
      value = changed(value);
    }
  }
  void walk(std::string_view field, std::uint64_t& number) {
    walk_value(numbers_[common_name(field)], number);
  }
  void walk(std::string_view field, std::string& text) {
    walk_value(texts_[common_name(field)], text);
  }
  void walk(std::string_view /*field*/, bool& flag) {
    if (is_target()) flag = !flag;
  }

  void walk(std::string_view /*field*/, Cursor& cursor) {
    const Cursor before = std::exchange(cursor, {});
    for (auto [origin, seq] : before.seqs()) {
      walk("origin", origin);
      walk("seq", seq);
      if (seq != 0) cursor.set(origin, seq);
    }
    for (int more = is_target() ? pick({1, 10, 300}) : 0; more > 0; --more)
      cursor.set(random_.origin(), random_.number(1));
  }
  void walk(std::string_view field, RangeSet& set) {
    const RangeSet before = std::exchange(set, {});
    for (const auto& [key, ranges] : before.entries()) {
      std::string name = key;
      walk(field, name);
      for (auto [first, last] : ranges) {
        walk("seq", first);
        walk("seq", last);
        first = std::clamp<Seq>(first, 1, kNumberMax);
        set.add(name, {first, std::clamp(last, first, kNumberMax)});
      }
    }
  }
  void walk(std::string_view field, StrokeRun& run) {
    kinds_.insert(typeid(run));
    const StrokePtr original = run.strokes.front();
    walk(field, run.strokes);
    walk(field, run.repair);
    if (run.strokes.empty()) run.strokes = {original};
    make_run(run.strokes);
  }
  void walk(std::string_view /*field*/, GivenLog& log) {
    kinds_.insert(typeid(log));
    walk_fields(log);
    if (!log.strokes.empty()) make_run(log.strokes);
  }
  /// The wire format has one channel, origin and first number for a whole run.
  static void make_run(Strokes& strokes) {
    Seq next = first_seq(*strokes.front());
    for (StrokePtr& stroke : strokes) {
      Stroke copy = *stroke;
      copy.channel = strokes.front()->channel;
      copy.origin = strokes.front()->origin;
      copy.seq = next + (copy.seq - std::min(copy.seq, first_seq(copy)));
      if (copy.gap) copy.gap = std::make_shared<const Gap>(Gap{next, copy.gap->running_hash, copy.gap->ops});
      next = copy.seq + 1;
      stroke = std::make_shared<const Stroke>(std::move(copy));
    }
  }

  template <class Value>
  void walk(std::string_view field, std::vector<Value>& values) {
    for (Value& value : values)
      walk(field, value);
    if (!is_target() || values.empty()) return;
    if (random_.chance(2)) std::reverse(values.begin(), values.end());
    values.resize(pick<std::size_t>({0, values.size() - 1, values.size(), values.size() + 1, kEntriesMax}),
                  Value(values.front()));
  }
  template <class Value>
  void walk(std::string_view field, SmallVector<Value>& values) {
    std::vector<Value> copy(values.begin(), values.end());
    walk(field, copy);
    values = std::move(copy);
  }
  template <class Value>
  void walk(std::string_view field, std::shared_ptr<const Value>& pointer) {
    if (pointer == nullptr) return;
    Value copy = *pointer;
    walk(field, copy);
    pointer = std::make_shared<const Value>(std::move(copy));
  }
  template <class Value>
  void walk(std::string_view field, std::optional<Value>& value) {
    if (value) walk(field, *value);
    if (is_target()) value.reset();
  }
  void walk(std::string_view field, LinkMessage& message) {
    walk(field, static_cast<LinkMessage::variant&>(message));
  }
  template <class... Values>
  void walk(std::string_view field, std::variant<Values...>& any) {
    std::visit([this, field](auto& value) { this->walk(field, value); }, any);
  }
  template <class Value>
  void walk(std::string_view /*field*/, Value& value) {
    kinds_.insert(typeid(value));
    if constexpr (!std::is_class_v<Value>) {
      if (is_target()) value = static_cast<Value>(pick({0, 1, 2, 3, 15, 16}));
    } else if constexpr (!std::is_empty_v<Value>) {
      walk_fields(value);
    }
  }
  template <class Value>
  void walk_fields(Value& value) {
    std::string_view names = field_names(value);
    std::apply([&](const auto&... each) { (this->walk_field(names, each), ...); }, fields(value));
  }
  /// Takes the field's name from the front of `names`.
  template <class Value>
  void walk_field(std::string_view& names, const Value& value) {
    const std::string_view name = names.substr(0, names.find(','));
    names.remove_prefix(std::min(names.size(), name.size() + 2));
    walk(name, const_cast<Value&>(value));  // fields() has added the const
  }

  Random& random_;
  Seen<std::uint64_t> numbers_;
  Seen<std::string> texts_;
  Pass pass_ = Pass::learn;
  std::size_t visited_ = 0;
  std::size_t target_ = 0;
  Kinds kinds_;
};

}  // namespace inkmesh::test
