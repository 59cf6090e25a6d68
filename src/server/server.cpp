#include "server/server.h"

#include <fcntl.h>
#include <pthread.h>
#include <sys/socket.h>

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <future>
#include <stdexcept>
#include <system_error>
#include <thread>
#include <utility>

#include <asio/io_context.hpp>
#include <asio/ip/tcp.hpp>
#include <asio/ip/v6_only.hpp>
#include <asio/post.hpp>

#include "access/tls.h"
#include "base/clock.h"
#include "base/cluster_config.h"
#include "base/mutex.h"
#include "base/pace.h"
#include "server/shard.h"

namespace inkmesh::server {
namespace {

using asio::ip::tcp;
using ReusePort = asio::detail::socket_option::boolean<SOL_SOCKET, SO_REUSEPORT>;

constexpr unsigned kShardsMax = 64;
constexpr int kReceiveBufferBytes = 128 * 1024;  ///< the kernel uses twice as much

/// Under load a thread waits between two rounds of reading (see Pace): clients that send within this time share a wake-up.
constexpr std::uint64_t kRoundUsMin = 250;
constexpr std::uint64_t kRoundUsMax = 2'000;
constexpr std::uint64_t kServeUs = 1'000;  ///< how long a thread serves clients before it sends and receives again
constexpr std::uint64_t kBusyUs = 200;     ///< how long it waits for a busy node

/// Where the server listens: each address that the host name has.
class Listening {
 public:
  explicit Listening(const Address& where) : dual_stack_(where.host == "::") {
    asio::io_context io;
    const auto flags = tcp::resolver::passive | tcp::resolver::numeric_service;
    for (const auto& found : tcp::resolver(io).resolve(where.host, std::to_string(where.port), flags))
      endpoints_.push_back(found.endpoint());
    // A name may have addresses that this machine does not have (`localhost` without IPv6): one is enough.
    const auto not_here = [this, &io](const tcp::endpoint& endpoint) {
      return endpoints_.size() > 1 && !has(io, endpoint);
    };
    endpoints_.erase(std::remove_if(endpoints_.begin(), endpoints_.end(), not_here), endpoints_.end());
    // With SO_REUSEPORT the kernel would share the port with another process. Without it, binding fails.
    for (const tcp::endpoint& endpoint : endpoints_) {
      if (endpoint.port() != 0) static_cast<void>(bind(io, endpoint, false));
    }
  }

  /// One acceptor for each address. Port 0 becomes a free port, the same for all.
  std::vector<tcp::acceptor> listen(asio::io_context& io) {
    std::vector<tcp::acceptor> acceptors;
    for (tcp::endpoint& endpoint : endpoints_) {
      endpoint.port(port());
      acceptors.push_back(bind(io, endpoint, true));
      endpoint.port(acceptors.back().local_endpoint().port());
      endpoints_.front().port(endpoint.port());
      acceptors.back().listen();
    }
    return acceptors;
  }

  std::uint16_t port() const {
    return endpoints_.front().port();
  }

 private:
  /// This machine has the endpoint's address.
  static bool has(asio::io_context& io, tcp::endpoint endpoint) {
    endpoint.port(0);
    asio::error_code error;
    tcp::acceptor any_port(io);
    any_port.open(endpoint.protocol(), error);
    if (!error) any_port.bind(endpoint, error);
    return !error;
  }

  tcp::acceptor bind(asio::io_context& io, const tcp::endpoint& endpoint, bool reuse_port) const {
    tcp::acceptor acceptor(io, endpoint.protocol());
    fcntl(acceptor.native_handle(), F_SETFD, FD_CLOEXEC);
    acceptor.set_option(tcp::acceptor::reuse_address(true));
    if (reuse_port) acceptor.set_option(ReusePort(true));
    // Connections inherit it. More than a few messages of a client need not wait in the kernel.
    acceptor.set_option(tcp::acceptor::receive_buffer_size(kReceiveBufferBytes));
    if (endpoint.protocol() == tcp::v6()) acceptor.set_option(asio::ip::v6_only(!dual_stack_));
    acceptor.bind(endpoint);
    return acceptor;
  }

