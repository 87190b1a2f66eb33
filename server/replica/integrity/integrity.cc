#include "server/replica/integrity/integrity.h"

#include <algorithm>
#include <set>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/fault_point.h"
#include "base/log.h"
#include "proto/pintle/peer.pb.h"

namespace pintle::server::replica {
namespace {

constexpr absl::Duration kCheckedLately = absl::Minutes(10);
constexpr absl::Duration kTakeBackAfter = absl::Seconds(3);
// In a status. A peer accepts up to 16 (peers/peer_codec.cc).
constexpr size_t kMaxReportedHashes = 14;
constexpr size_t kMaxReportedContentHashes = 2;

std::string NameOf(const Checkpoint& checkpoint) {
  const bool chain = checkpoint.kind == Checkpoint::Kind::kChain;
  return absl::StrCat(chain ? "the hash chain" : "the store content", " at entry ",
                      checkpoint.index.value());
}

}  // namespace

void Integrity::Reached(const Checkpoint& checkpoint) {
  const std::lock_guard lock(mutex_);
  Checkpoint reached = checkpoint;
  if (reached.kind == Checkpoint::Kind::kContent) {
    last_check_ = now_;
    next_check_ = now_ + check_interval_;
    if (reached.index <= lost_check_) reached.hash = Checkpoint::kNoWitness;
  }
  votes_.Note(self_, reached);
}

void Integrity::ContentReplaced() {
  const std::lock_guard lock(mutex_);
  votes_.Forget(self_);
}

void Integrity::SnapshotSent() {
  const std::lock_guard lock(mutex_);
  if (check_interval_ == absl::InfiniteDuration() || now_ < last_check_ + kCheckedLately) return;
  next_check_ = std::min(next_check_, now_);
}

void Integrity::Heard(const pintlepb::CheckNotice& notice) {
  const std::lock_guard lock(mutex_);
  running_[raft::MemberId(notice.member())] = {raft::Index(notice.index()), now_};
}

void Integrity::Heard(const pintlepb::MemberStatus& status) {
  host_.NoteMemoryLimits(status);  // a learner applies every entry too
  const raft::MemberId from(status.member());
  if (from == self_ || std::ranges::count(host_.Voters(), from) == 0) return;
  const std::lock_guard lock(mutex_);
  NoteRoom(status);
  for (const auto& chain : status.chain_hashes())
    votes_.Note(from, {Checkpoint::Kind::kChain, raft::Index(chain.index()), chain.hash()});
  for (const auto& content : status.content_hashes()) {
    const raft::Index index(content.index());
    votes_.Note(from, {Checkpoint::Kind::kContent, index, content.hash()});
    const auto running = running_.find(from);
    if (running != running_.end() && running->second.index == index) running_.erase(running);
  }
}

void Integrity::AddHashes(pintlepb::MemberStatus& status) const {
  const auto add = [this](Checkpoint::Kind kind, size_t max, auto& hashes) {
    for (const Checkpoint& checkpoint : votes_.Newest(self_, kind, max)) {
      pintlepb::MemberStatus::Hash& hash = *hashes.Add();
      hash.set_index(checkpoint.index.value());
      hash.set_hash(checkpoint.hash);
    }
  };
  add(Checkpoint::Kind::kContent, kMaxReportedContentHashes, *status.mutable_content_hashes());
  add(Checkpoint::Kind::kChain, kMaxReportedHashes - status.content_hashes().size(),
      *status.mutable_chain_hashes());
}

void Integrity::AnnounceCheck(absl::Time now) {
  const std::optional<ContentCheck::Progress> progress = host_.CheckProgress();
  if (std::exchange(progress_, progress) != progress) progress_at_ = now;
  const bool is_running = progress && now - progress_at_ < kStalledAfter;
  if (is_running) {
    pintlepb::PeerRequest request;
    request.mutable_check_notice()->set_member(self_.value());
    request.mutable_check_notice()->set_index(progress->index.value());
    host_.Broadcast(request);
  }
  const std::lock_guard lock(mutex_);
  running_.erase(self_);
  if (is_running) running_[self_] = {.index = progress->index, .heard_at = now};
  std::erase_if(running_,
                [now](const auto& one) { return now - one.second.heard_at > kSilentAfter; });
}

void Integrity::NoteRoom(const pintlepb::MemberStatus& status) {
  room_changed_ |= peer_space_.Record(raft::MemberId(status.member()), status.disk_is_full(),
                                      status.keeps_alarm(), status.avoids_leadership());
}

pintlepb::PeerRequest Integrity::OwnStatus() const {
  pintlepb::PeerRequest request;
  pintlepb::MemberStatus& status = *request.mutable_status();
  status.set_member(self_.value());
  status.set_disk_is_full(host_.DiskIsFull());
  status.set_keeps_alarm(host_.QuotaKeepsAlarm());
  status.set_avoids_leadership(host_.AvoidsLeadership());
  return request;
}

void Integrity::PeerConnected() {
  pintlepb::PeerRequest request = OwnStatus();
  host_.AddMemoryLimits(*request.mutable_status());
  host_.Broadcast(request);
}

void Integrity::Tick(absl::Time now, bool is_leader) {
  pintlepb::PeerRequest request = OwnStatus();
  pintlepb::MemberStatus& status = *request.mutable_status();
  {
    const std::lock_guard lock(mutex_);
    if (now_ == absl::InfinitePast()) next_check_ = now + check_interval_;
    now_ = now;
    peer_space_.Tick(now);
    if (!is_leader) leader_since_ = absl::InfiniteFuture();
    if (is_leader && leader_since_ == absl::InfiniteFuture()) leader_since_ = now;
    NoteRoom(status);
    // Writes go on until everybody knows: that does not wait for its turn.
    if (now < next_report_ && !room_changed_) return;
    room_changed_ = false;
    next_report_ = now + kReportEvery;
    AddHashes(status);
  }
  host_.AddMemoryLimits(status);
  host_.Broadcast(request);
  AnnounceCheck(now);
  LookAtHashes(is_leader);
  if (!is_leader) return;
  LookAtRoom(now);
  LookAtTime(now);
}

void Integrity::LookAtHashes(bool is_leader) {
  const std::vector<raft::MemberId> voters = host_.Voters();
  HashVotes::Verdict verdict;
  bool split = false;
  {
    const std::lock_guard lock(mutex_);
    std::set<raft::Index> awaited;
    for (const auto& [member, check] : running_) {
      if (std::ranges::count(voters, member) > 0) awaited.insert(check.index);
    }
    verdict = votes_.Look(self_, voters, awaited);
    split = split_ |= verdict.kind == HashVotes::Verdict::Kind::kSplit;
  }
  if (verdict.compared_content) host_.ContentCompared();
  const bool odd = verdict.kind == HashVotes::Verdict::Kind::kOdd;
  if (odd && IsCorrupt()) return;  // an operator is looking at it, and may want to keep this store
  if (odd) {
    base::FaultPoint("integrity.odd");
    if (verdict.own.kind == Checkpoint::Kind::kContent) {
      const std::lock_guard lock(mutex_);
      lost_check_ = std::max(lost_check_, verdict.own.index);
    }
    host_.ReportCorruption(absl::DataLossError(
        absl::StrCat(NameOf(verdict.own), " does not match the other members")));
  }
  if (verdict.kind == HashVotes::Verdict::Kind::kSplit) {
    base::FaultPoint("integrity.split");
    base::LogError("the members disagree on {}, and there is no majority", NameOf(verdict.own));
  }
  // Until it is raised: a leader may go before it is, but then the next one has seen the same.
  constexpr kv::Alarm kCorrupt{.member_id = 0, .type = kv::AlarmType::kCorrupt};
  if (split && IsCorrupt()) return Raised(kCorrupt);
  if (split && is_leader) host_.Raise(kCorrupt);
}

void Integrity::Raised(const kv::Alarm& alarm) {
  if (alarm.type != kv::AlarmType::kCorrupt) return;
  const std::lock_guard lock(mutex_);
  split_ = false;
}

bool Integrity::IsCorrupt() const {
  const std::vector<kv::Alarm> active = host_.Alarms();
  return std::any_of(active.begin(), active.end(),
                     [](const kv::Alarm& alarm) { return alarm.type == kv::AlarmType::kCorrupt; });
}

void Integrity::LookAtRoom(absl::Time now) {
  PeerSpace::Reports said;
  bool heard_all = false;
  {
    const std::lock_guard lock(mutex_);
    heard_all = now - leader_since_ >= kSilentAfter;
    said = peer_space_.DropSilent();
  }
  const bool quorum_has_space =
      peer_space_.QuorumHasSpace(host_.Voters(), /*without=*/raft::kNoMember);
  for (auto& [member, one] : said) {
    if (quorum_has_space) one.short_of_room = false;  // no reason to raise an alarm, or to keep it
    if (one.short_of_room) {
      host_.Raise({member.value(), kv::AlarmType::kNoSpace, /*automatic=*/true});
    }
  }
  TakeBackAlarms(now, said, heard_all);
}

// Not a new one: who raised it may not have said yet that it is due. Who has not spoken to us yet
// may be full.
void Integrity::TakeBackAlarms(absl::Time now, const PeerSpace::Reports& said, bool heard_all) {
  std::map<kv::Alarm, absl::Time> since;
  for (const kv::Alarm& alarm : host_.Alarms()) {
    if (alarm.type != kv::AlarmType::kNoSpace || !alarm.automatic) continue;
    const auto known = alarms_since_.find(alarm);
    since[alarm] = known == alarms_since_.end() ? now : known->second;
    const auto found = said.find(raft::MemberId(alarm.member_id));
    const bool due =
        found != said.end() && (found->second.short_of_room || found->second.keeps_alarm);
    if (heard_all && !due && now - since[alarm] >= kTakeBackAfter) host_.Clear(alarm);
  }
  alarms_since_ = std::move(since);
}

void Integrity::LookAtTime(absl::Time now) {
  {
    const std::lock_guard lock(mutex_);
    if (now < next_check_ || !running_.empty()) return;
    next_check_ = now + check_interval_;
    last_check_ = now;
  }
  host_.ProposeCheck();
}

}  // namespace pintle::server::replica
