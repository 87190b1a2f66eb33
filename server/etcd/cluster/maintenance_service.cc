#include "server/etcd/cluster/maintenance_service.h"

#include <algorithm>
#include <memory>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "absl/strings/str_cat.h"
#include "kv/mvcc/alarm_set.h"
#include "proto/etcd/rpc.pb.h"
#include "server/etcd/cluster/downgrade.h"
#include "server/etcd/cluster/move_leader.h"
#include "server/etcd/cluster/snapshot_stream.h"
#include "server/etcd/kv/replies.h"
#include "server/replica/errors.h"

namespace pintle::server::etcd {
namespace {

using CallPtr = std::shared_ptr<net::GrpcCall>;

bool IsLearner(const replica::LocalMember& member, uint64_t id) {
  for (const replica::ClusterMember& other : member.members()) {
    if (other.id == id) return other.is_learner;
  }
  return false;
}

void Status(const ServicePtr& service, const etcdserverpb::StatusRequest&, std::string,
            CallPtr call) {
  const replica::MemberStatus status = service->member.status();
  const std::shared_ptr<const kv::ReadView> view = service->member.view();
  auto response = WithHeader<etcdserverpb::StatusResponse>(service->member, *view);
  response.set_version(service->options.version);
  response.set_storageversion(ClusterVersion(*service));
  // Never zero, as in etcd: JSON would omit it, and scripts divide by it.
  const int64_t in_use = std::max<int64_t>(status.db_size_bytes, 1);
  // Never below the size in use, though files are compressed: clients compare it with the quota.
  response.set_dbsize(std::max(in_use, static_cast<int64_t>(service->options.store_disk_bytes())));
  response.set_dbsizeinuse(in_use);
  response.set_dbsizequota(service->options.quota_backend_bytes);
  response.set_leader(status.leader_id);
  response.set_raftindex(status.committed_index);
  response.set_raftterm(view->term());  // as in etcd, not Raft's current term
  response.set_raftappliedindex(status.applied_index);
  response.set_islearner(IsLearner(service->member, status.member_id));
  const std::string target = service->member.downgrade_target();
  response.mutable_downgradeinfo()->set_enabled(!target.empty());
  response.mutable_downgradeinfo()->set_targetversion(target);
  if (status.leader_id == 0) response.add_errors(std::string(replica::ErrNoLeader().message()));
  if (service->options.disk_full()) response.add_errors("NOSPACE: this member's disk is full");
  for (const kv::Alarm& alarm : view->Alarms()) {
    response.add_errors(
        absl::StrCat("memberID:", alarm.member_id, " alarm:", NameOf(alarm.type), " "));
  }
  call->Reply(response.SerializeAsString());
}

// `state` is a ReadView, or what was applied.
void ReplyAlarms(const Service& service, net::GrpcCall& call, const auto& state,
                 const std::vector<kv::Alarm>& alarms) {
  auto response = WithHeader<etcdserverpb::AlarmResponse>(service.member, state);
  for (const kv::Alarm& alarm : alarms) {
    etcdserverpb::AlarmMember& out = *response.add_alarms();
    out.set_memberid(alarm.member_id);
    out.set_alarm(static_cast<etcdserverpb::AlarmType>(alarm.type));
  }
  call.Reply(response.SerializeAsString());
}

void ListAlarms(const ServicePtr& service, etcdserverpb::AlarmType type, const CallPtr& call) {
  WithView(*service, /*serializable=*/false, call, [service, type, call](const kv::ReadView& view) {
    std::vector<kv::Alarm> alarms = view.Alarms();
    if (type != etcdserverpb::NONE) {
      std::erase_if(alarms, [type](const kv::Alarm& alarm) {
        return static_cast<int>(alarm.type) != static_cast<int>(type);
      });
    }
    ReplyAlarms(*service, *call, view, alarms);
  });
}

void Alarm(const ServicePtr& service, const etcdserverpb::AlarmRequest& request, std::string,
           CallPtr call) {
  if (!etcdserverpb::AlarmRequest::AlarmAction_IsValid(request.action()))
    return call->Finish(ErrUnknownEnumValue("alarm action", request.action()));
  if (request.action() == etcdserverpb::AlarmRequest::GET) {
    ListAlarms(service, request.alarm(), call);
    return;
  }
  if (!etcdserverpb::AlarmType_IsValid(request.alarm()))
    return call->Finish(ErrUnknownEnumValue("alarm type", request.alarm()));
  etcdserverpb::AlarmRequest chosen;  // without what only the cluster itself may say
  chosen.set_action(request.action());
  chosen.set_memberid(request.memberid());
  chosen.set_alarm(request.alarm());
  ProposeThen(*service, replica::RequestKind::kAlarm, chosen.SerializeAsString(), call,
              [service, call](const replica::Applied& applied, const auto&) {
                const auto& result = std::get<kv::AlarmResult>(applied.result);
                ReplyAlarms(*service, *call, applied, result.alarms);
              });
}

void Defragment(const ServicePtr& service, const etcdserverpb::DefragmentRequest&, std::string,
                CallPtr call) {
  service->options.defragment([call](absl::Status status) {
    OnCallThread(call, [call, status = std::move(status)] {
      if (!status.ok()) return call->Finish(status);
      call->Reply("");
    });
  });
}

using HashAnswer = replica::LocalMember::KvHashAnswer;

template <typename Response>
Response WithHashHeader(replica::LocalMember& member, const HashAnswer& answer) {
  return WithHeader<Response>(member, member.hub().TermAt(answer.revision), answer.revision);
}

void Hash(const ServicePtr& service, const etcdserverpb::HashRequest&, std::string, CallPtr call) {
  service->member.HashAll([service, call](absl::StatusOr<HashAnswer> answer) {
    OnCallThread(call, [service, call, answer = std::move(answer)] {
      if (!answer.ok()) return call->Finish(answer.status());
      auto response = WithHashHeader<etcdserverpb::HashResponse>(service->member, *answer);
      response.set_hash(answer->hash);
      call->Reply(response.SerializeAsString());
    });
  });
}

void HashKv(const ServicePtr& service, const etcdserverpb::HashKVRequest& request, std::string,
            CallPtr call) {
  service->member.HashKv(request.revision(), [service, call](absl::StatusOr<HashAnswer> answer) {
    OnCallThread(call, [service, call, answer = std::move(answer)] {
      if (!answer.ok()) return call->Finish(answer.status());
      auto response = WithHashHeader<etcdserverpb::HashKVResponse>(service->member, *answer);
      response.set_hash(answer->hash);
      response.set_compact_revision(answer->compact_revision);
      response.set_hash_revision(answer->hash_revision);
      call->Reply(response.SerializeAsString());
    });
  });
}

}  // namespace

void RegisterMaintenance(net::GrpcRouter& router, ServicePtr service) {
  AddUnary<etcdserverpb::StatusRequest>(router, "/etcdserverpb.Maintenance/Status", service,
                                        Status);
  AddUnary<etcdserverpb::AlarmRequest>(router, "/etcdserverpb.Maintenance/Alarm", service, Alarm);
  AddUnary<etcdserverpb::DefragmentRequest>(router, "/etcdserverpb.Maintenance/Defragment", service,
                                            Defragment);
  AddUnary<etcdserverpb::HashRequest>(router, "/etcdserverpb.Maintenance/Hash", service, Hash);
  AddUnary<etcdserverpb::HashKVRequest>(router, "/etcdserverpb.Maintenance/HashKV", service,
                                        HashKv);
  RegisterDowngrade(router, service);
  RegisterMoveLeader(router, service);
  RegisterSnapshot(router, service);
}

}  // namespace pintle::server::etcd
