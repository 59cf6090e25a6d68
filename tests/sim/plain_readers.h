// Checks readers that get only what is painted: plain streams, and pages that scroll back.
#pragma once

#include <cstddef>
#include <cstdint>
#include <list>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "random.h"
#include "world.h"

namespace inkmesh::sim {

/// Appends what it gets, and resumes with its last id as an EventSource does. It must outlive the run.
class PlainReader : public ServerUser {
 public:
  PlainReader(World& world, Channel channel, StartAt start = {})
      : world_(world), channel_(std::move(channel)), start_(std::move(start)) {}

  /// Leaves its node, and resumes at this one, which must be up. It takes at most `events_max` events there.
  void connect(NodeIndex node, std::size_t events_max = SIZE_MAX);
  void close();

  const Channel& channel() const {
    return channel_;
  }
  const Strokes& shown() const {
    return shown_;
  }
  /// The places of shown strokes that a later node of the reader lacked. That node could not know their copies.
  const std::set<std::string>& unknown_later() const {
    return unknown_later_;
  }
  const Cursor& id() const {
    return start_.cursor;
  }
  /// On this connection, it has been told that its history is complete.
  bool is_complete() const {
    return is_complete_;
  }
  std::size_t removals_told() const {
    return removals_told_;
  }
  const std::optional<ErrorCode>& error() const {
    return error_;
  }

  const ClientName& name() const override {
    return name_;
  }
  SimUs us_per_kib() const override {
    return 0;
  }
  void receive(std::uint64_t session, const Effect& effect) override;
  void lost(std::uint64_t /*session*/) override {}

 private:
  World& world_;
  const ClientName name_ = "plain";
  const Channel channel_;
  StartAt start_;
  SimNode* node_ = nullptr;
  unsigned node_starts_ = 0;
  ConnId conn_ = 0;
  std::size_t events_left_ = 0;
  Strokes shown_;
  std::set<std::string> unknown_later_;
  bool is_complete_ = false;
  std::size_t removals_told_ = 0;
  std::optional<ErrorCode> error_;
};

/// Such readers, which keep changing their nodes while faults happen. It must outlive the run.
class PlainReaders {
 public:
  PlainReaders(World& world, Random random);

  /// For a cluster that has converged. The readers of the run must have got each stroke once. New readers and pages must get exactly
  /// what a full reader paints.
  void check_end();

 private:
  void move_one();
  std::optional<NodeIndex> pick_node();
  void check_channel(const Channel& channel);

  World& world_;
  Random random_;
  std::list<PlainReader> movers_;
  std::list<PlainReader> newcomers_;
};

/// The strokes of all pages of `count`, from the newest to the oldest page. Nothing: a page was not answered.
std::optional<Strokes> scroll_back(World& world, NodeIndex node, const Channel& channel, std::uint32_t count);
/// Empty if both have the same strokes in the same order.
std::string difference(const Strokes& got, const Strokes& painted);

}  // namespace inkmesh::sim
