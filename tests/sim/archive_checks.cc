#include "tests/sim/archive_checks.h"

#include <algorithm>
#include <memory>
#include <optional>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "base/status_macros.h"
#include "kv/auth/auth_record.h"
#include "kv/record/memory_backend.h"
#include "server/archive/reader/fold.h"

namespace pintle::sim {
namespace {

namespace archive = server::archive;

// Longer than a member takes from applying a write to its next turn.
constexpr absl::Duration kObservedWithin = absl::Seconds(1);

absl::StatusOr<std::string> PairsAt(const kv::ReadView& view, int64_t revision) {
  PINTLE_ASSIGN_OR_RETURN(const kv::RangeResult all,
                          view.Range({.range = AllKeys(), .revision = revision}));
  std::string pairs;
  for (const kv::EncodedKeyValue& pair : all.kvs) pairs += std::string_view(*pair);
  return pairs;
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

absl::Status ArchiveChecks::Observe(const SimMember& machine) {
  const std::shared_ptr<const kv::ReadView> view = machine.member().view();
  const server::replica::Standing standing = machine.member().timelines().standing();
  if (!standing.is_complete) return absl::OkStatus();
  int64_t& observed = observed_[{standing.timeline.id, machine.place()}];
  for (int64_t revision =
           std::max({observed + 1, view->compact_revision(), standing.timeline.first_revision});
       revision <= view->revision(); observed = revision++) {
    PINTLE_ASSIGN_OR_RETURN(const std::string pairs, PairsAt(*view, revision));
    const absl::Time now = machine.clock().WallTime();
    // One that was applied just before a crash is first seen after the restart.
    const State fresh{pairs,
                      machine.member().in_step() ? now - kObservedWithin : absl::InfinitePast()};
    if (states_.try_emplace({standing.timeline.id, revision}, fresh).first->second.pairs != pairs)
      return absl::InternalError(absl::StrCat("two members differ at revision ", revision));
  }
  return absl::OkStatus();
}

absl::Status ArchiveChecks::CheckMoment(const archive::ArchiveFiles& files,
                                        const archive::Moment& moment) {
  PINTLE_ASSIGN_OR_RETURN(const std::unique_ptr<kv::Store> store, Restored(files, moment));
  const auto state =
      states_.find({*archive::TimelineOfSeries(moment.series->name), moment.revision});
  if (state == states_.end()) return absl::OkStatus();  // compacted in the batch that wrote it
  PINTLE_ASSIGN_OR_RETURN(const std::string pairs, PairsAt(*store->view(), moment.revision));
  ++compared_;
  if (pairs != state->second.pairs)
    return absl::InternalError(
        absl::StrCat("the archive has another state at revision ", moment.revision));
  if (moment.until < state->second.earliest)
    return absl::InternalError(
        absl::StrCat("the archive has revision ", moment.revision, " too early"));
  return absl::OkStatus();
}

absl::Status ArchiveChecks::CheckSeries(const archive::ArchiveFiles& files,
                                        const std::string& series, SimRandom& random) {
  constexpr int kSamples = 12;
  PINTLE_ASSIGN_OR_RETURN(const archive::Catalog catalog, archive::Catalog::Open(files, series));
  const std::vector<archive::Interval>& intervals = catalog.series().intervals;
  const archive::FileName& first = intervals.front().base;
  const archive::FileName& last = intervals.back().end;
  std::vector<archive::When> samples;
  for (const archive::Interval& interval : intervals) {
    samples.insert(samples.end(), {{interval.base.last}, {interval.end.last}});
    if (interval.end.last < last.last) samples.push_back({interval.end.last + 1});
  }
  for (int i = 0; i < kSamples; ++i) {
    samples.push_back(
        {first.last + static_cast<int64_t>(random.Below(last.last - first.last + 1))});
    samples.push_back({.time = first.time + (last.time - first.time) * random.Below(1001) / 1000});
  }
  for (const archive::When& when : samples) {
    const absl::StatusOr<archive::Moment> moment = catalog.Find(when);
    const auto has = [&](const archive::Interval& each) {
      return when.time ? each.base.time <= *when.time && *when.time <= each.end.time
                       : each.base.last <= *when.revision && *when.revision <= each.end.last;
    };
    if (moment.ok()) {
      PINTLE_RETURN_IF_ERROR(CheckMoment(files, *moment));
    } else if (std::ranges::any_of(intervals, has) && (!when.time || intervals.size() == 1)) {
      return moment.status();  // next to a gap, a late member's times may overlap the next interval
    }
  }
  return absl::OkStatus();
}

absl::Status ArchiveChecks::CheckNewest(const archive::ArchiveFiles& files,
                                        const std::string& series, const kv::ReadView& view) {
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
