#include "tests/sim/archive_simulation.h"

#include <algorithm>
#include <array>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/time/time.h"
#include "base/status_macros.h"
#include "proto/etcd/rpc.pb.h"
#include "server/archive/writer/archiver.h"
#include "tests/sim/archive_checks.h"
#include "tests/sim/archive_client.h"
#include "tests/sim/scripted_cluster.h"
#include "tests/unit/server/archive/memory_bucket.h"

namespace pintle::sim {
namespace {

using server::archive::MemoryBucket;
using server::replica::RequestKind;

Settings ArchiveSettings(uint64_t seed) {
  constexpr std::array<size_t, 4> kSizes = {3, 1, 3, 5};
  Settings settings = Draw(seed, kSizes[seed / 8 % kSizes.size()]);
  settings.change_value_every = absl::InfiniteDuration();
  settings.manages_space = false;
  settings.archives = true;
  return settings;
}

server::archive::Keys DrawKeys(SimRandom& random) {
  server::archive::Keys keys;
  if (random.Below(2) == 0) keys.Add(std::string(32, 'k'));
  return keys;
}

class ArchiveSimulation final : public ScriptedCluster {
 public:
  ArchiveSimulation(uint64_t seed, const Plan& plan)
      : ScriptedCluster(ArchiveSettings(seed), plan, seed ^ 0xa2c) {
    options_.retention = random_.Below(3) == 0 ? absl::Seconds(6) : absl::ZeroDuration();
    for (size_t i = 0; i < settings_.members; ++i)
      buckets_.push_back(std::make_shared<ArchiveClient>(location_.files()));
    processes_.resize(settings_.members);
  }

 private:
  struct Process {
    std::unique_ptr<server::archive::Archiver> archiver;
    bool is_capturing = false;
    bool is_stopping = false;
    std::optional<server::archive::Capture> capture;
    absl::Time uploads_until = absl::InfinitePast();
  };

  absl::Status Play() override {
    Places all = AllPlaces();
    if (has_wrong_clocks_ && random_.Below(6) == 0) SetClocksWrong();
    Boot(all);
    PollLater();
    PINTLE_RETURN_IF_ERROR(Await("the cluster to start", [&] { return HasStarted(); }));
    if (slow_uploads_ == 0)
      PINTLE_RETURN_IF_ERROR(Await("the first base", [&] { return IsArchived(all); }));
    WriteLater();
    for (int i = 0; i < 10; ++i) InjectFault();
    std::vector<Places> clusters = {all};
    if (!is_gentle_ && random_.Below(2) == 0) clusters = Recover(all);
    for (const auto& bucket : buckets_) bucket->SetFault(MemoryBucket::Fault::kNone);
    const absl::Time healed = Now();
    Pass(absl::Seconds(4));
    writes_ = false;
    Pass(absl::Seconds(4));
    std::vector<uint64_t> live;
    for (const Places& cluster : clusters) {
      PINTLE_RETURN_IF_ERROR(CheckCluster(cluster));
      live.push_back(machines_[cluster[0]]->member().timelines().standing().timeline.id);
    }
    PINTLE_RETURN_IF_ERROR(CheckReaders(live));
    if (options_.retention == absl::ZeroDuration()) return absl::OkStatus();
    const Place leader = LeaderOf(clusters.back()).value_or(clusters.back()[0]);
    const std::string series = processes_[leader].archiver->report().series;
    const int64_t outdated = model_.RevisionsDuring(live.back(), healed, healed).first;
    // Files of one revision have no order but their times, so only a write ends the doubt.
    writes_ = !model_.wrong_clocks.empty();
    WriteLater();
    return Await("retention", [&] {
      Pass(absl::Seconds(1));
      return std::ranges::none_of(location_.Runs(), [&](const ArchiveLocation::Run& run) {
        // Only its date tells the age of a series that was given up.
        const bool is_doubtful = !model_.wrong_clocks.empty() && run.series != series;
        return run.timeline == live.back() && run.first < outdated && !is_doubtful;
      });
    });
  }

  absl::Time Now() const { return VirtualClock(events_, absl::ZeroDuration(), 1).WallTime(); }

  // Also after damage that no member has seen.
  absl::Status CheckReaders(const std::vector<uint64_t>& live) {
    ArchiveLocation copy = location_;
    for (int round = 0; round < 3; ++round) {
      for (int i = 0; i < 2 * round; ++i) Tell(copy.Damage(random_, absl::InfinitePast()));
      PINTLE_RETURN_IF_ERROR(
          ArchiveChecks(model_, copy, Now(), random_, outcome_).CheckSample(live));
    }
    return absl::OkStatus();
  }

