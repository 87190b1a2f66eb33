// Lead: how far an archive is ahead of a member that has lost its quorum. Finding it blocks.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "server/archive/format/archive_files.h"
#include "server/archive/report.h"
#include "server/replica/membership/timeline.h"

namespace pintle::server::archive {

struct Survivor {
  replica::Timeline::Ancestor timeline{};  // its own, up to its revision
  replica::EpochChain epochs{};
  uint64_t auth_revision = 0;  // 0: unknown
};

struct Lead {
  std::string series;
  Point end;  // the newest state that can be restored, by the files' names
  int64_t survivors_revision = 0;
  replica::WriteCount count;
  // The last revision, if it follows a missing file and the survivor lacks it. Otherwise 0.
  int64_t unrestorable_revision = 0;
  bool has_later_users = false;  // their changes take no revision, so `count` misses them
  // Series with writes of a history that forks earlier: a clone's, or that of a majority whose
  // disks were rolled back. No chain tells those apart.
  std::vector<std::string> forks{};
};

// The largest among the series that share the most with the survivor, and later recoveries of it.
// NOT_FOUND: there is no such series. FAILED_PRECONDITION: the survivor, or the series of its
// timeline, has no epochs, so the survivor may lack writes.
absl::StatusOr<Lead> FindLead(const ArchiveFiles& files, const Survivor& survivor);

}  // namespace pintle::server::archive
