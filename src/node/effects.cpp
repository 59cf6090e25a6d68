#include "node/effects.h"

#include <algorithm>
#include <memory>
#include <type_traits>
#include <utility>
#include <variant>

#include "wire/client_codec.h"
#include "wire/frames.h"

namespace inkmesh::node {
namespace {

using server::Outgoing;

/// The `retry_ms` of goaway: when clients that know no other node reconnect.
constexpr unsigned kSentAwayRetryMs = 300;

/// A buffer of this size gets no more frames. Its send credit returns only once the whole buffer is sent.
constexpr std::size_t kSharedBufferBytes = std::size_t{64} * 1024;

/// JSON is written only if a client reads it.
bool anyone_reads_text(const Recipients& to) {
  return !std::all_of(to->begin(), to->end(), server::is_binary);
}

class EffectVisitor {
 public:
  EffectVisitor(EffectSink& sink, std::size_t effects, std::vector<Outgoing>& frames)
      : sink_(sink), effects_(effects), frames_(frames) {}

  void operator()(SendError& error) {
    if (is_http(error.conn)) return sink_.answer_http(std::move(error));
    Outgoing& frames = answer(error);
    if (server::is_clients_mistake(error.code)) ++frames.mistakes;
  }
  void operator()(SendPresence& presence) {
    add_frame(only(presence.conn), true, [&](std::string& out) { wire::append(out, presence); }).credit_bytes +=
        presence.credit_bytes;
  }

  void operator()(DeliverStrokes& deliver) {
    if (!anyone_reads_text(deliver.to)) return;
    const Strokes& strokes = deliver.strokes;
    for (std::size_t next = 0; next < strokes.size();) {
      Outgoing& frames = add_frame(deliver.to, deliver.credit_bytes > 0,
                                   [&](std::string& out) { next = wire::append_strokes(out, strokes, next); });
      // The credit is returned once the last frame is sent.
      if (next == strokes.size()) frames.credit_bytes += deliver.credit_bytes;
    }
  }
  void operator()(DeliverSignals& deliver) {
    if (!anyone_reads_text(deliver.to)) return;
    for (const Signal& signal : deliver.signals) {
      // The credit is that of all signals. It goes with the first one, so that the others share its buffer.
      add_frame(deliver.to, true, [&](std::string& out) { wire::append(out, deliver.channel, signal); }).credit_bytes +=
          std::exchange(deliver.credit_bytes, 0);
    }
  }
  void operator()(SendPresenceChange& change) {
    if (!anyone_reads_text(change.to)) return;
    add_frame(change.to, false, [&](std::string& out) { wire::append(out, change); });
  }

  void operator()(SendGoAway& away) {
    add_frame(only(away.conn), false, [](std::string& out) { out += wire::encode_goaway(kSentAwayRetryMs); });
    sent_away_.push_back(std::move(away));
  }

  void operator()(TakeClients& take) {
    sink_.take_clients(take);
  }
  void operator()(TokensRevoked& revoked) {
    sink_.revoke_tokens(revoked.revocation);
  }
  void operator()(RelayFromPeer& relayed) {
    sink_.take_relayed(std::move(relayed));
  }
  void operator()(LogsMerged& merged) {
    sink_.take_receipts(std::move(merged));
  }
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
    for (const SendGoAway& away : sent_away_)
      sink_.close_client(away.conn, away.reason);
  }

 private:
  template <typename Answer>
  Outgoing& answer(const Answer& answer) {
    return add_frame(only(answer.conn), false, [&](std::string& out) { wire::append(out, answer); });
  }

  /// Adds a frame, whose text `append_text(out)` appends. Frames in a row to the same connections share a buffer, but
  /// not those with credit and those without.
  template <typename AppendText>
  Outgoing& add_frame(const Recipients& to, bool with_credit, AppendText&& append_text) {
    const bool fits = !frames_.empty() && frames_.back().frames == buffer_ && frames_.back().to == to &&
                      buffer_->size() < kSharedBufferBytes && (frames_.back().credit_bytes > 0) == with_credit;
    if (!fits) {
      if (frames_.empty()) frames_.reserve(effects_);
      buffer_ = std::make_shared<std::string>();
      frames_.push_back(Outgoing{to, buffer_, 0, 0, 0});
    }
    wire::append_text_frame(*buffer_, append_text);
    ++frames_.back().messages;
    return frames_.back();
  }

  /// The list with this connection alone. Consecutive answers to one connection share it.
  const Recipients& only(ConnId conn) {
    if (!one_ || one_->front() != conn) one_ = std::make_shared<const std::vector<ConnId>>(1, conn);
    return one_;
  }

  EffectSink& sink_;
  const std::size_t effects_;
  std::vector<Outgoing>& frames_;
  std::shared_ptr<std::string> buffer_;  // of the last text frames
  Recipients one_;
  std::vector<SendGoAway> sent_away_;
};

}  // namespace

void apply_effects(Effects& effects, std::vector<Outgoing>& frames, EffectSink& sink) {
  EffectVisitor visitor(sink, effects.size(), frames);
  for (Effect& effect : effects) {
    if (auto news = take_document_news(effect)) {
      sink.tell_documents(std::move(*news));
    } else {
      std::visit(visitor, effect);
    }
  }
  visitor.finish();
  effects.clear();
}

}  // namespace inkmesh::node
