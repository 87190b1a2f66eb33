// Member: one member of the cluster, whole, without threads: log, store, raft, leases, watch, and
// the two doors (local_member.h). What production's threads do (replica_loop.h), the simulator does
// in one thread and in virtual time, with the very same object.
//
// The doors to the world are passed in: disk, clock, chance, network. Nothing else reads time or
// chance, and no Step waits for anything:
//
//   driver()         TakeEvents, Tick, DispatchAll    the replica thread's turn
//   log_writer()     Step                             the wal thread's turn
//   apply_worker()   Step                             the apply thread's turn
//   store_writer()   Step                             the store thread's turn
//   snapshots()      Step                             the snapshot thread's turn
//
// Owner: ReplicaNode, or a test. Open recovers from the data-dir, begins to listen for peers and
// returns; a leader may not be known yet. Errors are one line for the operator (data-dir in use,
// another member's, damaged log, port in use). It may be destroyed at any time between two Steps,
// and waits for nothing then; who still waits for an answer gets "etcdserver: server stopped".
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "kv/backend.h"
#include "kv/store.h"
#include "raft/random.h"
#include "server/replica/apply/applier.h"
#include "server/replica/apply/apply_worker.h"
#include "server/replica/apply/simple_tokens.h"
#include "server/replica/clock.h"
#include "server/replica/counters.h"
#include "server/replica/feature_level.h"
#include "server/replica/integrity/content_check.h"
#include "server/replica/integrity/integrity.h"
#include "server/replica/integrity/kv_hashes.h"
#include "server/replica/integrity/store_repair.h"
#include "server/replica/leases/lease_asker.h"
#include "server/replica/local_member.h"
#include "server/replica/loop/driver.h"
#include "server/replica/loop/index_keeper.h"
#include "server/replica/loop/log_writer.h"
#include "server/replica/loop/store_writer.h"
#include "server/replica/membership/member_rules.h"
#include "server/replica/peers/peer_questions.h"
#include "server/replica/peers/peer_transport.h"
#include "server/replica/snapshots/snapshot_worker.h"
#include "server/replica/space/alarm_proposer.h"
#include "server/replica/space/auto_compactor.h"
#include "server/replica/space/defragmenter.h"
#include "server/replica/space/quota.h"
#include "server/replica/space/room_watch.h"
#include "server/storage/data_dir.h"
#include "server/storage/disk_reserve.h"
#include "server/storage/log/wal.h"
#include "server/storage/peer_notes.h"
#include "server/storage/store/write_behind.h"

namespace pintle::server::replica {

struct MemberOptions {
  uint64_t cluster_id = 0;
  uint64_t member_id = 0;
  // Who the cluster begins with, this member among them; with ids and peer URLs. Empty: this member
  // joins a cluster, whose leader tells it everything.
  std::vector<ClusterMember> members;
  // Asks the others who the members are, where neither the log nor `members` says it; in Open. Its
  // errors are Open's. Empty: it waits until it is greeted.
  std::function<absl::StatusOr<MemberList>()> ask_members;
  std::vector<std::string> peer_urls;  // this member's, until it knows better
  // What this member tells the others about itself.
  std::string name;
  std::vector<std::string> client_urls;

  std::string data_dir;
  std::string wal_dir;  // where the log lies; empty: in the data-dir (log_place.h)
  uint32_t feature_level = kFeatureLevel;  // the highest that this member knows
  bool strict_reconfig_check = true;
  int64_t max_learners = 1;
  // The others are lost for good: this member goes on alone, with what it has. They must never be
  // started again with their data. Once: a flag that is still there at the next start does nothing.
  bool force_new_cluster = false;
  // What the peer port answers by HTTP. Any thread.
  std::function<std::optional<PeerPage>(const LocalMember&, std::string_view path)> peer_page =
      [](const LocalMember&, std::string_view) { return std::nullopt; };
  // This member must stop: it has been removed, or came back without its data. For its operator;
  // called once or more, on any thread.
  std::function<void(Refusal, const std::string& why)> must_stop = [](Refusal, const std::string&) {
  };
  // An alarm is raised, or disarmed. For the log; on the apply thread.
  std::function<void(const kv::AlarmRequest&)> on_alarm = [](const kv::AlarmRequest&) {};
  // A compaction has deleted everything below its revision. For the log; on the apply thread.
  std::function<void(int64_t revision, absl::Duration took)> on_compacted = [](int64_t,
                                                                               absl::Duration) {};
  int64_t heartbeat_interval_ms = 100;
  int64_t election_timeout_ms = 1000;
  size_t max_request_bytes = 1572864;
  size_t max_pending_requests = 5000;
  absl::Duration auth_token_ttl = absl::Minutes(5);  // of simple tokens, from their last use
  // How often what is left of a long lease is written down (lessor.h).
  absl::Duration lease_checkpoint_interval = absl::Minutes(5);
  int64_t quota_bytes = 0;  // of the store (quota.h); 0: none
  // Compactions that the leader proposes by itself.
  AutoCompactor::Options auto_compaction;
  // How often the leader has everybody's content checked (content_check.h).
  absl::Duration content_check_interval = absl::InfiniteDuration();
  // A store that found no room is opened again when there is this much.
  uint64_t room_to_go_on_bytes = uint64_t{8} << 20;
  // With less free the disk counts as full, before anything fails (room_watch.h). 0: free space is
  // not watched, and the log is not trimmed to gain any.
  uint64_t least_room_bytes = 0;
  // Sized by the member, and shared with the backends of `open_backend`; may be null.
  std::shared_ptr<storage::DiskReserve> reserve;
  uint64_t min_garbage_bytes = uint64_t{1} << 20;  // defragmenter.h
  storage::WalOptions wal;
  LogRetention retention;
  kv::StoreOptions store;
  IndexKeeper::Options index;
  watch::HubOptions hub;

