// inkmesh tail: prints the strokes of a channel as lines of JSON.
#include "cli/drawings/tail.h"
#include "model/timestamp_unit.h"

#include <algorithm>
#include <chrono>
#include <cstdio>
#include <stdexcept>
#include <thread>
#include <utility>

#include "base/json_writer.h"
#include "base/percent_encoding.h"
#include "cli/common/channel_name.h"
#include "cli/common/commands.h"
#include "cli/common/terminal.h"
#include "cli/common/usage_error.h"
#include "cli/drawings/channel_io.h"
#include "cli/drawings/document.h"
#include "cli/drawings/refusal.h"
#include "config/config_values.h"

namespace inkmesh::cli {
namespace {

/// Enough for a subscribe request without its cursor.
constexpr std::size_t kSubscribeBytes = 256;
constexpr std::chrono::seconds kEarlierPageTimeout{30};
/// How long nodes are asked in turn for a page that is complete.
constexpr std::chrono::seconds kEarlierPagePatience{10};
constexpr std::chrono::milliseconds kEarlierPagePause{200};
constexpr const char* kStrokesMayBeMissing =
    "strokes may be missing: no reachable node knows the whole channel, because a node is down or resyncing";

std::string line_of_stroke(const Channel& channel, const JsonObject& stroke) {
  JsonWriter line;
  line.begin_object().member("channel", channel);
  for (const char* name : {"origin", "first", "seq", "ts", "client", "user", "op", "data", "removes", "duplicate"}) {
    const std::string_view raw = stroke.raw(name);
    if (!raw.empty()) line.key(name).raw(raw);
  }
  return on_one_line(line.end_object().take()) + '\n';
}

void print_stroke_lines(const std::string& lines) {
  std::fwrite(lines.data(), 1, lines.size(), stdout);
  if (std::fflush(stdout) != 0) refuse_output();
}

/// `before`: empty at the start of the channel. It follows an equals sign, because it may begin with a hyphen.
std::string how_to_scroll_back(const std::string& before) {
  return before.empty() ? "there are no earlier strokes" : "for earlier strokes, pass --before=" + before;
}

struct EarlierPage {
  std::string lines;
  std::uint64_t strokes = 0;
  std::string before;  ///< empty: the channel starts here
  bool complete = false;
};

EarlierPage earlier_page_of(const Channel& channel, const HttpAnswer& answer) {
  if (answer.status != 200 && !answer.code().empty())
    throw_refusal(answer.code(), answer.code() + ": " + answer.message());
  const auto body = answer.status == 200 ? slice_object(answer.body) : std::nullopt;
  const auto strokes = body ? slice_array(body->raw("strokes")) : std::nullopt;
  if (!body || !strokes)
    throw std::runtime_error("the answer with HTTP status " + std::to_string(answer.status) + " has no strokes");
  EarlierPage page{{}, strokes->size(), body->text("before"), body->flag("complete")};
  for (const std::string_view raw : *strokes) {
    if (const auto stroke = slice_object(raw)) page.lines += line_of_stroke(channel, *stroke);
  }
  return page;
}

/// Up to `last` strokes. The page is incomplete only if no node has a complete one in time.
EarlierPage read_earlier_page(const ChannelSession& session, ClusterConnection& connection, std::uint64_t last,
                              const std::string& before) {
  const std::string target =
      "/channels/" + session.channel + "/strokes?last=" + std::to_string(last) + "&before=" + percent_encoded(before);
  const auto get = [&](const NodeUrl& url) {
    return http_get(url, target, kEarlierPageTimeout, session.settings.token);
  };
  const auto give_up_at = std::chrono::steady_clock::now() + kEarlierPagePatience;
  for (;;) {
    EarlierPage page = earlier_page_of(session.channel, ask(connection, session.report, get));
    if (page.complete || std::chrono::steady_clock::now() >= give_up_at) return page;
    connection.close();  // this node may be cut off
    std::this_thread::sleep_for(kEarlierPagePause);
  }
}

/// Nodes may send short pages, and the oldest stroke is printed first. So all pages are read before that.
void print_earlier_strokes(const ChannelSession& session, std::uint64_t last, std::string before, Console& console) {
  ClusterConnection connection(session.settings, session.report);
  std::vector<EarlierPage> pages;
  bool complete = true;
  while (last > 0 && !before.empty() && complete) {
    const EarlierPage& page = pages.emplace_back(read_earlier_page(session, connection, last, before));
    last -= std::min(last, page.strokes);
    before = page.before;
    complete = page.complete;
  }
  connection.close();
  for (auto page = pages.rbegin(); page != pages.rend(); ++page)
    print_stroke_lines(page->lines);
  if (!complete) throw std::runtime_error(kStrokesMayBeMissing);
  console.say(how_to_scroll_back(before));
}

ReaderStart start_of(const TailArguments& arguments) {
  ReaderStart start;
  if (arguments.live) start.kind = ReaderStart::Kind::live;
  if (arguments.since) {
    if (looks_like_seconds_or_ms(*arguments.since)) {
      throw UsageError("--since: expected microseconds since 1970, as date +%s%6N prints them, found " +
                       std::to_string(*arguments.since) + ", which looks like seconds or milliseconds");
    }
    start.kind = ReaderStart::Kind::since;
    start.since = *arguments.since;
  }
  if (arguments.last) {
    start.kind = ReaderStart::Kind::last;
    start.last = *arguments.last;
  }
  if (arguments.cursor.empty()) return start;
  start.kind = ReaderStart::Kind::cursor;
  const auto cursor = cursor_of(arguments.cursor);
  if (!cursor) throw UsageError("--cursor: expected JSON such as {\"ws1~5k2m9x1q\":42}, found " + arguments.cursor);
  start.cursor = *cursor;
  return start;
}

}  // namespace

ChannelReader::ChannelReader(Channel channel, ReaderStart start)
    : channel_(std::move(channel)), start_(std::move(start)), cursor_(start_.cursor) {}

std::string ChannelReader::subscribe_message(std::size_t bytes_max) const {
  JsonWriter message;
  message.begin_object().member("type", "subscribe").member("id", 1).member("channel", channel_);
  if (has_cursor()) {
    // Without a cursor the node sends the channel from its start.
    const std::string cursor = json_of(cursor_);
    if (cursor.size() + kSubscribeBytes <= bytes_max) message.key("cursor").raw(cursor);
  } else if (start_.kind == ReaderStart::Kind::since) {
    message.member("since", start_.since);
  } else if (start_.kind == ReaderStart::Kind::live) {
    message.member("live", true);
  } else if (start_.kind == ReaderStart::Kind::last) {
    message.member("last", start_.last);
  }
  return message.end_object().take();
}

ReaderNews ChannelReader::take(std::string_view text) {
  ReaderNews news;
  const auto message = slice_object(text);
  if (!message) {
    add_violation(news, "the node sent a message that is not a JSON object");
    return news;
  }
  const std::string type = message->text("type");
  if (type == "error") {
    take_error(*message, news);
    return news;
  }
  if (message->text("channel") != channel_) return news;
  if (type == "stroke") {
    take_stroke(*message, news);
  } else if (type == "strokes") {
    const auto strokes = slice_array(message->raw("strokes"));
    if (!strokes) add_violation(news, "the node sent a message `strokes` without strokes");
    for (const std::string_view raw : strokes.value_or(std::vector<std::string_view>{})) {
      if (const auto stroke = slice_object(raw)) take_stroke(*stroke, news);
    }
  } else if (type == "deleted") {
    throw DrawingDeleted(channel_ + " was deleted");
  } else if (type == "subscribed") {
    take_subscribed(*message, news);
  } else if (type == "live") {
    news.live = true;
    news.complete = message->flag("complete");
    if (!news.complete) news.note = "new strokes arrive, but older ones may be missing until more nodes have answered";
  }
  return news;
}

void ChannelReader::take_subscribed(const JsonObject& message, ReaderNews& news) {
  const auto cursor = cursor_of(message.raw("cursor"));
  if (!cursor) {
    add_violation(news, "the node sent a message `subscribed` without a cursor");
    return;
  }
  const std::string mode = message.text("mode");
  if (mode == "delta" && has_cursor() && *cursor != cursor_) {
    add_violation(news, "the node continues from " + json_of(*cursor) + " instead of " + json_of(cursor_));
  } else {
    if (mode == "reset") news.note = "the drawing was reset: it starts again from its first stroke";
    if (mode == "full" && has_cursor() && !cursor_.empty()) {
      news.note =
          "the strokes are repeated from the first one, so discard earlier ones: the cursor belongs to another "
          "channel, has "
          "strokes that the cluster has lost, or is too long";
    }
    if (mode == "last" && !message.raw("before").empty()) news.note = how_to_scroll_back(message.text("before"));
    cursor_ = *cursor;
    news.from_start = mode != "delta";
  }
  subscribed_ = true;
}

bool ChannelReader::has_cursor() const {
  return subscribed_ || start_.kind == ReaderStart::Kind::cursor;
}

void ChannelReader::take_stroke(const JsonObject& stroke, ReaderNews& news) {
  const std::string origin = stroke.text("origin");
  const auto seq = stroke.number("seq");
  if (!valid_origin(origin) || !seq || *seq > kNumberMax || !subscribed_) {
    add_violation(news, "the node sent a stroke without an origin, a seq or a subscription");
    return;
  }
  const Seq expected = cursor_.at(origin) + 1;
  // The strokes from `first` on were removed.
  const Seq first = std::min(stroke.number("first").value_or(*seq), *seq);
  if (first > expected || *seq < expected) {
    add_violation(news, "the node sent seq " + std::to_string(first) + " of " + origin + " instead of " +
                            std::to_string(expected));
  }
  if (*seq < expected) return;
  cursor_.raise(origin, *seq);
  news.lines += line_of_stroke(channel_, stroke);
  news.strokes.push_back(stroke);
}

void ChannelReader::take_error(const JsonObject& message, ReaderNews& news) {
  const std::string text = message.text("code") + ": " + message.text("message");
  const auto retry_ms = message.number("retry_ms");
  if (!retry_ms || *retry_ms == 0 || message.number("id") != std::uint64_t{1})
    throw_refusal(message.text("code"), text);
  news.retry_ms = static_cast<std::uint32_t>(std::min<std::uint64_t>(*retry_ms, 10'000));
  news.note = text;
}

void ChannelReader::add_violation(ReaderNews& news, std::string text) {
  ++violations_;
  news.violations.push_back(std::move(text));
}

std::optional<Cursor> cursor_of(std::string_view json) {
  const auto object = slice_object(json);
  if (!object) return std::nullopt;
  Cursor::Map entries;
  for (const JsonObject::Member& member : object->members()) {
    const auto seq = config::parse_whole(member.raw);
    if (!valid_origin(member.name) || !seq || *seq > kNumberMax) return std::nullopt;
    entries.emplace_back(member.name, *seq);
  }
  return Cursor(std::move(entries));
}

std::string json_of(const Cursor& cursor) {
  JsonWriter json;
  json.begin_object();
  cursor.write_entries([&json](const std::string& key, Seq seq) { json.member(key, seq); });
  return json.end_object().take();
}

int run_tail(const TailArguments& arguments) {
  refuse_document(arguments, "Its edits are no strokes: 'inkmesh export' writes the document");
  Console console("tail", arguments.quiet);
  const ChannelSession session = session_of(arguments, console);
  if (!arguments.before.empty()) {
    if (!arguments.last) throw UsageError("--before needs --last with the number of strokes");
    // Each position names an origin.
    if (arguments.before.find('~') == std::string::npos)
      throw UsageError("--before needs a position that --last has named");
    print_earlier_strokes(session, *arguments.last, arguments.before, console);
    return kOk;
  }
  ClusterConnection connection(session.settings, session.report);
  ChannelReader reader(session.channel, start_of(arguments));
  const auto unused = [&] { return meant_instead_of(session.settings, session.channel); };
  bool explained = false;
  const Received received = receive(connection, reader, !arguments.once, [&](const ReaderNews& news) {
    print_stroke_lines(news.lines);
    for (const std::string& violation : news.violations)
      console.warn("protocol violation: " + violation);
    if (!news.note.empty()) console.say(news.note);
    if (!arguments.once && news.complete && reader.cursor().empty() && !std::exchange(explained, true)) {
      console.say(explain_unused(session.channel, unused()) + " This command waits for the first stroke");
    }
  });
  connection.close();
  if (received == Received::incomplete) throw std::runtime_error(kStrokesMayBeMissing);
  if (received == Received::complete && reader.cursor().empty()) {
    const Channel meant = unused();
    if (!meant.empty()) {
      console.warn(explain_unused(session.channel, meant));
      return kUnused;
    }
    console.say(explain_unused(session.channel, meant));
  }
  console.say("the cursor is " + json_of(reader.cursor()));
  return reader.violations() > 0 ? kFailed : kOk;
}

}  // namespace inkmesh::cli
