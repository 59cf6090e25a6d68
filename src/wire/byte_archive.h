// Two cereal archives for mesh messages: ByteWriter writes bytes into a string, BoundedReader reads untrusted bytes.
//
// cereal's own archives read a count and allocate memory for it before they check that the bytes are there.
// BoundedReader checks each count against the remaining bytes and a limit, each name against its alphabet and each
// number against its range. It also limits the memory of the whole message. It throws Malformed for invalid bytes. The
// types below wrap the fields of messages: each type defines the valid values and their bytes.
#pragma once

#include <cereal/cereal.hpp>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>

#include "inkmesh/types.h"

namespace inkmesh::wire {

class Malformed : public cereal::Exception {
 public:
  using cereal::Exception::Exception;
};

/// Writes into a string of its own. Most fields have a few bytes, for which std::string::append() would take longer than the copy.
class ByteWriter : public cereal::OutputArchive<ByteWriter, cereal::AllowEmptyClassElision> {
 public:
  /// `bytes`: an estimate of the size. `spare`: a string whose memory is used.
  explicit ByteWriter(std::size_t bytes, std::string spare = {}) : OutputArchive(this), out_(std::move(spare)) {
    out_.resize(bytes);
  }

  void byte(std::uint8_t value) {
    *room_for(1) = static_cast<char>(value);
    ++size_;
  }
  void fixed64(std::uint64_t value) {
    char* const at = room_for(sizeof value);
    for (std::size_t i = 0; i < sizeof value; ++i, value >>= 8U)
      at[i] = static_cast<char>(value & 0xFFU);
    size_ += sizeof value;
  }
  void varint(std::uint64_t value) {
    constexpr std::size_t kVarintBytesMax = 10;
    char* const at = room_for(kVarintBytesMax);
    std::size_t size = 0;
    for (; value >= 0x80; value >>= 7U)
      at[size++] = static_cast<char>(value | 0x80U);
    at[size++] = static_cast<char>(value);
    size_ += size;
  }
  void bytes(std::string_view value) {
    size_ += value.copy(room_for(value.size()), value.size());
  }

  /// All that was written. Nothing may follow.
  std::string take() {
    out_.resize(size_);
    return std::move(out_);
  }

 private:
  char* room_for(std::size_t bytes) {
    if (bytes > out_.size() - size_) out_.resize(2 * size_ + bytes);
    return out_.data() + size_;
  }

  std::string out_;
  std::size_t size_ = 0;  ///< of the part of `out_` that is written
};

/// Reads a view that the caller keeps alive.
class BoundedReader : public cereal::InputArchive<BoundedReader, cereal::AllowEmptyClassElision> {
 public:
  /// `memory_max`: the most memory that decoding may allocate, in bytes.
  BoundedReader(std::string_view in, std::size_t memory_max)
      : InputArchive(this), at_(in.data()), end_(in.data() + in.size()), memory_left_(memory_max) {}

  std::size_t remaining() const {
    return static_cast<std::size_t>(end_ - at_);
  }

  std::uint8_t byte() {
    need(1);
    return static_cast<std::uint8_t>(*at_++);
  }
  std::uint64_t fixed64() {
    need(8);
    std::uint64_t value = 0;
    for (int i = 7; i >= 0; --i)
      value = value << 8U | static_cast<unsigned char>(at_[i]);
    at_ += 8;
    return value;
  }
  /// Refuses a number that is not in its shortest form.
  std::uint64_t varint() {
    std::uint64_t value = 0;
    for (unsigned shift = 0; shift < 64; shift += 7) {
      const std::uint64_t part = byte();
      const std::uint64_t bits = part & 0x7FU;
      if (shift == 63 && bits > 1) break;
      value |= bits << shift;
      if (part < 0x80) {
        if (part == 0 && shift > 0) break;
        return value;
      }
    }
    throw Malformed("an invalid number");
  }
  std::string_view bytes(std::size_t size) {
    need(size);
    const std::string_view view(at_, size);
    at_ += size;
    return view;
  }

  /// Reads a count of values. Each takes at least `bytes_min` bytes in the message and `memory` bytes when decoded.
  std::size_t count(std::size_t bytes_min, std::size_t count_max, std::size_t memory) {
    const std::uint64_t n = varint();
    if (n > remaining() / bytes_min || n > count_max) throw Malformed("a count that is too high");
    charge(static_cast<std::size_t>(n) * memory);
    return static_cast<std::size_t>(n);
  }

  /// Counts memory against the limit. Call it before the allocation.
  void charge(std::size_t bytes) {
    if (bytes > memory_left_) throw Malformed("a message that needs too much memory");
    memory_left_ -= bytes;
  }

