// Member: one whole member of the cluster, without threads. It owns the parts, connects them in its
// constructor, and passes each call of LocalMember to one of them.
//
// Production (replica_node.h) gives each worker a thread. The simulator steps them all in one
// thread and in virtual time. No step waits for another:
//
//   driver()         TakeEvents, Tick, DispatchAll    main loop
//   log_writer()     Step                             log thread
//   apply_worker()   Step                             apply thread
//   store_writer()   Step                             store thread
//   snapshots()      Step                             snapshot thread
//
// Open recovers the data directory, starts to listen for peers and returns; the member is then
// catching up (lifecycle.h). It may be destroyed between any two steps.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "server/replica/apply/applier.h"
#include "server/replica/apply/simple_tokens.h"
#include "server/replica/apply/store_installer.h"
#include "server/replica/cluster/peer_directory.h"
#include "server/replica/core/apply_mailbox.h"
#include "server/replica/core/apply_progress.h"
#include "server/replica/core/lifecycle.h"
#include "server/replica/core/log_mailbox.h"
#include "server/replica/core/log_proposer.h"
#include "server/replica/core/loop_mailbox.h"
#include "server/replica/core/member_options.h"
#include "server/replica/core/raft_status.h"
#include "server/replica/core/snapshot_mailbox.h"
#include "server/replica/core/store_mailbox.h"
#include "server/replica/counters.h"
#include "server/replica/damage/record_repair.h"
#include "server/replica/damage/scrubber.h"
#include "server/replica/integrity/content_check.h"
#include "server/replica/integrity/integrity.h"
#include "server/replica/integrity/integrity_host.h"
#include "server/replica/integrity/kv_hashes.h"
#include "server/replica/integrity/store_scanner.h"
#include "server/replica/leases/lease_asker.h"
#include "server/replica/leases/lease_expiry.h"
#include "server/replica/leases/lease_leader.h"
#include "server/replica/local_member.h"
#include "server/replica/recovery/recovery.h"
#include "server/replica/requests/member_change_router.h"
#include "server/replica/requests/request_intake.h"
#include "server/replica/snapshots/store_freezer.h"
#include "server/replica/space/alarm_proposer.h"
#include "server/replica/space/auto_compactor.h"
#include "server/replica/space/defragment_scheduler.h"
#include "server/replica/space/defragmenter.h"
#include "server/replica/space/disk_space.h"
#include "server/replica/space/early_compactor.h"
#include "server/replica/space/frozen_readers.h"
#include "server/replica/space/peer_space.h"
#include "server/replica/space/quota.h"
#include "server/replica/space/space_control.h"
#include "server/replica/space/space_sharing.h"
#include "server/replica/store/index_keeper.h"
#include "server/replica/store/store_repair.h"
#include "server/replica/timelines/history_guard.h"
#include "server/replica/timelines/timeline_keeper.h"
#include "server/replica/workers/apply_worker.h"
#include "server/replica/workers/driver.h"
#include "server/replica/workers/housekeeping.h"
#include "server/replica/workers/level_keeper.h"
#include "server/replica/workers/log_writer.h"
#include "server/replica/workers/membership_duties.h"
#include "server/replica/workers/peer_dispatcher.h"
#include "server/replica/workers/snapshot_worker.h"
#include "server/replica/workers/store_writer.h"

namespace pintle::server::replica {

class Member final : public LocalMember {
 public:
  static absl::StatusOr<std::unique_ptr<Member>> Open(MemberOptions options,
                                                      const MemberEnvironment& environment);
  ~Member() override;

  // Ends MemberOptions::standby. Once. Errors: the peer port cannot be opened.
  absl::Status Activate();
  // A simple token that etcd issued before the first entry of this member's log.
  void AdoptToken(std::string token, std::string user);

  // To stop: Close, which rejects new requests; then end the threads; then FailWaiting.
  void Close();
  void FailWaiting();

  LoopMailbox& loop_mailbox() { return loop_mailbox_; }
  Driver& driver() { return driver_; }
  LogWriter& log_writer() { return log_writer_; }
  ApplyWorker& apply_worker() { return apply_worker_; }
  StoreWriter& store_writer() { return store_writer_; }
  SnapshotWorker& snapshots() { return snapshot_worker_; }
  PeerHandler& peer_handler() { return peer_dispatcher_; }