  // Makes the store's backend in the given folder; production: LeveldbBackend.
  std::function<absl::StatusOr<std::unique_ptr<kv::Backend>>(const std::string& folder)>
      open_backend;
};

class Member final : public LocalMember {
 public:
  // All outlive the member.
  struct Doors {
    storage::FileSystem& files;
    const Clock& clock;
    raft::Random& random;
    PeerTransport& transport;
  };
  static absl::StatusOr<std::unique_ptr<Member>> Open(MemberOptions options, Doors doors);
  ~Member() override;

  // Nothing new is taken, from clients or peers. Then the threads end, then AnswerWaiting.
  void Close();
  void AnswerWaiting();

  Driver& driver() { return *driver_; }
  LogWriter& log_writer() { return *log_writer_; }
  ApplyWorker& apply_worker() { return *apply_worker_; }
  StoreWriter& store_writer() { return *store_writer_; }
  SnapshotWorker& snapshots() { return *snapshot_worker_; }

  void ProposeFor(kv::auth::Caller caller, RequestKind kind, std::string body,
                  ProposeDone done) override;
  absl::Status CheckRoom(RequestKind kind, std::string_view body) override;
  bool auth_enabled() const override { return store_->auth_enabled(); }
  std::optional<std::string> UserOfToken(std::string_view token) override;
  void LinearizableRead(ReadDone done) override;
  std::shared_ptr<const kv::ReadView> view() const override;
  bool store_usable() const override { return repair_->usable(); }
  void Freeze(FreezeDone done) override;
  void RunInBackground(std::function<void()> work) override;
  watch::Hub& hub() override;
  MemberStatus status() const override;
  Identity identity() const override {
    return {options_.cluster_id, options_.member_id, driver_->newest_term()};
  }
  std::vector<ClusterMember> members() const override;
  std::string downgrade_target() const override { return cluster_->downgrade_target(); }
  bool is_learner() const override { return is_learner_; }
  void ChangeMembers(MemberChange change, MembersDone done) override;
  void RenewLeases(std::vector<kv::LeaseId> ids, RenewDone done) override;
  void LeaseTimeToLive(kv::LeaseId id, TimeToLiveDone done) override;
  std::vector<kv::LeaseId> leases() const override;
  void HashKv(int64_t revision, HashKvDone done) override;
  void HashAll(HashKvDone done) override;
  int64_t min_lease_ttl_seconds() const override;

  // Requests that wait for an answer.
  size_t waiting() const { return proposals_->size() + reads_->size(); }
  uint32_t feature_level() const { return cluster_->list()->feature_level; }  // the cluster's
  // False once it has been removed.
  bool is_member() const { return !cluster_->list()->WasRemoved(options_.member_id); }
  // Another member asks; any thread.
  void AnswerPeer(const PeerQuestion& question, PeerTransport::Callbacks::Answer answer);

  const storage::Wal::Stats& wal_stats() const { return wal_->stats(); }
  const MemberCounters& counters() const { return *counters_; }
  PeerTransport::Stats peer_stats() const { return doors_.transport.stats(); }
  // What the files of its stores take; reads folders.
  uint64_t store_disk_bytes() const { return data_dir_->StoreBytes(); }
  // The same as of about a second ago, without I/O.
  uint64_t recent_store_disk_bytes() const { return store_file_bytes_; }
  bool short_of_room() const;
  // Frees the disk space of everything compacted so far. Any thread, and `done` on any.
  void Defragment(Defragmenter::Done done);
  // For checkers and tests.
  const kv::Store& store() const { return *store_; }
  const Replica& replica() const { return driver_->replica(); }

