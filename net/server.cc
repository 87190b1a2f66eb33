#include "net/server.h"

#include <netinet/in.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#include <algorithm>
#include <asio/basic_socket_acceptor.hpp>
#include <asio/generic/stream_protocol.hpp>
#include <asio/local/stream_protocol.hpp>
#include <asio/post.hpp>
#include <chrono>
#include <condition_variable>
#include <cstring>
#include <mutex>
#include <thread>
#include <utility>

#include "absl/container/flat_hash_map.h"
#include "base/address.h"
#include "base/monotonic_clock.h"
#include "base/status_macros.h"
#include "net/connection.h"
#include "net/io/concat.h"
#include "net/io/dial.h"
#include "net/io/listen.h"
#include "net/io_threads.h"
#include "net/server_session.h"
#include "net/tls/tls_session.h"

namespace pintle::net {
namespace {

using Acceptor = asio::basic_socket_acceptor<asio::generic::stream_protocol>;

// Connections of one server on one loop; touched on that loop's thread only.
struct LoopConnections {
  explicit LoopConnections(EventLoop& event_loop) : loop(event_loop) {}

  // Only once: to a session, a second Shutdown means that the connection closes now.
  void ShutDown(const std::shared_ptr<Connection>& connection) {
    const auto found = open.find(connection);
    if (found != open.end() && !std::exchange(found->second, true)) connection->Shutdown();
  }

  EventLoop& loop;
  std::shared_ptr<HandshakeQueue> handshakes;  // its own, so that a busy loop delays no other
  absl::flat_hash_map<std::shared_ptr<Connection>, bool> open;  // true: it is shutting down
  bool stopping = false;  // new connections are shut down gracefully
  bool closed = false;    // new connections are dropped
};

struct PlacedConnection {
  LoopConnections* place;
  std::weak_ptr<Connection> connection;
};

constexpr int kMostConnections = 10000;
// Between two connections that Disperse shuts down, unless its limit calls for less.
constexpr absl::Duration kDispersalInterval = absl::Milliseconds(10);

std::string ErrorText(const asio::error_code& error) {
  if (error == asio::error::address_in_use) return "address already in use";
  if (error == asio::error::access_denied) return "permission denied";
  return error.message();
}

}  // namespace

// Shared with the connections and the accept operations, which may outlive the Server by a turn.
struct Server::Impl : std::enable_shared_from_this<Server::Impl> {
  struct Listener {
    Listener(EventLoop& event_loop, Acceptor made, Security spoken, std::string file)
        : loop(event_loop),
          acceptor(std::move(made)),
          security(std::move(spoken)),
          path(std::move(file)) {}
    EventLoop& loop;
    Acceptor acceptor;
    const int descriptor = acceptor.native_handle();  // for other threads
    const Security security;
    const std::string path;  // of a Unix socket, else empty
    std::unique_ptr<Executor::Timer> retry;
    bool closed = false;
  };

  Impl(IoThreads& io_threads, ServerOptions options, const GrpcRouter* grpc, HttpHandler& http)
      : bound(options.connections != nullptr ? options.connections
                                             : std::make_shared<ConnectionBound>(kMostConnections)),
        context(std::make_shared<const ServerContext>(std::move(options), grpc, http)) {
    for (EventLoop* const loop : io_threads.impl().loops) {
      const auto& queues = context->options.handshake_queues;
      auto added = std::make_unique<LoopConnections>(*loop);
      if (!queues.empty()) added->handshakes = queues[connections.size() % queues.size()];
      connections.push_back(std::move(added));
    }
  }

  void Accept(const std::shared_ptr<Listener>& listener);
  void OnAccept(const std::shared_ptr<Listener>& listener, LoopConnections& target,
                const asio::error_code& error, Connection::Socket socket);
  void Admit(const std::shared_ptr<Listener>& listener, LoopConnections& target,
             Connection::Socket socket);
  void AcceptQueued(const std::shared_ptr<Listener>& listener, LoopConnections& target);
  void Adopt(LoopConnections& target, Connection::Socket socket, const Listener& listener);
  std::unique_ptr<Session> MakeSession(SessionHost& host, const Security& security,
                                       HandshakeQueue* handshakes,
                                       const std::shared_ptr<ConnectionSlot>& slot) const;
  // `path`: of a Unix socket, else empty.
  absl::Status Add(Acceptor acceptor, const std::string& path, Security security);
  void CloseListeners();
  std::vector<PlacedConnection> FindStaying();  // those that are not shutting down
  // False: it has given up.
  bool ShutDownGradually(absl::Duration limit, const std::function<bool()>& hurry);
  bool WaitUntilClosed(absl::Duration limit);
  // Runs `work` on every loop; returns when all have, or when the loops are stopped.
  void OnEveryLoop(const std::function<void(LoopConnections&)>& work);

