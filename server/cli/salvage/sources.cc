#include "server/cli/salvage/sources.h"

#include <algorithm>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "base/status_macros.h"
#include "kv/index/index_file.h"
#include "server/archive/reader/leaves.h"
#include "server/cli/core/terminal.h"
#include "server/cli/salvage/shared_timelines.h"
#include "server/replica/store/index_keeper.h"

namespace pintle::server::cli {
namespace {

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
                              MissingRecords& missing, SourceEnds& ends) {
  PINTLE_ASSIGN_OR_RETURN(archive::Replayed head,
                          past.Replay({moment.series, moment.base, 0}, /*skips_base=*/true,
                                      [](const auto&) { return absl::OkStatus(); }));
  archive::SourceCluster& origin = head.origin;
  if (moment.series != nullptr) origin.epochs = moment.series->epochs();
  // A salvaged backup may end with a raised revision, which is compacted and names no write.
  const SourceEnd end{name, moment.revision > head.first_readable ? moment.revision : 0, origin};
  const bool have_epochs = !member.origin.epochs.empty() && !origin.epochs.empty();
  if (have_epochs) ends.push_back(end);
  PINTLE_ASSIGN_OR_RETURN(
      const SharedPast shared,
      DecideSharedPast(member.origin.epochs, origin.epochs,
                       SharedByTimelines(member, origin, past.is_backup()), accepts_loss));
  if (shared.revision < std::min(moment.revision, member.state.revision))
    Note(absl::StrCat(name, " has this member's history only up to revision ", shared.revision,
                      "."));
  if (have_epochs && !missing.any_lost()) return absl::OkStatus();
  moment.revision = std::min({moment.revision, shared.revision, member.state.revision});

  // Records are compared even within an epoch, which two copies of a memory image may continue.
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
  if (!read.ok()) Warn(absl::StrCat("cannot read all of ", name, ": ", read.message()));
  if (!have_epochs) ends.push_back(end);
  if (!missing.any_lost()) return absl::OkStatus();
  PINTLE_RETURN_IF_ERROR(CheckSourceIsProven(shared, offer.agreeing > 0, accepts_loss));
  int64_t last = read.ok() ? moment.revision : 0;
  if (head.first_readable <= last) last = member.origin.timeline.LastRevisionWithStateOf(last);
  const size_t taken = missing.Accept(std::move(offer), head.first_readable, last);
  Say(absl::StrCat("Took ", taken, taken == 1 ? " record" : " records", " from ", name, "."));
  return absl::OkStatus();
}

absl::Status SearchSeries(const PastSource& source, const DamagedMember& member,
                          MissingRecords& missing, SourceEnds& ends) {
  PINTLE_ASSIGN_OR_RETURN(const std::unique_ptr<Past> past, OpenPast(source));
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
        SearchGeneration(name, source.accepts_loss, *past, moment, member, missing, ends);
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
                        MissingRecords& missing, SourceEnds& ends) {
  if (!IsArchive(source.from)) return SearchSeries(source, member, missing, ends);
  PINTLE_ASSIGN_OR_RETURN(const auto files, OpenArchiveFiles(source));
  absl::StatusOr<std::vector<archive::Series>> listed = archive::ListArchive(*files);
  // The URL may be a backup's.
  if (absl::IsNotFound(listed.status()) && source.from.starts_with("s3://"))
    return SearchSeries(source, member, missing, ends);
  PINTLE_ASSIGN_OR_RETURN(std::vector<archive::Series> all, std::move(listed));
  std::ranges::reverse(all);
  for (const archive::Series& series : all) {
    if (!series.name.starts_with(source.series)) continue;
    PastSource one = source;
    one.series = series.name;
    if (const absl::Status searched = SearchSeries(one, member, missing, ends); !searched.ok())
      Warn(absl::StrCat("not using the series ", series.name, ": ", searched.message()));
  }
  return absl::OkStatus();
}

}  // namespace pintle::server::cli
