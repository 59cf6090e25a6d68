#include "node/status/backup_record.h"

#include <algorithm>
#include <charconv>
#include <sstream>
#include <string_view>

namespace inkmesh::node {
namespace {

/// Two figures make the name of a file. Each is its value plus 1, or 0 if it is missing.
constexpr std::size_t kFigureDigits = kFileNameBytes / 2;

std::string encode_figure(std::optional<std::uint64_t> figure) {
  const std::string digits = std::to_string(figure ? *figure + 1 : 0);
  return std::string(kFigureDigits - digits.size(), '0') + digits;
}

std::optional<std::uint64_t> decode_figure(std::string_view digits) {
  std::uint64_t number = 0;
  const char* const end = digits.data() + digits.size();
  if (std::from_chars(digits.data(), end, number).ptr != end || number == 0 || number > kNumberMax) return std::nullopt;
  return number - 1;
}

}  // namespace

Question question_with(const BackupNotice& notice) {
  StrokesWanted wanted;
  wanted.items.push_back(
      {file_channel(kDeletionsChannel, encode_figure(notice.age_s) + encode_figure(notice.warn_after_s))});
  return wanted;
}

std::optional<BackupNotice> backup_notice_in(const Question& question) {
  const auto* const wanted = std::get_if<StrokesWanted>(&question);
  if (wanted == nullptr || wanted->items.size() != 1) return std::nullopt;
  const std::string_view channel = wanted->items.front().channel;
  if (drawing_of(channel) != kDeletionsChannel || channel.size() != kDeletionsChannel.size() + 1 + kFileNameBytes)
    return std::nullopt;
  const std::string_view figures = channel.substr(kDeletionsChannel.size() + 1);
  return BackupNotice{decode_figure(figures.substr(0, kFigureDigits)), decode_figure(figures.substr(kFigureDigits))};
}

BackupRecord BackupRecord::decode(const std::string& text) {
  BackupRecord record;
  std::istringstream fields(text);
  return fields >> record.time_s >> record.warn_after_s >> record.cluster_id ? record : BackupRecord();
}

MetaEntry BackupRecord::entry() const {
  return {kEntry, std::to_string(time_s) + ' ' + std::to_string(warn_after_s) + ' ' + cluster_id};
}

BackupRecord BackupRecord::of_cluster(const std::string& id) const {
  return id == cluster_id ? *this : BackupRecord{id};
}

void BackupRecord::take(const BackupNotice& notice, std::uint64_t now_s) {
  // A date in the future comes from a clock that was wrong.
  if (notice.age_s) time_s = std::max(time_s > now_s ? 0 : time_s, now_s - std::min(now_s, *notice.age_s));
  warn_after_s = notice.warn_after_s.value_or(warn_after_s);
}

}  // namespace inkmesh::node
