#include "server/etcd/auth/serving_gate.h"

#include <atomic>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "absl/cleanup/cleanup.h"
#include "server/etcd/errors.h"
#include "server/replica/errors.h"

namespace pintle::server::etcd {
namespace {

using replica::Access;

// The access that a method needs, by whether the local copy has authentication enabled.
struct MethodAccess {
  Access without_auth = Access::kKeys;
  Access with_auth = Access::kKeys;
};

MethodAccess AccessOfMethod(std::string_view path) {
  if (path == "/etcdserverpb.Maintenance/Status" || path == "/etcdserverpb.Cluster/MemberList" ||
      path == kFactsMethod)
    return {Access::kStatus, Access::kStatus};
  if (path == "/etcdserverpb.Maintenance/Snapshot") return {Access::kLocalCopy, Access::kLocalCopy};
  // These return no keys, and concern only this member's files.
  if (path == "/etcdserverpb.Maintenance/Defragment" ||
      path.starts_with("/etcdserverpb.Maintenance/Hash"))
    return {.without_auth = Access::kLocalCopy};
  return {};
}

class ServingGate : public std::enable_shared_from_this<ServingGate> {
 public:
  explicit ServingGate(ServicePtr service) : service_(std::move(service)) {}

  // True: it has ended the call. Without authentication, every caller would be root.
  bool Rejects(net::GrpcCall& call) const {
    if (!service_->options.auth.is_required || service_->member.auth_enabled() ||
        !call.certificate_name().empty() || call.peer().starts_with("127.0.0.1:"))
      return false;
    call.Finish(ErrAwaitsAuthentication());
    return true;
  }

  bool Passes(MethodAccess method) const {
    const replica::LocalMember& member = service_->member;
    if (member.Serves(method.with_auth)) return true;
    return member.Serves(method.without_auth) && !member.auth_enabled();
  }

  // Runs `next` on the call's thread, or ends the call.
  void Wait(MethodAccess method, std::shared_ptr<net::GrpcCall> call, size_t bytes,
            absl::AnyInvocable<void()> next) {
    replica::LocalMember& member = service_->member;
    if (RequiresLeader(*call) && !member.has_leader()) return call->Finish(replica::ErrNoLeader());
    absl::Cleanup release = [self = shared_from_this(), bytes] { self->waiting_bytes_ -= bytes; };
    if ((waiting_bytes_ += bytes) > kMaxWaitingBytes)
      return call->Finish(replica::ErrTooManyRequests());
    call->trace().waits_for_cluster = true;
    member.WhenServing(method.with_auth,
                       [call = std::move(call), next = std::move(next),
                        release = std::move(release)](absl::Status status) mutable {
                         net::Executor& executor = call->executor();
                         executor.Post([call = std::move(call), next = std::move(next),
                                        status = std::move(status)]() mutable {
                           if (!status.ok()) return call->Finish(status);
                           next();
                         });
                       });
  }

 private:
  static constexpr size_t kMaxWaitingBytes = size_t{64} << 20;

  const ServicePtr service_;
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

net::UnaryMethod GatedUnaryMethod(std::shared_ptr<ServingGate> gate, MethodAccess access,
                                  net::UnaryMethod method) {
  return [gate = std::move(gate), access, method = std::move(method)](
             std::string_view request, std::shared_ptr<net::GrpcCall> call) {
    if (gate->Rejects(*call)) return;
    if (gate->Passes(access)) return method(request, std::move(call));
    const size_t bytes = request.size();
    gate->Wait(access, call, bytes, [method, request = std::string(request), call]() mutable {
      method(request, std::move(call));
    });
  };
}

net::StreamMethod GatedStreamMethod(std::shared_ptr<ServingGate> gate, MethodAccess access,
                                    net::StreamMethod method) {
  return [gate = std::move(gate), access,
          method = std::move(method)](std::shared_ptr<net::GrpcCall> call) -> GatedStream::Inner {
    if (gate->Rejects(*call)) return nullptr;
    if (gate->Passes(access)) return method(std::move(call));
    auto stream = std::make_unique<GatedStream>();
    call->PauseRequests();
    gate->Wait(access, call, 0, [method, call, weak = stream->inner()] {
      const std::shared_ptr<GatedStream::Inner> inner = weak.lock();
      if (inner == nullptr) return;  // the call has ended
      call->ResumeRequests();        // first: the handler may pause them again
      *inner = method(call);
    });
    return stream;
  };
}

}  // namespace

void GateUntilServing(net::GrpcRouter& router, const ServicePtr& service) {
  constexpr std::string_view kHealth = "/grpc.health.v1.Health/";
  const auto gate = std::make_shared<ServingGate>(service);
  for (const auto& [path, entry] : router.unary()) {
    if (!path.starts_with(kHealth))
      router.Unary(path, GatedUnaryMethod(gate, AccessOfMethod(path), entry.method));
  }
  for (const auto& [path, entry] : router.stream()) {
    if (!path.starts_with(kHealth))
      router.Stream(path, GatedStreamMethod(gate, AccessOfMethod(path), entry.method));
  }
}

}  // namespace pintle::server::etcd
