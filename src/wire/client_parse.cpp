// Client messages: JSON text to requests.
//
// There are two passes. The first one checks the whole text and finds the known fields (the last one of a repeated
// key). The second one reads the fields of the message's type. So each error can have the request's id, even if the id
// comes last.
#include <algorithm>
#include <array>
#include <charconv>
#include <memory>
#include <utility>

#include "base/json_scanner.h"
#include "base/text.h"
#include "model/removal_marks.h"
#include "wire/client_codec.h"
#include "wire/readable.h"
#include "wire/unsupported_parts.h"

namespace inkmesh::wire {
namespace {

enum Field : std::size_t {
  type,
  id,
  channel,
  cursor,
  since,
  live,
  last_strokes,
  op,
  data,
  retry,
  replace,
  client,
  token,
  signal_key,
  removes,
  user_name,
  user_color,
  signal_to,
  field_count
};

constexpr std::array<std::string_view, field_count> kFieldNames = {
    "type",  "id",      "channel", "cursor", "since", "live",    "last", "op",    "data",
    "retry", "replace", "client",  "token",  "key",   "removes", "name", "color", "to"};

static_assert(kDataDepthMax <= 64);

using Slices = std::array<JsonSlice, field_count>;

Field field_of(std::string_view name) {
  std::size_t i = 0;
  // The first letter saves most calls of memcmp().
  while (i < field_count && (name.empty() || kFieldNames[i].front() != name.front() || kFieldNames[i] != name))
    ++i;
  return static_cast<Field>(i);
}

/// The field with this key; `field_count`: unknown.
Field field_of_key(std::string_view quoted) {
  const Field field = field_of(quoted.substr(1, quoted.size() - 2));
  if (field != field_count || json_plain(quoted)) return field;
  const auto name = json_unescape(quoted);
  return name ? field_of(*name) : field_count;
}

/// Plain decimal digits up to kNumberMax; nothing for a sign, a fraction, an exponent or more.
std::optional<std::uint64_t> whole_number(const JsonSlice& slice) {
  if (slice.kind != JsonKind::number || slice.text.front() == '-') return std::nullopt;
  std::uint64_t value = 0;
  const char* const end = slice.text.data() + slice.text.size();
  const auto [at, error] = std::from_chars(slice.text.data(), end, value);
  if (error != std::errc{} || at != end || value > kNumberMax) return std::nullopt;
  return value;
}

std::optional<std::string> text_of(const JsonSlice& slice) {
  if (slice.kind != JsonKind::string) return std::nullopt;
  if (const auto text = json_plain(slice.text)) return std::string(*text);
  return json_unescape(slice.text);
}

/// True for a list that has the name of a client.
bool lists_a_client(const JsonSlice& slice) {
  JsonScanner list(slice.text, static_cast<unsigned>(kDataDepthMax));
  if (slice.kind != JsonKind::array || !list.begin_array()) return false;
  for (JsonSlice element; list.next_element() && list.value(element);) {
    if (valid_client(text_of(element).value_or(std::string()))) return true;
  }
  return false;
}

std::string json_fault(const JsonScanner& scanner) {
  return "not valid JSON at byte " + std::to_string(scanner.fault_at()) + ": " + scanner.fault();
}

/// Finds the fields. Returns the error in the text, or an empty string.
std::string scan(std::string_view text, Slices& slices) {
  JsonScanner scanner(text, static_cast<unsigned>(kDataDepthMax));
  if (!scanner.begin_object()) return json_fault(scanner);
  std::string_view key;
  while (scanner.next_member(key)) {
    const Field field = field_of_key(key);
    JsonSlice slice;
    if (!scanner.value(slice)) {
      if (!scanner.too_deep()) return json_fault(scanner);
      const std::string what = field == field_count ? "a value" : std::string(kFieldNames[field]);
      return what + " is nested deeper than " + std::to_string(kDataDepthMax) + " levels";
    }
    if (field != field_count) slices[field] = slice;
  }
  if (scanner.fault() != nullptr || !scanner.end()) return json_fault(scanner);
  return {};
}

/// Reads a cursor. Returns the error in it, or an empty string.
std::string scan_cursor(std::string_view text, Cursor& out) {
  constexpr std::string_view expected =
      "cursor must be an object of origins and whole numbers, as {\"ws1~5k2m9x1q\":42}";
  JsonScanner scanner(text, 1);
  if (!scanner.begin_object()) return std::string(expected);
  Cursor::Map seqs;
  // An upper bound for the number of entries: each has a colon and at least 6 bytes, as in `"a":1,`.
  const auto colons = static_cast<std::size_t>(std::count(text.begin(), text.end(), ':'));
  seqs.reserve(std::min(colons, text.size() / 6 + 1));
  std::string_view key;
  while (scanner.next_member(key)) {
    JsonSlice slice;
    if (!scanner.value(slice)) return std::string(expected);
    auto origin = text_of({key, JsonKind::string});
    if (!origin || !plausible_origin(*origin)) return "cursor's origins must be 1 to 64 printable ASCII characters";
    const auto seq = whole_number(slice);
    if (!seq) return "cursor's seq of " + *origin + " must be a whole number from 0 to " + std::to_string(kNumberMax);
    seqs.emplace_back(std::move(*origin), *seq);
  }
  if (scanner.fault() != nullptr || !scanner.end()) return std::string(expected);
  out = Cursor(std::move(seqs));
  return {};
}

/// Reads one origin's ranges: an array of pairs. False: it is something else.
bool scan_ranges(std::string_view text, RangeSet::Ranges& out) {
  JsonScanner scanner(text, 1);
  if (!scanner.begin_array()) return false;
  while (scanner.next_element()) {
    JsonSlice pair;
    if (!scanner.value(pair) || pair.kind != JsonKind::array) return false;
    JsonScanner numbers(pair.text, 0);
    std::array<std::uint64_t, 2> range{};
    std::size_t count = 0;
    if (!numbers.begin_array()) return false;
    while (numbers.next_element()) {
      JsonSlice number;
      const auto value = numbers.value(number) ? whole_number(number) : std::nullopt;
      if (!value || count == range.size()) return false;
      range[count++] = *value;
    }
    if (numbers.fault() != nullptr || count != range.size() || range[0] == 0 || range[0] > range[1]) return false;
    out.push_back({range[0], range[1]});
  }
  return scanner.fault() == nullptr && scanner.end();
}

/// Reads the strokes that a removal names. Returns the error in it, or an empty string.
std::string scan_removes(std::string_view text, RangeSet& out) {
  constexpr std::string_view expected =
      "removes must be an object of origins and ranges of numbers, as {\"ws1~5k2m9x1q\":[[43,43],[50,61]]}";
  JsonScanner scanner(text, 2);
  if (!scanner.begin_object()) return std::string(expected);
  RangeSet::Entries entries;
  std::string_view key;
  while (scanner.next_member(key)) {
    JsonSlice slice;
    auto& [origin, ranges] = entries.emplace_back();
    origin = text_of({key, JsonKind::string}).value_or(std::string());
    if (!valid_origin(origin)) return "removes names an origin that no node has: " + std::string(key);
    if (ends_with(origin, core::kFinished)) return "removes has a key that only nodes write: " + std::string(key);
    if (!scanner.value(slice) || !scan_ranges(slice.text, ranges)) return std::string(expected);
  }
  if (scanner.fault() != nullptr || !scanner.end()) return std::string(expected);
  out = RangeSet(std::move(entries));
  return out.empty() ? "removes names no stroke" : std::string();
}

/// Reads the fields of one message, and keeps the first error.
class Reader {
 public:
  explicit Reader(std::string_view text) : text_(text) {
    if (std::string fault = scan(text, slices_); !fault.empty()) fail(ErrorCode::bad_message, std::move(fault));
  }