  MemberState state() const override { return lifecycle_.state(); }
  bool Serves(Access access) const override { return lifecycle_.Serves(access); }
  void WhenServing(Access access, ServingDone done) override;
  bool in_step() const override { return lifecycle_.InStep(); }

  void ProposeFor(const kv::auth::Caller& caller, RequestKind kind, std::string_view body,
                  ProposeDone done) override;
  void ProposeEncrypted(std::string_view txn, bool is_terminating, ProposeDone done) override;
  void SetApiCompacts(bool compacts) override { early_compactor_.SetApiCompacts(compacts); }
  bool compacts_early() const override { return early_compactor_.compacts_early(); }
  absl::Status CheckRoom(RequestKind kind, std::string_view body) override;
  bool auth_enabled() const override { return store_.auth_enabled(); }
  std::optional<std::string> UserOfToken(std::string_view token) override;
  void LinearizableRead(ReadDone done) override;
  std::shared_ptr<const kv::ReadView> view() const override { return store_.view(); }
  void Freeze(FreezeDone done) override;
  void RunInBackground(std::function<void()> work) override;
  watch::Hub& hub() override { return *hub_; }
  MemberStatus status() const override;
  bool has_leader() const override {
    return raft_status_.has_leader() && !space_control_.left_behind();
  }
  bool cannot_commit() const override { return write_progress().cannot_commit(); }
  bool awaits_listing() const override { return !membership_.IsListed() && !disk_space_.full(); }
  Identity identity() const override;
  std::vector<ClusterMember> members() const override { return cluster_.members(); }
  std::string downgrade_target() const override { return cluster_.downgrade_target(); }
  bool is_learner() const override { return peers_.is_learner(); }
  void ChangeMembers(MemberChange change, MembersDone done) override;
  void RenewLeases(std::vector<kv::LeaseId> ids, RenewDone done) override;
  void LeaseTimeToLive(kv::LeaseId id, TimeToLiveDone done) override;
  std::vector<kv::LeaseId> leases() const override;
  void HashKv(int64_t revision, HashKvDone done) override;
  void HashAll(HashKvDone done) override;
  int64_t min_lease_ttl_seconds() const override;

  // Frees the disk space of everything compacted so far. Any thread, and `done` on any.
  void Defragment(Defragmenter::Done done) { defragment_.Request(std::move(done)); }
  // Any thread, and `done` on the apply thread; never, if the member stops first.
  void FreezeForArchive(StoreFreezer::ArchiveDone done) {
    freezer_.ScheduleForArchive(std::move(done));
  }

  // The peer's MemberHost::ActivityReport. It names users and keys, so it is no HTTP page: a peer
  // responds only on its own connection to a listed member. Any thread, and `done` on any.
  using ActivityDone = absl::AnyInvocable<void(absl::StatusOr<std::string>)>;
  void AskActivity(uint64_t peer, absl::Duration timeout, ActivityDone done);

  absl::Duration request_timeout() const { return options_->request_timeout(); }
  // Whether a client waits for a proposal or a read.
  bool has_waiting_requests() const;
  uint32_t feature_level() const override { return cluster_.list()->feature_level; }
  absl::Status CheckAllUpgraded() const override { return level_keeper_.CheckAllUpgraded(); }
  absl::Duration upgrade_wait() const { return level_keeper_.remaining(); }
  bool is_member() const { return !cluster_.list()->WasRemoved(options_->member_id); }
  const storage::Wal::Stats& wal_stats() const { return files_.wal->stats(); }
  const MemberCounters& counters() const { return *counters_; }
  WriteProgress write_progress() const { return housekeeping_.progress(); }
  RestoreOrigin restore_origin() const { return origin_; }  // as of its start
  uint32_t supported_level() const { return options_->feature_level; }
  PeerTransport::Stats peer_stats() const { return environment_.transport.stats(); }
  // Lists the store's directories.
  uint64_t store_disk_bytes() const { return files_.data_dir->StoreBytes(); }
  // The same as of about a second ago, without I/O.
  uint64_t recent_store_disk_bytes() const { return disk_space_.store_file_bytes(); }
  bool disk_is_full() const { return disk_space_.full(); }
  SpaceReport space_report() const { return space_sharing_.Report(); }
  EpochChain epochs() const { return cluster_.epochs(); }
  std::optional<Stamp> cluster_time() const { return cluster_clock_.Now(); }
  // A leader makes its log advance by one entry, which changes no revision. Any thread.
  void ProposeStamp();
  const TimelineKeeper& timelines() const { return timelines_; }
  // For checkers and tests.
  const kv::Store& store() const { return store_; }
  bool repair_unfinished() const { return repair_.unfinished(); }
  RaftStatus raft_status() const { return raft_status_.Get(); }
  StoreInstaller& installer() { return installer_; }
  const Replica& replica() const { return driver_.replica(); }

