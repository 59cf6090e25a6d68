// A person who edits a document with a client of Hocuspocus. It has a summary in place of the document: which letters were written
// and deleted. The letters themselves follow from their clocks, so it can upload all that it knows, as Yjs does when it connects.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "checker.h"
#include "random.h"
#include "server.h"
#include "services/yjs/summary.h"
#include "sim_node.h"

namespace inkmesh::sim {

/// True when `all` has every letter and deletion of `some`.
bool has_all(const yjs::Summary& all, const yjs::Summary& some);

class Person : public ServerUser {
 public:
  struct Wiring {
    Agenda& agenda;
    Checker& checker;
    const Options& options;
    const std::vector<std::unique_ptr<SimNode>>& nodes;
  };
  /// Opens the drawing's document at that node. `number`: no other person has it.
  Person(const Wiring& wiring, unsigned number, Channel drawing, NodeIndex node, Random random);

  // ---- actions ------------------------------------------------------------------------------------------------------

  void write(yjs::Clock letters);
  /// Deletes some letters, of any author.
  void erase();
  /// Loses the connection and opens another one, to any node. The old node notices later.
  void reconnect();
  /// Closes the page for good. Edits that are not saved may be lost.
  void leave();

  // ---- state --------------------------------------------------------------------------------------------------------

  const Channel& drawing() const {
    return drawing_;
  }
  NodeIndex node() const {
    return node_;
  }
  bool is_here() const {
    return state_ != State::gone;
  }
  /// It has the document, and all its edits were called saved.
  bool is_done() const {
    return state_ == State::open && is_synced_ && unsaved_ == 0;
  }
  const yjs::Summary& summary() const {
    return summary_;
  }
  /// Its own edits that were called saved.
  const yjs::Summary& saved() const {
    return saved_;
  }
  /// The state for error messages.
  std::string describe() const;

  // ---- ServerUser ---------------------------------------------------------------------------------------------------

  const ClientName& name() const override {
    return name_;
  }
  SimUs us_per_kib() const override {
    return 0;
  }
  void receive(std::uint64_t session, const Effect& effect) override;
  void receive_frames(std::uint64_t session, const std::string& frames) override;
  void lost(std::uint64_t session) override;

 private:
  enum class State { connecting, open, gone };

  void connect();
  void opened(ConnId conn);
  void disconnect(bool node_notices);
  template <typename Request>
  void ask(Request request);
  void edit(const yjs::Update& update);
  void send_edit(const std::string& update, bool is_step2);
  void handle(std::string_view message);
  void take(std::string_view update);
  /// The update with all that it knows and a document with this state vector lacks.
  std::string newer(const yjs::StateVector& than) const;
  void violation(const std::string& text);

  const Wiring wiring_;
  const unsigned number_;
  const Channel drawing_;
  Random random_;
  NodeIndex node_;
  ClientName name_;  ///< of the connection
  State state_ = State::connecting;
  std::uint64_t session_ = 0;
  ConnId conn_ = 0;
  SimUs last_sent_ = 0;
  std::string message_;  ///< whose fragments have not all come
  yjs::Clock next_clock_ = 0;
  yjs::Summary summary_;
  yjs::Summary own_;  ///< its own edits
  yjs::Summary saved_;
  bool is_synced_ = false;  ///< on this connection
  unsigned unsaved_ = 0;    ///< edits without an answer, on this connection
};

}  // namespace inkmesh::sim
