// Cluster: who the members are, and to which version operators want to go back, as of the entry
// that was applied last: records of the store that entries of the log change, so that they are the
// same on every member.
//
// A cluster begins with what --initial-cluster says; its first leader writes that down in the log
// (kFirstMembers), and from then on only the log counts.
//
// Threads: what changes something from the apply thread; the rest from any.
#pragma once

#include <cstdint>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "kv/store.h"
#include "server/replica/local_member.h"
#include "server/replica/membership/member_list.h"
#include "server/replica/membership/timeline.h"

namespace pintle::server::replica {

// The body of a kMemberAttributes proposal: etcd's ClusterMemberAttrSetRequest (member_ID 1,
// attributes 2 {name 1, client_urls 2}), and data-dir id 3 (16 bytes) and feature level 4 of ours.
std::string EncodeAttributes(const ClusterMember& member);
bool DecodeAttributes(std::string_view body, ClusterMember& member);
// The body of a kFeatureLevel proposal.
std::string EncodeFeatureLevel(uint32_t level);
// The body of a kTakenOver proposal: of each user with a password its name and its password's hash,
// each behind its length (varint). From feature level 4 on, an empty pair comes first, which says
// that the auth revision stays.
std::string EncodePasswords(const kv::auth::AuthState& auth, uint32_t feature_level = 3);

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
  // Each with the body of its proposal. What is malformed, or speaks of an unknown member, changes
  // nothing, on every member alike.
  void Begin(std::string_view first_members);
  void Publish(std::string_view attributes);
  void RaiseFeatureLevel(std::string_view body);
  void SetDowngrade(std::string_view body);
  // What members had as etcd's is the same from here on, and so is their hash chain, which begins:
  // each of etcd 3.4's had hashed the passwords for itself.
  void FinishTakeOver(std::string_view passwords);
  // True: it has raised the store's revision.
  bool BeginTimeline(std::string_view body, raft::Index index);
  // Goes with a conf change. True: done. False: it counts when the joint configuration is left.
  bool Change(uint64_t request_id, std::string_view body, bool joint);
  // A joint configuration was left: does what was begun with it, and gives the id that waits.
  std::optional<uint64_t> FinishChange();

  // ---- Any thread ----

  std::shared_ptr<const MemberList> list() const;
  // The store holds the list.
  bool recorded() const;
  std::vector<ClusterMember> members() const { return list()->members; }  // sorted by id
  std::vector<raft::MemberId> voters() const;
  std::shared_ptr<const Timeline> timeline() const;
  // The members were etcd's, and what they hold is not to be compared yet.
  bool taking_over() const;
  // The version to go back to; empty: none.
  std::string downgrade_target() const;
  // What the member says about itself is what the list says.
  bool Published(const ClusterMember& member) const;

 private:
  void Load();
  void Notify();
  void Store(MemberList list);

  kv::Store& store_;
  const MemberList initial_;
  const std::shared_ptr<const Timeline> first_timeline_;
  Observer* observer_ = nullptr;
  mutable std::mutex mutex_;
  std::shared_ptr<const MemberList> list_;
  std::shared_ptr<const Timeline> timeline_;
  bool recorded_ = false;
  bool taking_over_ = false;
  std::string downgrade_target_;
};

// Members publish themselves only once the timeline has begun, unless they run release 1.0.0, which
// serves a restored store without one.
bool WasSkipped(const Timeline& timeline, const MemberList& list);

}  // namespace pintle::server::replica
