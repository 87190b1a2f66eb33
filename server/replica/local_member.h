// LocalMember: this member, as the two faces (server/etcd, server/kube) see it. Two doors and some
// facts.
//
//   Propose            the write door: through raft, answered from this member's own apply
//   LinearizableRead   the read gate: a ReadView no older than the moment of the call, confirmed by
//   a quorum
//
// Threads: every call from any thread. Callbacks run on a thread of the member's (apply, replica):
// they must not block and normally post to the caller's executor. Each callback is called exactly
// once, also at shutdown. Limits: requests waiting (5000, "etcdserver: too many requests"), bytes
// of one request (max_request_bytes, "etcdserver: request is too large"), both answered at once.
// Errors (texts in server/replica/errors.h): "etcdserver: request timed out", "etcdserver: leader
// changed", "etcdserver: no leader", "etcdserver: server stopped"; a proposal that timed out may
// still be applied later.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "kv/auth_types.h"
#include "kv/backend.h"
#include "kv/command.h"
#include "kv/read_view.h"
#include "server/replica/member_state.h"
#include "server/storage/data_dir.h"
#include "watch/hub.h"

namespace pintle::server::replica {

// Which message of proto/etcd/rpc.proto the body of a proposal is. Numbers are part of the log
// format: they equal the field numbers of etcd's InternalRaftRequest.
enum class RequestKind : uint16_t {
  kPut = 4,
  kDeleteRange = 5,
  kTxn = 6,
  kCompaction = 7,
  kLeaseGrant = 8,
  kLeaseRevoke = 9,
  kAlarm = 10,
  kLeaseCheckpoint = 11,
  kHashCheck = 132,         // every member makes a content hash of its store, here; no body
  kMemberAttributes = 131,  // a member publishes its name and client URLs (cluster.h)
  // Our own; etcd has none of them (core/cluster_requests.h).
  kTimeline = 204,          // begins a timeline (timeline.h)
  kInitialMembers = 205,    // who the cluster begins with; part of the first record of ConfState
  kMembershipChange = 206,  // what goes with a conf change (member_list.h)
  kFeatureLevelRise = 207,  // raises the cluster's feature level (feature_level.h)
  kMigrationEnd = 208,      // members that were etcd's are the same from here on (cluster.h)
  kSpaceRecord = 209,       // which kinds may not grow (space/space_record.h)
  // 205 to 208 as they are below feature level 6, with fixed layouts.
  kFirstMembers = 200,
  kMemberChange = 201,
  kFeatureLevel = 202,
  kTakenOver = 203,
  // Who may do what (kv/auth_request.h).
  kAuthEnable = 1000,
  kAuthDisable = 1011,
  kAuthenticate = 1012,
  kAuthUserAdd = 1100,
  kAuthUserDelete = 1101,
  kAuthUserChangePassword = 1103,
  kAuthUserGrantRole = 1104,
  kAuthUserRevokeRole = 1105,
  kAuthRoleAdd = 1200,
  kAuthRoleDelete = 1201,
  kAuthRoleGrantPermission = 1203,
  kAuthRoleRevokePermission = 1204,
  kDowngrade = 1302,  // operators want to go back to an older version, or no longer (cluster.h)
};

// What a proposal led to. `raft_term` and `raft_index` are where it was applied.
struct Applied {
  uint64_t raft_term = 0;
  uint64_t raft_index = 0;
  int64_t revision = 0;  // the store's, after it
  kv::CommandResult result;
  kv::ReadPlanPtr unread{};  // ranges and previous pairs that `result` still lacks
};

struct ClusterMember {
  uint64_t id = 0;
  std::string name{};  // empty until the member has published it
  std::vector<std::string> peer_urls{};
  std::vector<std::string> client_urls{};
  bool is_learner = false;
  // Does not vote yet, and is made a voter by the leader as soon as it is in sync; clients are told
  // that it is one. In the place of `replaces`, unless that is 0.
  bool promotes_itself = false;
  uint64_t replaces = 0;
  // What it has published about itself, with its name; zero until then.
  storage::DataDirId data_dir{};
  uint32_t feature_level = 0;  // the highest that it knows
};

// What operators may ask for.
struct MemberChange {
  enum class Kind : uint8_t { kAdd = 1, kRemove = 2, kUpdate = 3, kPromote = 4 };
  Kind kind = Kind::kAdd;
  uint64_t id = 0;                       // kAdd: the new one's, chosen by the caller
  std::vector<std::string> peer_urls{};  // kAdd, kUpdate
  bool learner = false;                  // kAdd: until it is promoted by name
  uint64_t replaces = 0;                 // kAdd: the member whose place it takes
};

struct MemberStatus {
  uint64_t cluster_id = 0;
  uint64_t member_id = 0;
  uint64_t leader_id = 0;  // 0: none known
  uint64_t raft_term = 0;  // Raft's current one, which the store may not have reached
  uint64_t committed_index = 0;
  uint64_t applied_index = 0;
  bool is_leader = false;
  int64_t db_size_bytes = 0;  // of every revision that can be read: what the quota counts
  int64_t leader_changes = 0;
  int64_t proposals_pending = 0;
  int64_t proposals_failed = 0;
};

class LocalMember {
 public:
  virtual ~LocalMember() = default;

