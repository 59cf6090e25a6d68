#include "node/effects.h"

#include <algorithm>
#include <memory>
#include <type_traits>
#include <utility>
#include <variant>

#include "wire/client_codec.h"
#include "wire/events.h"
#include "wire/frames.h"

namespace inkmesh::node {
namespace {

using server::EventKind;
using server::Outgoing;

/// The `retry_ms` of goaway: when clients that know no other node reconnect.
constexpr unsigned kSentAwayRetryMs = 300;

/// A buffer of this size gets no more frames. Its send credit returns only once the whole buffer is sent.
constexpr std::size_t kSharedBufferBytes = std::size_t{64} * 1024;

/// A message is written only in the forms that a client reads.
bool has_kind(const Recipients& to, ConnKind kind) {
  return std::any_of(to->begin(), to->end(), [kind](ConnId conn) { return kind_of(conn) == kind; });
}

/// True if the error refuses a request whose response has not started.
bool is_http_answer(const SendError& error) {
  return is_http(error.conn) || (is_stream(error.conn) && error.id);
}

template <typename Any>
auto first_recipient(const Any& any, int /*preferred*/) -> decltype(ConnId{any.conn}) {
  return any.conn;
}
template <typename Any>
auto first_recipient(const Any& any, int /*preferred*/) -> decltype(ConnId{any.to->front()}) {
  return any.to->empty() ? 0 : any.to->front();
}
template <typename Any>
ConnId first_recipient(const Any& /*any*/, long /*otherwise*/) {
  return 0;
}

/// Most effects are for WebSockets, the store or the mesh, and cost services nothing.
template <typename Any>
bool may_concern_services(const Any& any) {
  const ConnId conn = first_recipient(any, 0);
  return is_http(conn) || kind_of(conn) == ConnKind::document || std::is_same_v<Any, RelayFromPeer> ||
         std::is_same_v<Any, SendDeleted> || std::is_same_v<Any, LogsMerged> || std::is_same_v<Any, MetaEntry>;
}

class EffectVisitor {
 public:
  EffectVisitor(EffectSink& sink, std::size_t effects, EffectBuffers& buffers)
      : sink_(sink), effects_(effects), buffers_(buffers), frames_(buffers.frames) {}

  void operator()(SendSubscribed& subscribed) {
    answer(subscribed, EventKind::other, &subscribed.cursor);
  }
  void operator()(SendLive& live) {
    answer(live, EventKind::live, &live.cursor);
  }
  void operator()(SendFrozen& frozen) {
    if (is_http(frozen.conn)) return sink_.answer_http(std::move(frozen));
    // It ends a long poll, as strokes do.
    answer(frozen, EventKind::strokes);
  }
  void operator()(SendError& error) {
    if (is_http_answer(error)) return sink_.answer_http(std::move(error));
    sink_.count_refusal(error.code);
    Outgoing& frames = answer(error);
    if (server::is_clients_mistake(error.code)) ++frames.mistakes;
  }
  void operator()(SendPresence& presence) {
    add_frame(only(presence.conn), true, [&](std::string& out) { wire::append(out, presence); }).credit_bytes +=
        presence.credit_bytes;
  }

  void operator()(DeliverStrokes& deliver) {
    if (has_kind(deliver.to, ConnKind::text)) add_stroke_frames(deliver);
    if (deliver.cursor != nullptr) add_stroke_events(deliver);
  }
  void operator()(DeliverPlain& deliver) {
    for (const auto& [entry, is_painted, tells_removal, id] : deliver.events) {
      if (tells_removal) {
        add_event(deliver.to, true, ConnKind::plain, EventKind::strokes, is_painted ? nullptr : &id,
                  [&removal = *entry](std::string& out) { wire::append_removed(out, removal); });
      }
      if (!is_painted) continue;
      add_message(deliver.to, true, ConnKind::plain, EventKind::strokes);
      wire::append_plain_event(*buffer_, entry->data, id);
    }
    frames_.back().credit_bytes += deliver.credit_bytes;
  }
  void operator()(DeliverSignals& deliver) {
    for (const ConnKind kind : {ConnKind::text, ConnKind::stream, ConnKind::plain}) {
      if (!has_kind(deliver.to, kind)) continue;
      // The credit is that of all signals. It goes with the first one, so that the others share its buffer.
      std::size_t credit_bytes = deliver.credit_bytes;
      for (const Signal& signal : deliver.signals) {
        const auto append = [&](std::string& out) { wire::append(out, deliver.channel, signal); };
        Outgoing& added = kind == ConnKind::text
                              ? add_frame(deliver.to, true, append)
                              : add_event(deliver.to, true, kind, EventKind::signal, nullptr, append);
        added.credit_bytes += std::exchange(credit_bytes, 0);
      }
    }
  }
  void operator()(SendPresenceChange& change) {
    if (!has_kind(change.to, ConnKind::text)) return;
    add_frame(change.to, false, [&](std::string& out) { wire::append(out, change); });
  }

  void operator()(SendGoAway& away) {
    add_answer(away.conn, EventKind::end, nullptr,
               [](std::string& out) { out += wire::encode_goaway(kSentAwayRetryMs); });
    sent_away_.push_back(std::move(away));
  }

  void operator()(TakeClients& take) {
    sink_.take_clients(take);
  }
  void operator()(TokensRevoked& revoked) {
    sink_.revoke_tokens(revoked.revocation);
  }
  // Only services ask for these two. A peer whose question no service takes stops waiting by itself.
  void operator()(RelayFromPeer& /*relayed*/) {}
  void operator()(LogsMerged& /*merged*/) {}
  void operator()(LogLine& line) {
    sink_.write_log(line);
  }
  void operator()(Halt& halt) {
    sink_.halt(halt);
  }

