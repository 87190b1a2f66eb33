#include "tests/sim/archive_simulation.h"

#include <algorithm>
#include <array>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/time/time.h"
#include "base/status_macros.h"
#include "proto/etcd/rpc.pb.h"
#include "server/replica/codec/proposal_codec.h"
#include "tests/sim/archive_checks.h"
#include "tests/sim/archiving_clusters.h"

namespace pintle::sim {
namespace {

using server::archive::MemoryBucket;

Settings ArchiveSettings(uint64_t seed) {
  constexpr std::array<size_t, 8> kSizes = {3, 1, 3, 3, 1, 3, 5, 3};
  Settings settings = Draw(seed, kSizes[seed / 8 % kSizes.size()]);
  settings.change_value_every = absl::InfiniteDuration();
  settings.manages_space = false;
  settings.archives = true;
  settings.clock_drift /= 1000;  // that of quartz, because times must be right to 10 ms
  return settings;
}

class ArchiveSimulation final : public ArchivingClusters {
 public:
  ArchiveSimulation(uint64_t seed, const Plan& plan)
      : ArchivingClusters(ArchiveSettings(seed), plan, seed ^ 0xa2c) {
    options_.retention = random_.Below(3) == 0 ? absl::Seconds(6) : absl::ZeroDuration();
    if (!is_gentle_ && random_.Below(3) == 0) slow_uploads_ = random_.Between(1, 5);
    Places all = AllPlaces();
    minority_ = Take(all, all.size() / 2);
  }

 private:
  enum class Clocks : uint8_t { kRight, kMinorityWrong, kAllWrong };

  absl::Status Play() override {
    Cluster& original = AddCluster(History::Kind::kFounded, nullptr, AllPlaces());
    if (random_.Below(6) == 0) SetClocksWrong(original);
    Boot(original.places);
    Start();
    PINTLE_RETURN_IF_ERROR(Await("the cluster to start", [&] { return HasStarted(); }));
    if (slow_uploads_ == 0) PINTLE_RETURN_IF_ERROR(AwaitArchive(original));
    for (int i = 0; i < 5; ++i) PINTLE_RETURN_IF_ERROR(InjectFault());
    PINTLE_RETURN_IF_ERROR(Fork(original));
    for (int i = 0; i < 4; ++i) PINTLE_RETURN_IF_ERROR(InjectFault());
    RepairBuckets();
    const absl::Time healed = Now();
    Pass(absl::Seconds(3));
    for (Cluster* cluster : Serving()) cluster->is_idle = true;
    for (const Cluster* cluster : Serving()) PINTLE_RETURN_IF_ERROR(CheckSettled(*cluster));
    PINTLE_RETURN_IF_ERROR(CheckReaders());
    if (random_.Below(4) == 0) PINTLE_RETURN_IF_ERROR(CheckIdle(*Serving().back()));
    return options_.retention == absl::ZeroDuration() ? absl::OkStatus() : CheckRetention(healed);
  }

  std::vector<Cluster*> Serving() {
    std::vector<Cluster*> serving;
    for (Cluster& cluster : clusters_) {
      if (cluster.has_quorum && !cluster.places.empty()) serving.push_back(&cluster);
    }
    return serving;
  }

  void Count(const std::string& fault, const Places& places) {
    ++outcome_.faults["archive-" + fault];
    Tell(absl::StrCat(fault, " of ", absl::StrJoin(places, ",")));
  }

  // --- Faults

