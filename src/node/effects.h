// Applies the core's effects. A message for several clients is encoded once as a frame and once as an event, and all frames of a turn are sent in one
// batch. Every other effect becomes a call of EffectSink.
#pragma once

#include <string>
#include <variant>
#include <vector>

#include "inkmesh/effect.h"
#include "node/http/answers.h"
#include "node/recycler.h"
#include "server/server.h"

namespace inkmesh::node {

using StoreRequest = std::variant<Append, Repair, MetaEntry, Read, FindOp, Compact, Erase, AskIndex>;
using MeshRequest = std::variant<SendGossip, SendFrame, SendHello, Redial, ProbePeer, SetPeers>;

/// Receives the effects. The loop calls these functions on its thread, so they must not block.
class EffectSink {
 public:
  virtual ~EffectSink() = default;

  /// For the effects that Service::take_effect() lists, before any other call. True: a service has taken it.
  virtual bool offer(Effect& effect) = 0;
  virtual void send_to_clients(std::vector<server::Outgoing>&& frames) = 0;
  virtual void answer_http(HttpAnswer&& answer) = 0;
  /// Closes the connection once it has sent all earlier frames.
  virtual void close_client(ConnId conn, const std::string& reason) = 0;
  /// A client of a WebSocket or an event stream gets that error.
  virtual void count_refusal(ErrorCode code) = 0;
  virtual void take_clients(const TakeClients& take) = 0;
  virtual void revoke_tokens(const Revocation& revocation) = 0;
  virtual void submit(StoreRequest&& request) = 0;
  virtual void submit(MeshRequest&& request) = 0;
  virtual void write_log(const LogLine& line) = 0;
  /// Ends the process. Returns only in tests.
  virtual void halt(const Halt& halt) = 0;
};

/// The memory that apply_effects() keeps from one turn to the next.
struct EffectBuffers {
  std::vector<server::Outgoing> frames;  ///< empty between turns
  Recycler<std::string> bytes;
  Recycler<std::vector<ConnId>> recipients;
};

/// The connection that an effect is for, or the first of several. 0: it is for none.
ConnId recipient_of(const Effect& effect);

/// Applies a turn's effects in order and empties the list. Frames for clients also keep their order, but are sent
/// together at the end.
void apply_effects(Effects& effects, EffectBuffers& buffers, EffectSink& sink);

}  // namespace inkmesh::node
