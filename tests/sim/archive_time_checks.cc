// The part of ArchiveChecks that judges `--at TIME`: it gives every write that was acknowledged
// before that time and none that was sent more than 10 ms after it, or lists the candidates.
#include <algorithm>
#include <string>
#include <string_view>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "base/advice.h"
#include "tests/sim/archive_checks.h"

namespace pintle::sim {
namespace {

constexpr absl::Duration kPromisedPrecision = absl::Milliseconds(10);
// A capture takes a while from the quorum's response to the file's date.
constexpr absl::Duration kCaptureTakes = absl::Milliseconds(200);

// The lowest and the highest revision that a refusal offers. {0, -1}: it has none.
std::pair<int64_t, int64_t> CandidatesIn(const absl::Status& refusal) {
  const std::string text = absl::StrCat(refusal.message(), " ", base::AdviceOf(refusal));
  const std::vector<std::string> words = absl::StrSplit(text, absl::ByAnyChar(" \n.,"));
  std::vector<int64_t> revisions;
  if (absl::StrContains(text, "before the archive begins")) revisions.push_back(0);
  for (size_t i = 1; i < words.size(); ++i) {
    if (int64_t revision = 0; words[i - 1] == "--at" && absl::SimpleAtoi(words[i], &revision))
      revisions.push_back(revision);
  }
  if (revisions.empty()) return {0, -1};
  return {std::ranges::min(revisions), std::ranges::max(revisions)};
}

// A raised revision has the state of the last write before it.
int64_t LastWriteThrough(const History& history, size_t index) {
  while (index > 0 && !history.log[index]->is_write) --index;
  return history.log[index]->revision;
}

}  // namespace

ArchiveChecks::Bounds ArchiveChecks::BoundsAt(const History& history, absl::Time time) {
  Bounds bounds;
  for (const LogPoint* point : history.log) {
    if (point->sent > time + kPromisedPrecision) break;
    bounds.last = point->index();
    if (point->first_applied < time) bounds.first = point->index();
  }
  return bounds;
}

// Most are just inside the promise, on one side or the other.
absl::Time ArchiveChecks::DrawTime() {
  const LogPoint& point = *history_.log[deps_.random.Between(1, history_.end().index())];
  const absl::Duration unit = absl::Milliseconds(1);
  const uint64_t kind = deps_.random.Below(4);
  absl::Time time = point.first_applied + unit;
  if (kind == 0 && point.sent != absl::InfinitePast())
    time = point.sent - kPromisedPrecision - unit;
  const absl::Time first = history_.log[1]->first_applied;
  if (kind == 1) time = first + (deps_.now - first) * deps_.random.Below(1001) / 1000;
  return absl::FromUnixMillis(absl::ToUnixMillis(time));
}

// Until a recovered cluster has a base, a time may also mean the cluster that it replaces.
std::vector<const History*> ArchiveChecks::HistoriesAt(absl::Time time) const {
  const bool has_begun = std::ranges::any_of(runs_, [&](const Run& run) {
    return run.base->writer == &history_ && run.base->time < time;
  });
  if (!IsRecovered() || has_begun) return {&history_};
  return {&history_, history_.parent};
}

// The run that has the state of that time for certain. Null: there is none.
const ArchiveChecks::Run* ArchiveChecks::RunAt(absl::Time time) const {
  const Bounds bounds = BoundsAt(history_, time);
  for (const Run& run : runs_) {
    // Only the next write, or a file from after a quorum's answer, shows that a state has lasted.
    const bool is_confirmed =
        !is_damaged_ && run.end->writer == &history_ && time + kCaptureTakes < run.confirmed;
    if (MustReach(run) && run.first < history_.log[bounds.first]->revision &&
        (history_.log[bounds.last]->revision < run.last || is_confirmed))
      return &run;
  }
  return nullptr;
}

bool ArchiveChecks::MayMislead(absl::Time time) const {
  const Run* const run = is_damaged_ ? nullptr : RunAt(time);
  if (run == nullptr)
    return deps_.clocks.MayMislead(time, absl::InfiniteFuture(), absl::InfinitePast());
  return deps_.clocks.MayMislead(time, history_.Find(run->first + 1)->first_applied,
                                 history_.Find(run->last)->first_applied);
}

// A leader's doubt concerns only the times up to the next exact ones. At the start of a series, it
// concerns all earlier ones too.
bool ArchiveChecks::MayRefuse(absl::Time time) const {
  constexpr absl::Duration kLongestCommit = absl::Seconds(5);
  const Bounds bounds = BoundsAt(history_, time);
  const LogPoint* const before = history_.Find(LastWriteThrough(history_, bounds.first));
  const LogPoint* const after = history_.Find(history_.log[bounds.last]->revision + 1);
  const bool begins_in_doubt = std::ranges::any_of(runs_, [&](const Run& run) {
    return IsRecovered() && run.base->writer == &history_ && time < run.base->time &&
           std::ranges::any_of(deps_.location.FilesOf(run.series), [](const auto* file) {
             return file->name.error > absl::ZeroDuration();
           });
  });
  return deps_.clocks.has_misdated() || begins_in_doubt ||
         deps_.clocks.HasDoubted(before->first_applied - kLongestCommit,
                                 after == nullptr ? absl::InfiniteFuture() : after->first_applied);
}

absl::Status ArchiveChecks::CheckTime(const Catalog& catalog, absl::Time time) {
  if (MayMislead(time)) {
    ++deps_.outcome.faults["archived-times-excused"];
    return absl::OkStatus();
  }
  const absl::StatusOr<Moment> moment = catalog.Find({.time = time, .now = deps_.now});
  if (!moment.ok()) return CheckRefusal(moment.status(), time);
  ++deps_.outcome.faults["archived-times-compared"];
  absl::Status found;
  for (const History* history : HistoriesAt(time)) {
    const Bounds bounds = BoundsAt(*history, time);
    const int64_t first = LastWriteThrough(*history, bounds.first);
    const int64_t last = history->log[bounds.last]->revision;
    if (first > moment->revision || moment->revision > last || !history->Find(moment->revision)) {
      found.Update(absl::InternalError(absl::StrCat("it gives revision ", moment->revision,
                                                    ", not one of ", first, " to ", last)));
      continue;
    }
    // A restore costs much more than a search.
    const LogPoint& point = *history->log[bounds.first];
    if (point.is_write && deps_.random.Below(8) != 0) return absl::OkStatus();
    const bool is_exact = !MayRefuse(time) && point.revision <= moment->revision;
    const absl::Status restored =
        CheckMoment(*moment, *history, is_exact ? bounds : Bounds{0, SIZE_MAX});
    if (restored.ok()) return restored;
    found = restored;
  }
  return found;
}

absl::Status ArchiveChecks::CheckRefusal(const absl::Status& refusal, absl::Time time) {
  const auto violation = [&](const char* what) {
    return absl::InternalError(absl::StrCat(what, refusal.message(), " ", base::AdviceOf(refusal)));
  };
  if (RunAt(time) == nullptr) {
    ++deps_.outcome.faults["archived-times-missing"];
    return absl::OkStatus();
  }
  ++deps_.outcome.faults["archived-times-refused"];
  if (!MayRefuse(time)) return violation("it is refused without a reason: ");
  // A recovered cluster whose clock was behind claims the times before it.
  const auto is_recovery = [&](const Run& run) {
    return run.base->writer == &history_ && time < run.base->time &&
           std::min(run.base->name.time, run.end->name.time) < time;
  };
  if (IsRecovered() && std::ranges::any_of(runs_, is_recovery)) return absl::OkStatus();
  const auto [lowest, highest] = CandidatesIn(refusal);
  for (const History* history : HistoriesAt(time)) {
    const Bounds bounds = BoundsAt(*history, time);
    if (lowest <= history->log[bounds.last]->revision &&
        highest >= LastWriteThrough(*history, bounds.first))
      return absl::OkStatus();
  }
  return violation("its state is not among the candidates: ");
}

}  // namespace pintle::sim
