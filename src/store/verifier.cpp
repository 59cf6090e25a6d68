#include "store/verifier.h"

#include <algorithm>
#include <charconv>
#include <exception>
#include <optional>
#include <sstream>
#include <utility>

#include "base/clock.h"
#include "base/hex.h"

namespace inkmesh::store {
namespace {

/// A MetaEntry with the progress: whole_us began_us checked_bytes damaged, then the place in hexadecimal digits.
constexpr const char* kProgressEntry = "verify";

// Each record is checked at least every 7 days, also if the node is down for two of them.
constexpr TimeUs kDayUs = TimeUs{24} * 3600 * 1'000'000;
constexpr TimeUs kPassUs = 3 * kDayUs;
constexpr TimeUs kRestUs = 1 * kDayUs;

constexpr std::chrono::minutes kSaveInterval{10};
constexpr std::chrono::minutes kWaitMax{1};

// After each part the thread rests for this many times as long as the part took: clients need the disk.
constexpr int kRestFactor = 19;
constexpr int kRestFactorAsked = 3;

std::string from_hex(const std::string& hex) {
  std::string bytes;
  for (std::size_t at = 0; at + 1 < hex.size(); at += 2) {
    unsigned byte = 0;
    std::from_chars(hex.data() + at, hex.data() + at + 2, byte, 16);
    bytes.push_back(static_cast<char>(byte));
  }
  return bytes;
}

}  // namespace

Verifier::Verifier(DiskStore& store, Found found, Failed failed)
    : store_(store), found_(std::move(found)), failed_(std::move(failed)) {
  load();
  worker_.start([this] { run(); });
}

void Verifier::verify() {
  const MutexLock lock(mutex_);
  if (progress_.asked) return;
  begin_pass(true);
  worker_.wake();
}

VerifyProgress Verifier::progress() const {
  const MutexLock lock(mutex_);
  return progress_;
}

void Verifier::load() {
  const auto entries = store_.meta();
  const auto entry = entries.find(kProgressEntry);
  if (entry == entries.end()) return;
  const MutexLock lock(mutex_);
  std::istringstream text(entry->second);
  std::string place;
  text >> progress_.whole_us >> progress_.began_us >> progress_.checked_bytes >> progress_.damaged >> place;
  place_ = from_hex(place);
  if (place_.empty()) progress_.began_us = 0;
  progress_.all_bytes = store_.usage().used_bytes;
}

void Verifier::save() {
  std::ostringstream text;
  {
    const MutexLock lock(mutex_);
    if (std::exchange(is_saved_, true)) return;
    text << progress_.whole_us << ' ' << progress_.began_us << ' ' << progress_.checked_bytes << ' '
         << progress_.damaged << ' ' << hex_of(place_);
  }
  // On a full disk the next process begins the pass anew. The writer reports a broken one.
  store_.put_meta({{kProgressEntry, text.str()}});
}

void Verifier::run() {
  try {
    auto saved_at = Clock::now();
    Clock::duration part_time{0};
    while (wait_for_turn(part_time)) {
      std::uint64_t pass = 0;
      std::string place;
      {
        const MutexLock lock(mutex_);
        pass = pass_;
        place = place_;
      }
      const auto begin = Clock::now();
      std::optional<Checked> part = store_.check_part(place);
      if (!part) {
        const MutexLock lock(mutex_);
        progress_ = {};
        return;
      }
      part_time = Clock::now() - begin;
      add(pass, *part);
      for (DamageFound& found : part->missing)
        found_(std::move(found));
      if (!part->next.empty() && Clock::now() - saved_at < kSaveInterval) continue;
      save();
      saved_at = Clock::now();
    }
    save();
  } catch (const std::exception& error) {
    failed_(error.what());
  }
}

/// Waits until the next part is due. Returns false at the end.
bool Verifier::wait_for_turn(Clock::duration last_part) {
  MutexLock lock(mutex_);
  const auto rested_at = Clock::now() + last_part * kRestFactor;
  const auto rested_at_if_asked = Clock::now() + last_part * kRestFactorAsked;
  while (!worker_.stopping()) {
    const auto now = Clock::now();
    const auto rest = (progress_.asked ? rested_at_if_asked : rested_at) - now;
    const Clock::duration wait = std::max(rest, progress_.asked ? Clock::duration(0) : time_until_due());
    if (wait <= Clock::duration(0)) return true;
    worker_.wait(lock, now + std::min<Clock::duration>(wait, kWaitMax));
  }
  return false;
}

/// Begins the next pass when it is time for it. The parts of a pass are spread over its days, by the wall
/// clock: a node that was down makes up for it.
Verifier::Clock::duration Verifier::time_until_due() {
  const TimeUs now = wall_us();
  if (progress_.began_us == 0) {
    const TimeUs next = progress_.whole_us + kRestUs;
    const bool is_future = progress_.whole_us > now;  // the clock was set back
    if (progress_.whole_us != 0 && !is_future && now < next) return std::chrono::microseconds(next - now);
    begin_pass(false);
  }
  progress_.began_us = std::min(progress_.began_us, now);
  const double passed = static_cast<double>(now - progress_.began_us) / static_cast<double>(kPassUs);
  const double checked = static_cast<double>(progress_.checked_bytes) /
                         static_cast<double>(std::max<std::uint64_t>(progress_.all_bytes, 1));
  if (checked <= passed) return Clock::duration(0);
  return std::chrono::microseconds(static_cast<std::int64_t>((checked - passed) * static_cast<double>(kPassUs)));
}

void Verifier::begin_pass(bool asked) {
  ++pass_;
  place_.clear();
  progress_.asked = asked;
  progress_.began_us = wall_us();
  progress_.checked_bytes = 0;
  progress_.all_bytes = store_.last_usage().used_bytes;
  progress_.damaged = 0;
}

void Verifier::add(std::uint64_t pass, const Checked& part) {
  const MutexLock lock(mutex_);
  if (pass != pass_) return;  // verify() has begun another one
  is_saved_ = false;
  place_ = part.next;
  progress_.checked_bytes += part.bytes;
  progress_.damaged += part.damaged;
  progress_.all_bytes = std::max(progress_.all_bytes, progress_.checked_bytes);
  if (!part.next.empty()) return;
  progress_.whole_us = wall_us();
  progress_.began_us = 0;
  progress_.asked = false;
  progress_.all_bytes = progress_.checked_bytes;
}

}  // namespace inkmesh::store
