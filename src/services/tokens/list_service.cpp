#include "services/tokens/list_service.h"

#include <exception>
#include <memory>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "base/clock.h"
#include "base/random_seed.h"
#include "base/timer_scale.h"
#include "node/http/answers.h"
#include "node/node.h"
#include "node/process/logging.h"
#include "services/tokens/list_sweep.h"
#include "wire/client_codec.h"
#include "wire/frames.h"

namespace inkmesh::node {
namespace {

/// By then a starting node has the deletions that it has missed.
constexpr MonotonicMs kFirstListSweepMs = 60'000;
constexpr MonotonicMs kListSweepAgainMs = 86'400'000;
constexpr MonotonicMs kListSweepStepMs = 200;

}  // namespace

ListService::ListService(Host& host)
    : host_(host),
      cleaner_("lists-" + epoch_from_bits(random_seed())),
      sweep_ms_(monotonic_ms() + kFirstListSweepMs / timer_scale()) {}

bool ListService::has_lists() const {
  const auto& auth = host_.parts().config.auth;
  return auth && auth->sign_in;
}

void ListService::clean(const Channel& deleted) {
  if (cleaner_.add(deleted)) return;
  log(Severity::warning,
      "the title of a deleted drawing stays in its owner's list for another day, because too many wait",
      {{"channel", deleted}});
}

void ListService::sweep() {
  if (!has_lists()) {
    sweep_ms_ = host_.now_ms() + kListSweepAgainMs / timer_scale();
    return;
  }
  sweep_ms_ = kNoDeadline;
  thread_.run(0, [&parts = host_.parts(), ranges = unswept_.empty() ? std::vector<HashRange>(1) : unswept_] {
    try {
      parts.inbox.put(server::ServiceRequest::of(sweep_lists(parts.store, ranges)));
    } catch (const std::exception& error) {
      end_process(kExitHalted, std::string("the store failed: ") + error.what());
    }
  });
}

bool ListService::take_request(server::ServiceRequest& request) {
  auto* const swept = request.as<ListsSwept>();
  if (swept == nullptr) return false;
  for (const Channel& deleted : swept->deleted)
    clean(deleted);
  unswept_ = std::move(swept->rest);
  sweep_ms_ = host_.now_ms() + (unswept_.empty() ? kListSweepAgainMs : kListSweepStepMs) / timer_scale();
  return true;
}

bool ListService::take_effect(Effect& effect) {
  const auto* const deleted = std::get_if<SendDeleted>(&effect);
  if (deleted == nullptr) return cleaner_.take(effect, host_.now_ms());
  if (!deleted->id || !has_lists()) return false;
  const std::size_t before = cleaner_.drawings();
  clean(deleted->channel);
  return cleaner_.drawings() > before && answers_.hold(*deleted, host_.now_ms());
}

void ListService::run() {
  if (host_.now_ms() >= sweep_ms_) sweep();
  if (auto request = cleaner_.next(host_.now_ms())) host_.step(std::move(*request));
}

void ListService::end_turn() {
  while (const auto answer = answers_.next(cleaner_.drawings() == 0, host_.now_ms()))
    send(*answer);
}

void ListService::send(const SendDeleted& answer) {
  if (is_http(answer.conn)) return host_.answer(answer.conn, response_to(answer));
  auto frame = std::make_shared<std::string>();
  wire::append_text_frame(*frame, [&answer](std::string& out) { wire::append(out, answer); });
  host_.send_to_clients(
      {server::Outgoing{std::make_shared<const std::vector<ConnId>>(1, answer.conn), std::move(frame)}});
}

}  // namespace inkmesh::node
