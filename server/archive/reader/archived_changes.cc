#include "server/archive/reader/archived_changes.h"

#include <algorithm>
#include <iterator>
#include <string>
#include <string_view>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/status_macros.h"
#include "server/archive/format/envelope.h"
#include "server/replica/author.h"

namespace pintle::server::archive {
namespace {

SeriesWalk ForwardWalk(SeriesWalk::Dependencies deps, const KeyFilter& keys, VisitChange visit,
                       const std::string& command = "") {
  const auto wants = [&keys, command, key = CommandKey(command)](const ListedKey& listed) {
    return keys(listed.key) ||
           (!command.empty() &&
            (listed.author.empty() ? listed.key == key
                                   : CommandIdOf(replica::DecodeAuthor(listed.author)) == command));
  };
  return {deps, SeriesWalk::Order::kForward, wants,
          [visit = std::move(visit)](const Change& change) -> absl::StatusOr<bool> {
            PINTLE_RETURN_IF_ERROR(visit(change));
            return true;
          }};
}

// A restore skips revisions, in which nothing was written. But the archive may lack the last writes
// before it, and retention removes the first ones after it.
bool AreSkipped(Revisions missing, const Moment& previous, const Moment& next) {
  const int64_t reached = std::min(missing.after, previous.revision);
  return next.series->origin.ok() &&
         missing.last <= next.series->origin->timeline.LastRevisionWithStateOf(reached);
}

}  // namespace

// For the last record of each key, from the newest to the oldest.
struct ArchivedChanges::Search {
  SeriesWalk Walk(SeriesWalk::Dependencies deps) {
    return {
        deps, SeriesWalk::Order::kLastRecords,
        [this](const ListedKey& listed) { return keys(listed.key) && !seen.contains(listed.key); },
        [this](const Change& change) {
          seen.emplace(change.pair.key);
          if (!change.id.tombstone) values.emplace(change.pair.key, CopyOf(change.pair));
          return seen.size() < count;
        }};
  }

  absl::Status InBase(SeriesWalk::Dependencies deps, const FileName& base, int64_t revision) {
    SeriesWalk walk = Walk(deps);
    PINTLE_RETURN_IF_ERROR(walk.ReadBase(base, {0, revision}).status());
    return walk.damage();
  }

