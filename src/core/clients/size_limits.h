// The size limits of drawings. A node refuses a client's stroke that would take a drawing past its limit, as far as the node knows. Strokes
// from peers and backups are never refused.
//
// A home has the whole drawing. Another node may lack most of it, so homes tell all peers when a drawing passes its limit, with each further
// sixteenth of it, and when it has room again.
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

  /// The limit in bytes that `more_bytes` would exceed; 0: they fit.
  std::uint64_t exceeded_by(const ChannelLog& log, std::uint64_t more_bytes, Allowance allowance) const;
  /// The drawing takes more than half of its limit, so somebody may be waiting for the room that a removal makes.
  bool is_tight(const ChannelLog& log) const;

  /// After the drawing has grown or shrunk here.
  void review(const ChannelLog& log);
  void on_report(NodeIx peer, const SizeReport& report);

 private:
  struct Report {
    NodeIx home = 0;
    std::uint32_t session = 0;  ///< in a later one, the news of free room may have been lost
    std::uint64_t bytes = 0;
  };

  std::uint64_t limit_of(const ChannelLog& log) const;
  std::uint64_t reported_bytes(const ChannelLog& log) const;

  std::vector<SizeRule> rules_;
  std::map<Channel, Report, std::less<>> full_;  ///< the last report of each drawing that was at or past its limit
};

}  // namespace inkmesh::core
