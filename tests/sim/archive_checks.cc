#include "tests/sim/archive_checks.h"

#include <algorithm>
#include <memory>
#include <set>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "base/advice.h"
#include "base/status_macros.h"
#include "kv/record/memory_backend.h"
#include "server/archive/reader/archived_changes.h"
#include "server/archive/reader/fold.h"
#include "tests/sim/archive_change_checks.h"

namespace pintle::sim {
namespace {

namespace archive = server::archive;

absl::Status Violation(const std::string& what, const absl::Status& why) {
  return why.ok() ? why : absl::InternalError(absl::StrCat(what, ": ", why.message()));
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

// What `archive list` may call the run: its series, or a leaf in that.
std::vector<std::string> NamesOf(const ArchiveLocation::Run& run, const ArchiveLocation& location,
                                 const History& history) {
  std::vector<std::string> names = {run.series};
  for (const ArchiveLocation::Upload* file : location.FilesOf(run.series)) {
    const std::string leaf =
        absl::StrCat(run.series, ".", absl::Hex(file->name.epoch_id, absl::kZeroPad16));
    // A run of a clone may end before the fork, and so be a part of both leaves.
    if ((history.Has(*file->end) || file->time > run.end->time) &&
        std::ranges::count(names, leaf) == 0)
      names.push_back(leaf);
  }
  return names;
}

}  // namespace

absl::Status ArchiveChecks::CheckCurrent(const std::string& series) {
  PINTLE_ASSIGN_OR_RETURN(const Catalog catalog, Catalog::Open(files_, series));
  PINTLE_ASSIGN_OR_RETURN(const Moment moment, catalog.Find({}));
  PINTLE_ASSIGN_OR_RETURN(const std::unique_ptr<kv::Store> store, Restored(files_, moment));
  const LogPoint& end = history_.end();
  if (moment.revision != end.revision || PairsOf(*store->view()).value() != *end.pairs)
    return absl::InternalError("the newest state of " + series + " is not its cluster's");
  const std::string unrevised = UnrevisedStateOf(*store->view());
  // A damaged file may have had the only record of a lease without keys.
  const auto users = [](const std::string& text) { return text.substr(0, text.find(", lease")); };
  if (is_damaged_ ? users(unrevised) == users(*end.unrevised) : unrevised == *end.unrevised)
    return absl::OkStatus();
  return absl::InternalError(absl::StrCat("the newest state of ", series, " has ", unrevised,
                                          " instead of ", *end.unrevised));
}

absl::Status ArchiveChecks::CheckSample(bool owns_series) {
  if (runs_.empty()) return absl::OkStatus();
  const Run& newest = runs_.back();
  // Another history has all that this one has archived, and has gone on from there.
  const auto continues = [&](const ArchiveLocation::Upload* file) {
    return !history_.Has(*file->end) && file->writer->Has(*newest.end->end);
  };
  // If a clone has lost its own series, the name of the shared one still means the original.
  const bool is_originals = is_damaged_ && history_.kind == History::Kind::kCloned &&
                            deps_.location.IsShared(newest.series, history_);
  if (is_originals || ((!owns_series || is_damaged_) &&
                       std::ranges::any_of(deps_.location.FilesOf(newest.series), continues)))
    return CheckInOwnSeries(newest, newest.last);
  absl::Status found;
  for (const std::string& name : NamesOf(newest, deps_.location, history_)) {
    const absl::StatusOr<Catalog> catalog = Catalog::Open(files_, name);
    const absl::Status latest = catalog.ok() ? CheckLatest(*catalog) : catalog.status();
    // If that is refused with good reason, nothing shows which history the name means.
    if (latest.ok() && deps_.location.IsShared(newest.series, history_) && !catalog->Find({}).ok())
      return absl::OkStatus();
    if (latest.ok()) return Violation("in " + name, CheckCatalog(*catalog));
    found.Update(Violation("in " + name, latest));
    if (owns_series && !is_damaged_) break;
  }
  return found;
}

absl::Status ArchiveChecks::CheckUnnamed(bool may_ask) {
  if (runs_.empty()) return absl::OkStatus();
  const absl::StatusOr<Catalog> catalog = Catalog::Open(files_, "");
  if (catalog.ok()) return Violation("without --series", CheckLatest(*catalog));
  // Nothing shows whose series it is if its files are corrupt.
  if ((may_ask || is_damaged_) && absl::StrContains(base::AdviceOf(catalog.status()), "--series"))
    return absl::OkStatus();
  return Violation("the archive cannot be opened without --series", catalog.status());
}

absl::Status ArchiveChecks::CheckLatest(const Catalog& catalog) {
  const int64_t last = runs_.back().last;
  const absl::StatusOr<Moment> moment = catalog.Find({});
  if (!moment.ok()) {
    // Damage has taken later revisions, or the base for them was never finished.
    if (last < deps_.location.LastRevisionOf(history_)) return absl::OkStatus();
    return Violation("the latest state exists, but is not found", moment.status());
  }
  if (moment->revision < last)
    return absl::InternalError(
        absl::StrCat("latest gives revision ", moment->revision, ", not ", last));
  return CheckMoment(*moment, history_);
}

absl::Status ArchiveChecks::CheckCatalog(const Catalog& catalog) {
  constexpr int kRevisions = 4;
  constexpr int kTimes = 24;
  std::set<int64_t> revisions;
  for (const Run& run : runs_) {
    revisions.insert({run.first, run.last, run.last + 1});
    if (MustReach(run)) PINTLE_RETURN_IF_ERROR(CheckChanges(catalog, run));
  }
  for (int i = 0; i < kRevisions; ++i)
    revisions.insert(history_.log[deps_.random.Below(history_.log.size())]->revision);
  for (const int64_t revision : revisions) PINTLE_RETURN_IF_ERROR(CheckRevision(catalog, revision));
  for (int i = 0; i < kTimes; ++i) {
    const absl::Time time = DrawTime();
    PINTLE_RETURN_IF_ERROR(
        Violation("the time " + archive::TimeText(time), CheckTime(catalog, time)));
  }
  return absl::OkStatus();
}

// Other series may have to be named: a false start, or the original of a clone.
bool ArchiveChecks::MustReach(const Run& run) const {
  if (run.series == runs_.back().series) return true;
  if (!IsRecovered() || is_damaged_ || runs_.back().end->writer != &history_) return false;
  const ArchiveLocation::Runs earlier = deps_.location.RunsOf(*history_.parent);
  return !earlier.empty() && run.series == earlier.back().series;
}

absl::Status ArchiveChecks::CheckRevision(const Catalog& catalog, int64_t revision) {
  const absl::StatusOr<Moment> moment = catalog.Find({.revision = revision});
  if (moment.ok() && moment->revision != revision)
    return absl::InternalError(absl::StrCat("revision ", revision, " gives ", moment->revision));
  // The writes that a recovery has left behind can be asked for too.
  const bool is_left_behind = IsRecovered() && RunWith(runs_, revision) == nullptr &&
                              history_.parent->Find(revision) != nullptr;
  if (moment.ok()) return CheckMoment(*moment, is_left_behind ? *history_.parent : history_);
  for (const Run& run : runs_) {
    if (run.Has(revision) && MustReach(run))
      return Violation(absl::StrCat("revision ", revision, " exists, but is not found"),
                       moment.status());
  }
  const Run* const run = RunWith(runs_, revision);
  return run == nullptr ? absl::OkStatus() : CheckInOwnSeries(*run, revision);
}

absl::Status ArchiveChecks::CheckInOwnSeries(const Run& run, int64_t revision) {
  absl::Status found;
  for (const std::string& name : NamesOf(run, deps_.location, history_)) {
    const absl::StatusOr<Catalog> catalog = Catalog::Open(files_, name);
    const absl::StatusOr<Moment> moment =
        catalog.ok() ? catalog->Find({.revision = revision}) : catalog.status();
    const absl::Status restored = moment.ok() ? CheckMoment(*moment, history_) : moment.status();
    if (restored.ok()) return restored;
    found.Update(restored);
  }
  return Violation(absl::StrCat("revision ", revision, " of ", run.series), found);
}

absl::Status ArchiveChecks::CheckChanges(const Catalog& catalog, const Run& run) {
  if (run.last == run.first) return absl::OkStatus();
  const auto after = static_cast<int64_t>(deps_.random.Between(run.first, run.last - 1));
  const int64_t through =
      std::min(run.last, after + static_cast<int64_t>(deps_.random.Between(1, 150)));
  deps_.outcome.faults["archived-changes-compared"] += through - after;
  const archive::ArchivedChanges source(files_, catalog, /*parallel_reads=*/0);
  return Violation(absl::StrCat("revisions ", after + 1, " to ", through),
                   CheckArchivedChanges(source, history_, after, through, deps_.random));
}

absl::Status ArchiveChecks::CheckMoment(const Moment& moment, const History& history,
                                        Bounds bounds) {
  const int64_t revision = moment.revision;
  const std::string subject = absl::StrCat("revision ", revision);
  const LogPoint* const written = history.Find(revision);
  if (written == nullptr) return absl::InternalError(subject + " is of another history");
  const auto run = std::ranges::find_if(runs_, [&](const Run& each) {
    return each.Has(revision) && moment.series->name.starts_with(each.series);
  });
  const absl::StatusOr<std::unique_ptr<kv::Store>> store = Restored(files_, moment);
  if (!store.ok()) {
    const bool lacks_users = deps_.location.HasLostUsers(revision) &&
                             absl::StrContains(store.status().message(), "changed users");
    const bool is_time =
        absl::InfinitePast() < moment.until && moment.until < absl::InfiniteFuture();
    // The lineage takes only a part of an earlier series. By its name, it has more bases.
    if (is_damaged_ && (run == runs_.end() || lacks_users || (is_time && !MustReach(*run))))
      return absl::OkStatus();
    // A wrong clock can also leave open which users a time means.
    if (is_time && absl::IsFailedPrecondition(store.status()) && MayRefuse(moment.until))
      return absl::OkStatus();
    return Violation(subject + " exists, but is not restored", store.status());
  }
  ++deps_.outcome.faults["archived-states-compared"];
  if (PairsOf(*(*store)->view()).value() != *written->pairs)
    return absl::InternalError("the archive has another state at " + subject);
  // The first base may be from after the point.
  if (is_damaged_ || run == runs_.end() || revision <= run->first) return absl::OkStatus();
  // A longer history has this one's last revision too, with later users.
  if (revision == history.end().revision && !history.end().next.empty()) return absl::OkStatus();
  ++deps_.outcome.faults["archived-users-compared"];
  const std::string unrevised = UnrevisedStateOf(*(*store)->view());
  const size_t first = std::max(bounds.first, written->index());
  for (size_t i = first; i <= std::min(bounds.last, history.end().index()); ++i) {
    if (history.log[i]->revision == revision && *history.log[i]->unrevised == unrevised)
      return absl::OkStatus();
  }
  return absl::InternalError(
      absl::StrCat(subject, " has ", unrevised, " instead of ", *history.log[first]->unrevised));
}

RemovalCheck::RemovalCheck(const ArchiveModel& model, const ArchiveLocation& location)
    : model_(model), location_(location) {
  for (const History& history : model.histories()) before_.push_back(location.RunsOf(history));
}

absl::Status RemovalCheck::Check(const History& remover, const std::vector<std::string>& paths,
                                 absl::Time kept_since) const {
  for (size_t i = 0; i < before_.size(); ++i) {
    const History& history = model_.histories()[i];
    const bool has_ended = location_.LastUploadBy(history) < kept_since;
    if (&history != &remover && has_ended &&
        ((remover.kind == History::Kind::kRecovered && remover.parent == &history) ||
         before_[i].empty() || remover.Has(*before_[i].back().end->end)))
      continue;
    for (const std::string& path : paths) {
      const ArchiveLocation::Upload* const file = location_.Find(path);
      if (file != nullptr && file->writer == &history && file->end != nullptr &&
          !remover.Has(*file->end))
        return absl::InternalError("retention has removed another history's " + path);
    }
    // The last archived state of a history stays, however old it is.
    int64_t kept = before_[i].empty() ? 0 : before_[i].back().last;
    const auto young =
        std::ranges::lower_bound(history.log, kept_since, {}, &LogPoint::first_applied);
    if (young != history.log.end())
      kept = std::min(kept, history.log[std::max<size_t>((*young)->index(), 1) - 1]->revision);
    const ArchiveLocation::Runs after = location_.RunsOf(history);
    for (const ArchiveLocation::Run& run : before_[i]) {
      for (int64_t revision = std::max(run.first, kept); revision <= run.last; ++revision) {
        if (RunWith(after, revision) == nullptr)
          return absl::InternalError(absl::StrCat("retention has removed revision ", revision,
                                                  " of ", run.series, ", which history ", i,
                                                  " needs"));
      }
    }
  }
  return absl::OkStatus();
}

}  // namespace pintle::sim
