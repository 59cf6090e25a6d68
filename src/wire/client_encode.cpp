// Answers to clients as JSON text, appended piece by piece to a string with enough room. Only messages for people are
// escaped: names have no character that needs it, and data is JSON already.
#include <algorithm>
#include <array>
#include <charconv>
#include <utility>

#include "base/json_writer.h"
#include "inkmesh/problem_codes.h"
#include "model/feed.h"
#include "wire/client_codec.h"
#include "wire/readable.h"

namespace inkmesh::wire {
namespace {

constexpr std::size_t kNumberChars = 20;

/// More than any answer takes besides its names, data and lists.
constexpr std::size_t kAnswerBytes = 224;

inline std::size_t chars_max(std::string_view text) {
  return text.size();
}

inline std::size_t chars_max(std::uint64_t /*number*/) {
  return kNumberChars;
}

inline char* write_piece(char* at, std::string_view text) {
  return std::copy_n(text.data(), text.size(), at);
}

char* write_piece(char* at, std::uint64_t number) {
  return std::to_chars(at, at + kNumberChars, number).ptr;
}

/// Appends texts and numbers. The string grows once for all of them, because an append() costs more than the copy of a short piece.
/// Inlining tells the compiler the lengths of literals.
template <class... Pieces>
[[gnu::always_inline]] inline void put(std::string& out, const Pieces&... pieces) {
  const std::size_t begin = out.size();
  out.append((chars_max(pieces) + ...), '\0');
  char* at = out.data() + begin;
  ((at = write_piece(at, pieces)), ...);
  out.erase(static_cast<std::size_t>(at - out.data()));
}

template <class Text>
void put(std::string& out, const Text& text) {
  out.append(std::string_view(text));
}

std::string_view boolean(bool value) {
  return value ? "true" : "false";
}

std::size_t bytes_of(const Cursor& cursor) {
  return 2 + (cursor.size() + 1) * (kOriginBytesMax + kNumberChars);
}

std::size_t bytes_of(const std::vector<Present>& present) {
  return 2 + present.size() * (kClientBytesMax + kNodeIdBytesMax);
}

/// Texts of a token, which may need escapes.
void put_text(std::string& out, std::string_view member, const std::string& text) {
  if (text.empty()) return;
  put(out, ",\"", member, "\":");
  append_json_string(out, text);
}

void put_present(std::string& out, const std::vector<Present>& present) {
  out.push_back('[');
  std::string_view comma;
  for (const Present& one : present) {
    put(out, comma, R"({"client":")", one.client, R"(","node":")", one.node, "\"");
    if (one.user != nullptr) {
      put_text(out, "user", one.user->id);
      put_text(out, "name", one.user->name);
      put_text(out, "color", one.user->color);
    }
    put(out, "}");
    comma = ",";
  }
  out.push_back(']');
}

std::size_t bytes_of(const RangeSet& ranges) {
  constexpr std::size_t name_bytes = kOriginBytesMax + 6;
  constexpr std::size_t range_bytes = 2 * kNumberChars + 4;
  return ranges.entries().size() * name_bytes + ranges.size() * range_bytes;
}

/// At least what one stroke takes in a message, or a whole `stroke` message but for its channel.
std::size_t bytes_of(const Stroke& stroke) {
  constexpr std::size_t keys_and_numbers = 122 + 4 * kNumberChars;
  return keys_and_numbers + stroke.origin.size() + stroke.client.size() + stroke.data.size() + stroke.user.size() +
         (stroke.removes == nullptr ? 0 : bytes_of(*stroke.removes));
}

std::size_t bytes_of(const Strokes& strokes) {
  std::size_t bytes = 0;
  for (const StrokePtr& stroke : strokes)
    bytes += bytes_of(*stroke);
  return bytes;
}

/// Strokes of earlier releases may have data that not every parser reads.
void put_data(std::string& out, const std::string& data) {
  if (data.find("\\u") == std::string::npos) return put(out, data);
  std::string copy = data;
  make_readable(copy);
  put(out, copy);
}

void put_removes(std::string& out, const RangeSet& removes) {
  put(out, R"(,"removes":{)");
  std::string_view comma;
  for (const auto& [origin, ranges] : removes.entries()) {
    put(out, comma, "\"", origin, "\":[");
    comma = "";
    for (const NumberRange& range : ranges) {
      put(out, comma, "[", range.first, ",", range.last, "]");
      comma = ",";
    }
    put(out, "]");
    comma = ",";
  }
  put(out, "}");
}

void put_before(std::string& out, const std::optional<PaintingPlace>& before) {
  if (!before) return;
  if (before->is_start()) return put(out, R"(,"before":null)");
  put(out, R"(,"before":")", before->ts, "-", before->seq, "-", before->origin, "\"");
}

