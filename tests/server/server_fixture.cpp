#include "server_fixture.h"

#include <unistd.h>

#include <algorithm>
#include <cstdio>
#include <cstdlib>
#include <fstream>
#include <string>
#include <thread>
#include <utility>

#include <asio/post.hpp>

#include "wire/frames.h"
#include "wiring/routes.h"

namespace inkmesh::server::test {

ServerSink RecordingNode::sink() {
  ServerSink sink;
  sink.control = [this](ConnectionEvent&& event) {
    {
      const std::lock_guard lock(mutex);
      if (const auto* o = std::get_if<ConnOpened>(&event)) opened.push_back(*o);
      if (const auto* c = std::get_if<ConnClosed>(&event)) closed.push_back(c->conn);
    }
    changed_.notify_all();
  };
  sink.written = [this](std::vector<SendCredit>&& some) {
    {
      const std::lock_guard lock(mutex);
      for (const SendCredit& one : some)
        written[one.conn] += one.credit_bytes;
      reports += some.size();
    }
    changed_.notify_all();
  };
  sink.request = [this](Allowed<Event>&& request) {
    {
      const std::lock_guard lock(mutex);
      if (busy) {
        ++requests_refused;
        return false;
      }
      requests.push_back(request.take());
    }
    changed_.notify_all();
    return true;
  };
  sink.service = [this](ServiceRequest&& request, std::size_t /*bytes*/) {
    {
      const std::lock_guard lock(mutex);
      if (busy) return false;
      document_requests.push_back(std::move(*request.as<DocumentRequest>()));
    }
    changed_.notify_all();
    return true;
  };
  sink.demand = [this](const AnswerDemand& demand) {
    {
      const std::lock_guard lock(mutex);
      demands.push_back(demand);
    }
    changed_.notify_all();
  };
  sink.http = [this](HttpRequest&& request) { return on_http(std::move(request)); };
  sink.idle = sink.ready = [] { return true; };
  return sink;
}

bool RecordingNode::wait(const std::function<bool()>& done, Millis timeout) {
  std::unique_lock lock(mutex);
  return changed_.wait_until(lock, RealClock::now() + timeout, done);
}

ConnId RecordingNode::conn_of(const std::string& name) {
  ConnId found = 0;
  wait([&] {
    for (const ConnOpened& one : opened) {
      if (one.client == name) found = one.conn;
    }
    return found != 0;
  });
  return found;
}

std::shared_ptr<const std::vector<ConnId>> RecordingNode::everyone() {
  const std::lock_guard lock(mutex);
  auto all = std::make_shared<std::vector<ConnId>>();
  for (const ConnOpened& one : opened) {
    if (std::find(closed.begin(), closed.end(), one.conn) == closed.end()) all->push_back(one.conn);
  }
  std::sort(all->begin(), all->end());
  return all;
}

TestServer::TestServer(const ServerSettings& settings, ServerSink sink, HttpFiles files)
    : server_(settings, std::move(sink), std::move(files), io_) {
  if (settings.shards == 0) thread_ = std::thread([this] { run(); });
}

TestServer::~TestServer() {
  io_.stop();
  if (thread_.joinable()) thread_.join();
}

void TestServer::run() {
  while (io_.run_one() > 0) {
    turns_.fetch_add(1, std::memory_order_relaxed);
    while (server_.serve_next()) {
    }
  }
}

void TestServer::send(std::vector<Outgoing>&& frames) {
  auto kept = std::make_shared<std::vector<Outgoing>>(std::move(frames));
  call([this, kept] { server_.send(std::move(*kept)); });
}

void TestServer::answer(ConnId conn, HttpResponse&& response) {
  auto kept = std::make_shared<HttpResponse>(std::move(response));
  call([this, conn, kept] { server_.answer(conn, std::move(*kept)); });
}

void TestServer::follow(Allowed<FollowEvents>&& request) {
  auto kept = std::make_shared<Allowed<FollowEvents>>(std::move(request));
  call([this, kept] { server_.follow(std::move(*kept)); });
}

void TestServer::close(ConnId conn, std::uint16_t code, std::string reason) {
  call([this, conn, code, reason = std::move(reason)] { server_.close(conn, code, reason); });
}

void TestServer::set_backlog(bool has_backlog) {
  call([this, has_backlog] { server_.set_backlog(has_backlog); });
}

void TestServer::pause(ConnId conn, bool paused) {
  call([this, conn, paused] { server_.pause(conn, paused); });
}

void TestServer::apply(const ServerPolicy& policy) {
  call([this, policy] { server_.apply(policy); });
}

void TestServer::call(std::function<void()> function) {
  if (!thread_.joinable()) return function();
  asio::post(io_, std::move(function));
}

ServerTest::ServerTest() {
  run_clock_without_stalls();
  settings.node = "ws1";
  settings.routes = wiring::routes();
  settings.listen = Address{"127.0.0.1", 0};
  use_shards(2);
}

void ServerTest::use_shards(unsigned count) {
  const char* given = std::getenv("INKMESH_TEST_SHARDS");
  settings.shards = given != nullptr ? static_cast<unsigned>(std::stoul(given)) : count;
}

ServerTest::~ServerTest() {
  run_clock_without_stalls();
}

void ServerTest::add_endpoint(const char* pattern, const Endpoint& endpoint) {
  // Before the row of the pages, which fits every path.
  settings.routes.insert(settings.routes.end() - 1, {"GET", pattern, kAnyone, TokenFrom::protocol, kRequestBody,
                                                     wire::takes::kAnything, &endpoint});
}

void ServerTest::start() {
  server = std::make_unique<TestServer>(settings, node.sink(), files);
}

RawClient ServerTest::named(const std::string& name, int receive_buffer) {
  RawClient one = client("127.0.0.1", receive_buffer);
  one.open();
  one.send_text(R"({"type":"hello","client":")" + name + R"("})");
  EXPECT_NE(one.read_text().find(R"("type":"welcome")"), std::string::npos);
  return one;
}

void ServerTest::send(std::vector<ConnId> to, std::string text, std::size_t credit_bytes) {
  Outgoing frame;
  frame.to = std::make_shared<const std::vector<ConnId>>(std::move(to));
  frame.frames = wire::frame_of(text);
  frame.credit_bytes = credit_bytes;
  std::vector<Outgoing> batch;
  batch.push_back(std::move(frame));
  server->send(std::move(batch));
}

bool ServerTest::eventually(const std::function<bool()>& done, Millis timeout) {
  const auto deadline = RealClock::now() + timeout;
  while (!done()) {
    if (RealClock::now() > deadline) return false;
    std::this_thread::sleep_for(Millis(2));
  }
  return true;
}

std::size_t resident_bytes() {
  std::ifstream statm("/proc/self/statm");
  std::size_t total = 0;
  std::size_t resident = 0;
  statm >> total >> resident;
  return resident * static_cast<std::size_t>(sysconf(_SC_PAGESIZE));
}

std::size_t growth_since(std::size_t resident_before) {
  const std::size_t now = resident_bytes();
  return now > resident_before ? now - resident_before : 0;
}

}  // namespace inkmesh::server::test
