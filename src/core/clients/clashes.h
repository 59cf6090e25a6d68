// Publishes the stroke of a clash again (model/duplicates.h), so that readers draw it:
//
//   Duplicates::clashes() --> the stroke is read --> its new op is looked up --> appended with that op --> committed
//
// Each node that has both strokes does so. They derive the same op, so readers draw the result once.
#pragma once

#include <functional>
#include <set>
#include <tuple>
#include <utility>

#include "core/clients/publish.h"
#include "core/log/basics.h"
#include "model/duplicates.h"

namespace inkmesh::core {

class Clashes : Basics {
 public:
  /// `on_settled`: a clash of the channel has needed no new stroke.
  Clashes(const Basics& basics, Publisher& publisher, std::function<void(ChannelLog&)> on_settled)
      : Basics(basics), publisher_(publisher), on_settled_(std::move(on_settled)) {}

  /// Begins with the first clashes of the channel, unless they are under way.
  void publish(ChannelLog& log);

 private:
  using Clash = Duplicates::Clash;

  void on_read(const ChannelRef& log, const Clash& clash, const ReadDone& done);
  /// `stroke`: to be published again. Null: nothing is needed.
  void end(const ChannelRef& log, const Clash& clash, const StrokePtr& stroke);

  Publisher& publisher_;
  const std::function<void(ChannelLog&)> on_settled_;
  std::set<std::tuple<ChannelRef, ClientName, Op>> at_store_;  ///< by the new op
};

}  // namespace inkmesh::core
