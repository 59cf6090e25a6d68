// inkmesh verify: has a node compare its stored strokes with their checksums, and shows how far it is.
#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <cmath>
#include <optional>
#include <stdexcept>
#include <string>
#include <thread>

#include "base/text.h"
#include "cli/admin/repair_watch.h"
#include "cli/common/commands.h"
#include "cli/common/json_slice.h"
#include "cli/common/node_client.h"
#include "cli/common/own_cluster.h"
#include "cli/common/target.h"
#include "cli/common/terminal.h"
#include "config/config_values.h"

namespace inkmesh::cli {
namespace {

using Clock = std::chrono::steady_clock;
using std::chrono::milliseconds;
using std::chrono::seconds;

constexpr milliseconds kAnswerTimeout{10'000};
constexpr milliseconds kPause{500};
constexpr seconds kLineEvery{10};
/// How long a node that restarts is asked again.
constexpr seconds kSilenceMax{60};
/// A node that has started anew has forgotten that the check is urgent.
constexpr seconds kAskAgainAfter{10};

/// The answer to `GET /verify`.
struct CheckState {
  std::string node;
  bool asked = false;  ///< somebody waits for this pass
  std::uint64_t checked_bytes = 0;
  std::uint64_t all_bytes = 0;
  std::uint64_t whole_us = 0;  ///< when the last whole pass ended
  std::uint64_t damaged = 0;
  std::uint64_t repaired = 0;  ///< since the node's process began
  std::uint64_t waiting = 0;
  std::uint64_t lost = 0;
  bool is_partial = false;  ///< the node may have damaged strokes that `waiting` does not count
};

std::string time_text(double left_s) {
  const auto whole = static_cast<std::uint64_t>(std::ceil(left_s));
  if (whole < 120) return std::to_string(whole) + " s";
  if (whole < 7'200) return std::to_string((whole + 30) / 60) + " min";
  return std::to_string((whole + 1'800) / 3'600) + " h";
}

/// One run of the command.
class VerifyCommand {
 public:
  explicit VerifyCommand(const VerifyArguments& arguments)
      : arguments_(arguments),
        url_(parse_url(arguments.url)),
        is_terminal_(::isatty(STDERR_FILENO) == 1),
        console_("verify", arguments.quiet) {}

  int run() {
    const CheckState before = read();
    start();
    if (arguments_.no_wait) {
      console_.say("the node checks its stored strokes. The same command without --no-wait shows how far it is");
      return kOk;
    }
    watch_stop_signals();
    begin_ = asked_at_ = Clock::now();
    CheckState now = before;
    while (now.whole_us == before.whole_us) {
      if (!pause()) return leave("The node continues with the check, and the same command shows how far it is");
      if (!update(now)) continue;
      show(now);
      if (!now.asked && Clock::now() >= asked_at_ + kAskAgainAfter) start();
    }
    if (!wait_for_repairs(now)) {
      return leave("The check has ended, and the node continues with the repairs: `inkmesh status` shows what is left");
    }
    console_.clear();
    return conclude(before, now);
  }

 private:
  [[noreturn]] void refuse(const HttpAnswer& answer) const {
    throw std::runtime_error(refusal_of(answer, arguments_.url, "check its strokes",
                                        "this token does not allow it: it needs the right admin on *"));
  }

  HttpAnswer answered(HttpAnswer answer) const {
    if (answer.status != 200 && answer.status != 202) refuse(answer);
    return answer;
  }

  void start() {
    asked_at_ = Clock::now();
    answered(http_post(url_, "/verify", "application/json", "", kAnswerTimeout, arguments_.token));
  }

  CheckState read() const {
    const HttpAnswer answer = answered(http_get(url_, "/verify", kAnswerTimeout, arguments_.token));
    const auto object = slice_object(answer.body);
    if (!object || object->raw("running").empty()) refuse({404, {}, {}});
    const auto number = [&](const char* name) { return object->number(name).value_or(0); };
    return {object->text("node"), object->flag("asked"),  number("checked_bytes"), number("all_bytes"),
            number("whole"),      number("damaged"),      number("repaired"),      number("waiting"),
            number("lost"),       object->flag("partial")};
  }

  /// False: the node does not answer now. Throws if it has not answered for a minute.
  bool update(CheckState& state) {
    const std::string node = state.node;
    try {
      state = read();
      silent_since_.reset();
    } catch (const std::runtime_error& error) {
      const auto now = Clock::now();
      if (!silent_since_) console_.say(std::string(error.what()) + ". The command tries again for a minute");
      if (now - silent_since_.value_or(now) >= kSilenceMax) throw;
      silent_since_ = silent_since_.value_or(now);
      return false;
    }
    if (state.node == node || node.empty()) return true;
    throw std::runtime_error(node + " and " + state.node + " both answer at " + without_secrets(arguments_.url) +
                             ", so the result of the check is unknown. Give the address of one node, not of a load "
                             "balancer");
  }

  /// False after Ctrl-C.
  static bool pause() {
    std::this_thread::sleep_for(kPause);
    return !stop_asked();
  }

  int leave(const std::string& what_goes_on) {
    console_.say("stopped watching. " + what_goes_on);
    return kFailed;
  }

  /// The other nodes send what is damaged here. False after Ctrl-C.
  bool wait_for_repairs(CheckState& now) {
    RepairWatch watch(Clock::now());
    while (watch.goes_on(now.damaged, now.repaired + now.lost, now.waiting, Clock::now())) {
      const std::string lost = now.lost == 0 ? "" : ", up to " + std::to_string(now.lost) + " lost so far";
      if (now.waiting > 0) tell(-1, counted(now.waiting, "damaged stroke") + " left to repair" + lost);
      if (!pause()) return false;
      update(now);
    }
    return true;
  }

  /// Redraws the progress at a terminal. Elsewhere it prints a line now and then.
  void tell(double done, const std::string& text) {
    if (is_terminal_) {
      console_.show(done, text);
    } else if (Clock::now() >= line_at_) {
      line_at_ = Clock::now() + kLineEvery;
      console_.say(text);
    }
  }

  void show(const CheckState& state) {
    if (arguments_.quiet || state.all_bytes == 0) return;
    const double done = static_cast<double>(state.checked_bytes) / static_cast<double>(state.all_bytes);
    // The pass may have been under way.
    if (!first_bytes_ || state.checked_bytes < *first_bytes_) {
      first_bytes_ = state.checked_bytes;
      begin_ = Clock::now();
    }
    const double passed_s = std::chrono::duration<double>(Clock::now() - begin_).count();
    const double rate = passed_s > 0 ? static_cast<double>(state.checked_bytes - *first_bytes_) / passed_s : 0;
    std::string text =
        std::to_string(std::lround(std::min(done, 1.0) * 100)) + " % of " + size_text(state.all_bytes) + " checked";
    if (rate > 0) {
      const double left =
          std::max(0.0, static_cast<double>(state.all_bytes) - static_cast<double>(state.checked_bytes));
      text += ", " + size_text(static_cast<std::uint64_t>(rate)) + "/s, " + time_text(left / rate) + " left";
    }
    if (state.damaged > 0) text += ", " + counted(state.damaged, "damaged record");
    tell(done, text);
  }

  /// The drawings that have lost strokes: " in drawing_a, drawing_b". Empty if the node does not say.
  std::string lost_drawings() const {
    std::string text;
    try {
      const HttpAnswer answer = http_get(url_, "/status", kAnswerTimeout, arguments_.token);
      const auto status = slice_object(answer.body);
      const auto all = status ? slice_array(status->raw("lost_strokes")) : std::nullopt;
      for (const std::string_view raw : all.value_or(std::vector<std::string_view>{})) {
        if (const auto lost = slice_object(raw)) text += (text.empty() ? " in " : ", ") + lost->text("channel");
      }
    } catch (const std::runtime_error&) {  // `inkmesh status` names them, too
      return {};
    }
    return text;
  }

  /// A damaged record does not tell how many of its numbers were strokes that people could still see.
  std::string loss_text(std::uint64_t lost_before, std::uint64_t lost) const {
    const std::string text = (lost == 1 ? "1 stroke is" : "Up to " + counted(lost, "stroke") + " are") + " LOST" +
                             lost_drawings() + ": no node has a copy";
    const std::string when = lost_before == 0     ? ""
                             : lost_before < lost ? ". Part of this loss was known before this check"
                                                  : ". This loss was known before this check";
    return text + when +
           (lost == 1 ? "" : ". The number includes strokes that were already erased, if their record was damaged");
  }

  int conclude(const CheckState& before, const CheckState& now) {
    const bool whole = now.waiting == 0 && now.lost == 0 && !now.is_partial;
    if (now.damaged == 0 && whole) {
      console_.say("everything on the node's disk is undamaged");
      return kOk;
    }
    std::string text = now.damaged == 0 ? "this check has found no new damage"
                                        : "the node's disk has returned " + counted(now.damaged, "damaged record");
    if (now.waiting > 0)
      text += ". No other node has sent a copy of " + counted(now.waiting, "damaged stroke") + " yet";
    if (now.lost > 0) text += ". " + loss_text(before.lost, now.lost);
    if (now.is_partial) text += ". More strokes may be damaged, so the node checks its disk again by itself";
    text += whole ? ". Everything is repaired, and nothing is lost. If the disk keeps damaging strokes, `inkmesh "
                    "status` says what to do"
                  : ". `inkmesh status` names the drawings, and says what to do";
    // Also with --quiet: this is what the command is for.
    console_.warn(text);
    return whole ? kOk : kFailed;
  }

  const VerifyArguments& arguments_;
  const NodeUrl url_;
  const bool is_terminal_;
  Console console_;
  Clock::time_point begin_;
  Clock::time_point asked_at_;
  Clock::time_point line_at_;
  std::optional<std::uint64_t> first_bytes_;
  std::optional<Clock::time_point> silent_since_;
};

/// A load balancer would pass each request to another node, so this needs the node's own address.
VerifyArguments at_node(VerifyArguments arguments, const OwnCluster& own, const NodeSettings& node) {
  const std::optional<std::string> admin = admin_url_of(node);
  arguments.url = admin.value_or(NodeUrl(config::direct_client_address(node), own.config.tls.has_value()).text());
  const HttpAnswer answer = http_get(parse_url(arguments.url), "/status", kAnswerTimeout);
  require_node_of(own.config, arguments.url, slice_object(answer.body).value_or(JsonObject({})));
  if (admin || arguments.token.empty()) arguments.token = admin ? "" : unasked_token(own, arguments.url);
  return arguments;
}

int verify_each_node(const VerifyArguments& arguments, const OwnCluster& own) {
  Console console("verify", arguments.quiet);
  int code = kOk;
  for (const NodeSettings& node : own.config.nodes) {
    console.say("checking " + node.id);
    try {
      const VerifyArguments of_node = at_node(arguments, own, node);
      if (VerifyCommand(of_node).run() == kOk) continue;
      console.warn("the check of " + node.id + " has not passed");
    } catch (const std::runtime_error& error) {
      console.warn(node.id + " was not checked: " + error.what() +
                   (own.is_folder ? ". If only the load balancer can be reached from here, run this on a server" : ""));
    }
    code = kFailed;
    if (stop_asked()) break;
  }
  return code;
}

}  // namespace

int run_verify(const VerifyArguments& arguments) {
  if (const auto own = own_cluster_meant(arguments.url)) return verify_each_node(arguments, *own);
  const VerifyArguments of_node = with_target(arguments, kReads);
  return VerifyCommand(of_node).run();
}

}  // namespace inkmesh::cli