  void SetClocksWrong() {
    constexpr std::array kErrors = {absl::Seconds(3), absl::Minutes(20), absl::Hours(2),
                                    absl::Hours(72), absl::Hours(24 * 400)};
    const int sign = random_.Below(2) == 0 ? 1 : -1;
    const absl::Duration error = sign * kErrors[random_.Below(kErrors.size())];
    Places rest = AllPlaces();
    const Places some = Take(rest, random_.Below(2) == 0 ? rest.size() : 1);
    const auto step = [this, some](absl::Duration by) {
      Tell(absl::StrCat("clock of ", absl::StrJoin(some, ","), ": ", absl::FormatDuration(by)));
      for (const Place place : some) machines_[place]->StepWallClock(by);
    };
    ++outcome_.faults["archive-clock"];
    step(error);
    model_.wrong_clocks.push_back({error, Now(), some});
    if (random_.Below(4) == 0) return;
    const absl::Duration lasts =
        absl::Milliseconds(random_.Between(50, random_.Below(2) == 0 ? 1000 : 12000));
    model_.wrong_clocks.back().to = Now() + lasts;
    events_.After(lasts, [step, error] { step(-error); });
  }

  void InjectFault() {
    if (has_wrong_clocks_ && random_.Below(6) == 0) SetClocksWrong();
    // Only new files: retention cannot know of damage after it has read a base back.
    if (has_damage_ && random_.Below(3) == 0) {
      ++outcome_.faults["archive-damage"];
      Tell(location_.Damage(random_, Now() - absl::Seconds(2)));
    }
    Places rest = AllPlaces();
    const Places some = Take(rest, random_.Below(3) == 0 && !is_gentle_ ? rest.size() : 1);
    const uint64_t kind = random_.Below(is_gentle_ ? 2 : 5);
    constexpr std::array kNames = {"transfer", "cut", "crash", "bucket", "bucket"};
    ++outcome_.faults[absl::StrCat("archive-", kNames[kind])];
    Tell(absl::StrCat(kNames[kind], " of ", absl::StrJoin(some, ",")));
    if (kind == 0) {
      for (const auto& machine : machines_)
        machine->Do([&machine] { machine->TransferLeadership(); });
    }
    if (kind == 1) Isolate(some);
    if (kind == 2 && random_.Below(2) == 0) Flush(some);
    if (kind == 2) Kill(some, /*power=*/random_.Below(2) == 0);
    const auto fault = static_cast<MemoryBucket::Fault>(random_.Below(MemoryBucket::kFaults));
    for (const Place place : kind >= 3 ? some : Places()) buckets_[place]->SetFault(fault);
    Pass(absl::Milliseconds(random_.Between(100, 3000)));
    network_.Heal();
    Boot(AllPlaces());
    Pass(absl::Milliseconds(random_.Below(1500)));
  }

  // As a member does before it stops.
  void Flush(const Places& places) {
    for (const Place place : places) {
      SimMember& machine = *machines_[place];
      Process& process = processes_[place];
      if (!machine.up()) continue;
      process.is_stopping = true;
      machine.Do([this, &machine] { Poll(machine); });
    }
    Pass(absl::Milliseconds(300));
  }

  // One member goes on alone. The others are lost, or go on behind a partition.
  std::vector<Places> Recover(Places others) {
    ++outcome_.faults["archive-recovery"];
    const Places survivor = Take(others, 1);
    Tell(absl::StrCat("recovery of ", survivor[0]));
    Isolate(survivor);
    Pass(absl::Milliseconds(random_.Below(1500)));  // a leader appends what is never committed
    Kill(survivor, /*power=*/random_.Below(2) == 0);
    machines_[survivor[0]]->RecoverAtNextStart();
    Boot(survivor);
    if (!others.empty() && random_.Below(2) == 0) return {others, survivor};
    Kill(others, /*power=*/true);
    return {survivor};
  }

  absl::Status CheckCluster(const Places& cluster) {
    PINTLE_RETURN_IF_ERROR(Await("the archive to catch up", [&] { return IsArchived(cluster); }));
    const Place leader = *LeaderOf(cluster);
    const std::string series = processes_[leader].archiver->report().series;
    absl::Status found;
    const auto is_settled = [&] {  // leases still expire, and members close gaps
      Pass(absl::Milliseconds(200));
      found = CheckNewestArchived(location_.Open(), series, *machines_[leader]->member().view());
      found.Update(CheckGaps(series, cluster));
      return found.ok();
    };
    return Await("the final state", is_settled).ok() ? absl::OkStatus() : found;
  }