 private:
  Member(MemberOptions options, Doors doors);

  absl::Status Recover();
  absl::Status CheckMembership();
  void UpdateReady(raft::Index applied);
  absl::Status AskMembers();
  absl::Status OpenBackend(const std::string& folder);
  absl::Status StartStoreAnew(const absl::Status& damage);
  absl::Status CheckAlone(const storage::WalContents& contents, const absl::Status& opened) const;
  absl::StatusOr<bool> IsToBeAlone();
  absl::Status BecomeAlone(storage::WalContents& contents, const absl::Status& opened);
  raft::EntryId applied() const;
  raft::ConfState InitialConfState() const;
  raft::ConfState RecordedConfState(const storage::WalContents& contents) const;
  bool IsAlone(const storage::WalContents& contents) const;
  raft::RestoredState RestoredFrom(const storage::WalContents& contents) const;
  void Assemble(const storage::WalContents& contents);
  Driver::Parts DriverParts(std::unique_ptr<Replica> replica);
  Driver::Options DriverOptions();
  Applier::Parts ApplierParts(const storage::WalContents& contents);

  SnapshotWorker::Doors SnapshotDoors();
  void FreezeFor(raft::MemberId peer);
  void SendPiece(raft::MemberId peer, raft::InstallSnapshot piece);
  std::shared_ptr<const kv::BackendReader> FrozenContent();
  absl::Status Install(ReceivedStore received);
  absl::Status InstallSnapshot(ReceivedStore received);
  absl::Status InstallEmpty(std::unique_ptr<kv::Backend> backend);
  void ContentReplaced();
  absl::Status UseNewStore();
  absl::Status UseBackend(std::unique_ptr<kv::Backend> backend, const std::string& folder);
  absl::StatusOr<storage::WriteBehind::Opened> OpenAgain(const std::string& folder);
  bool RemoveOldStores();
  void KeepIndex();

  StoreRepair::Doors RepairDoors();
  Integrity::Doors IntegrityDoors();
  void CheckContent(raft::Index index);
  AutoCompactor::Doors CompactorDoors();
  KvHashes::Doors HashDoors();
  HashKvDone Timed(base::Histogram<15>& times, HashKvDone done) const;
  void HashOnSnapshotThread();
  StoreWriter::Doors WriterDoors();
  void BeginEmpty();
  void OnTick();
  AlarmProposer::Doors AlarmDoors();

  void AssembleSpace();
  void TickSpace(bool leads);
  bool IsLeftBehind(bool dispensable, bool log_stalled);
  void BoundLog();
  bool MaySendSnapshot(raft::MemberId peer);
  void MeasureDisk(bool measure_store);
  void BeginDefragmentIfDue();
  absl::StatusOr<bool> DefragmentStep(storage::WriteBehind& store);
  void FinishDefragment();

  absl::Duration timeout() const;
  void ProposeUnchecked(RequestKind kind, const std::string& body, ProposeDone done,
                        const kv::auth::Caller& caller = kv::auth::Caller::Cluster());
  bool PublishAttributes();
  ClusterMember AboutItself() const;
  void OnMembersChanged();
  void NotePeers();
  std::string MembersAnswer() const;
  void LookAfterMembers(Replica& replica);
  void FinishTakeOver(Replica& replica);
  MemberFacts FactsFor(const MemberList& list, const raft::Status& status) const;
  void ChangeAsLeader(MemberChange change, absl::AnyInvocable<void(absl::Status)> done);
  absl::StatusOr<std::optional<raft::ConfState>> TargetOfChange(const MemberChange& change,
                                                                Replica& replica) const;
  void AnswerWithMembers(const absl::Status& status, MembersDone done);
  PeerSet PeersNow() const;
  RestoreOrigin Origin() const;
  raft::Payload LeaseRevocation(kv::LeaseId id);
  raft::Payload LeaseCheckpoints(const std::vector<kv::LeaseCheckpointRequest::Item>& items);
  void AnswerLease(LeaseQuestion question, LeaseAsker::OwnDone done);
  void AnswerLeaseOf(LeaseQuestion question, bool applied, LeaseAsker::OwnDone done);
  void AnswerLeaseNow(const LeaseQuestion& question, bool applied, LeaseAsker::OwnDone done);
  void RenewAsLeader(const LeaseQuestion& question, bool applied, raft::Term term,
                     LeaseAsker::OwnDone done);
  struct LoggedRenewal;
  void PromiseOnceApplied(std::vector<LoggedRenewal> renewals, raft::Term term,
                          LeaseAnswers answers, LeaseAsker::OwnDone done);
  void ConfirmedRead(bool applied, ReadDone done);
  void AskLeader(LeaseQuestion question, LeaseAsker::Done done);

