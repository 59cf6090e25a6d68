// POST /revocations: reads the request, passes it on to the core, and answers and logs it when enough nodes have stored it.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include "access/revocations.h"
#include "inkmesh/config.h"
#include "inkmesh/effect.h"
#include "server/routes.h"

namespace inkmesh::node {

/// So many links a node lets one user reset in a day, because revocations are limited in number.
constexpr std::uint32_t kResetsPerDay = 200;

/// A revocation that POST /links has asked for.
struct LinkReset {
  Channel drawing;
  Right right = Right::read;
  std::string answer;      ///< the body with the new link
  bool is_limited = true;  ///< false: the client has the right admin on all channels
};

/// The request of a client with the right admin on all channels, or the reset of a link.
struct RevocationCall {
  ConnId conn = 0;
  RevokedTokens tokens;
  std::string caller;  ///< the `sub` of the client's token; empty: it has none
  std::optional<LinkReset> reset = {};
  std::string other_spelling = {};  ///< of a mail address, until that is revoked too
};

/// See server::ReadRequest.
server::HttpAction read_revocation(server::HttpRequest& request, const server::RouteAddress& address);

class RevocationCalls {
 public:
  using Answer = std::function<void(ConnId, server::HttpResponse&&)>;

  /// `known` must outlive the object.
  RevocationCalls(access::Revocations& known, Answer answer, std::size_t names_max = kRevokedNamesMax)
      : known_(known), answer_(std::move(answer)), names_max_(names_max) {}

  /// The event for the core. Nothing: the call was refused, and has its answer.
  std::optional<Revoke> begin(RevocationCall&& call, std::int64_t now_s);
  /// False if the core's answer is for another request.
  bool take(const SendAck& ack);
  /// Events for the core that take() has caused.
  std::vector<Revoke> take_further() {
    return std::exchange(further_, {});
  }
  bool has_further() const {
    return !further_.empty();
  }
  /// The core has refused a request, perhaps one of these. The caller answers it.
  void forget(ConnId conn) {
    waiting_.erase(conn);
  }

 private:
  /// Counts a limited reset. Returns why it is refused; empty: it is not.
  std::string count_reset(const std::string& caller, std::int64_t now_s);

  access::Revocations& known_;
  const Answer answer_;
  const std::size_t names_max_;
  std::map<ConnId, RevocationCall> waiting_;            ///< bounded by CoreLimits::pending_acks
  std::vector<Revoke> further_;                         ///< at most one for each of them
  std::int64_t day_ = 0;                                ///< since 1970
  std::map<std::string, std::uint32_t> resets_of_day_;  ///< by caller. Bounded by the users who have tokens
};

}  // namespace inkmesh::node
