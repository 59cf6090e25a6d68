#include "node/hidden_addresses.h"

#include <memory>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "access/board_name.h"
#include "access/sign_in.h"
#include "base/text.h"

namespace inkmesh::node {
namespace {

bool is_mail_address(const std::string& user) {
  return user.find('@') != std::string::npos;
}

/// Strokes, users and lists are shared with the core, so changed ones are copies.
struct AddressHider {
  void operator()(DeliverStrokes& deliver) const {
    hide(deliver.strokes);
  }
  void operator()(HistoryPage& page) const {
    hide(page.strokes);
  }
  void operator()(DeliverSignals& deliver) const {
    for (Signal& signal : deliver.signals) {
      if (is_mail_address(signal.user)) signal.user = access::public_id_of(signal.user);
    }
  }
  void operator()(SendPresence& presence) const {
    std::vector<Present> clients = *presence.clients;
    hide(clients);
    presence.clients = std::make_shared<const std::vector<Present>>(std::move(clients));
  }
  void operator()(SendPresenceChange& change) const {
    hide(change.joined);
    hide(change.left);
  }
  template <typename Other>
  void operator()(Other& /*other*/) const {}

  static void hide(Strokes& strokes) {
    for (StrokePtr& stroke : strokes) {
      // Clients get only the content of files and documents, without authors.
      if (!is_mail_address(stroke->user) || !valid_client_channel(stroke->channel) ||
          starts_with(stroke->channel, board::kListPrefix))
        continue;
      auto copy = std::make_shared<Stroke>(*stroke);
      copy->user = access::public_id_of(stroke->user);
      stroke = std::move(copy);
    }
  }

  static void hide(std::vector<Present>& present) {
    for (Present& one : present) {
      if (one.user == nullptr || !is_mail_address(one.user->id)) continue;
      one.user =
          std::make_shared<const User>(User{access::public_id_of(one.user->id), one.user->name, one.user->color});
    }
  }
};

}  // namespace

void hide_addresses(Effects& effects) {
  for (Effect& effect : effects)
    std::visit(AddressHider{}, effect);
}

}  // namespace inkmesh::node