  void SetClocksWrong(const Cluster& cluster) {
    constexpr std::array kErrors = {absl::Seconds(3), absl::Minutes(20), absl::Hours(2),
                                    absl::Hours(72), absl::Hours(24 * 400)};
    const Places some = wrong_clocks_ == Clocks::kAllWrong ? cluster.places : minority_;
    if (wrong_clocks_ == Clocks::kRight || some.empty()) return;
    const int sign = random_.Below(2) == 0 ? 1 : -1;
    const absl::Duration error = sign * kErrors[random_.Below(kErrors.size())];
    const auto step = [this, some](absl::Duration by) {
      Tell(absl::StrCat("clock of ", absl::StrJoin(some, ","), ": ", absl::FormatDuration(by)));
      for (const Place place : some) machines_[place]->StepWallClock(by);
    };
    ++outcome_.faults["archive-clock"];
    step(error);
    clocks_.episodes.push_back({some, error, Now()});
    if (random_.Below(4) == 0) return;
    const absl::Duration lasts =
        absl::Milliseconds(random_.Between(50, random_.Below(2) == 0 ? 1000 : 8000));
    clocks_.episodes.back().to = Now() + lasts;
    events_.After(lasts, [step, error] { step(-error); });
  }

  absl::Status InjectFault() {
    const std::vector<Cluster*> serving = Serving();
    // An original that stops within a minute after a recovery counts as replaced by it, and this
    // retention is much shorter than that minute.
    const bool spares_original = options_.retention > absl::ZeroDuration() &&
                                 serving.back()->history.kind == History::Kind::kRecovered;
    const Cluster& cluster =
        *(spares_original ? serving.back() : serving[random_.Below(serving.size())]);
    if (random_.Below(wrong_clocks_ == Clocks::kAllWrong ? 6 : 3) == 0) SetClocksWrong(cluster);
    // Only new files: retention cannot know of damage after it has read a base back.
    if (has_damage_ && random_.Below(3) == 0) {
      ++outcome_.faults["archive-damage"];
      Tell(location_.Damage(random_, Now() - absl::Seconds(2)));
    }
    Places rest = cluster.places;
    const Places some = Take(rest, random_.Below(3) == 0 && !is_gentle_ ? rest.size() : 1);
    constexpr std::array kNames = {"transfer", "cut", "crash", "bucket", "bucket", "old-disk"};
    const uint64_t kind = random_.Below(is_gentle_ ? 2 : kNames.size());
    if (kind == 5) return RollBackOneMember(cluster);
    Count(kNames[kind], some);
    for (const Place place : kind == 0 ? cluster.places : Places())
      machines_[place]->Do([this, place] { machines_[place]->TransferLeadership(); });
    if (kind == 1) Isolate(some);
    if (kind == 2 && random_.Below(2) == 0) Flush(some);
    if (kind == 2) Kill(some, /*power=*/random_.Below(2) == 0);
    const auto fault = static_cast<MemoryBucket::Fault>(random_.Below(MemoryBucket::kFaults));
    for (const Place place : kind >= 3 ? some : Places()) SetBucketFault(place, fault);
    Pass(absl::Milliseconds(random_.Between(100, 3000)));
    Heal();
    Boot(cluster.places);
    Pass(absl::Milliseconds(random_.Below(1500)));
    return outcome_.violation;
  }

  // The others have all that it forgets, so the history stays one.
  absl::Status RollBackOneMember(const Cluster& cluster) {
    if (cluster.places.size() < 3) return absl::OkStatus();
    Places others = cluster.places;
    const Places one = Take(others, 1);
    Count("old-disk", one);
    SimMember& machine = *machines_[one.front()];
    const SimMember::Image image = machine.TakeImage();
    Pass(absl::Milliseconds(random_.Below(2000)));
    const uint64_t forgotten = machine.member().replica().log().LastIndex().value();
    const uint64_t term = machine.member().status().raft_term;
    Kill(one, /*power=*/true);
    Pass(absl::Seconds(1));  // for the messages of its earlier process
    PINTLE_RETURN_IF_ERROR(Await("the others to catch up", [&] {
      return std::ranges::all_of(others, [&](Place place) {
        const server::replica::Member& member = machines_[place]->member();
        const server::replica::MemberStatus status = member.status();
        return member.in_step() && status.applied_index >= cluster.history.end().index() &&
               (status.applied_index >= forgotten || status.raft_term > term);
      });
    }));
    machine.LoadImage(image);
    if (random_.Below(3) == 0) machine.DropStore();
    Boot(one);
    return Await("the member to catch up",
                 [&] { return machine.up() && machine.member().in_step(); });
  }

