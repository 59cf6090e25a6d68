// A server under test, and a node that records its events.
#pragma once

#include <gtest/gtest.h>

#include <atomic>
#include <condition_variable>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <thread>
#include <vector>

#include <asio/executor_work_guard.hpp>
#include <asio/io_context.hpp>

#include "raw_client.h"
#include "server/server.h"
#include "services/documents/document_requests.h"
#include "support/sanitizers.h"
#include "support/test_clock.h"

namespace inkmesh::server::test {

/// How long a test looks for something that must not happen, where no later event proves it. Some ticks of the server.
constexpr Millis kGlance{150};

/// Records what the server tells, in order. Thread-safe.
class RecordingNode {
 public:
  ServerSink sink();

  /// Waits until `done()`, which may read the record; false after `timeout`.
  bool wait(const std::function<bool()>& done, Millis timeout = kPatience);

  /// Calls `read()`, which may read the record.
  template <typename Read>
  auto look(Read read) {
    const std::lock_guard lock(mutex);
    return read();
  }

  /// Waits for the connection of that client.
  ConnId conn_of(const std::string& name);
  /// All open connections, ascending.
  std::shared_ptr<const std::vector<ConnId>> everyone();

  std::atomic<bool> busy{false};  ///< refuse requests
  /// The sink's `http`.
  std::function<bool(HttpRequest&&)> on_http = [](HttpRequest&&) { return false; };

  // Under `mutex`, or within wait() and look():
  std::vector<ConnOpened> opened;
  std::vector<ConnId> closed;
  std::map<ConnId, std::size_t> written;
  std::size_t reports = 0;  ///< SendCredit events
  std::vector<Event> requests;
  std::vector<DocumentRequest> document_requests;
  std::vector<AnswerDemand> demands;
  std::size_t requests_refused = 0;
  std::mutex mutex;

 private:
  std::condition_variable changed_;
};

/// A server whose functions may be called from any thread. With `shards` 0 they run on the thread of its io_context.
class TestServer {
 public:
  TestServer(const ServerSettings& settings, ServerSink sink, HttpFiles files);
  ~TestServer();
  TestServer(const TestServer&) = delete;
  TestServer& operator=(const TestServer&) = delete;

  void send(std::vector<Outgoing>&& frames);
  void answer(ConnId conn, HttpResponse&& response);
  /// Also from a function of the sink.
  void follow(Allowed<FollowEvents>&& request);
  void close(ConnId conn, std::uint16_t code, std::string reason);
  void pause(ConnId conn, bool paused);
  void apply(const ServerPolicy& policy);
  void set_backlog(bool has_backlog);
  void set_free_memory(std::uint64_t bytes, bool is_short) {
    server_.set_free_memory(bytes, is_short);
  }
  void set_may_be_behind(bool may_be_behind) {
    server_.set_may_be_behind(may_be_behind);
  }
  void refuse_clients(const std::string& reason) {
    server_.refuse_clients(reason);
  }
  void stop(std::uint32_t grace_ms, std::uint32_t retry_ms) {
    server_.stop(grace_ms, retry_ms);
  }
  ServerStats stats() const {
    return server_.stats();
  }
  std::uint16_t port() const {
    return server_.port();
  }
  /// With `shards` 0: how many handlers the event loop has run.
  std::size_t turns() const {
    return turns_;
  }

 private:
  void run();
  void call(std::function<void()> function);

  asio::io_context io_{1};
  asio::executor_work_guard<asio::io_context::executor_type> work_{io_.get_executor()};
  Server server_;
  std::atomic<std::size_t> turns_{0};
  std::thread thread_;  // only with `shards` 0
};

/// The server's clock runs without stalls, until the test stops it.
class ServerTest : public ::testing::Test {
 protected:
  ServerTest();
  ~ServerTest() override;

  void add_endpoint(const char* pattern, const Endpoint& endpoint);
  /// Starts the server with `settings`.
  void start();
  RawClient client(const char* from = "127.0.0.1", int receive_buffer = 0) {
    return RawClient(server->port(), from, receive_buffer);
  }
  /// A client that has sent hello and got its welcome.
  RawClient named(const std::string& name, int receive_buffer = 0);
  void send(std::vector<ConnId> to, std::string text, std::size_t credit_bytes = 0);
  /// Polls until `done()`; false after `timeout`.
  static bool eventually(const std::function<bool()>& done, Millis timeout = kPatience);

  /// Sets settings.shards, unless INKMESH_TEST_SHARDS sets it for all tests.
  void use_shards(unsigned count);

  ServerSettings settings;
  HttpFiles files;
  RecordingNode node;
  std::unique_ptr<TestServer> server;
};

/// Resident memory of this process.
std::size_t resident_bytes();
/// By how much it has grown; 0 if it has shrunk.
std::size_t growth_since(std::size_t resident_before);
/// By how much memory may grow. Sanitizers need more: they keep freed memory, and shadow it.
constexpr std::size_t memory_slack(std::size_t bytes) {
  return kSanitized ? bytes * 20 : bytes;
}

}  // namespace inkmesh::server::test
