// Reads and changes the shapes of drawings for HTTP requests.
//
// The service reads a drawing's history page by page, as a client would, and keeps its shapes for a minute. So a later request reads only
// the new strokes. Each request is answered from a read that began after its arrival. A thread of its own does all work that grows with
// the drawing, and the loop only passes pages and strokes on.
//
//            a request waits             the core answers                  the thread has added the page, and
//   idle --------------------> asking ---------------------> working ---> has answered requests if it was the last one ---> idle
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <vector>

#include "node/service.h"
#include "server/fair_thread.h"
#include "services/shapes/present_shapes.h"
#include "services/shapes/shape_answers.h"
#include "services/shapes/shape_routes.h"
#include "services/shapes/shape_writes.h"

namespace inkmesh::node {

class ShapeService : public Service {
 public:
  explicit ShapeService(Host& host);

  bool take_request(server::ServiceRequest& request) override;
  void on_demand(const server::AnswerDemand& demand) override;
  bool take_effect(Effect& effect) override;
  MonotonicMs next_ms() const override;
  void run() override;

 private:
  struct Waiting {
    ShapeRequest request;
    MonotonicMs until_ms = 0;  ///< then the server has answered
    std::uint64_t asks = 0;    ///< `asks_` at its arrival
  };
  struct Drawing {
    enum class Phase { idle, asking, working };

    Phase phase = Phase::idle;
    /// Only the thread reads, changes and frees it.
    std::shared_ptr<shapes::PresentShapes> present = std::make_shared<shapes::PresentShapes>();
    Cursor cursor;
    std::size_t bytes = 0;   ///< of `present`
    bool is_loaded = false;  ///< some page was the last one
    MonotonicMs expires_ms = 0;
    std::uint64_t ask = 0;        ///< `asks_` when the core was asked
    std::deque<Waiting> waiting;  ///< the server's ClientMemory counts them
  };
  using Drawings = std::map<Channel, Drawing>;
  /// Goes to the thread, and comes back.
  struct Work {
    HistoryPage page;
    std::vector<Waiting> due = {};
    std::vector<ShapeAnswer> answers = {};  ///< for the first of `due`
    std::size_t bytes = 0;                  ///< of the drawing's shapes afterwards
  };

  ConnId new_conn();
  void begin(ShapeRequest&& request);
  /// Reads the next page if a request waits.
  void go_on(Drawings::iterator drawing);
  void ask(Drawings::iterator drawing);
  void on_page(Drawings::iterator drawing, HistoryPage&& page);
  void on_error(Drawings::iterator drawing, const SendError& error);
  /// On the thread.
  void work(Work& work, shapes::PresentShapes& present, TimeUs now);
  void on_worked(Work& work);

  void refuse_all(Drawing& drawing, const server::HttpResponse& response);
  /// Drops the requests that the server has answered with a 503.
  void drop_answered(Drawing& drawing);
  void set_bytes(Drawing& drawing, std::size_t bytes);
  /// The next read begins at the first stroke.
  void forget_shapes(Drawing& drawing);
  /// The drawing must be idle.
  Drawings::iterator drop(Drawings::iterator drawing);
  std::size_t bytes_max() const;
  void make_room(Drawing& grown);
  void expire();

  Host& host_;
  Drawings drawings_;
  std::deque<Channel> to_ask_;       ///< drawings that are `asking`, until the next run()
  std::map<ConnId, Channel> asked_;  ///< by the connection of the question
  std::uint64_t asks_ = 0;
  ConnId conns_ = 0;
  std::size_t bytes_ = 0;  ///< of all drawings
  MonotonicMs expire_ms_ = 0;
  ShapeWrites writes_;
  ShapeAnswers answers_;                 ///< only for the thread
  server::FairThread thread_{"shapes"};  ///< last, so that it ends first
};

}  // namespace inkmesh::node
