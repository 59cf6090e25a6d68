#include "cli/dev/dev_network.h"

#include <arpa/inet.h>
#include <ifaddrs.h>
#include <net/if.h>
#include <netinet/in.h>

#include <array>
#include <cerrno>
#include <cstring>
#include <memory>
#include <optional>
#include <stdexcept>

#include "base/cluster_config.h"
#include "cli/common/usage_error.h"
#include "config/config_values.h"

namespace inkmesh::cli {

std::vector<std::string> local_network_addresses() {
  ifaddrs* first = nullptr;
  if (::getifaddrs(&first) != 0)
    throw std::runtime_error(std::string("cannot list this machine's addresses: ") + std::strerror(errno));
  const std::unique_ptr<ifaddrs, void (*)(ifaddrs*)> owner(first, ::freeifaddrs);
  // Loopback and tunnels have no broadcasts. A bridge without containers is not running.
  constexpr unsigned kConnectedNetwork = IFF_BROADCAST | IFF_RUNNING;
  std::vector<std::string> addresses;
  for (const ifaddrs* entry = first; entry != nullptr; entry = entry->ifa_next) {
    if (entry->ifa_addr == nullptr || entry->ifa_addr->sa_family != AF_INET) continue;
    if ((entry->ifa_flags & kConnectedNetwork) != kConnectedNetwork) continue;
    std::array<char, INET_ADDRSTRLEN> text{};
    ::inet_ntop(AF_INET, &reinterpret_cast<const sockaddr_in*>(entry->ifa_addr)->sin_addr, text.data(), text.size());
    addresses.emplace_back(text.data());
  }
  return addresses;
}

std::string host_to_advertise(const std::string& wanted, const std::vector<std::string>& addresses) {
  if (wanted.empty()) {
    if (!addresses.empty()) return addresses.front();
    throw std::runtime_error(
        "--network: this machine has no IPv4 address on a local network. Connect it to one, or name the address at "
        "which other devices reach it with --advertise");
  }
  const std::optional<Address> address = config::parse_address(wanted + ":1");
  if (!address || is_loopback(*address) || config::is_wildcard(*address) ||
      address->host.find(':') != std::string::npos) {
    throw UsageError("--advertise " + wanted +
                     ": expected the IPv4 address or host name at which other devices reach this machine, without a "
                     "port");
  }
  return address->host;
}

std::string network_notice(const Address& own, bool needs_tokens, const std::vector<std::string>& addresses) {
  std::string text = "\nThe nodes accept clients from every network of this machine, without encryption.\n";
  if (needs_tokens) {
    text +=
        "Anyone who has one of the links above, or overhears it on the network, has its rights.\n"
        "For a phone, open a board at one of these links, click Share, and scan the QR code.\n";
  } else {
    text +=
        "Anyone who reaches this machine can read, draw on and erase every drawing whose name they know or guess.\n"
        "Add --tokens or --sign-in to prevent that. On a phone in the same network, open:\n  http://" +
        format_address(own) + "/?board=demo\n";
  }
  text +=
      "Listing or deleting drawings needs an admin token. The buttons that stop nodes work only on this machine.\n"
      "Encrypted boards and opening pages offline need HTTPS, so they work only at 127.0.0.1.\n"
      "If the phone cannot connect, check this machine's firewall.";
  std::string others;
  for (const std::string& address : addresses) {
    if (address != own.host) others += (others.empty() ? "" : " or ") + address;
  }
  if (!others.empty()) text += " If it is in another network, add --advertise with " + others + ".";
  return text + "\n\n";
}

}  // namespace inkmesh::cli