  absl::Status CheckGaps(const std::string& series, const Places& cluster) {
    // The names do not tell of revisions that damage has taken.
    const std::vector<ArchiveLocation::Run> runs = location_.Runs();
    for (const ArchiveLocation::Run& run : location_.RunsWithoutDamage()) {
      if (run.timeline == server::archive::TimelineOfSeries(series) &&
          RunWith(runs, run.timeline, run.first, run.last) == nullptr)
        return absl::OkStatus();
    }
    const server::archive::ArchiveFiles files = location_.Open();
    PINTLE_ASSIGN_OR_RETURN(const auto catalog, server::archive::Catalog::Open(files, series));
    if (is_gentle_ && !GapsBetween(catalog.series().intervals).empty())
      return absl::InternalError("elections and compactions have left a gap");
    // A reader adds the files of a series that was given up. The leader lists only its own.
    server::archive::Series own{.name = series};
    PINTLE_RETURN_IF_ERROR(ListOwnFiles(files, own));
    const std::vector<server::archive::Gap> gaps = GapsBetween(own.intervals);
    const std::optional<Place> leader = LeaderOf(cluster);
    if (!leader) return absl::InternalError("there is no leader");
    const auto reported = processes_[*leader].archiver->report().gaps;
    if (reported.size() != std::min(gaps.size(), server::archive::Report::kMaxListed) ||
        (!gaps.empty() && reported.back().from.revision != gaps.back().from.revision))
      return absl::InternalError("the leader reports other gaps than the archive has");
    outcome_.faults["archive-gaps"] += gaps.size();
    return absl::OkStatus();
  }

  std::optional<Place> LeaderOf(const Places& cluster) const {
    for (const Place place : cluster) {
      if (machines_[place]->up() && machines_[place]->member().status().is_leader) return place;
    }
    return std::nullopt;
  }

  bool IsArchived(const Places& cluster) const {
    const std::optional<Place> leader = LeaderOf(cluster);
    if (!leader) return false;
    const std::optional<server::archive::Point> newest =
        processes_[*leader].archiver->report().newest;
    return newest && newest->revision == machines_[*leader]->member().view()->revision();
  }

  void Booted(SimMember& machine) override {
    processes_[machine.place()].archiver = std::make_unique<server::archive::Archiver>(
        options_, buckets_[machine.place()], keys_, machine.archive_feed(), machine.clock());
  }
  void Stopping(SimMember& machine) override { processes_[machine.place()] = {}; }
  void Turned(SimMember& machine) override {
    if (machine.up()) outcome_.violation.Update(model_.Observe(machine, Now()));
  }

  void PollLater() {
    events_.After(absl::Milliseconds(random_.Between(10, 90)), [this] {
      PollLater();
      for (const auto& machine : machines_) machine->Do([this, &machine] { Poll(*machine); });
    });
  }

  void Poll(SimMember& machine) {
    Process& process = processes_[machine.place()];
    if (process.capture) {
      Turned(machine);
      const server::archive::Capture capture = *std::exchange(process.capture, std::nullopt);
      if (process.is_stopping) process.archiver->Flush(capture);
      if (!process.is_stopping) process.archiver->Step(capture);
      Deliver(machine.place(), buckets_[machine.place()]->TakeBack());
      Mix(location_.files().size());
    }
    if (process.is_capturing || Now() <= process.uploads_until ||
        !(process.is_stopping || process.archiver->IsDue(machine.member().status().is_leader)))
      return;
    process.is_capturing = true;
    server::archive::TakeCapture(machine.member(), machine.clock(),
                                 /*asks_quorum=*/!process.is_stopping,
                                 [&process](std::optional<server::archive::Capture> capture) {
                                   process.is_capturing = false;
                                   process.capture = std::move(capture);
                                 });
    machine.Wake();
  }

  // A slow upload holds up its archiver, and arrives even if the member crashes.
  void Deliver(Place place, ArchiveClient::Effects effects) {
    Remove(effects.removed);
    if (effects.written.empty()) return;
    for (ArchiveModel::WrongClock& clock : model_.wrong_clocks) {
      if (std::ranges::count(clock.places, place) > 0) clock.last_upload = Now();
    }
    const auto arrive = [this, written = std::move(effects.written)](bool has_crashed) {
      for (const auto& [path, bytes] : written) {
        Tell("uploaded " + path);
        location_.Add(path, bytes, Now());
        if (has_crashed) location_.NoteArrivalAfterCrash(path);
      }
    };
    if (slow_uploads_ == 0) return arrive(/*has_crashed=*/false);
    --slow_uploads_;
    ++outcome_.faults["archive-slow-upload"];
    const absl::Duration takes = absl::Milliseconds(random_.Between(500, 5000));
    const absl::Time until = processes_[place].uploads_until = Now() + takes;
    events_.After(
        takes, [this, place, until, arrive] { arrive(processes_[place].uploads_until != until); });
  }

