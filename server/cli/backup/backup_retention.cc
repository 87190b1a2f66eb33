#include "server/cli/backup/backup_retention.h"

#include <algorithm>

namespace pintle::server::cli {
namespace {

enum class Kinship : uint8_t {
  kForeign,     // another cluster's, or from before a restore, a recovery or a rolled-back disk
  kSuperseded,  // the other backup has all its writes
  kAhead,       // it continues the other one
};

// A clone that was restored from a backup looks like a restore of the original. So nothing from
// before the timeline counts as this cluster's.
Kinship KinshipOf(const BackupLineage& backup, const BackupLineage& own) {
  const backup::BackupOrigin& a = backup.origin;
  const backup::BackupOrigin& b = own.origin;
  if (a.cluster_id != b.cluster_id || a.timeline.id != b.timeline.id) return Kinship::kForeign;
  const replica::Relation relation = replica::Compare(a.epochs, b.epochs);
  if (relation.is_one_history())
    return relation.is_within() ? Kinship::kSuperseded : Kinship::kAhead;
  // Below feature level 6, or after very many elections, only the data directories tell.
  if (relation.kind == replica::Relation::Kind::kFork ||
      std::ranges::find_first_of(a.data_dirs, b.data_dirs) == a.data_dirs.end())
    return Kinship::kForeign;
  return backup.index <= own.index ? Kinship::kSuperseded : Kinship::kAhead;
}

}  // namespace

BackupRetention::Fate BackupRetention::DecideNext(const std::string& name,
                                                  const std::optional<BackupLineage>& lineage) {
  const Kinship kinship = lineage ? KinshipOf(*lineage, own_) : Kinship::kForeign;
  if (kinship == Kinship::kForeign) return Fate::kForeign;
  // A backup with a later name stays, since the overlapping run that has saved it relies on it. So
  // does one that has more writes, whatever its name says.
  const bool is_surplus = ++counted_ > count_;
  return is_surplus && name < name_ && kinship == Kinship::kSuperseded ? Fate::kDeleted
                                                                       : Fate::kKept;
}

}  // namespace pintle::server::cli
