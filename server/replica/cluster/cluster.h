// Cluster: who the members are, and to which version operators want to go back, as of the entry
// that was applied last: records of the store that entries of the log change, so that they are the
// same on every member.
//
// A cluster begins with what --initial-cluster says; its first leader writes that down in the log
// (kInitialMembers), and from then on only the log counts.
//
// Threads: what changes something from the apply thread; the rest from any.
#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "kv/store.h"
#include "server/replica/lineage/epoch_chain.h"
#include "server/replica/lineage/stamp.h"
#include "server/replica/local_member.h"
#include "server/replica/membership/member_codec.h"
#include "server/replica/membership/member_list.h"
#include "server/replica/membership/timeline.h"

namespace pintle::server::replica {

class Cluster {
 public:
  class Observer {
   public:
    virtual ~Observer() = default;
    // On the apply thread, after each change.
    virtual void MembersChanged() = 0;
  };
  // `initial`: the members as long as the store knows none.
  Cluster(std::vector<ClusterMember> initial, kv::Store& store, uint64_t cluster_id = 0);
  // Once, before the first change.
  void SetObserver(Observer& observer);

  // ---- Apply thread ----

  // The store has another content.
  void Reload();
  // Each with its proposal, or its body. What is malformed, or speaks of an unknown member, changes
  // nothing, on every member alike.
  void Begin(const ClusterRequest& request);
  void Publish(std::string_view attributes, raft::Index index);
  void RaiseFeatureLevel(const ClusterRequest& request);
  void SetDowngrade(std::string_view body);
  // What members had as etcd's is the same from here on, and so is their hash chain, which begins:
  // each of etcd 3.4's had hashed the passwords for itself.
  void FinishTakeOver(const ClusterRequest& request);
  // True: it has raised the store's revision.
  bool BeginTimeline(std::string_view body, raft::EntryId entry);
  // Begins the stamp's epoch, unless it is the current one. Returns that epoch's number; 0: the
  // feature level is too low, or a restored timeline has yet to begin.
  uint64_t ApplyStamp(const Stamp& stamp, raft::EntryId entry);
  // After each Write of the store.
  void EndBatch();
  // Goes with a conf change. True: done. False: it counts when the joint configuration is left.
  bool Change(uint64_t request_id, const ClusterRequest& request, bool joint);
  // A joint configuration was left: does what was begun with it, and gives the id that waits.
  std::optional<uint64_t> FinishChange();

  // ---- Any thread ----

  std::shared_ptr<const MemberList> list() const;
  // The store holds the list.
  bool recorded() const;
  // The list is below kLowestFeatureLevel, so the member must not serve clients yet.
  bool AwaitsRise() const;
  std::vector<ClusterMember> members() const { return list()->members; }  // sorted by id
  std::vector<raft::MemberId> voters() const;
  std::shared_ptr<const Timeline> timeline() const;
  // As of the last batch, or of the timeline's beginning within it. A restored store has the epochs
  // of its backup until its timeline begins.
  EpochChain epochs() const;
  // The same, but empty until then, because the backup's epochs describe another log. A timeline is
  // published together with its first epoch, so these never belong to an earlier one.
  EpochChain epochs_of_timeline() const;
  // Of the newest epoch that is applied; 0: there is none.
  uint64_t epoch_id() const { return epoch_id_; }
  // A stamp with this ID would begin an epoch.
  bool AwaitsEpoch(uint64_t id) const { return takes_stamps_ && id != epoch_id_; }
  // The members were etcd's, and what they hold is not to be compared yet.
  bool taking_over() const;
  // The version to go back to; empty: none.
  std::string downgrade_target() const;
  // A member may have changed its release at this entry, but at no later one since the start.
  uint64_t release_change_index() const { return release_change_index_; }
  // What the member says about itself is what the list says.
  bool Published(const ClusterMember& member) const;

 private:
  void Load();
  void Notify();
  void Store(MemberList list);
  bool HasEpochs() const;
  void BeginEpoch(const Epoch& epoch, Position parent_end);
  void UpdateTakesStamps();

  kv::Store& store_;
  const MemberList initial_;
  const std::shared_ptr<const Timeline> first_timeline_;
  Observer* observer_ = nullptr;
  EpochChain applied_epochs_;  // of the apply thread
  mutable std::mutex mutex_;
  std::shared_ptr<const MemberList> list_;
  std::shared_ptr<const Timeline> timeline_;
  EpochChain epochs_;
  bool recorded_ = false;
  bool taking_over_ = false;
  std::string downgrade_target_;
  std::atomic<uint64_t> release_change_index_ = 0;
  std::atomic<uint64_t> epoch_id_ = 0;
  std::atomic<bool> takes_stamps_ = false;
};

// Of a frozen store. DATA_LOSS: a record is malformed.
absl::StatusOr<EpochChain> ReadEpochChain(const kv::BackendReader& store);

// Members publish themselves only once the timeline has begun, unless they run release 1.0.0, which
// serves a restored store without one.
bool WasSkipped(const Timeline& timeline, const MemberList& list);

}  // namespace pintle::server::replica