 private:
  Member(std::unique_ptr<const MemberOptions> options, const MemberEnvironment& environment,
         Recovered& recovered);
  absl::Status Start(const Recovered& recovered);
  absl::Status StartTransport();

  const std::unique_ptr<const MemberOptions> options_;
  const MemberEnvironment environment_;
  const std::shared_ptr<MemberCounters> counters_ = std::make_shared<MemberCounters>();
  const MemberFiles files_;
  kv::Store& store_;
  RestoreOrigin origin_;

  // The parts, layer by layer. Each is given only earlier ones.

  // core/
  LoopMailbox loop_mailbox_;
  LogMailbox log_mailbox_;
  ApplyMailbox apply_mailbox_;
  StoreMailbox store_mailbox_;
  SnapshotMailbox snapshot_mailbox_;
  PublishedRaftStatus raft_status_;
  ApplyProgress apply_progress_;
  Lifecycle lifecycle_;
  Proposals proposals_;
  ReadGate reads_;
  LogProposer proposer_;

  // cluster/
  Cluster cluster_;
  PeerDirectory peers_;
  PeerMemory peer_memory_;

  // time/
  ClusterClock cluster_clock_;
  JournalWriter journal_;
  // timelines/
  TimelineKeeper timelines_;
  HistoryGuard history_guard_;

  // store/
  IndexKeeper index_keeper_;
  StoreRepair repair_;

  // space/
  PeerSpace peer_space_;
  Quota quota_;
  AlarmProposer alarms_;
  AutoCompactor auto_compactor_;
  SpaceRecord space_record_;
  EarlyCompactor early_compactor_;
  PrefixBudgets budgets_;
  SpaceSharing space_sharing_;
  FrozenReaders frozen_readers_;
  DiskSpace disk_space_;
  Defragmenter defragmenter_;
  DefragmentScheduler defragment_;
  SpaceControl space_control_;

  // integrity/
  ContentCheck content_check_;
  KvHashes kv_hashes_;
  IntegrityHost integrity_host_;
  Integrity integrity_;
  Abstention abstention_;
  StoreScanner scanner_;

  // damage/
  RecordSource record_source_;
  RecordRepair record_repair_;
  Scrubber scrubber_;

  // snapshots/
  StoreFreezer freezer_;

  // requests/
  CostCheck cost_check_{store_, options_->store.memory_limit_bytes, peer_memory_};
  ValueCheck value_check_;
  RequestIntake intake_;
  MemberChangeRouter change_router_;

  // leases/
  Lessor lessor_;
  LeaseLeader lease_leader_;
  LeaseAsker lease_asker_;
  LeaseExpiry lease_expiry_;

  // apply/
  const std::unique_ptr<watch::Hub> hub_;
  SimpleTokens tokens_;
  Applier applier_;
  StoreInstaller installer_;

  // workers/
  LogWriter log_writer_;
  ApplyWorker apply_worker_;
  StoreWriter store_writer_;
  SnapshotWorker snapshot_worker_;
  LevelKeeper level_keeper_;
  MembershipDuties membership_;
  Housekeeping housekeeping_;
  Driver driver_;
  PeerDispatcher peer_dispatcher_;
};

}  // namespace pintle::server::replica
