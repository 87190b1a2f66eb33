#include "bench/load/trouble.h"

#include <poll.h>
#include <unistd.h>

#include <algorithm>
#include <cstdint>
#include <functional>
#include <string_view>
#include <utility>

#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "bench/load/messages.h"
#include "net/client/grpc_client.h"

namespace pintle::bench {
namespace {

constexpr absl::Duration kTroubleTimeout = absl::Minutes(5);
constexpr std::string_view kFirstKey = "/registry/";
constexpr std::string_view kBehindKeys = "/registry0";

// What has a connection of its own.
class Caller : public Trouble {
 public:
  Caller(const net::Endpoint& endpoint, net::Executor& executor)
      : channel_(executor, endpoint.host, endpoint.port, endpoint.tls, endpoint.socket_path) {}

 protected:
  // The whole fails when the call does.
  void Call(const char* path, std::string request, std::function<void(std::string_view)> then) {
    channel_.Unary(path, std::move(request), kTroubleTimeout,
                   [this, then = std::move(then)](const absl::StatusOr<std::string>& reply) {
                     if (reply.ok()) return then(*reply);
                     End(reply.status());
                   });
  }
  void WithRevision(std::function<void(int64_t)> then) {
    Call("/etcdserverpb.KV/Range", RangeMessage(kFirstKey, "", 0, /*serializable=*/false),
         [then = std::move(then)](std::string_view reply) { then(HeaderRevision(reply)); });
  }

  net::GrpcChannel channel_;
};

class Compacting final : public Caller {
 public:
  using Caller::Caller;
  void Begin() override {
    WithRevision([this](int64_t revision) {
      channel_.Unary("/etcdserverpb.KV/Compact", CompactMessage(revision), kTroubleTimeout,
                     [this](const absl::StatusOr<std::string>& reply) {
                       // Timed out: it goes on, and nobody will say when it is over.
                       if (absl::IsUnavailable(reply.status())) return;
                       rounds_ = reply.ok() ? 1 : 0;
                       End(reply.status());
                     });
    });
  }
};

class CatchingUp final : public Caller {
 public:
  CatchingUp(const net::Endpoint& endpoint, net::Executor& executor, int64_t revisions)
      : Caller(endpoint, executor), revisions_(revisions) {}
  void Begin() override {
    WithRevision([this](int64_t revision) { Watch(revision); });
  }

 private:
  void Watch(int64_t revision) {
    const int64_t first = std::max<int64_t>(revision - revisions_ + 1, 1);
    stream_ = channel_.Open(
        "/etcdserverpb.Watch/Watch",
        {.on_message = [this, first, revision](
                           std::string_view message) { OnMessage(first, revision, message); },
         .on_end = [this](const absl::Status& status) { End(status); }});
    stream_->Send(WatchCreateMessage(kFirstKey, kBehindKeys, /*watch_id=*/1, first));
  }
  void OnMessage(int64_t first, int64_t last, std::string_view message) {
    const WatchSummary summary = ReadWatchResponse(message);
    if (summary.canceled)
      return End(absl::OutOfRangeError("the watch was canceled: its history has been compacted"));
    if (summary.events == 0) return;
    const int64_t seen = std::min(summary.last_revision, last) - first + 1;
    rounds_ = done_ + static_cast<double>(seen) / static_cast<double>(last - first + 1);
    if (summary.last_revision < last) return;
    done_ += 1;
    stream_.reset();
    Begin();
  }

  const int64_t revisions_;
  double done_ = 0;
  std::unique_ptr<net::GrpcChannel::Stream> stream_;
};

class Listing final : public Caller {
 public:
  using Caller::Caller;
  void Begin() override {
    Call("/etcdserverpb.KV/Range", RangeMessage(kFirstKey, kBehindKeys, 0, /*serializable=*/false),
         [this](std::string_view) {
           rounds_ = rounds_ + 1;
           Begin();
         });
  }
};

class Other final : public Trouble {
 public:
  void Begin() override {}
  bool over() const override {
    pollfd input{.fd = STDIN_FILENO, .events = POLLIN, .revents = 0};
    return poll(&input, 1, 0) > 0;
  }
};

}  // namespace

const std::vector<std::string>& Trouble::Kinds() {
  static const std::vector<std::string> kinds{"compacting", "catching-up", "listing", "other"};
  return kinds;
}

std::unique_ptr<Trouble> Trouble::Make(const Options& options, net::Executor& executor) {
  const net::Endpoint& endpoint = options.endpoints.front();
  if (options.trouble == "compacting") return std::make_unique<Compacting>(endpoint, executor);
  if (options.trouble == "listing") return std::make_unique<Listing>(endpoint, executor);
  if (options.trouble == "other") return std::make_unique<Other>();
  return std::make_unique<CatchingUp>(endpoint, executor, options.fill);
}

absl::Status Trouble::status() const {
  const std::lock_guard lock(mutex_);
  return status_;
}

void Trouble::End(const absl::Status& status) {
  {
    const std::lock_guard lock(mutex_);
    status_.Update(status);
  }
  over_ = true;
}

}  // namespace pintle::bench
