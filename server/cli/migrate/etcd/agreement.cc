#include "server/cli/migrate/etcd/agreement.h"

#include <algorithm>

#include "absl/random/random.h"
#include "absl/strings/str_cat.h"
#include "base/hash64.h"
#include "base/monotonic_clock.h"
#include "proto/etcd/rpc.pb.h"
#include "server/convert/takeover/etcd_entry.h"

namespace pintle::server::cli {
namespace {

// etcd raises a TTL to 1.5 election timeouts, which is at most 75 s.
constexpr int64_t kReadyTtl = 3;
constexpr int64_t kAbortTtl = 76;
constexpr int64_t kSwitchTtl = 77;
constexpr absl::Duration kCallTimeout = absl::Milliseconds(500);
// A lease is granted again after it has expired, which needs no stream.
constexpr absl::Duration kGrantInterval = absl::Milliseconds(250);

// The upper half of a member's announcements.
int64_t AnnouncerOf(uint64_t member) {
  return static_cast<int64_t>(base::Hash64("pintle migrate", member) >> 33);
}

int64_t ReadyLease(uint64_t attempt, uint64_t member) {
  return static_cast<int64_t>(base::Hash64(absl::StrCat(member), attempt) >> 1);
}

int64_t DecisionLease(uint64_t attempt) { return ReadyLease(attempt, 0); }

}  // namespace

absl::StatusOr<Agreement> Agreement::Open(Client& client, const Connector& connector,
                                          takeover::EtcdTail tail) {
  PINTLE_ASSIGN_OR_RETURN(const auto list, client.ListMembers());
  tail.SkipTo(tail.wal().hard_state().commit_index);
  Agreement agreement(client, std::move(tail));
  agreement.self_ = list.header().member_id();
  agreement.announcement_ =
      AnnouncerOf(agreement.self_) << 32 | absl::Uniform<uint32_t>(absl::BitGen());
  for (const auto& listed : list.members()) {
    if (listed.islearner()) {
      return absl::FailedPreconditionError(
          absl::StrCat("member ", absl::Hex(listed.id()),
                       " is a learner, which gives no snapshot: promote or remove it"));
    }
    Member& member = agreement.members_.emplace_back();
    member.name = listed.name().empty() ? absl::StrCat(absl::Hex(listed.id())) : listed.name();
    member.id = listed.id();
    if (member.id == agreement.self_) {
      member.announcement = agreement.announcement_;
    } else if (!listed.clienturls().empty()) {
      member.client = connector.Connect(listed.clienturls(0)).value_or(nullptr);
    }
  }
  std::ranges::sort(agreement.members_, {},
                    [](const Member& each) { return std::tie(each.name, each.id); });
  return agreement;
}

// etcd logs a grant even if the lease exists, so each one is an announcement.
absl::Status Agreement::Announce() {
  if (base::MonotonicNow() >= next_announcement_) {
    next_announcement_ = base::MonotonicNow() + kGrantInterval;
    client_->GrantLease(announcement_, kReadyTtl, kCallTimeout).IgnoreError();
  }
  return tail_.Read([this](raft::Index, std::string_view data) {
    const std::optional<int64_t> lease = takeover::LeaseGrantedIn(data);
    for (Member& member : members_) {
      if (lease && member.id != self_ && *lease >> 32 == AnnouncerOf(member.id))
        member.announcement = lease;
    }
  });
}

std::optional<uint64_t> Agreement::attempt() const {
  uint64_t id = 0;
  for (const Member& member : members_) {
    if (!member.announcement) return std::nullopt;
    id = base::Hash64(absl::StrCat(*member.announcement), id);
  }
  return id;
}

Agreement::Decision Agreement::Offer(std::vector<std::string>& missing) {
  const std::optional<uint64_t> id = attempt();
  if (const Decision decision = id ? Read(*id) : Decision::kNone; decision != Decision::kNone)
    return decision;
  if (base::MonotonicNow() < next_offer_) return Decision::kNone;
  next_offer_ = base::MonotonicNow() + kGrantInterval;
  if (id) client_->GrantLease(ReadyLease(*id, self_), kReadyTtl, kCallTimeout).IgnoreError();
  missing.clear();
  for (const Member& member : members_) {
    if (id ? GrantedTtl(ReadyLease(*id, member.id)) <= 0 : !member.announcement)
      missing.push_back(member.name);
  }
  if (!id) return Decision::kNone;
  if (missing.empty() && client_->GrantLease(DecisionLease(*id), kSwitchTtl, kCallTimeout).ok())
    return Decision::kSwitch;
  return Read(*id);
}

Agreement::Decision Agreement::Withdraw() {
  client_->RevokeLease(announcement_, kCallTimeout);
  const std::optional<uint64_t> id = attempt();
  // The abort stays until it expires: this attempt is over, and the next has another ID.
  if (id && client_->GrantLease(DecisionLease(*id), kAbortTtl, kCallTimeout).ok())
    return Decision::kAbort;
  return (id && Read(*id) == Decision::kSwitch) || SwitchHasBegun() ? Decision::kSwitch
                                                                    : Decision::kAbort;
}

bool Agreement::SwitchHasBegun() {
  return std::ranges::any_of(members_, [](const Member& member) {
    return member.client != nullptr && member.client->IsPintleMember(member.id);
  });
}

void Agreement::CleanUp() {
  client_->RevokeLease(announcement_, kCallTimeout);
  const std::optional<uint64_t> id = attempt();
  if (!id) return;
  client_->RevokeLease(ReadyLease(*id, self_), kCallTimeout);
  const bool all = std::ranges::all_of(members_, [](const Member& member) {
    return member.client == nullptr || member.client->IsPintle();
  });
  if (all) client_->RevokeLease(DecisionLease(*id), kCallTimeout);
}

// 0: there is no such lease, or no response.
int64_t Agreement::GrantedTtl(int64_t id) {
  etcdserverpb::LeaseTimeToLiveRequest request;
  request.set_id(id);
  const auto lease = client_->Call<etcdserverpb::LeaseTimeToLiveResponse>("Lease/LeaseTimeToLive",
                                                                          request, kCallTimeout);
  return lease.ok() ? lease->grantedttl() : 0;
}

Agreement::Decision Agreement::Read(uint64_t attempt) {
  const int64_t ttl = GrantedTtl(DecisionLease(attempt));
  if (ttl == kSwitchTtl) return Decision::kSwitch;
  return ttl == kAbortTtl ? Decision::kAbort : Decision::kNone;
}

}  // namespace pintle::server::cli
