#include "server/cli/past/read_only_member.h"

#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "server/replica/feature_level.h"

namespace pintle::server::cli {
namespace {

absl::Status ErrShowsThePast() {
  return absl::FailedPreconditionError("pintle: this server shows the past, and is read-only");
}

class ReadOnlyMember final : public replica::LocalMember {
 public:
  ReadOnlyMember(const kv::Store& store, uint64_t cluster_id, net::Executor& background)
      : store_(store), cluster_id_(cluster_id), background_(background) {
    hub_->NoteTerm(store.term(), store.view()->revision());
  }

  replica::MemberState state() const override { return replica::MemberState::kServing; }
  bool Serves(replica::Access) const override { return true; }
  void WhenServing(replica::Access, ServingDone done) override { done(absl::OkStatus()); }
  bool in_step() const override { return true; }
  bool auth_enabled() const override { return false; }
  std::optional<std::string> UserOfToken(std::string_view) override { return std::nullopt; }

  void LinearizableRead(ReadDone done) override { done(view()); }
  std::shared_ptr<const kv::ReadView> view() const override { return store_.view(); }
  // Such a backup would have authentication switched off.
  void Freeze(FreezeDone done) override {
    done(absl::FailedPreconditionError(
        "pintle: for a backup of the past, use `pintle archive export`"));
  }
  void RunInBackground(std::function<void()> work) override { background_.Post(std::move(work)); }
  watch::Hub& hub() override { return *hub_; }

  replica::MemberStatus status() const override {
    return {.cluster_id = cluster_id_,
            .member_id = kId,
            .leader_id = kId,
            .raft_term = view()->term(),
            .is_leader = true,
            .db_size_bytes = store_.size_bytes()};
  }
  std::vector<replica::ClusterMember> members() const override { return {{kId, "past"}}; }
  std::string downgrade_target() const override { return ""; }
  uint32_t feature_level() const override { return replica::kFeatureLevel; }
  absl::Status CheckAllUpgraded() const override { return absl::OkStatus(); }
  bool is_learner() const override { return false; }

  void LeaseTimeToLive(kv::LeaseId id, TimeToLiveDone done) override {
    const std::optional<kv::LeaseInfo> lease = view()->Lease(id);
    done(lease ? LeaseTime{lease->granted_ttl_seconds, lease->granted_ttl_seconds} : LeaseTime());
  }
  std::vector<kv::LeaseId> leases() const override {
    std::vector<kv::LeaseId> ids;
    for (const kv::LeaseInfo& lease : view()->Leases()) ids.push_back(lease.id);
    return ids;
  }
  int64_t min_lease_ttl_seconds() const override { return 1; }

  void ProposeFor(const kv::auth::Caller&, replica::RequestKind, std::string_view,
                  ProposeDone done) override {
    done(ErrShowsThePast());
  }
  absl::Status CheckRoom(replica::RequestKind, std::string_view) override {
    return absl::OkStatus();
  }
  void ChangeMembers(replica::MemberChange, MembersDone done) override { done(ErrShowsThePast()); }
  void RenewLeases(std::vector<kv::LeaseId>, RenewDone done) override { done(ErrShowsThePast()); }
  void HashKv(int64_t, HashKvDone done) override { HashAll(std::move(done)); }
  void HashAll(HashKvDone done) override {
    done(absl::UnimplementedError("pintle: a server that shows the past has no hashes"));
  }

 private:
  static constexpr uint64_t kId = 1;

  const kv::Store& store_;
  const uint64_t cluster_id_;
  net::Executor& background_;
  const std::unique_ptr<watch::Hub> hub_ = watch::Hub::Create({}, [this] { return view(); });
};

}  // namespace

std::unique_ptr<replica::LocalMember> MakeReadOnlyMember(const kv::Store& store,
                                                         uint64_t cluster_id,
                                                         net::Executor& background) {
  return std::make_unique<ReadOnlyMember>(store, cluster_id, background);
}

}  // namespace pintle::server::cli