  void Remove(const std::vector<std::string>& paths) {
    if (paths.empty()) return;
    for (const std::string& path : paths) location_.NoteRemoval(path, Now());
    const std::vector<ArchiveLocation::Run> before = location_.Runs();
    for (const std::string& path : paths) {
      Tell("removed " + path);
      location_.files().erase(path);
    }
    const bool keeps_all = options_.retention == absl::ZeroDuration();
    outcome_.violation.Update(
        CheckRemovals(model_, before, location_.Runs(),
                      keeps_all ? absl::InfinitePast() : Now() - options_.retention));
  }

  void WriteLater() {
    events_.After(absl::Milliseconds(60), [this] {
      if (!writes_) return;
      WriteLater();
      SimMember& machine = *machines_[random_.Below(machines_.size())];
      if (!machine.up() || !machine.member().Serves(server::replica::Access::kKeys)) return;
      const auto [kind, body] = DrawRequest(*machine.member().view());
      ++outcome_.calls;
      machine.member().Propose(kind, body,
                               [this](const auto& applied) { outcome_.answered += applied.ok(); });
      machine.Wake();
    });
  }

  std::pair<RequestKind, std::string> DrawRequest(const kv::ReadView& view) {
    const uint64_t draw = random_.Below(100);
    const auto key = [this] { return absl::StrCat("key", random_.Below(10)); };
    if (draw < 5) {
      etcdserverpb::CompactionRequest compaction;
      compaction.set_revision(
          std::max<int64_t>(view.revision() - static_cast<int64_t>(random_.Below(4)), 1));
      return {RequestKind::kCompaction, compaction.SerializeAsString()};
    }
    if (draw < 7) {
      etcdserverpb::AuthRoleAddRequest role;
      role.set_name(absl::StrCat("role", outcome_.calls));
      return {RequestKind::kAuthRoleAdd, role.SerializeAsString()};
    }
    if (draw < 12) {
      etcdserverpb::LeaseGrantRequest grant;
      grant.set_id(++last_lease_);
      grant.set_ttl(random_.Below(2) == 0 ? 2 : 1000);
      return {RequestKind::kLeaseGrant, grant.SerializeAsString()};
    }
    if (draw < 25) {
      etcdserverpb::DeleteRangeRequest removal;
      removal.set_key(key());
      if (draw < 16) removal.set_range_end("l");
      return {RequestKind::kDeleteRange, removal.SerializeAsString()};
    }
    etcdserverpb::PutRequest put;
    // Some keys change so rarely that their last values are in a base or an index.
    put.set_key(draw % 16 == 0 ? absl::StrCat("rare", random_.Below(10)) : key());
    put.set_value(absl::StrCat("value", outcome_.calls));
    if (draw < 45) put.set_lease(last_lease_);
    return {RequestKind::kPut, put.SerializeAsString()};
  }

  const bool is_gentle_ = random_.Below(4) == 0;  // only elections, partitions and clocks
  const bool has_wrong_clocks_ = random_.Below(2) == 0;
  const bool has_damage_ = !is_gentle_ && random_.Below(3) == 0;
  uint64_t slow_uploads_ = !is_gentle_ && random_.Below(3) == 0 ? random_.Between(1, 5) : 0;
  server::archive::ArchiverOptions options_{.segment_interval = absl::Milliseconds(400),
                                            .look_interval = absl::Seconds(2),
                                            .base_interval = absl::Seconds(9),
                                            .file_bytes = 200,
                                            .index = {.segments_per_run = 4, .runs_per_group = 3}};
  const server::archive::Keys keys_ = DrawKeys(random_);
  ArchiveLocation location_{keys_};
  std::vector<std::shared_ptr<ArchiveClient>> buckets_;
  std::vector<Process> processes_;
  ArchiveModel model_;
  int64_t last_lease_ = 0;
  bool writes_ = true;
};

}  // namespace

Outcome SimulateArchive(uint64_t seed, const Plan& plan) {
  return ArchiveSimulation(seed, plan).Run();
}

}  // namespace pintle::sim
