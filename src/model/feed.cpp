#include "model/feed.h"

#include <algorithm>
#include <utility>

#include "base/hex.h"
#include "base/room_escape.h"
#include "base/text.h"
#include "inkmesh/access.h"
#include "model/deleted_channels.h"
#include "model/state_hash.h"

namespace inkmesh::core {

std::uint64_t FeedNumbers::next(const Epoch& process) {
  if (ends_.empty() || ends_.back().process != process) ends_.push_back({process, last().number});
  if (ends_.size() > kProcessesMax) ends_.erase(ends_.begin());
  return ++ends_.back().number;
}

bool FeedNumbers::has_passed(const FeedPosition& position) const {
  if (position.number == kNumberMax) return true;  // stands for the current end of any store's feed
  if (position.number == 0) return true;
  return std::any_of(ends_.begin(), ends_.end(), [&position](const FeedPosition& end) {
    return end.process == position.process && position.number <= end.number;
  });
}

FeedNumbers FeedNumbers::after(std::uint64_t losses) const {
  if (losses == 0) return *this;
  std::vector<FeedPosition> renamed = ends_;
  for (FeedPosition& end : renamed)
    end.process = epoch_from_bits(mix(channel_hash(end.process) ^ losses));
  return FeedNumbers(std::move(renamed));
}

bool is_listed(std::string_view channel) {
  return is_document(channel) || (channel != kDeletionsChannel && drawing_of(channel) == channel);
}

std::uint64_t version_of(const Cursor& cursor) {
  std::uint64_t version = 0;
  for (const auto& [origin, seq] : cursor.seqs())
    version ^= head_hash(origin, seq, 0);
  return version;
}

std::string version_text(std::uint64_t version) {
  return hex_of(version, 2 * sizeof version);
}

DrawingEntry entry_of(const std::vector<StoredHead>& heads) {
  DrawingEntry entry{heads.front().channel};
  Cursor cursor;
  for (const StoredHead& head : heads) {
    cursor.set(head.origin, head.seq);
    entry.ts = std::max(entry.ts, head.ts);
  }
  entry.version = version_of(cursor);
  return entry;
}

DrawingEntry entry_of_deletion(std::string_view name) {
  return {{}, 0, 0, std::string(name.substr(name.size() - kDrawingIdBytes))};
}

std::string id_text(const DrawingEntry& entry) {
  const std::string id =
      entry.channel.empty() ? entry.deleted_id : entry_of_deletion(DeletedChannels::name_of(entry.channel)).deleted_id;
  return DeletedChannels::deletion_with(id).substr(1, 2 * kDrawingIdBytes);
}

bool passes_filter(std::string_view channel, std::string_view prefix) {
  if (prefix.empty() || !is_document(channel)) return starts_with(channel, prefix);
  const std::optional<std::string> room = room_in(drawing_of(channel));
  return !room || starts_with(*room, prefix);
}

std::string channel_prefix_of(const NamesWanted& wanted) {
  return wanted.of_documents ? escaped_room(wanted.prefix) : wanted.prefix;
}

bool is_kind_of(const NamesWanted& wanted, std::string_view channel) {
  return is_listed(channel) && is_document(channel) == wanted.of_documents;
}

void keep_largest(std::vector<DrawingEntry>& entries, std::size_t count) {
  std::sort(entries.begin(), entries.end(), [](const DrawingEntry& a, const DrawingEntry& b) {
    return a.bytes != b.bytes ? a.bytes > b.bytes : a.channel < b.channel;
  });
  entries.resize(std::min(entries.size(), count));
}

ConnectionEntry connection_entry(const ClientName& client, std::string_view user, std::vector<Channel> open) {
  const std::size_t count = open.size();
  std::sort(open.begin(), open.end());
  open.resize(std::min(count, kOpenChannelsListedMax));
  return {client, std::string(user), std::move(open), count};
}

std::size_t bytes_max_of(const Question& question) {
  std::size_t bytes = 0;
  if (const auto* const strokes = std::get_if<StrokesWanted>(&question)) {
    for (const StrokesWanted::Item& item : strokes->items)
      bytes += cursor_bytes_max(item.channel, item.after);
  }
  if (const auto* const given = std::get_if<LogsGiven>(&question)) {
    for (const GivenLog& log : given->logs) {
      bytes += 2 * cursor_bytes_max(log.channel, {});
      for (const StrokePtr& stroke : log.strokes)
        bytes += stroke_bytes(*stroke);
    }
  }
  if (const auto* const history = std::get_if<HistoryGiven>(&question)) {
    for (const AgedStroke& aged : history->strokes)
      bytes += stroke_bytes(*aged.stroke);
  }
  return bytes;
}

std::size_t bytes_max_of(const Findings& findings) {
  if (std::holds_alternative<BackupNoted>(findings)) return 0;
  if (const auto* const status = std::get_if<StatusReport>(&findings)) return status->json.size();
  std::size_t bytes = 0;
  if (const auto* const copies = std::get_if<CopyPage>(&findings)) {
    for (const StoredCopy& copy : copies->entries)
      bytes += cursor_bytes_max(copy.channel, copy.heads);
    return bytes;
  }
  if (const auto* const page = std::get_if<StrokePage>(&findings)) {
    for (const Strokes& strokes : page->entries) {
      for (const StrokePtr& stroke : strokes)
        bytes += stroke_bytes(*stroke);
    }
    return bytes + page->entries.size();
  }
  if (const auto* const receipt = std::get_if<HistoryReceipt>(&findings))
    return receipt->homes.size() * (kNodeIdBytesMax + 1);
  constexpr std::size_t numbers_bytes = 32;
  if (const auto* const receipts = std::get_if<Receipts>(&findings)) {
    for (const LogReceipt& receipt : receipts->logs)
      bytes += numbers_bytes + receipt.home.size() + receipt.lost.size() * sizeof(NumberRange);
    return bytes;
  }
  constexpr std::size_t entry_bytes = kFileChannelBytesMax + numbers_bytes;
  constexpr std::size_t connection_bytes = kClientBytesMax + kUserBytesMax + kOpenChannelsListedMax * entry_bytes;
  if (const auto* const changes = std::get_if<ChangePage>(&findings)) return changes->entries.size() * entry_bytes;
  if (const auto* const sizes = std::get_if<SizePage>(&findings)) return sizes->names.entries.size() * entry_bytes;
  return std::get<ConnectionPage>(findings).entries.size() * connection_bytes;
}

}  // namespace inkmesh::core
