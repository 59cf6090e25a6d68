// Which edits of a person are on `ack` disks, and what its client is still owed for them.
//
// A Hocuspocus client keeps a counter, `unsyncedChanges`. It sets it to 1 when it sends sync step 1, adds 1 for each edit, and subtracts 1
// for each told::Saved. At 0 it calls itself saved, and also synced. owed() mirrors this counter.
//
// A client of @y/websocket 4 takes an update that names the clocks of its edit as the confirmation. It cannot be told from y-websocket,
// which ignores what it has already.
#pragma once

#include <cstddef>
#include <deque>
#include <set>

#include "inkmesh/types.h"
#include "services/documents/document_safety.h"
#include "services/documents/uploads.h"
#include "services/yjs/outline.h"
#include "services/yjs/summary.h"

namespace inkmesh::node {

/// The update that confirms edits: a single short one as it was, or else their clocks without content.
class Echo {
 public:
  Echo() = default;
  /// The client must have all of these clocks.
  explicit Echo(const yjs::Outline& outline);
  explicit Echo(const CheckedUpdatePtr& update);

  void add(Echo&& other);
  bool empty() const {
    return single_ == nullptr && clocks_.ranges() == 0;
  }
  SharedBytes update() const;
  std::size_t memory_bytes() const {
    return clocks_.memory_bytes();
  }

 private:
  CheckedUpdatePtr single_;
  yjs::Summary clocks_;
};

class Receipts {
 public:
  /// An update of the client, and what must be on `ack` disks for it.
  struct Pending {
    Uploads::Ticket ticket = 0;           ///< this one, and all earlier ones of the person. 0: it had no news
    DocumentSafety::Barrier barrier = 0;  ///< for the part that the node had already
    std::size_t answers = 0;              ///< that are due then
    Echo echo = {};
  };
  void expect(Pending&& pending);
  void expect(Uploads::Ticket ticket) {
    tickets_.insert(ticket);
  }
  void on_saved(Uploads::Ticket ticket) {
    tickets_.erase(ticket);
  }
  /// Makes the answers due whose updates are safe, in their order.
  void collect(const DocumentSafety& safety);
  bool all_safe() const {
    return pending_.empty();
  }
  /// The person has left the document, so tickets and barriers mean nothing any more.
  void forget_pending();

  /// All answers that the client waits for.
  std::size_t owed() const;
  /// The client counts one more, whose answer is withheld until release().
  void withhold_one() {
    ++withheld_;
  }
  /// Withholds all answers that have not been sent.
  void withhold_all();
  /// The client has set its counter. All answers are withheld already.
  void restart(std::size_t counter) {
    withheld_ = counter;
  }
  void release() {
    due_ += std::exchange(withheld_, 0);
  }

  bool has_due() const {
    return due_ > 0 || !echo_.empty();
  }
  /// False: no answer is due.
  bool take_answer();
  /// Null: none is due.
  SharedBytes take_echo();

  /// About the memory that is not bounded by itself.
  std::size_t memory_bytes() const;

 private:
  std::deque<Pending> pending_;
  std::set<Uploads::Ticket> tickets_;  ///< that are not saved
  std::size_t withheld_ = 0;
  std::size_t due_ = 0;
  Echo echo_;  ///< is due
};

}  // namespace inkmesh::node
