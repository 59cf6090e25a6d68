// A vector that holds a single value without an allocation. Until a node is busy, nearly every list on the path of a stroke has one
// value: the strokes of a run, the entries of a confirmation, the heads of its cursor.
#pragma once

#include <algorithm>
#include <cstddef>
#include <initializer_list>
#include <iterator>
#include <optional>
#include <utility>
#include <vector>

namespace inkmesh {

/// Its members behave like those of std::vector, with one exception: moving a SmallVector moves a single value, so pointers to that
/// value do not stay valid.
template <typename Value>
class SmallVector {
 public:
  using value_type = Value;
  using iterator = Value*;
  using const_iterator = const Value*;

  SmallVector() = default;
  SmallVector(std::initializer_list<Value> values) : SmallVector(values.begin(), values.end()) {}
  template <typename Iterator, typename = typename std::iterator_traits<Iterator>::iterator_category>
  SmallVector(Iterator first, Iterator last) {
    insert(end(), first, last);
  }
  // Implicit: it stands for the vector.
  SmallVector(std::vector<Value> values) : many_(std::move(values)) {}
  SmallVector(const SmallVector& other) : SmallVector(other.begin(), other.end()) {}
  SmallVector(SmallVector&& other) noexcept : one_(std::move(other.one_)), many_(std::move(other.many_)) {
    other.one_.reset();
  }
  SmallVector& operator=(SmallVector other) noexcept {
    one_ = std::move(other.one_);
    many_ = std::move(other.many_);
    return *this;
  }
  ~SmallVector() = default;

  bool empty() const {
    return !one_ && many_.empty();
  }
  std::size_t size() const {
    return one_ ? 1 : many_.size();
  }

  Value* begin() {
    return one_ ? &*one_ : many_.data();
  }
  const Value* begin() const {
    return one_ ? &*one_ : many_.data();
  }
  Value* end() {
    return begin() + size();
  }
  const Value* end() const {
    return begin() + size();
  }
  std::reverse_iterator<const Value*> rbegin() const {
    return std::make_reverse_iterator(end());
  }
  std::reverse_iterator<const Value*> rend() const {
    return std::make_reverse_iterator(begin());
  }

  Value& operator[](std::size_t i) {
    return begin()[i];
  }
  const Value& operator[](std::size_t i) const {
    return begin()[i];
  }
  const Value& at(std::size_t i) const {
    return one_ && i == 0 ? *one_ : many_.at(i);
  }
  Value& front() {
    return *begin();
  }
  const Value& front() const {
    return *begin();
  }
  Value& back() {
    return one_ ? *one_ : many_.back();
  }
  const Value& back() const {
    return one_ ? *one_ : many_.back();
  }

  void reserve(std::size_t count) {
    if (count > 1) spill(count);
  }
  template <typename... Arguments>
  Value& emplace_back(Arguments&&... arguments) {
    if (many_.capacity() != 0) return many_.emplace_back(std::forward<Arguments>(arguments)...);
    if (!one_) return one_.emplace(std::forward<Arguments>(arguments)...);
    // First, because the arguments may refer to the value that moves.
    Value second(std::forward<Arguments>(arguments)...);
    spill(kFirstCapacity);
    return many_.emplace_back(std::move(second));
  }
  void push_back(Value value) {
    emplace_back(std::move(value));
  }
  Value* insert(const Value* at, Value value) {
    return insert(at, std::make_move_iterator(&value), std::make_move_iterator(&value + 1));
  }
  /// Takes forward iterators.
  template <typename Iterator>
  Value* insert(const Value* at, Iterator first, Iterator last) {
    const std::ptrdiff_t index = at - begin();
    const std::size_t count = size() + static_cast<std::size_t>(std::distance(first, last));
    if (count > 1 || many_.capacity() != 0) {
      if (one_) spill(count);
      many_.insert(many_.begin() + index, first, last);
    } else if (first != last) {
      one_.emplace(*first);
    }
    return begin() + index;
  }

  Value* erase(const Value* first, const Value* last) {
    const std::ptrdiff_t index = first - begin();
    if (!one_) {
      many_.erase(many_.begin() + index, many_.begin() + index + (last - first));
    } else if (first != last) {
      one_.reset();
    }
    return begin() + index;
  }
  Value* erase(const Value* at) {
    return erase(at, at + 1);
  }
  void pop_back() {
    erase(end() - 1);
  }
  void resize(std::size_t count) {
    erase(begin() + std::min(count, size()), end());
    reserve(count);
    while (size() < count)
      emplace_back();
  }
  void clear() {
    one_.reset();
    many_.clear();
  }

  friend bool operator==(const SmallVector& a, const SmallVector& b) {
    return std::equal(a.begin(), a.end(), b.begin(), b.end());
  }
  friend bool operator!=(const SmallVector& a, const SmallVector& b) {
    return !(a == b);
  }

 private:
  static constexpr std::size_t kFirstCapacity = 4;

  /// From now on, all values are in `many_`.
  void spill(std::size_t capacity) {
    many_.reserve(capacity);
    if (one_) many_.push_back(std::move(*one_));
    one_.reset();
  }

  std::optional<Value> one_;  ///< empty once `many_` has any capacity
  std::vector<Value> many_;
};

}  // namespace inkmesh
