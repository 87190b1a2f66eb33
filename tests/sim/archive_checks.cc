#include "tests/sim/archive_checks.h"

#include <algorithm>
#include <memory>
#include <set>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "base/advice.h"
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
// With the election after it. No write may succeed for so long.
constexpr absl::Duration kLongestFault = absl::Seconds(5);

absl::Status Violation(const std::string& what, const absl::Status& why) {
  return absl::InternalError(absl::StrCat(what, ": ", why.message()));
}

uint64_t TimelineOf(const archive::Moment& moment) {
  return archive::TimelineOfSeries(moment.series->name).value_or(0);
}

using WrongClock = ArchiveModel::WrongClock;

// Whether a file can have a time that the clock showed between these true times.
bool MayHaveDated(const WrongClock& clock, absl::Time from, absl::Time to) {
  return clock.from <= to && from <= std::min(clock.to, clock.last_upload);
}

absl::Duration SlackAt(const ArchiveModel& model, absl::Time time) {
  const auto slack_within = [&](absl::Duration reach) {
    absl::Duration slack = kTimeSlack;
    for (const WrongClock& clock : model.wrong_clocks) {
      const absl::Duration error = absl::AbsDuration(clock.error);
      if (error < kObviousClockError && MayHaveDated(clock, time - reach, time + reach))
        slack += error;
    }
    return slack;
  };
  return slack_within(slack_within(kObviousClockError));  // errors add up
}

// The steps of two wrong clocks can have more than one explanation: for the times between them, and
// for all times if no right file separates them.
bool HasConfusableClocks(const ArchiveModel& model, absl::Time from, absl::Time to) {
  std::vector<WrongClock> clocks = model.wrong_clocks;
  std::erase_if(clocks, [](const WrongClock& clock) { return clock.last_upload < clock.from; });
  for (size_t i = 1; i < clocks.size(); ++i) {
    const WrongClock& earlier = clocks[i - 1];
    if (earlier.from <= to && from <= clocks[i].from) return true;
    if (clocks[i].from <= earlier.to + kLongestFault) return true;
  }
  return false;
}

// Whether a wrong clock makes a series seem to have gone on after `live` took its place.
bool SeemsToGoOn(const ArchiveModel& model, const archive::ArchiveFiles& files,
                 const archive::Series& ended, const archive::Series& live) {
  const archive::FileName& end = ended.last_file();
  const uint64_t timeline = *archive::TimelineOfSeries(ended.name);
  const uint64_t successor = *archive::TimelineOfSeries(live.name);
  // It was given up, and no intact segment is left to compare its end with: like a later rollback.
  if (timeline == successor) {
    const auto is_intact = [&](const auto& segment) { return files.Read(live.Path(segment)).ok(); };
    return live.last_file().last > end.last &&
           std::ranges::none_of(live.SegmentsOf(end.last - 1, end.last + 1), is_intact) &&
           end.time > live.last_file().time;
  }
  // It has writes that a recovery has left behind: like an original beside its copy.
  return timeline == model.ParentOf(successor) && end.last > model.LastContinued(timeline) &&
         end.time > live.bases.front().time + kObviousClockError;
}

bool HasMisdatedEnd(const ArchiveModel& model, const ArchiveLocation& location,
                    const archive::ArchiveFiles& files) {
  const auto all = archive::ListArchive(files.bucket());
  if (!all.ok() || model.wrong_clocks.empty()) return false;
  const auto uploaded = [&](const archive::Series& series) {
    return location.UploadTime(series.Path(series.last_file()));
  };
  for (const archive::Series& live : *all) {
    for (const archive::Series& ended : *all) {
      if (!live.bases.empty() && uploaded(ended) < uploaded(live) &&
          SeemsToGoOn(model, files, ended, live))
        return true;
    }
  }
  return false;
}

// 0: the timeline has no run.
int64_t LastRevisionIn(const std::vector<ArchiveLocation::Run>& runs, uint64_t timeline) {
  int64_t last = 0;
  for (const ArchiveLocation::Run& run : runs) {
    if (run.timeline == timeline) last = run.last;
  }
  return last;
}