  const std::shared_ptr<ConnectionBound> bound;
  const std::shared_ptr<const ServerContext> context;
  std::vector<std::unique_ptr<LoopConnections>> connections;
  std::shared_ptr<ByteCounters> bytes = std::make_shared<ByteCounters>();
  std::atomic<int> open_count = 0;
  std::atomic<size_t> next_loop = 0;

  std::mutex mutex;
  std::vector<std::shared_ptr<Listener>> listeners;
  bool stopped = false;
  bool drained = false;   // Drain has run
  bool finished = false;  // Stop has run
};

void Server::Impl::Accept(const std::shared_ptr<Listener>& listener) {
  LoopConnections& target = *connections[next_loop++ % connections.size()];
  listener->acceptor.async_accept(target.loop.io(),
                                  [self = shared_from_this(), listener, &target](
                                      const asio::error_code& error, Connection::Socket socket) {
                                    self->OnAccept(listener, target, error, std::move(socket));
                                  });
}

void Server::Impl::OnAccept(const std::shared_ptr<Listener>& listener, LoopConnections& target,
                            const asio::error_code& error, Connection::Socket socket) {
  if (!error) Admit(listener, target, std::move(socket));
  if (listener->closed) return;
  if (error) {
    // Out of descriptors, most often: the backlog stays ready, so trying again at once would spin.
    listener->retry =
        listener->loop.After(absl::Milliseconds(100), [self = shared_from_this(), listener] {
          if (!listener->closed) self->Accept(listener);
        });
    return;
  }
  Accept(listener);
}

// Closing a listener resets the connections in its queue, whose clients have sent requests already.
void Server::Impl::AcceptQueued(const std::shared_ptr<Listener>& listener,
                                LoopConnections& target) {
  asio::error_code error;
  listener->acceptor.non_blocking(true, error);
  for (int i = 0; i < asio::socket_base::max_listen_connections && !error; ++i) {
    Connection::Socket socket(target.loop.io());
    listener->acceptor.accept(socket, error);
    if (!error) Admit(listener, target, std::move(socket));
  }
}

void Server::Impl::Admit(const std::shared_ptr<Listener>& listener, LoopConnections& target,
                         Connection::Socket socket) {
  if (bound->Take()) {
    ++open_count;
    auto moved = std::make_shared<Connection::Socket>(std::move(socket));
    auto adopt = [self = shared_from_this(), listener, &target, moved] {
      self->Adopt(target, std::move(*moved), *listener);
    };
    if (target.loop.OnThread()) {
      adopt();
    } else {
      target.loop.Post(std::move(adopt));
    }
  }
}

std::unique_ptr<Session> Server::Impl::MakeSession(
    SessionHost& host, const Security& security, HandshakeQueue* handshakes,
    const std::shared_ptr<ConnectionSlot>& slot) const {
  auto make = [context = context, slot](SessionHost& inside) {
    return std::make_unique<ServerSession>(inside, *context, slot);
  };
  if (security.tls == nullptr) return make(host);
  auto session =
      std::make_unique<TlsSession>(host, security.tls, security.plain, std::move(make), handshakes);
  session->OnHandshakeBegun([slot] { slot->SetStage(ConnectionSlot::Stage::kBuffering); });
  return session;
}

void Server::Impl::Adopt(LoopConnections& target, Connection::Socket socket,
                         const Listener& listener) {
  if (target.closed) {
    bound->Give();
    --open_count;
    return;
  }
  auto connection = std::make_shared<Connection>(target.loop, std::move(socket), bytes);
  target.open.emplace(connection, false);
  // With the listener, so that a flood of one port costs the same host nothing on another.
  const std::string_view address = connection->peer()->address;
  const auto slot = std::make_shared<ConnectionSlot>(
      bound, Concat(address.substr(0, address.rfind(':')), " ", listener.descriptor), target.loop,
      [weak = std::weak_ptr(connection)] {
        if (const auto victim = weak.lock()) victim->CloseNow();
      });
  // The connection holds what its session borrows, but not the server: that holds it.
  connection->Start(
      [&](SessionHost& host) {
        return MakeSession(host, listener.security, target.handshakes.get(), slot);
      },
      [weak = weak_from_this(), context = context, &target, raw = connection.get(), slot] {
        slot->Release();
        const std::shared_ptr<Impl> self = weak.lock();
        if (self == nullptr) return;
        target.open.erase(raw->shared_from_this());
        --self->open_count;
      });
  if (target.stopping) target.ShutDown(connection);
}

void Server::Impl::OnEveryLoop(const std::function<void(LoopConnections&)>& work) {
  struct Progress {
    std::mutex mutex;
    std::condition_variable changed;
    size_t left = 0;
  };
  const auto progress = std::make_shared<Progress>();
  progress->left = connections.size();
  for (const std::unique_ptr<LoopConnections>& each : connections) {
    each->loop.Post([progress, work, self = shared_from_this(), &target = *each] {
      work(target);
      std::lock_guard lock(progress->mutex);
      --progress->left;
      progress->changed.notify_all();
    });
  }
  std::unique_lock lock(progress->mutex);
  while (progress->left > 0 && !connections[0]->loop.stopped()) {
    progress->changed.wait_for(lock, std::chrono::milliseconds(50));
  }
}

void Server::Impl::CloseListeners() {
  std::vector<std::shared_ptr<Listener>> closing;
  {
    std::lock_guard lock(mutex);
    stopped = true;
    closing.swap(listeners);
  }
  OnEveryLoop([this, &closing](LoopConnections& target) {
    for (const std::shared_ptr<Listener>& listener : closing) {
      if (&listener->loop != &target.loop) continue;
      asio::error_code ignored;
      listener->closed = true;
      listener->retry.reset();
      AcceptQueued(listener, target);
      listener->acceptor.close(ignored);
      if (!listener->path.empty()) unlink(listener->path.c_str());
    }
  });
}

std::vector<PlacedConnection> Server::Impl::FindStaying() {
  struct Found {
    std::mutex mutex;
    std::vector<PlacedConnection> all;
  };
  const auto found = std::make_shared<Found>();
  OnEveryLoop([found](LoopConnections& target) {
    const std::lock_guard lock(found->mutex);
    for (const auto& [connection, is_shutting_down] : target.open) {
      if (!is_shutting_down) found->all.push_back({&target, connection});
    }
  });
  const std::lock_guard lock(found->mutex);
  return std::exchange(found->all, {});
}

bool Server::Impl::ShutDownGradually(absl::Duration limit, const std::function<bool()>& hurry) {
  constexpr size_t kBatch = 100;
  const std::vector<PlacedConnection> all = FindStaying();
  if (all.size() <= kFewConnections) return true;
  const size_t count = all.size() - kFewConnections;
  const absl::Duration interval = std::min(kDispersalInterval, limit / count);
  size_t staying = all.size();
  absl::Time due = base::MonotonicNow();
  // Until then, a load balancer may not have checked this server, and sends its clients back.
  const absl::Time noticed = due + std::min(absl::Seconds(10), limit / 4);
  for (size_t i = 0; i < count; ++i) {
    if (i > 0 && i % kBatch == 0) {
      // Most of them are back: they know no other server, or the others are stopping too.
      const size_t before = std::exchange(staying, FindStaying().size());
      if (staying + kBatch / 4 > before && base::MonotonicNow() >= noticed) return false;
    }
    if (hurry()) return false;
    all[i].place->loop.Post([self = shared_from_this(), each = all[i]] {
      if (const auto connection = each.connection.lock()) each.place->ShutDown(connection);
    });
    due += interval;
    std::this_thread::sleep_for(absl::ToChronoNanoseconds(due - base::MonotonicNow()));
  }
  return true;
}

bool Server::Impl::WaitUntilClosed(absl::Duration limit) {
  const auto give_up = std::chrono::steady_clock::now() + absl::ToChronoMilliseconds(limit);
  while (open_count.load() > 0 && !connections[0]->loop.stopped()) {
    if (std::chrono::steady_clock::now() >= give_up) return false;
    std::this_thread::sleep_for(std::chrono::milliseconds(2));
  }
  return true;
}

Server::Server(IoThreads& threads, ServerOptions options, const GrpcRouter* grpc, HttpHandler& http)
    : impl_(std::make_shared<Impl>(threads, std::move(options), grpc, http)) {}

Server::~Server() { Stop(absl::ZeroDuration()); }

absl::StatusOr<uint16_t> Server::Listen(const std::string& host, uint16_t port, Security security) {
  PINTLE_ASSIGN_OR_RETURN(const ListeningSocket made,
                          ListenTcp(host, port, impl_->context->options.reuse_port));
  Acceptor acceptor(impl_->connections[0]->loop.io());
  asio::error_code error;
  acceptor.assign(asio::generic::stream_protocol(made.family, IPPROTO_TCP), made.file, error);
  if (error) {
    close(made.file);
    return absl::FailedPreconditionError(
        Concat("listen tcp ", base::JoinHostPort(host, port), ": ", ErrorText(error)));
  }
  PINTLE_RETURN_IF_ERROR(impl_->Add(std::move(acceptor), "", std::move(security)));
  return made.port;
}

absl::Status Server::ListenUnix(const std::string& path, Security security) {
  struct stat facts {};
  if (stat(path.c_str(), &facts) == 0 && S_ISSOCK(facts.st_mode)) unlink(path.c_str());
  if (path.size() >= sizeof(sockaddr_un::sun_path)) {
    return absl::InvalidArgumentError(Concat("listen unix ", path, ": the name is too long"));
  }
  const auto failed = [&](const char* call, const asio::error_code& error) {
    return absl::FailedPreconditionError(
        Concat("listen unix ", path, ": ", call, ErrorText(error)));
  };
  const asio::local::stream_protocol::endpoint endpoint(path);
  Acceptor acceptor(impl_->connections[0]->loop.io());
  asio::error_code error;
  acceptor.open(endpoint.protocol(), error);
  if (error) return failed("socket: ", error);
  acceptor.bind(endpoint, error);
  if (error) return failed("bind: ", error);
  acceptor.listen(asio::socket_base::max_listen_connections, error);
  if (error) return failed("listen: ", error);
  return impl_->Add(std::move(acceptor), path, std::move(security));
}

absl::Status Server::Impl::Add(Acceptor acceptor, const std::string& path, Security security) {
  EventLoop& loop = connections[0]->loop;
  auto listener = std::make_shared<Listener>(loop, std::move(acceptor), std::move(security), path);
  {
    std::lock_guard lock(mutex);
    if (stopped) return absl::FailedPreconditionError("listen: the server is stopped");
    listeners.push_back(listener);
  }
  loop.Post([self = shared_from_this(), listener] {
    if (!listener->closed) self->Accept(listener);
  });
  return absl::OkStatus();
}

// The listeners stay open at first: a load balancer must be able to ask why it should look
// elsewhere, and would fail the clients that it sends here until it has asked. The second round is
// for those clients. It gives up if nearly all clients come back.
void Server::Disperse(absl::Duration limit, const std::function<bool()>& hurry) {
  const absl::Time end = base::MonotonicNow() + limit;
  if (!impl_->ShutDownGradually(limit * 3 / 4, hurry)) return;
  impl_->CloseListeners();
  impl_->ShutDownGradually(end - base::MonotonicNow(), hurry);
}

void Server::Drain() {
  {
    std::lock_guard lock(impl_->mutex);
    if (std::exchange(impl_->drained, true)) return;
  }
  impl_->CloseListeners();
  impl_->OnEveryLoop([](LoopConnections& target) {
    target.stopping = true;
    for (const auto& each : target.open) target.ShutDown(each.first);
  });
}

void Server::Stop(absl::Duration grace) {
  Drain();
  {
    std::lock_guard lock(impl_->mutex);
    if (std::exchange(impl_->finished, true)) return;
  }
  impl_->WaitUntilClosed(grace);
  impl_->OnEveryLoop([](LoopConnections& target) {
    target.closed = true;
    const auto open = target.open;  // closing takes them out of the set
    for (const auto& [connection, is_shutting_down] : open) {
      connection->Shutdown();  // the final GOAWAY tells the client which requests it may retry
      connection->Flush();
      connection->CloseNow();
    }
  });
  impl_->WaitUntilClosed(absl::Seconds(5));
}

Server::Counters Server::counters() const {
  return {.connections_open = static_cast<uint64_t>(impl_->open_count.load()),
          .bytes_received = impl_->bytes->received.load(),
          .bytes_sent = impl_->bytes->sent.load()};
}

}  // namespace pintle::net
