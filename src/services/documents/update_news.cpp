#include "services/documents/update_news.h"

#include <algorithm>
#include <memory>
#include <string>
#include <utility>

#include "services/documents/document_content.h"

namespace inkmesh::node {
namespace {

/// A longer update is written again, which joins its structs.
constexpr std::size_t kStoredWholeBytesMax = 1'000;

/// The part of the state vector with the update's clients. A document may have had very many others.
yjs::StateVector vector_for(const yjs::Outline& update, const yjs::Summary& stored) {
  const auto& ranges = stored.inserted().ranges();
  yjs::StateVector vector;
  for (const auto& [first, end] : update.inserted) {
    if (!vector.empty() && vector.back().client == first.client) continue;
    if (const auto known = ranges.find({first.client, 0}); known != ranges.end())
      vector.push_back({first.client, known->second});
  }
  return vector;
}

}  // namespace

bool overlaps(const yjs::Outline& update, const yjs::Summary& stored) {
  const auto any_in = [](const std::vector<yjs::ClockRange>& ranges, const yjs::ClockSet& clocks) {
    return std::any_of(ranges.begin(), ranges.end(),
                       [&clocks](const yjs::ClockRange& range) { return clocks.count(range) != 0; });
  };
  return any_in(update.inserted, stored.inserted()) || any_in(update.deletions, stored.deleted());
}

UpdateNews::UpdateNews(CheckedUpdatePtr update, const yjs::Summary& stored) : update_(std::move(update)) {
  const yjs::Outline& outline = update_->outline;
  if (update_->bytes.size() <= kStoredWholeBytesMax && outline.is_regular && !overlaps(outline, stored)) return;
  selection_ = yjs::Selection{std::make_shared<const yjs::StateVector>(vector_for(outline, stored)), nullptr, true};
  selection_->written = std::make_shared<const yjs::Deletions>(stored.deleted().missing(outline.deletions));
}

std::vector<SharedBytes> UpdateNews::pieces() const {
  const SharedBytes whole(update_, &update_->bytes);
  if (!selection_) return {whole};
  std::vector<SharedBytes> pieces;
  for (std::string& piece : yjs::combine({whole}, *selection_, kStoredPiece))
    pieces.push_back(share_bytes(std::move(piece)));
  return pieces;
}

}  // namespace inkmesh::node
