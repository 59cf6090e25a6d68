// The library as a program, for tests with Yjs itself (judge.test.mjs).
//
//   yjs_tool               answers requests on stdin: a letter, a number of updates, and the updates. Numbers are of 32 bits, the
//                          lowest byte first, and stand before all bytes. The answer is bytes: `+` and the result, or `-` and why an
//                          update was refused.
//     m  the updates as one
//     c  the same, compacted
//     d  the same, without what the document with the last one, a state vector, has
//     v  the state vector of a document with the updates
//     n  `1` if the last update is news for a document with the others, else `0`
//   yjs_tool measure FILE  merges the updates in FILE, each with its size before it, and prints CPU times and sizes as JSON
#include <algorithm>
#include <array>
#include <cstdint>
#include <cstdio>
#include <ctime>
#include <exception>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include "base/json_writer.h"
#include "yjs/compact.h"
#include "yjs/merge_plan.h"
#include "yjs/summary.h"
#include "yjs/update.h"

namespace {

using namespace inkmesh;
using namespace inkmesh::yjs;

struct Refused {
  std::string reason;
};

Update read_or_throw(std::string_view bytes) {
  auto update = read(bytes);
  if (const auto* refusal = std::get_if<Refusal>(&update)) throw Refused{refusal->reason};
  return std::get<Update>(std::move(update));
}

std::vector<Update> read_all(const std::vector<std::string>& inputs) {
  std::vector<Update> updates;
  updates.reserve(inputs.size());
  for (const std::string& input : inputs)
    updates.push_back(read_or_throw(input));
  return updates;
}

Summary summary_of(const std::vector<Update>& updates) {
  Summary summary;
  for (const Update& update : updates)
    summary.add(update);
  return summary;
}

std::string answer(char request, std::vector<std::string> inputs) {
  std::string last;
  if (request == 'd' || request == 'n') {
    last = std::move(inputs.back());
    inputs.pop_back();
  }
  std::vector<Update> updates = read_all(inputs);
  const Summary summary = summary_of(updates);
  switch (request) {
    case 'v':
      return write_state_vector(summary.state_vector());
    case 'n':
      return summary.has(read_or_throw(last)) ? "0" : "1";
    case 'c': {
      Update merged = merge(std::move(updates));
      compact(merged, summary.deleted());
      return write(merged);
    }
    case 'd': {
      const auto vector = read_state_vector(last);
      if (const auto* refusal = std::get_if<Refusal>(&vector)) throw Refused{refusal->reason};
      return write(newer(merge(std::move(updates)), std::get<StateVector>(vector)));
    }
    default:
      return write(merge(std::move(updates)));
  }
}

std::optional<std::string> read_bytes(std::FILE* in) {
  std::array<unsigned char, 4> size{};
  if (std::fread(size.data(), 1, size.size(), in) != size.size()) return std::nullopt;
  std::size_t length = 0;
  for (std::size_t i = size.size(); i-- > 0;)
    length = length << 8U | size[i];
  std::string bytes(length, '\0');
  if (std::fread(bytes.data(), 1, bytes.size(), in) != bytes.size()) return std::nullopt;
  return bytes;
}

void write_bytes(const std::string& bytes) {
  const auto size = static_cast<std::uint32_t>(bytes.size());
  const std::array<char, 4> head{static_cast<char>(size), static_cast<char>(size >> 8U), static_cast<char>(size >> 16U),
                                 static_cast<char>(size >> 24U)};
  std::fwrite(head.data(), 1, head.size(), stdout);
  std::fwrite(bytes.data(), 1, bytes.size(), stdout);
  std::fflush(stdout);
}

int serve() {
  while (const auto request = read_bytes(stdin)) {
    std::vector<std::string> inputs;
    const std::size_t count = std::stoul(request->substr(1));
    while (inputs.size() < count) {
      auto input = read_bytes(stdin);
      if (!input) return 1;
      inputs.push_back(std::move(*input));
    }
    try {
      write_bytes("+" + answer(request->front(), std::move(inputs)));
    } catch (const Refused& refused) {
      write_bytes("-" + refused.reason);
    }
  }
  return 0;
}

/// Microseconds of CPU time since the last call.
std::int64_t lap() {
  static std::clock_t before = std::clock();
  const std::clock_t now = std::clock();
  return std::int64_t{now - std::exchange(before, now)} * 1'000'000 / CLOCKS_PER_SEC;
}

/// Merges as a node does, after each 500 edits. Adds the bytes that it writes, and the updates that are left.
void merge_as_a_node(const std::vector<std::string>& edits, JsonWriter& report) {
  constexpr std::size_t kEditsBetweenMerges = 500;
  std::vector<std::string> stored;
  Summary summary;
  std::size_t written = 0;
  for (std::size_t begin = 0; begin < edits.size(); begin += kEditsBetweenMerges) {
    const auto first = edits.begin() + static_cast<std::ptrdiff_t>(begin);
    const auto last = first + static_cast<std::ptrdiff_t>(std::min(kEditsBetweenMerges, edits.size() - begin));
    const std::vector<std::string> inputs(first, last);
    std::vector<Update> recent = read_all(inputs);
    for (const Update& edit : recent)
      summary.add(edit);
    Update merged = merge(std::move(recent));
    compact(merged, summary.deleted());
    std::vector<StoredUpdate> earlier;
    earlier.reserve(stored.size());
    for (const std::string& bytes : stored)
      earlier.push_back({bytes.size(), read_or_throw(bytes).parts()});
    const auto chosen = merge_with({write(merged).size(), merged.parts()}, earlier);
    std::vector<Update> all{std::move(merged)};
    for (const std::size_t at : chosen)
      all.push_back(read_or_throw(stored[at]));
    merged = merge(std::move(all));
    compact(merged, summary.deleted());
    std::string bytes = write(merged);
    written += bytes.size();
    for (auto at = chosen.rbegin(); at != chosen.rend(); ++at)
      stored.erase(stored.begin() + static_cast<std::ptrdiff_t>(*at));
    stored.push_back(std::move(bytes));
  }
  report.member("written_bytes", written);
  report.member("updates_left", stored.size());
}

int measure(const char* path) {
  std::FILE* const file = std::fopen(path, "rb");
  if (file == nullptr) return 1;
  std::vector<std::string> edits;
  while (auto edit = read_bytes(file))
    edits.push_back(std::move(*edit));
  std::fclose(file);

  JsonWriter report;
  report.begin_object();
  report.member("edits", edits.size());
  lap();
  std::vector<Update> updates = read_all(edits);
  report.member("read_us", lap());
  Update merged = merge(std::move(updates));
  report.member("merge_us", lap());
  Summary summary;
  summary.add(merged);
  report.member("summary_us", lap());
  compact(merged, summary.deleted());
  report.member("compact_us", lap());
  std::string bytes = write(merged);
  report.member("write_us", lap());
  report.member("bytes", bytes.size());
  const Update again = read_or_throw(bytes);
  report.member("read_again_us", lap());
  report.member("parts", again.parts());
  bytes = write(again);
  report.member("write_again_us", lap());
  Summary summary_again;
  summary_again.add(again);
  report.member("summary_again_us", lap());
  report.member("summary_bytes", summary_again.memory_bytes());
  merge_as_a_node(edits, report);
  report.member("merge_as_a_node_us", lap());
  report.end_object();
  std::puts(report.take().c_str());
  return 0;
}

}  // namespace

int main(int argc, char** argv) try {
  if (argc == 1) return serve();
  if (argc == 3 && std::string_view(argv[1]) == "measure") return measure(argv[2]);
  std::fputs("yjs_tool: see tests/yjs/yjs_tool.cpp\n", stderr);
  return 2;
} catch (const Refused& refused) {
  std::fprintf(stderr, "yjs_tool: %s\n", refused.reason.c_str());
  return 1;
} catch (const std::exception& error) {
  std::fprintf(stderr, "yjs_tool: %s\n", error.what());
  return 1;
}
