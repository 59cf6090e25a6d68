#include "core/clients/cursor_checks.h"

#include <algorithm>
#include <string>
#include <utility>

#include "core/clients/folded_cursor.h"
#include "inkmesh/problem_codes.h"

namespace inkmesh::core {
namespace {

constexpr std::uint32_t kUnfoldAgainMs = 1000;

/// Entries such as kFoldedSum are no origins.
bool is_past_head(const ChannelLog& log, const Cursor::Map::value_type& entry) {
  const OriginLog* const origin_log = log.find(entry.first);
  return origin_log != nullptr ? entry.second > origin_log->appended() : entry.first.front() != '~';
}

bool has_other_label(const ChannelLog& log, const Cursor& cursor) {
  return cursor.label() != 0 && cursor.label() != label_of(log.hash);
}

SendError cursor_refusal(const std::string& reason) {
  SendError error{0, std::nullopt, ErrorCode::bad_message,
                  "the cursor or event id " + reason + ". Discard what you have read, and start again without it"};
  error.problem = ProblemCode::cursor_mismatch;
  return error;
}

}  // namespace

bool CursorChecks::surely_fits(const ChannelLog& log, const Cursor& cursor) const {
  return !is_folded(cursor) && !has_other_label(log, cursor) && !is_past_end(log, cursor);
}

std::optional<SendError> CursorChecks::check(const ChannelLog& log, Cursor& cursor, bool is_complete) {
  if (has_other_label(log, cursor)) return cursor_refusal("belongs to another channel");
  if (is_folded(cursor)) {
    std::optional<Cursor> whole = unfolded(log, cursor);
    if (!whole && !is_complete) {
      return SendError{0, std::nullopt, ErrorCode::unavailable,
                       "this node lacks old strokes that the event id refers to", kUnfoldAgainMs};
    }
    if (!whole) return cursor_refusal("does not fit this channel, whose old strokes may have been lost or restored");
    whole->set_label(cursor.label());
    cursor = std::move(*whole);
  }
  if (!is_complete || log.deleted() || !is_past_end(log, cursor)) return std::nullopt;
  count_ahead(log);
  return cursor_refusal("has strokes that the cluster has lost");
}

bool CursorChecks::is_past_end(const ChannelLog& log, const Cursor& cursor) const {
  const auto is_lost = [&](const auto& entry) { return is_past_head(log, entry) && has_ended(entry.first); };
  return cursor.label() != 0 && std::any_of(cursor.seqs().begin(), cursor.seqs().end(), is_lost);
}

/// The process of a node that is down may only be cut off, and its disk has the strokes.
bool CursorChecks::has_ended(const Origin& origin) const {
  const std::optional<NodeIx> node = cluster_.find(node_of(origin));
  if (node == cluster_.self()) return origin != logs_.own();
  if (!node || !cluster_.is_contact(*node)) return true;
  return membership_.reachable(*node) && origin != make_origin(cluster_.id(*node), membership_.process(*node).epoch);
}

void CursorChecks::count_ahead(const ChannelLog& log) {
  last_ahead_us_ = turn_.now().wall_us;
  // Clients decide how often this happens, so only the 1st, 2nd, 4th and so on are logged.
  ++ahead_;
  if ((ahead_ & (ahead_ - 1)) != 0) return;
  turn_.log(Severity::warning,
            "a reader of " + log.name + " has strokes that the cluster has lost, and was told to start over");
}

Cursor labelled(const ChannelLog& log, Cursor cursor) {
  const auto is_ahead = [&log](const auto& entry) { return is_past_head(log, entry); };
  if (cursor.label() == 0 && std::none_of(cursor.seqs().begin(), cursor.seqs().end(), is_ahead))
    cursor.set_label(label_of(log.hash));
  return cursor;
}

}  // namespace inkmesh::core