/// The members that a stroke has alone and in a batch. `first`: the begin of a gap right before it; 0: there is none.
void put_stroke_fields(std::string& out, const Stroke& stroke, Seq first = 0) {
  put(out, R"("origin":")", stroke.origin, "\"");
  if (stroke.gap != nullptr) first = stroke.gap->first;
  if (first != 0) put(out, R"(,"first":)", first);
  if (stroke.gap != nullptr) {
    put(out, R"(,"seq":)", stroke.seq);
  } else {
    put(out, R"(,"seq":)", stroke.seq, R"(,"ts":)", stroke.ts, R"(,"client":")", stroke.client, R"(","op":)",
        stroke.op);
  }
  if (!stroke.data.empty()) {
    put(out, R"(,"data":)");
    put_data(out, stroke.data);
  }
  if (stroke.removes != nullptr) put_removes(out, *stroke.removes);
  put_text(out, "user", stroke.user);
  if (stroke.duplicate) put(out, R"(,"duplicate":true)");
}

/// Appends strokes [begin, end) as the elements of an array. A gap without removals becomes a part of the stroke after it.
void put_strokes(std::string& out, const Strokes& strokes, std::size_t begin, std::size_t end) {
  std::string_view comma;
  Seq first = 0;
  for (std::size_t i = begin; i < end; ++i) {
    const Stroke& stroke = *strokes[i];
    const Stroke* const next = i + 1 == end ? nullptr : strokes[i + 1].get();
    const bool joins = stroke.gap != nullptr && stroke.removes == nullptr && next != nullptr && next->gap == nullptr &&
                       next->origin == stroke.origin && next->seq == stroke.seq + 1;
    if (joins) {
      first = stroke.gap->first;
      continue;
    }
    put(out, comma, "{");
    put_stroke_fields(out, stroke, std::exchange(first, 0));
    put(out, "}");
    comma = ",";
  }
}

/// Room for one answer with names, data and lists of `bytes`.
void make_room(std::string& out, std::size_t bytes) {
  out.reserve(out.size() + kAnswerBytes + bytes);
}

std::string_view name_of(Mode mode) {
  constexpr std::array<std::string_view, 5> names = {"delta", "full", "since", "live", "last"};
  return names[static_cast<std::size_t>(mode)];
}

struct Error {
  std::string_view name;
  int http_status = 0;
};
/// In the order of ErrorCode.
constexpr std::array<Error, 13> kErrors = {{{"bad_message", 400},
                                            {"bad_channel", 400},
                                            {"too_large", 413},
                                            {"rate_limited", 429},
                                            {"forbidden", 403},
                                            {"unauthorized", 401},
                                            {"not_subscribed", 409},
                                            {"too_many_channels", 429},
                                            {"storage_full", 507},
                                            {"op_reused", 409},
                                            {"not_found", 404},
                                            {"deleted", 410},
                                            {"unavailable", 503}}};
static_assert(kErrors.size() == static_cast<std::size_t>(ErrorCode::unavailable) + 1);

}  // namespace

void append_cursor(std::string& out, const Cursor& cursor) {
  out.push_back('{');
  std::string_view comma;
  cursor.write_entries([&](const std::string& key, Seq seq) {
    put(out, comma, "\"", key, "\":", seq);
    comma = ",";
  });
  out.push_back('}');
}

