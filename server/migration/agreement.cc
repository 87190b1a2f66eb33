#include "server/migration/agreement.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "base/hash64.h"
#include "proto/etcd/rpc.pb.h"

namespace pintle::server::migration {
namespace {

// etcd raises a TTL to 1.5 election timeouts, which is at most 75 s.
constexpr int64_t kReadyTtl = 3;
constexpr int64_t kAbortTtl = 76;
constexpr int64_t kSwitchTtl = 77;
constexpr absl::Duration kCallTimeout = absl::Milliseconds(500);

int64_t LeaseIdFor(uint64_t id) {
  return static_cast<int64_t>(base::Hash64("pintle migrate", id) >> 1);
}

}  // namespace

absl::StatusOr<Agreement> Agreement::Open(EtcdClient& client, const net::ClientTlsFlags& tls) {
  PINTLE_ASSIGN_OR_RETURN(const auto list,
                          client.Call<etcdserverpb::MemberListResponse>(
                              "Cluster/MemberList", etcdserverpb::MemberListRequest()));
  Agreement agreement(client);
  agreement.decision_lease_ = LeaseIdFor(~list.header().cluster_id());
  agreement.own_lease_ = LeaseIdFor(list.header().member_id());
  for (const auto& listed : list.members()) {
    if (listed.islearner()) {
      return absl::FailedPreconditionError(
          absl::StrCat("member ", absl::Hex(listed.id()),
                       " is a learner, which gives no snapshot: promote or remove it"));
    }
    Member& member = agreement.members_.emplace_back();
    member.name = listed.name().empty() ? absl::StrCat(absl::Hex(listed.id())) : listed.name();
    member.lease = LeaseIdFor(listed.id());
    if (member.lease == agreement.own_lease_ || listed.clienturls().empty()) continue;
    if (const auto endpoints = net::ParseEndpoints(listed.clienturls(0), tls); endpoints.ok())
      member.client =
          std::make_unique<EtcdClient>(ClientSettings{endpoints->front(), std::nullopt});
  }
  std::ranges::sort(agreement.members_, {}, &Member::name);
  return agreement;
}

Agreement::Decision Agreement::Offer(std::vector<std::string>& missing) {
  if (const Decision decision = Read(); decision != Decision::kNone) return decision;
  if (absl::Now() < next_offer_) return Decision::kNone;
  next_offer_ = absl::Now() + absl::Milliseconds(250);
  // Granted again after it has expired, which needs no stream.
  Grant(own_lease_, kReadyTtl).IgnoreError();
  missing.clear();
  for (const Member& member : members_) {
    etcdserverpb::LeaseTimeToLiveRequest request;
    request.set_id(member.lease);
    const auto lease = client_->Call<etcdserverpb::LeaseTimeToLiveResponse>("Lease/LeaseTimeToLive",
                                                                            request, kCallTimeout);
    if (!lease.ok() || lease->grantedttl() <= 0) missing.push_back(member.name);
  }
  if (missing.empty() && Grant(decision_lease_, kSwitchTtl).ok()) return Decision::kSwitch;
  return Read();
}

Agreement::Decision Agreement::Withdraw() {
  const bool granted = Grant(decision_lease_, kAbortTtl).ok();
  if (!granted && (Read() == Decision::kSwitch || SwitchHasBegun())) return Decision::kSwitch;
  Revoke(own_lease_);
  if (granted) {
    // Until those that saw this member ready have tried to grant it.
    absl::SleepFor(4 * kCallTimeout);
    Revoke(decision_lease_);
  }
  return Decision::kAbort;
}

bool Agreement::SwitchHasBegun() {
  return std::ranges::any_of(members_, [](const Member& member) {
    return member.client != nullptr && member.client->IsPintle();
  });
}

void Agreement::CleanUp() {
  Revoke(own_lease_);
  const bool all = std::ranges::all_of(members_, [](const Member& member) {
    return member.client == nullptr || member.client->IsPintle();
  });
  if (all) Revoke(decision_lease_);
}

absl::Status Agreement::Grant(int64_t id, int64_t ttl) {
  etcdserverpb::LeaseGrantRequest request;
  request.set_id(id);
  request.set_ttl(ttl);
  return client_->Call<etcdserverpb::LeaseGrantResponse>("Lease/LeaseGrant", request, kCallTimeout)
      .status();
}

void Agreement::Revoke(int64_t id) {
  etcdserverpb::LeaseRevokeRequest request;
  request.set_id(id);
  client_->Call<etcdserverpb::LeaseRevokeResponse>("Lease/LeaseRevoke", request, kCallTimeout)
      .IgnoreError();
}

Agreement::Decision Agreement::Read() {
  etcdserverpb::LeaseTimeToLiveRequest request;
  request.set_id(decision_lease_);
  const auto lease = client_->Call<etcdserverpb::LeaseTimeToLiveResponse>("Lease/LeaseTimeToLive",
                                                                          request, kCallTimeout);
  if (!lease.ok()) return Decision::kNone;
  if (lease->grantedttl() == kSwitchTtl) return Decision::kSwitch;
  return lease->grantedttl() == kAbortTtl ? Decision::kAbort : Decision::kNone;
}

}  // namespace pintle::server::migration
