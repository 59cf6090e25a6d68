#include "services/shapes/shape_service.h"

#include <algorithm>
#include <iterator>
#include <string>
#include <utility>
#include <variant>

#include "base/size_text.h"
#include "inkmesh/problem_codes.h"
#include "node/effects.h"
#include "node/http/answers.h"
#include "server/http.h"
#include "server/limits.h"

namespace inkmesh::node {
namespace {

/// The counters of other services' connections stay below it.
constexpr ConnId kFirstShapeConn = conn_as(ConnKind::transfer, ConnId{1} << (kConnKindShift - 1));
/// After that, the drawing is read again from its start, which also finds strokes that a restore has put in place of gaps.
constexpr MonotonicMs kKeepShapesMs = 60'000;
constexpr MonotonicMs kExpireShapesMs = 1'000;
/// The shapes of all drawings may take this part of the node's memory.
constexpr std::uint64_t kShapesMemoryPart = 8;
/// It bounds the time of the walks through all drawings. Requests keep further ones only while they wait.
constexpr std::size_t kShapeDrawingsMax = 1024;
/// What a drawing counts besides its shapes.
constexpr std::size_t kShapeEntryBytes = 4096;
/// Once the answers from one page have that size, further requests wait for the next page.
constexpr std::size_t kShapeAnswersBytes = std::size_t{1} << 20;
constexpr std::size_t kShapeAsksPerRun = 32;

}  // namespace

ShapeService::ShapeService(Host& host)
    : host_(host), writes_(host.answerer()), answers_("shapes-" + host.parts().core.hello().epoch) {}

/// A client's connection may have another request when the answers for the last one come, so the core never gets its id.
ConnId ShapeService::new_conn() {
  return kFirstShapeConn + conns_++;
}

bool ShapeService::take_request(server::ServiceRequest& request) {
  if (auto* const asked = request.as<ShapeRequest>()) {
    begin(std::move(*asked));
  } else if (auto* const done = request.as<std::shared_ptr<Work>>()) {
    on_worked(**done);
  } else {
    return false;
  }
  return true;
}

void ShapeService::on_demand(const server::AnswerDemand& demand) {
  if (demand.bytes != 0) return;
  const auto is_it = [&demand](const Waiting& one) { return one.request.conn == demand.conn; };
  for (auto& [name, drawing] : drawings_) {
    const auto found = std::find_if(drawing.waiting.begin(), drawing.waiting.end(), is_it);
    if (found == drawing.waiting.end()) continue;
    drawing.waiting.erase(found);
    return host_.answer(demand.conn, abandoned_response());
  }
}

bool ShapeService::take_effect(Effect& effect) {
  const ConnId conn = recipient_of(effect);
  if (conn < kFirstShapeConn || conn >= kFirstShapeConn + conns_) return false;
  const auto question = asked_.extract(conn);
  if (question.empty()) {
    writes_.take(conn, effect);
  } else if (auto* const page = std::get_if<HistoryPage>(&effect)) {
    on_page(drawings_.find(question.mapped()), std::move(*page));
  } else {
    on_error(drawings_.find(question.mapped()), std::get<SendError>(effect));
  }
  return true;
}

MonotonicMs ShapeService::next_ms() const {
  if (to_ask_.empty() && !writes_.waits()) return drawings_.empty() && writes_.empty() ? kNoDeadline : expire_ms_;
  return host_.parts().core.behind() || (to_ask_.empty() && writes_.is_throttled()) ? host_.now_ms() + 1 : 0;
}

/// Like the requests of clients, these wait while the core is behind.
void ShapeService::run() {
  if (host_.now_ms() >= expire_ms_) expire();
  const Core& core = host_.parts().core;
  if ((to_ask_.empty() && !writes_.waits()) || core.behind()) return;
  for (std::size_t left = kShapeAsksPerRun; left > 0 && !to_ask_.empty(); --left) {
    ask(drawings_.find(to_ask_.front()));
    to_ask_.pop_front();
  }
  writes_.run([this](Event&& event) { host_.step(std::move(event)); }, core.has_backlog(), host_.now_ms());
}

// ---- reading --------------------------------------------------------------------------------------------------------

void ShapeService::begin(ShapeRequest&& request) {
  const auto drawing = drawings_.try_emplace(request.drawing).first;
  drawing->second.waiting.push_back({std::move(request), host_.now_ms() + server::kHttpAnswerMs, asks_});
  if (drawing->second.phase == Drawing::Phase::idle) go_on(drawing);
}

void ShapeService::go_on(Drawings::iterator drawing) {
  const bool is_needed = !drawing->second.waiting.empty();
  drawing->second.phase = is_needed ? Drawing::Phase::asking : Drawing::Phase::idle;
  if (is_needed) to_ask_.push_back(drawing->first);
}

void ShapeService::ask(Drawings::iterator drawing) {
  Drawing& asked = drawing->second;
  if (asked.is_loaded && host_.now_ms() >= asked.expires_ms) forget_shapes(asked);
  asked.ask = ++asks_;
  const ConnId conn = new_conn();
  asked_.emplace(conn, drawing->first);
  // Removed strokes come as gaps, so what is kept here may be shown to every reader.
  host_.step(HistoryRequest{conn, drawing->first, {StartAt::Kind::cursor, asked.cursor}});
}

void ShapeService::on_page(Drawings::iterator drawing, HistoryPage&& page) {
  Drawing& read = drawing->second;
  read.phase = Drawing::Phase::working;
  read.cursor = std::move(page.cursor);
  if (!read.is_loaded) read.expires_ms = host_.now_ms() + kKeepShapesMs;
  read.is_loaded = read.is_loaded || !page.more;
  drop_answered(read);
  const std::uint64_t share = read.waiting.empty() ? 0 : read.waiting.front().request.share;
  auto given = std::make_shared<Work>(Work{std::move(page)});
  for (; !given->page.more && !read.waiting.empty() && read.waiting.front().asks < read.ask; read.waiting.pop_front())
    given->due.push_back(std::move(read.waiting.front()));
  thread_.run(share, [this, given, present = read.present, now = host_.now().wall_us] {
    work(*given, *present, now);
    host_.parts().inbox.put(server::ServiceRequest::of(given));
  });
}

void ShapeService::on_error(Drawings::iterator drawing, const SendError& error) {
  const bool has_lost_strokes = error.problem == ProblemCode::cursor_mismatch;
  if (has_lost_strokes || error.code == ErrorCode::deleted) forget_shapes(drawing->second);
  if (!has_lost_strokes) refuse_all(drawing->second, response_to(error));
  go_on(drawing);
}

void ShapeService::work(Work& work, shapes::PresentShapes& present, TimeUs now) {
  for (const StrokePtr& entry : std::exchange(work.page.strokes, {}))
    present.add(entry);
  work.bytes = present.bytes();
  for (std::size_t bytes = 0; work.answers.size() < work.due.size() && bytes < kShapeAnswersBytes;) {
    ShapeRequest& request = work.due[work.answers.size()].request;
    bytes += work.answers.emplace_back(answers_.answer(request, present, work.page.complete, now)).bytes();
    request.changes.reset();
  }
}

void ShapeService::on_worked(Work& work) {
  const auto drawing = drawings_.find(work.page.channel);
  for (; work.due.size() > work.answers.size(); work.due.pop_back())
    drawing->second.waiting.push_front(std::move(work.due.back()));
  for (std::size_t at = 0; at < work.answers.size(); ++at) {
    const Waiting& answered = work.due[at];
    if (host_.now_ms() < answered.until_ms) writes_.begin(new_conn(), std::move(work.answers[at]), host_.now_ms());
  }
  set_bytes(drawing->second, kShapeEntryBytes + work.bytes);
  if (bytes_ > bytes_max() || drawings_.size() > kShapeDrawingsMax) make_room(drawing->second);
  go_on(drawing);
}

// ---- memory ---------------------------------------------------------------------------------------------------------

void ShapeService::refuse_all(Drawing& drawing, const server::HttpResponse& response) {
  for (const Waiting& waiting : std::exchange(drawing.waiting, {}))
    host_.answer(waiting.request.conn, server::HttpResponse(response));
}

void ShapeService::drop_answered(Drawing& drawing) {
  std::deque<Waiting>& waiting = drawing.waiting;
  while (!waiting.empty() && host_.now_ms() >= waiting.front().until_ms)
    waiting.pop_front();
}

void ShapeService::set_bytes(Drawing& drawing, std::size_t bytes) {
  bytes_ += bytes - std::exchange(drawing.bytes, bytes);
}

void ShapeService::forget_shapes(Drawing& drawing) {
  set_bytes(drawing, 0);
  drawing.cursor = {};
  drawing.is_loaded = false;
  // Freeing 100,000 shapes takes too long for the loop.
  thread_.run(0, [freed = std::exchange(drawing.present, std::make_shared<shapes::PresentShapes>())] {});
}

ShapeService::Drawings::iterator ShapeService::drop(Drawings::iterator drawing) {
  forget_shapes(drawing->second);
  return drawings_.erase(drawing);
}

std::size_t ShapeService::bytes_max() const {
  return host_.parts().memory_max_bytes / kShapesMemoryPart;
}

/// Drops the oldest idle drawings, and more than necessary, so that the next page does not sort them again. If that is not enough, a
/// drawing that takes more than its part is refused.
void ShapeService::make_room(Drawing& grown) {
  std::vector<Drawings::iterator> idle;
  for (auto next = drawings_.begin(); next != drawings_.end(); ++next) {
    if (next->second.phase == Drawing::Phase::idle) idle.push_back(next);
  }
  std::sort(idle.begin(), idle.end(), [](auto a, auto b) { return a->second.expires_ms > b->second.expires_ms; });
  for (; !idle.empty() && (bytes_ > bytes_max() / 4 * 3 || idle.size() > kShapeDrawingsMax / 2); idle.pop_back())
    drop(idle.back());
  if (bytes_ <= bytes_max() || grown.bytes <= bytes_max() / drawings_.size()) return;
  const std::string reason = "the shapes of this drawing do not fit into the " + format_size(bytes_max()) +
                             " that the node has for shapes. Try again, or raise limits.memory";
  refuse_all(grown, server::http_error(503, reason));
  forget_shapes(grown);
}

void ShapeService::expire() {
  expire_ms_ = host_.now_ms() + kExpireShapesMs;
  writes_.expire(host_.now_ms());
  for (auto next = drawings_.begin(); next != drawings_.end();) {
    Drawing& drawing = next->second;
    drop_answered(drawing);
    next = drawing.phase == Drawing::Phase::idle && host_.now_ms() >= drawing.expires_ms ? drop(next) : std::next(next);
  }
}

}  // namespace inkmesh::node
