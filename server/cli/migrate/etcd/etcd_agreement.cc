#include "server/cli/migrate/etcd/etcd_agreement.h"

#include <algorithm>
#include <map>
#include <memory>
#include <utility>

#include "absl/random/random.h"
#include "absl/strings/str_cat.h"
#include "base/monotonic_clock.h"
#include "proto/etcd/rpc.pb.h"
#include "server/convert/takeover/etcd_entry.h"

namespace pintle::server::cli {
namespace {

class RunningEtcd final : public Agreement::Cluster {
 public:
  using Clients = std::map<uint64_t, std::shared_ptr<Client>>;  // by member

  RunningEtcd(Client& own, takeover::EtcdTail tail, Clients others)
      : own_(own), tail_(std::move(tail)), others_(std::move(others)) {}

  absl::Time Now() override { return base::MonotonicNow(); }
  bool GrantLease(int64_t id, int64_t ttl) override {
    return own_.GrantLease(id, ttl, kTimeout).ok();
  }
  void RevokeLease(int64_t id) override { own_.RevokeLease(id, kTimeout); }

  int64_t GrantedTtl(int64_t id) override {
    etcdserverpb::LeaseTimeToLiveRequest request;
    request.set_id(id);
    const auto lease = own_.Call<etcdserverpb::LeaseTimeToLiveResponse>("Lease/LeaseTimeToLive",
                                                                        request, kTimeout);
    return lease.ok() ? lease->grantedttl() : 0;
  }

  absl::Status ReadGrants(absl::FunctionRef<void(int64_t)> visit) override {
    return tail_.Read([visit](raft::Index /*index*/, std::string_view data) {
      if (const std::optional<int64_t> lease = takeover::LeaseGrantedIn(data)) visit(*lease);
    });
  }

  bool AnyOtherHasSwitched() override {
    return std::ranges::any_of(
        others_, [](const auto& other) { return other.second->IsPintleMember(other.first); });
  }

  bool AllOthersHaveSwitched() override {
    return std::ranges::all_of(others_, [](const auto& other) { return other.second->IsPintle(); });
  }

 private:
  static constexpr absl::Duration kTimeout = absl::Milliseconds(500);

  Client& own_;
  takeover::EtcdTail tail_;
  const Clients others_;  // without those that have never started
};

}  // namespace

absl::StatusOr<Agreement> OpenEtcdAgreement(Client& client, const Connector& connector,
                                            takeover::EtcdTail tail) {
  PINTLE_ASSIGN_OR_RETURN(const auto list, client.ListMembers());
  tail.SkipTo(tail.wal().hard_state().commit_index);
  const uint64_t self = list.header().member_id();
  std::vector<Agreement::Member> members;
  RunningEtcd::Clients others;
  for (const auto& listed : list.members()) {
    if (listed.islearner()) {
      return absl::FailedPreconditionError(
          absl::StrCat("member ", absl::Hex(listed.id()),
                       " is a learner, which gives no snapshot: promote or remove it"));
    }
    members.push_back({listed.name().empty() ? absl::StrCat(absl::Hex(listed.id())) : listed.name(),
                       listed.id()});
    if (listed.id() == self || listed.clienturls().empty()) continue;
    if (auto other = connector.Connect(listed.clienturls(0)); other.ok())
      others[listed.id()] = *std::move(other);
  }
  return Agreement(std::make_unique<RunningEtcd>(client, std::move(tail), std::move(others)),
                   std::move(members), self, absl::Uniform<uint32_t>(absl::BitGen()));
}

}  // namespace pintle::server::cli
