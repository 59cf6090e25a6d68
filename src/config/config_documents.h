// The part of cluster.yaml that is about Yjs documents: the list `documents`.
#pragma once

#include <string>
#include <vector>

#include "config/config_section.h"
#include "inkmesh/config.h"

namespace inkmesh::config {

/// Reads up to 1,000 rules. A rule that can never apply, because an earlier one matches all its rooms, is a mistake.
std::vector<DocumentRule> read_document_rules(const Entry& list, Mistakes& mistakes);

/// Reports the options of a document rule in a map where they do not belong, such as a rule of `keep`. True if it has any.
bool refuse_document_options(Section& section);

/// The key `documents` with these rules. Empty if there are none.
std::string documents_yaml(const std::vector<DocumentRule>& rules);

}  // namespace inkmesh::config
