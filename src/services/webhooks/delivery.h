// One page of a store's change feed as the call of a webhook. docs/apps/back_ends.md describes its body.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>

#include "inkmesh/survey.h"
#include "store/common/disk_store.h"

namespace inkmesh::node {

/// Keeps a body below the 100 KB that web frameworks accept by default.
constexpr std::size_t kChangesPerDeliveryMax = 100;

/// A retry has the same id and the same body.
struct Delivery {
  /// Random. Receivers may drop a call whose id they know, so equal changes from two nodes must not have equal ids.
  std::string id = {};
  std::string body = {};      ///< empty: there is nothing to tell, and only the mark moves
  FeedPosition reached = {};  ///< the mark after a 2xx
  bool more = false;          ///< the store has later changes
};

/// The changes after the mark. Without a mark that the store knows, they are the first ones, and the body has `reset`. Nothing: the
/// store has no index. May wait for a checkpoint, and may throw StoreError.
std::optional<Delivery> next_delivery(store::DiskStore& store, const NodeId& node,
                                      const std::optional<FeedPosition>& mark, const std::string& prefix);

/// The pause after so many failures in a row, from 1 on. It doubles from 1 s to 5 min, less up to a quarter that `random` chooses.
std::chrono::milliseconds retry_pause(std::uint64_t failures, std::uint64_t random);

/// A receiver that asks for a longer pause is called after this one.
constexpr std::chrono::minutes kAskedPauseMax{60};

/// The pause that the header Retry-After asks for (RFC 9110, section 10.2.3); 0 if it is empty or malformed. A time counts from the
/// answer's header Date, because the clocks may differ, or else from `now_s`.
std::chrono::seconds asked_pause(const std::string& retry_after, const std::string& date, std::int64_t now_s);

}  // namespace inkmesh::node