  bool has(Field field) const {
    return !slices_[field].absent();
  }
  /// Serializers of typed languages write null or an empty map for a field that is not set, and PHP an empty list.
  void treat_empty_as_absent(Field field) {
    const JsonSlice& value = slices_[field];
    if (value.kind == JsonKind::null || value.text == "{}" || value.text == "[]") slices_[field] = {};
  }
  void treat_null_as_absent(Field field) {
    if (slices_[field].kind == JsonKind::null) slices_[field] = {};
  }
  /// Up to release 0.3.0 a signal's `to` had no meaning, so a value that names no client, such as null or a point, is ignored.
  bool recipient(std::string& out) {
    const JsonSlice& value = slices_[signal_to];
    // Ignoring it would send the signal to everybody.
    if (lists_a_client(value)) return wrong(signal_to, "the name of one client, not a list");
    if (std::string text = text_of(value).value_or(std::string()); valid_client(text)) out = std::move(text);
    return true;
  }
  /// Fails if a field asks for less than the permanent deletion of everything.
  bool deletes_everything() {
    JsonScanner scanner(text_, static_cast<unsigned>(kDataDepthMax));
    scanner.begin_object();
    std::string_view key;
    for (JsonSlice value; scanner.next_member(key) && scanner.value(value);) {
      const std::string field = json_unescape(key).value_or(std::string());
      if (!field_misleads(CallKind::deletion_message, field, value)) continue;
      constexpr std::size_t shown_bytes_max = 24;
      const std::string shown = field.substr(0, std::min(field.find('['), shown_bytes_max));
      return fail(ErrorCode::bad_message,
                  "delete does not support " + shown + ": it always deletes the whole drawing. Nothing was done");
    }
    return true;
  }
  bool good() const {
    return !error_;
  }

