// A person's list of boards. Nodes have no table of users, so the list is the only sign that a name is in use.
#pragma once

#include <string>

namespace inkmesh::cli {

struct ListOfPerson {
  bool is_empty = true;
  bool is_complete = false;  ///< false: nodes that do not answer may have more
};

// These throw std::runtime_error if the node at `url` does not answer, or refuses.

ListOfPerson ask_list_of(const std::string& user, const std::string& url, const std::string& token);
/// Adds a stroke that pages ignore, so that the list is not empty before her first board.
void note_invitation(const std::string& user, const std::string& url, const std::string& token);

}  // namespace inkmesh::cli
