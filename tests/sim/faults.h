// The faults of the first phase, at times and places that the options and the seed decide.
#pragma once

#include <memory>
#include <vector>

#include "options.h"
#include "random.h"
#include "world.h"

namespace inkmesh::sim {

class Faults {
 public:
  /// Schedules the first fault of each kind. Each one schedules the next until end().
  Faults(World& world, Random random);

  /// Repairs links, stores and clocks, and starts all nodes but the one that is lost for good.
  void end();

 private:
  using Fault = void (Faults::*)();
  void repeat(SimUs every_us, Fault fault);
  void crash();
  void crash_machine();
  void partition();
  void cut_one_way();
  void reset();
  void choke();
  void pause();
  void cut_client();
  void fill_store();
  void refuse_write();
  void hang_disk();
  void heal_disk(NodeIndex node);
  void damage();
  void lose_stroke();
  void impair();
  void jump_clock();
  void back_up();
  NodeIndex any_node();
  void restart_later(NodeIndex node);
  /// Crashes one node and starts one that is down, while `refilled` collects its strokes.
  void swap(NodeIndex refilled);
  /// See Options::sets_disk_back. The node is about to start.
  void set_back(NodeIndex node);
  /// An empty store would rightly wait for that node, because it reaches no member.
  bool leaves_only_new_stores(NodeIndex lost) const;
  void lose_one_for_good();

  World& world_;
  const Options& options_;
  Random random_;
  std::vector<std::shared_ptr<const store::MemoryStore::Backup>> backups_;  ///< the latest of each node
  unsigned lost_ = 0;                                                       ///< strokes
  bool has_set_back_ = false;
  bool over_ = false;
};

}  // namespace inkmesh::sim
