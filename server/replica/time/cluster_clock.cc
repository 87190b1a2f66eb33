#include "server/replica/time/cluster_clock.h"

#include <algorithm>
#include <vector>

#include "absl/strings/str_cat.h"
#include "base/hash64.h"
#include "proto/pintle/peer.pb.h"

namespace pintle::server::replica {
namespace {

constexpr absl::Duration kClockRoundInterval = absl::Seconds(5);
// For a member whose own clock is outvoted. It depends on its readings, and a stall may spoil one.
constexpr absl::Duration kOutvotedRoundInterval = absl::Milliseconds(200);
// Peers whose responses come too late would otherwise set off each other's retries without end.
constexpr int kMaxClockRetries = 32;
// Also how long a median outlasts its majority: the other readings may just be older.
constexpr absl::Duration kClockTimeout = absl::Seconds(1);

}  // namespace

Stamp ClusterClock::Running::At(absl::Time now) const {
  const absl::Duration unit = absl::Milliseconds(1);
  return {epoch, absl::Floor(now - began, unit),
          absl::FromUnixMillis(absl::ToUnixMillis(now + median.offset)),
          absl::Ceil(median.error, unit)};
}

raft::Payload ClusterClock::FirstStamp() {
  MeasureOwn();
  const absl::Time now = deps_.clock.Now();
  // Two processes that are resumed from one memory image draw the same random numbers.
  const uint64_t epoch = base::Hash64(
      absl::StrCat(absl::ToUnixNanos(now), " ", absl::ToUnixNanos(deps_.clock.WallTime())),
      deps_.random.Next());
  {
    const base::MutexLock lock(mutex_);
    leads_ = true;
    leader_ = {std::max<uint64_t>(epoch, 1), now, *median_};
  }
  return TakeStamp(now);
}

raft::Payload ClusterClock::NextStamp() {
  const absl::Time now = deps_.clock.Now();
  if (now < next_stamp_ && !deps_.cluster.AwaitsEpoch(epoch_)) return nullptr;
  if (node_->conf_state().voters.size() == 1) MeasureOwn();  // nothing outvotes a step
  return TakeStamp(now);
}

raft::Payload ClusterClock::TakeStamp(absl::Time now) {
  next_stamp_ = now + kStampInterval;
  const base::MutexLock lock(mutex_);
  epoch_ = leader_.epoch;
  return raft::Payload(EncodeStamp(leader_.At(now)));
}

void ClusterClock::Tick() {
  const raft::SoftState state = node_->soft_state();
  const bool leads = state.role == raft::Role::kLeader;
  {
    const base::MutexLock lock(mutex_);
    leads_ = leads;
  }
  const absl::Time now = deps_.clock.Now();
  if (MeasureOwn() || now >= next_round_) {
    AskAll();
  } else if (!leads && state.leader != raft::kNoMember && deps_.cluster.epoch_id() != 0 && !Now()) {
    Ask(state.leader.value());
  }
  // After the level's rise or a restore, even an idle cluster needs the leader's epoch.
  if (leads && deps_.cluster.AwaitsEpoch(epoch_) && now >= next_stamp_ &&
      node_->GetStatus().applied_index == node_->last_entry().index)
    StampNow();
}

void ClusterClock::StampNow() {
  if (node_->soft_state().role == raft::Role::kLeader)
    node_->AppendNoOp(TakeStamp(deps_.clock.Now()));
}

void ClusterClock::AskAll() {
  next_round_ = deps_.clock.Now() + kClockRoundInterval;
  retries_ = 0;
  for (const raft::MemberId voter : node_->conf_state().voters) {
    if (voter.value() != deps_.self) Ask(voter.value());
  }
}

void ClusterClock::Ask(uint64_t peer) {
  pintlepb::PeerRequest request;
  request.mutable_clock();
  deps_.transport.Ask(
      raft::MemberId(peer), request, kClockTimeout,
      [this, peer, asked = deps_.clock.Now()](const pintlepb::PeerResponse* response) {
        if (response != nullptr && response->has_clock()) Take(peer, asked, response->clock());
      });
}

// A response travels on the responder's connection, which may have been missing at the last try.
void ClusterClock::AskUnmeasured() {
  for (const raft::MemberId voter : node_->conf_state().voters) {
    if (voter.value() == deps_.self || measured_.contains(voter.value())) continue;
    if (retries_++ < kMaxClockRetries) Ask(voter.value());
  }
}

void ClusterClock::Read(pintlepb::ClockReading& reading) const {
  reading.set_unix_us(absl::ToUnixMicros(deps_.clock.WallTime()));
  const base::MutexLock lock(mutex_);
  if (leads_) ToProto(leader_.At(deps_.clock.Now()), *reading.mutable_leader());
}

std::optional<Stamp> ClusterClock::Now() const {
  const base::MutexLock lock(mutex_);
  if (leader_.epoch == 0 || leader_.epoch != deps_.cluster.epoch_id()) return std::nullopt;
  return leader_.At(deps_.clock.Now());
}

void ClusterClock::Take(uint64_t peer, absl::Time asked, const pintlepb::ClockReading& reading) {
  const absl::Time now = deps_.clock.Now();
  if (Stamp stamp; FromProto(reading.leader(), stamp) && stamp.epoch == deps_.cluster.epoch_id()) {
    const base::MutexLock lock(mutex_);
    if (!leads_) leader_ = {stamp.epoch, now - stamp.elapsed, {stamp.time - now, stamp.error}};
  }
  const absl::Time wall = absl::FromUnixMicros(reading.unix_us());
  Note(peer, {wall - now, wall - asked});
  MeasureOwn();
}

bool ClusterClock::MeasureOwn() {
  const absl::Time before = deps_.clock.Now();
  const absl::Time wall = deps_.clock.WallTime();
  const bool was_stepped = Note(deps_.self, {wall - deps_.clock.Now(), wall - before});
  UpdateMedian();
  return was_stepped;
}

bool ClusterClock::Note(uint64_t member, const ClockOffset& offset) {
  const absl::Time now = deps_.clock.Now();
  Measured& known = measured_.try_emplace(member, Measured{offset, now}).first->second;
  const bool was_stepped = !offset.Overlaps(known.offset, absl::Milliseconds(1));
  known = {Narrowed(known.offset, now - known.at, offset), now};
  return was_stepped;
}

void ClusterClock::UpdateMedian() {
  // Raft's, because a recovered member leads before it has applied the removal of the others.
  const std::vector<raft::MemberId>& voters = node_->conf_state().voters;
  std::vector<ClockOffset> offsets;
  for (const raft::MemberId voter : voters) {
    if (const auto found = measured_.find(voter.value()); found != measured_.end())
      offsets.push_back(found->second.offset);
  }
  const ClockOffset own = measured_.at(deps_.self).offset;
  const MedianOffset median = MedianOf(own, offsets, voters.size());
  const absl::Time now = deps_.clock.Now();
  if (!own.Overlaps({median.offset, median.offset}, kClockTolerance))
    next_round_ = std::min(next_round_, now + kOutvotedRoundInterval);
  if (median.has_majority) {
    majority_lost_.reset();
  } else if (median_ && median_->has_majority) {
    if (!majority_lost_) {
      majority_lost_ = now;
      next_round_ = now;
    }
    if (now < *majority_lost_ + kClockTimeout) return;
  }
  median_ = median;
  const base::MutexLock lock(mutex_);
  if (leads_) leader_.median = median;
}

}  // namespace pintle::server::replica
