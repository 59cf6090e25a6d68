#include "documents/document_merge.h"

#include <utility>
#include <variant>

#include "yjs/compact.h"
#include "yjs/merge_plan.h"

namespace inkmesh::node {
namespace {

/// Of bytes that were read before.
yjs::Update read_again(const SharedBytes& bytes) {
  return std::get<yjs::Update>(yjs::read(*bytes));
}

yjs::Update merge_all(std::vector<yjs::Update>&& updates, const yjs::Summary& all) {
  yjs::Update merged = yjs::merge(std::move(updates));
  yjs::compact(merged, all.deleted());
  return merged;
}

}  // namespace

std::string one_update(std::vector<yjs::Update>&& updates, const yjs::Summary& all) {
  return yjs::write(merge_all(std::move(updates), all));
}

std::string newer_update(const std::vector<SharedBytes>& updates, const yjs::StateVector& than,
                         const yjs::SharedDeletions& known) {
  yjs::Summary all;
  std::vector<yjs::Update> newer;
  for (const SharedBytes& bytes : updates) {
    yjs::Update update = read_again(bytes);
    all.add(update);
    update = yjs::newer(std::move(update), than);
    if (!update.empty()) newer.push_back(std::move(update));
  }
  return yjs::write(yjs::without(merge_all(std::move(newer), all), known));
}

Merged merge_updates(const MergeInput& input) {
  yjs::Summary all;
  const auto read_all = [&all](const std::vector<SharedBytes>& some) {
    std::vector<yjs::Update> updates;
    for (const SharedBytes& bytes : some) {
      updates.push_back(read_again(bytes));
      all.add(updates.back());
    }
    return updates;
  };
  std::vector<yjs::Update> updates = read_all(input.recent);
  std::vector<yjs::Update> earlier_updates = read_all(input.earlier);
  const yjs::Update recent = merge_all(std::move(updates), all);
  std::vector<yjs::StoredUpdate> earlier;
  for (std::size_t i = 0; i < earlier_updates.size(); ++i) {
    const yjs::Update& update = earlier_updates[i];
    earlier.push_back({input.earlier[i]->size(), update.parts(), yjs::content_bytes(update, all.deleted())});
  }
  yjs::mark_copies(earlier_updates, earlier);
  Merged merged;
  merged.also = yjs::merge_with({yjs::write(recent).size(), recent.parts()}, earlier, input.makes_room);
  if (input.recent.empty() && merged.also.empty()) return merged;
  updates = {recent};
  for (const std::size_t position : merged.also)
    updates.push_back(std::move(earlier_updates[position]));
  std::string update = one_update(std::move(updates), all);
  // Every node and every client must be able to read what replaces the others.
  if (std::holds_alternative<yjs::Update>(yjs::read(update))) merged.update = std::move(update);
  return merged;
}

}  // namespace inkmesh::node
