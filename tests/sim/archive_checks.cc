#include "tests/sim/archive_checks.h"

#include <algorithm>
#include <memory>
#include <optional>
#include <set>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "base/status_macros.h"
#include "kv/auth/auth_record.h"
#include "kv/record/memory_backend.h"
#include "server/archive/reader/archived_changes.h"
#include "server/archive/reader/fold.h"
#include "tests/sim/archive_change_checks.h"

namespace pintle::sim {
namespace {

namespace archive = server::archive;

// Times are rounded, and a capture takes a while.
constexpr absl::Duration kTimeSlack = absl::Milliseconds(200);
// Smaller errors of a clock look like pauses between files, and shift the times by that much.
constexpr absl::Duration kObviousClockError = absl::Minutes(5);

absl::Status Violation(const std::string& what, const absl::Status& why) {
  return absl::InternalError(absl::StrCat(what, ": ", why.message()));
}

uint64_t TimelineOf(const archive::Moment& moment) {
  return archive::TimelineOfSeries(moment.series->name).value_or(0);
}

absl::Duration SlackOf(const ArchiveModel& model) {
  absl::Duration slack = kTimeSlack;
  for (const ArchiveModel::WrongClock& clock : model.wrong_clocks) {
    if (absl::AbsDuration(clock.error) < kObviousClockError)
      slack += absl::AbsDuration(clock.error);
  }
  return slack;
}

absl::StatusOr<std::unique_ptr<kv::Store>> Restored(const archive::ArchiveFiles& files,
                                                    const archive::Moment& moment) {
  const auto backend = std::make_shared<kv::MemoryBackend>();
  archive::Fold fold(*backend);
  PINTLE_ASSIGN_OR_RETURN(const archive::Replayed replayed,
                          archive::Replay(files, moment, {.parallel_reads = 0},
                                          [&](const auto& change) { return fold.Add(change); }));
  PINTLE_RETURN_IF_ERROR(fold.Finish(moment.revision, replayed));
  return kv::Store::Open(backend, {.value_cache_bytes = 1024});
}

}  // namespace

absl::Status ArchiveChecks::CheckSample(bool is_split) {
  std::set<uint64_t> timelines;
  for (const ArchiveLocation::Run& run : runs_) timelines.insert(run.timeline);
  for (const uint64_t timeline : timelines) {
    const absl::StatusOr<Catalog> catalog =
        Catalog::Open(files_, is_split ? absl::StrCat(absl::Hex(timeline)) : "");
    if (!catalog.ok()) return Violation("the archive cannot be opened", catalog.status());
    PINTLE_RETURN_IF_ERROR(CheckTimeline(*catalog, timeline));
  }
  return absl::OkStatus();
}

absl::Status ArchiveChecks::CheckTimeline(const Catalog& catalog, uint64_t timeline) {
  constexpr int kRevisions = 5;
  constexpr int kTimes = 24;
  const ArchiveModel::States& states = model_.StatesOf(timeline);
  std::set<int64_t> revisions;
  for (const ArchiveLocation::Run& run : runs_) {
    if (run.timeline != timeline) continue;
    revisions.insert({run.first, run.last, run.last + 1});
    PINTLE_RETURN_IF_ERROR(CheckChanges(catalog, run));
  }
  for (int i = 0; i < kRevisions; ++i)
    revisions.insert(states.begin()->first + static_cast<int64_t>(random_.Below(states.size())));
  for (const int64_t revision : revisions)
    PINTLE_RETURN_IF_ERROR(CheckRevision(catalog, timeline, revision));
  const absl::Time first = states.begin()->second.earliest;
  const absl::Duration length = states.rbegin()->second.latest - first;
  for (int i = 0; i < kTimes; ++i)
    PINTLE_RETURN_IF_ERROR(
        CheckTime(catalog, timeline, first + length * random_.Below(1001) / 1000));
  return absl::OkStatus();
}

absl::Status ArchiveChecks::CheckRevision(const Catalog& catalog, uint64_t timeline,
                                          int64_t revision) {
  const absl::StatusOr<archive::Moment> moment = catalog.Find({.revision = revision});
  if (moment.ok() && moment->revision != revision)
    return absl::InternalError(absl::StrCat("revision ", revision, " gives ", moment->revision));
  if (moment.ok()) return CheckMoment(*moment);
  if (RunWith(runs_, timeline, revision, revision) == nullptr) return absl::OkStatus();
  return Violation(absl::StrCat("revision ", revision, " exists, but is not found"),
                   moment.status());
}

absl::Status ArchiveChecks::CheckTime(const Catalog& catalog, uint64_t timeline, absl::Time time) {
  const std::string subject = "the time " + archive::TimeText(time);
  const absl::StatusOr<archive::Moment> moment = catalog.Find({.time = time, .now = now_});
  ++outcome_.faults[moment.ok() ? "archived-times-compared" : "archived-times-rejected"];
  if (!moment.ok()) {
    if (MayFail(timeline, time, moment.status())) return absl::OkStatus();
    return Violation(subject + " fails without a reason", moment.status());
  }
  const absl::Duration slack = SlackOf(model_);
  const auto [first, last] =
      model_.RevisionsDuring(TimelineOf(*moment), time - slack, time + slack);
  // A member that was catching up has only upper bounds for its times.
  const bool is_too_old =
      moment->revision < first && !absl::StrContains(moment->warning, "left out");
  if (is_too_old || (moment->revision > last && !LooksLikeShutdown(*moment, time))) {
    return absl::InternalError(absl::StrCat(subject, " gives revision ", moment->revision,
                                            ", not one of ", first, " to ", last));
  }
  return random_.Below(6) == 0 ? CheckMoment(*moment) : absl::OkStatus();
}

bool ArchiveChecks::MayFail(uint64_t timeline, absl::Time time, const absl::Status& failure) const {
  const absl::Duration slack = SlackOf(model_) + absl::Seconds(1);
  const auto [first, last] = model_.RevisionsDuring(timeline, time - slack, time + slack);
  // Only the next write shows that a state has lasted.
  const ArchiveLocation::Run* run = RunWith(runs_, timeline, first, last + 1);
  if (run == nullptr || time - slack < run->uploaded) return true;
  const absl::Time from = model_.StatesOf(timeline).at(first).earliest - slack;
  const absl::Time to = model_.StatesOf(timeline).at(last + 1).latest + slack;
  // A member that applies writes late dates them as a clock would that is ahead.
  const auto is_applied_late = [&](const auto& each) {
    const ArchiveModel::State& state = each.second;
    return state.earliest <= time + slack && time - slack <= state.latest &&
           state.latest - state.earliest > absl::Seconds(1) - kTimeSlack;
  };
  if (absl::IsFailedPrecondition(failure) &&
      std::ranges::any_of(model_.StatesOf(timeline), is_applied_late))
    return true;
  // The time may belong to a timeline that has lost its bases, and was dated too early.
  if (location_.is_damaged() && !model_.wrong_clocks.empty() &&
      absl::StrContains(failure.message(), "has no base"))
    return true;
  // The steps of several wrong clocks can have more than one explanation.
  if (model_.wrong_clocks.size() > 1 && absl::IsFailedPrecondition(failure)) return true;
  return std::ranges::any_of(model_.wrong_clocks, [&](const ArchiveModel::WrongClock& clock) {
    return clock.from <= to && from <= clock.to;
  });
}

// The oldest files that are left were dated by a clock that was behind, so no time goes back.
bool ArchiveChecks::LooksLikeShutdown(const archive::Moment& moment, absl::Time time) const {
  return absl::StrContains(moment.warning, "clock") &&
         std::ranges::none_of(runs_, [&](const ArchiveLocation::Run& run) {
           return run.uploaded < time && absl::AbsDuration(run.dated - time) < kObviousClockError;
         });
}

absl::Status ArchiveChecks::CheckChanges(const Catalog& catalog, const ArchiveLocation::Run& run) {
  // Without the writes that a recovery has left behind.
  const int64_t last = run.timeline == archive::TimelineOfSeries(catalog.series().name)
                           ? run.last
                           : std::min(run.last, model_.LastContinued(run.timeline));
  if (last <= run.first) return absl::OkStatus();
  const auto after = static_cast<int64_t>(random_.Between(run.first, last - 1));
  const int64_t end = std::min(last, after + static_cast<int64_t>(random_.Between(1, 150)));
  int64_t through = after - 1;
  while (through < end && model_.PairsOf(run.timeline, through + 1) != nullptr) ++through;
  if (through <= after) return absl::OkStatus();
  outcome_.faults["archived-changes-compared"] += through - after;
  const archive::ArchivedChanges source(files_, catalog, /*parallel_reads=*/0);
  const absl::Status found =
      CheckArchivedChanges(source, model_, run.timeline, after, through, random_);
  return found.ok() ? found
                    : Violation(absl::StrCat("revisions ", after + 1, " to ", through), found);
}

absl::Status ArchiveChecks::CheckMoment(const archive::Moment& moment) {
  const int64_t revision = moment.revision;
  const absl::StatusOr<std::unique_ptr<kv::Store>> store = Restored(files_, moment);
  if (!store.ok()) {
    const bool lacks_bytes =
        RunWith(runs_, TimelineOf(moment), revision, revision) == nullptr ||
        (location_.has_lost_users() && absl::StrContains(store.status().message(), "users"));
    if (lacks_bytes && location_.is_damaged()) return absl::OkStatus();
    return Violation(absl::StrCat("revision ", revision, " exists, but is not restored"),
                     store.status());
  }
  const ModelPairs* expected = model_.PairsOf(TimelineOf(moment), revision);
  if (expected == nullptr) return absl::OkStatus();
  PINTLE_ASSIGN_OR_RETURN(const ModelPairs pairs, PairsAt(*(*store)->view(), revision));
  ++outcome_.faults["archived-states-compared"];
  if (pairs == *expected) return absl::OkStatus();
  return absl::InternalError(absl::StrCat("the archive has another state at revision ", revision));
}

absl::Status CheckRemovals(const ArchiveModel& model,
                           const std::vector<ArchiveLocation::Run>& before,
                           const std::vector<ArchiveLocation::Run>& after, absl::Time kept_since) {
  for (const ArchiveLocation::Run& run : before) {
    const int64_t kept = model.RevisionsDuring(run.timeline, kept_since, kept_since).second;
    const bool has_ended =
        kept == model.StatesOf(run.timeline).rbegin()->first &&
        std::ranges::any_of(after, [&](const auto& each) { return each.timeline != run.timeline; });
    const int64_t first = std::max(run.first, kept);
    if (has_ended || first > run.last || RunWith(after, run.timeline, first, run.last) != nullptr)
      continue;
    return absl::InternalError(
        absl::StrCat("retention has removed some of the revisions ", first, " to ", run.last));
  }
  return absl::OkStatus();
}

absl::Status CheckNewestArchived(const archive::ArchiveFiles& files, const std::string& series,
                                 const kv::ReadView& view) {
  PINTLE_ASSIGN_OR_RETURN(const archive::Catalog catalog, archive::Catalog::Open(files, series));
  PINTLE_ASSIGN_OR_RETURN(const archive::Moment moment, catalog.Find({}));
  PINTLE_ASSIGN_OR_RETURN(const std::unique_ptr<kv::Store> store, Restored(files, moment));
  const std::shared_ptr<const kv::ReadView> restored = store->view();
  if (restored->revision() != view.revision() || PairsAt(*restored, 0) != PairsAt(view, 0))
    return absl::InternalError("the archive's newest state is not the cluster's");
  if (restored->auth().revision() != view.auth().revision())
    return absl::InternalError("the archive's newest users are not the cluster's");
  for (const kv::LeaseInfo& lease : view.Leases()) {
    const std::optional<kv::LeaseInfo> archived = restored->Lease(lease.id);
    if (!view.LeaseKeys(lease.id).empty() &&
        (!archived || archived->granted_ttl_seconds != lease.granted_ttl_seconds))
      return absl::InternalError("the archive lacks a lease");
  }
  return absl::OkStatus();
}

}  // namespace pintle::sim
