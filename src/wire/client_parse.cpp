// Client messages: JSON text to requests.
//
// There are two passes. JsonFields checks the whole text and finds its fields. Then the fields of the message's type are checked and
// read. So each error can have the request's id, even if the id comes last.
#include <algorithm>
#include <array>
#include <charconv>
#include <memory>
#include <utility>

#include "base/json_scanner.h"
#include "base/utf8.h"
#include "model/resolved_ops.h"
#include "model/timestamp_unit.h"
#include "wire/client_codec.h"
#include "wire/json_fields.h"
#include "wire/readable.h"

namespace inkmesh::wire {
namespace {

/// A name in request_fields.h.
using Field = const FieldName&;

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
  std::sort(seqs.begin(), seqs.end());
  const auto repeated =
      std::adjacent_find(seqs.begin(), seqs.end(), [](const auto& a, const auto& b) { return a.first == b.first; });
  if (repeated != seqs.end()) return "cursor has " + repeated->first + " twice";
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
    std::string name = text_of({key, JsonKind::string}).value_or(std::string());
    // A program clears a drawing by listing each entry of its cursor.
    if (label_in(name) != 0 && scanner.value(slice)) continue;
    auto& [origin, ranges] = entries.emplace_back(std::move(name), RangeSet::Ranges());
    if (!valid_origin(origin)) return "removes names an origin that no node has: " + std::string(key);
    if (origin.kind() == RangeKey::Kind::finished || core::is_resolving(origin))
      return "removes has a key that only nodes write: " + std::string(key);
    if (!scanner.value(slice) || !scan_ranges(slice.text, ranges)) return std::string(expected);
  }
  if (scanner.fault() != nullptr || !scanner.end()) return std::string(expected);
  out = RangeSet(std::move(entries));
  return out.empty() ? "removes names no stroke" : std::string();
}

/// Reads the fields of one message, and keeps the first error.
class Reader {
 public:
  explicit Reader(std::string_view text) : fields_(text) {
    if (!fields_.syntax_error().empty()) fail(ErrorCode::bad_message, fields_.syntax_error());
  }

  bool has_only(const RequestFields& allowed) {
    std::string error = fields_.name_error(allowed);
    return error.empty() || fail(ErrorCode::bad_message, std::move(error));
  }
  bool is(Field field, std::string_view json) const {
    return fields_[field].text == json;
  }
  bool has(Field field) const {
    return !fields_[field].absent();
  }
  /// Serializers of typed languages write null or an empty map for a field that is not set, and PHP an empty list.
  void treat_empty_as_absent(Field field) {
    const JsonSlice value = fields_[field];
    if (value.kind == JsonKind::null || value.text == "{}" || value.text == "[]") fields_.clear(field);
  }
  void treat_null_as_absent(Field field) {
    if (fields_[field].kind == JsonKind::null) fields_.clear(field);
  }
  /// Also null is refused: it may come from a failed lookup, and the signal would go to everybody.
  bool recipient(std::string& out) {
    if (!has("to")) return true;
    out = text_of(fields_["to"]).value_or(std::string());
    return valid_client(out) ||
           wrong("to", "the name of one client, as presence lists it. Leave it out to send the signal to everybody");
  }
  bool good() const {
    return !error_;
  }

