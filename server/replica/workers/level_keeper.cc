#include "server/replica/workers/level_keeper.h"

#include <algorithm>
#include <map>
#include <memory>
#include <sstream>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/fault_point.h"
#include "server/replica/membership/member_rules.h"
#include "server/storage/fatal.h"
#include "server/storage/layout.h"
#include "server/storage/log/checked_text.h"

namespace pintle::server::replica {
namespace {

constexpr absl::Duration kCountSaveInterval = absl::Seconds(10);

absl::Status MemberBlocksRise(const ClusterMember& member, const char* reason) {
  const std::string label = member.name.empty() ? absl::StrCat(absl::Hex(member.id)) : member.name;
  return absl::FailedPreconditionError(absl::StrCat("member ", label, " ", reason));
}

// A member that still runs a release before 1.1.0 would stop for good at a level above the one that
// it has published. Release 1.2.0 publishes 0, as does a member that has not started.
uint32_t RollbackLevelOf(const MemberList& list) {
  uint32_t level = kRollbackFeatureLevel;
  for (const ClusterMember& member : list.members) {
    if (member.feature_level != 0) level = std::min(level, member.feature_level);
  }
  return level;
}

}  // namespace

LevelKeeper::LevelKeeper(const Dependencies& dependencies)
    : deps_(dependencies), path_(deps_.data_dir.path() + storage::kUpgradeTimePath) {
  storage::FileSystem& files = deps_.environment.files;
  if (!files.Exists(path_)) return;
  const std::string text = files.ReadWhole(path_).value_or("");
  uint32_t level = 0;
  uint32_t seconds = 0;
  uint64_t index = 0;
  // The file of an earlier upgrade names another level.
  if (storage::IsIntact(text) && std::istringstream(text) >> level >> seconds >> index &&
      level == kFeatureLevel)
    count_ = {absl::Seconds(seconds), index};
  saved_time_ = count_.time;
}

void LevelKeeper::Tick(Replica& replica) {
  kLoopThread.Check();
  // These two are read first, so that the list is at least that new.
  const bool is_caught_up = deps_.lifecycle.Serves(Access::kKeys);
  const uint64_t applied = deps_.apply_progress.applied_index().value();
  const std::shared_ptr<const MemberList> list = deps_.cluster.list();
  if (list->feature_level >= kFeatureLevel || !deps_.cluster.recorded()) return;
  const bool is_held = !deps_.cluster.downgrade_target().empty();
  // A migration from etcd founds a cluster, which gets its level here. No hold applies to the
  // levels that the previous release supports.
  const bool is_new = list->feature_level == 0 && deps_.cluster.taking_over() && !is_held;
  const uint32_t least = is_new ? FoundingLevel() : RollbackLevelOf(*list);
  if (is_caught_up && list->feature_level < least) Propose(least, replica);

  const Count count = this->count();
  const absl::Time now = deps_.environment.clock.Now();
  const std::optional<absl::Time> since = std::exchange(counting_since_, std::nullopt);
  // A restart replays the log, and so shows lists from before the upgrade.
  if (FindEarlierRelease(*list, /*trusts_list=*/applied >= count.index) != nullptr)
    return SetCount({});
  // This member may have been away during a rollback and the next upgrade.
  if (deps_.cluster.release_change_index() > count.index) return SetCount({.index = applied});
  if (!is_caught_up || !CheckAllUpgraded().ok()) return;
  counting_since_ = now;
  const absl::Duration window = deps_.options.rollback_window;
  const absl::Duration time = std::min(count.time + (now - since.value_or(now)), window);
  SetCount({time, applied});
  if (time == window && !is_held && replica.node().soft_state().role == raft::Role::kLeader)
    Propose(kFeatureLevel, replica);
}

uint32_t LevelKeeper::FoundingLevel() const {
  const std::shared_ptr<const MemberList> list = deps_.cluster.list();
  const bool is_mixed = FindEarlierRelease(*list, /*trusts_list=*/true) != nullptr;
  return is_mixed ? RollbackLevelOf(*list) : deps_.options.founding_level;
}

// A member that was rolled back a moment ago has not published that yet, but its handshake shows
// it.
const ClusterMember* LevelKeeper::FindEarlierRelease(const MemberList& list,
                                                     bool trusts_list) const {
  std::map<uint64_t, uint32_t> running = deps_.environment.transport.stats().feature_levels;
  running[deps_.options.member_id] = deps_.options.feature_level;
  for (const ClusterMember& member : list.members) {
    if (running.contains(member.id) && running[member.id] < kFeatureLevel) return &member;
    if (trusts_list && HasPublished(member) && member.feature_level < kFeatureLevel) return &member;
  }
  return nullptr;
}

absl::Status LevelKeeper::CheckAllUpgraded() const {
  const std::shared_ptr<const MemberList> list = deps_.cluster.list();
  const std::map<uint64_t, uint32_t> connected = deps_.environment.transport.stats().feature_levels;
  for (const ClusterMember& member : list->members) {
    if (member.id != deps_.options.member_id && !connected.contains(member.id))
      return MemberBlocksRise(member, "is not connected");
    if (!HasPublished(member)) return MemberBlocksRise(member, "has not finished joining");
  }
  const ClusterMember* earlier = FindEarlierRelease(*list, /*trusts_list=*/true);
  return earlier == nullptr ? absl::OkStatus()
                            : MemberBlocksRise(*earlier, "runs an earlier release");
}

LevelKeeper::Count LevelKeeper::count() const {
  const base::MutexLock lock(mutex_);
  return count_;
}

void LevelKeeper::SetCount(Count count) {
  kLoopThread.Check();
  {
    const base::MutexLock lock(mutex_);
    count_ = count;
  }
  const bool is_due = count.time < saved_time_ || count.time >= saved_time_ + kCountSaveInterval;
  if (!is_due || !save_slot_.Claim()) return;
  saved_time_ = count.time;
  deps_.snapshot_mailbox.Post([this] { Save(); });
}

void LevelKeeper::Save() {
  save_slot_.Release();
  const auto [time, index] = count();
  storage::FileSystem& files = deps_.environment.files;
  const std::string text =
      absl::StrCat(kFeatureLevel, " ", absl::ToInt64Seconds(time), " ", index, "\n");
  const absl::Status written = storage::WriteDurably(files, path_, storage::WithChecksum(text));
  // On a full disk, the old file must not bring back a count that was reset.
  if (!storage::DieUnlessOkOrFull(written, "writing " + path_).ok())
    files.Remove(path_).IgnoreError();
}

// The level is raised at most once, so a proposal that may have been lost is simply repeated.
void LevelKeeper::Propose(uint32_t level, Replica& replica) {
  kLoopThread.Check();
  const absl::Time now = deps_.environment.clock.Now();
  if (now < next_proposal_) return;
  next_proposal_ = now + deps_.options.election_timeout();
  base::FaultPoint("member.feature_level_proposed");
  (void)replica.node().Propose(deps_.proposer.NewPayload(FeatureLevelRequest(level)));
}

}  // namespace pintle::server::replica