  /// Requests to the store and to the mesh, and all other answers to one client.
  template <typename Any>
  void operator()(Any& any) {
    if constexpr (std::is_constructible_v<StoreRequest, Any> || std::is_constructible_v<MeshRequest, Any>) {
      sink_.submit(std::move(any));
    } else {
      if constexpr (std::is_constructible_v<HttpAnswer, Any>) {
        if (is_http(any.conn)) return sink_.answer_http(std::move(any));
      }
      answer(any);
    }
  }

  void finish() {
    if (!frames_.empty()) sink_.send_to_clients(std::move(frames_));
    frames_.clear();
    buffers_.bytes.rewind();
    buffers_.recipients.rewind();
    for (const SendGoAway& away : sent_away_)
      sink_.close_client(away.conn, away.reason);
  }

 private:
  void add_stroke_frames(const DeliverStrokes& deliver) {
    const Strokes& strokes = deliver.strokes;
    for (std::size_t next = 0; next < strokes.size();) {
      Outgoing& frames = add_frame(deliver.to, deliver.credit_bytes > 0,
                                   [&](std::string& out) { next = wire::append_strokes(out, strokes, next); });
      // The credit is returned once the last frame is sent.
      if (next == strokes.size()) frames.credit_bytes += deliver.credit_bytes;
    }
  }

  void add_stroke_events(const DeliverStrokes& deliver) {
    const Strokes& strokes = deliver.strokes;
    Cursor cursor = *deliver.cursor;
    for (std::size_t next = 0; next < strokes.size();) {
      Outgoing& events =
          add_event(deliver.to, true, ConnKind::stream, EventKind::strokes, &cursor, [&](std::string& out) {
            for (const std::size_t end = wire::append_strokes(out, strokes, next); next < end; ++next)
              cursor.raise(strokes[next]->origin, strokes[next]->seq);
          });
      if (next == strokes.size()) events.credit_bytes += deliver.credit_bytes + deliver.id_bytes;
    }
  }

  /// A stream asks for nothing but its subscription. So any answer besides `subscribed`, `live` and `frozen` ends it.
  template <typename Answer>
  Outgoing& answer(const Answer& answer, EventKind event = EventKind::end, const Cursor* id = nullptr) {
    return add_answer(answer.conn, event, id, [&](std::string& out) { wire::append(out, answer); });
  }

  /// `event` and `id` count if the connection is a stream.
  template <typename AppendText>
  Outgoing& add_answer(ConnId conn, EventKind event, const Cursor* id, AppendText&& append_text) {
    return is_stream(conn) ? add_event(only(conn), false, kind_of(conn), event, id, append_text)
                           : add_frame(only(conn), false, append_text);
  }

  /// Adds a frame, whose text `append_text(out)` appends.
  template <typename AppendText>
  Outgoing& add_frame(const Recipients& to, bool with_credit, AppendText&& append_text) {
    Outgoing& frames = add_message(to, with_credit, ConnKind::text, EventKind::other);
    wire::append_text_frame(*buffer_, append_text);
    return frames;
  }

  /// The same for streams. `id` is read after the text is appended; null: the event has none.
  template <typename AppendText>
  Outgoing& add_event(const Recipients& to, bool with_credit, ConnKind kind, EventKind event, const Cursor* id,
                      AppendText&& append_text) {
    Outgoing& events = add_message(to, with_credit, kind, event);
    const std::size_t begin = wire::begin_event(*buffer_);
    append_text(*buffer_);
    wire::end_event(*buffer_, begin, id, kind);
    return events;
  }

  /// Counts a message that the caller appends to `buffer_`. Messages of one kind in a row to the same connections share a buffer, but
  /// not those with credit and those without.
  Outgoing& add_message(const Recipients& to, bool with_credit, ConnKind kind, EventKind event) {
    const Outgoing* const last = frames_.empty() ? nullptr : &frames_.back();
    // These all have credit, which only the last one of a delivery carries.
    const bool is_plain_stroke = kind == ConnKind::plain && event == EventKind::strokes;
    const bool fits = last != nullptr && last->frames == buffer_ && last->to == to && last->kind == kind &&
                      last->event == event && buffer_->size() < kSharedBufferBytes &&
                      (is_plain_stroke || (last->credit_bytes > 0) == with_credit);
    if (!fits) {
      if (frames_.empty()) frames_.reserve(effects_);
      buffer_ = buffers_.bytes.take();
      frames_.push_back(Outgoing{to, buffer_, 0, 0, 0, kind, event});
    }
    ++frames_.back().messages;
    return frames_.back();
  }

  /// The list with this connection alone. Consecutive answers to one connection share it.
  const Recipients& only(ConnId conn) {
    if (one_ && one_->front() == conn) return one_;
    auto list = buffers_.recipients.take();
    list->push_back(conn);
    return one_ = std::move(list);
  }

  EffectSink& sink_;
  const std::size_t effects_;
  EffectBuffers& buffers_;
  std::vector<Outgoing>& frames_;
  std::shared_ptr<std::string> buffer_;  // of the last of `frames_`
  Recipients one_;
  std::vector<SendGoAway> sent_away_;
};

}  // namespace

ConnId recipient_of(const Effect& effect) {
  return std::visit([](const auto& any) { return first_recipient(any, 0); }, effect);
}

void apply_effects(Effects& effects, EffectBuffers& buffers, EffectSink& sink) {
  EffectVisitor visitor(sink, effects.size(), buffers);
  for (Effect& effect : effects) {
    std::visit(
        [&](auto& any) {
          if (!may_concern_services(any) || !sink.offer(effect)) visitor(any);
        },
        effect);
  }
  visitor.finish();
  effects.clear();
}

}  // namespace inkmesh::node