  void RepairBuckets() {
    for (const Place place : AllPlaces()) SetBucketFault(place, MemoryBucket::Fault::kNone);
  }

  // --- A second history

  absl::Status Fork(Cluster& original) {
    const uint64_t kind = is_gentle_ ? 0 : random_.Below(8);
    if (kind == 0) return absl::OkStatus();
    if (kind <= 2) return Recover(original);
    RepairBuckets();
    slow_uploads_ = 0;
    if (kind == 3) return Empty(original);
    PINTLE_RETURN_IF_ERROR(
        Await("a base", [&] { return !location_.RunsOf(original.history).empty(); }));
    return kind == 4 ? RollBack(original) : Clone(original);
  }

  // One member goes on alone. The others are lost, or go on beyond its reach.
  absl::Status Recover(Cluster& original) {
    const Places survivor = Take(original.places, 1);
    Count("recovery", survivor);
    Isolate(survivor);
    Pass(absl::Milliseconds(random_.Below(1500)));  // a leader appends what is never committed
    Kill(survivor, /*power=*/random_.Below(2) == 0);
    Heal();
    if (random_.Below(2) == 0) Kill(std::exchange(original.places, {}), /*power=*/true);
    if (!original.places.empty()) RepairBuckets();
    SimMember& machine = AddCloneElsewhere(*machines_[survivor.front()]);
    machine.RecoverAtNextStart();

    Boot(AddCluster(History::Kind::kRecovered, &original, {machine.place()}).places);
    return Await("the recovery", [&] { return machine.member().in_step(); });
  }

  // The same flags then found a cluster with the same IDs.
  absl::Status Empty(Cluster& original) {
    const Places places = original.places;
    Count("emptied", places);
    for (const Place place : places) machines_[place]->Wipe();
    Pass(absl::Seconds(1));
    Boot(AddCluster(History::Kind::kFounded, nullptr, places).places);
    return Await("the new cluster to start", [&] { return HasStarted(); });
  }

  absl::Status RollBack(Cluster& original) {
    const Places places = original.places;
    std::vector<SimMember::Image> images;
    for (const Place place : places) images.push_back(machines_[place]->TakeImage());
    Pass(absl::Milliseconds(random_.Below(random_.Below(2) == 0 ? 500 : 5000)));
    Count("rollback", places);
    for (size_t i = 0; i < places.size(); ++i) machines_[places[i]]->LoadImage(images[i]);
    Pass(absl::Seconds(1));
    Boot(AddCluster(History::Kind::kRolledBack, &original, places).places);
    return absl::OkStatus();
  }

  // The original has no fault until both have looked at the location. If it were down, nothing
  // could tell which of the two is the clone.
  absl::Status Clone(Cluster& original) {
    original.is_idle = random_.Below(2) == 0;
    if (original.is_idle) PINTLE_RETURN_IF_ERROR(RevokeLeases(original));
    PINTLE_RETURN_IF_ERROR(AwaitArchive(original));
    const std::string series = ReportOf(original).series;
    Places rest = original.places;
    const Places some = Take(rest, random_.Below(2) == 0 ? rest.size() : 1);
    Count(original.is_idle ? "idle-clone" : "busy-clone", some);
    Places places;
    for (const Place place : some) places.push_back(AddCloneElsewhere(*machines_[place]).place());
    const bool recovers = some.size() == 1 && random_.Below(rest.empty() ? 4 : 2) == 0;
    if (recovers) machines_[places.front()]->RecoverAtNextStart();
    Cluster& clone = AddCluster(recovers ? History::Kind::kRecovered : History::Kind::kCloned,
                                &original, places);
    clone.has_quorum = rest.empty() || recovers;
    clone.is_idle = random_.Below(4) == 0;
    Pass(absl::Milliseconds(random_.Below(random_.Below(2) == 0 ? 100 : 3000)));
    Boot(places);
    if (clone.has_quorum)
      PINTLE_RETURN_IF_ERROR(
          Await("the clone to archive", [&] { return ReportOf(clone).newest.has_value(); }));
    Pass(3 * options_.look_interval);
    original.owns_series = true;
    if (!location_.is_damaged())
      PINTLE_RETURN_IF_ERROR(AwaitCheck([&] { return ChecksOf(original).CheckCurrent(series); }));
    if (random_.Below(4) == 0) Kill(std::exchange(clone.places, {}), /*power=*/true);
    if (random_.Below(2) == 0) original.is_idle = false;
    return absl::OkStatus();
  }

