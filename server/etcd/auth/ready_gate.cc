#include "server/etcd/auth/ready_gate.h"

#include <atomic>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "absl/cleanup/cleanup.h"
#include "server/replica/errors.h"

namespace pintle::server::etcd {
namespace {

class ReadyGate : public std::enable_shared_from_this<ReadyGate> {
 public:
  explicit ReadyGate(ServicePtr service) : service_(std::move(service)) {}

  bool Passes(std::string_view path) {
    const replica::LocalMember& member = service_->member;
    if (!ready_ && member.status().ready) ready_ = true;
    if (ready_ && member.store_usable()) return true;
    // A founding member that waits for the others lists only what its own flags say.
    return path == "/etcdserverpb.Cluster/MemberList" && member.status().applied_index == 0 &&
           !member.members().empty();
  }

  // Runs `next` on the call's thread, or ends the call.
  void Wait(std::shared_ptr<net::GrpcCall> call, size_t bytes, absl::AnyInvocable<void()> next) {
    replica::LocalMember& member = service_->member;
    if (RequiresLeader(*call) && member.status().leader_id == 0)
      return call->Finish(replica::ErrNoLeader());
    absl::Cleanup release = [self = shared_from_this(), bytes] { self->waiting_bytes_ -= bytes; };
    if ((waiting_bytes_ += bytes) > kMaxWaitingBytes)
      return call->Finish(replica::ErrTooManyRequests());
    member.LinearizableRead([call = std::move(call), next = std::move(next),
                             release = std::move(release)](const auto& view) mutable {
      net::Executor& executor = call->executor();
      executor.Post(
          [call = std::move(call), next = std::move(next), status = view.status()]() mutable {
            if (!status.ok()) return call->Finish(status);
            next();
          });
    });
  }

 private:
  static constexpr size_t kMaxWaitingBytes = size_t{64} << 20;

  const ServicePtr service_;
  std::atomic<bool> ready_ = false;  // cached: status() takes a lock
  std::atomic<size_t> waiting_bytes_ = 0;
};

// Stands in for a stream's handler. The call's requests are paused until there is one.
class GatedStream final : public net::GrpcStreamHandler {
 public:
  using Inner = std::unique_ptr<net::GrpcStreamHandler>;

  void OnMessage(std::string message) override {
    if (*inner_ != nullptr) (*inner_)->OnMessage(std::move(message));
  }
  void OnHalfClose() override {
    if (*inner_ != nullptr) (*inner_)->OnHalfClose();
  }
  std::weak_ptr<Inner> inner() const { return inner_; }

 private:
  const std::shared_ptr<Inner> inner_ = std::make_shared<Inner>();
};

net::UnaryMethod GatedUnaryMethod(std::shared_ptr<ReadyGate> gate, std::string path,
                                  net::UnaryMethod method) {
  return [gate = std::move(gate), path = std::move(path), method = std::move(method)](
             std::string request, std::shared_ptr<net::GrpcCall> call) {
    if (gate->Passes(path)) return method(std::move(request), std::move(call));
    const size_t bytes = request.size();
    gate->Wait(call, bytes, [method, request = std::move(request), call]() mutable {
      method(std::move(request), std::move(call));
    });
  };
}

net::StreamMethod GatedStreamMethod(std::shared_ptr<ReadyGate> gate, std::string path,
                                    net::StreamMethod method) {
  return [gate = std::move(gate), path = std::move(path),
          method = std::move(method)](std::shared_ptr<net::GrpcCall> call) -> GatedStream::Inner {
    if (gate->Passes(path)) return method(std::move(call));
    auto stream = std::make_unique<GatedStream>();
    call->PauseRequests();
    gate->Wait(call, 0, [method, call, weak = stream->inner()] {
      const std::shared_ptr<GatedStream::Inner> inner = weak.lock();
      if (inner == nullptr) return;  // the call has ended
      call->ResumeRequests();        // first: the handler may pause them again
      *inner = method(call);
    });
    return stream;
  };
}

bool NeedsNoStore(std::string_view path) {
  return path == "/etcdserverpb.Maintenance/Status" || path.starts_with("/grpc.health.v1.Health/");
}

}  // namespace

void GateUntilReady(net::GrpcRouter& router, const ServicePtr& service) {
  const auto gate = std::make_shared<ReadyGate>(service);
  for (const auto& [path, entry] : router.unary()) {
    if (!NeedsNoStore(path)) router.Unary(path, GatedUnaryMethod(gate, path, entry.method));
  }
  for (const auto& [path, entry] : router.stream()) {
    if (!NeedsNoStore(path)) router.Stream(path, GatedStreamMethod(gate, path, entry.method));
  }
}

}  // namespace pintle::server::etcd
