#include "cli/backup/manifest.h"

#include <charconv>

#include "base/json_writer.h"
#include "base/text.h"
#include "cli/common/json_slice.h"
#include "config/config_values.h"
#include "model/feed.h"

namespace inkmesh::cli {
namespace {

constexpr std::uint64_t kBackupFormat = 1;

std::optional<CopyPosition> decode_position(const NodeId& node, std::string_view json) {
  const auto fields = slice_object(json);
  if (!fields || !valid_node_id(node)) return std::nullopt;
  CopyPosition position{fields->flag("scanned"),
                        fields->text("scanned_upto"),
                        {fields->text("process"), fields->number("number").value_or(0)}};
  const auto& [process, number] = position.feed;
  const bool is_in_feed =
      number == 0 ? process.empty() : number <= kNumberMax && valid_origin(make_origin(node, process));
  if (!is_in_feed || (!position.scanned_upto.empty() && !valid_channel(position.scanned_upto))) return std::nullopt;
  return position;
}

}  // namespace

MetaEntry Manifest::entry() const {
  JsonWriter json;
  json.begin_object().member("format", kBackupFormat).member("cluster", cluster_text(cluster));
  json.member("began", began_us).member("complete", complete_us).member("lost", lost);
  if (after_loss_us != 0) json.member("after_loss", after_loss_us);
  json.member("unreported_lost", unreported_lost).key("reset").begin_object();
  for (const NodeId& node : reset)
    json.member(node, true);
  json.end_object().key("nodes").begin_object();
  for (const auto& [node, position] : positions) {
    json.key(node).begin_object().member("scanned", position.is_scanned).member("scanned_upto", position.scanned_upto);
    json.member("process", position.feed.process).member("number", position.feed.number).end_object();
  }
  return {kManifestEntry, json.end_object().end_object().take()};
}

std::string Manifest::coverage() const {
  return "every acknowledged stroke that was on the nodes at " + backup_time_text(complete_us) +
         (lost == 0 ? "" : ", except " + counted(lost, "stroke") + " that the cluster had lost");
}

std::optional<Manifest> decode_manifest(std::string_view text) {
  if (text.empty()) return Manifest();
  const auto fields = slice_object(text);
  if (!fields || fields->number("format") != kBackupFormat) return std::nullopt;
  Manifest manifest{0, fields->number("began").value_or(0), fields->number("complete").value_or(0),
                    fields->number("lost").value_or(0)};
  const std::string cluster = fields->text("cluster");
  std::from_chars(cluster.data(), cluster.data() + cluster.size(), manifest.cluster, 16);
  const auto nodes = slice_object(fields->raw("nodes"));
  if (!nodes || cluster != cluster_text(manifest.cluster)) return std::nullopt;
  for (const auto& [node, json] : nodes->members()) {
    const std::optional<CopyPosition> position = decode_position(node, json);
    if (!position) return std::nullopt;
    manifest.positions[node] = *position;
  }
  manifest.unreported_lost = fields->number("unreported_lost").value_or(0);
  manifest.after_loss_us = fields->number("after_loss").value_or(0);
  if (const auto reset = slice_object(fields->raw("reset"))) {
    for (const auto& [node, json] : reset->members()) {
      if (!valid_node_id(node)) return std::nullopt;
      manifest.reset.insert(node);
    }
  }
  return manifest;
}

std::string cluster_text(std::uint64_t cluster) {
  return core::version_text(cluster);
}

std::string backup_time_text(TimeUs time_us) {
  return config::format_time(static_cast<std::int64_t>(time_us / 1'000'000));
}

}  // namespace inkmesh::cli
