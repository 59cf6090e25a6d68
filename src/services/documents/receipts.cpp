#include "services/documents/receipts.h"

#include <algorithm>
#include <utility>

namespace inkmesh::node {
namespace {

/// A longer edit is not worth sending back.
constexpr std::size_t kEchoedBytesMax = 4'096;
/// Further updates join the last entry, whose answers then wait for them.
constexpr std::size_t kPendingMax = 64;

}  // namespace

Echo::Echo(const yjs::Outline& outline) {
  clocks_.add(outline);
}

Echo::Echo(const CheckedUpdatePtr& update) {
  if (update->bytes.size() <= kEchoedBytesMax && update->outline.is_regular) {
    single_ = update;
  } else {
    clocks_.add(update->outline);
  }
}

void Echo::add(Echo&& other) {
  if (other.empty()) return;
  if (empty()) {
    *this = std::move(other);
    return;
  }
  for (const CheckedUpdatePtr& single : {std::exchange(single_, nullptr), other.single_}) {
    if (single != nullptr) clocks_.add(single->outline);
  }
  clocks_.add(other.clocks_.outline());
}

SharedBytes Echo::update() const {
  return single_ != nullptr ? SharedBytes(single_, &single_->bytes) : share_bytes(yjs::receipt_for(clocks_.outline()));
}

void Receipts::expect(Pending&& pending) {
  if (pending_.size() < kPendingMax &&
      (pending_.empty() || pending.ticket == 0 || pending_.back().ticket != pending.ticket))
    return pending_.push_back(std::move(pending));
  Pending& last = pending_.back();
  last.ticket = std::max(last.ticket, pending.ticket);
  last.barrier = std::max(last.barrier, pending.barrier);
  last.answers += pending.answers;
  last.echo.add(std::move(pending.echo));
}

void Receipts::collect(const DocumentSafety& safety) {
  for (; !pending_.empty(); pending_.pop_front()) {
    Pending& first = pending_.front();
    if (!safety.has_passed(first.barrier) || (!tickets_.empty() && *tickets_.begin() <= first.ticket)) return;
    due_ += first.answers;
    echo_.add(std::move(first.echo));
  }
}

void Receipts::forget_pending() {
  withhold_all();
  pending_.clear();
  tickets_.clear();
}

std::size_t Receipts::owed() const {
  std::size_t owed = withheld_ + due_;
  for (const Pending& pending : pending_)
    owed += pending.answers;
  return owed;
}

void Receipts::withhold_all() {
  withheld_ = owed();
  due_ = 0;
  for (Pending& pending : pending_)
    pending.answers = 0;
}

bool Receipts::take_answer() {
  if (due_ == 0) return false;
  --due_;
  return true;
}

std::size_t Receipts::memory_bytes() const {
  std::size_t bytes = echo_.memory_bytes();
  for (const Pending& pending : pending_)
    bytes += pending.echo.memory_bytes();
  return bytes;
}

SharedBytes Receipts::take_echo() {
  return echo_.empty() ? nullptr : std::exchange(echo_, {}).update();
}

}  // namespace inkmesh::node