  bool fail(ErrorCode code, std::string message) {
    if (error_) return false;
    error_.emplace();
    error_->code = code;
    error_->message = std::move(message);
    error_->id = whole_number(fields_["id"]);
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

  bool number(Field field, std::uint64_t min, std::uint64_t& out, std::uint64_t max = kNumberMax) {
    const auto value = whole_number(fields_[field]);
    if (value && *value >= min && *value <= max) {
      out = *value;
      return true;
    }
    const std::string expected =
        "a whole number from " + std::to_string(min) + " to " + std::to_string(max) + ", in digits only";
    return required(field, expected) && wrong(field, expected);
  }

  /// Does not change `out` if the field is absent.
  bool flag(Field field, bool& out) {
    const JsonSlice value = fields_[field];
    if (value.absent()) return true;
    if (value.kind != JsonKind::boolean) return wrong(field, "true or false");
    out = value.text.front() == 't';
    return true;
  }

  bool text(Field field, std::string& out) {
    auto value = text_of(fields_[field]);
    if (!value) return required(field, "a string") && wrong(field, "a string");
    out = std::move(*value);
    return true;
  }

  bool person_name(std::string& out) {
    if (!text("name", out)) return false;
    out = shortened(out, kUserNameBytesMax);
    return valid_text(out, kUserNameBytesMax) || wrong("name", "a text without control characters");
  }

  bool person_color(std::string& out) {
    if (!text("color", out)) return false;
    return valid_text(out, kUserColorBytesMax) ||
           wrong("color", "at most " + std::to_string(kUserColorBytesMax) + " bytes without control characters");
  }

  bool channel_name(std::string& out) {
    const JsonSlice value = fields_["channel"];
    if (value.kind != JsonKind::string) return required("channel", "a string") && wrong("channel", "a string");
    out.assign(value.text.substr(1, value.text.size() - 2));
    if (valid_client_channel(out)) return true;
    // It may have escapes. Half of a surrogate pair is valid JSON, but no text.
    out = text_of(value).value_or(std::string());
    return valid_client_channel(out) || fail(ErrorCode::bad_channel, kChannelRule);
  }

  /// Of a client or a signal.
  bool short_name(Field field, std::string& out) {
    return text(field, out) && (valid_client(out) || wrong(field, "1 to 64 of A-Z a-z 0-9 _ . : -"));
  }

  bool any_json(Field field, std::string& out) {
    const JsonSlice value = fields_[field];
    if (value.absent()) return required(field, "any JSON value");
    if (value.text.size() > kDataBytesMax) {
      return fail(ErrorCode::too_large, name(field) + " must be at most " + std::to_string(kDataBytesMax) + " bytes");
    }
    out.assign(value.text);
    make_readable(out);
    return true;
  }

  /// The data of a publish, what it removes, or both.
  bool content(Publish& out) {
    if (has("removes")) {
      if (fields_["removes"].text.size() > kRemovesBytesMax) {
        return fail(ErrorCode::too_large, "removes must be at most " + std::to_string(kRemovesBytesMax) + " bytes");
      }
      RangeSet named;
      if (std::string fault = scan_removes(fields_["removes"].text, named); !fault.empty()) {
        return fail(ErrorCode::bad_message, std::move(fault));
      }
      out.removes = std::make_shared<const RangeSet>(std::move(named));
      if (!has("data")) return true;
    }
    return any_json("data", out.data);
  }

  bool start(StartAt& out) {
    bool from_now = false;
    if (!flag("live", from_now)) return false;
    // A cursor overrides `last`, so that a client can add it to its first request.
    if (static_cast<int>(has("cursor") || has("last")) + static_cast<int>(has("since")) + static_cast<int>(from_now) >
        1) {
      return fail(ErrorCode::bad_message, "only one of cursor, since, last and live can be given");
    }
    if (from_now) out.kind = StartAt::Kind::live;
    if (has("since")) {
      out.kind = StartAt::Kind::since;
      return number("since", 0, out.since) &&
             (!looks_like_seconds_or_ms(out.since) ||
              wrong("since", "microseconds since 1970, but looks like seconds or milliseconds"));
    }
    std::uint64_t count = 0;
    if (has("last") && !number("last", 0, count, kLastMax)) return false;
    if (has("last") && !has("cursor")) {
      out.kind = StartAt::Kind::last;
      out.last = static_cast<std::uint32_t>(count);
    }
    if (has("cursor")) {
      out.kind = StartAt::Kind::cursor;
      if (std::string fault = scan_cursor(fields_["cursor"].text, out.cursor); !fault.empty()) {
        return fail(ErrorCode::bad_message, std::move(fault));
      }
    }
    return true;
  }

 private:
  static std::string name(Field field) {
    return std::string(std::string_view(field));
  }

  JsonFields fields_;
  std::optional<SendError> error_;
};

// Each function reads one type of message; false: the reader has an error.

bool read(Reader& in, ClientHello& out) {
  if (in.has("client") && !in.short_name("client", out.client.emplace())) return false;
  if (in.has("name") && !in.person_name(out.name)) return false;
  if (in.has("color") && !in.person_color(out.color)) return false;
  return !in.has("token") || in.text("token", out.token.emplace());
}

bool read(Reader& in, TokenRenewal& out) {
  return in.number("id", 0, out.id) && in.text("token", out.token);
}

bool read(Reader& /*in*/, Ping& /*out*/) {
  return true;
}

bool read(Reader& in, Subscribe& out) {
  return in.number("id", 0, out.id) && in.channel_name(out.channel) && in.start(out.start);
}

bool read(Reader& in, Unsubscribe& out) {
  return in.number("id", 0, out.id) && in.channel_name(out.channel);
}

bool read(Reader& in, Publish& out) {
  return in.number("id", 0, out.id) && in.channel_name(out.channel) && in.number("op", 1, out.op) &&
         in.flag("retry", out.retry) && in.flag("replace", out.replaces) && in.content(out);
}

bool read(Reader& in, DeleteChannel& out) {
  return in.number("id", 0, out.id) && in.channel_name(out.channel);
}

bool read_signal(Reader& in, SignalSent& out) {
  return in.any_json("data", out.signal.data) && (!in.has("key") || in.short_name("key", out.signal.key)) &&
         in.recipient(out.to);
}

bool read(Reader& in, SignalSent& out) {
  return in.channel_name(out.channel) && read_signal(in, out);
}

bool read(Reader& in, PresenceRequest& out) {
  return in.number("id", 0, out.id) && in.channel_name(out.channel);
}

template <class Request>
ParsedRequest read_as(Reader& in, const RequestFields& allowed) {
  Request request;
  if (!in.has_only(allowed) || !read(in, request)) return in.take_error();
  return request;
}

}  // namespace

