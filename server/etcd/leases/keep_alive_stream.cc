#include "server/etcd/leases/keep_alive_stream.h"

#include <string>
#include <utility>
#include <vector>

#include "base/byte_codec.h"
#include "base/status_macros.h"
#include "kv/auth/authorize.h"
#include "kv/record/gap.h"
#include "net/grpc/grpc_framing.h"
#include "proto/etcd/rpc.pb.h"
#include "server/etcd/auth/auth_caller.h"
#include "server/etcd/kv/replies.h"
#include "server/etcd/watch/leader_watch.h"
#include "server/replica/errors.h"

namespace pintle::server::etcd {
namespace {

class KeepAlives : public std::enable_shared_from_this<KeepAlives> {
 public:
  KeepAlives(ServicePtr service, std::shared_ptr<net::GrpcCall> call)
      : service_(std::move(service)), call_(std::move(call)) {}

  void Begin() {
    call_->OnClose([self = shared_from_this()] { self->Close(); });
    if (absl::Status refused = CheckStream(*service_, *call_); !refused.ok()) {
      call_->Finish(refused);
      return;
    }
    leader_watch_ = LeaderWatch::For(service_, call_);
    call_->OnDrain([weak = weak_from_this()] {
      if (const auto self = weak.lock()) self->Next();
    });
  }

  void Receive(std::string_view bytes) {
    if (call_ == nullptr) return;
    etcdserverpb::LeaseKeepAliveRequest request;
    if (!proto::Parse(bytes, request)) return call_->Finish(ErrNotAMessage());
    waiting_.emplace_back(request.id());
    if (waiting_.size() >= replica::LocalMember::kMaxRenewalBatch) call_->PauseRequests();
    Next();
  }

  void HalfClose() {
    half_closed_ = true;
    Next();
  }

 private:
  static constexpr size_t kMaxUnsentBytes = size_t{1} << 20;
  static constexpr absl::Duration kOverloadBackoff = absl::Milliseconds(100);

  void Close() {
    backoff_.reset();
    leader_watch_.reset();
    waiting_.clear();
    call_.reset();
  }

  void Next() {
    if (!batch_.empty() || call_ == nullptr) return;
    if (waiting_.empty()) {
      if (half_closed_) call_->Finish(absl::OkStatus());
      return;
    }
    if (!call_->WantsMore(kMaxUnsentBytes)) return;
    batch_ = std::exchange(waiting_, {});
    call_->ResumeRequests();
    WithCaller(*service_, call_, [self = shared_from_this()](const kv::auth::Caller& caller) {
      self->Authorize(caller);
    });
  }

  // As in etcd, the requests before a denied one are served, and then the stream ends.
  void Authorize(const kv::auth::Caller& caller) {
    if (call_ == nullptr) return;
    size_t allowed = 0;
    for (; allowed < batch_.size(); ++allowed) {
      denied_ = Check(batch_[allowed], caller);
      if (!denied_.ok()) break;
    }
    if (allowed == 0) return call_->Finish(denied_);
    batch_.resize(allowed);
    Renew();
  }

  void Renew() {
    // Before the renewal: the answer must not look newer than a revoke that comes after it.
    const auto view = service_->member.view();
    header_ = EncodeHeader(FactsOf(service_->member, view->term()), view->revision());
    service_->member.RenewLeases(batch_, [self = shared_from_this(),
                                          call = call_](absl::StatusOr<std::vector<int64_t>> ttls) {
      OnCallThread(call, [self, ttls = std::move(ttls)] { self->Answer(ttls); });
    });
  }

  // Who may not write a lease's keys may not keep them alive.
  absl::Status Check(kv::LeaseId id, const kv::auth::Caller& caller) const {
    if (!service_->member.auth_enabled()) return absl::OkStatus();
    const auto view = service_->member.view();
    PINTLE_RETURN_IF_ERROR(view->auth().CheckUser(caller));
    if (view->unknown_through() > 0 && !view->auth().CheckRoot(caller).ok())
      return kv::UnknownKeysError(view->unknown_through());
    return AuthorizeLease(view->auth(), caller, id,
                          [&](kv::LeaseId lease) { return view->LeaseKeys(lease); });
  }

  void Answer(const absl::StatusOr<std::vector<int64_t>>& ttls) {
    if (call_ == nullptr) return;
    if (!ttls.ok()) {
      if (ttls.status() != replica::ErrTooManyRequests()) return call_->Finish(ttls.status());
      backoff_ = call_->executor().After(kOverloadBackoff, [this] { Renew(); });
      return;
    }
    std::string framed;
    std::string response;
    for (size_t i = 0; i < batch_.size(); ++i) {
      response.clear();
      base::AppendMessageField(response, 1, header_);
      base::AppendVarintField(response, 2, static_cast<uint64_t>(batch_[i].value()));
      base::AppendVarintField(response, 3, static_cast<uint64_t>((*ttls)[i]));
      framed.append(net::GrpcPrefix(response.size())).append(response);
    }
    call_->SendFramed(std::move(framed), batch_.size());
    if (!denied_.ok()) return call_->Finish(denied_);
    batch_.clear();
    Next();
  }

  const ServicePtr service_;
  std::shared_ptr<net::GrpcCall> call_;  // null once closed
  std::unique_ptr<LeaderWatch> leader_watch_;
  std::vector<kv::LeaseId> waiting_;  // the next batch
  std::vector<kv::LeaseId> batch_;    // being renewed; stays after an error, so that none follows
  std::string header_;                // of the responses to batch_
  absl::Status denied_;               // ends the stream after batch_
  std::unique_ptr<net::Executor::Timer> backoff_;
  bool half_closed_ = false;
};

}  // namespace

void RegisterKeepAlive(net::GrpcRouter& router, ServicePtr service) {
  AddStream<KeepAlives>(router, "/etcdserverpb.Lease/LeaseKeepAlive", std::move(service));
}

}  // namespace pintle::server::etcd
