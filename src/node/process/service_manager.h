// Messages to the service manager that has started the process: systemd, if the unit has `Type=notify`.
#pragma once

#include <string_view>

namespace inkmesh::node {

/// `READY=1` once clients can connect, `STOPPING=1` when the node begins to stop. Nothing happens without a service manager
/// that waits for messages.
void tell_service_manager(std::string_view message);

}  // namespace inkmesh::node