 private:
  void need(std::size_t size) const {
    if (size > remaining()) throw Malformed("cut short");
  }

  const char* at_;
  const char* const end_;
  std::size_t memory_left_;
};

// ---- types of fields ------------------------------------------------------------------------------------------------

/// A whole number as a varint, `min` to `max`.
struct Number {
  std::uint64_t& value;
  std::uint64_t min = 0;
  std::uint64_t max = kNumberMax;
};

/// A version, up to 2^64 - 2: there is always a next one.
inline Number counter(std::uint64_t& value) {
  return {value, 0, UINT64_MAX - 1};
}

/// Any 64 bits: a hash, a token or a random id.
struct Bits64 {
  std::uint64_t& value;
};

/// A name: one byte of length, then its characters.
struct Name {
  std::string& value;
  bool (*valid)(std::string_view);
};

/// JSON: its length, then its bytes. It is not parsed.
struct Json {
  std::string& value;
  std::size_t bytes_min = 1;
  std::size_t bytes_max = kDataBytesMax;
};

/// A count, then that many values. `bytes_min`: the smallest size of a value.
template <class Vector>
struct List {
  Vector& values;
  std::size_t bytes_min;
  std::size_t count_max = SIZE_MAX;
};
template <class Vector>
List(Vector&, std::size_t) -> List<Vector>;
template <class Vector>
List(Vector&, std::size_t, std::size_t) -> List<Vector>;

inline void put_name(ByteWriter& ar, std::string_view name) {
  ar.byte(static_cast<std::uint8_t>(name.size()));
  ar.bytes(name);
}

/// The result is a part of the message.
inline std::string_view checked_name(BoundedReader& ar, std::size_t size, bool (*valid)(std::string_view)) {
  const std::string_view name = ar.bytes(size);
  if (!valid(name)) throw Malformed("an invalid name");
  ar.charge(name.size());
  return name;
}

inline std::uint64_t checked_number(std::uint64_t value, std::uint64_t min, std::uint64_t max) {
  if (value < min || value > max) throw Malformed("a number out of its range");
  return value;
}

// A template, because other types must not be converted to bool.
template <class T, std::enable_if_t<std::is_same_v<T, bool>, int> = 0>
void CEREAL_SAVE_FUNCTION_NAME(ByteWriter& ar, const T& value) {
  ar.byte(value ? 1 : 0);
}
template <class T, std::enable_if_t<std::is_same_v<T, bool>, int> = 0>
void CEREAL_LOAD_FUNCTION_NAME(BoundedReader& ar, T& value) {
  value = checked_number(ar.byte(), 0, 1) == 1;
}

inline void CEREAL_SAVE_FUNCTION_NAME(ByteWriter& ar, const Number& number) {
  ar.varint(number.value);
}
inline void CEREAL_LOAD_FUNCTION_NAME(BoundedReader& ar, Number& number) {
  number.value = checked_number(ar.varint(), number.min, number.max);
}

inline void CEREAL_SAVE_FUNCTION_NAME(ByteWriter& ar, const Bits64& bits) {
  ar.fixed64(bits.value);
}
inline void CEREAL_LOAD_FUNCTION_NAME(BoundedReader& ar, Bits64& bits) {
  bits.value = ar.fixed64();
}

inline void CEREAL_SAVE_FUNCTION_NAME(ByteWriter& ar, const Name& name) {
  put_name(ar, name.value);
}
inline void CEREAL_LOAD_FUNCTION_NAME(BoundedReader& ar, Name& name) {
  name.value = checked_name(ar, ar.byte(), name.valid);
}

inline void CEREAL_SAVE_FUNCTION_NAME(ByteWriter& ar, const Json& json) {
  ar.varint(json.value.size());
  ar.bytes(json.value);
}
inline void CEREAL_LOAD_FUNCTION_NAME(BoundedReader& ar, Json& json) {
  const std::size_t size = checked_number(ar.varint(), json.bytes_min, json.bytes_max);
  const std::string_view bytes = ar.bytes(size);
  ar.charge(size);
  json.value.assign(bytes);
}

template <class Vector>
void CEREAL_SAVE_FUNCTION_NAME(ByteWriter& ar, const List<Vector>& list) {
  ar.varint(list.values.size());
  for (const auto& value : list.values)
    ar(value);
}
template <class Vector>
void CEREAL_LOAD_FUNCTION_NAME(BoundedReader& ar, List<Vector>& list) {
  const std::size_t count = ar.count(list.bytes_min, list.count_max, sizeof(typename Vector::value_type));
  list.values.clear();
  list.values.reserve(count);
  for (std::size_t i = 0; i < count; ++i)
    ar(list.values.emplace_back());
}

}  // namespace inkmesh::wire