  // What the member may serve now (lifecycle.h). An API asks before it authenticates a request.
  virtual MemberState state() const = 0;
  virtual bool Serves(Access access) const = 0;
  // Waits until it does, or fails after a few seconds with ErrNotServed.
  using ServingDone = absl::AnyInvocable<void(absl::Status)>;
  virtual void WhenServing(Access access, ServingDone done) = 0;
  // False: view() may lag by more than replication takes, as after a pause or the loss of a leader.
  virtual bool in_step() const = 0;

  // `body`: the encoded request message, already checked (kv/validate.h). An error that apply gives
  // (for example "etcdserver: requested lease not found") comes as the status.
  using ProposeDone = absl::AnyInvocable<void(absl::StatusOr<Applied>)>;
  void Propose(RequestKind kind, std::string_view body, ProposeDone done) {
    ProposeFor(kv::auth::Caller::Cluster(), kind, body, std::move(done));
  }
  // On behalf of a client: whether it may is decided at apply (kv/auth/authorize.h).
  virtual void ProposeFor(const kv::auth::Caller& caller, RequestKind kind, std::string_view body,
                          ProposeDone done) = 0;
  // A transaction of the Kubernetes API whose values do not show whether it belongs to the deletion
  // of an object (space/write_filter.h).
  virtual void ProposeEncrypted(std::string_view txn, bool /*is_terminating*/, ProposeDone done) {
    Propose(RequestKind::kTxn, txn, std::move(done));
  }
  // Whether this member's Kubernetes API compacts the store (space/early_compactor.h).
  virtual void SetApiCompacts(bool /*compacts*/) {}
  // History may soon last only seconds, so idle watches need early bookmarks (early_bookmarks.h).
  virtual bool compacts_early() const { return false; }

  // "database space exceeded", and the alarm is on its way, when the request would take the store
  // past its quota. etcd asks so before anything else. OK is not final: ProposeFor asks again.
  virtual absl::Status CheckRoom(RequestKind kind, std::string_view body) = 0;

  // Whether clients must say who they are, as far as is applied here. Costs one load.
  virtual bool auth_enabled() const = 0;
  // Whose simple token this is; keeps it alive. nullopt: nobody's, or not known here yet.
  virtual std::optional<std::string> UserOfToken(std::string_view token) = 0;

  using ReadDone = absl::AnyInvocable<void(absl::StatusOr<std::shared_ptr<const kv::ReadView>>)>;
  virtual void LinearizableRead(ReadDone done) = 0;

