#include "node/webhooks/delivery.h"

#include <algorithm>

#include "base/clock.h"
#include "base/json_writer.h"
#include "base/random_seed.h"
#include "config/config_values.h"
#include "model/feed.h"
#include "store/common/listings.h"
#include "surveys/survey_json.h"

namespace inkmesh::node {

std::optional<Delivery> next_delivery(store::Store& store, const NodeId& node, const std::optional<FeedPosition>& mark,
                                      const std::string& prefix) {
  const ChangesWanted wanted{mark.value_or(FeedPosition()), prefix, kChangesPerDeliveryMax};
  // Strokes for which the tables have no room get their numbers later, so `is_behind` loses nothing.
  const std::optional<ChangePage> page = store::list_changes(store, wanted, monotonic_ms()).page;
  if (!page) return std::nullopt;
  Delivery delivery{{}, {}, page->reached, page->more};
  const bool is_reset = !mark || page->is_reset;
  if (page->entries.empty() && !is_reset) return delivery;

  JsonWriter json;
  json.begin_object().member("type", "drawings.changed").member("timestamp", config::format_time(wall_s()));
  json.key("data").begin_object().member("node", node);
  surveys::write_entries(json.key("changes"), page->entries);
  if (is_reset) json.member("reset", true);
  delivery.body = json.end_object().end_object().take();
  delivery.id = "msg_" + core::version_text(random_seed()) + core::version_text(random_seed());
  return delivery;
}

std::chrono::milliseconds retry_pause(std::uint64_t failures, std::uint64_t random) {
  constexpr std::uint64_t longest_ms = 300'000;
  const std::uint64_t ms = std::min(std::uint64_t{500} << std::min<std::uint64_t>(failures, 10), longest_ms);
  return std::chrono::milliseconds(static_cast<std::int64_t>(ms - random % (ms / 4 + 1)));
}

}  // namespace inkmesh::node