  const bool dual_stack_;
  std::vector<tcp::endpoint> endpoints_;
};

}  // namespace

/// A shard with what runs it: a thread of its own, or the caller's io_context.
class Server::Worker {
 public:
  using Call = std::function<void(Shard&)>;

  /// `io`: null for a thread of its own.
  Worker(unsigned index, ServerShared& shared, const std::vector<std::pair<Shard::Door, Listening*>>& doors,
         asio::io_context* io)
      : own_io_(io == nullptr ? std::make_unique<asio::io_context>(1) : nullptr),
        io_(io == nullptr ? *own_io_ : *io),
        ready_(shared.sink.ready),
        shard_(index, shared, io_, listen(doors)) {
    if (own_io_) thread_ = std::thread([this] { run(); });
  }

  ~Worker() {
    join();
  }
  Worker(const Worker&) = delete;
  Worker& operator=(const Worker&) = delete;

  /// Runs `function` on the shard's thread. Functions keep their order.
  void call(Call function) {
    if (!own_io_) return shard_.batch([&] { function(shard_); });
    {
      const MutexLock lock(mutex_);
      if (stopped_) return;
      calls_.push_back(std::move(function));
      if (std::exchange(woken_, true)) return;
      if (resting_) return wake_.notify_one();
    }
    asio::post(io_, [this] { run_calls(); });
  }

  /// The result is ready once no connection is left.
  std::future<void> drain(std::uint32_t grace_ms, std::uint32_t retry_ms) {
    const auto drained = std::make_shared<std::promise<void>>();
    asio::post(io_, [this, grace_ms, retry_ms, drained] {
      shard_.drain(grace_ms, retry_ms, [drained] { drained->set_value(); });
    });
    return drained->get_future();
  }

  /// Ends the thread, if there is one.
  void join() {
    if (!thread_.joinable()) return;
    io_.stop();
    thread_.join();
    const MutexLock lock(mutex_);
    stopped_ = true;
    calls_.clear();
  }

  Shard& shard() {
    return shard_;
  }
  const ShardStats& stats() const {
    return shard_.stats();
  }

 private:
  Shard::Acceptors listen(const std::vector<std::pair<Shard::Door, Listening*>>& doors) {
    Shard::Acceptors acceptors;
    for (const auto& [door, listening] : doors) {
      for (tcp::acceptor& acceptor : listening->listen(io_))
        acceptors.emplace_back(door, std::move(acceptor));
    }
    return acceptors;
  }

  void run() {
    pthread_setname_np(pthread_self(), "clients");
    while (!io_.stopped()) {
      try {
        if (!shard_.clients_wait()) io_.run_one();
        io_.poll();
        serve();
        rest();
      } catch (const std::exception&) {
        // Out of memory: the handler that threw is lost, and its connection ends by its deadlines.
        continue;
      }
    }
  }

  void serve() {
    for (const std::uint64_t until_us = monotonic_us() + kServeUs; monotonic_us() < until_us;) {
      if (!ready_()) {
        std::this_thread::sleep_for(std::chrono::microseconds(kBusyUs));
        break;
      }
      if (!shard_.serve_next()) break;
    }
  }

  /// Waits under load, but not while there is something to send.
  void rest() {
    const std::uint64_t now_us = monotonic_us();
    pace_.begin(now_us, pace_.pause_us(now_us, kRoundUsMin, kRoundUsMax));
    const std::uint64_t wait_us = pace_.wait_us(now_us);
    if (wait_us == 0) return;
    {
      MutexLock lock(mutex_);
      resting_ = true;
      const bool called =
          wake_.wait_for(lock, std::chrono::microseconds(wait_us), [this]() REQUIRES(mutex_) { return woken_; });
      resting_ = false;
      if (!called) return;
    }
    run_calls();
  }

  void run_calls() {
    {
      const MutexLock lock(mutex_);
      running_.swap(calls_);
      woken_ = false;
    }
    shard_.batch([this] {
      for (const Call& function : running_)
        function(shard_);
    });
    running_.clear();
  }

