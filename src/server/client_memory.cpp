#include "server/client_memory.h"

#include <algorithm>
#include <iterator>
#include <vector>

#include "inkmesh/types.h"
#include "server/frame_walk.h"

namespace inkmesh::server {
namespace {

constexpr std::size_t kSmallTransferBytesMax = std::size_t{4} << 20;
/// Without any headroom, /status and small drawings are still served.
constexpr std::uint64_t kHttpLaneBytesMin = std::uint64_t{16} << 20;
/// Each request that makes the node work holds a part of this, so it also bounds the queues of the services on a large machine.
constexpr std::uint64_t kSmallLaneBytesMax = std::uint64_t{256} << 20;

std::uint64_t lane_bytes(ClientMemory::Lane lane, std::uint64_t left_by_others) {
  const std::uint64_t half = left_by_others / 2;
  if (lane == ClientMemory::Lane::messages) return std::max<std::uint64_t>(half, compressed_bytes_max(kFrameBytesMax));
  return std::clamp(half, kHttpLaneBytesMin, lane == ClientMemory::Lane::small ? kSmallLaneBytesMax : UINT64_MAX);
}

}  // namespace

// ---- the ledgers ----------------------------------------------------------------------------------------------------

ClientMemory::Lane ClientMemory::lane_for(std::size_t bytes) {
  return bytes > kSmallTransferBytesMax ? Lane::large : Lane::small;
}

void ClientMemory::set_headroom(std::uint64_t bytes) {
  const MutexLock lock(mutex_);
  headroom_ = std::min(bytes, UINT64_MAX / 4);
  serve_waiters();
}

bool ClientMemory::could_fit(std::size_t bytes) const {
  if (bytes <= kHttpLaneBytesMin) return true;
  const MutexLock lock(mutex_);
  return bytes <= headroom_ + held_bytes();
}

std::uint64_t ClientMemory::held_bytes() const {
  return ledgers_[0].held + ledgers_[1].held + ledgers_[2].held;
}

template <typename Change>
void ClientMemory::update(const Claim& of, Change&& change) {
  Ledger& ledger = ledger_of(of.lane);
  Account& account = ledger.accounts[of.share];
  const auto place = [&account] { return std::pair(account.active, account.turn); };
  if (!account.waiters.empty()) ledger.queue.erase(place());
  const Sum before = account;
  change(account);
  ledger.held += account.held - before.held;
  ledger.active += account.active - before.active;
  if (!account.waiters.empty()) {
    ledger.queue.emplace(place(), &account);
  } else if (account.held == 0) {
    ledger.accounts.erase(of.share);
  }
}

void ClientMemory::assign(Hold& hold, const Claim& claim) {
  update(hold.claim_, [&hold](Account& account) {
    account.held -= hold.claim_.bytes;
    if (account.waiters.erase(hold.turn_) == 0) account.active -= hold.claim_.bytes;
  });
  hold.turn_ = 0;
  hold.claim_ = claim;
  update(claim, [&claim](Account& account) {
    account.held += claim.bytes;
    account.active += claim.bytes;
  });
}

/// The holder's present bytes count as free.
bool ClientMemory::fits(const Hold& hold, const Claim& claim) {
  const Ledger& ledger = ledger_of(claim.lane);
  const Claim& present = hold.claim_;
  const auto without_hold = [&](Sum sum, bool includes_it) {
    if (includes_it) sum.held -= present.bytes;
    if (includes_it && hold.turn_ == 0) sum.active -= present.bytes;
    return sum;
  };
  const bool is_in_lane = present.lane == claim.lane;
  const auto account = ledger.accounts.find(claim.share);
  const Sum lane = without_hold(ledger, is_in_lane);
  const Sum own = account == ledger.accounts.end()
                      ? Sum()
                      : without_hold(account->second, is_in_lane && present.share == claim.share);
  if (hold.turn_ == 0 && !ledger.queue.empty() && ledger.queue.begin()->first.first <= own.active) return false;
  if (lane.active == 0 && claim.lane != Lane::messages && !claim.is_partial) return true;
  const std::uint64_t headroom = headroom_ + present.bytes;
  const std::uint64_t others = held_bytes() - lane.held - present.bytes;
  const std::uint64_t size = lane_bytes(claim.lane, headroom - std::min(headroom, others));
  // An address whose holders all wait would never free anything.
  return lane.held + (own.active == 0 ? 0 : own.held) + claim.bytes <= (claim.is_partial ? size / 4 : size);
}

bool ClientMemory::resize(Hold& hold, const Claim& claim) {
  const bool shrinks = claim.bytes <= hold.claim_.bytes;
  if (!shrinks && !fits(hold, claim)) return false;
  assign(hold, shrinks ? Claim{hold.claim_.share, hold.claim_.lane, claim.bytes} : claim);
  return true;
}

/// Nobody passes the first waiter of a lane, or a large claim would wait for ever behind small ones.
void ClientMemory::serve_waiters() {
  for (Ledger& ledger : ledgers_) {
    while (!ledger.queue.empty()) {
      Waiter& first = ledger.queue.begin()->second->waiters.begin()->second;
      Hold& hold = *first.hold;
      const Claim wanted{hold.claim_.share, hold.claim_.lane, first.bytes};
      if (!fits(hold, wanted)) break;
      const std::function<void()> on_granted = std::move(first.on_granted);
      assign(hold, wanted);
      const std::uint64_t turn = ++last_turn_;
      update(wanted, [turn](Account& account) { account.turn = turn; });
      on_granted();
    }
  }
}

// ---- holders --------------------------------------------------------------------------------------------------------

bool ClientMemory::Hold::resize(const Claim& claim) {
  if (claim.bytes == 0) {
    release();
    return true;
  }
  is_used_ = true;
  const MutexLock lock(memory_.mutex_);
  if (!memory_.resize(*this, claim)) return false;
  memory_.serve_waiters();
  return true;
}

void ClientMemory::Hold::await(const Claim& claim, std::function<void()> on_granted) {
  is_used_ = true;
  const MutexLock lock(memory_.mutex_);
  memory_.assign(*this, {claim.share, claim.lane, claim_.bytes});
  const std::uint64_t turn = ++memory_.last_turn_;
  memory_.update(claim_, [&](Account& account) {
    if (account.waiters.empty()) account.turn = turn;
    account.waiters.emplace(turn, Waiter{this, claim.bytes, std::move(on_granted)});
    account.active -= claim_.bytes;
  });
  turn_ = turn;
  memory_.serve_waiters();
}

void ClientMemory::Hold::release() {
  if (!std::exchange(is_used_, false)) return;
  const MutexLock lock(memory_.mutex_);
  memory_.assign(*this, {});
  memory_.serve_waiters();
}

bool ClientMemory::Hold::waits() const {
  const MutexLock lock(memory_.mutex_);
  return turn_ != 0;
}

std::size_t ClientMemory::Hold::bytes() const {
  if (!is_used_) return 0;
  const MutexLock lock(memory_.mutex_);
  return claim_.bytes;
}

ClientMemory::Rival ClientMemory::Hold::rival() const {
  const MutexLock lock(memory_.mutex_);
  const Ledger& ledger = memory_.ledger_of(claim_.lane);
  if (claim_.bytes == 0 || ledger.queue.empty()) return Rival::none;
  const Account& own = ledger.accounts.at(claim_.share);
  if (ledger.queue.begin()->first.first < own.active) return Rival::poorer_address;
  return own.waiters.empty() ? Rival::none : Rival::same_address;
}

// ---- shared bodies --------------------------------------------------------------------------------------------------

std::shared_ptr<const ClientMemory::Body> ClientMemory::find_body(const std::string& bytes) {
  std::vector<std::weak_ptr<const Body>> alike;
  {
    const MutexLock lock(mutex_);
    for (auto [next, end] = bodies_.equal_range(bytes.size()); next != end; ++next)
      alike.push_back(next->second);
  }
  // Without the lock, because comparing takes long, and the last reference to a body takes the lock.
  for (const auto& candidate : alike) {
    if (auto body = candidate.lock(); body != nullptr && body->bytes == bytes) return body;
  }
  return nullptr;
}

std::shared_ptr<const ClientMemory::Body> ClientMemory::share_body(std::string& bytes, std::uint64_t share,
                                                                   Hold& reserved) {
  if (auto known = find_body(bytes)) {
    reserved.release();
    return known;
  }
  const auto body = std::make_shared<Body>(*this);
  const MutexLock lock(mutex_);
  if (!resize(reserved, {share, lane_for(bytes.size()), bytes.size()})) return nullptr;
  body->bytes = std::move(bytes);
  body->hold.claim_ = std::exchange(reserved.claim_, {});
  body->hold.is_used_ = true;
  for (auto next = bodies_.begin(); next != bodies_.end();)
    next = next->second.expired() ? bodies_.erase(next) : std::next(next);
  bodies_.emplace(body->bytes.size(), body);
  serve_waiters();
  return body;
}

}  // namespace inkmesh::server
