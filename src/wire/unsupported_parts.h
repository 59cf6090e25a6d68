// The parameters and fields that a call cannot ignore, because it would then do something other than what it asks.
// docs/reference/http.md lists them, too.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "base/json_scanner.h"

namespace inkmesh::wire {

enum class CallKind : std::uint8_t { read, listing, write, document_update, deletion, deletion_message };

/// `dryrun` for `dry_run`, `dryRun` and `dry-run[]`.
std::string plain_name(std::string_view name);
/// For a parameter that the call does not know. Case, `_` and `-` do not matter in its name.
bool parameter_misleads(CallKind kind, std::string_view name, std::string_view value);
/// The same for a field of a JSON object.
bool field_misleads(CallKind kind, std::string_view name, const JsonSlice& value);

}  // namespace inkmesh::wire
