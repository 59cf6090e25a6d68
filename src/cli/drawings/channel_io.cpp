#include "cli/drawings/channel_io.h"

#include <deque>
#include <future>
#include <random>
#include <set>
#include <stdexcept>
#include <thread>
#include <utility>

#include "base/text.h"
#include "cli/common/json_slice.h"
#include "cli/common/usage_error.h"
#include "cli/drawings/refusal.h"

namespace inkmesh::cli {
namespace {

using Clock = std::chrono::steady_clock;
using std::chrono::milliseconds;

/// How long a node may take to learn from the others which strokes it lacks.
constexpr std::chrono::seconds kCompleteTimeout{10};
constexpr milliseconds kFileTimeout{30'000};
/// A node needs 50 ms to be sure that the drawing has no such file, and a stroke can name a thousand. Large files are read
/// one at a time, to bound the memory.
constexpr std::size_t kFilesAtOnce = 16;
/// How long nodes that are busy are asked again for a file.
constexpr milliseconds kBusyTimeout{30'000};
constexpr milliseconds kBusyPause{200};

void require_not_stopped() {
  if (stop_asked()) throw std::runtime_error("stopped");
}

/// True: no stroke can be missing.
bool receive_all(ClusterConnection& connection, ChannelReader& reader,
                 const std::function<void(const ReaderNews&)>& take) {
  const Received received = receive(connection, reader, false, [&](const ReaderNews& news) {
    if (!news.violations.empty()) throw std::runtime_error("protocol violation: " + news.violations.front());
    take(news);
  });
  require_not_stopped();
  return received == Received::complete;
}

std::string reason_of(const HttpAnswer& answer) {
  const std::string message = answer.message();
  return message.empty() ? "HTTP status " + std::to_string(answer.status) : message;
}

}  // namespace

ChannelSession session_of(const ChannelArguments& arguments, Console& console) {
  if (!valid_client_channel(arguments.channel)) {
    throw UsageError(arguments.channel + ": a channel has 1 to 128 of A-Z a-z 0-9 _ . : -");
  }
  watch_stop_signals();
  return {{parse_url(arguments.url), arguments.stay, {}, arguments.token},
          arguments.channel,
          [&console](const std::string& text) { console.say(text); },
          [&console](const std::string& text) { console.show(-1, text); }};
}

ClientName random_client(const std::string& command) {
  std::random_device device;
  return command + "-" + epoch_from_bits(std::uint64_t{device()} << 32U | device());
}

HttpAnswer ask(ClusterConnection& connection, const Report& report,
               const std::function<HttpAnswer(const NodeUrl&)>& request) {
  const auto deadline = Clock::now() + kBusyTimeout;
  for (;;) {
    require_not_stopped();
    if (!connection.is_open()) connection.connect();
    try {
      HttpAnswer answer = request(connection.url());
      const bool is_busy = answer.status == 429 || answer.status == 503;
      if (!is_busy || answer.problem() == ProblemCode::drawing_frozen || Clock::now() >= deadline) return answer;
    } catch (const std::runtime_error& error) {
      if (Clock::now() >= deadline) throw;
      report(error.what());
    }
    connection.close();
    std::this_thread::sleep_for(kBusyPause);
  }
}

Received receive(ClusterConnection& connection, ChannelReader& reader, bool for_ever,
                 const std::function<void(const ReaderNews&)>& take) {
  constexpr auto kNever = Clock::time_point::max();
  auto subscribe_at = Clock::now();
  auto give_up_at = kNever;
  while (!stop_asked()) {
    if (Clock::now() >= give_up_at) return Received::incomplete;
    if (!connection.is_open()) {
      connection.connect();
      subscribe_at = Clock::now();
      give_up_at = kNever;
    }
    if (Clock::now() >= subscribe_at) {
      connection.send(reader.subscribe_message(connection.message_bytes()));
      subscribe_at = kNever;
    }
    const auto message = connection.receive(milliseconds(100));
    if (!message) continue;
    const ReaderNews news = reader.take(*message);
    take(news);
    if (news.retry_ms) subscribe_at = Clock::now() + milliseconds(*news.retry_ms);
    if (for_ever) continue;
    if (news.complete) return Received::complete;
    if (news.live && give_up_at == kNever) give_up_at = Clock::now() + kCompleteTimeout;
  }
  return Received::stopped;
}

WholeDrawing read_drawing(const ChannelSession& session, Drawing::Detail detail) {
  ClusterConnection connection(session.settings, session.report);
  ChannelReader reader(session.channel, {});
  Drawing drawing(detail);
  WholeDrawing whole;
  whole.complete = receive_all(connection, reader, [&](const ReaderNews& news) {
    if (news.from_start) drawing = Drawing(detail);
    for (const JsonObject& stroke : news.strokes)
      drawing.take(stroke);
    session.progress(counted(drawing.size(), "stroke") + " read");
  });
  connection.close();
  whole.strokes = drawing.take_painted(&whole.last_left);
  whole.cursor = reader.cursor();
  return whole;
}

void read_files(const ChannelSession& session, WholeDrawing& drawing) {
  const std::set<std::string> names = names_of_files(drawing.strokes);
  if (names.empty()) return;
  ClusterConnection connection(session.settings, session.report);
  connection.connect();
  const auto get = [&](const NodeUrl& url, const std::string& name, HttpSize size) {
    return http_get(url, "/channels/" + session.channel + "/files/" + name, kFileTimeout, session.settings.token, size);
  };
  std::deque<std::future<HttpAnswer>> first_answers;
  auto next = names.begin();
  std::size_t done = 0;
  for (const std::string& name : names) {
    session.progress(std::to_string(done++) + " of " + counted(names.size(), "file") + " read");
    for (; next != names.end() && first_answers.size() < kFilesAtOnce; ++next)
      first_answers.push_back(std::async(std::launch::async, get, connection.url(), *next, HttpSize::tiny));
    std::future<HttpAnswer> first = std::move(first_answers.front());
    first_answers.pop_front();
    HttpAnswer answer = ask(connection, session.report, [&](const NodeUrl& url) {
      try {
        if (first.valid()) return first.get();
      } catch (const std::runtime_error&) {  // the file is large, or the node may be lost
      }
      return get(url, name, HttpSize::small);
    });
    if (answer.status == 404) continue;  // the text is not the name of a file
    if (answer.status == 200) {
      drawing.files.add({name, std::move(answer.content_type), std::move(answer.body)});
    } else {
      session.report("the file " + name + " cannot be read: " + reason_of(answer));
      drawing.complete = false;
    }
  }
  connection.close();
}

void store_files(const ChannelSession& session, const DrawnFiles& files) {
  if (files.empty()) return;
  ClusterConnection connection(session.settings, session.report);
  std::size_t done = 0;
  files.for_each([&](const DrawnFile& file) {
    session.progress(std::to_string(done++) + " of " + counted(files.size(), "file") + " stored");
    const HttpAnswer answer = ask(connection, session.report, [&](const NodeUrl& url) {
      return http_post(url, "/channels/" + session.channel + "/files", file.type, file.bytes, kFileTimeout,
                       session.settings.token);
    });
    if (answer.status != 201)
      throw_refusal(answer.code(), "the file " + file.name + " is refused: " + reason_of(answer));
  });
  connection.close();
}

void subscribe_on_top(ClusterConnection& connection, const ChannelSession& session) {
  ReaderStart start;
  start.kind = ReaderStart::Kind::live;
  ChannelReader reader(session.channel, start);
  if (receive_all(connection, reader, [](const ReaderNews& /*news*/) {})) return;
  session.report("this node may lack strokes, because other nodes are down: strokes may be painted below older ones");
}

}  // namespace inkmesh::cli
