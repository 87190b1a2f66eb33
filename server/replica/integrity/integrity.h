// Integrity: members compare what they hold, and tell each other when they have no room.
//
// Once a second, and at once when its disk has become full or has room again, each member sends
// every other one its status: the hash chain at the last multiples of
// kCheckpointEvery, the content hashes of the last checks, and whether its disk is full. Each
// judges itself by what it has heard (hash_votes.h): the odd one of a majority does not trust its
// store any more; without a majority the leader raises CORRUPT, and nobody is wiped. The leader
// raises NOSPACE for members whose disk is full only while the voters with space are no quorum.
// (For its quota each member raises it itself; that, too, is taken back by the leader.)
// Every check interval the leader proposes a check of the content (content_check.h). Each member
// counts it from the last check that it saw, or from its start: a new leader goes on counting.
// A member also says which check it is running. The leader proposes no other meanwhile, so that all
// members take part in the same ones, and a difference waits for that member's vote.
//
// A snapshot could give what is wrong with the leader's store to others, and make it the
// majority's: so one that is sent is followed by a check, unless there was one lately, and who has
// got it is no witness in the next one (abstention.h). While there is a CORRUPT alarm nobody throws
// its store away.
//
// Threads: any; one mutex, never held across a call to the host. Owner: Member. Reasons:
// docs/decisions/0008.
#pragma once

#include <map>
#include <mutex>
#include <optional>
#include <vector>

#include "absl/status/status.h"
#include "absl/time/time.h"
#include "kv/command.h"
#include "raft/types.h"
#include "server/replica/integrity/checkpoint.h"
#include "server/replica/integrity/content_check.h"
#include "server/replica/integrity/hash_votes.h"
#include "server/replica/space/peer_space.h"

namespace pintlepb {
class CheckNotice;
class MemberStatus;
class PeerRequest;
}  // namespace pintlepb

namespace pintle::server::replica {

class Integrity {
 public:
  static constexpr absl::Duration kReportEvery = absl::Seconds(1);
  // A member that says nothing for so long is taken for gone.
  static constexpr absl::Duration kSilentAfter = PeerSpace::kSilentAfter;
  // A check that reads nothing for so long, as on a hung disk, no longer holds up the others.
  static constexpr absl::Duration kStalledAfter = absl::Minutes(5);

  // The rest of the member (integrity_host.h).
  class Host {
   public:
    virtual ~Host() = default;
    virtual std::vector<raft::MemberId> Voters() const = 0;
    virtual std::vector<kv::Alarm> Alarms() const = 0;
    virtual bool DiskIsFull() const = 0;
    virtual bool QuotaKeepsAlarm() const = 0;
    virtual bool AvoidsLeadership() const = 0;
    virtual std::optional<ContentCheck::Progress> CheckProgress() const = 0;
    virtual void AddMemoryLimits(pintlepb::MemberStatus& status) = 0;
    virtual void NoteMemoryLimits(const pintlepb::MemberStatus& status) = 0;
    // To every other member; it may be lost.
    virtual void Broadcast(const pintlepb::PeerRequest& request) = 0;
    virtual void ReportCorruption(const absl::Status& why) = 0;
    virtual void Raise(const kv::Alarm& alarm) = 0;
    virtual void Clear(const kv::Alarm& alarm) = 0;
    virtual void ProposeCheck() = 0;
    virtual void ContentCompared() = 0;
  };
  // `check_interval`: infinite: never.
  Integrity(raft::MemberId self, absl::Duration check_interval, PeerSpace& peer_space, Host& host)
      : self_(self), check_interval_(check_interval), peer_space_(peer_space), host_(host) {}

  // Our store, there.
  void Reached(const Checkpoint& checkpoint);
  // It has another content: what we reached is reached again, or not.
  void ContentReplaced();
  // Ours goes to another member; the leader's.
  void SnapshotSent();
  // By whomever. Whoever disarms it, however soon, knows of what was seen before.
  void Raised(const kv::Alarm& alarm);

  // A peer must know this member's memory limit before it admits much, even if this member stops.
  void PeerConnected();
  void Heard(const pintlepb::MemberStatus& status);
  void Heard(const pintlepb::CheckNotice& notice);
  // From one thread.
  void Tick(absl::Time now, bool is_leader);

 private:
  struct RunningCheck {
    raft::Index index;
    absl::Time heard_at;
  };

  pintlepb::PeerRequest OwnStatus() const;
  void AddHashes(pintlepb::MemberStatus& status) const;
  void AnnounceCheck(absl::Time now);
  void NoteRoom(const pintlepb::MemberStatus& status);
  void LookAtHashes(bool is_leader);
  bool IsCorrupt() const;
  void LookAtRoom(absl::Time now);
  void TakeBackAlarms(absl::Time now, const PeerSpace::Reports& said, bool heard_all);
  void LookAtTime(absl::Time now);

  const raft::MemberId self_;
  const absl::Duration check_interval_;
  PeerSpace& peer_space_;
  Host& host_;

  // Alarms that the leader may take back, and since when it knows them (Tick's).
  std::map<kv::Alarm, absl::Time> alarms_since_;
  // Our own check, and when it last advanced (Tick's).
  std::optional<ContentCheck::Progress> progress_;
  absl::Time progress_at_;

  std::mutex mutex_;
  HashVotes votes_;
  std::map<raft::MemberId, RunningCheck> running_;  // with our own, and those of learners
  bool room_changed_ = false;                       // somebody has said something else than before
  bool split_ = false;                              // seen, and there was no CORRUPT since
  absl::Time now_ = absl::InfinitePast();
  absl::Time next_report_ = absl::InfinitePast();
  absl::Time leader_since_ = absl::InfiniteFuture();
  absl::Time next_check_ = absl::InfiniteFuture();
  absl::Time last_check_ = absl::InfinitePast();  // seen here
  // The last content check that we lost. A rebuild from the log repeats it, and if the majority was
  // wrong, would lose it again and again: so we abstain.
  raft::Index lost_check_;
};

}  // namespace pintle::server::replica