  KeyFilter keys;
  size_t count = SIZE_MAX;  // of the keys
  KeySet seen{};
  Values values{};
};

absl::StatusOr<Extent> ArchivedChanges::ReadChanges(const ChangeQuery& query,
                                                    const VisitChange& visit) const {
  const std::vector<Moment> generations = Generations();
  Extent extent;
  int64_t reached = query.after;
  const Moment* previous = nullptr;
  for (const Moment& each : generations) {
    if (reached < std::min(each.base.last, query.through)) {
      if (!extent.rest.ok()) files_.Warn(std::string(extent.rest.message()));
      PINTLE_RETURN_IF_ERROR(
          CrossToBase(previous, each, {query.keys, reached, query.through}, visit, extent));
      reached = each.base.last;
    }
    SeriesWalk walk = ForwardWalk(Of(*each.series), query.keys, visit, query.command);
    const int64_t last = std::min(each.revision, query.through);
    PINTLE_ASSIGN_OR_RETURN(const Revisions hole, walk.ReadLog({reached, last}));
    extent.rest = walk.damage();
    reached = extent.rest.ok() ? std::max(reached, last) : hole.after;
    previous = &each;
    if (each.revision >= query.through && extent.rest.ok()) break;
  }
  if (previous == nullptr) return extent;
  extent.last_revision = std::min({reached, query.through, previous->revision});
  PINTLE_ASSIGN_OR_RETURN(extent.last_time, TimeOf(*previous, extent.last_revision));
  const Series& series = *previous->series;
  if (!extent.rest.ok() && reached == series.newest().last)  // this names the missing file
    extent.rest = catalog_.CheckNothingFollows(series, series.newest());
  if (reached < query.through) extent.rest.Update(catalog_.rest());
  return extent;
}

// No segments lead from `query.after` to the base of `next`.
absl::Status ArchivedChanges::CrossToBase(const Moment* previous, const Moment& next,
                                          const ChangeQuery& query, const VisitChange& visit,
                                          Extent& extent) const {
  const FileName& base = next.base;
  KeySet in_base;
  SeriesWalk walk = ForwardWalk(Of(*next.series), query.keys, [&](const Change& change) {
    if (previous != nullptr) in_base.emplace(change.pair.key);
    return change.id.revision.main > query.after ? visit(change) : absl::OkStatus();
  });
  PINTLE_ASSIGN_OR_RETURN(const int64_t first_readable, walk.ReadBase(base, {0, query.through}));
  if (!walk.damage().ok()) {
    files_.Warn(std::string(walk.damage().message()));
    extent.gaps.push_back({query.after, base.last});
    return absl::OkStatus();
  }
  if (previous == nullptr || first_readable <= query.after) return absl::OkStatus();
  if (!AreSkipped({query.after, first_readable}, *previous, next))
    extent.gaps.push_back({query.after, base.last});
  if (query.through < base.last) return absl::OkStatus();
  Search vanished{[&](std::string_view key) { return query.keys(key) && !in_base.contains(key); }};
  const absl::Status searched = SearchAt(query.after, vanished);
  if (!IsUnusableFile(searched)) PINTLE_RETURN_IF_ERROR(searched);
  Change deletion{.id = {{base.last, INT32_MAX}, /*tombstone=*/true}, .time = base.time};
  for (const auto& [key, value] : vanished.values) {
    deletion.pair = {.key = key, .mod_revision = base.last};
    const std::string encoded = kv::EncodeKeyValue(deletion.pair);
    deletion.encoded = encoded;
    PINTLE_RETURN_IF_ERROR(visit(deletion));
    ++deletion.id.revision.sub;
  }
  return absl::OkStatus();
}

absl::StatusOr<Extent> ArchivedChanges::ReadBackward(const ChangeQuery& query, bool only_deletions,
                                                     const VisitEarlier& visit) const {
  const auto wants = [&](const ListedKey& listed) {
    return (listed.has_deletion || !only_deletions) && query.keys(listed.key);
  };
  const Revisions wanted{query.after, query.through};
  std::vector<Moment> earlier = Generations();
  Extent extent;
  while (!earlier.empty()) {
    const Moment each = std::move(earlier.back());
    earlier.pop_back();
    SeriesWalk walk(Of(*each.series), SeriesWalk::Order::kBackward, wants, visit);
    PINTLE_RETURN_IF_ERROR(
        ReadLogBackward(walk, wanted.Within({each.base.last, each.revision}), extent));
    if (walk.is_stopped()) break;
    const Revisions gap{earlier.empty() ? 0 : earlier.back().revision, each.base.last};
    if (wanted.Within(gap).empty()) continue;
    PINTLE_ASSIGN_OR_RETURN(const int64_t first_readable,
                            walk.ReadBase(each.base, wanted.Within(gap)));
    if (walk.is_stopped()) break;
    if (!walk.damage().ok()) files_.Warn(std::string(walk.damage().message()));
    if (!earlier.empty() && first_readable > gap.after &&
        !AreSkipped({gap.after, first_readable}, earlier.back(), each))
      extent.gaps.push_back({gap.after, gap.last});
  }
  return extent;
}

absl::Status ArchivedChanges::ReadLogBackward(SeriesWalk& walk, Revisions range,
                                              Extent& extent) const {
  while (true) {
    PINTLE_ASSIGN_OR_RETURN(Revisions hole, walk.ReadLog(range));
    if (walk.damage().ok()) return absl::OkStatus();
    files_.Warn(std::string(walk.damage().message()));
    if (IsKeyError(walk.damage())) hole.after = range.after;  // the earlier files have that key too
    extent.gaps.push_back({hole.after, hole.last});
    range.last = hole.after;
  }
}

absl::Status ArchivedChanges::CheckWorthSearching(const KeyFilter& keys, int64_t through) const {
  std::vector<Moment> generations = Generations();
  std::erase_if(generations, [&](const Moment& each) { return each.base.last > through; });
  PINTLE_ASSIGN_OR_RETURN(const std::optional<FileName> costly, NewestCostlySegment(generations));
  if (!costly) return absl::OkStatus();
  bool has_found = false;
  const auto stop = [&](const Change&) {
    has_found = true;
    return false;
  };
  const auto wants = [&](const ListedKey& listed) { return keys(listed.key); };
  PINTLE_RETURN_IF_ERROR(
      ReadBackward({keys, costly->last, through}, /*only_deletions=*/false, stop).status());
  for (auto each = generations.rbegin(); each != generations.rend() && !has_found; ++each) {
    SeriesWalk walk(Of(*each->series), SeriesWalk::Order::kBackward, wants, stop);
    PINTLE_RETURN_IF_ERROR(walk.ReadBase(each->base, {0, through}).status());
    if (!walk.damage().ok()) return absl::OkStatus();  // it may have had the key
  }
  if (has_found) return absl::OkStatus();
  return absl::NotFoundError(
      absl::StrCat("Up to ", PointText(*costly),
                   ", the archive lacks an index, so only its bases were searched."));
}

// The last generation does not count: only all of it tells which keys exist.
absl::StatusOr<std::optional<FileName>> ArchivedChanges::NewestCostlySegment(
    const std::vector<Moment>& generations) const {
  constexpr size_t kMaxUnindexedSegments = 720;  // an hour
  size_t allowed = kMaxUnindexedSegments;
  for (int64_t i = std::ssize(generations) - 2; i >= 0; --i) {
    const Moment& each = generations[i];
    PINTLE_ASSIGN_OR_RETURN(
        const std::vector<FileName> segments,
        Of(*each.series).indexes.UnindexedSegments({each.base.last, each.revision}));
    if (segments.size() > allowed) return segments[segments.size() - allowed - 1];
    allowed -= segments.size();
  }
  return std::nullopt;
}

absl::StatusOr<Values> ArchivedChanges::ValuesAt(int64_t revision, const KeyFilter& keys) const {
  Search search{keys};
  PINTLE_RETURN_IF_ERROR(SearchAt(revision, search));
  return std::move(search.values);
}

absl::StatusOr<Values> ArchivedChanges::ValuesIn(const Moment& moment,
                                                 const KeyFilter& keys) const {
  Search search{keys};
  PINTLE_RETURN_IF_ERROR(SearchIn(*moment.series, moment.revision, search));
  return std::move(search.values);
}

absl::Status ArchivedChanges::AddValuesOf(int64_t revision, const KeySet& keys,
                                          Values& values) const {
  Search search{[&](std::string_view key) { return keys.contains(key); }, keys.size()};
  absl::Status searched = SearchAt(revision, search);
  values.merge(search.values);
  return searched;
}

absl::Status ArchivedChanges::SearchAt(int64_t revision, Search& search) const {
  const std::vector<Moment> generations = Generations();
  const auto next = std::ranges::find_if(
      generations, [&](const Moment& each) { return each.base.last > revision; });
  if (next == generations.begin()) return search.InBase(Of(*next->series), next->base, revision);
  const Moment& own = *std::prev(next);
  if (revision > own.revision && next != generations.end()) {
    PINTLE_RETURN_IF_ERROR(search.InBase(Of(*next->series), next->base, revision));
    if (CanRestore(*next->series, next->base, revision)) return absl::OkStatus();
  }
  return SearchIn(*own.series, std::min(revision, own.revision), search);
}

// Past a damaged base, it goes on to the one before. The next base may have the revision too.
absl::Status ArchivedChanges::SearchIn(const Series& series, int64_t revision,
                                       Search& search) const {
  const auto next = std::ranges::upper_bound(series.bases, revision, {}, &FileName::last);
  SeriesWalk walk = search.Walk(Of(series));
  absl::Status damage;
  int64_t reached = revision;
  for (auto base = std::make_reverse_iterator(next); base != series.bases.rend(); ++base) {
    PINTLE_RETURN_IF_ERROR(walk.ReadLog({base->last, reached}).status());
    damage.Update(walk.damage());
    if (!walk.damage().ok()) break;
    if (!walk.is_stopped()) PINTLE_RETURN_IF_ERROR(walk.ReadBase(*base, {0, revision}).status());
    if (walk.damage().ok()) return absl::OkStatus();
    damage.Update(walk.damage());
    reached = base->last;
  }
  if (next != series.bases.end() && CanRestore(series, *next, revision))
    return search.InBase(Of(series), *next, revision);
  damage.Update(absl::DataLossError(absl::StrCat("no base restores revision ", revision)));
  return damage;
}

bool ArchivedChanges::CanRestore(const Series& series, const FileName& base,
                                 int64_t revision) const {
  const absl::StatusOr<Contents> head = files_.Read(series.Path(base));
  return head.ok() && head->first_readable <= revision;
}

absl::StatusOr<absl::Time> ArchivedChanges::TimeOf(const Moment& generation,
                                                   int64_t revision) const {
  if (revision <= generation.base.last) return generation.base.time;
  absl::Time time = absl::InfiniteFuture();
  const KeyFilter any = [](std::string_view) { return true; };
  SeriesWalk walk = ForwardWalk(Of(*generation.series), any, [&](const Change& change) {
    time = change.time;
    return absl::OkStatus();
  });
  PINTLE_RETURN_IF_ERROR(walk.ReadLog({revision - 1, revision}).status());
  return time;
}

// Unlike the catalog's, they go on behind a missing file, which a later window does not need.
std::vector<Moment> ArchivedChanges::Generations() const {
  std::vector<Moment> generations = catalog_.Generations();
  for (size_t i = 0; i < generations.size(); ++i) {
    Moment& each = generations[i];
    int64_t limit = i + 1 < generations.size() ? generations[i + 1].base.last : INT64_MAX;
    for (const ClusterSeries::Part& part : catalog_.lineage()) {
      if (&part.series == each.series) limit = std::min(limit, part.last_revision);
    }
    if (each.revision >= limit) continue;
    for (const FileName& segment : each.series->SegmentsOf(each.revision, limit))
      each.revision = std::max(each.revision, std::min(segment.last, limit));
  }
  return generations;
}

SeriesWalk::Dependencies ArchivedChanges::Of(const Series& series) const {
  return {files_, series, indexes_.try_emplace(&series, files_, series).first->second,
          parallel_reads_};
}

}  // namespace pintle::server::archive