// Null: the timeline has no run.
const ArchiveLocation::Run* NewestRunIn(const std::vector<ArchiveLocation::Run>& runs,
                                        uint64_t timeline) {
  const int64_t last = LastRevisionIn(runs, timeline);
  return RunWith(runs, timeline, last, last);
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

absl::Status ArchiveChecks::CheckSample(const std::vector<uint64_t>& live) {
  const bool is_split = live.size() > 1;
  std::set<uint64_t> timelines;
  for (const ArchiveLocation::Run& run : runs_) timelines.insert(run.timeline);
  for (const uint64_t timeline : timelines) {
    const absl::StatusOr<Catalog> catalog =
        Catalog::Open(files_, is_split ? absl::StrCat(absl::Hex(timeline)) : "");
    chosen_ = is_split ? timeline : live.front();
    if (!catalog.ok()) return CheckRefusal(catalog.status());
    PINTLE_RETURN_IF_ERROR(CheckLatest(*catalog));
    PINTLE_RETURN_IF_ERROR(CheckTimeline(*catalog, timeline));
  }
  return absl::OkStatus();
}

absl::Status ArchiveChecks::CheckRefusal(const absl::Status& refusal) {
  const ArchiveLocation::Run* newest = NewestRunIn(runs_, chosen_);
  // Nothing shows which cluster a series without an intact file belongs to.
  const bool needs_name =
      location_.HasUnreadableSeries() || HasMisdatedEnd(model_, location_, files_);
  if (!needs_name || !absl::StrContains(base::AdviceOf(refusal), "--series"))
    return Violation("the archive cannot be opened", refusal);
  if (newest == nullptr)
    return location_.is_damaged() ? absl::OkStatus()
                                  : Violation("the timeline has no base", refusal);
  const absl::StatusOr<Catalog> catalog = Catalog::Open(files_, newest->series);
  if (!catalog.ok()) return Violation("the named series cannot be opened", catalog.status());
  PINTLE_RETURN_IF_ERROR(CheckChanges(*catalog, *newest));
  return CheckLatest(*catalog);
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
  for (const ArchiveLocation::Run& run : overtaken_) {
    if (run.timeline == timeline) PINTLE_RETURN_IF_ERROR(CheckInSeries(run.series, run.last));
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

absl::Status ArchiveChecks::CheckLatest(const Catalog& catalog) {
  const int64_t last = LastRevisionIn(runs_, chosen_);
  const absl::StatusOr<archive::Moment> moment = catalog.Find({});
  if (!moment.ok()) {
    if (last < LastRevisionIn(location_.RunsWithoutDamage(), chosen_)) return absl::OkStatus();
    return Violation("the latest state exists, but is not found", moment.status());
  }
  if (last != 0 && (TimelineOf(*moment) != chosen_ || moment->revision < last))
    return absl::InternalError(
        absl::StrCat("latest gives revision ", moment->revision, ", not ", last));
  return CheckMoment(*moment);
}

absl::Status ArchiveChecks::CheckRevision(const Catalog& catalog, uint64_t timeline,
                                          int64_t revision) {
  const absl::StatusOr<archive::Moment> moment = catalog.Find({.revision = revision});
  if (moment.ok() && moment->revision != revision)
    return absl::InternalError(absl::StrCat("revision ", revision, " gives ", moment->revision));
  if (moment.ok() && TimelineOf(*moment) != chosen_ &&
      RunWith(runs_, chosen_, revision, revision) != nullptr)
    return absl::InternalError(absl::StrCat("revision ", revision, " is of another timeline"));
  if (moment.ok()) return CheckMoment(*moment);
  if (RunWith(runs_, timeline, revision, revision) == nullptr) return absl::OkStatus();
  // A revision that the recovery left behind may belong to the timeline that has lost its bases.
  if (location_.is_damaged() && timeline != chosen_ && revision > model_.LastContinued(timeline) &&
      absl::StrContains(moment.status().message(), "has no base"))
    return absl::OkStatus();
  return Violation(absl::StrCat("revision ", revision, " exists, but is not found"),
                   moment.status());
}

absl::Status ArchiveChecks::CheckTime(const Catalog& catalog, uint64_t timeline, absl::Time time) {
  const std::string subject = "the time " + archive::TimeText(time);
  absl::StatusOr<archive::Moment> moment = catalog.Find({.time = time, .now = now_});
  // The state that is refused for its undated writes is checked too, as --accept-data-loss gives
  // it.
  const bool is_undated = absl::StrContains(moment.status().message(), "did not know their time");
  if (is_undated) moment = catalog.Find({.time = time, .now = now_, .accepts_loss = true});
  ++outcome_.faults[moment.ok() ? "archived-times-compared" : "archived-times-rejected"];
  if (!moment.ok()) {
    if (MayFail(timeline, time, moment.status())) return absl::OkStatus();
    return Violation(subject + " fails without a reason", moment.status());
  }
  const absl::Duration slack = SlackAt(model_, time);
  if (IsSuperseded(TimelineOf(*moment), time - slack))
    return absl::InternalError(subject + " gives the timeline before the recovery");
  const auto [first, last] =
      model_.RevisionsDuring(TimelineOf(*moment), time - slack, time + slack);
  // A member that was catching up has only upper bounds for its times, and a clock that was far
  // ahead gives no better ones.
  const bool is_too_old =
      moment->revision < first &&
      (!is_undated || location_.HasExactTime(moment->series->name, moment->revision + 1, first,
                                             time + kObviousClockError));
  if (is_too_old || (moment->revision > last && !LooksLikeShutdown(*moment, time))) {
    return absl::InternalError(absl::StrCat(subject, " gives revision ", moment->revision,
                                            ", not one of ", first, " to ", last, ". ",
                                            moment->warning));
  }
  return random_.Below(6) == 0 ? CheckMoment(*moment) : absl::OkStatus();
}

bool ArchiveChecks::MayFail(uint64_t timeline, absl::Time time, const absl::Status& failure) const {
  const absl::Duration slack = SlackAt(model_, time) + absl::Seconds(1);
  const auto [first, last] = model_.RevisionsDuring(timeline, time - slack, time + slack);
  // Only the next write shows that a state has lasted.
  const ArchiveLocation::Run* run = RunWith(runs_, timeline, first, last + 1);
  if (run == nullptr || time - slack < run->uploaded) return true;
  // An upper bound does not show that the time comes before a lost file.
  if (absl::IsDataLoss(failure) && location_.HasLateTime(timeline, first, last + 1)) return true;
  // Only its contents show that the time in a name is an upper bound, and not of a wrong clock.
  if (absl::IsFailedPrecondition(failure) &&
      location_.HasCorruptLateSegment(timeline, last, time - slack))
    return true;
  // A clock that is set back at that point leaves the same marks.
  if (absl::IsFailedPrecondition(failure) &&
      location_.StepsBackAfterLateMark(timeline, time - slack, time, absl::Seconds(1)))
    return true;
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
  const bool is_misdated = std::ranges::any_of(
      model_.wrong_clocks, [&](const WrongClock& clock) { return MayHaveDated(clock, from, to); });
  // A late mark is read from the clock long after its write, and ends no earlier doubt either.
  const bool is_undated = location_.HasLateTime(timeline, first, last + 1) &&
                          std::ranges::any_of(model_.wrong_clocks, [&](const WrongClock& clock) {
                            return MayHaveDated(clock, clock.from, now_);
                          });
  if (absl::IsFailedPrecondition(failure))
    return is_misdated || is_undated || HasConfusableClocks(model_, from, to);
  if (is_misdated && absl::StrContains(failure.message(), "do not prove that state")) return true;
  // By the dates, the time may be just before any late mark.
  const bool has_lost_files =
      location_.is_damaged() ||
      RunWith(runs_, timeline, run->first, LastRevisionIn(runs_, timeline)) == nullptr;
  if (is_misdated && has_lost_files && absl::IsDataLoss(failure) &&
      location_.HasLateTime(timeline, run->first, run->last))
    return true;
  // By the dates, the time is before the archive, after it, or in a gap.
  const std::vector<ArchiveLocation::Run> written = location_.RunsWithoutDamage();
  const ArchiveLocation::Run* newest = NewestRunIn(written, chosen_);
  const absl::Time end = std::min(run->end_dated, (newest != nullptr ? newest : run)->end_dated);
  return is_misdated && (absl::IsOutOfRange(failure) || absl::IsDataLoss(failure)) &&
         (time - slack < run->dated || end < time + slack);
}

bool ArchiveChecks::IsSuperseded(uint64_t timeline, absl::Time time) const {
  return timeline != chosen_ && std::ranges::any_of(runs_, [&](const ArchiveLocation::Run& run) {
           return run.timeline == chosen_ && std::max(run.uploaded, run.dated) < time;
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
  const int64_t last =
      run.timeline == chosen_ ? run.last : std::min(run.last, model_.LastContinued(run.timeline));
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
  const uint64_t timeline = TimelineOf(moment);
  if ((timeline != chosen_ && timeline != model_.ParentOf(chosen_)) ||
      !model_.StatesOf(timeline).contains(revision))
    return absl::InternalError(
        absl::StrCat("the cluster never had revision ", revision, " of ", moment.series->name));
  const absl::StatusOr<std::unique_ptr<kv::Store>> store = Restored(files_, moment);
  if (!store.ok()) {
    const ArchiveLocation::Run* run = RunWith(runs_, timeline, revision, revision);
    for (const ArchiveLocation::Run& each : overtaken_) {
      if (each.series == moment.series->name && each.first <= revision && revision <= each.last)
        run = &each;
    }
    const bool lacks_bytes =
        run == nullptr || (location_.HasLostUsers(timeline, revision) &&
                           absl::StrContains(store.status().message(), "changed users"));
    if (lacks_bytes && location_.is_damaged()) return absl::OkStatus();
    // A replay stays within its series, so the user has to name the intact one.
    const auto is_merged = [&](const auto& home) { return home.second == run->series; };
    if (location_.is_damaged() && absl::IsDataLoss(store.status()) &&
        run->series != moment.series->name && std::ranges::none_of(moment.series->homes, is_merged))
      return CheckInSeries(run->series, revision);
    return Violation(absl::StrCat("revision ", revision, " exists, but is not restored"),
                     store.status());
  }
  const ModelPairs* expected = model_.PairsOf(timeline, revision);
  if (expected == nullptr) return absl::OkStatus();
  PINTLE_ASSIGN_OR_RETURN(const ModelPairs pairs, PairsAt(*(*store)->view(), revision));
  ++outcome_.faults["archived-states-compared"];
  if (pairs == *expected) return absl::OkStatus();
  return absl::InternalError(absl::StrCat("the archive has another state at revision ", revision));
}

absl::Status ArchiveChecks::CheckInSeries(const std::string& series, int64_t revision) {
  const std::string subject = absl::StrCat("revision ", revision, " is not found in ", series);
  const absl::StatusOr<Catalog> catalog = Catalog::Open(files_, series);
  if (!catalog.ok()) return Violation(subject, catalog.status());
  const absl::StatusOr<archive::Moment> moment = catalog->Find({.revision = revision});
  if (!moment.ok()) return Violation(subject, moment.status());
  if (moment->series->name != series) return absl::InternalError(subject);
  return CheckMoment(*moment);
}

absl::Status CheckRemovals(const ArchiveModel& model,
                           const std::vector<ArchiveLocation::Run>& before,
                           const std::vector<ArchiveLocation::Run>& after, absl::Time kept_since) {
  for (const ArchiveLocation::Run& run : before) {
    const int64_t kept = model.RevisionsDuring(run.timeline, kept_since, kept_since).second;
    // Behind a partition, an idle predecessor looks like one that is gone.
    const bool has_ended = kept == model.StatesOf(run.timeline).rbegin()->first &&
                           std::ranges::any_of(after, [&](const auto& each) {
                             return model.ParentOf(each.timeline) == run.timeline;
                           });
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
