#include "server/cli/salvage/sources.h"

#include <algorithm>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "base/status_macros.h"
#include "kv/index/index_file.h"
#include "server/cli/core/terminal.h"
#include "server/replica/store/index_keeper.h"

namespace pintle::server::cli {
namespace {

// The last revision that both histories share, by their IDs. nullopt: they are unrelated.
std::optional<int64_t> LastSharedRevision(const archive::Origin& own,
                                          const archive::Origin& other) {
  if (own.timeline.id == other.timeline.id && !other.data_dirs.empty() &&
      !own.SharesDataWith(other))
    return std::nullopt;
  for (const replica::Timeline::Ancestor& ours : own.timeline.LineageAt(INT64_MAX)) {
    for (const replica::Timeline::Ancestor& theirs : other.timeline.LineageAt(INT64_MAX)) {
      if (ours.id != theirs.id) continue;
      return std::min(ours.last_revision - ours.unconfirmed,
                      theirs.last_revision - theirs.unconfirmed);
    }
  }
  return std::nullopt;
}

// A new timeline may skip revisions, which changes no key.
int64_t LastRevisionWithStateOf(int64_t revision, const replica::Timeline& timeline) {
  const std::vector<replica::Timeline::Ancestor> lineage = timeline.LineageAt(INT64_MAX);
  for (size_t i = lineage.size(); i-- > 1;) {
    if (lineage[i].last_revision == revision) revision = lineage[i - 1].first_revision;
  }
  return revision;
}

void CompareChange(const archive::Change& change, const MissingRecords& missing,
                   MissingRecords::Offer& offer) {
  kv::KeyValueView pair = change.pair;
  if (change.id.tombstone) pair.mod_revision = change.id.revision.main;  // a backup omits it
  const std::string encoded = kv::EncodeKeyValue(pair);
  missing.Compare({.revision = change.id.revision,
                   .key = std::string(pair.key),
                   .tombstone = change.id.tombstone,
                   .record_bytes = encoded.size()},
                  encoded, offer);
}

// An error says why nothing is taken.
absl::Status SearchGeneration(const std::string& name, bool accepts_loss, const Past& past,
                              archive::Moment moment, const DamagedMember& member,
                              MissingRecords& missing, NewestSources& newest) {
  PINTLE_ASSIGN_OR_RETURN(archive::Replayed head,
                          past.Replay({moment.series, moment.base, 0}, /*skips_base=*/true,
                                      [](const auto&) { return absl::OkStatus(); }));
  // All of a backup's members may have been replaced since, and then only its records can tell.
  if (past.is_backup() && member.removed_members >= head.origin.data_dirs.size() &&
      !member.origin.SharesDataWith(head.origin))
    head.origin.data_dirs.clear();
  const std::optional<int64_t> shared = LastSharedRevision(member.origin, head.origin);
  // etcd's backups have no IDs, and a restored store gets its timeline's from the WAL.
  const bool lacks_ids =
      head.origin.cluster_id == 0 ||
      (member.origin.timeline.is_pending() && head.origin.cluster_id == member.origin.cluster_id);
  if (!shared && !lacks_ids)
    return absl::FailedPreconditionError("it is of another cluster or timeline");
  const int64_t end = moment.revision;
  NewestSource& furthest = newest[head.origin.timeline.id];
  if (!missing.any_lost() && end <= furthest.revision) return absl::OkStatus();
  moment.revision = std::min({moment.revision, shared.value_or(INT64_MAX), member.state.revision});

  MissingRecords::Offer offer;
  const auto compare = [&](const archive::Change& change) {
    CompareChange(change, missing, offer);
    return absl::OkStatus();
  };
  const absl::Status read = past.Replay(moment, /*skips_base=*/false, compare).status();
  if (read.ok()) missing.CompareSizes(head.first_readable, moment.revision, offer);
  if (offer.conflict) {
    return absl::FailedPreconditionError(
        absl::StrCat("it is of another history: revision ", *offer.conflict, " differs"));
  }
  const bool is_compared = offer.agreeing > 0;
  if (!is_compared && !shared)
    return absl::FailedPreconditionError("it has neither IDs nor records in common with the store");
  if (!read.ok()) Warn(absl::StrCat("cannot read all of ", name, ": ", read.message()));
  // A salvaged backup may end with a raised revision, which is compacted and names no write.
  if (end > std::max(furthest.revision, head.first_readable)) furthest = {end, name};
  if (!missing.any_lost()) return absl::OkStatus();
  if (!is_compared && past.is_backup() && !member.origin.SharesDataWith(head.origin) &&
      !accepts_loss) {
    return absl::FailedPreconditionError(
        "it matches by its IDs alone, which clusters with the same flags share; to use it "
        "regardless, add --accept-data-loss");
  }
  int64_t last = read.ok() ? moment.revision : 0;
  if (head.first_readable <= last) last = LastRevisionWithStateOf(last, member.origin.timeline);
  const size_t taken = missing.Accept(std::move(offer), head.first_readable, last);
  Say(absl::StrCat("Took ", taken, taken == 1 ? " record" : " records", " from ", name, "."));
  return absl::OkStatus();
}

absl::Status SearchSeries(const PastSource& source, const DamagedMember& member,
                          MissingRecords& missing, NewestSources& newest) {
  PINTLE_ASSIGN_OR_RETURN(const std::unique_ptr<Past> past, Past::Open(source));
  std::vector<archive::Moment> generations = past->Generations();
  std::ranges::reverse(generations);
  for (const archive::Moment& moment : generations) {
    if ((!missing.any_lost() && moment.revision <= member.state.revision) || Interrupted()) break;
    std::string name = source.from;
    if (moment.series != nullptr) {
      if (moment.series->name != source.series) continue;
      absl::StrAppend(&name, " (series ", source.series, ", base ", moment.base.last, ")");
    }
    const absl::Status searched =
        SearchGeneration(name, source.accepts_loss, *past, moment, member, missing, newest);
    if (!searched.ok()) Warn(absl::StrCat("not using ", name, ": ", searched.message()));
  }
  return absl::OkStatus();
}

}  // namespace

void SearchIndexFile(DamagedMember& member, MissingRecords& missing) {
  const kv::ByteSource file = replica::IndexKeeper::FileIn(member.files, member.store_folder);
  if (!file || missing.unknown_spans().empty()) return;
  kv::IndexFileReader reader(file);
  if (!reader.ReadRevision().ok()) return;
  const absl::StatusOr<int64_t> revision = reader.ReadKeys(member.state.revision);
  if (!revision.ok()) return;
  kv::Reclaimer reclaimer;
  kv::KeyIndex index(reclaimer);
  reader.Fill(index);
  MissingRecords::Offer offer;
  kv::KeyTree::Walk<kv::Visiting::kAll>(index.root(), {}, [&](const kv::KeyEntry& entry) {
    const std::string key(entry.key());
    for (const kv::OldVersion& old : entry.past().items())
      missing.Compare({{old.main, old.sub}, key, old.tombstone != 0, old.record_bytes}, "", offer);
    missing.Compare({entry.revision(), key, entry.tombstone(), entry.newest().record_bytes,
                     entry.create_revision(), entry.version(), entry.lease()},
                    "", offer);
    return true;
  });
  // The file never forgets a version before the store does.
  if (!offer.conflict) missing.Accept(std::move(offer), /*first=*/1, *revision);
}

absl::Status SearchPast(const PastSource& source, const DamagedMember& member,
                        MissingRecords& missing, NewestSources& newest) {
  if (!IsArchive(source.from)) return SearchSeries(source, member, missing, newest);
  PINTLE_ASSIGN_OR_RETURN(const auto files, OpenArchiveFiles(source));
  PINTLE_ASSIGN_OR_RETURN(std::vector<archive::Series> all, archive::ListArchive(files->bucket()));
  std::ranges::reverse(all);
  for (const archive::Series& series : all) {
    if (!series.name.starts_with(source.series)) continue;
    PastSource one = source;
    one.series = series.name;
    if (const absl::Status searched = SearchSeries(one, member, missing, newest); !searched.ok())
      Warn(absl::StrCat("not using the series ", series.name, ": ", searched.message()));
  }
  return absl::OkStatus();
}

}  // namespace pintle::server::cli
