#include "server/archive/reader/lead.h"

#include <algorithm>
#include <optional>
#include <tuple>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/advice.h"
#include "base/shell_word.h"
#include "base/status_macros.h"
#include "server/archive/format/listing.h"
#include "server/archive/reader/archived_users.h"
#include "server/archive/reader/leaves.h"

namespace pintle::server::archive {
namespace {

using EpochReason = replica::Epoch::Reason;

bool HasEpochAfter(const replica::Relation& relation, const replica::EpochChain& chain,
                   EpochReason reason) {
  return std::ranges::any_of(chain.epochs, [&](const replica::Epoch& epoch) {
    return epoch.number > relation.common_epoch && epoch.reason == reason;
  });
}

// The writes up to `revision` that the survivor lacks. nullopt: the series is another cluster's,
// has gone on from a backup, or is one that the survivor's cluster has left behind; or one of the
// two has no epochs.
std::optional<replica::WriteCount> WritesAhead(const SourceCluster& series, int64_t revision,
                                               const Survivor& survivor) {
  const replica::EpochChain& own = survivor.epochs;
  if (series.epochs.empty() || own.empty()) return std::nullopt;
  const replica::Relation relation = Compare(series.epochs, own);
  // The survivor may have been down for more elections than a chain holds.
  if (series.epochs.epochs.front().number > own.epochs.back().number &&
      series.timeline.id == survivor.timeline.id)
    return replica::WriteCount{std::max<int64_t>(revision - own.end.revision, 0), false};
  if (relation.common_epoch == 0 || HasEpochAfter(relation, series.epochs, EpochReason::kRestore) ||
      HasEpochAfter(relation, own, EpochReason::kRestore) ||
      HasEpochAfter(relation, own, EpochReason::kRecovery))
    return std::nullopt;
  if (revision <= relation.common.revision) return replica::WriteCount();
  return replica::WriteCount{WritesAfter(relation, series.epochs.UntilRevision(revision))};
}

// The revisions prove nothing, since two histories use the same ones. But they are all that a
// person has to go by.
absl::Status Incomparable(const std::string& name, const std::vector<Series>& leaves,
                          const Survivor& survivor) {
  int64_t end = 0;
  int64_t restorable = 0;  // it is lower if a file is missing
  for (const Series& leaf : leaves) {
    if (leaf.bases.empty()) continue;
    end = std::max(end, leaf.last_file().last);
    restorable = std::max(restorable, leaf.newest().last);
  }
  const int64_t own = survivor.timeline.last_revision;
  std::string advice = absl::StrCat("The series ends at revision ", end,
                                    ", and the member has revision ", own, ". ");
  if (end <= own) {
    advice +=
        "The member has its writes to keys, unless a disk was rolled back. Users and roles were "
        "not compared.";
  } else if (restorable < end) {
    advice += "A file is missing: `pintle archive verify --offline` names it.";
  } else {
    absl::StrAppend(&advice, "To keep the later writes, run `pintle snapshot restore --series ",
                    base::ShellWord(name), " --at ", end, "` instead.");
  }
  return base::WithAdvice(absl::FailedPreconditionError(absl::StrCat(
                              survivor.epochs.empty() ? "the member's data" : "the series " + name,
                              " is from before feature level 6, and cannot be compared")),
                          advice);
}

// Only a directory that may concern the survivor is listed whole.
absl::StatusOr<std::vector<Series>> LeavesNear(const ArchiveFiles& files, const std::string& name,
                                               const Survivor& survivor) {
  PINTLE_ASSIGN_OR_RETURN(const ListedFiles bases, ListBases(files.bucket(), name));
  if (bases.files.empty()) return std::vector<Series>();
  if (TimelineOfSeries(name) != survivor.timeline.id) {
    PINTLE_ASSIGN_OR_RETURN(const SourceCluster origin, ReadOrigin(files, name, bases.files));
    if (!WritesAhead(origin, bases.files.back().last, survivor)) return std::vector<Series>();
  }
  Series listed{name};
  PINTLE_RETURN_IF_ERROR(listed.List(files.bucket()));
  PINTLE_ASSIGN_OR_RETURN(std::vector<Series> leaves, SplitIntoLeaves(files, std::move(listed)));
  for (const Series& leaf : leaves) PINTLE_RETURN_IF_ERROR(leaf.origin.status());
  // Only epochs can compare two histories. Without them, the survivor may lack any of these writes.
  const auto has_epochs = [](const Series& leaf) { return !leaf.epochs().empty(); };
  if (survivor.epochs.empty() || std::ranges::none_of(leaves, has_epochs)) {
    return Incomparable(name, leaves, survivor);
  }
  std::erase_if(leaves, [&](const Series& leaf) {
    return leaf.bases.empty() || !WritesAhead(*leaf.origin, leaf.newest().last, survivor);
  });
  return leaves;
}

// Whether it parts from the survivor's history earlier than another series, as a clone does.
bool ForksEarlier(const Series& leaf, const std::vector<Series>& all, const Survivor& survivor) {
  const replica::Relation relation = Compare(leaf.epochs(), survivor.epochs);
  if (relation.kind != replica::Relation::Kind::kFork ||
      HasEpochAfter(relation, leaf.epochs(), EpochReason::kRecovery))
    return false;
  return std::ranges::any_of(all, [&](const Series& each) {
    const replica::Relation other = Compare(each.epochs(), survivor.epochs);
    return std::tie(other.common_epoch, other.common.revision) >
           std::tie(relation.common_epoch, relation.common.revision);
  });
}

Lead LeadOfLeaf(const ArchiveFiles& files, const Series& leaf, const Survivor& survivor) {
  Lead lead{leaf.name, PointOf(leaf.newest()), survivor.timeline.last_revision,
            WritesAhead(*leaf.origin, leaf.newest().last, survivor).value()};
  const FileName& last = leaf.last_file();
  if (WritesAhead(*leaf.origin, last.last, survivor).value().writes > lead.count.writes)
    lead.unrestorable_revision = last.last;
  const absl::StatusOr<Contents> contents = files.Read(leaf.Path(last));
  lead.has_later_users = survivor.auth_revision != 0 && contents.ok() &&
                         AuthRevisionOf(contents->auth) > survivor.auth_revision;
  return lead;
}

}  // namespace

absl::StatusOr<Lead> FindLead(const ArchiveFiles& files, const Survivor& survivor) {
  PINTLE_ASSIGN_OR_RETURN(const std::vector<std::string> names, ListSeries(files.bucket()));
  absl::Status failure = absl::NotFoundError("it has no base of this cluster");
  std::vector<Series> leaves;
  for (const std::string& name : names) {
    const absl::StatusOr<std::vector<Series>> found = LeavesNear(files, name, survivor);
    PINTLE_RETURN_IF_ERROR(FailureOfLocation(found.status()));
    if (found.ok()) leaves.insert(leaves.end(), found->begin(), found->end());
    if (!found.ok() && TimelineOfSeries(name) == survivor.timeline.id) failure = found.status();
  }
  std::vector<Lead> leads;
  std::vector<std::string> forks;
  for (const Series& leaf : leaves) {
    if (!ForksEarlier(leaf, leaves, survivor)) {
      leads.push_back(LeadOfLeaf(files, leaf, survivor));
    } else if (WritesAhead(*leaf.origin, leaf.newest().last, survivor).value().writes > 0) {
      forks.push_back(leaf.name);
    }
  }
  if (leads.empty()) return failure;
  Lead largest = std::ranges::max(leads, {}, [](const Lead& lead) {
    return std::tuple(lead.count.writes, lead.unrestorable_revision, lead.has_later_users);
  });
  largest.forks = std::move(forks);
  return largest;
}

}  // namespace pintle::server::archive
