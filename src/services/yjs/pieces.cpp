#include "services/yjs/pieces.h"

#include <iterator>
#include <utility>

#include "services/yjs/update_reader.h"

namespace inkmesh::yjs {
namespace {

constexpr std::size_t kHeldBackBytesMax = 1'024;

/// Cuts `part` after `clocks`, if it has more. Returns the rest.
std::optional<Struct> keep_first(Struct& part, Clock clocks) {
  return clocks < part.length ? std::optional(cut(part, clocks)) : std::nullopt;
}

}  // namespace

bool PieceWriter::fits(const UpdateWriter& writer, std::size_t bytes, std::size_t parts) const {
  return writer.parts() + parts <= size_.parts && writer.bytes() + bytes <= size_.bytes;
}

void PieceWriter::add(const Struct& part) {
  if (!is_cutting_ && !fits(early_.open, part.bytes.size(), 0)) start_cutting(early_.open.take());
  if (is_cutting_) {
    hold_back_or_put(part);
  } else {
    early_.open.add(part);
  }
}

/// `written`: an update with the structs so far. It is about one piece, so little is written twice.
void PieceWriter::start_cutting(std::string_view written) {
  is_cutting_ = true;
  UpdateReader reader(written);
  for (Struct part; reader.next_struct(part);)
    hold_back_or_put(part);
}

void PieceWriter::hold_back_or_put(Struct part) {
  while (held_back_ != part.id.client) {
    const std::optional<Struct> rest = keep_first(part, clocks_within(part, 0));
    const bool is_small = part.bytes.size() + part.parent.size() <= kHeldBackBytesMax;
    if (is_small) held_back_ = part.id.client;
    put(is_small ? last_ : early_, part);
    if (!rest) return;
    part = *rest;
  }
  put(early_, part);
}

void PieceWriter::put(Pieces& pieces, Struct part) const {
  UpdateWriter& open = pieces.open;
  for (;;) {
    const std::size_t overhead = UpdateWriter::overhead(part);
    const std::size_t free_bytes = fits(open, overhead) ? size_.bytes - open.bytes() - overhead : 0;
    Struct first = part;
    const std::optional<Struct> rest = keep_first(first, clocks_within(part, free_bytes));
    if (open.parts() == 0 || fits(open, overhead + first.bytes.size())) {
      open.add(first);
      if (!rest) return;
      part = *rest;
    }
    pieces.full.push_back(open.take());
  }
}

void PieceWriter::put_deletions(const Deletions& deletions) {
  // The last piece takes as many as it can, from the end.
  auto first_of_last = deletions.end();
  std::size_t bytes = 0;
  for (std::size_t count = 1; first_of_last != deletions.begin(); --first_of_last, ++count) {
    const ClockRange& range = *std::prev(first_of_last);
    bytes += UpdateWriter::deletion_bytes(range, count == 1 || first_of_last->first.client != range.first.client);
    if (!fits(last_.open, bytes, count)) break;
  }
  for (auto at = deletions.begin(); at != first_of_last; ++at) {
    if (early_.open.parts() > 0 && !fits(early_.open, UpdateWriter::deletion_bytes(*at, true))) {
      early_.full.push_back(early_.open.take());
    }
    early_.open.add_deletion(*at);
  }
  for (auto at = first_of_last; at != deletions.end(); ++at)
    last_.open.add_deletion(*at);
}

std::vector<std::string> PieceWriter::finish(const Deletions& deletions) {
  std::vector<std::string>& all = early_.full;
  if (!is_cutting_) {
    for (const ClockRange& range : deletions)
      early_.open.add_deletion(range);
    const bool is_one_piece = early_.open.parts() == 0 || fits(early_.open, 0, 0);
    std::string whole = early_.open.take();
    if (is_one_piece) {
      all.push_back(std::move(whole));
      return std::move(all);
    }
    start_cutting(whole);
  }
  put_deletions(deletions);
  if (early_.open.parts() > 0) all.push_back(early_.open.take());
  all.insert(all.end(), std::make_move_iterator(last_.full.begin()), std::make_move_iterator(last_.full.end()));
  if (last_.open.parts() > 0) all.push_back(last_.open.take());
  return std::move(all);
}

}  // namespace inkmesh::yjs
