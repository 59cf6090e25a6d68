#include "server/request_input.h"

#include <cctype>
#include <charconv>
#include <utility>

#include "base/query.h"
#include "base/text.h"
#include "base/unicode_text.h"
#include "server/http_messages.h"
#include "wire/client_codec.h"

namespace inkmesh::server {
namespace {

using Form = wire::RequestFields::Form;

/// Nothing: the parameter is no entry of a cursor.
std::optional<std::string> origin_in(const std::string& name) {
  constexpr std::string_view start = "cursor[";
  if (starts_with(name, start) && ends_with(name, "]"))
    return name.substr(start.size(), name.size() - start.size() - 1);
  return valid_origin(name) ? std::optional(name) : std::nullopt;
}

/// Such as lastEventId, lastEventID, Last-Event-Id and evs_last_event_id.
bool names_event_id(std::string_view name) {
  std::string letters;
  for (const char c : name) {
    if (c != '_' && c != '-') letters += static_cast<char>(std::tolower(static_cast<unsigned char>(c)));
  }
  return letters == "lasteventid" || letters == "evslasteventid";
}

/// A cache buster that is only a number, such as `0.731` or `1.2e-7`.
bool is_bare_number(std::string_view name, const std::optional<std::string>& value) {
  return value == "" && std::isdigit(static_cast<unsigned char>(name.front())) != 0 &&
         name.find_first_not_of("0123456789.e-") == std::string_view::npos;
}

/// Arguments in the body of a route that reads none would be lost. HTTP libraries send `null`, `[]` or `{}` for "no body".
void check_unused_body(std::string_view text, const wire::RequestFields& allowed) {
  constexpr std::string_view space = " \t\r\n";
  if (text.find_first_not_of(space) == std::string_view::npos) return;
  text = text.substr(0, text.find_last_not_of(space) + 1).substr(text.find_first_not_of(space));
  if (text == "null" || text == "[]" || text == R"("")") return;
  const auto refuse = [&allowed](std::string_view name) {
    const std::vector<std::string> names = allowed.names.texts();
    throw BadRequest("the body has " + wire::shown_name(name) + ", but this request reads no body" +
                     (names.empty() ? "" : ". It takes " + joined(names) + " in the query"));
  };
  if (const wire::JsonFields fields(text); fields.syntax_error().empty()) {
    if (const auto name = fields.first_name()) refuse(*name);
    return;
  }
  while (!text.empty()) {
    if (const std::string_view name = take_parameter(text).name; !wire::is_free_name(name)) refuse(name);
  }
}

}  // namespace

QueryParameters::QueryParameters(std::string_view query, const wire::RequestFields& allowed) {
  if (allowed.form == Form::unchecked) return;
  const wire::Names known = allowed.form == Form::json ? wire::Names() : allowed.names;
  while (!query.empty()) {
    QueryParameter parameter = take_parameter(query);
    if (parameter.name.empty() || is_bare_number(parameter.name, parameter.value)) continue;
    std::string name;
    append_percent_decoded(name, parameter.name);
    const std::optional<std::string> origin = known.has("cursor") ? origin_in(name) : std::nullopt;
    const bool is_event_id = known.has("lastEventId") && names_event_id(name);
    if (!origin && !is_event_id && !known.has(name)) {
      if (wire::is_free_name(name) || (allowed.form != Form::json && allowed.unused.has(name))) continue;
      throw BadRequest(allowed.names.has(name) ? name + " belongs in the JSON body, not in the query"
                                               : wire::unknown_name("parameter", name, known));
    }
    const std::string own = origin ? "an entry of cursor" : is_event_id ? "lastEventId" : name;
    if (!parameter.value) throw BadRequest("the query is not valid percent-encoding in " + own);
    if (is_event_id) {
      event_ids_.push_back(std::move(*parameter.value));
    } else if (!(origin ? cursor_entries_ : values_).emplace(origin.value_or(name), *parameter.value).second) {
      throw BadRequest("the query has " + own + " twice");
    }
  }
  if (!cursor_entries_.empty() && values_.count("cursor") != 0) throw BadRequest("the query has cursor twice");
}

bool QueryParameters::has(std::string_view name) const {
  return values_.count(name) != 0 || (name == "cursor" && !cursor_entries_.empty());
}

std::string QueryParameters::text(std::string_view name) const {
  const auto found = values_.find(name);
  return found == values_.end() ? std::string() : found->second;
}

std::optional<Cursor> QueryParameters::cursor() const {
  if (cursor_entries_.empty()) return wire::parse_cursor(text("cursor"));
  Cursor::Map seqs;
  seqs.reserve(cursor_entries_.size());
  for (const auto& [origin, digits] : cursor_entries_) {
    const std::optional<std::uint64_t> seq = parse_whole_number(digits);
    if (!seq || !valid_origin(origin))
      throw BadRequest("cursor[ORIGIN]=N must have an origin and a whole number from an earlier answer");
    seqs.emplace_back(origin, *seq);
  }
  return Cursor(std::move(seqs));
}

void check_body(std::string& body, const wire::RequestFields& allowed) {
  if (allowed.form == Form::query) check_unused_body(as_utf8(body), allowed);
  if (allowed.form != Form::json) return;
  body = as_utf8(body);
  const wire::JsonFields fields(body);
  const std::string error = fields.syntax_error().empty() ? fields.name_error(allowed) : fields.syntax_error();
  if (!error.empty()) throw BadRequest(error);
}

bool BodyFields::has(std::string_view name) const {
  return fields_[name].kind != JsonKind::null;
}

std::optional<std::string> BodyFields::text(const std::string& name, const std::string& form) const {
  if (!has(name)) return std::nullopt;
  const JsonSlice slice = fields_[name];
  auto value = slice.kind == JsonKind::string ? json_unescape(slice.text) : std::nullopt;
  if (!value) throw BadRequest(name + " must be a string" + form);
  return value;
}

bool BodyFields::flag(const std::string& name) const {
  if (has(name) && fields_[name].kind != JsonKind::boolean) throw BadRequest(name + " must be true or false");
  return fields_[name].text == "true";
}

std::optional<std::uint64_t> parse_whole_number(std::string_view digits) {
  std::uint64_t number = 0;
  const auto [end, error] = std::from_chars(digits.data(), digits.data() + digits.size(), number);
  if (error != std::errc() || end != digits.data() + digits.size() || number > kNumberMax) return std::nullopt;
  return number;
}

}  // namespace inkmesh::server
