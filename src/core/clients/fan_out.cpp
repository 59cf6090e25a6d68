#include "core/clients/fan_out.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "base/sorted.h"

namespace inkmesh::core {
namespace {

const std::vector<ConnId>& nobody() {
  static const std::vector<ConnId> none;
  return none;
}

}  // namespace

// ---- subscribers ------------------------------------------------------------------------------------------------------

void FanOut::add(ConnId conn, ChannelLog& log) {
  insert_sorted(audiences_.of(log).others, conn);
}

void FanOut::remove(ConnId conn, ChannelLog& log) {
  Audience& audience = audiences_.of(log);
  if (erase_sorted(audience.following, conn)) audience.recipients = nullptr;
  erase_sorted(audience.others, conn);
  if (audience.empty() && !audience.listed) audiences_.erase(log);
}

void FanOut::follow(ConnId conn, ChannelLog& log) {
  Audience& audience = audiences_.of(log);
  erase_sorted(audience.others, conn);
  insert_sorted(audience.following, conn);
  audience.recipients = nullptr;
}

void FanOut::stop_following(ConnId conn, ChannelLog& log) {
  Audience& audience = audiences_.of(log);
  erase_sorted(audience.following, conn);
  insert_sorted(audience.others, conn);
  audience.recipients = nullptr;
}

const std::vector<ConnId>& FanOut::following(const ChannelLog& log) const {
  const Audience* const audience = audiences_.find(log);
  return audience == nullptr ? nobody() : audience->following;
}

const std::vector<ConnId>& FanOut::others(const ChannelLog& log) const {
  const Audience* const audience = audiences_.find(log);
  return audience == nullptr ? nobody() : audience->others;
}

std::vector<ConnId> FanOut::next_subscribers(const ChannelLog& log, ConnId conn, std::size_t max) const {
  const std::vector<ConnId>& some = following(log);
  const std::vector<ConnId>& rest = others(log);
  auto a = std::upper_bound(some.begin(), some.end(), conn);
  auto b = std::upper_bound(rest.begin(), rest.end(), conn);
  std::vector<ConnId> next;
  while (next.size() < max && (a != some.end() || b != rest.end())) {
    const bool follows = b == rest.end() || (a != some.end() && *a < *b);
    next.push_back(follows ? *a++ : *b++);
  }
  return next;
}

// ---- strokes ----------------------------------------------------------------------------------------------------------

void FanOut::deliver(ChannelLog& log, const StrokePtr& stroke) {
  Audience* const audience = audiences_.find(log);
  if (audience == nullptr) return;
  // A stroke can arrive after its removal.
  audience->kept.push_back(log.withheld.for_client(stroke));
  if (!std::exchange(audience->listed, true)) channels_.emplace_back(&log);
}

void FanOut::unlist(ChannelLog& log) {
  Audience& audience = audiences_.of(log);
  audience.listed = false;
  if (audience.empty()) audiences_.erase(log);
}

std::vector<FanOut::Stopped> FanOut::send(ChannelLog& log) {
  std::vector<Stopped> stopped;
  if (audiences_.find(log) == nullptr) return stopped;
  Audience& audience = audiences_.of(log);
  Strokes kept = std::exchange(audience.kept, {});
  for (auto begin = kept.begin(), end = begin; begin != kept.end() && !audience.following.empty(); begin = end) {
    std::size_t bytes = 0;
    while (end != kept.end() && bytes < kSentTogetherBytes)
      bytes += stroke_bytes(**end++);
    if (std::vector<ConnId> full = count_for_following(audience, bytes); !full.empty()) {
      for (const ConnId conn : full)
        stop_following(conn, log);
      stopped.push_back({std::move(full), Strokes(begin, kept.end())});
    }
    if (begin == kept.begin() && end == kept.end()) {
      send_to_following(audience, std::move(kept), bytes);
      break;
    }
    send_to_following(audience, Strokes(begin, end), bytes);
  }
  return stopped;
}

std::vector<ConnId> FanOut::count_for_following(const Audience& audience, std::size_t bytes) {
  std::vector<ConnId> full;
  for (const ConnId conn : audience.following) {
    if (!connections_.take_strokes(conn, bytes)) full.push_back(conn);
  }
  return full;
}

void FanOut::send_to_following(Audience& audience, Strokes strokes, std::size_t bytes) {
  if (audience.following.empty()) return;
  if (!audience.recipients) audience.recipients = std::make_shared<const std::vector<ConnId>>(audience.following);
  sent_ += strokes.size() * audience.following.size();
  turn_.emit(DeliverStrokes{audience.recipients, std::move(strokes), bytes});
}

}  // namespace inkmesh::core
