#include "generator/strokes.h"

#include <cstdint>

namespace inkmesh::bench {
namespace {

// In tenths of a pixel. All coordinates stay between 100.0 and 999.9, so all strokes have the same size.
constexpr std::uint32_t kStartMin = 2'000;
constexpr std::uint32_t kStartRange = 7'000;
constexpr std::uint32_t kStepMax = 100;
constexpr int kPoints = 10;

/// SplitMix64, which gives unrelated numbers for consecutive seeds.
std::uint32_t random_below(std::uint32_t bound, std::uint64_t& state) {
  std::uint64_t mixed = state += 0x9e3779b97f4a7c15U;
  mixed = (mixed ^ mixed >> 30U) * 0xbf58476d1ce4e5b9U;
  mixed = (mixed ^ mixed >> 27U) * 0x94d049bb133111ebU;
  return static_cast<std::uint32_t>((mixed >> 32U) * bound >> 32U);
}

char last_digit(std::uint32_t number) {
  return static_cast<char>('0' + number % 10);
}

void append_coordinate(std::uint32_t tenths, std::string& out) {
  out += {last_digit(tenths / 1000), last_digit(tenths / 100), last_digit(tenths / 10), '.', last_digit(tenths)};
}

}  // namespace

void append_stroke(const Mark& mark, std::string& out) {
  out += R"({"m":")";
  append_mark(mark, out);
  out += R"(","pts":[)";
  std::uint64_t state = std::uint64_t{mark.publisher} << 32U | mark.seq;
  std::uint32_t x = kStartMin + random_below(kStartRange, state);
  std::uint32_t y = kStartMin + random_below(kStartRange, state);
  for (int i = 0; i < kPoints; ++i) {
    x = x - kStepMax + random_below(2 * kStepMax + 1, state);
    y = y - kStepMax + random_below(2 * kStepMax + 1, state);
    out += '[';
    append_coordinate(x, out);
    out += ',';
    append_coordinate(y, out);
    out += "],";
  }
  out.back() = ']';
  out += '}';
}

}  // namespace inkmesh::bench
