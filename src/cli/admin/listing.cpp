#include "cli/admin/listing.h"

#include <chrono>
#include <cstdint>
#include <cstdio>
#include <thread>
#include <utility>

#include "base/printable.h"
#include "base/reserved_names.h"
#include "base/text.h"
#include "cli/common/node_http.h"
#include "cli/common/usage_error.h"
#include "config/config_values.h"
#include "inkmesh/problem_codes.h"
#include "inkmesh/survey.h"

namespace inkmesh::cli {
namespace {

constexpr std::chrono::seconds kListingTimeout{30};
/// How long a node that is busy is asked again.
constexpr std::chrono::seconds kListingBusyTimeout{30};
constexpr std::chrono::milliseconds kListingBusyPause{500};
constexpr std::string_view kDocumentFolder = "yjs/";

HttpAnswer get_listing(const ListingArguments& arguments, const std::string& target) {
  const NodeUrl url = parse_url(arguments.url);
  try {
    return http_get(url, target, kListingTimeout, arguments.token);
  } catch (const std::runtime_error& error) {
    throw ListingUnavailable(error.what());
  }
}

std::string listing_body(const ListingArguments& arguments, const std::string& target) {
  const auto deadline = std::chrono::steady_clock::now() + kListingBusyTimeout;
  for (;;) {
    HttpAnswer answer = get_listing(arguments, target);
    if (answer.status == 200) return std::move(answer.body);
    if (answer.status == 400) throw UsageError("the node refuses the request: " + printable(answer.message()));
    const std::string refusal =
        printable(listing_refusal(arguments.url, answer, "list drawings, changes or connections"));
    if (!is_busy(answer)) throw std::runtime_error(refusal);
    if (std::chrono::steady_clock::now() >= deadline || stop_asked()) throw ListingUnavailable(refusal);
    std::this_thread::sleep_for(kListingBusyPause);
  }
}

/// The value of an optional part of an answer. Throws if it is missing.
template <typename Optional>
auto listing_part(Optional part, const ListingArguments& arguments) {
  if (!part) throw std::runtime_error(without_secrets(arguments.url) + " does not answer as a node of inkmesh does");
  return std::move(*part);
}

}  // namespace

std::string listing_refusal(const std::string& url, const HttpAnswer& answer, const std::string& action) {
  if (answer.problem() == ProblemCode::admin_address) {
    return without_secrets(url) +
           " is an admin address. Use the node's client address, and --token with the right "
           "admin on *";
  }
  const char* const remedy =
      answer.problem() == ProblemCode::listing_restricted
          ? "the node lists nothing at this address. Run the command on the node's own machine, with the node's IP "
            "address and no proxy in between, or give it the node's admin address (`admin` in the cluster file)"
          : "the request is not allowed: --token must name a token with the right admin on *";
  return refusal_of(answer, url, action, remedy);
}

ListingPage::ListingPage(const ListingArguments& arguments, const std::string& target, std::string_view rows)
    : body_(listing_body(arguments, target)), fields_(listing_part(slice_object(body_), arguments)) {
  for (const std::string_view json : listing_part(slice_array(fields_.raw(rows)), arguments))
    rows_.push_back({json, listing_part(slice_object(json), arguments)});
}

NamePrefix name_prefix(const std::string& given, Console& console) {
  const bool names_rooms = starts_with(given, kDocumentFolder);
  const std::string text = names_rooms ? given.substr(kDocumentFolder.size()) : given;
  if (text.size() > kPrefixBytesMax) throw UsageError("--prefix: expected at most 128 bytes");
  const bool fits_channels = text.empty() || (valid_channel(text) && drawing_of(text) == text);
  if (ends_with(text, "*")) {
    console.warn("the * in --prefix is no wildcard, and matches only a * in the name of a room. Leave it out");
  }
  return {text, names_rooms || !fits_channels};
}

bool is_document_entry(const JsonObject& entry) {
  return !entry.raw("room").empty();
}

std::string entry_name(const JsonObject& entry) {
  const std::string room = entry.text("room");
  return printable(room.empty() ? entry.text("channel") : std::string(kDocumentFolder) + room);
}

std::string entry_time(const JsonObject& entry) {
  return config::format_time(static_cast<std::int64_t>(entry.number("ts").value_or(0) / 1'000'000));
}

void print_flushed(const std::string& text) {
  if (std::fwrite(text.data(), 1, text.size(), stdout) != text.size() || std::fflush(stdout) != 0) refuse_output();
}

}  // namespace inkmesh::cli
