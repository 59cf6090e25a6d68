// Writes the store of a node that has run for years: `age_store FOLDER NODE ORIGINS CLIENTS`. Equal numbers give equal strokes, so the
// stores of several nodes are replicas of each other. The strokes of each channel are spread evenly over ORIGINS processes:
//
//   drawing_old, events    5,000 lines for the pad
//   the document `old`     5,000 edits that each append an x, not merged yet
//   inkmesh:deletions      the deletions of gone-0 to gone-4999
//   crowd                  CLIENTS lines, each with a client name of its own
#include <cstdint>
#include <cstdio>
#include <exception>
#include <memory>
#include <string>
#include <utility>

#include "base/varint.h"
#include "model/deleted_channels.h"
#include "services/yjs/stroke_data.h"
#include "store/lmdb/lmdb_store.h"

namespace inkmesh::store {
namespace {

constexpr std::uint64_t kMapBytes = std::uint64_t{16} << 30;
constexpr std::uint64_t kStrokes = 5000;
constexpr std::size_t kStrokesOfWrite = 50'000;
constexpr TimeUs kBeginUs = 1'500'000'000'000'000;

/// A permutation of the numbers of 40 bits: real epochs and client names are in no order either.
std::string scattered(std::uint64_t number) {
  return epoch_from_bits(number * 0x9E3779B97F % (std::uint64_t{1} << 40));
}

std::string line(std::uint64_t number) {
  return R"({"t":"pen","c":"#e5383b","w":2,"p":[[)" + std::to_string(number % 900) + ",10]]}";
}

/// The Yjs client `number` + 1 inserts a letter after that of the client before it.
std::string edit(std::uint64_t number) {
  std::string update = {1, 1};  // clients, structs
  put_varint(update, number + 1);
  update += '\0';  // the clock
  if (number == 0) {
    update += "\4\1\4text";  // a string in the root type of that name
  } else {
    update += '\x84';  // a string with a left neighbour
    put_varint(update, number);
    update += '\0';
  }
  update += {1, 'x', 0};  // the string, and no deletions
  return yjs::to_stroke_data(update, "edit").front();
}

std::string deletion(std::uint64_t number) {
  return core::DeletedChannels::deletion_of("gone-" + std::to_string(number));
}

void fill(Store& store, const Channel& channel, std::uint64_t origins, std::uint64_t strokes,
          std::string (*data)(std::uint64_t)) {
  Append append;
  Append::Item last;
  for (std::uint64_t number = 0; number < strokes; ++number) {
    const std::uint64_t process = number * origins / strokes;
    const Origin origin = make_origin("server-" + std::to_string(1 + process % 9), scattered(process));
    const bool continues = last.stroke != nullptr && last.stroke->origin == origin;
    const Seq seq = continues ? last.stroke->seq + 1 : 1;
    const ClientName client = channel == kDeletionsChannel ? origin : "visitor-" + scattered(number);
    const auto stroke =
        std::make_shared<const Stroke>(Stroke{channel, origin, seq, kBeginUs + number, client, seq, data(number)});
    last = {stroke, next_running_hash(continues ? last.running_hash : 0, *stroke)};
    append.items.push_back(last);
    if (append.items.size() < kStrokesOfWrite && number + 1 < strokes) continue;
    const WriteOutcome outcome = store.append({&append});
    if (outcome.result != WriteResult::ok) throw StoreError(outcome.detail);
    append = {};
  }
}

void age(const std::string& folder, const NodeId& node, std::uint64_t origins, std::uint64_t clients) {
  const auto store = open_lmdb_store({folder, kMapBytes, node});
  for (const char* const drawing : {"drawing_old", "events"})
    fill(*store, drawing, origins, kStrokes, line);
  fill(*store, document_channel("yjs:old"), origins, kStrokes, edit);
  fill(*store, kDeletionsChannel, origins, kStrokes, deletion);
  fill(*store, "crowd", origins, clients, line);
}

}  // namespace
}  // namespace inkmesh::store

int main(int argc, char** argv) {
  if (argc != 5) {
    std::fprintf(stderr, "usage: age_store FOLDER NODE ORIGINS CLIENTS\n");
    return 2;
  }
  try {
    inkmesh::store::age(argv[1], argv[2], std::stoull(argv[3]), std::stoull(argv[4]));
  } catch (const std::exception& error) {
    std::fprintf(stderr, "age_store: %s\n", error.what());
    return 1;
  }
  return 0;
}