  bool fail(ErrorCode code, std::string message) {
    if (error_) return false;
    error_.emplace();
    error_->code = code;
    error_->message = std::move(message);
    if (has(id)) error_->id = whole_number(slices_[id]);
    return false;
  }

  SendError take_error() {
    return std::move(*error_);
  }

  /// Fails if the field is absent. `expected` ends the error message.
  bool required(Field field, std::string_view expected) {
    if (has(field)) return true;
    return fail(ErrorCode::bad_message, name(field) + " is required: " + std::string(expected));
  }

  bool wrong(Field field, std::string_view expected) {
    return fail(ErrorCode::bad_message, name(field) + " must be " + std::string(expected));
  }

  bool number(Field field, std::uint64_t min, std::uint64_t& out) {
    const auto value = has(field) ? whole_number(slices_[field]) : std::nullopt;
    if (value && *value >= min) {
      out = *value;
      return true;
    }
    const std::string expected =
        "a whole number from " + std::to_string(min) + " to " + std::to_string(kNumberMax) + ", in digits only";
    return required(field, expected) && wrong(field, expected);
  }

  /// Does not change `out` if the field is absent.
  bool flag(Field field, bool& out) {
    if (!has(field)) return true;
    if (slices_[field].kind != JsonKind::boolean) return wrong(field, "true or false");
    out = slices_[field].text.front() == 't';
    return true;
  }

  bool text(Field field, std::string& out) {
    if (!required(field, "a string")) return false;
    auto value = text_of(slices_[field]);
    if (!value) return wrong(field, "a string");
    out = std::move(*value);
    return true;
  }

  bool person_text(Field field, std::size_t bytes_max, std::string& out) {
    if (!text(field, out)) return false;
    return valid_text(out, bytes_max) ||
           wrong(field, "at most " + std::to_string(bytes_max) + " bytes without control characters");
  }

  bool channel_name(std::string& out) {
    if (!required(channel, "a string")) return false;
    if (slices_[channel].kind != JsonKind::string) return wrong(channel, "a string");
    // Half of a surrogate pair is valid JSON, but no text.
    out = text_of(slices_[channel]).value_or(std::string());
    return valid_client_channel(out) || fail(ErrorCode::bad_channel, kChannelRule);
  }

