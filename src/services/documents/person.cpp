#include "services/documents/person.h"

#include <algorithm>
#include <iterator>
#include <utility>
#include <variant>
#include <vector>

#include "base/close_codes.h"
#include "base/json_writer.h"
#include "inkmesh/problem_codes.h"
#include "services/documents/update_news.h"

namespace inkmesh::node {
namespace {

/// About the memory of a person without its name, also in the server.
constexpr std::size_t kPersonBytes = 2'000;
/// A look at a person counts as the work for so many bytes.
constexpr std::size_t kServeBytes = 1'000;
constexpr std::size_t kUnitedClientsMax = 10'000;
/// A queue has a step 2 for each step 1 that arrived while the previous connection was closing.
constexpr unsigned kOldAnswersMax = 10;
/// About the memory that a range of clocks takes in an open document.
constexpr std::size_t kStoredRangeBytes = 64;
constexpr const char* kNoMemoryForMessages = "long messages of your address take too much memory";

/// Hocuspocus has no error for a stateless message, and a denial would end the room.
told::Stateless stateless_too_long() {
  const std::string limit = std::to_string(kStatelessBytesMax >> 10U) + " KiB";
  JsonWriter json;
  json.begin_object().member("type", "inkmesh.stateless_dropped");
  return {
      json.member("message", "nobody got this stateless message: it may have at most " + limit).end_object().take()};
}

}  // namespace

Person::Person(const Parts& parts, DocumentClient& client, std::string name, PersonId id)
    : context_(parts.context),
      clients_(parts.clients),
      documents_(parts.documents),
      uploads_(parts.uploads),
      to_{client, std::move(name), id},
      download_(context_, clients_, to_),
      held_(context_, client.share),
      seat_(to_) {
  receipts_.restart(1);
  count_memory();
}

// ---- rights ---------------------------------------------------------------------------------------------------------

void Person::take(const Admit& admit) {
  release_held();
  clients_.send(to_, told::Admitted{admit.may_write});
  user_ = admit.user;
  lacks_admin_ = admit.lacks_admin;
  download_.allow_deleted(admit.may_write || admit.is_writers_download);
  const bool is_same = std::exchange(may_write_, admit.may_write) == admit.may_write;
  if (state_ == State::outside) {
    document_ = &documents_.open(admit);
    document_->join(*this);
  } else if (is_same && state_ != State::closing && has_requested_) {
    if (awaits_unfreeze_) wake();
    return;
  }
  // Also for another token before the first step 1: the provider may have been detached, and have missed the node's step 1.
  exchange();
  update_presence();
}

void Person::take(const Deny& deny) {
  if (deny.rejection) return reject(*deny.rejection);
  release_held();
  may_send_old_ = false;  // as in reject()
  exit(false);
}

void Person::take(const TokenExpired& /*expired*/) {
  clients_.send(to_, told::TokenWanted{});
}

void Person::take(const CloseDocument& /*close*/) {
  release_held();
  // A provider that goes on under this name may have another Y.Doc.
  download_.request(std::make_shared<const yjs::StateVector>(), false);
  disown_uploads();
  if (may_send_old_) may_mix_providers_ = true;
  has_closed_ = true;
  counted_.reset();
  unstored_ = {};
  is_warned_ = false;
  // The provider is gone with its counter, unless this is an old message from the queue.
  if (was_in_step_) receipts_.restart(0);
  if (state_ == State::outside || is_greeted_) return exit(false);
  state_ = State::closing;
  update_presence();
}

/// Enters `exchanging`.
void Person::exchange() {
  state_ = State::exchanging;
  is_greeted_ = awaits_unfreeze_ = false;
  receipts_.withhold_all();
  wake();
}

void Person::reject(const Rejection& rejection) {
  if (!held_.empty()) {
    release_held();
    if (state_ == State::outside) return;  // one of them has been rejected
  }
  clients_.send(to_, rejection);
  may_send_old_ = false;  // what matters is the step 1 with which it comes back
  exit(rejection.code == kCloseTryAgainLater);
}

void Person::leave(bool may_return) {
  release_held();
  // Only the answer to a step 1 shows that a provider has outlived its Close. The client may have lost its rights, so it gets its own vector.
  if (state_ == State::closing && !may_return) {
    const yjs::StateVector vector = vector_ != nullptr ? *vector_ : yjs::StateVector();
    clients_.send(to_, told::StateWanted{share_bytes(yjs::write_state_vector(vector))});
  }
  exit(may_return);
  clients_.count(to_.client, std::exchange(memory_bytes_, 0), 0);
}

/// Enters `outside`.
void Person::exit(bool may_return) {
  if (std::exchange(state_, State::outside) == State::outside) return;
  Document& document = *std::exchange(document_, nullptr);
  if (is_listening_ || !download_.is_current()) download_.detach(document.content());
  disown_uploads();
  unstored_ = {};
  if (!is_request()) document.presence().leave(seat_, may_return);
  is_listening_ = is_present_ = has_met_ = is_warned_ = false;
  document.leave(*this);
}

/// Edits that are on their way are stored all the same. The next exchange finds out whether they were.
void Person::disown_uploads() {
  if (author_ != nullptr) std::exchange(author_, nullptr)->person = 0;
  receipts_.forget_pending();
}

// ---- sync steps and edits -------------------------------------------------------------------------------------------

void Person::take(SyncRequest&& request) {
  release_held();
  const bool is_repeated = std::exchange(has_requested_, true) && is_hocuspocus();
  // Of several without an answer between them, any one may have set the client's counter, and tell what it has now.
  const auto vector = std::make_shared<const yjs::StateVector>(std::move(request.vector));
  const bool is_one_of_several = is_repeated && vector_ != nullptr;
  const bool is_old = !was_in_step_ && counted_ && yjs::clock_of(*vector, counted_->client) <= counted_->clock;
  if (is_one_of_several && may_send_old_ && uncounted_->size() < kUnitedClientsMax) {
    uncounted_ = std::make_shared<const yjs::StateVector>(yjs::united(*uncounted_, *vector));
  } else if (is_hocuspocus() && !is_old) {
    uncounted_ = vector;
  }
  vector_ = is_one_of_several ? std::make_shared<const yjs::StateVector>(yjs::common_part(*vector_, *vector)) : vector;
  const bool is_successor = std::exchange(has_closed_, false);
  if (is_repeated || is_successor) seat_.on_restart(is_successor);
  if (is_successor) known_state_ = {};
  // It may be another provider than before, or one that has not sent its last edits.
  if (is_repeated) {
    if (may_send_old_) may_mix_providers_ = true;
    unstored_ = {};
    is_warned_ = false;
    if (state_ != State::outside) exchange();
    if ((!may_send_old_ && !is_old) || is_successor) receipts_.restart(1);
  }
  download_.request(vector_, !is_request() && (state_ == State::outside || state_ == State::exchanging));
  count_memory();
  wake();
}

/// False for an edit that the client has made before its last step 1, and that it sends only now because it had no connection.
bool Person::count_edit(const yjs::Outline& edit) {
  if (!is_hocuspocus() || !has_requested_) return false;
  const auto is_older = [this](const yjs::ClockRange& range) {
    return range.first.clock < yjs::clock_of(*uncounted_, range.first.client);
  };
  if (uncounted_ != nullptr && std::any_of(edit.inserted.begin(), edit.inserted.end(), is_older)) return false;
  if (!edit.inserted.empty()) counted_ = edit.inserted.front().first;
  return true;
}

/// True if it had nothing at its step 1, and has not answered since.
bool Person::is_blank() const {
  return vector_ != nullptr && vector_->empty() && (uncounted_ == nullptr || uncounted_->empty());
}

/// False if the step 2 leaves out something that a step 1 has announced, and that this node lacks.
bool Person::completes(const yjs::Outline& step2) const {
  if (!is_hocuspocus() || vector_ == nullptr) return true;
  const yjs::StateVector stored = document_->content().summary().state_vector();
  yjs::Summary sent;
  sent.add(yjs::Outline{step2.inserted, {}});
  const auto is_there = [&](const yjs::Id& end) {
    const yjs::Clock from = yjs::clock_of(stored, end.client);
    return from >= end.clock || sent.inserted().has({{end.client, from}, end.clock});
  };
  return std::all_of(vector_->begin(), vector_->end(), is_there) &&
         (uncounted_ == nullptr || uncounted_ == vector_ ||
          std::all_of(uncounted_->begin(), uncounted_->end(), is_there));
}

void Person::take(const EditRequest& edit) {
  if (state_ == State::outside) return accept({edit});
  if (document_->was_loaded() && held_.empty() && !held_.needs_review(edit, *document_)) return accept({edit});
  if (!held_.add(edit)) return is_request() ? reject({kCloseTryAgainLater, kNoMemoryForMessages}) : release_held();
  // A short review ends at once, so that the awareness behind the client's answer does not overtake it.
  if (edit.is_step2 && state_ == State::exchanging && document_->is_loaded()) review_held();
  wake();
}

/// Keeps the order of a client's messages. A request has no further ones, and its edit is never stored without the review.
void Person::release_held() {
  for (ReviewedEdit& edit : held_.take()) {
    if (!is_request()) accept(std::move(edit));
  }
}

/// The document is loaded.
void Person::review_held() {
  std::optional<HeldEdits::Finding> finding = held_.review(*document_, clients_, to_.client);
  if (!finding) return;
  if (finding->contradiction) {
    ++context_.dropped.invalid;
    reject({kCloseBadRequest,
            "the document has other content from clientID " + std::to_string(finding->contradiction->client) +
                ": give a changed template a new clientID",
            0, ProblemCode::update_contradicts});
  }
  for (ReviewedEdit& edit : finding->edits)
    accept(std::move(edit));
  for (const ReviewedEdit& edit : finding->later)
    take(edit.request);
}

void Person::accept(ReviewedEdit&& reviewed) {
  const EditRequest& edit = reviewed.request;
  const yjs::Outline& outline = edit.update->outline;
  Receipts::Pending pending;
  if (!edit.is_step2 && count_edit(outline)) pending.answers = 1;
  const bool is_stored =
      state_ != State::outside && (reviewed.is_derived || upload(edit, std::move(reviewed.pieces), pending));
  if (state_ != State::in_step && std::exchange(pending.answers, 0) != 0) receipts_.withhold_one();
  if (!is_stored) return;
  // A step 2 leaves out what the node has, which may be edits of this client.
  const bool has_more = edit.is_step2 && !is_request() && (!is_blank() || receipts_.owed() > 1);
  if (has_more || overlaps(outline, document_->content().summary())) pending.barrier = document_->safety().barrier();
  if (to_.client.dialect == Dialect::y_websocket) {
    pending.echo = edit.is_step2 ? echo_of_step2(outline) : Echo(edit.update);
    if (!edit.is_step2) download_.on_own_edit(outline);
  }
  const bool awaits_upload = pending.ticket != 0;
  receipts_.expect(std::move(pending));
  if (edit.is_step2) {
    unstored_ = {};
    return on_step2(outline);
  }
  if (!awaits_upload) confirm();
  count_memory();
}

/// Sets the ticket, unless the update has no news. False: the person has been rejected.
bool Person::upload(const EditRequest& edit, std::vector<SharedBytes> pieces, Receipts::Pending& pending) {
  const yjs::Summary& stored = document_->content().summary();
  const yjs::Outline lacking = stored.lacking(edit.update->outline);
  if (lacking.empty()) return true;
  if (pieces.empty()) pieces = UpdateNews(edit.update, stored).pieces();
  std::size_t bytes = uploads_.pending_bytes(document_->conn()) + lacking.ranges() * kStoredRangeBytes;
  for (const SharedBytes& piece : pieces)
    bytes += piece->size();
  if (const auto rejection = document_->make_room_for(lacking, bytes, edit.update->outline.ranges())) {
    ++context_.dropped.too_large;
    reject(*rejection);
    return false;
  }
  document_->on_edit();
  if (author_ == nullptr)
    author_ = std::make_shared<Uploads::Author>(
        Uploads::Author{to_.id, to_.client.name + '-' + std::to_string(++context_.last_id)});
  for (const SharedBytes& piece : pieces) {
    const auto ticket =
        uploads_.add(to_.client, {author_, document_->conn(), document_->channel(), user_, piece,
                                  lacking.inserted.empty(), lacks_admin_, document_->presence().name_of(seat_)});
    if (!ticket) {
      ++context_.dropped.not_stored;
      reject({kCloseTryAgainLater, kNoMemoryForMessages});
      return false;
    }
    receipts_.expect(pending.ticket = *ticket);
  }
  return true;
}

/// The edits that a returning client may not have got an echo for: its insertions are within its state vector, and its deletions are new
/// or were made last. Its step 2 may also have insertions that it has not applied, and a receipt would take their place.
Echo Person::echo_of_step2(const yjs::Outline& update) const {
  const DocumentContent& content = document_->content();
  const bool has_few = update.deletions.size() < context_.sizes.many_deletions;
  yjs::Outline confirmed{{}, has_few ? update.deletions : content.summary().lacking(update).deletions};
  if (!has_few) {
    yjs::Summary known;
    known.add(yjs::Outline{{}, update.deletions});
    std::copy_if(content.last_deletions().begin(), content.last_deletions().end(),
                 std::back_inserter(confirmed.deletions),
                 [&known](const yjs::ClockRange& range) { return known.deleted().has(range); });
  }
  if (vector_ != nullptr) {
    for (const yjs::Id& end : *vector_)
      confirmed.inserted.push_back({{end.client, 0}, end.clock});
  }
  return Echo(confirmed);
}

void Person::take(const DroppedEdit& edit) {
  release_held();
  const auto* const outline = std::get_if<yjs::Outline>(&edit.update);
  if (!edit.is_step2 && count_edit(outline == nullptr ? yjs::Outline() : *outline)) receipts_.withhold_one();
  if (state_ == State::outside) return;
  if (outline == nullptr) {
    const auto& rejection = std::get<Rejection>(edit.update);
    ++(rejection.code == kCloseTooLarge ? context_.dropped.too_large : context_.dropped.invalid);
    return reject(rejection);
  }
  if (state_ == State::in_step) state_ = State::confirming;
  receipts_.withhold_all();
  unstored_.add(*outline, edit.is_step2, document_->content().summary());
  // It may have edited while it was allowed to.
  if (is_hocuspocus() && !is_blank()) receipts_.expect({0, document_->safety().barrier()});
  if (edit.is_step2) return on_step2(*outline);
  ++context_.dropped.read_only;
  if (is_hocuspocus()) is_warned_ = false;
  count_memory();
  wake();
}

/// The node has got all that the client has, or knows what it has not got.
void Person::on_step2(const yjs::Outline& update) {
  // Its step 1 came before the node knew the room. The client cannot be asked for it again.
  if (is_hocuspocus() && !std::exchange(has_requested_, true))
    download_.request(std::make_shared<const yjs::StateVector>(), false);
  // Either this step 2 is from the queue, or that step 1 was from a provider that is gone. Only further answers tell which.
  if (!completes(update) && ++old_answers_ <= kOldAnswersMax) {
    is_greeted_ = false;
    return wake();
  }
  old_answers_ = 0;
  may_send_old_ = has_closed_ = false;
  download_.on_answer(may_mix_providers_ ? yjs::Deletions() : update.deletions);
  seat_.on_sync_answer();
  if (state_ == State::exchanging) {
    state_ = State::confirming;
    if (!is_request()) meet_others();
  }
  vector_ = nullptr;
  count_memory();
  wake();
}

void Person::take(const Uploads::Outcome& outcome) {
  if (state_ == State::outside) return;
  // The other rooms of a Hocuspocus socket would reconnect with this one. `inkmesh.state` tells the client why nothing is saved.
  if (outcome.failure && outcome.failure->problem == ProblemCode::drawing_frozen && is_hocuspocus()) {
    disown_uploads();
    if (state_ == State::in_step) state_ = State::confirming;
    awaits_unfreeze_ = true;
    return wake();
  }
  if (outcome.failure) return reject(*outcome.failure);
  receipts_.on_saved(outcome.ticket);
  confirm();
}

// ---- presence -------------------------------------------------------------------------------------------------------

void Person::take(AwarenessChange&& change) {
  if (seat_.notice_request_for_user(change.entries)) wake();
  if (!is_present_) {
    seat_.overhear(change.entries, document_ == nullptr ? nullptr : &document_->presence());
    if (document_ != nullptr && state_ != State::closing)
      document_->presence().show_viewer(seat_, change.entries, user_);
    return;
  }
  if (!document_->presence().take(seat_, std::move(change), user_)) document_->wake_later();
}

void Person::take(const AwarenessRequest& /*request*/) {
  if (state_ != State::outside) document_->presence().repeat(seat_);
}

void Person::take(const StatelessMessage& message) {
  const bool is_allowed = is_present_ && document_->rule().stateless;
  if (is_allowed && message.text) return document_->presence().broadcast(*message.text);
  ++context_.dropped.stateless;
  if (is_allowed) clients_.send(to_, stateless_too_long());
}

/// After a change of its rights, or of the document's rule.
void Person::update_presence() {
  const bool is_present =
      !is_request() && state_ != State::closing && (may_write_ || document_->rule().readers_present);
  if (std::exchange(is_present_, is_present) == is_present) return;
  if (!is_present) return document_->presence().hide(seat_);
  if (seat_.is_shown_as_viewer()) document_->presence().hide(seat_);
  if (state_ != State::exchanging) document_->presence().ask_if_absent(seat_);
}

/// Once the client has answered. Its entry may have been dropped while it was outside, or ended by an old message from its queue. And it
/// may have been here before, unless it has nothing of a document that has something. Even then, a provider that has replaced another one
/// may have heard what was sent to that one.
void Person::meet_others() {
  if (is_present_) document_->presence().ask_if_absent(seat_);
  const bool is_newcomer = is_blank() && !document_->content().empty() && !seat_.has_returned() && !may_mix_providers_;
  if (!std::exchange(has_met_, true) && !is_newcomer) document_->presence().renew_all();
}

// ---- to the client --------------------------------------------------------------------------------------------------

bool Person::takes_update(std::size_t bytes, bool is_for_readers, bool is_own) {
  if (!unstored_.empty()) wake();
  // While a Hocuspocus client syncs, an edit under its name may be that of a provider that it has replaced.
  const bool has_it = is_own && (!is_hocuspocus() || (state_ == State::in_step && !may_mix_providers_));
  if (!is_listening_ || !download_.is_current() || has_it) return false;
  const bool may_see = is_for_readers || download_.may_see_deleted();
  if (may_see && bytes <= context_.sizes.piece_bytes && clients_.has_room(to_, bytes)) return true;
  download_.fall_behind(document_->content());
  wake();
  return false;
}

void Person::wake() {
  if (state_ != State::outside) clients_.wait(to_);
}

void Person::serve() {
  to_.waits = false;
  context_.served_bytes += kServeBytes;
  if (state_ != State::outside && document_->is_loaded() && !held_.empty()) review_held();
  if (state_ == State::outside || !document_->is_loaded()) return;
  if (!download_.may_see_deleted() && !download_.is_current() && document_->deletions().is_overfull())
    return reject(document_->too_large_for_readers());
  if (awaits_unfreeze_ && state_ != State::closing && !(document_->is_frozen() && lacks_admin_)) exchange();
  if (!is_greeted_) greet();
  if (state_ == State::closing) return exit(false);
  update_presence();
  if (is_present_ && state_ != State::exchanging) document_->presence().ask_if_doubtful(seat_);
  if (is_listening_ && !document_->presence().listen(seat_)) document_->wake_later();
  tell_room_state();
  download_.serve(*document_);
  confirm();
  count_memory();
}

void Person::greet() {
  // An HTTP request has brought its update already.
  const yjs::StateVector vector = is_request() ? yjs::StateVector() : document_->content().summary().state_vector();
  clients_.send(to_, told::StateWanted{share_bytes(yjs::write_state_vector(vector))});
  is_greeted_ = true;
  is_listening_ = !is_request();
}

/// Only apps that know `inkmeshUser` hear of more than a freeze.
void Person::tell_room_state() {
  const bool asks = seat_.asks_for_user();
  const RoomState state{document_->is_frozen(), asks && !document_->is_complete(),
                        asks ? document_->content().erased() : 0};
  if (!is_hocuspocus() || std::exchange(known_state_, state) == state) return;
  JsonWriter json;
  json.begin_object().member("type", "inkmesh.state").member("frozen", state.is_frozen);
  json.member("complete", !state.is_incomplete);
  if (state.erased != 0) json.member("erased", state.erased);
  clients_.send(to_, told::Stateless{json.end_object().take()});
}

/// Also tells the client.
bool Person::has_unstored_edits() {
  if (unstored_.empty()) return false;
  if (!document_->is_loaded()) return true;
  const bool was_busy = document_->worker().is_busy();
  const std::size_t served_before = context_.served_bytes;
  const UnstoredEdits::Verdict verdict = unstored_.review(*document_, to_.client.share);
  const bool has_started_job = verdict == UnstoredEdits::Verdict::unknown && !was_busy && document_->worker().is_busy();
  clients_.charge(to_.client,
                  has_started_job ? document_->content().stored_bytes() : context_.served_bytes - served_before);
  if (verdict == UnstoredEdits::Verdict::some && !std::exchange(is_warned_, true)) clients_.send(to_, told::NotSaved{});
  if (verdict != UnstoredEdits::Verdict::none) return true;
  // They have come from another client.
  if (is_hocuspocus() && std::exchange(is_warned_, false)) receipts_.expect({0, document_->safety().barrier()});
  return false;
}

/// Sends the answers and echoes that are due.
void Person::confirm() {
  const bool has_unstored = has_unstored_edits() || awaits_unfreeze_;
  receipts_.collect(document_->safety());
  if (state_ == State::confirming && !has_unstored && !download_.is_requested() && receipts_.all_safe()) {
    state_ = State::in_step;
    was_in_step_ = true;
    uncounted_ = nullptr;
    receipts_.release();
  }
  while (receipts_.has_due()) {
    if (!clients_.has_room(to_)) return wake();
    if (receipts_.take_answer()) {
      clients_.send(to_, told::Saved{});
    } else {
      clients_.send(to_, told::Content{receipts_.take_echo()});
    }
  }
}

void Person::keep_alive() {
  clients_.send(to_, told::Awareness{});
}

void Person::count_memory() {
  const auto bytes_of = [](const auto& vector) { return vector == nullptr ? 0 : vector->size() * sizeof(yjs::Id); };
  // Until it is served, the download has `vector_`, too.
  const std::size_t vector_bytes =
      (download_.is_requested() ? 0 : bytes_of(vector_)) + (uncounted_ == vector_ ? 0 : bytes_of(uncounted_));
  const std::size_t bytes = kPersonBytes + 4 * to_.name.size() + vector_bytes + download_.memory_bytes() +
                            unstored_.memory_bytes() + receipts_.memory_bytes();
  clients_.count(to_.client, std::exchange(memory_bytes_, bytes), bytes);
}

}  // namespace inkmesh::node
