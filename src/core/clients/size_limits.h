// How large drawings may become. A node refuses a client's stroke that would take a drawing past its size limit, as far as the node knows.
// While its store is nearly full, it also refuses additions to large drawings, so that the last room goes to all the others. Strokes from
// peers and backups are never refused.
//
// A home has the whole drawing. Another node may lack most of it, so homes report to those nodes whenever a drawing changes that is past
// its limit or has no room, and when it has room again. One home without room stops nothing at other nodes, because it has a stand-in.
#pragma once

#include <cstdint>
#include <map>
#include <utility>
#include <vector>

#include "core/log/basics.h"
#include "inkmesh/config.h"
#include "inkmesh/event.h"

namespace inkmesh::core {

class SizeLimits : Basics {
 public:
  SizeLimits(const Basics& basics, std::vector<SizeRule> rules) : Basics(basics), rules_(std::move(rules)) {}

  void set_rules(const std::vector<SizeRule>& rules);
  /// See StoreFill::drawing_bytes_max.
  void set_room(std::uint64_t drawing_bytes_max);

  /// The limit in bytes that `more_bytes` would exceed; 0: they fit.
  std::uint64_t exceeded_by(const ChannelLog& log, std::uint64_t more_bytes, Allowance allowance) const;
  /// False if the drawing would be too large for this node's store, or is too large for the stores of all its homes.
  bool has_room(const ChannelLog& log, std::uint64_t more_bytes) const;
  /// The drawing takes more than half of its limit or has no room, so somebody may be waiting for the room that a removal makes.
  bool is_tight(const ChannelLog& log) const;

  /// After the drawing has grown or shrunk here.
  void review(const ChannelLog& log);
  void on_report(NodeIx peer, const SizeReport& size);

 private:
  struct Report {
    NodeIx home = 0;
    std::uint32_t session = 0;  ///< in a later one, the news of free room may have been lost
    std::uint64_t bytes = 0;
  };

  std::uint64_t limit_of(const ChannelLog& log) const;
  std::uint64_t reported_bytes(const ChannelLog& log) const;
  bool fits_store(std::uint64_t bytes) const {
    return drawing_bytes_max_ == 0 || bytes <= drawing_bytes_max_;
  }
  void report(const SizeReport& size);

  std::vector<SizeRule> rules_;
  std::map<Channel, Report, std::less<>> full_;  ///< the last report of each drawing that was at or past its limit
  std::uint64_t drawing_bytes_max_ = 0;
  /// The drawings for which this node has reported SizeReport::kNoRoom, with their sizes.
  std::map<Channel, std::uint64_t, std::less<>> stopped_;
  /// The same reports of other homes, by drawing and home, with their sessions.
  std::map<std::pair<Channel, NodeIx>, std::uint32_t> stopped_at_;
};

}  // namespace inkmesh::core