  const MemberOptions options_;
  const Doors doors_;
  const std::shared_ptr<MemberCounters> counters_ = std::make_shared<MemberCounters>();
  SimpleTokens tokens_{options_.auth_token_ttl};
  // doors_.files, backed by the reserve; null without one.
  std::unique_ptr<storage::FileSystem> dir_files_;
  std::unique_ptr<storage::FileSystem> wal_files_;
  std::unique_ptr<storage::DataDir> data_dir_;
  std::unique_ptr<storage::PeerNotes> peer_notes_;  // Open, then the apply thread
  std::atomic<bool> note_peers_{true};              // the next tick has it done
  std::unique_ptr<storage::Wal> wal_;
  std::unique_ptr<StoreWriter> store_writer_;
  std::shared_ptr<storage::WriteBehind> queue_of_store_;  // Open, then the apply thread
  std::unique_ptr<kv::Store> store_;
  std::mutex stores_mutex_;
  // Set once the backend of the store, and of those before it, is closed.
  std::shared_ptr<std::atomic<bool>> store_closed_;
  std::vector<std::shared_ptr<std::atomic<bool>>> old_stores_closed_;
  std::unique_ptr<watch::Hub> hub_;
  std::unique_ptr<Cluster> cluster_;
  // Counts as long as the store does not say who the members are: by ask_members, in Open, or what
  // a store said that was made anew. Apply thread.
  std::shared_ptr<const MemberList> told_;
  std::unique_ptr<Lessor> lessor_;
  std::unique_ptr<Proposals> proposals_;
  std::unique_ptr<Quota> quota_;
  std::unique_ptr<AlarmProposer> alarms_;
  std::unique_ptr<ReadGate> reads_;
  std::unique_ptr<LeaseAsker> lease_asker_;
  std::unique_ptr<Applier> applier_;
  std::unique_ptr<LogWriter> log_writer_;
  std::unique_ptr<ApplyWorker> apply_worker_;
  std::unique_ptr<SnapshotWorker> snapshot_worker_;
  std::unique_ptr<StoreRepair> repair_;
  std::unique_ptr<Integrity> integrity_;
  std::unique_ptr<ContentCheck> content_check_;
  std::unique_ptr<RoomWatch> room_;
  std::unique_ptr<Defragmenter> defragmenter_;
  std::unique_ptr<KvHashes> kv_hashes_;
  std::unique_ptr<AutoCompactor> auto_compactor_;
  IndexKeeper index_keeper_{doors_.files, options_.index};
  std::unique_ptr<Driver> driver_;
  uint64_t ticks_ = 0;                  // the driver's
  bool store_made_anew_ = false;        // at the start
  bool begins_empty_ = false;           // with others, in a new cluster
  std::atomic<bool> log_whole_{false};  // it begins with the first entry
  std::atomic<bool> repair_queued_{false};
  std::atomic<bool> check_queued_{false};
  std::atomic<bool> look_queued_{false};
  std::atomic<bool> hash_queued_{false};
  std::atomic<bool> index_queued_{false};
  std::atomic<bool> hash_goes_on_{false};  // with the next tick
  std::atomic<uint64_t> next_request_id_{0};
  absl::Time publish_again_at_ = absl::InfinitePast();  // the driver's
  std::atomic<bool> is_learner_{false};
  std::atomic<bool> closed_{false};
  raft::Index ready_index_;         // applied that far: what was committed at the start is there
  bool restored_ = false;           // the store was made from a backup
  std::atomic<bool> ready_{false};  // MemberStatus::ready

  std::atomic<bool> backlogged_{false};   // LogRetention::max_backlog_bytes
  std::atomic<bool> left_behind_{false};  // the others continue while this disk takes no entries
  std::atomic<bool> defragment_queued_{false};
  std::atomic<int> finish_defragment_in_ticks_{0};
  std::atomic<uint64_t> store_file_bytes_{0};
  // The driver's.
  raft::Index last_durable_;
  raft::Index committed_at_last_tick_;
  std::optional<raft::Index> snapshot_offered_at_;  // our commit index then
  uint64_t wal_bytes_at_flush_ = 0;
  absl::Time next_transfer_ = absl::InfinitePast();
  std::map<raft::MemberId, absl::Time> snapshots_to_full_disks_;
};

// What raft is given for these options; InvalidArgument with a sentence for the operator.
absl::StatusOr<raft::Config> RaftConfigOf(const MemberOptions& options);

}  // namespace pintle::server::replica
