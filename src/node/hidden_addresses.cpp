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
    // Clients get the edits of open documents without their authors.
    if (!deliver.strokes.empty() && !is_document(deliver.strokes.front()->channel)) hide(deliver.strokes);
  }
  void operator()(HistoryPage& page) const {
    hide(page.strokes);
  }
  void operator()(DeliverSignals& deliver) const {
    for (Signal& signal : deliver.signals)
      signal.user = without_address(signal.user);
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
      // Clients get only the content of files, without authors.
      if (!is_mail_address(stroke->user) || is_file(stroke->channel) || stroke->channel == kDeletionsChannel ||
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

bool hides_addresses(const ClusterConfig& config) {
  return config.auth && config.auth->sign_in && !config.auth->sign_in->user_header.empty();
}

std::string without_address(const std::string& user) {
  return is_mail_address(user) ? access::public_id_of(user) : user;
}

void hide_addresses(Effects& effects) {
  for (Effect& effect : effects)
    std::visit(AddressHider{}, effect);
}

}  // namespace inkmesh::node
