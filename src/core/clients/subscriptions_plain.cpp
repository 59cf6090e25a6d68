// The replay of a plain stream. It differs from the others in three ways:
//
//   it waits for the channel's history, because a stroke that is fetched later cannot be put in its place
//   it gets a peer's stroke only after the commit, which tells whether that is a duplicate (ChannelLog::plain_subscribers)
//   it walks through the stored strokes in the order of painting, and leaves out those that are not painted (plain_events.h)
#include <algorithm>
#include <memory>
#include <utility>
#include <vector>

#include "core/clients/subscriptions.h"
#include "core/cluster/timing.h"

namespace inkmesh::core {

void Subscriptions::replay_plain(Client& client, ChannelLog& log, Subscriber& subscriber) {
  // The view must collect versions before the subscriber follows, because a later one can arrive first.
  if (!versions_.covers(log, kNumberMax)) return await_complete(client, log, subscriber);
  if (!subscriber.plain) {
    const bool has_shown_nothing = subscriber.mode != Mode::delta && !subscriber.served && !subscriber.told_live;
    subscriber.plain = std::make_unique<PlainReplay>(
        PlainReplay{PlainEvents(log, *subscriber.cursor, has_shown_nothing ? log.committed() : Cursor())});
  }
  PlainReplay& plain = *subscriber.plain;
  if (!plain.walk || plain.walk->has_ended()) {
    if (std::exchange(plain.has_skipped, false)) return wait_for_repair(client, log, subscriber);
    plain.walk.emplace(OrderedWalk::Direction::forward, parts_between(log, *subscriber.cursor, log.visible()));
    if (plain.walk->has_ended()) return end_replay(client, log, subscriber);
  }
  if (!versions_.covers(log, plain.needed_ts)) return await_complete(client, log, subscriber);
  const WindowRead read(log, *plain.walk, read_bytes(subscriber));
  if (read.stored()) return request_read(client, log, subscriber);
  send_plain(client, log, subscriber, read, {});
  // Otherwise a busy channel would have new strokes in each turn, and the subscriber would never follow.
  if (plain.walk->has_ended() && subscriber.cursor->covers(log.visible())) end_replay(client, log, subscriber);
}

void Subscriptions::send_plain(Client& client, ChannelLog& log, Subscriber& subscriber, const WindowRead& read,
                               const ReadDone& done) {
  PlainReplay& plain = *subscriber.plain;
  const OrderedWalk::Merged merged = read.merge(log, *plain.walk, done);
  if (merged.entries.empty() && !merged.unreadable.empty()) {
    // Peers usually repair a record at once. If they do not, the other origins must not wait for it.
    if (turn_.ms() < subscriber.since_ms + kAnswerMs) return wait_for_repair(client, log, subscriber);
    for (const Origin& origin : merged.unreadable)
      plain.walk->skip(origin);
    plain.has_skipped = true;
  }
  const auto first_stroke = std::find_if(merged.entries.begin(), merged.entries.end(),
                                         [](const StrokePtr& entry) { return !entry->data.empty(); });
  plain.needed_ts = first_stroke == merged.entries.end() ? kNumberMax : (*first_stroke)->ts;
  if (!versions_.covers(log, plain.needed_ts)) return await_complete(client, log, subscriber);
  DeliverPlain deliver{std::make_shared<const std::vector<ConnId>>(1, client.conn)};
  for (const StrokePtr& entry : merged.entries) {
    // The ids can be longer than the strokes.
    if (deliver.credit_bytes > connections_.part_bytes()) break;
    plain.walk->pass(*entry);
    plain.events.pass(log, entry, *subscriber.cursor, deliver);
    turn_bytes_ += stroke_bytes(*entry);
  }
  if (!deliver.events.empty()) {
    client.connection.unsent_bytes += deliver.credit_bytes;
    subscriber.served = true;
    figures_.strokes_replayed += deliver.events.size();
    turn_.emit(std::move(deliver));
  }
  queue(client, log, subscriber);
}

}  // namespace inkmesh::core