  /// Of a client or a signal.
  bool short_name(Field field, std::string& out) {
    return text(field, out) && (valid_client(out) || wrong(field, "1 to 64 of A-Z a-z 0-9 _ . : -"));
  }

  bool any_json(Field field, std::string& out) {
    if (!required(field, "any JSON value")) return false;
    if (slices_[field].text.size() > kDataBytesMax) {
      return fail(ErrorCode::too_large, name(field) + " must be at most " + std::to_string(kDataBytesMax) + " bytes");
    }
    out.assign(slices_[field].text);
    make_readable(out);
    return true;
  }

  /// The data of a publish, what it removes, or both.
  bool content(Publish& out) {
    if (has(removes)) {
      if (slices_[removes].text.size() > kRemovesBytesMax) {
        return fail(ErrorCode::too_large, "removes must be at most " + std::to_string(kRemovesBytesMax) + " bytes");
      }
      RangeSet named;
      if (std::string fault = scan_removes(slices_[removes].text, named); !fault.empty()) {
        return fail(ErrorCode::bad_message, std::move(fault));
      }
      out.removes = std::make_shared<const RangeSet>(std::move(named));
      if (!has(data)) return true;
    }
    return any_json(data, out.data);
  }

  bool start(StartAt& out) {
    bool from_now = false;
    if (!flag(live, from_now)) return false;
    if (static_cast<int>(has(cursor)) + static_cast<int>(has(since)) + static_cast<int>(from_now) > 1) {
      return fail(ErrorCode::bad_message, "only one of cursor, since and live can be given");
    }
    // Up to 0.4.0 `last` was ignored. So it belongs to the app unless it is a possible count, and no other field selects the start.
    const auto count = has(last_strokes) ? whole_number(slices_[last_strokes]) : std::nullopt;
    if (count && *count <= kLastMax && !has(cursor) && !has(since) && !from_now) {
      out.kind = StartAt::Kind::last;
      out.last = static_cast<std::uint32_t>(*count);
    }
    if (from_now) out.kind = StartAt::Kind::live;
    if (has(since)) {
      out.kind = StartAt::Kind::since;
      return number(since, 0, out.since);
    }
    if (has(cursor)) {
      out.kind = StartAt::Kind::cursor;
      if (std::string fault = scan_cursor(slices_[cursor].text, out.cursor); !fault.empty()) {
        return fail(ErrorCode::bad_message, std::move(fault));
      }
    }
    return true;
  }

 private:
  static std::string name(Field field) {
    return std::string(kFieldNames[field]);
  }

