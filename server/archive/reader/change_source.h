// ChangeSource: the writes of one cluster, selected by key and revision. Revisions are those of its
// present timeline and of the earlier ones, as far as it continues them.
//
// One thread. Blocks. A visitor may call the source again, and its error ends the read.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "kv/types.h"
#include "server/archive/reader/replay.h"

namespace pintle::server::archive {

// It is asked about many keys, in any order and repeatedly. Files without a match are not read.
using KeyFilter = std::function<bool(std::string_view key)>;
using KeySet = std::set<std::string, std::less<>>;
using Values = std::map<std::string, kv::KeyValue, std::less<>>;

struct ChangeQuery {
  KeyFilter keys;
  int64_t after = 0;  // 0: also the versions that the oldest base has, without their times
  int64_t through = INT64_MAX;
  std::string command{};  // for ReadChanges: also the writes of the command with this ID
};

// What a read has passed.
struct Extent {
  // Only the changes that the next base has are known, without their times and authors.
  struct Gap {
    int64_t after = 0;
    int64_t through = 0;
  };
  std::vector<Gap> gaps{};
  int64_t last_revision = 0;
  absl::Time last_time = absl::InfiniteFuture();  // of that revision, or later
  absl::Status rest{};                            // not OK: why later changes cannot be read
  absl::Status earlier{};                         // not OK: why ReadEdits lacks some values before
};

class ChangeSource {
 public:
  // `before`: the key's last known version. Null if the change has created the key
  // (`pair.version` is 1), if it was not asked for, or if it is older than the source or
  // unreadable.
  using VisitEdit = std::function<absl::Status(const Change& change, const kv::KeyValue* before)>;
  using WantsBefore = std::function<bool(const Change& change)>;
  // False ends the read.
  using VisitEarlier = std::function<absl::StatusOr<bool>(const Change& change)>;

  virtual ~ChangeSource() = default;

  // Oldest first. A key that has vanished in a gap gets a deletion at the gap's end.
  virtual absl::StatusOr<Extent> ReadChanges(const ChangeQuery& query,
                                             const VisitChange& visit) const = 0;
  // The same, with earlier values. Memory: one value for each changed key.
  absl::StatusOr<Extent> ReadEdits(const ChangeQuery& query, const WantsBefore& wants_before,
                                   const VisitEdit& visit) const;
  // Newest first. It sets only the gaps that it has entered. With `only_deletions`, the
  // writes of a busy key cost nothing.
  virtual absl::StatusOr<Extent> ReadBackward(const ChangeQuery& query, bool only_deletions,
                                              const VisitEarlier& visit) const = 0;

  // Call it before a search of the whole past, so that a mistyped name does not read every file.
  // NOT_FOUND, with a sentence on what was left out: only old files without an index may have a
  // key.
  virtual absl::Status CheckWorthSearching(const KeyFilter& /*keys*/, int64_t /*through*/) const {
    return absl::OkStatus();
  }

  // The keys that existed at `revision`; inside a gap, their last known versions.
  virtual absl::StatusOr<Values> ValuesAt(int64_t revision, const KeyFilter& keys) const = 0;
  // Cheaper: it ends once it has found them all.
  absl::StatusOr<Values> ValuesOf(int64_t revision, const KeySet& keys) const;

 private:
  // After an error, `values` has those that were found.
  virtual absl::Status AddValuesOf(int64_t revision, const KeySet& keys, Values& values) const;
};

kv::KeyValue CopyOf(const kv::KeyValueView& pair);

}  // namespace pintle::server::archive
