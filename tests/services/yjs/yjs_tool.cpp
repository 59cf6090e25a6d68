// The library as a program, for tests with Yjs itself (judge.test.mjs).
//
//   yjs_tool               answers requests on stdin: a letter, a number of updates, and the updates. Numbers are of 32 bits, the
//                          lowest byte first, and stand before all bytes. The answer is bytes: `+` and the result, or `-` and why an
//                          update was refused.
//     m  the updates as one, with deleted content
//     c  the same, compacted
//     d  the same, without what the document with the last one, a state vector, has
//     o  the same as `d`, for one who only reads
//     p  the updates in compacted pieces, each with its size before it. The last input is their limit: bytes and parts, as text
//     s  what a node stores after it has merged the updates in groups, as pieces. The last input is `keep` or `drop`, for deleted content
//     r  the receipt for one update
//     g  `1` if one update is regular, else `0`
//     v  the state vector of a document with the updates
//     n  `1` if the last update is news for a document with the others, else `0`
//     y  for each deletion of the last update `1` if it is derived from the others, else `0`, clock by clock
//   yjs_tool measure FILE  merges the updates in FILE, each with its size before it, and prints CPU times and sizes as JSON
#include <array>
#include <cstdint>
#include <cstdio>
#include <ctime>
#include <exception>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include "base/json_writer.h"
#include "services/documents/document_merge.h"
#include "services/yjs/combine.h"
#include "services/yjs/deleted_clocks.h"
#include "services/yjs/outline.h"
#include "services/yjs/summary.h"

