// The parts of `inkmesh import` that `inkmesh draw` uses, too.
#pragma once

#include <cstddef>
#include <functional>
#include <stdexcept>
#include <string>

#include "cli/common/commands.h"
#include "cli/common/terminal.h"
#include "cli/drawings/channel_io.h"

namespace inkmesh::cli {

/// Draws the content of a file in the channel: an exported drawing, or one of Excalidraw. Returns the exit code, and throws as
/// run_import() does.
int import_drawing(const DrawArguments& arguments, const std::string& bytes);

/// The same for the text of a drawing of Excalidraw. `name`: of the file, for messages.
int import_scene(const DrawArguments& arguments, const std::string& text, const std::string& name);

/// Calls `publish` for each of the changes that a file makes, and shows how far it is. If that fails or is stopped, throws
/// std::runtime_error that says so: "(2 of 5 strokes are acknowledged. …)". `changes`: such as "stroke".
void publish_all(Console& console, std::size_t count, const char* changes, const std::string& done_and_next,
                 const std::function<OrderedPublisher::Result(std::size_t index)>& publish);

/// The name of the client that imports a file: `begin` and a text that belongs to the channel and to `content`. So nodes
/// recognize what an earlier run has published. Throws UsageError if `begin` is not valid.
ClientName importer(const std::string& begin, const Channel& channel, const std::string& content);

/// The end of a repeated import of which the drawing shows nothing. `name`: of the file.
std::runtime_error nothing_drawn(const std::string& name);

}  // namespace inkmesh::cli
