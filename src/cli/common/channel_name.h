// How people name channels in a command: a channel's own name, a board's name, the address of a board's page, or the room of
// a document.
#pragma once

#include <functional>
#include <string>

#include "cli/common/node_client.h"
#include "inkmesh/types.h"

namespace inkmesh::cli {

/// The channel that a text names. A valid name of a channel is that channel: the board `plan` is the channel `drawing_plan`,
/// and not `plan`. Throws UsageError.
Channel channel_named(const std::string& text);

/// The room of the document that a text names: `team 7` for `yjs/team 7`, as in the address for Yjs clients. Empty: it names
/// something else. channel_named() returns the document's drawing.
std::string room_named(const std::string& text);

/// The channel that was probably meant by one on which nobody has ever drawn: `drawing_plan` for `plan`, and the other way
/// round. Empty if nobody has drawn there either, or if the node does not say. Never throws.
Channel meant_instead_of(const ClusterConnection::Settings& settings, const Channel& channel);

/// Whether anybody has ever drawn on a channel. True if the node does not say.
bool is_used(const ClusterConnection::Settings& settings, const Channel& channel);

/// For commands that draw. Tells the operator if nobody has ever drawn on the channel and another one was probably meant.
void warn_if_unused(const ClusterConnection::Settings& settings, const Channel& channel,
                    const std::function<void(const std::string&)>& report);

/// Tells the operator if the nodes' pages show no board for a channel of this name.
void warn_if_no_board(const Channel& channel, const std::function<void(const std::string&)>& report);

/// For commands that draw what nobody has encrypted: throws a UsageError if the channel is an encrypted board.
void refuse_encrypted_board(const Channel& channel);

/// Sentences such as "nobody has ever drawn on the channel plan. Is the name right?". `meant`: of meant_instead_of().
std::string explain_unused(const Channel& channel, const Channel& meant);

}  // namespace inkmesh::cli
