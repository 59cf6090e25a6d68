#include "services/webhooks/delivery.h"

#include <algorithm>
#include <cmath>
#include <cstdlib>
#include <ctime>

#include "base/clock.h"
#include "base/json_writer.h"
#include "base/random_seed.h"
#include "config/config_values.h"
#include "model/feed.h"
#include "services/surveys/survey_json.h"
#include "store/common/listings.h"

namespace inkmesh::node {
namespace {

/// Seconds since 1970, from the three forms of RFC 9110, section 5.6.7, or from RFC 3339.
std::optional<std::int64_t> time_in_answer(const std::string& text) {
  for (const char* form : {"%a, %d %b %Y %T GMT", "%A, %d-%b-%y %T GMT", "%a %b %e %T %Y"}) {
    tm parts{};
    const char* const end = strptime(text.c_str(), form, &parts);
    if (end != nullptr && *end == '\0') return timegm(&parts);
  }
  return config::parse_time(text);
}

}  // namespace

std::optional<Delivery> next_delivery(store::DiskStore& store, const NodeId& node,
                                      const std::optional<FeedPosition>& mark, const std::string& prefix) {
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

std::chrono::seconds asked_pause(const std::string& retry_after, const std::string& date, std::int64_t now_s) {
  if (const auto until_s = time_in_answer(retry_after))
    return std::chrono::seconds(std::max<std::int64_t>(*until_s - time_in_answer(date).value_or(now_s), 0));
  // Some rate limiters write fractions.
  if (retry_after.find_first_not_of("0123456789.") != std::string::npos) return {};
  const double seconds = std::min(std::ceil(std::strtod(retry_after.c_str(), nullptr)), double{INT32_MAX});
  return std::chrono::seconds(static_cast<std::int64_t>(seconds));
}

}  // namespace inkmesh::node
