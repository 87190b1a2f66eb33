// ArchivedUsers: what changes without a revision, as it was at a Moment: etcd's users, roles and
// leases, and the cluster's feature level. One thread.
//
// Some files have a full copy of the users and roles, and those of format 2 also have each change.
// Overlapping files may come in any order, so the Raft index decides. Where changes are lost, the
// next copy shows whether the result can be trusted.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "server/archive/reader/replay.h"

namespace pintle::server::archive {

// Of Contents::auth.
uint64_t AuthRevisionOf(const std::string& auth);

class ArchivedUsers {
 public:
  explicit ArchivedUsers(const Moment& moment) : moment_(moment) {}

  // Whether the whole file is from before the moment.
  bool Precedes(const FileName& name) const;
  // Even if it is later than the moment.
  void TakeBase(const FileName& name, const Contents& contents);
  // As far as it precedes the moment.
  void Take(const FileName& name, const absl::StatusOr<Contents>& contents);
  // From a segment, or from a piece of the base `name`.
  void TakeLeases(const FileName& name, const Contents& contents);
  // DATA_LOSS: users or roles were changed, and no readable file says how. FAILED_PRECONDITION: a
  // wrong clock has dated a change.
  absl::Status Finish(const ArchiveFiles& files, Replayed& replayed);

 private:
  struct Source {
    FileName name;
    uint64_t index = 0;
    std::string auth;
  };

  void TakeEntries(const FileName& name, const Contents& contents);
  void TakeChange(const replica::StateChange& change);
  absl::Status FindLostCopy(const ArchiveFiles& files);
  // The first file that does not precede the moment and has the authentication settings.
  absl::StatusOr<std::optional<std::pair<FileName, Contents>>> ReadNextCopy(
      const ArchiveFiles& files) const;
  // Whether no user or role was changed between newest_ and the moment.
  bool IsUnchangedSinceCopy() const;
  // After ApplyChanges. Corrects the result if the next copy has the moment's users and roles.
  absl::StatusOr<bool> MayLackRevocation(const ArchiveFiles& files, Replayed& replayed) const;
  void ApplyChanges(Replayed& replayed) const;

  const Moment& moment_;
  Source newest_;
  replica::ClusterLevel level_;  // of newest_
  Source of_entries_;
  std::map<std::string, std::string> entries_;
  uint64_t base_index_ = 0;
  std::map<std::string, std::string> leases_;
  std::set<kv::LeaseId> leases_of_base_;
  std::map<std::string, replica::StateChange> changes_;  // the last of each key
  std::optional<replica::StateChange> next_switch_;  // the first of the settings after the moment
  std::optional<FileName> incomplete_;  // the last that may have lost a change from before it
  bool has_doubtful_change_ = false;
  bool has_passed_ = false;  // a file has all changes from before the moment to after it
  FileName missed_;          // the last that could not be read
  absl::Status fault_;
};

}  // namespace pintle::server::archive
