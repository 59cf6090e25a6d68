#include "services/tokens/list_service.h"

#include <memory>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "base/random_seed.h"
#include "node/http/answers.h"
#include "node/process/logging.h"
#include "wire/client_codec.h"
#include "wire/frames.h"

namespace inkmesh::node {

ListService::ListService(Host& host) : host_(host), cleaner_("lists-" + epoch_from_bits(random_seed())) {}

bool ListService::take_effect(Effect& effect) {
  const auto* const deleted = std::get_if<SendDeleted>(&effect);
  if (deleted == nullptr) return cleaner_.take(effect, host_.now_ms());
  const auto& auth = host_.parts().config.auth;
  if (!deleted->id || !auth || !auth->sign_in) return false;
  const std::size_t before = cleaner_.drawings();
  if (!cleaner_.add(deleted->channel)) {
    log(Severity::warning, "the title of a deleted drawing stays in its owner's list: delete the drawing again later",
        {{"channel", deleted->channel}});
  }
  return cleaner_.drawings() > before && answers_.hold(*deleted, host_.now_ms());
}

void ListService::run() {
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
