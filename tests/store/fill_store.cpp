// Makes a node's store with many drawings of two strokes each, to see what they cost at rest. A program of its own because it takes
// minutes: `ninja -C build/release fill_store && build/release/fill_store FOLDER NODE DRAWINGS`. FOLDER is the node's storage.path.
// With a cluster file as the fourth argument, the store gets only those drawings whose home NODE is, so all nodes can be filled as replicas.
#include <algorithm>
#include <cstdint>
#include <cstdio>
#include <cstdlib>
#include <exception>
#include <memory>
#include <string>
#include <utility>

#include "base/cluster_config.h"
#include "config/config_yaml.h"
#include "model/layout.h"
#include "store/lmdb/lmdb_store.h"

namespace inkmesh::store {
namespace {

constexpr std::uint64_t kMapBytes = std::uint64_t{256} << 30;
constexpr std::uint64_t kDrawingsOfWrite = 4096;
constexpr TimeUs kBeginUs = 1'700'000'000'000'000;

Channel name_of(std::uint64_t number) {
  const std::string digits = std::to_string(number);
  return "drawing-" + std::string(12 - digits.size(), '0') + digits;
}

void draw(const Origin& origin, std::uint64_t number, Append& append) {
  std::uint64_t running_hash = 0;
  for (Seq seq = 1; seq <= 2; ++seq) {
    auto stroke = std::make_shared<Stroke>();
    stroke->channel = name_of(number);
    stroke->origin = origin;
    stroke->seq = stroke->op = seq;
    stroke->ts = kBeginUs + number * 10 + seq;
    stroke->client = "ann";
    stroke->data = R"({"points":[1,2,3,4]})";
    running_hash = next_running_hash(running_hash, *stroke);
    append.items.push_back({std::move(stroke), running_hash});
  }
}

void fill(const std::string& folder, const NodeId& node, std::uint64_t drawings, const NodeList& list) {
  const auto store = open_lmdb_store({folder, kMapBytes, node});
  const Origin origin = make_origin(list.nodes.front(), "aaaaaaaa");
  const auto index_of = [&list](const NodeId& id) {
    return static_cast<core::NodeIx>(std::find(list.nodes.begin(), list.nodes.end(), id) - list.nodes.begin());
  };
  const core::Layout layout(list, index_of);
  for (std::uint64_t number = 0; number < drawings;) {
    Append append;
    for (const std::uint64_t end = std::min(drawings, number + kDrawingsOfWrite); number < end; ++number) {
      if (core::contains(layout.homes(channel_hash(name_of(number))), index_of(node))) draw(origin, number, append);
    }
    if (append.items.empty()) continue;
    const WriteOutcome outcome = store->append({&append});
    if (outcome.result != WriteResult::ok) throw StoreError(outcome.detail);
  }
}

}  // namespace
}  // namespace inkmesh::store

int main(int argc, char** argv) {
  if (argc != 4 && argc != 5) {
    std::fprintf(stderr, "usage: fill_store FOLDER NODE DRAWINGS [CLUSTER_FILE]\n");
    return 2;
  }
  try {
    const inkmesh::NodeList list =
        argc == 5 ? inkmesh::node_list(inkmesh::config::load_cluster(argv[4])) : inkmesh::NodeList{{argv[2]}, 1, 1};
    inkmesh::store::fill(argv[1], argv[2], std::strtoull(argv[3], nullptr, 10), list);
  } catch (const std::exception& error) {
    std::fprintf(stderr, "fill_store: %s\n", error.what());
    return 1;
  }
  return 0;
}
