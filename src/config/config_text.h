// The text of cluster.yaml: its encoding, its YAML syntax, and characters that look like others.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "config/config_section.h"

namespace inkmesh::config {

/// The text as UTF-8 without a byte order mark. A lone CR becomes an LF.
std::string normalized_text(std::string_view bytes);

/// The only document of a normalized text that is not empty. Nothing if the text itself has a mistake.
std::optional<YAML::Node> parse_yaml(const std::string& text, Mistakes& mistakes);

/// Adds to each mistake the character in its line that is likely the cause, such as a no-break space.
void name_lookalikes(std::string_view text, Mistakes& mistakes);

}  // namespace inkmesh::config
