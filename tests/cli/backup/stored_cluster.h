// Three real stores that answer a backup as nodes do, without a network. Each stroke is acknowledged by two of them.
#pragma once

#include <gtest/gtest.h>

#include <algorithm>
#include <array>
#include <functional>
#include <map>

#include "../../store/fixture.h"
#include "cli/backup/backup_upkeep.h"
#include "model/deleted_channels.h"
#include "model/removal_marks.h"
#include "store/common/backup_reader.h"
#include "wire/mesh_codec.h"

namespace inkmesh::cli {

struct StoredNode {
  store::TemporaryFolder folder;
  std::unique_ptr<store::TableStore> store = store::open_lmdb(folder);
  bool is_up = true;
  bool is_resyncing = false;
};

class StoredCluster {
 public:
  static constexpr TimeUs kDayUs = TimeUs{86'400} * 1'000'000;

  /// At `node`, with a copy at the next one.
  StrokePtr draw(std::size_t node, const Channel& channel, const std::string& data = "{}", RangeSet removes = {}) {
    const Origin origin = id_of(node) + "~0000000" + std::to_string(node);
    std::vector<Append::Item>& log = logs[channel][origin];
    StrokePtr stroke = store::make_stroke(channel, origin, log.size() + 1, data);
    if (!removes.empty()) stroke = store::removing(stroke, std::move(removes), false);
    log.push_back({stroke, next_running_hash(log.empty() ? 0 : log.back().running_hash, *stroke)});
    catch_up(node, channel);
    catch_up((node + 1) % 3, channel);
    return stroke;
  }
  StrokePtr replace(std::size_t node, const Stroke& old, bool is_permanent = false) {
    RangeSet removes({{old.origin, {{old.seq, old.seq}}}});
    if (is_permanent) core::add_marked(removes, core::kExpunged);
    return draw(node, old.channel, "{}", std::move(removes));
  }
  void delete_drawing(const Channel& channel) {
    draw(0, kDeletionsChannel, core::DeletedChannels::deletion_of(channel));
    catch_up(2, kDeletionsChannel);
  }
  void catch_up(std::size_t node, const Channel& channel) {
    store::TableStore& store = *nodes.at(node).store;
    Append append;
    for (const auto& [origin, log] : logs[channel])
      append.items.insert(append.items.end(), log.begin() + static_cast<std::ptrdiff_t>(store.head(channel, origin)),
                          log.end());
    EXPECT_EQ(store::write(store, append).result, store::WriteResult::ok);
  }
  void compact(std::size_t node, const Channel& channel, bool keeps_history = true) {
    Compact compaction{0, channel, {}, 0, 0, keeps_history ? 1U : 0U};
    for (const auto& [origin, log] : logs[channel])
      compaction.upto.set(origin, nodes.at(node).store->head(channel, origin));
    EXPECT_TRUE(nodes.at(node).store->compact(compaction).done);
  }
  void wipe(std::size_t node) {
    nodes.at(node).store.reset();
    std::filesystem::remove_all(nodes.at(node).folder.path());
    nodes.at(node).store = store::open_lmdb(nodes.at(node).folder);
  }

  /// As a new process would: it knows only what is stored.
  CopyReport back_up(TimeUs now_us = 100 * kDayUs) {
    const CallCluster call = [this](const BackupRequest& request) {
      before_call(request);
      BackupAnswer answer = answer_to(wire::decode_backup_request(wire::encode(request)).value());
      tamper(answer);
      return wire::decode_backup_answer(wire::encode(answer)).value();
    };
    const ShowProgress show = [](double, const std::string&) {};
    Manifest manifest = decode_manifest(backup->meta()[kManifestEntry]).value();
    CopyReport report = BackupCopier(call, *backup, manifest, show).run([] {});
    BackupUpkeep(call, report.cluster, *backup, now_us, show).run();
    backup->put_meta({manifest.entry()});
    return report;
  }
  Strokes backed_up(const Channel& channel, Read::Removed removed = Read::Removed::none) const {
    Read read = store::read_of(channel);
    read.removed = removed;
    return backup->read(read).strokes;
  }

  std::array<StoredNode, 3> nodes;
  std::map<Channel, std::map<Origin, std::vector<Append::Item>>> logs;
  std::vector<KeepRule> keep;
  std::size_t page_bytes = kBackupPageBytes;
  std::size_t listed = 0;  ///< channels in all pages so far
  std::function<void(const BackupRequest&)> before_call = [](const BackupRequest&) {};
  std::function<void(BackupAnswer&)> tamper = [](BackupAnswer&) {};
  store::TemporaryFolder folder;
  std::unique_ptr<store::TableStore> backup = store::open_lmdb(folder);

 private:
  static NodeId id_of(std::size_t node) {
    return "ws" + std::to_string(node);
  }

  BackupAnswer answer_to(const BackupRequest& request) {
    using Quality = SurveyAnswer::Quality;
    BackupAnswer answer{1, 1};
    answer.keep = keep;
    unsigned whole = 0;
    for (StoredNode& node : nodes) {
      BackupAnswer::Node& entry = answer.nodes.emplace_back(BackupAnswer::Node{id_of(answer.nodes.size())});
      const auto& asked = request.nodes;
      if (!node.is_up || (!asked.empty() && std::count(asked.begin(), asked.end(), entry.id) == 0)) continue;
      entry.quality = node.is_resyncing ? Quality::partial : Quality::whole;
      if (!node.is_resyncing) answer.complete = ++whole >= 2;
      if (const auto* const copies = std::get_if<CopiesWanted>(&request.question)) {
        listed += answer.findings.emplace<CopyPage>(node.store->copies(*copies).value()).entries.size();
      } else {
        store::BackupReader reader(*node.store, [](DamageFound&&) { ADD_FAILURE() << "no store is damaged"; });
        answer.findings = reader.read(std::get<StrokesWanted>(request.question), page_bytes);
      }
    }
    return answer;
  }
};

}  // namespace inkmesh::cli
