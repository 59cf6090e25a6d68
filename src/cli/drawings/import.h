// The parts of `inkmesh import` that `inkmesh draw` uses, too.
#pragma once

#include <cstddef>
#include <stdexcept>
#include <string>
#include <string_view>

#include "access/encoding.h"
#include "cli/common/commands.h"
#include "cli/common/terminal.h"
#include "cli/drawings/publisher.h"

namespace inkmesh::cli {

/// Draws the content of a file in the channel: an exported drawing, or one of Excalidraw. Returns the exit code, and throws as
/// run_import() does.
int import_drawing(const DrawArguments& arguments, const std::string& bytes);

/// The same for the text of a drawing of Excalidraw. `name`: of the file, for messages.
int import_scene(const DrawArguments& arguments, const std::string& text, const std::string& name);

/// Publishes the changes that a file makes, and shows how far it is. If that fails or is stopped, throws std::runtime_error that says
/// so: "(2 of 5 strokes are acknowledged. …)". `changes`: such as "stroke". `done`: is raised by `source`, up to `count`.
void publish_all(Publishing& publishing, Publishing::Source source, Console& console, const std::size_t& done,
                 std::size_t count, const char* changes, const std::string& done_and_next);

/// The name of the client that imports a file. Nodes recognize by it what an earlier run has published.
class ImporterName {
 public:
  explicit ImporterName(const Channel& channel);

  /// The next part of what identifies the file.
  void add(std::string_view content);
  /// `begin` and a text that belongs to the channel and to the content. The last call. Throws UsageError if `begin` is not valid.
  ClientName finish(const std::string& begin);

 private:
  access::Sha256 hash_;
};

/// The end of a repeated import of which the drawing shows nothing. `name`: of the file.
std::runtime_error nothing_drawn(const std::string& name);

}  // namespace inkmesh::cli
