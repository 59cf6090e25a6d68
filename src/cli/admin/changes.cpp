// inkmesh changes: prints the change feed of a cluster.
#include <unistd.h>

#include <cerrno>
#include <chrono>
#include <stdexcept>
#include <string>
#include <thread>
#include <utility>

#include "base/percent_encoding.h"
#include "base/printable.h"
#include "cli/admin/cursor_file.h"
#include "cli/admin/listing.h"
#include "cli/common/commands.h"
#include "cli/common/node_url.h"
#include "cli/common/usage_error.h"

namespace inkmesh::cli {
namespace {

/// One run of the command.
class ChangesCommand {
 public:
  explicit ChangesCommand(const ChangesArguments& arguments)
      : arguments_(arguments), console_("changes"), prefix_(name_prefix(arguments.prefix, console_)) {}

  int run() {
    begin();
    watch_stop_signals();
    try {
      const int code = arguments_.follow ? follow() : read_to_end();
      tell_cursor();
      return code;
    } catch (const ListingUnavailable&) {
      tell_cursor();
      throw;
    }
  }

 private:
  void begin() {
    if (!arguments_.cursor_file.empty()) {
      cursor_ = load_cursor(arguments_.cursor_file, arguments_.prefix);
    } else if (slice_object(arguments_.cursor)) {
      cursor_ = printable_json(arguments_.cursor);
    } else {
      throw UsageError("--cursor: expected JSON such as {\"ws1~5k2m9x1q\":42}, found " + printable(arguments_.cursor));
    }
  }

  int read_to_end() {
    do {
      if (stop_asked()) return kFailed;
      read_page();
    } while (more_);
    if (complete_) return kOk;
    warn_incomplete();
    return kCannotTell;
  }

  int follow() {
    bool is_silent = false;
    bool was_complete = true;
    while (!stop_asked()) {
      try {
        read_page();
        if (std::exchange(is_silent, false)) console_.say("the node answers again");
        if (more_) continue;
        if (was_complete && !complete_) warn_incomplete();
        if (!was_complete && complete_) console_.say("the changes are complete again");
        was_complete = complete_;
      } catch (const ListingUnavailable& error) {
        if (!has_read_) throw;  // the address is probably wrong
        if (!std::exchange(is_silent, true)) console_.warn(std::string(error.what()) + ". The command keeps trying");
      }
      pause();
    }
    return kOk;
  }

  /// Prints a page before it keeps the page's cursor. So a kill repeats entries, and loses none.
  void read_page() {
    const ListingPage page(arguments_,
                           "/changes?prefix=" + percent_encoded(prefix_.text) + "&cursor=" + percent_encoded(cursor_),
                           "changes");
    if (!slice_object(page.fields().raw("cursor")))
      throw std::runtime_error(without_secrets(arguments_.url) + " has answered without a cursor");
    // A file that cannot be written is noticed before anything is printed. A wrong address or token creates none.
    if (!has_read_ && !arguments_.cursor_file.empty()) save_cursor(arguments_.cursor_file, arguments_.prefix, cursor_);
    print_page(page);
    has_read_ = true;
    more_ = page.fields().flag("more");
    complete_ = page.fields().flag("complete");
    const std::string next = printable_json(page.fields().raw("cursor"));
    if (next != cursor_) {
      keep(next);
    } else if (more_) {
      pause();
    }
  }

  void print_page(const ListingPage& page) {
    std::string lines;
    if (page.fields().flag("reset")) {
      console_.warn(
          "a node does not know the cursor, because that is for another prefix, or the store was restored or replaced. "
          "Its drawings "
          "are listed again. If you keep a copy, compare it with `inkmesh list`");
      if (arguments_.json) lines = "{\"reset\":true}\n";
    }
    for (const auto& [json, entry] : page.rows()) {
      const bool deleted = entry.flag("deleted");
      if (prefix_.only_documents && !deleted && !is_document_entry(entry)) continue;
      if (arguments_.json) {
        lines += printable_json(json) + '\n';
      } else {
        const std::string what = deleted ? "deleted" : entry_time(entry) + "  " + entry_name(entry);
        lines += printable(entry.text("id")) + "  " + what + '\n';
      }
    }
    print_flushed(lines);
  }

  void keep(const std::string& cursor) {
    cursor_ = cursor;
    if (arguments_.cursor_file.empty()) return;
    // If the output is a file, its lines reach the disk before the cursor does. Pipes and terminals have no fsync.
    if (::fsync(STDOUT_FILENO) != 0 && errno != EINVAL && errno != EROFS) refuse_output();
    save_cursor(arguments_.cursor_file, arguments_.prefix, cursor_);
  }

  void tell_cursor() {
    if (has_read_ && arguments_.cursor_file.empty()) console_.say("to continue: --cursor '" + cursor_ + "'");
  }

  void warn_incomplete() {
    console_.warn(std::string("changes may be missing for now") + kWhyIncomplete +
                  ". They follow behind the cursor when the nodes answer");
  }

  /// A second: a node makes at most one checkpoint for the feed in that time.
  static void pause() {
    for (int tenth = 0; tenth < 10 && !stop_asked(); ++tenth)
      std::this_thread::sleep_for(std::chrono::milliseconds(100));
  }

  const ChangesArguments& arguments_;
  Console console_;
  const NamePrefix prefix_;
  std::string cursor_;  ///< JSON
  bool has_read_ = false;
  bool more_ = false;  ///< of the last page
  bool complete_ =
      false;  ///< of the last page: a node that was silent for earlier ones has kept its place in the cursor
};

}  // namespace

int run_changes(const ChangesArguments& arguments) {
  return ChangesCommand(arguments).run();
}

}  // namespace inkmesh::cli