namespace {

using namespace inkmesh;
using namespace inkmesh::yjs;
using Updates = std::vector<SharedBytes>;

struct Refused {
  std::string reason;
};

template <typename Result>
Result or_throw(std::variant<Result, Refusal> read) {
  if (const auto* refusal = std::get_if<Refusal>(&read)) throw Refused{refusal->reason};
  return std::get<Result>(std::move(read));
}

SharedBytes shared(std::string bytes) {
  return std::make_shared<const std::string>(std::move(bytes));
}

Summary summary_of(const Updates& updates) {
  Summary summary;
  for (const SharedBytes& update : updates)
    summary.add(or_throw(outline_of(*update)));
  return summary;
}

std::string framed(const std::string& bytes) {
  const auto size = static_cast<std::uint32_t>(bytes.size());
  return std::string{static_cast<char>(size), static_cast<char>(size >> 8U), static_cast<char>(size >> 16U),
                     static_cast<char>(size >> 24U)} +
         bytes;
}

/// Merges as a node does, after each `group` edits. Returns what is stored at the end, and adds to `written_bytes`.
Updates merge_as_a_node(const Updates& edits, std::size_t group, bool keeps_deleted, std::size_t& written_bytes) {
  node::MergeInput stored;
  stored.keeps_deleted = keeps_deleted;
  for (std::size_t i = 0; i < edits.size(); ++i) {
    stored.recent.push_back(edits[i]);
    if (stored.recent.size() < group && i + 1 < edits.size()) continue;
    node::Merged merged = node::merge_updates(stored);
    if (merged.update.empty()) continue;
    written_bytes += merged.update.size();
    stored.recent.erase(stored.recent.begin(), stored.recent.begin() + static_cast<std::ptrdiff_t>(merged.recent));
    for (auto at = merged.also.rbegin(); at != merged.also.rend(); ++at)
      stored.earlier.erase(stored.earlier.begin() + static_cast<std::ptrdiff_t>(*at));
    stored.earlier.push_back(shared(std::move(merged.update)));
  }
  stored.earlier.insert(stored.earlier.end(), stored.recent.begin(), stored.recent.end());
  return stored.earlier;
}

std::string pieces_of(const Updates& updates, const std::string& limits) {
  const PieceSize size{std::stoul(limits), std::stoul(limits.substr(limits.find(' ')))};
  std::string all;
  for (const std::string& piece : combine(updates, {}, size))
    all += framed(piece);
  return all;
}

std::string stored_after_merges(const Updates& updates, bool keeps_deleted) {
  constexpr std::size_t kGroup = 5;
  std::size_t written_bytes = 0;
  std::string all;
  for (const SharedBytes& update : merge_as_a_node(updates, kGroup, keeps_deleted, written_bytes))
    all += framed(*update);
  return all;
}

std::string derived_marks(const Updates& updates, const Deletions& deletions) {
  DeletedClocks deleted;
  for (const SharedBytes& update : updates) {
    deleted.add(update);
    deleted.beyond({});  // an earlier answer must not change a later one
  }
  std::string marks;
  for (const ClockRange& range : deletions) {
    for (Id id = range.first; id.clock < range.end; ++id.clock)
      marks += deleted.has_all({{id, id.clock + 1}}) ? '1' : '0';
  }
  return marks;
}

std::string answer(char request, Updates updates) {
  std::string last;
  if (std::string_view("dopsrgny").find(request) != std::string_view::npos) {
    last = *updates.back();
    updates.pop_back();
  }
  const Summary summary = summary_of(updates);
  switch (request) {
    case 'c':
      return combine(updates, {}).front();
    case 'd':
    case 'o': {
      Selection selection{std::make_shared<const StateVector>(or_throw(read_state_vector(last)))};
      if (request == 'o') selection.deleted = std::make_shared<const Deletions>(deleted_in(updates));
      return combine(updates, selection).front();
    }
    case 'p':
      return pieces_of(updates, last);
    case 's':
      return stored_after_merges(updates, last == "keep");
    case 'r':
      return receipt_for(or_throw(outline_of(last)));
    case 'g':
      return or_throw(outline_of(last)).is_regular ? "1" : "0";
    case 'v':
      return write_state_vector(summary.state_vector());
    case 'n':
      return summary.has(or_throw(outline_of(last))) ? "0" : "1";
    case 'y':
      return derived_marks(updates, or_throw(outline_of(last)).deletions);
    default:
      return combine(updates, {nullptr, nullptr, true}).front();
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
  const std::string frame = framed(bytes);
  std::fwrite(frame.data(), 1, frame.size(), stdout);
  std::fflush(stdout);
}

int serve() {
  while (const auto request = read_bytes(stdin)) {
    Updates inputs;
    const std::size_t count = std::stoul(request->substr(1));
    while (inputs.size() < count) {
      auto input = read_bytes(stdin);
      if (!input) return 1;
      inputs.push_back(shared(std::move(*input)));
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

int measure(const char* path) {
  std::FILE* const file = std::fopen(path, "rb");
  if (file == nullptr) return 1;
  Updates edits;
  while (auto edit = read_bytes(file))
    edits.push_back(shared(std::move(*edit)));
  std::fclose(file);

  JsonWriter report;
  report.begin_object();
  report.member("edits", edits.size());
  lap();
  const Summary summary = summary_of(edits);
  report.member("summary_us", lap());
  report.member("summary_bytes", summary.memory_bytes());
  const SharedBytes whole = shared(std::move(combine(edits, {}).front()));
  report.member("combine_us", lap());
  report.member("bytes", whole->size());
  report.member("parts", or_throw(outline_of(*whole)).parts());
  report.member("outline_again_us", lap());
  combine({whole}, {});
  report.member("combine_again_us", lap());
  constexpr std::size_t kEditsBetweenMerges = 500;
  std::size_t written_bytes = 0;
  report.member("updates_left", merge_as_a_node(edits, kEditsBetweenMerges, false, written_bytes).size());
  report.member("written_bytes", written_bytes);
  report.member("merge_as_a_node_us", lap());
  report.end_object();
  std::puts(report.take().c_str());
  return 0;
}

}  // namespace

int main(int argc, char** argv) try {
  if (argc == 1) return serve();
  if (argc == 3 && std::string_view(argv[1]) == "measure") return measure(argv[2]);
  std::fputs("yjs_tool: see tests/services/yjs/yjs_tool.cpp\n", stderr);
  return 2;
} catch (const Refused& refused) {
  std::fprintf(stderr, "yjs_tool: %s\n", refused.reason.c_str());
  return 1;
} catch (const std::exception& error) {
  std::fprintf(stderr, "yjs_tool: %s\n", error.what());
  return 1;
}