  // Their checkpoints and their expiry are entries.
  absl::Status RevokeLeases(const Cluster& cluster) {
    return Await("the leases to end", [&] {
      const std::optional<Place> leader = LeaderOf(cluster);
      if (!leader) return false;
      const std::vector<kv::LeaseInfo> leases = machines_[*leader]->member().view()->Leases();
      for (const kv::LeaseInfo& lease : leases) {
        etcdserverpb::LeaseRevokeRequest revoke;
        revoke.set_id(lease.id.value());
        Propose(*machines_[*leader], server::replica::RequestKind::kLeaseRevoke,
                revoke.SerializeAsString());
      }
      Pass(absl::Milliseconds(300));
      return leases.empty();
    });
  }

  // --- Checks

  ArchiveChecks ChecksOf(const Cluster& cluster, ArchiveLocation* location = nullptr) {
    return {{location == nullptr ? location_ : *location, clocks_, Now(), random_, outcome_},
            cluster.history};
  }

  absl::Status AwaitArchive(const Cluster& cluster) {
    const int64_t revision = cluster.history.end().revision;
    return Await("the archive to catch up", [&] {
      const std::optional<server::archive::Point> newest = ReportOf(cluster).newest;
      return newest && newest->revision >= revision;
    });
  }

  // Leases still expire, and members close gaps.
  absl::Status AwaitCheck(absl::FunctionRef<absl::Status()> check) {
    absl::Status found;
    const absl::Status waited = Await("a check", [&] {
      found = check();
      if (!found.ok()) Pass(absl::Milliseconds(random_.Below(300)));
      return found.ok();
    });
    return outcome_.violation.ok() ? found : waited;
  }

  absl::Status CheckSettled(const Cluster& cluster) {
    PINTLE_RETURN_IF_ERROR(AwaitArchive(cluster));
    return AwaitCheck([&] {
      const server::archive::Report report = ReportOf(cluster);
      if (report.series.empty()) return absl::InternalError("no leader has a series");
      if (!report.error.empty()) return absl::InternalError("the writer fails: " + report.error);
      PINTLE_RETURN_IF_ERROR(ChecksOf(cluster).CheckCurrent(report.series));
      return CheckGaps(cluster, report);
    });
  }

  absl::Status CheckGaps(const Cluster& cluster, const server::archive::Report& report) {
    if (location_.is_damaged()) return absl::OkStatus();  // names do not tell of that
    ArchiveLocation::Runs runs = location_.RunsOf(cluster.history);
    std::erase_if(runs, [&](const auto& run) { return run.series != report.series; });
    if (runs.empty()) return absl::InternalError("the leader's series has no base");
    // What retention keeps for a clone is followed by no gap.
    if (runs.size() > report.gaps.size() + 1 && options_.retention > absl::ZeroDuration() &&
        location_.IsShared(report.series, cluster.history))
      runs.erase(runs.begin());
    const size_t gaps = runs.size() - 1;
    if (is_gentle_ && gaps > 0)
      return absl::InternalError("elections and compactions have left a gap");
    if (report.gaps.size() != std::min(gaps, server::archive::Report::kMaxListed) ||
        (gaps > 0 && report.gaps.back().from.revision != runs[gaps - 1].last))
      return absl::InternalError("the leader reports other gaps than the archive has");
    outcome_.faults["archive-gaps"] += gaps;
    return absl::OkStatus();
  }

