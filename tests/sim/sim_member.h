// SimMember: one place of the cluster: a disk, a clock, a door to the network, and the production
// Member that runs on them while its process is up. A place is one member's for ever: the next one
// that is added gets a place of its own.
//
// A member that joins asks the others who it is, as the server does
// (server/process/startup/membership.cc), before its first start. One whose data is wiped comes
// back as its operator's service file says: with an empty data-dir, and with the members that the
// cluster began with if it was one of them.
//
// Time passes between the Steps of the member, never inside one. A crash may fall into the middle
// of a step (Freeze): the step runs to its end, and nothing of the rest reaches disk, network or
// clients; then the process is gone.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <span>
#include <string>
#include <vector>

#include "server/replica/member/member.h"
#include "server/replica/peers/peer_greeting.h"
#include "server/storage/log/wal_recovery.h"
#include "tests/lib/checker/history.h"
#include "tests/sim/changed_values.h"
#include "tests/sim/disk.h"
#include "tests/sim/event_queue.h"
#include "tests/sim/network.h"
#include "tests/sim/random.h"
#include "tests/sim/settings.h"

namespace pintle::sim {

inline constexpr char kDataDir[] = "/disk/data";

inline kv::KeyRange AllKeys() { return {std::string(1, '\0'), std::string(1, '\0')}; }

// The pairs of a batch that a watch delivered, by revision.
struct Revisions {
  struct One {
    int64_t revision = 0;
    std::vector<history::Change> changes;
  };
  std::vector<One> list;
};

class SimMember final : private server::replica::MemberHost {
 public:
  using Place = VirtualNetwork::Place;

  struct Hooks {
    // What a member has applied, in order, by the name of the source.
    std::function<void(const std::string& source, int64_t revision,
                       const std::vector<history::Change>&)>
        learned;
    // The process has started, and done nothing yet.
    std::function<void(SimMember&)> booted;
    // The process is about to end.
    std::function<void(SimMember&)> stopping;
    // This is durable; this has been applied.
    std::function<void(SimMember&, const server::replica::PersistJob&)> written;
    std::function<void(SimMember&, std::span<const raft::Entry>)> applied;
    // A snapshot is its store now.
    std::function<void(SimMember&, const raft::SnapshotMeta&)> restored;
    // Its store went back to there.
    std::function<void(SimMember&, raft::Index)> rewound;
    // After every turn.
    std::function<void(SimMember&)> turned;
    std::function<void(SimMember&, const std::string& what)> event;
    std::function<void(const std::string& what)> broken;
    // It was told that it must stop, and has.
    std::function<void(SimMember&, server::replica::Refusal)> refused;
    // Where the others listen, for who wants to join them.
    std::function<std::vector<std::string>()> urls;
  };
  // How it comes to be there.
  struct Start {
    std::string url;     // where it listens
    bool joins = false;  // a cluster that runs; else it begins one, with the others
  };
  // A copy of a machine: its disk and its configuration.
  struct Image {
    VirtualDisk::Copy disk;
    raft::MemberId id;
    std::string name;
    bool joins = false;
  };

  SimMember(Place place, const Settings& settings, EventQueue& events, VirtualNetwork& network,
            Hooks hooks, Start start);
  ~SimMember() override;

  // May end without a process: the disk fails, or nobody says yet who this member is.
  void Boot();
  // The process ends here and now; `power`: the disk forgets what was not synced.
  void Kill(bool power);
  // In the middle of a step.
  void Freeze(const std::string& why);
  void Pause(absl::Duration how_long);
  void StallDisk(absl::Duration how_long);
  // No write of the log or the store finishes until this is undone.
  void HangDisk(bool hangs) { disk_hangs_ = hangs; }
  bool disk_hangs() const { return disk_hangs_; }
  // Lasts across restarts. The monotonic clock is unaffected.
  void StepWallClock(absl::Duration step) { clock_.StepWallTime(step); }
  // The process may be running.
  Image TakeImage() const { return {disk_.TakeCopy(), id_, name_, start_.joins}; }
  // Ends the process. Its own image rolls the machine back; another's makes it a clone.
  void LoadImage(const Image& image);
  // To whoever is best, if this one leads.
  void TransferLeadership();
  // Nothing of its data-dir is left; nothing of its store.
  void Wipe();
  void DropStore();
  // The operator's commands. The process is gone, except for a backup.
  void RecoverAtNextStart() { recovers_ = true; }
  absl::StatusOr<std::string> Backup();
  absl::Status Restore(const std::string& backup, const std::vector<Place>& members);
  absl::Status Resume();
  // From the next start on it listens there.
  void MoveTo(std::string url) { start_.url = std::move(url); }
  // In place of the URL where it listens, as a clone with an unchanged configuration does.
  void Advertise(std::string url) { advertised_url_ = std::move(url); }

