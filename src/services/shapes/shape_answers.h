// What a request gets from the present shapes of its drawing: a response, or strokes to publish first.
#pragma once

#include <cstddef>
#include <utility>
#include <vector>

#include "inkmesh/event.h"
#include "server/http_messages.h"
#include "services/shapes/present_shapes.h"
#include "services/shapes/shape_routes.h"
#include "services/shapes/shape_steps.h"

namespace inkmesh::node {

struct ShapeAnswer {
  ConnId conn = 0;
  server::HttpResponse response;
  /// Without `conn`. The response is due once all are acknowledged.
  std::vector<Publish> publishes = {};

  /// An estimate of its memory.
  std::size_t bytes() const;
};

class ShapeAnswers {
 public:
  /// `author`: a client name that no other process has ever had.
  explicit ShapeAnswers(ClientName author) : author_(std::move(author)) {}

  /// `complete`: no acknowledged stroke is missing in `present`.
  ShapeAnswer answer(const ShapeRequest& request, const shapes::PresentShapes& present, bool complete, TimeUs now);

 private:
  std::vector<Publish> publishes_of(std::vector<shapes::Step::Part>&& parts, const ShapeRequest& request) const;

  const ClientName author_;
  shapes::StepPlanner planner_;
};

}  // namespace inkmesh::node
