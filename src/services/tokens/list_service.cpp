#include "services/tokens/list_service.h"

#include <utility>
#include <variant>

#include "base/random_seed.h"
#include "node/process/logging.h"

namespace inkmesh::node {

ListService::ListService(Host& host) : host_(host), cleaner_("lists-" + epoch_from_bits(random_seed())) {}

bool ListService::take_effect(Effect& effect) {
  const auto* const deleted = std::get_if<SendDeleted>(&effect);
  if (deleted == nullptr) return cleaner_.take(effect, host_.now_ms());
  const auto& auth = host_.parts().config.auth;
  if (deleted->id && auth && auth->sign_in && !cleaner_.add(deleted->channel)) {
    log(Severity::warning, "the title of a deleted drawing stays in its owner's list: delete the drawing again later",
        {{"channel", deleted->channel}});
  }
  return false;
}

void ListService::run() {
  if (auto request = cleaner_.next(host_.now_ms())) host_.step(std::move(*request));
}

}  // namespace inkmesh::node
