// The HTTP requests of a connection, one after the other: reading them, waiting for the node, and sending the answers.
//
// A request holds its place in ClientMemory before each step that takes memory: a read of its body, the node's work, and a piece of a
// streamed answer. So no route can forget to count.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>

#include "server/http.h"
#include "server/http_reader.h"
#include "server/request_memory.h"
#include "server/session.h"

namespace inkmesh::server {

class Connection;
class Shard;
struct FollowEvents;

class HttpSession final : public Session {
 public:
  /// The time for the first request's head counts from now.
  HttpSession(Connection& connection, ClientMemory& memory);

  /// Reads the first request.
  void start();
  /// It has had answers to requests, and the client sends none now.
  bool is_idle() const {
    return has_answered_ && reader_.idle();
  }

  /// Instead of answer(), see Server::follow().
  void follow(FollowEvents&& request);
  /// Sends the answer to the present request, as it is.
  void respond(HttpResponse&& response);

  // For an EventSession that answers the present request.

  bool is_head_only() const {
    return is_head_only_;
  }
  bool takes_chunks() const;
  /// When the request gets a 503 unless the node has answered.
  MonotonicMs answer_due_ms() const;
  /// `is_endless`: no request can follow.
  std::string head_of_stream(HttpResponse response, BodyEnd end, bool is_endless);
  /// The head and the body are sent, up to `rest`. Null: nothing is missing.
  void end_stream(const SharedBytes& rest);

  void on_input(char* data, std::size_t size) override;
  void on_written() override;
  void check_deadlines(MonotonicMs now_ms) override;
  void answer(HttpResponse&& response) override;
  void on_end() override;

 private:
  enum class Phase : std::uint8_t {
    unstarted,  ///< the connection is still busy with the PROXY protocol or TLS
    head,       ///< the head of a request is not complete
    body,       ///< its body is not complete
    queued,     ///< for memory
    waiting,    ///< for the node's answer, or for the next piece of it
    answering,  ///< the answer or a piece is being sent
  };
  /// The state of the present answer.
  struct Answer {
    MonotonicMs queued_until_ms = 0;           ///< 0: the request, or its next piece, has not waited for memory
    SharedBytes long_body;                     ///< until the head is sent
    std::size_t written_bytes = 0;             ///< given to the connection
    std::size_t streamed_bytes = 0;            ///< that the node has yet to give
    std::size_t piece_bytes = kPieceBytesMin;  ///< of the next piece
    bool is_at_node = false;                   ///< the node works on a read, or keeps the state of its stream
    bool is_probed = false;                    ///< the first byte of the head is sent, see client_has_left()
    bool is_abandoned = false;                 ///< its client has left
  };

  Shard& shard() const;
  void set_phase(Phase phase);
  MonotonicMs due_ms() const;
  void discount_stall();
  void watch_client(MonotonicMs now_ms);
  RequestMemory::Progress progress(MonotonicMs now_ms) const;

  void read_request();
  void continue_request();
  std::optional<HttpResponse> begin_request();
  void upgrade();
  void continue_body();
  void ask_node();
  void answer_for_late_node();

  void queue_for(std::size_t bytes);
  void on_granted();
  void give_up(HttpResponse&& refusal);
  bool client_has_left();
  void abandon();
  void end_node_work();

  void ask_for_piece();
  void demand_piece();
  void send_piece(HttpResponse&& piece);
  void send_answer(const SharedBytes& bytes);
  void await_next_request();

  Connection& connection_;
  HttpReader reader_;
  HttpRequest asked_;  // the node's part of the request. It gets its body when that is complete
  RequestMemory memory_;
  Answer answer_;
  MonotonicMs phase_since_ms_;
  MonotonicMs unattended_ms_ = 0;  // when the node last kept the client's bytes waiting
  Phase phase_ = Phase::unstarted;
  bool is_head_only_ = false;
  bool keep_ = false;  // another request may follow
  bool has_answered_ = false;
};

}  // namespace inkmesh::server