ParsedRequest parse_request(std::string_view text) {
  Reader in(text);
  // Most messages are publishes, and need no copy of their type.
  if (in.good() && in.is("type", R"("publish")")) return read_as<Publish>(in, takes::kPublish);
  std::string type_name;
  if (!in.good() || !in.text("type", type_name)) return in.take_error();
  const std::string_view kind = type_name;
  if (kind == "publish") return read_as<Publish>(in, takes::kPublish);
  if (kind == "signal") return read_as<SignalSent>(in, takes::kSignal);
  if (kind == "subscribe") return read_as<Subscribe>(in, takes::kSubscribe);
  if (kind == "unsubscribe") return read_as<Unsubscribe>(in, takes::kChannelOnly);
  if (kind == "presence") return read_as<PresenceRequest>(in, takes::kChannelOnly);
  if (kind == "delete") return read_as<DeleteChannel>(in, takes::kChannelOnly);
  if (kind == "ping") return read_as<Ping>(in, takes::kPing);
  if (kind == "hello") return read_as<ClientHello>(in, takes::kHello);
  if (kind == "token") return read_as<TokenRenewal>(in, takes::kToken);
  in.wrong("type", "hello, subscribe, unsubscribe, publish, signal, presence, delete, token or ping");
  return in.take_error();
}

std::variant<Publish, SendError> parse_http_publish(std::string_view channel_name, std::string_view body) {
  Reader in(body);
  in.treat_empty_as_absent("removes");
  in.treat_empty_as_absent("retry");
  in.treat_empty_as_absent("replace");
  Publish publish;
  publish.channel = channel_name;
  if (in.good() && !valid_client_channel(channel_name)) {
    in.fail(ErrorCode::bad_channel, kChannelRule);
  }
  in.treat_null_as_absent("client");
  in.treat_null_as_absent("op");
  const bool has_op = in.has("client") || in.has("op");
  // Editors that merge concurrent versions themselves always send an op.
  publish.replaces = !has_op;
  if (in.good() && (!has_op || (in.short_name("client", publish.client) && in.number("op", 1, publish.op))) &&
      in.flag("retry", publish.retry) && in.flag("replace", publish.replaces) && in.content(publish)) {
    return publish;
  }
  SendError error = in.take_error();
  error.id.reset();
  return error;
}

std::variant<SignalSent, SendError> parse_http_signal(std::string_view channel_name, std::string_view body) {
  Reader in(body);
  in.treat_null_as_absent("client");
  in.treat_null_as_absent("key");
  SignalSent sent;
  sent.channel = channel_name;
  if (in.good() && !valid_client_channel(channel_name)) in.fail(ErrorCode::bad_channel, kChannelRule);
  if (in.good() && (!in.has("client") || in.short_name("client", sent.signal.client)) && read_signal(in, sent))
    return sent;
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
