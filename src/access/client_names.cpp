#include "access/client_names.h"

#include <algorithm>
#include <utility>

#include "access/encoding.h"
#include "base/text.h"

namespace inkmesh::access {
namespace {

/// A random name keeps its length, by which pages of release 1.0.0 tell whether the cluster has `auth`.
ClientName hashed_name(const ClientName& given) {
  constexpr std::size_t digits_min = 20;
  constexpr std::size_t digits_max = 52;
  return sha256("client " + given).substr(0, std::clamp(given.size(), digits_min, digits_max));
}

/// A back end's token may lack `sub`. Its name is safe as it is, because guests cannot have it.
bool is_guest(const Access& access) {
  return access.rights != nullptr && access.user_id().empty() && access.rights->on_all() != Right::admin;
}

}  // namespace

bool is_socketio_server(std::string_view client) {
  return starts_with(client, "socketio:");
}

std::optional<ClientNames> names_of(const Access& access, const ClientName& given, bool hashes) {
  std::optional<ClientName> plain = full_name(access, given);
  if (!plain) return std::nullopt;
  ClientNames names{std::move(*plain)};
  if (!is_guest(access) || is_socketio_server(given)) return names;
  names.other = full_name(access, hashed_name(given)).value();
  if (hashes) std::swap(names.name, names.other);
  return names;
}

void set_client(Publish& publish, const ClientName& name, const ClientName& other) {
  const bool tries_other = publish.retry && !other.empty();
  publish.client = tries_other ? other : name;
  if (tries_other) publish.next_client = name;
}

bool is_name_of(std::string_view client, const ClientName& given) {
  return starts_with(client, given) || starts_with(client, hashed_name(given));
}

}  // namespace inkmesh::access