  // Also after damage that no member has seen.
  absl::Status CheckReaders() {
    ArchiveLocation copy = location_;
    for (int round = 0; round < 2; ++round) {
      for (uint64_t i = round * random_.Between(1, 6); i > 0; --i)
        Tell(copy.Damage(random_, absl::InfinitePast()));
      for (const Cluster& cluster : clusters_)
        PINTLE_RETURN_IF_ERROR(ChecksOf(cluster, &copy).CheckSample(cluster.owns_series));
      PINTLE_RETURN_IF_ERROR(CheckUnnamed(copy));
    }
    return absl::OkStatus();
  }

  absl::Status CheckUnnamed(ArchiveLocation& location) {
    const Cluster& original = clusters_.front();
    const Cluster& last = clusters_.back();
    const bool is_replaced =
        last.history.kind == History::Kind::kRecovered && original.places.empty();
    if (&last == &original || is_replaced)
      return ChecksOf(last, &location)
          .CheckUnnamed(/*may_ask=*/is_replaced && clocks_.has_misdated());
    // For a minute after a recovery, the files of the others do not show that they go on.
    if (location.is_damaged() || last.history.kind != History::Kind::kCloned)
      return absl::OkStatus();
    return ChecksOf(original, &location).CheckUnnamed(/*may_ask=*/true);
  }

  // An election adds an entry, and so does each comparison of the stores, with its stamp.
  absl::Status CheckIdle(const Cluster& cluster) {
    PINTLE_RETURN_IF_ERROR(RevokeLeases(cluster));
    Pass(absl::Seconds(1));
    const History& history = cluster.history;
    const LogPoint& before = history.end();
    Pass(absl::Seconds(6));
    if (history.end().entry.id.term != before.entry.id.term) return absl::OkStatus();
    ++outcome_.faults["archive-idle"];
    const auto is_comparison = [&](size_t index) {
      return index < history.log.size() &&
             history.log[index]->entry.kind == raft::EntryKind::kNormal &&
             IsProposalOf(server::replica::RequestKind::kHashCheck,
                          history.log[index]->entry.bytes());
    };
    for (size_t index = before.index() + 1; index < history.log.size(); ++index) {
      if (!is_comparison(index) && !is_comparison(index + 1))
        return absl::InternalError(absl::StrCat("an idle cluster has added entry ", index));
    }
    return absl::OkStatus();
  }

  // What was outdated at `healed` must go, whatever the clocks say.
  absl::Status CheckRetention(absl::Time healed) {
    for (Cluster* cluster : Serving()) {
      const History& history = cluster->history;
      const int64_t outdated =
          (*std::prev(std::ranges::lower_bound(history.log, healed, {}, &LogPoint::first_applied)))
              ->revision;
      const std::string series = ReportOf(*cluster).series;
      if (location_.IsShared(series, history)) continue;  // the other leaf may need them
      PINTLE_RETURN_IF_ERROR(Await("retention", [&] {
        Pass(absl::Seconds(1));
        return std::ranges::none_of(location_.RunsOf(history), [&](const auto& run) {
          return run.series == series && run.first < outdated;
        });
      }));
    }
    for (const Cluster* cluster : Serving()) PINTLE_RETURN_IF_ERROR(CheckSettled(*cluster));
    return CheckReaders();
  }

  const bool is_gentle_ = random_.Below(5) == 0;  // only elections, partitions and clocks
  const Clocks wrong_clocks_ =
      std::array{Clocks::kRight, Clocks::kRight, Clocks::kMinorityWrong, Clocks::kMinorityWrong,
                 Clocks::kAllWrong}[random_.Below(5)];
  const bool has_damage_ = !is_gentle_ && random_.Below(4) == 0;
  Places minority_;
};

}  // namespace

Outcome SimulateArchive(uint64_t seed, const Plan& plan) {
  return ArchiveSimulation(seed, plan).Run();
}

}  // namespace pintle::sim
