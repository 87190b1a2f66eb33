#include "server/etcd/leases/lease_service.h"

#include <algorithm>
#include <memory>
#include <random>
#include <string>
#include <utility>
#include <variant>

#include "base/status_macros.h"
#include "kv/record/gap.h"
#include "proto/etcd/rpc.pb.h"
#include "server/etcd/auth/auth_caller.h"
#include "server/etcd/kv/replies.h"
#include "server/etcd/leases/keep_alive_stream.h"

namespace pintle::server::etcd {
namespace {

using CallPtr = std::shared_ptr<net::GrpcCall>;
using kv::auth::Caller;
using replica::RequestKind;

// Positive, 63 bits, as etcd's. Two members that choose the same at the same time: the second grant
// is refused as a duplicate.
int64_t RandomLeaseId() {
  thread_local std::mt19937_64 generator = [] {
    std::random_device device;
    return std::mt19937_64((uint64_t{device()} << 32) | device());
  }();
  return std::uniform_int_distribution<int64_t>(1, INT64_MAX)(generator);
}

void Grant(const ServicePtr& service, const etcdserverpb::LeaseGrantRequest& request,
           std::string bytes, CallPtr call) {
  const absl::Status full = service->member.CheckRoom(RequestKind::kLeaseGrant, bytes);
  if (!full.ok()) return call->Finish(full);
  etcdserverpb::LeaseGrantRequest chosen;
  chosen.set_id(request.id() != 0 ? request.id() : RandomLeaseId());
  chosen.set_ttl(std::max(request.ttl(), service->member.min_lease_ttl_seconds()));
  ProposeThen(*service, RequestKind::kLeaseGrant, chosen.SerializeAsString(), call,
              [service, call](const replica::Applied& applied, const auto&) {
                const auto& result = std::get<kv::LeaseResult>(applied.result);
                auto response =
                    WithHeader<etcdserverpb::LeaseGrantResponse>(service->member, applied);
                response.set_id(result.id.value());
                response.set_ttl(result.ttl_seconds);
                call->Reply(response.SerializeAsString());
              });
}

void Revoke(const ServicePtr& service, const etcdserverpb::LeaseRevokeRequest&, std::string bytes,
            CallPtr call) {
  ProposeThen(*service, RequestKind::kLeaseRevoke, std::move(bytes), call,
              [service, call](const replica::Applied& applied, const auto&) {
                call->Reply(EncodeHeaderOnly(service->member, applied));
              });
}

// A lease's keys are told to those who may read them all.
absl::Status CheckLeaseKeys(const kv::ReadView& view, const Caller& caller, kv::LeaseId id) {
  if (view.unknown_through() > 0) return kv::UnknownKeysError(view.unknown_through());
  const kv::auth::AuthState& auth = view.auth();
  if (auth.CheckRoot(caller).ok()) return absl::OkStatus();
  for (std::string& key : view.LeaseKeys(id)) {
    PINTLE_RETURN_IF_ERROR(auth.CheckRead(caller, {std::move(key), ""}));
  }
  return absl::OkStatus();
}

void ReplyTimeToLive(const Service& service, net::GrpcCall& call, kv::LeaseId id,
                     const replica::LocalMember::LeaseTime& time, const kv::ReadView& view,
                     bool keys) {
  auto response = WithHeader<etcdserverpb::LeaseTimeToLiveResponse>(service.member, view);
  response.set_id(id.value());
  response.set_ttl(time.ttl_seconds);
  response.set_grantedttl(time.granted_ttl_seconds);
  if (keys && time.granted_ttl_seconds > 0) {
    for (std::string& key : view.LeaseKeys(id)) response.add_keys(std::move(key));
  }
  call.Reply(response.SerializeAsString());
}

void TimeToLive(const ServicePtr& service, const etcdserverpb::LeaseTimeToLiveRequest& request,
                std::string, CallPtr call) {
  using LeaseTime = replica::LocalMember::LeaseTime;
  const kv::LeaseId id(request.id());
  const bool keys = request.keys();
  call->trace().waits_for_cluster = true;
  service->member.LeaseTimeToLive(id, [=](absl::StatusOr<LeaseTime> time) {
    OnCallThread(call, [=] {
      if (!time.ok()) {
        call->Finish(time.status());
        return;
      }
      // The time is the leader's; what is attached is read here, so this member must have caught
      // up.
      ReadAs(*service, /*serializable=*/!keys, call,
             [=](const kv::ReadView& view, const Caller& caller) {
               absl::Status refused = keys ? CheckLeaseKeys(view, caller, id) : absl::OkStatus();
               if (keys) refused.Update(Recheck(*service, caller));
               if (!refused.ok()) return call->Finish(refused);
               ReplyTimeToLive(*service, *call, id, *time, view, keys);
             });
    });
  });
}

void Leases(const ServicePtr& service, const etcdserverpb::LeaseLeasesRequest&, std::string,
            CallPtr call) {
  ReadAs(*service, /*serializable=*/true, call,
         [service, call](const kv::ReadView& view, const Caller& caller) {
           absl::Status refused = view.auth().CheckUser(caller);
           auto response = WithHeader<etcdserverpb::LeaseLeasesResponse>(service->member, view);
           for (const kv::LeaseId id : service->member.leases()) {
             if (view.auth().enabled() && refused.ok())
               refused.Update(CheckLeaseKeys(view, caller, id));
             response.add_leases()->set_id(id.value());
           }
           refused.Update(Recheck(*service, caller));
           if (!refused.ok()) return call->Finish(refused);
           call->Reply(response.SerializeAsString());
         });
}

}  // namespace

void RegisterLease(net::GrpcRouter& router, ServicePtr service) {
  AddUnary<etcdserverpb::LeaseGrantRequest>(router, "/etcdserverpb.Lease/LeaseGrant", service,
                                            Grant);
  AddUnary<etcdserverpb::LeaseRevokeRequest>(router, "/etcdserverpb.Lease/LeaseRevoke", service,
                                             Revoke);
  AddUnary<etcdserverpb::LeaseTimeToLiveRequest>(router, "/etcdserverpb.Lease/LeaseTimeToLive",
                                                 service, TimeToLive);
  AddUnary<etcdserverpb::LeaseLeasesRequest>(router, "/etcdserverpb.Lease/LeaseLeases", service,
                                             Leases);
  RegisterKeepAlive(router, service);
}

}  // namespace pintle::server::etcd
