#include "server/replica/damage/record_repair.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/fault_point.h"
#include "base/log.h"
#include "proto/pintle/peer.pb.h"

namespace pintle::server::replica {
namespace {

constexpr absl::Duration kFirstRepairPause = absl::Milliseconds(100);  // doubles
constexpr absl::Duration kMaxRepairPause = absl::Seconds(5);
// So long, a round hopes for a passing error to end, and for a peer with a comparable hash chain.
constexpr int kPatientRounds = 4;
// Later, a damaged file is read again about once a minute: a bad sector can take seconds.
constexpr int kRoundsPerReread = 12;
constexpr int kRoundsUntilRebuildIsStuck = 11;  // about half a minute
// A peer that has compacted less has more records in a span than a segment holds.
constexpr uint64_t kMaxFetchBytes = uint64_t{128} << 20;

}  // namespace

void RecordRepair::Tick() {
  if (deps_.store.TakeNoticedDamage()) noticed_ = true;
  // The round's tasks also make a waiting apply try again.
  const bool due = noticed_ || absl::ToUnixNanos(deps_.clock.Now()) >= due_ns_ ||
                   (due_ns_ == INT64_MAX && deps_.counters.apply_waits_for_repair);
  if (due && running_.Claim()) deps_.apply_mailbox.Post([this] { Begin(); });
}

void RecordRepair::Continue(void (RecordRepair::*step)()) {
  deps_.snapshot_mailbox.Post([this, step] { (this->*step)(); });
}

void RecordRepair::Begin() {
  kApplyThread.Check();
  Round& round = round_.emplace(
      Round{.backend = deps_.store.write_queue(), .position = deps_.source.position()});
  round.rereads = noticed_.exchange(false) || futile_rounds_ <= 2 * kPatientRounds ||
                  futile_rounds_ % kRoundsPerReread == 0;
  for (const ClusterMember& member : deps_.cluster.members()) {
    if (member.id != deps_.options.member_id)
      round.peers.push_back({raft::MemberId(member.id), !member.is_learner});
  }
  // A peer that hangs does not come first every time.
  if (!round.peers.empty())
    std::rotate(round.peers.begin(), round.peers.begin() + ++rounds_ % round.peers.size(),
                round.peers.end());
  if (const storage::Repairable* store = round.backend->repairable();
      store && !deps_.repair.corrupt()) {
    for (const uint64_t number : store->SuspectSegments()) round.segments.push_back(number);
  }
  Continue(&RecordRepair::BeginSegment);
}

void RecordRepair::BeginSegment() {
  Round& round = *round_;
  if (round.segments.empty() || round.backend != deps_.store.backend())
    return deps_.apply_mailbox.Post([this] { End(); });
  round.fetch = {};
  round.has_whole_voter = false;
  if (!Examine(round.rereads)) return NextSegment();
  if (log_.Found(round.segment, round.missing, *deps_.store.store().view())) futile_rounds_ = 0;
  Add(round.missing.CachedIn(*deps_.store.store().view()));
  Ask();
}

void RecordRepair::NextSegment() {
  round_->segments.pop_front();
  Continue(&RecordRepair::BeginSegment);
}

// False: there is nothing to repair, or the file cannot be opened now.
bool RecordRepair::Examine(bool reread) {
  Round& round = *round_;
  auto found = round.backend->repairable()->Examine(round.segments.front(), reread);
  if (!found.ok() && !absl::IsNotFound(found.status())) round.unfinished = true;
  const bool damaged = found.ok();
  round.segment = std::move(found).value_or(storage::DamagedSegment{.path = round.segment.path});
  round.missing = MissingRecords::Of(round.segment, *deps_.store.store().view());
  return damaged;
}

bool RecordRepair::Add(std::vector<RecordCopy> copies) {
  const uint64_t taken =
      round_->backend->repairable()->AddCopies(round_->segments.front(), std::move(copies));
  if (taken == 0) return false;
  base::FaultPoint("repair.records_copied");
  deps_.counters.repaired_records.Add(taken);
  Examine(/*reread=*/false);
  if (deps_.counters.apply_waits_for_repair) deps_.apply_mailbox.Post([] {});
  return true;
}

void RecordRepair::Ask() {
  Round& round = *round_;
  Fetch& fetch = round.fetch;
  while (fetch.peer < round.peers.size() && round.peers[fetch.peer].given_up)
    fetch = {.peer = fetch.peer + 1};
  if (fetch.peer == round.peers.size() || round.missing.empty()) return EndSegment();
  const RecordRequest request{round.position.index, round.missing.SpansFrom(fetch.next),
                              round.missing.unknown.empty() ? -1 : round.position.compacted};
  if (request.spans.empty()) return EndFetch();
  const MemberOptions& options = deps_.options;
  pintlepb::PeerRequest message;
  ToProto(request, *message.mutable_records());
  deps_.transport.Ask(
      round.peers[fetch.peer].id, message,
      futile_rounds_ <= kPatientRounds ? options.election_timeout() : options.request_timeout(),
      [this](const pintlepb::PeerResponse* response) {
        std::shared_ptr<const pintlepb::RecordResponse> records;
        if (response != nullptr && response->has_records())
          records = std::make_shared<const pintlepb::RecordResponse>(response->records());
        deps_.apply_mailbox.Post([this, records] { Receive(records.get()); });
      });
}

// Members that restarted far apart share no hash until one catches up, which may need this repair.
// Then only Raft vouches for the history: both have applied a prefix of one timeline's log.
bool RecordRepair::Trusts(const Peer& peer, const RecordResponse& response) {
  using Verdict = PeerHistory::Verdict;
  const Verdict verdict =
      histories_[peer.id].Compare(round_->position, deps_.store.chain(), response, rounds_);
  if (verdict == Verdict::kDifferent && peer.votes) ++round_->differing_voters;
  if (verdict == Verdict::kDifferent && round_->rereads)
    base::LogWarning("not copying records from member {:x}, which has another history",
                     peer.id.value());
  return verdict == Verdict::kEqual ||
         (verdict == Verdict::kUnverifiable && futile_rounds_ >= kPatientRounds);
}

void RecordRepair::Receive(const pintlepb::RecordResponse* message) {
  kApplyThread.Check();
  Round& round = *round_;
  if (round.backend != deps_.store.write_queue()) return End();
  Fetch& fetch = round.fetch;
  Peer& peer = round.peers[fetch.peer];
  RecordResponse response;
  peer.given_up = message == nullptr || !FromProto(*message, response) || !Trusts(peer, response) ||
                  response.through < fetch.next || fetch.bytes > kMaxFetchBytes;
  if (!peer.given_up) {
    const size_t bytes = message->ByteSizeLong();
    deps_.counters.repair_bytes_received.Add(bytes);
    fetch.bytes += bytes;
    fetch.next = kv::RevisionAfter(response.through);
    fetch.met_gap |= response.met_gap;
    fetch.compacted_less |= response.position.compacted < round.position.compacted;
    fetch.compacted_more |= response.position.compacted > round.position.compacted;
    fetch.is_behind |= response.position.index < round.position.index;
    for (RecordCopy& record : response.records) {
      if (round.missing.Includes(record)) fetch.records.push_back(std::move(record));
    }
  }
  round.position = deps_.source.position();  // a long round must not outlast the peers' hashes
  Continue(&RecordRepair::Ask);
}

void RecordRepair::EndFetch() {
  Round& round = *round_;
  Fetch fetch = std::exchange(round.fetch, {.peer = round.fetch.peer + 1});
  if (round.peers[fetch.peer].votes && !fetch.met_gap && !fetch.is_behind)
    round.has_whole_voter = true;
  if (!fetch.records.empty()) deps_.abstention.Begin(raft::Index(round.position.index));
  if (!round.missing.unknown.empty() && fetch.compacted_less) {
    // Such a peer may have records that this store has removed. If it lacks none of ours and the
    // store finds no surplus, it has sent exactly ours. Otherwise only the newer ones are certain.
    const int64_t compacted = round.position.compacted;
    DropCompacted(fetch.records, compacted, *deps_.store.store().view());
    if (!fetch.met_gap && !fetch.compacted_more && Add(fetch.records)) return Ask();
    std::erase_if(fetch.records,
                  [&](const RecordCopy& record) { return record.id.revision.main < compacted; });
  }
  Add(std::move(fetch.records));
  Ask();
}

void RecordRepair::EndSegment() {
  Round& round = *round_;
  if (round.backend->RewriteDamaged(round.segments.front()).value_or(false)) {
    log_.Rewritten(round.segment);
    round.made_progress = true;
  } else if (Examine(/*reread=*/false)) {
    log_.Found(round.segment, round.missing, *deps_.store.store().view());
    round.unfinished = true;
    round.has_unknown_keys |= !round.missing.unknown.empty();
    if (!round.missing.empty()) round.lacking = round.segment.path;
    if (!round.missing.empty() && round.has_whole_voter) round.snapshot_would_help = true;
  }
  NextSegment();
}

void RecordRepair::End() {
  kApplyThread.Check();
  Round& round = *round_;
  const kv::Store& store = deps_.store.store();
  if (round.backend != deps_.store.write_queue() || deps_.repair.corrupt()) {
    round.unfinished = true;
  } else {
    if (store.has_unknown_keys() && !round.has_unknown_keys) {
      round.made_progress = true;
      if (const absl::Status loaded = deps_.store.ReloadIndex(); absl::IsDataLoss(loaded))
        deps_.repair.ReportCorruption(loaded);
    }
    if (!round.lacking.empty() && !round.made_progress) FallBack();
  }
  log_.EndRound(*store.view());
  const bool rebuilds = !deps_.repair.usable();
  if (!rebuilds) deps_.source.ReleaseKept();
  if (rebuilds && futile_rounds_ >= kRoundsUntilRebuildIsStuck)
    deps_.store.ExitIfManifestIsReadableAgain();
  const bool again = rebuilds || round.unfinished || store.has_unknown_keys();
  const absl::Duration pause =
      std::min(kFirstRepairPause * (1 << std::min(futile_rounds_, 10)), kMaxRepairPause);
  due_ns_ = again ? absl::ToUnixNanos(deps_.clock.Now() + pause) : INT64_MAX;
  futile_rounds_ = again ? futile_rounds_ + 1 : 0;
  round_.reset();
  running_.Release();
}

// A rebuild takes the member out of service, so it needs a reason to expect success.
void RecordRepair::FallBack() {
  Round& round = *round_;
  if (futile_rounds_ < kPatientRounds || !deps_.raft_status.has_leader()) return;
  const kv::Store& store = deps_.store.store();
  const bool stuck = deps_.counters.apply_waits_for_repair || store.has_unknown_keys();
  // The operator may want to keep this store. But one that is stuck would never see the alarm end.
  const std::vector<kv::Alarm> alarms = store.view()->Alarms();
  if (!stuck && std::ranges::count(alarms, kv::AlarmType::kCorrupt, &kv::Alarm::type) > 0) return;
  if (round.differing_voters > deps_.cluster.voters().size() / 2) {
    return deps_.repair.ReportDivergence(
        absl::DataLossError("the hash chain does not match the other members"));
  }
  // The peers have compacted what this member needs before it can apply that compaction.
  const bool left_behind = stuck && round.snapshot_would_help;
  if (!left_behind && !deps_.repair.log_is_whole()) return;
  deps_.source.KeepDuringRebuild();
  deps_.repair.Rebuild(absl::DataLossError(
      absl::StrCat(round.lacking, " is corrupt, and no member can send its records")));
  futile_rounds_ = 0;
}

}  // namespace pintle::server::replica
