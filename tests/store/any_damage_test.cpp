// Damage to any file has one of three outcomes: no effect, a repair, or a refusal whose remedy works. Each seed fills a store, damages
// it after a shutdown, after a kill or while it runs, and then acts as the node, its peers and its operator.
//
//   INKMESH_SEED=1 INKMESH_SEEDS=5000 TMPDIR=/dev/shm build/release/test_store_damage --gtest_filter='AnyDamage.*'
#include <gtest/gtest.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <cstdio>
#include <map>

#include "random_damage.h"
#include "store/file_repair.h"
#include "store/stroke_data.h"
#include "support/patience.h"
#include "support/sanitizers.h"

namespace inkmesh::store::any_damage_test {
namespace {

const Origin kA = "ws1~00000000";
const Origin kB = "ws2~00000000";
constexpr unsigned kLongChannels = 3;
constexpr unsigned kChannels = 80;  // so many that all large tables have branch pages
constexpr std::uint64_t kMapBytes = 16 * kMiB;
constexpr std::uint64_t kAppends = 11;  // of fill()
const std::map<std::string, std::string> kNotes = {
    {"cluster", "5f3a9c1e"}, {"large", std::string(9'000, 'n')}, {"met ws2", "5k2m9x1q"}};

/// Exit codes of the processes of a trial.
enum Exit { unaffected = 0, repaired = 10, wrong = 11, refused = 70 };
enum class Moment { stopped, killed, running };

void demand(bool holds, const std::string& otherwise) {
  if (holds) return;
  std::fprintf(stderr, "WRONG: %s\n", otherwise.c_str());
  _exit(wrong);
}

void written(const WriteOutcome& outcome) {
  if (outcome.result != WriteResult::ok) throw StoreError(outcome.detail);
}

Channel channel_of(unsigned number) {
  return "drawing_" + std::to_string(number);
}

/// Channel 0 has compressed runs in leaves, 1 has them in pages of their own, and 2 has uncompressed runs and strokes of two pages.
std::string data_of(unsigned channel, Seq seq, unsigned seed) {
  const std::size_t bytes = 20 + (seq * seed) % 199;
  if (channel == 2) return noise(seq % 15 == 0 ? 5'000 : bytes, seq);
  return pen_data(channel == 1 ? 600 + bytes : bytes / 2, seq);
}

class Trial {
 public:
  explicit Trial(unsigned seed) : seed_(seed), moment_(static_cast<Moment>(seed % 3)), damage_(folder_, seed) {
    for (unsigned channel = 0; channel < kChannels; ++channel) {
      Append& log = truth_.emplace_back();
      std::uint64_t hash = 0;
      for (Seq seq = 1; seq <= (channel < kLongChannels ? 44 : 1); ++seq) {
        const StrokePtr stroke = make_stroke(channel_of(channel), kA, seq, data_of(channel, seq, seed));
        hash = next_running_hash(hash, *stroke);
        log.items.push_back({stroke, hash});
      }
    }
  }

  /// Returns the outcome; empty: none of the three.
  std::string run() {
    int status = in_child([this] { return first_process(); });
    if (moment_ != Moment::running) story_ += damage_.apply() + "\n";
    std::string outcome = "no effect";
    // The last two processes must serve everything: damage can spread through the writes of the first.
    for (int starts = 0, served = moment_ == Moment::running ? 0 : -1; starts < 6; ++starts) {
      if (status == refused) {
        if (!follow_remedy()) return {};
        outcome = "refused, and the remedy works";
        served = 0;
      } else if (status == unaffected || status == repaired) {
        if (status == repaired && outcome == "no effect") outcome = "repaired";
        if (++served == 2) return outcome;
      } else {
        return {};
      }
      status = in_child([this] {
        return serve(
            *open_repaired_store({folder_, kMapBytes, "ws1"}, [](const RewriteProgress&) { return true; }).store);
      });
    }
    return {};
  }
  const std::string& story() const {
    return story_;
  }

 private:
  /// Returns the exit code, or the negative signal.
  int in_child(const std::function<Exit()>& work) {
    const std::string log = root_.path() + "/log";
    const pid_t child = fork();
    if (child == 0) {
      alarm(kPatience.count());
      dup2(open(log.c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600), STDERR_FILENO);
      try {
        _exit(work());
      } catch (const std::exception& error) {
        refuse(error);
      }
    }
    int status = 0;
    waitpid(child, &status, 0);
    status = WIFEXITED(status) ? WEXITSTATUS(status) : -WTERMSIG(status);
    message_ = file_bytes(log);
    story_ += message_ + "[status " + std::to_string(status) + "]\n";
    return status;
  }

  [[noreturn]] static void refuse(const std::exception& error) {
    std::fprintf(stderr, "%s\n", error.what());
    _exit(refused);
  }

  bool follow_remedy() {
    const auto says = [this](const char* text) { return message_.find(text) != std::string::npos; };
    if (says("Move the folder aside")) std::filesystem::remove_all(folder_);
    return says("start the node again") || says("The next start of the node repairs");
  }

  Append part(unsigned channel, Seq after, Seq last) const {
    Append append;
    for (Seq seq = after; seq < std::min<Seq>(last, truth_[channel].items.size()); ++seq)
      append.items.push_back(truth_[channel].items[seq]);
    return append;
  }
  void append_to_all(DiskStore& store, Seq after, Seq last) const {
    Append all;
    for (unsigned channel = 0; channel < kChannels; ++channel) {
      for (const Append::Item& item : part(channel, after, last).items)
        all.items.push_back(item);
    }
    written(write(store, all));
  }

  /// Leaves free pages, a history, and four entries in the WAL.
  void fill(DiskStore& store) const {
    written(store.put_meta({{kCompleteMark, "7"}}));
    for (const auto& [name, value] : kNotes)
      written(store.put_meta({{name, value}}));
    written(write(store, make_noise("erased", kA, 1, 20 + seed_ % 50, 300)));
    written(write(store, make_append("compacted", kA, 1, 9)));
    written(write(store, append_of({removing(make_stroke("compacted", kB, 1), RangeSet({{kA, {{2, 5}}}}))})));
    Compact compact{1, "compacted", Cursor(Cursor::Map{{kA, 9}, {kB, 1}})};
    compact.removed_at = 1;
    demand(store.compact(compact).done && store.erase("erased").done, "the store cannot be filled");
    for (Seq after = 0; after < 40; after += 10) {
      append_to_all(store, after, after + 10);
      if (after != 0 || seed_ % 2 == 0) written(store.repair({}));  // waits for a checkpoint
    }
    for (Seq after = 40; after < 44; ++after)
      append_to_all(store, after, after + 1);
  }

  Exit first_process() {
    WalStore store(open_lmdb_store({folder_, kMapBytes, "ws1"}), {folder_, kMapBytes / 64, std::chrono::hours(1)});
    fill(store);
    if (moment_ == Moment::stopped) return unaffected;
    if (moment_ == Moment::killed) _exit(unaffected);
    std::fprintf(stderr, "while it runs: %s\n", damage_.apply().c_str());
    const Exit result = serve(store);
    if (seed_ % 4 < 2) _exit(result);
    return result;
  }

  /// As a node does, it exits on an error without closing the store.
  Exit serve(DiskStore& store) const try {
    store.check_files();
    store.at_start();
    auto notes = store.meta();
    const std::string mark = notes[kCompleteMark];
    notes.erase(kCompleteMark);
    const bool resyncs = mark != "7";
    const bool may_lack = resyncs && damage_.may_lose_records();
    demand(!resyncs || mark.empty() || mark == "lost_records", "the store resyncs because of " + mark);
    demand(std::includes(kNotes.begin(), kNotes.end(), notes.begin(), notes.end()), "a note has changed");
    demand(may_lack || notes == kNotes, "a note is missing");
    demand(may_lack || store.position() >= kAppends, "the position has fallen");
    bool has_repaired = compare_strokes(store, may_lack);
    for (unsigned channel = 0; channel < kChannels; channel += 1 + channel / 2) {
      const Seq next = store.head(channel_of(channel), kB) + 1;
      written(write(store, make_append(channel_of(channel), kB, next, next + 2)));
    }
    written(store.repair({}));
    std::string from;
    do {
      const Checked checked = store.check_part(from).value();
      has_repaired = has_repaired || checked.damaged != 0;
      from = checked.next;
    } while (!from.empty());
    has_repaired = compare_strokes(store, false) || has_repaired;
    return resyncs || has_repaired ? repaired : unaffected;
  } catch (const std::exception& error) {
    refuse(error);
  }

  /// Supplies what the store asks for, as peers do. Returns true if that was necessary.
  bool compare_strokes(DiskStore& store, bool may_lack) const {
    bool has_repaired = false;
    for (unsigned number = 0; number < kChannels; ++number) {
      const Channel channel = channel_of(number);
      const auto& items = truth_[number].items;
      store.ask(LookUp{{channel}});  // the core loads a channel before it reads
      Read read = read_of(channel);
      read.only = kA;
      ReadDone done = store.read(read);
      for (; !done.damaged.empty(); done = store.read(read)) {
        demand(damage_.may_lose_records(), channel + " has damaged strokes");
        Repair repair;
        for (const ReadDone::Damaged& record : done.damaged)
          repair.strokes.push_back(items.at(record.seq - 1).stroke);
        written(store.repair(repair));
        has_repaired = true;
      }
      for (std::size_t index = 0; index < done.strokes.size(); ++index)
        demand(same_content(*done.strokes[index], *items.at(index).stroke), "a stroke has changed");
      if (done.strokes.size() == items.size()) continue;
      demand(may_lack, channel + " ends at stroke " + std::to_string(done.strokes.size()));
      written(write(store, part(number, done.strokes.size(), items.size())));
    }
    return has_repaired;
  }

  const unsigned seed_;
  const Moment moment_;
  const TemporaryFolder root_;
  const std::string folder_ = root_.path() + "/store";
  RandomDamage damage_;
  std::vector<Append> truth_;  ///< the strokes of kA, by channel
  std::string message_;        ///< of the last process
  std::string story_;
};

TEST(AnyDamage, HasNoEffectIsRepairedOrIsRefusedWithARemedyThatWorks) {
  const unsigned first = from_environment("INKMESH_SEED", 1);
  std::map<std::string, unsigned> outcomes;
  for (unsigned seed = first; seed < first + from_environment("INKMESH_SEEDS", random_rounds(60)); ++seed) {
    Trial trial(seed);
    const std::string outcome = trial.run();
    if (outcome.empty()) ADD_FAILURE() << "INKMESH_SEED=" << seed << " INKMESH_SEEDS=1\n" << trial.story();
    ++outcomes[outcome.empty() ? "failed" : outcome];
  }
  for (const auto& [outcome, seeds] : outcomes)
    std::printf("%6u %s\n", seeds, outcome.c_str());
}

}  // namespace
}  // namespace inkmesh::store::any_damage_test
