// Past: earlier states of a cluster, from its archive, a backup file or its store. Blocks.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "kv/backend.h"
#include "server/archive/reader/change_source.h"
#include "server/archive/reader/replay.h"

namespace pintle::server::undo {

// "latest", a revision, an RFC 3339 time, or a duration before `now`, such as "40m".
absl::StatusOr<archive::When> ParseWhen(const std::string& text, absl::Time now);

// Writes that a restore or a recovery has left behind. --series reads them.
struct DroppedWrites {
  std::string series;
  int64_t after = 0;
  int64_t through = 0;
  absl::Time last_time;
};

class Past {
 public:
  virtual ~Past() = default;

  // "archive", "backup" or "store's history"
  virtual std::string name() const = 0;
  // Only that records times and authors.
  bool is_archive() const { return name() == "archive"; }
  // Its end may be long ago, and it knows nothing of later changes.
  bool is_backup() const { return name() == "backup"; }
  // Prints the moment's warning, if it has one. A Moment of a backup has only its revision.
  virtual absl::StatusOr<archive::Moment> Find(const archive::When& when) const = 0;
  // Its reads fail after a signal (Interrupted).
  virtual const archive::ChangeSource& changes() const = 0;
  // For a bound of a ChangeQuery: the last revision at `when`, which need not be restorable. It is
  // 0 before the beginning, and the newest after the end.
  virtual absl::StatusOr<int64_t> RevisionAt(const archive::When& when) const = 0;
  // As archive::Catalog has it. `earliest` is the result of RevisionAt.
  virtual absl::StatusOr<int64_t> LatestRevisionAt(const archive::When& when,
                                                   int64_t earliest) const = 0;
  // Unlike changes(), also for a moment among dropped writes.
  virtual absl::StatusOr<archive::Values> ValuesAt(const archive::Moment& moment,
                                                   const archive::KeyFilter& keys) const = 0;
  virtual std::vector<DroppedWrites> Dropped() const = 0;
  // As archive::Catalog has them.
  virtual std::vector<archive::Moment> Generations() const = 0;
  // Fails after a signal (Interrupted). A backup's changes have an infinite time if it has no date.
  virtual absl::StatusOr<archive::Replayed> Replay(const archive::Moment& moment, bool skips_base,
                                                   const archive::VisitChange& visit) const = 0;
  // Makes a store in the empty `backend`.
  virtual absl::StatusOr<archive::Replayed> Fill(const archive::Moment& moment,
                                                 kv::Backend& backend) const = 0;
  // 0: unknown.
  virtual absl::StatusOr<uint64_t> ClusterId() const = 0;
  // Waits a few seconds for a running cluster to archive `revision`. Earlier Moments become
  // invalid.
  virtual absl::StatusOr<bool> AwaitRevision(int64_t revision) = 0;
};

// "revision 12 (2026-05-01T10:00:00.000Z)"
std::string DescribeState(int64_t revision, absl::Time time);

}  // namespace pintle::server::undo