  const std::string_view text_;
  Slices slices_;
  std::optional<SendError> error_;
};

// Each function reads one type of message; false: the reader has an error.

bool read(Reader& in, ClientHello& out) {
  if (in.has(client) && !in.short_name(client, out.client.emplace())) return false;
  if (in.has(user_name) && !in.person_text(user_name, kUserNameBytesMax, out.name)) return false;
  if (in.has(user_color) && !in.person_text(user_color, kUserColorBytesMax, out.color)) return false;
  return !in.has(token) || in.text(token, out.token.emplace());
}

bool read(Reader& in, TokenRenewal& out) {
  return in.number(id, 0, out.id) && in.text(token, out.token);
}

bool read(Reader& /*in*/, Ping& /*out*/) {
  return true;
}

bool read(Reader& in, Subscribe& out) {
  return in.number(id, 0, out.id) && in.channel_name(out.channel) && in.start(out.start);
}

bool read(Reader& in, Unsubscribe& out) {
  return in.number(id, 0, out.id) && in.channel_name(out.channel);
}

bool read(Reader& in, Publish& out) {
  return in.number(id, 0, out.id) && in.channel_name(out.channel) && in.number(op, 1, out.op) &&
         in.flag(retry, out.retry) && in.flag(replace, out.replaces) && in.content(out);
}

bool read(Reader& in, DeleteChannel& out) {
  return in.number(id, 0, out.id) && in.channel_name(out.channel) && in.deletes_everything();
}

bool read_signal(Reader& in, SignalSent& out) {
  return in.any_json(data, out.signal.data) && (!in.has(signal_key) || in.short_name(signal_key, out.signal.key)) &&
         in.recipient(out.to);
}

bool read(Reader& in, SignalSent& out) {
  return in.channel_name(out.channel) && read_signal(in, out);
}

bool read(Reader& in, PresenceRequest& out) {
  return in.number(id, 0, out.id) && in.channel_name(out.channel);
}

template <class Request>
ParsedRequest read_as(Reader& in) {
  Request request;
  if (!read(in, request)) return in.take_error();
  return request;
}

}  // namespace

ParsedRequest parse_request(std::string_view text) {
  Reader in(text);
  std::string type_name;
  if (!in.good() || !in.text(type, type_name)) return in.take_error();
  const std::string_view kind = type_name;
  if (kind == "publish") return read_as<Publish>(in);
  if (kind == "signal") return read_as<SignalSent>(in);
  if (kind == "subscribe") return read_as<Subscribe>(in);
  if (kind == "unsubscribe") return read_as<Unsubscribe>(in);
  if (kind == "presence") return read_as<PresenceRequest>(in);
  if (kind == "delete") return read_as<DeleteChannel>(in);
  if (kind == "ping") return read_as<Ping>(in);
  if (kind == "hello") return read_as<ClientHello>(in);
  if (kind == "token") return read_as<TokenRenewal>(in);
  in.wrong(type, "hello, subscribe, unsubscribe, publish, signal, presence, delete, token or ping");
  return in.take_error();
}

std::variant<Publish, SendError> parse_http_publish(std::string_view channel_name, std::string_view body) {
  Reader in(body);
  in.treat_empty_as_absent(removes);
  in.treat_empty_as_absent(retry);
  in.treat_empty_as_absent(replace);
  Publish publish;
  publish.channel = channel_name;
  if (in.good() && !valid_client_channel(channel_name)) {
    in.fail(ErrorCode::bad_channel, kChannelRule);
  }
  in.treat_null_as_absent(client);
  in.treat_null_as_absent(op);
  const bool has_op = in.has(client) || in.has(op);
  // Editors that merge concurrent versions themselves always send an op.
  publish.replaces = !has_op;
  if (in.good() && (!has_op || (in.short_name(client, publish.client) && in.number(op, 1, publish.op))) &&
      in.flag(retry, publish.retry) && in.flag(replace, publish.replaces) && in.content(publish)) {
    return publish;
  }
  SendError error = in.take_error();
  error.id.reset();
  return error;
}

std::variant<SignalSent, SendError> parse_http_signal(std::string_view channel_name, std::string_view body) {
  Reader in(body);
  in.treat_null_as_absent(client);
  in.treat_null_as_absent(signal_key);
  SignalSent sent;
  sent.channel = channel_name;
  if (in.good() && !valid_client_channel(channel_name)) in.fail(ErrorCode::bad_channel, kChannelRule);
  if (in.good() && (!in.has(client) || in.short_name(client, sent.signal.client)) && read_signal(in, sent)) return sent;
  SendError error = in.take_error();
  error.id.reset();
  return error;
}

std::optional<PaintingPlace> parse_place(std::string_view text) {
  PaintingPlace place;
  for (std::uint64_t* const number : {&place.ts, &place.seq}) {
    const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), *number);
    text.remove_prefix(static_cast<std::size_t>(end - text.data()));
    if (error != std::errc() || *number > kNumberMax + 1 || text.empty() || text.front() != '-') return std::nullopt;
    text.remove_prefix(1);
  }
  place.origin = text;
  return text.empty() || valid_origin(text) ? std::optional(std::move(place)) : std::nullopt;
}

std::optional<Cursor> parse_cursor(std::string_view json) {
  Cursor cursor_read;
  if (!scan_cursor(json, cursor_read).empty()) return std::nullopt;
  return cursor_read;
}

}  // namespace inkmesh::wire
