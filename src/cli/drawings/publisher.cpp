#include "cli/drawings/publisher.h"

#include <algorithm>

#include "base/json_writer.h"
#include "base/text.h"
#include "cli/common/json_slice.h"
#include "cli/common/terminal.h"
#include "cli/drawings/refusal.h"

namespace inkmesh::cli {
namespace {

using std::chrono::milliseconds;

/// After a pause, this many seconds of the rate can be sent at once.
constexpr double kBurstS = 0.05;
constexpr std::size_t kUnsentBytesMax = std::size_t{256} << 10;

/// The id of the question about a publish, and the reverse.
RequestId mirrored(RequestId id) {
  return kNumberMax - id;
}

}  // namespace

/// True if a token is available.
bool Publisher::refill(Clock::time_point now) {
  if (now < hold_until_) return false;
  const double passed_s = refilled_ ? std::chrono::duration<double>(now - *refilled_).count() : 0;
  refilled_ = now;
  tokens_ = std::min(tokens_ + passed_s * per_s_, std::max(1.0, per_s_ * kBurstS));
  return tokens_ >= 1;
}

bool Publisher::has_room(Clock::time_point now) {
  return pending_.size() < window_ && repeats_.empty() && unconfirmed_ == 0 && refill(now);
}

std::string Publisher::publish(Change change) {
  pending_.emplace(++last_id_, Pending{std::move(change)});
  return send(last_id_, mode_ == Mode::resumable || (mode_ == Mode::in_order && is_resuming_));
}

void Publisher::connection_lost() {
  for (auto& [id, pending] : pending_) {
    if (repeats_.insert(id).second) pending.may_be_stored = true;
  }
  confirm(unconfirmed_);
  reason_to_leave_.reset();
}

std::optional<std::string> Publisher::due(Clock::time_point now) {
  if (question_ == Question::due) {
    question_ = Question::sent;
    JsonWriter json;
    json.begin_object().member("type", "presence").member("id", mirrored(unconfirmed_)).member("channel", channel_);
    return json.end_object().take();
  }
  if (repeats_.empty() || unconfirmed_ != 0 || !refill(now)) return std::nullopt;
  ++counts_.resent;
  return send(repeats_.extract(repeats_.begin()).value(), true);
}

std::string Publisher::send(RequestId id, bool retry) {
  tokens_ -= 1;
  if (mode_ == Mode::in_order) {
    unconfirmed_ = id;
    // A node may set a retry aside while it asks its peers, so only the acknowledgement confirms that.
    question_ = retry ? Question::none : Question::due;
  }
  const Change& change = pending_.at(id).change;
  JsonWriter json;
  json.begin_object().member("type", "publish").member("id", id).member("channel", channel_).member("op", change.op);
  if (retry) json.member("retry", true);
  if (!change.data.empty()) json.key("data").raw(change.data);
  if (!change.removes.empty()) json.key("removes").raw(change.removes);
  return json.end_object().take();
}

/// The publish no longer keeps the next message waiting.
void Publisher::confirm(RequestId id) {
  if (id != unconfirmed_) return;
  unconfirmed_ = 0;
  question_ = Question::none;
}

std::optional<Publisher::Answer> Publisher::take(std::string_view text, Clock::time_point now) {
  const auto object = slice_object(text);
  if (!object) throw std::runtime_error("the node sent a message that is not a JSON object");
  const std::string type = object->text("type");
  const RequestId id = object->number("id").value_or(0);
  if (type == "error") return take_error(*object, id, now);
  if (type == "presence" && question_ == Question::sent) confirm(mirrored(id));
  if (type != "ack" || pending_.count(id) == 0) return std::nullopt;
  if (const auto copies = object->number("copies"))
    counts_.copies_min = counts_.copies_min == 0 ? *copies : std::min(counts_.copies_min, *copies);
  return finish(id, object->flag("duplicate") || object->flag("removed"));
}

Publisher::Answer Publisher::finish(RequestId id, bool is_known) {
  const Pending pending = std::move(pending_.extract(id).mapped());
  repeats_.erase(id);
  confirm(id);
  ++counts_.acked;
  if (is_known) ++counts_.duplicates;
  is_resuming_ = is_known;
  return {pending.change.op, is_known && !pending.may_be_stored};
}

std::optional<Publisher::Answer> Publisher::take_error(const JsonObject& error, RequestId id, Clock::time_point now) {
  // The acknowledgement takes the place of the answer to a question.
  if (mirrored(id) <= last_id_) return std::nullopt;
  const std::string code = error.text("code");
  std::string reason = code + ": " + error.text("message");
  const auto refused = pending_.find(id);
  if (refused == pending_.end()) throw_refusal(code, reason);
  // An earlier run has published it with other `removes`, or it was removed since.
  if (code == "op_reused" && mode_ != Mode::fresh) return finish(id, true);
  if (!is_passing(code, error.text("problem"))) {
    if (code == "op_reused") reason += " (this --client has drawn here before: choose another name)";
    const bool is_numbered = mode_ == Mode::fresh && !refused->second.change.data.empty();
    throw_refusal(code, is_numbered ? "stroke " + std::to_string(id) + ": " + reason : reason);
  }
  const auto wait = milliseconds(std::clamp<std::uint64_t>(error.number("retry_ms").value_or(0), 50, 10'000));
  hold_until_ = std::max(hold_until_, now + wait);
  repeats_.insert(id);
  confirm(id);
  if (code == "unavailable") reason_to_leave_ = std::move(reason);
  return std::nullopt;
}

std::optional<std::string> Publisher::take_reason_to_leave(Clock::time_point now) {
  return now < hold_until_ ? std::nullopt : std::exchange(reason_to_leave_, std::nullopt);
}

bool Publishing::run(const Source& source) {
  // After Ctrl-C the changes on the way get some time for their acknowledgements, unless the next run can send them again.
  const std::chrono::seconds grace(mode_ == Publisher::Mode::fresh ? 5 : 0);
  std::optional<Clock::time_point> give_up_at;
  last_ack_ = Clock::now();
  while (publisher_.outstanding() > 0 || !source.ended()) {
    if (!give_up_at && stop_asked()) give_up_at = Clock::now() + grace;
    if (give_up_at && (publisher_.outstanding() == 0 || Clock::now() >= *give_up_at)) break;
    const auto now = Clock::now();
    if (const auto reason = publisher_.take_reason_to_leave(now)) {
      session_.report(*reason + ". Trying another node");
      connection_.close();
    }
    if (!connection_.is_open()) connect();
    const bool sent = send_due(source, now);
    if (const auto message = connection_.receive(milliseconds(sent ? 0 : 5))) {
      const auto answer = publisher_.take(*message, Clock::now());
      if (answer && source.answered) source.answered(*answer);
    }
    watch_acknowledgements();
    if (source.show) source.show();
  }
  connection_.close();
  return publisher_.outstanding() == 0 && source.ended();
}

void Publishing::connect() {
  connection_.connect();
  if (mode_ != Publisher::Mode::fresh) subscribe_on_top(connection_, session_);
  publisher_.set_rate(connection_.publish_rate(per_s_max_));
  publisher_.connection_lost();
}

/// False if there was nothing to send.
bool Publishing::send_due(const Source& source, Clock::time_point now) {
  bool sent = false;
  while (connection_.unsent_bytes() < kUnsentBytesMax) {
    auto message = publisher_.due(now);
    if (!message) {
      if (source.ended() || stop_asked() || !publisher_.has_room(now)) break;
      auto change = source.next();
      if (!change) break;
      message = publisher_.publish(std::move(*change));
    }
    connection_.send(*message);
    sent = true;
  }
  return sent;
}

/// Explains once why nothing happens.
void Publishing::watch_acknowledgements() {
  if (publisher_.counts().acked != acked_ || publisher_.outstanding() == 0) {
    acked_ = publisher_.counts().acked;
    last_ack_ = Clock::now();
  } else if (Clock::now() - last_ack_ >= std::chrono::seconds(10) && !std::exchange(explained_, true)) {
    session_.report("no acknowledgement for 10 s: " + counted(publisher_.outstanding(), "stroke") +
                    " can be seen, but are not on enough disks yet. `inkmesh status` shows which nodes are down");
  }
}

}  // namespace inkmesh::cli
