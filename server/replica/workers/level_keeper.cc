#include "server/replica/workers/level_keeper.h"

#include <algorithm>
#include <memory>
#include <sstream>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/fault_point.h"
#include "raft/quorum.h"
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
      level == deps_.options.feature_level)
    count_ = {absl::Seconds(seconds), index};
  saved_time_ = count_.time;
}

void LevelKeeper::Tick(Replica& replica) {
  kLoopThread.Check();
  // These two are read first, so that the list is at least that new.
  const bool is_caught_up = deps_.lifecycle.Serves(Access::kKeys);
  const raft::Index applied = deps_.apply_progress.applied_index();
  if (deps_.cluster.AwaitsRise()) return RaiseOldData(replica, applied);
  const std::shared_ptr<const MemberList> list = deps_.cluster.list();
  if (list->feature_level >= deps_.options.feature_level || !deps_.cluster.recorded()) return;

  const Count count = this->count();
  const absl::Time now = deps_.environment.clock.Now();
  const std::optional<absl::Time> since = std::exchange(counting_since_, std::nullopt);
  const Levels running = RunningLevels();
  // A restart replays the log, and so shows lists from before the upgrade.
  if (FindEarlierRelease(*list, running, /*trusts_list=*/applied.value() >= count.index) != nullptr)
    return SetCount({});
  // This member may have been away during a rollback and the next upgrade.
  if (deps_.cluster.release_change_index() > count.index)
    return SetCount({.index = applied.value()});
  if (!is_caught_up || !CheckAllUpgraded(*list, running).ok()) return;
  counting_since_ = now;
  const absl::Duration window = deps_.options.rollback_window;
  const absl::Duration time = std::min(count.time + (now - since.value_or(now)), window);
  SetCount({time, applied.value()});
  const bool is_held = !deps_.cluster.downgrade_target().empty();
  if (time == window && !is_held && replica.node().soft_state().role == raft::Role::kLeader)
    Propose(deps_.options.feature_level, replica);
}

void LevelKeeper::RaiseOldData(Replica& replica, raft::Index applied) {
  kLoopThread.Check();
  const raft::RawNode& node = replica.node();
  // Until an entry of the current term is applied, the rest of the log may hold the rise already.
  if (node.soft_state().leader == raft::kNoMember || node.TermAt(applied) != node.term()) return;
  // A migration from etcd founds a cluster, whose leader chooses the level as for any new one.
  const bool is_new = deps_.cluster.list()->feature_level == 0 && deps_.cluster.taking_over();
  if (node.soft_state().role == raft::Role::kLeader) {
    const bool is_held = !deps_.cluster.downgrade_target().empty();
    return Propose(is_new && !is_held ? FoundingLevel() : kLowestFeatureLevel, replica);
  }
  // A leader of release 1.3.0 would wait for a day, or for the end of a hold, so a follower
  // proposes the rise too. That leader's quorum may depend on members of 1.2.0, which stop at the
  // rise. Those cannot connect to this member, so a quorum that is connected here survives it.
  const Levels running = RunningLevels();
  const auto is_connected = [&running](raft::MemberId voter) -> std::optional<bool> {
    return running.contains(voter.value());
  };
  if (!is_new && raft::Quorum(node.conf_state()).Votes(is_connected) == raft::VoteResult::kWon)
    Propose(kLowestFeatureLevel, replica);
}

uint32_t LevelKeeper::FoundingLevel() const {
  const std::shared_ptr<const MemberList> list = deps_.cluster.list();
  const bool is_mixed = FindEarlierRelease(*list, RunningLevels(), /*trusts_list=*/true) != nullptr;
  return is_mixed ? kLowestFeatureLevel : deps_.options.feature_level;
}

LevelKeeper::Levels LevelKeeper::RunningLevels() const {
  Levels running = deps_.environment.transport.ConnectedLevels();
  running[deps_.options.member_id] = deps_.options.feature_level;
  return running;
}

// A member that was rolled back a moment ago has not published that yet, but its handshake shows
// it.
const ClusterMember* LevelKeeper::FindEarlierRelease(const MemberList& list, const Levels& running,
                                                     bool trusts_list) const {
  const uint32_t own = deps_.options.feature_level;
  for (const ClusterMember& member : list.members) {
    if (running.contains(member.id) && running.at(member.id) < own) return &member;
    if (trusts_list && HasPublished(member) && member.feature_level < own) return &member;
  }
  return nullptr;
}

absl::Status LevelKeeper::CheckAllUpgraded() const {
  return CheckAllUpgraded(*deps_.cluster.list(), RunningLevels());
}

absl::Status LevelKeeper::CheckAllUpgraded(const MemberList& list, const Levels& running) const {
  for (const ClusterMember& member : list.members) {
    if (!running.contains(member.id)) return MemberBlocksRise(member, "is not connected");
    if (!HasPublished(member)) return MemberBlocksRise(member, "has not finished joining");
  }
  const ClusterMember* earlier = FindEarlierRelease(list, running, /*trusts_list=*/true);
  return earlier == nullptr ? absl::OkStatus()
                            : MemberBlocksRise(*earlier, "runs an earlier release");
}

absl::Duration LevelKeeper::remaining() const {
  if (deps_.cluster.AwaitsRise()) return absl::ZeroDuration();
  return deps_.options.rollback_window - count().time;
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
      absl::StrCat(deps_.options.feature_level, " ", absl::ToInt64Seconds(time), " ", index, "\n");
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