std::string encode_welcome(const NodeId& node, const ClientName& client, const Limits& limits,
                           std::optional<std::uint64_t> token_expires_in_s) {
  std::string out;
  make_room(out, node.size() + client.size());
  put(out, R"({"type":"welcome","node":")", node, R"(","client":")", client, R"(","limits":{"message_bytes":)",
      limits.message_bytes, R"(,"channels":)", limits.channels, R"(,"publish_per_s":)", limits.publish_per_s,
      R"(,"signal_per_s":)", limits.signal_per_s, "}");
  if (token_expires_in_s) put(out, R"(,"token_expires_in_s":)", *token_expires_in_s);
  put(out, "}");
  return out;
}

std::string encode_renewed(RequestId id, std::uint64_t token_expires_in_s) {
  std::string out;
  put(out, R"({"type":"token","id":)", id, R"(,"token_expires_in_s":)", token_expires_in_s, "}");
  return out;
}

std::string encode_pong() {
  return R"({"type":"pong"})";
}

std::string encode_goaway(unsigned retry_ms) {
  std::string out;
  put(out, R"({"type":"goaway","retry_ms":)", retry_ms, "}");
  return out;
}

void append(std::string& out, const SendSubscribed& answer) {
  make_room(out, answer.channel.size() + bytes_of(answer.cursor));
  put(out, R"({"type":"subscribed","id":)", answer.id, R"(,"channel":")", answer.channel, R"(","mode":")",
      name_of(answer.mode), R"(","cursor":)");
  append_cursor(out, answer.cursor);
  put_before(out, answer.before);
  if (answer.frozen) put(out, R"(,"frozen":true)");
  put(out, "}");
}

void append(std::string& out, const SendLive& answer) {
  make_room(out, answer.channel.size() + bytes_of(answer.cursor));
  put(out, R"({"type":"live","channel":")", answer.channel, R"(","cursor":)");
  append_cursor(out, answer.cursor);
  put(out, R"(,"complete":)", boolean(answer.complete), "}");
}

void append(std::string& out, const SendUnsubscribed& answer) {
  make_room(out, answer.channel.size());
  put(out, R"({"type":"unsubscribed","id":)", answer.id, R"(,"channel":")", answer.channel, R"("})");
}

void append(std::string& out, const SendAck& answer) {
  make_room(out, answer.channel.size() + answer.origin.size());
  if (answer.removed) {
    put(out, R"({"type":"ack","id":)", answer.id, R"(,"channel":")", answer.channel, R"(","removed":true})");
    return;
  }
  put(out, R"({"type":"ack","id":)", answer.id, R"(,"channel":")", answer.channel, R"(","origin":")", answer.origin,
      R"(","seq":)", answer.seq, R"(,"ts":)", answer.ts, R"(,"copies":)", answer.copies);
  if (answer.duplicate) put(out, R"(,"duplicate":true)");
  put(out, "}");
}

void append(std::string& out, const SendDeleted& answer) {
  put(out, R"({"type":"deleted")");
  if (answer.id) put(out, R"(,"id":)", *answer.id);
  put(out, R"(,"channel":")", answer.channel, R"("})");
}

void append(std::string& out, const SendFrozen& answer) {
  put(out, R"({"type":"frozen","channel":")", answer.channel, R"(","frozen":)",
      std::string_view(answer.frozen ? "true" : "false"), "}");
}

void append(std::string& out, const SendError& answer) {
  make_room(out, answer.message.size());
  put(out, R"({"type":"error")");
  if (answer.id) put(out, R"(,"id":)", *answer.id);
  put(out, R"(,"code":")", name_of(answer.code), R"(","message":)");
  append_json_string(out, answer.message);
  if (answer.problem) put(out, R"(,"problem":")", name_of(*answer.problem), "\"");
  if (answer.retry_ms > 0) put(out, R"(,"retry_ms":)", answer.retry_ms);
  if (!answer.channel.empty()) put(out, R"(,"channel":")", answer.channel, "\"");
  if (answer.limit > 0) put(out, R"(,"limit":)", answer.limit);
  put(out, "}");
}

