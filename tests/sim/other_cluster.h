// A second cluster with the same node ids and channel names, whose addresses get mixed up with those of the cluster under test. Its clients
// draw and delete all the time. No stroke of one cluster may reach a store of the other, and a deletion is a stroke.
#pragma once

#include <deque>
#include <memory>
#include <optional>
#include <set>
#include <vector>

#include "random.h"
#include "world.h"

namespace inkmesh::sim {

class OtherCluster {
 public:
  /// `live`: the cluster under test. It takes the observers of its nodes, and must outlive this object.
  OtherCluster(World& live, Random random);

  /// Before start(): the stores are backups of the live ones.
  void copy_stores();
  /// Before start(): the file has the live address for that node, so the cluster has no such node of its own.
  void keep_live_address(NodeIndex node);
  /// From now on it runs along with the live cluster.
  void start();
  /// Its node answers at the address of the live one. `calls_back`: that node's file has the live addresses of the others, too.
  void take_address(NodeIndex node, bool calls_back);
  /// The operator corrects the addresses, and stops this cluster. Reports to the live checker if a stroke has crossed.
  void end();

  /// Makes one of these mistakes at a random time of the first phase.
  void act_at_random();

  World& world() {
    return *own_;
  }
  /// Reports to the live checker if a stroke has crossed.
  void check();

 private:
  /// A connection from a node of one cluster to a node of the other, and the gossip in the opposite direction.
  struct Crossing {
    World* from_world;
    NodeIndex from;
    World* to_world;
    NodeIndex to;
    Origin caller = {};  ///< the processes at its ends; empty: it is down
    Origin callee = {};
    bool is_answered = false;
    bool is_accepted = false;
    SimUs next_hello = 0;
  };
  /// Passes the effects of one cluster's nodes to the crossings.
  class Tap : public TurnObserver {
   public:
    Tap(OtherCluster& owner, World& world);
    void turn_begins(NodeIndex /*node*/, const std::vector<Event>& /*events*/) override {}
    void turn_ended(NodeIndex node, const Effects& effects) override;

    std::set<Origin> origins;  ///< of the processes that have run since start()

   private:
    OtherCluster& owner_;
    World& world_;
  };

  void cross(World& from_world, NodeIndex from, World& to_world, NodeIndex to);
  void advance();
  void use();
  static void keep_up(Crossing& crossing);
  static void break_off(Crossing& crossing);
  static void carry_call(Crossing& crossing, const Effect& effect);
  static void carry_answer(Crossing& crossing, const Effect& effect);
  static bool has_id(World& world);

  World& live_;
  Random random_;
  std::unique_ptr<World> own_;
  Tap live_tap_;
  Tap own_tap_;
  std::deque<Crossing> crossings_;
  std::vector<std::vector<StoredHead>> copied_;  ///< the heads with which its stores began
  SimUs started_at_ = 0;                         ///< on the live clock
  bool is_running_ = false;
  bool is_over_ = false;
};

}  // namespace inkmesh::sim
