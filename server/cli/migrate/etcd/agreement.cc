#include "server/cli/migrate/etcd/agreement.h"

#include <algorithm>
#include <tuple>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/hash64.h"

namespace pintle::server::cli {
namespace {

// etcd raises a TTL to 1.5 election timeouts, which is at most 75 s.
constexpr int64_t kReadyTtl = 3;
constexpr int64_t kAbortTtl = 76;
constexpr int64_t kSwitchTtl = 77;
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

Agreement::Agreement(std::unique_ptr<Cluster> cluster, std::vector<Member> members, uint64_t self,
                     uint32_t drawn)
    : cluster_(std::move(cluster)),
      members_(std::move(members)),
      self_(self),
      announcement_(AnnouncerOf(self) << 32 | drawn) {
  for (Member& member : members_) {
    if (member.id == self_) member.announcement = announcement_;
  }
  // Every command must derive the same attempt from the announcements.
  std::ranges::sort(members_, {}, [](const Member& each) { return std::tie(each.name, each.id); });
}

// etcd logs a grant even if the lease exists, so each one is an announcement.
absl::Status Agreement::Announce() {
  if (cluster_->Now() >= next_announcement_) {
    next_announcement_ = cluster_->Now() + kGrantInterval;
    cluster_->GrantLease(announcement_, kReadyTtl);
  }
  return cluster_->ReadGrants([this](int64_t lease) {
    for (Member& member : members_) {
      if (member.id != self_ && lease >> 32 == AnnouncerOf(member.id)) member.announcement = lease;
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
  if (cluster_->Now() < next_offer_) return Decision::kNone;
  next_offer_ = cluster_->Now() + kGrantInterval;
  if (id) cluster_->GrantLease(ReadyLease(*id, self_), kReadyTtl);
  missing.clear();
  for (const Member& member : members_) {
    if (id ? cluster_->GrantedTtl(ReadyLease(*id, member.id)) <= 0 : !member.announcement)
      missing.push_back(member.name);
  }
  if (!id) return Decision::kNone;
  if (missing.empty() && cluster_->GrantLease(DecisionLease(*id), kSwitchTtl))
    return Decision::kSwitch;
  return Read(*id);
}

Agreement::Decision Agreement::Withdraw() {
  cluster_->RevokeLease(announcement_);
  const std::optional<uint64_t> id = attempt();
  // The abort stays until it expires: this attempt is over, and the next has another ID.
  if (id && cluster_->GrantLease(DecisionLease(*id), kAbortTtl)) return Decision::kAbort;
  return (id && Read(*id) == Decision::kSwitch) || SwitchHasBegun() ? Decision::kSwitch
                                                                    : Decision::kAbort;
}

void Agreement::CleanUp() {
  cluster_->RevokeLease(announcement_);
  const std::optional<uint64_t> id = attempt();
  if (!id) return;
  cluster_->RevokeLease(ReadyLease(*id, self_));
  if (cluster_->AllOthersHaveSwitched()) cluster_->RevokeLease(DecisionLease(*id));
}

Agreement::Decision Agreement::Read(uint64_t attempt) {
  const int64_t ttl = cluster_->GrantedTtl(DecisionLease(attempt));
  if (ttl == kSwitchTtl) return Decision::kSwitch;
  return ttl == kAbortTtl ? Decision::kAbort : Decision::kNone;
}

}  // namespace pintle::server::cli