  bool up() const { return member_ != nullptr && !frozen_; }
  bool running() const { return member_ != nullptr; }  // or about to be gone
  const std::string& url() const { return start_.url; }
  // It was wiped: what runs here is not the member that it was.
  bool wiped() const { return wiped_; }
  // A record that it cannot read holds up what it tells, until its store is made anew: who watches
  // it would know more.
  bool truth_waits() const { return truth_waits_; }
  // It has been started, and its data-dir is there.
  bool has_data();
  // The members as it was told of them at its first start. Empty: it is a founder.
  const std::vector<server::replica::ClusterMember>& joined_with() const { return joined_with_; }
  Place place() const { return place_; }
  raft::MemberId id() const { return id_; }
  const std::string& name() const { return name_; }
  // Counts boots: an answer of an earlier process means nothing.
  uint64_t incarnation() const { return incarnation_; }
  server::replica::Member& member() const { return *member_; }
  const server::replica::Clock& clock() const { return clock_; }
  // Of the running process, with Settings::archives.
  const std::shared_ptr<server::replica::ArchiveFeed>& archive_feed() const {
    return archive_feed_;
  }
  VirtualDisk& disk() { return disk_; }
  const VirtualDisk& disk() const { return disk_; }
  // It can go on from what it has itself: no floor, a store that is no way behind its log. Of a
  // process that is gone: as it was.
  bool whole() const;
  // Its log has been kept from the first entry on, and its process has it.
  bool has_whole_log() const {
    return up() && member_->replica().log().FirstIndex() == raft::Index(1);
  }
  ChangedValues& changed_values() { return changed_values_; }
  const ChangedValues& changed_values() const { return changed_values_; }
  // What it says, as it would have said it without changed values.
  history::Pair Told(const kv::EncodedKeyValue& encoded) const;
  Revisions Told(const watch::Batch& batch) const;
  // What a start now would find in the log. The process must be gone.
  server::storage::WalContents LogOnDisk();
  // An answer that a damaged disk makes right.
  bool Excuses(const absl::Status& status) const {
    // The key index is loaded again only after the last damaged file is gone.
    if (absl::IsDataLoss(status) && running() && member_->store().has_unknown_keys()) return true;
    return absl::IsDataLoss(status) && (settings_.unlimited_damage || disk_.IsDamaged("/store-"));
  }
  // After an input from outside (a client's call, a message).
  void Wake();
  // What this process does besides its turns, once it gets to it; never, if it dies before.
  void Do(std::function<void()> action) { Later(absl::ZeroDuration(), std::move(action)); }

 private:
  absl::Status UpgradeStore(server::storage::DataDir&) override { return absl::OkStatus(); }
  absl::StatusOr<std::unique_ptr<kv::Backend>> OpenBackend(const std::string& folder) override;
  absl::StatusOr<std::optional<server::replica::MemberList>> AskMembers() override;
  void MustStop(server::replica::Refusal refusal, const std::string& message) override;
  std::optional<server::replica::PeerPage> PeerPageAt(const server::replica::LocalMember&,
                                                      std::string_view) override {
    return std::nullopt;
  }
  void AlarmChanged(const kv::AlarmRequest&) override {}
  void CompactionFinished(int64_t, absl::Duration) override {}

  server::replica::MemberOptions Options();
  server::replica::JoinAnswers AskPeers();
  bool KnowsWhoItIs();
  void Turn();
  void WakeWhenDue();
  void TickLater();
  void WriteLater();
  void ApplyLater();
  void StoreLater();
  void MoveSnapshotsLater();
  void DoWrite();
  void DoApply();
  void DoStore();
  void TellApplied();
  void NoteState();
  void DropIndexFiles();
  void LookForChangedValues();
  void SubscribeToTruth();
  void PullTruth();
  // Runs `step` as this member's, and buries the member if it froze in it.
  template <typename Step>
  void Run(Step step);
  // An event of this process only; waits while the process is paused.
  void Later(absl::Duration delay, std::function<void()> action);

  const Place place_;
  raft::MemberId id_{place_ + 1};
  std::string name_ = std::string("m").append(std::to_string(place_));
  const Settings& settings_;
  EventQueue& events_;
  VirtualNetwork& network_;
  const Hooks hooks_;
  Start start_;
  std::string advertised_url_;
  std::vector<server::replica::ClusterMember> joined_with_;
  SimRandom random_;
  VirtualDisk disk_;
  ChangedValues changed_values_;
  VirtualClock clock_;
  const double rate_;

  std::unique_ptr<server::replica::PeerTransport> transport_;
  std::shared_ptr<server::replica::ArchiveFeed> archive_feed_;
  std::unique_ptr<server::replica::Member> member_;
  std::unique_ptr<watch::Subscription> truth_;
  std::string truth_source_;
  uint64_t truth_subscriptions_ = 0;
  bool truth_waits_ = false;
  uint64_t incarnation_ = 0;
  bool frozen_ = false;
  bool wiped_ = false;
  bool recovers_ = false;
  bool disk_hangs_ = false;
  bool was_whole_ = true;
  std::vector<raft::Entry> applied_;  // and not told yet
  raft::EntryId durable_;             // of the store, when the process went
  bool write_planned_ = false;
  bool apply_planned_ = false;
  bool store_planned_ = false;
  bool snapshots_planned_ = false;
  bool turn_planned_ = false;
  bool due_planned_ = false;
  absl::Duration paused_until_ = absl::ZeroDuration();
  absl::Duration stalled_until_ = absl::ZeroDuration();
};

// Those that are there; in the order in which they came.
using Members = std::vector<SimMember*>;

// Where the members that the cluster begins with listen at first.
std::string UrlOf(SimMember::Place place);

// The member whose step is running; fault points and fatal errors are its own. nullptr: none.
SimMember*& RunningMember();

}  // namespace pintle::sim