void append(std::string& out, const SendPresence& answer) {
  make_room(out, answer.channel.size() + bytes_of(*answer.clients));
  put(out, R"({"type":"presence","id":)", answer.id, R"(,"channel":")", answer.channel, R"(","clients":)");
  put_present(out, *answer.clients);
  for (const NodeId& node : answer.unreachable)
    put(out, std::string_view(&node == &answer.unreachable.front() ? R"(,"unreachable":[")" : R"(",")"), node);
  if (!answer.unreachable.empty()) put(out, R"("])");
  put(out, R"(,"total":)", answer.total, "}");
}

void append(std::string& out, const SendPresenceChange& answer) {
  make_room(out, answer.channel.size() + bytes_of(answer.joined) + bytes_of(answer.left));
  put(out, R"({"type":"presence","channel":")", answer.channel, R"(","joined":)");
  put_present(out, answer.joined);
  put(out, R"(,"left":)");
  put_present(out, answer.left);
  put(out, R"(,"total":)", answer.total, "}");
}

void append(std::string& out, const Channel& channel, const Signal& signal) {
  make_room(out, channel.size() + signal.client.size() + signal.key.size() + signal.data.size());
  put(out, R"({"type":"signal","channel":")", channel, R"(","client":")", signal.client);
  if (!signal.key.empty()) put(out, R"(","key":")", signal.key);
  put(out, R"(","data":)", signal.data);
  put_text(out, "user", signal.user);
  put(out, "}");
}

void append(std::string& out, const HistoryPage& page) {
  make_room(out, bytes_of(page.strokes) + bytes_of(page.cursor));
  put(out, R"({"strokes":[)");
  put_strokes(out, page.strokes, 0, page.strokes.size());
  put(out, "]");
  if (page.has_cursor) {
    put(out, R"(,"cursor":)");
    append_cursor(out, page.cursor);
  }
  put(out, R"(,"more":)", boolean(page.more), R"(,"complete":)", boolean(page.complete));
  if (page.has_cursor) put(out, R"(,"version":")", core::version_text(core::version_of(page.cursor)), "\"");
  put_before(out, page.before);
  put(out, "}");
}

void append_removed(std::string& out, const Stroke& entry) {
  // The entry may be an erased version, and `HASH~original` would let a viewer test guesses of its data.
  put(out, R"({"type":"removed")");
  put_removes(out, entry.removes->only([](const RangeKey& key) { return key.kind() != RangeKey::Kind::original; }));
  put(out, "}");
}

std::string encode_stroke(const Stroke& stroke) {
  std::string out = "{";
  put_stroke_fields(out, stroke);
  return out + '}';
}

std::size_t append_strokes(std::string& out, const Strokes& strokes, std::size_t from) {
  // A client hears nothing until a message is whole. On a line of 8 kB/s this one takes 4 s. A larger stroke is sent alone.
  constexpr std::size_t bytes_max = std::size_t{32} << 10;
  static_assert(bytes_max <= kBatchBytesMax);
  const std::string& channel = strokes[from]->channel;
  if (strokes.size() == 1) {
    out.reserve(out.size() + channel.size() + bytes_of(*strokes.front()));
    put(out, R"({"type":"stroke","channel":")", channel, R"(",)");
    put_stroke_fields(out, *strokes.front());
    put(out, "}");
    return 1;
  }
  std::size_t bytes = kAnswerBytes + channel.size();
  std::size_t end = from;
  for (; end < strokes.size(); ++end) {
    const std::size_t more = bytes_of(*strokes[end]);
    if (end > from && bytes + more > bytes_max) break;
    bytes += more;
  }
  out.reserve(out.size() + bytes);
  put(out, R"({"type":"strokes","channel":")", channel, R"(","strokes":[)");
  put_strokes(out, strokes, from, end);
  put(out, "]}");
  return end;
}

std::string_view name_of(ErrorCode code) {
  return kErrors[static_cast<std::size_t>(code)].name;
}

int http_status_of(ErrorCode code) {
  return kErrors[static_cast<std::size_t>(code)].http_status;
}

}  // namespace inkmesh::wire
