// A back end that keeps an index of all drawings by the rules of docs/apps/back_ends.md. It asks any node, loses answers, and reads
// the lists now and then. It reports to the checker when a page that is called complete lacks an acknowledged stroke.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <string>

#include "random.h"
#include "services/surveys/surveys.h"
#include "world.h"

namespace inkmesh::sim {

class BackEnd {
 public:
  /// Begins to follow the feed. The world must not run after the end of this object.
  BackEnd(World& world, Random random);
  BackEnd(const BackEnd&) = delete;
  BackEnd& operator=(const BackEnd&) = delete;

  /// After the cluster has converged: runs the world until the index has every stored stroke and every deletion, or reports to the
  /// checker what it lacks. Then the back end stops.
  void finish();

 private:
  struct Listing {
    SimUs begun = 0;
    bool is_complete = true;
    std::set<Channel> channels = {};
  };

  void act();
  SimNode& any_node();
  void ask_for_changes();
  void take(const surveys::FeedPage& page);
  void read(const Channel& channel, std::uint64_t entries);
  void ask_for_names(const std::shared_ptr<Listing>& listing, const Channel& after);
  /// For people. Empty: nothing.
  std::string lack(const std::map<Channel, Cursor>& stored) const;

  World& world_;
  Random random_;
  bool is_stopped_ = false;
  Cursor cursor_;
  std::uint64_t last_request_ = 0;
  SimUs ask_again_at_ = 0;
  SimUs complete_since_ = 0;        ///< when it asked for the last page that was complete, and had no more behind it
  std::map<Channel, Cursor> rows_;  ///< by the last complete read
  std::map<Channel, std::uint64_t> work_;   ///< with the number of the last entry
  std::map<Channel, SimUs> read_again_at_;  ///< for the open reads, whose answers may be lost
  std::uint64_t entries_ = 0;
  std::set<std::string> deleted_;  ///< ids
};

}  // namespace inkmesh::sim
