#include "store/wal/damaged_log.h"

#include <algorithm>
#include <cstddef>
#include <iterator>
#include <map>
#include <memory>
#include <utility>

namespace inkmesh::store {
namespace {

/// The stroke with one other byte in its data, so that its running hash is right: disks return single wrong bytes. Null: there is
/// none.
StrokePtr with_right_byte(std::uint64_t previous_hash, const Append::Item& item) {
  constexpr std::size_t bytes_max = 4096;  // takes half a second
  auto stroke = std::make_shared<Stroke>(*item.stroke);
  if (stroke->data.size() > bytes_max) return nullptr;
  for (char& byte : stroke->data) {
    const char read = byte;
    for (unsigned other = 0; other < 256; ++other) {
      byte = static_cast<char>(other);
      if (next_running_hash(previous_hash, *stroke) == item.running_hash) return stroke;
    }
    byte = read;
  }
  return nullptr;
}

}  // namespace

std::vector<Append::Item> strokes_of_damaged_log(RecoveredWal&& recovered, const std::vector<StoredHead>& stored) {
  struct Last {
    Seq seq = 0;
    std::uint64_t running_hash = 0;
  };
  struct Found {
    Append::Item item;
    bool is_intact = false;
  };
  using Name = std::pair<Channel, Origin>;
  std::map<Name, std::map<Seq, Found>> logs;
  const auto collect = [&logs](std::vector<Append::Item>& items, bool are_intact) {
    for (Append::Item& item : items) {
      const Stroke& stroke = *item.stroke;
      auto& log = logs[{stroke.channel, stroke.origin}];
      const Seq seq = stroke.seq;
      log[seq] = {std::move(item), are_intact};
    }
  };
  collect(recovered.doubtful, false);
  collect(recovered.behind_damage, true);
  for (RecoveredWal::Segment& segment : recovered.segments)
    collect(segment.items, true);
  std::map<Name, Last> heads;
  for (const StoredHead& head : stored) {
    if (logs.count({head.channel, head.origin}) != 0)
      heads[{head.channel, head.origin}] = {head.seq, head.running_hash};
  }
  // A damaged entry may also name another channel than was written, and running hashes do not include the name. A stroke
  // proves it if it follows the strokes of that channel, or if an intact one follows. The first strokes of a log follow
  // nothing: they count if the damage was found elsewhere, in the data of a stroke.
  std::vector<Append::Item> found;
  std::vector<Append::Item> unproved;
  bool is_explained = false;
  for (auto& [name, strokes] : logs) {
    Last last = heads[name];
    bool is_proved = last.seq != 0;
    bool has_followed = false;
    std::vector<Append::Item> waiting;
    for (auto& [seq, stroke] : strokes) {
      Append::Item& item = stroke.item;
      if (seq <= last.seq || (!stroke.is_intact && seq != last.seq + 1)) continue;
      const bool follows =
          seq == last.seq + 1 && next_running_hash(last.running_hash, *item.stroke) == item.running_hash;
      if (!stroke.is_intact && !follows) {
        item.stroke = with_right_byte(last.running_hash, item);
        if (item.stroke == nullptr && !has_followed) continue;
        is_explained = true;
      }
      is_proved = is_proved || (stroke.is_intact && follows);
      has_followed = true;
      last = {seq, item.running_hash};
      if (is_proved) {
        std::move(waiting.begin(), waiting.end(), std::back_inserter(found));
        waiting.clear();
      }
      if (item.stroke != nullptr) (is_proved || stroke.is_intact ? found : waiting).push_back(std::move(item));
    }
    std::move(waiting.begin(), waiting.end(), std::back_inserter(unproved));
  }
  if (is_explained) std::move(unproved.begin(), unproved.end(), std::back_inserter(found));
  std::stable_sort(found.begin(), found.end(),
                   [](const Append::Item& x, const Append::Item& y) { return x.stroke->seq < y.stroke->seq; });
  return found;
}

}  // namespace inkmesh::store
