#include "core/clients/clashes.h"

#include <algorithm>
#include <string>

#include "model/clash_ops.h"

namespace inkmesh::core {
namespace {

/// Of one channel, between their read and their commit.
constexpr std::size_t kClashesAtOnce = 32;

}  // namespace

void Clashes::publish(ChannelLog& log) {
  const std::vector<Clash>& clashes = log.view.duplicates().clashes();
  for (std::size_t at = 0; at < std::min(clashes.size(), kClashesAtOnce); ++at) {
    const Clash& clash = clashes[at];
    if (logs_.pending_op(log.name, clash.client, clash.new_op)) continue;
    if (!at_store_.emplace(&log, clash.client, clash.new_op).second) continue;
    store_.send(Read{0, log.name, Cursor({{clash.origin, clash.seq - 1}}), 1, 1, clash.origin},
                [this, of = ChannelRef(&log), clash](const ReadDone& done) { on_read(of, clash, done); });
  }
}

void Clashes::on_read(const ChannelRef& log, const Clash& clash, const ReadDone& done) {
  // It may have been compacted since the search. If it is damaged, its repair starts another search.
  const StrokePtr stroke = done.strokes.empty() ? nullptr : done.strokes.front();
  if (stroke == nullptr || stroke->data.empty()) return end(log, clash, nullptr);
  // The search may have ended before this node's own copy was committed.
  store_.send(FindOp{0, log->name, clash.client, clash.new_op},
              [this, log, clash, stroke](const OpFound& found) { end(log, clash, found.known ? nullptr : stroke); });
}

void Clashes::end(const ChannelRef& log, const Clash& clash, const StrokePtr& stroke) {
  at_store_.erase({log, clash.client, clash.new_op});
  Duplicates& duplicates = log->view.watch_duplicates();
  if (stroke == nullptr || log->deleted()) {
    if (duplicates.settle(clash.client, clash.new_op)) on_settled_(*log);
  } else if (duplicates.has_clash(clash.client, clash.new_op) && publisher_.takes_removals() &&
             !logs_.lacks_own(*log) && !logs_.pending_op(log->name, clash.client, clash.new_op)) {
    turn_.log(Severity::info, "the client " + clash.client + " has used op " + std::to_string(stroke->op) + " of " +
                                  log->name + " for different data: one of the strokes is stored again with a new op");
    publisher_.append_uncounted(*log, after_clash(*stroke));
  }
}

}  // namespace inkmesh::core