  const std::unique_ptr<asio::io_context> own_io_;
  asio::io_context& io_;
  const std::function<bool()>& ready_;
  Shard shard_;

  // With a thread of its own:
  Mutex mutex_;
  ConditionVariable wake_;
  std::vector<Call> calls_ GUARDED_BY(mutex_);
  bool woken_ GUARDED_BY(mutex_) = false;
  bool resting_ GUARDED_BY(mutex_) = false;
  bool stopped_ GUARDED_BY(mutex_) = false;
  std::vector<Call> running_;
  Pace pace_{100'000};
  std::thread thread_;
};

Server::Server(const ServerSettings& settings, ServerSink sink, HttpFiles files, asio::io_context& io) {
  if (settings.shards > kShardsMax) throw std::runtime_error("server: at most 64 shards");
  shared_ = std::make_unique<ServerShared>(settings, std::move(sink), std::move(files));
  const auto begin = [](const Address& address, auto&& listen) {
    try {
      listen();
    } catch (const std::system_error& error) {
      const char* const remedy = error.code().value() != EACCES
                                     ? ""
                                     : ". For a port below 1024, run the service inkmesh@NODE, or lower the sysctl "
                                       "net.ipv4.ip_unprivileged_port_start";
      throw std::runtime_error("cannot listen on " + format_address(address) + ": " + error.code().message() + remedy);
    }
  };
  std::optional<Listening> admin;
  if (settings.admin) begin(*settings.admin, [&] { admin.emplace(*settings.admin); });
  begin(settings.listen, [&] {
    Listening clients(settings.listen);
    std::vector<std::pair<Shard::Door, Listening*>> doors = {{Shard::Door::clients, &clients}};
    if (admin) doors.emplace_back(Shard::Door::admin, &*admin);
    for (unsigned i = 0; i < std::max(1U, settings.shards); ++i)
      workers_.push_back(std::make_unique<Worker>(i, *shared_, doors, settings.shards > 0 ? nullptr : &io));
    port_ = clients.port();
  });
  note_credentials(settings);
}

void Server::note_credentials(const ServerPolicy& policy) {
  const access::Validity validity = access::validity_of(policy.tls.get());
  shared_->certificate_begin_s = validity.begin_s;
  shared_->certificate_end_s = validity.end_s;
  refusals().note_keys(policy.tokens, wall_s());
  const MutexLock lock(tokens_mutex_);
  tokens_ = policy.tokens;
}

void Server::apply(const ServerPolicy& policy) {
  static_cast<void>(TrustedProxies(policy.trusted_proxies));  // throws here, and not on the shards' threads
  const auto shared = std::make_shared<const ServerPolicy>(policy);
  for (const auto& worker : workers_)
    worker->call([shared](Shard& shard) { shard.apply(*shared); });
  note_credentials(policy);
}

Server::~Server() {
  shared_->handshakes.stop();
  shared_->compression.stop();
  if (shared_->settings.shards > 0) stop(0, 0);
}

bool Server::serve_next() {
  return shared_->settings.shards == 0 && workers_.front()->shard().serve_next();
}

void Server::charge_served(std::uint64_t us) {
  workers_.front()->shard().charge_served(us);
}

void Server::set_free_memory(std::uint64_t bytes, bool is_short) {
  shared_->free_bytes.store(bytes, std::memory_order_relaxed);
  shared_->memory.set_headroom(bytes);
  shared_->memory_short.store(is_short, std::memory_order_relaxed);
}

void Server::set_backlog(bool has_backlog) {
  for (const auto& worker : workers_)
    worker->call([has_backlog](Shard& shard) { shard.set_backlog(has_backlog); });
}

void Server::set_may_be_behind(bool may_be_behind) {
  shared_->may_be_behind.store(may_be_behind, std::memory_order_relaxed);
}

void Server::set_hashes_names(bool hashes) {
  *shared_->settings.hashes_names = hashes;
}

void Server::refuse_clients(std::string reason) {
  auto refusal = reason.empty() ? nullptr : std::make_shared<const std::string>(std::move(reason));
  std::atomic_store(&shared_->refusal, std::move(refusal));
}

bool Server::clients_wait() const {
  return shared_->settings.shards == 0 && workers_.front()->shard().clients_wait();
}

void Server::send(std::vector<Outgoing>&& frames) {
  std::uint64_t shards = 0;  // a bit for each that may have a recipient
  for (Outgoing& one : frames) {
    if (one.to->empty()) continue;
    const bool long_enough = one.frames->size() >= kCompressedBytesMin * one.messages;
    // Only binary messages are sent in fragments.
    const bool has_long_parts = long_enough || (one.kind == ConnKind::binary && has_fragments(*one.frames));
    if (has_long_parts && !is_stream(one.kind)) one.compressed = std::make_shared<CompressedFrames>(one.frames);
    for (unsigned i = shard_of(one.to->front()); i <= shard_of(one.to->back()); ++i)
      shards |= std::uint64_t{1} << (i % kShardsMax);
  }
  if (shared_->settings.shards == 0) {
    Shard& shard = workers_.front()->shard();
    return shard.batch([&] { shard.send(frames); });
  }
  const auto batch = std::make_shared<const std::vector<Outgoing>>(std::move(frames));
  for (unsigned i = 0; i < workers_.size(); ++i) {
    if ((shards >> i & 1U) != 0) workers_[i]->call([batch](Shard& shard) { shard.send(*batch); });
  }
}

void Server::answer(ConnId conn, HttpResponse&& response) {
  const std::size_t shard = shard_of(conn);
  if (shard >= workers_.size()) return;
  const auto kept = std::make_shared<HttpResponse>(std::move(response));
  workers_[shard]->call([conn, kept](Shard& to) { to.answer(conn, std::move(*kept)); });
}

void Server::follow(Allowed<FollowEvents>&& request) {
  const auto kept = std::make_shared<FollowEvents>(request.take());
  const std::size_t shard = shard_of(kept->conn);
  if (shard >= workers_.size()) return;
  workers_[shard]->call([kept](Shard& to) { to.follow(std::move(*kept)); });
}

void Server::close(ConnId conn, std::uint16_t code, std::string reason) {
  const std::size_t shard = shard_of(conn);
  if (shard >= workers_.size()) return;
  workers_[shard]->call([conn, code, reason = std::move(reason)](Shard& to) { to.close(conn, code, reason); });
}

void Server::pause(ConnId conn, bool paused) {
  const std::size_t shard = shard_of(conn);
  if (shard >= workers_.size()) return;
  workers_[shard]->call([conn, paused](Shard& of) { of.pause(conn, paused); });
}

void Server::stop(std::uint32_t grace_ms, std::uint32_t retry_ms) {
  const MutexLock lock(stop_mutex_);
  if (std::exchange(stopped_, true)) return;
  std::vector<std::future<void>> drained;
  for (const auto& worker : workers_)
    drained.push_back(worker->drain(grace_ms, retry_ms));
  for (auto& one : drained)
    one.get();
  for (const auto& worker : workers_)
    worker->join();
}

ServerStats Server::stats() const {
  ServerStats sum;
  for (const auto& worker : workers_) {
    const ShardStats& one = worker->stats();
#define INKMESH_ADD_METRIC(field, name, help) sum.field += one.field.value();
    INKMESH_SERVER_METRICS(INKMESH_ADD_METRIC)
#undef INKMESH_ADD_METRIC
    sum.outbox_bytes_max = std::max(sum.outbox_bytes_max, one.outbox_bytes_max.value());
  }
  sum.certificate_begin_s = shared_->certificate_begin_s;
  sum.certificate_end_s = shared_->certificate_end_s;
  sum.refusals = refusals().requests();
  sum.tokens = refusals().tokens();
  const MutexLock lock(tokens_mutex_);
  if (tokens_ != nullptr) sum.token_keys = tokens_->fingerprints();
  return sum;
}

RefusalCounter& Server::refusals() const {
  return *shared_->settings.refusals;
}

std::uint16_t Server::port() const {
  return port_;
}

}  // namespace inkmesh::server