  // The newest local view, whatever the member's state.
  virtual std::shared_ptr<const kv::ReadView> view() const = 0;
  // The same for a serializable read: never older than an earlier result, or ErrNotServed.
  absl::StatusOr<std::shared_ptr<const kv::ReadView>> ServedView(Access access) const {
    if (!Serves(access)) return ErrNotServed(state(), access);
    std::shared_ptr<const kv::ReadView> newest = view();
    if (!Serves(access)) return ErrNotServed(state(), access);  // a repair has just begun
    return newest;
  }
  // False: view() is corrupt, or is being refilled.
  bool store_usable() const { return state() != MemberState::kRepairing; }
  // The store as it stands between two entries of the log, for who reads all of it; nobody else is
  // asked. Never called when the member stops first.
  using FreezeDone =
      absl::AnyInvocable<void(absl::StatusOr<std::shared_ptr<const kv::BackendReader>>)>;
  virtual void Freeze(FreezeDone done) = 0;
  // Runs `work`, which may read the disk for some 10 ms, on a thread that no request waits for.
  // Dropped when the member stops first.
  virtual void RunInBackground(std::function<void()> work) = 0;
  virtual watch::Hub& hub() = 0;
  virtual MemberStatus status() const = 0;
  // status().leader_id != 0, without a lock.
  virtual bool has_leader() const { return status().leader_id != 0; }
  // Its entries have been waiting for its disk or for a quorum for seconds. Reads may still work.
  virtual bool cannot_commit() const { return false; }
  // The member list lacks this member's name or its current client URLs, so it is not ready. False
  // on a full disk, where the member cannot publish them and its operator needs to reach it.
  virtual bool awaits_listing() const { return false; }
  // The part of it that every answer names; costs a load.
  struct Identity {
    uint64_t cluster_id = 0;
    uint64_t member_id = 0;
  };
  virtual Identity identity() const {
    const MemberStatus now = status();
    return {now.cluster_id, now.member_id};
  }
  virtual std::vector<ClusterMember> members() const = 0;  // sorted by id
  // The version, "3.6.0", that operators want to go back to (kDowngrade); empty: none.
  virtual std::string downgrade_target() const = 0;
  virtual uint32_t feature_level() const = 0;  // the cluster's (feature_level.h)
  // FAILED_PRECONDITION names a member that is not connected, or that runs an earlier release.
  virtual absl::Status CheckAllUpgraded() const = 0;
  // This member is a learner, also to clients: it answers few of them.
  virtual bool is_learner() const = 0;

  // Asks the leader, wherever it is, for a change. Answered once it is in force and applied here,
  // with the members then. Errors are etcd's (member_rules.h).
  using MembersDone = absl::AnyInvocable<void(absl::StatusOr<std::vector<ClusterMember>>)>;
  virtual void ChangeMembers(MemberChange change, MembersDone done) = 0;

  // Leases: only the leader knows the remaining time; a follower asks it over the peers' link.
  // TTL 0: unknown or expired lease (not an error, as in etcd). Keep-alive renews.
  // A batch of 1 to kMaxRenewalBatch leases shares one quorum check; the TTLs are in its order.
  static constexpr size_t kMaxRenewalBatch = 4096;
  using RenewDone = absl::AnyInvocable<void(absl::StatusOr<std::vector<int64_t>> ttl_seconds)>;
  virtual void RenewLeases(std::vector<kv::LeaseId> ids, RenewDone done) = 0;
  using KeepAliveDone = absl::AnyInvocable<void(absl::StatusOr<int64_t> ttl_seconds)>;
  void LeaseKeepAlive(kv::LeaseId id, KeepAliveDone done) {
    RenewLeases({id}, [done = std::move(done)](const auto& ttls) mutable {
      if (!ttls.ok()) return done(ttls.status());
      done(ttls->front());
    });
  }
  struct LeaseTime {
    // Whole seconds remaining, 0 or less when it has expired and is not revoked yet.
    int64_t ttl_seconds = -1;
    int64_t granted_ttl_seconds = 0;  // 0: unknown lease
  };
  using TimeToLiveDone = absl::AnyInvocable<void(absl::StatusOr<LeaseTime>)>;
  virtual void LeaseTimeToLive(kv::LeaseId id, TimeToLiveDone done) = 0;
  // etcd's HashKV (kv/hash/kv_hash.h) of this member's store, 0: as of now; and a number for
  // everything that it stores.
  struct KvHashAnswer {
    uint32_t hash = 0;
    int64_t compact_revision = -1;
    int64_t hash_revision = 0;
    int64_t revision = 0;  // the store's, in the state that was hashed
  };
  using HashKvDone = absl::AnyInvocable<void(absl::StatusOr<KvHashAnswer>)>;
  virtual void HashKv(int64_t revision, HashKvDone done) = 0;
  virtual void HashAll(HashKvDone done) = 0;

  // This member's; the leader's by what is left of them.
  virtual std::vector<kv::LeaseId> leases() const = 0;
  virtual int64_t min_lease_ttl_seconds()
      const = 0;  // ceil(1.5 × election timeout), at least 2 with the defaults
};

}  // namespace pintle::server::replica
