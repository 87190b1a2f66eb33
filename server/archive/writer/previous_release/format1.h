// The writer's rules for format 1, whose files name no epoch and carry their writer's wall clock.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "server/archive/format/archive_files.h"
#include "server/archive/format/coverage.h"
#include "server/replica/archive_feed.h"

namespace pintle::server::archive::writer::previous_release {

// Revisions up to this one belong to no epoch, so only format 1 can hold them.
int64_t LastRevision(const replica::EpochChain& chain);

// For the suffix of a new series.
uint64_t SeedOfSeries(const Origin& origin, uint64_t term, absl::Time now);

// Sets the marks and authors of a segment, and the time in any file's name. `is_current`: the store
// had the file's last revision at `now`. `chain` is the member's.
void Date(const replica::LocalMarks& marks, const replica::EpochChain& chain, absl::Time now,
          bool is_current, FileName& name, Contents& contents);

// Lists one hour, and returns its last segment.
using ListHour = absl::FunctionRef<absl::StatusOr<std::optional<FileName>>(const std::string&)>;
// Lists the few of the sorted `hours` in which the log may have grown beyond the `known` spans.
// After a wrong clock, that is not the last hour, but a newest base points to it. It may ask for an
// hour twice.
absl::Status ListNewestHours(const std::vector<std::string>& hours,
                             const std::vector<FileName>& bases, const std::vector<Span>& known,
                             absl::Time now, ListHour list_hour);

// Of the bases with the newest revision, the nearest to `now`.
const FileName& CurrentBase(const std::vector<FileName>& bases, absl::Time now);
// Whether the log continues in an earlier hour, where others find it only if a new base points to
// it. `limit` is a little after the present.
bool HasClockGoneBack(const FileName& head, const FileName& current_base, absl::Time limit);

// A compaction has removed the evidence that `head` has this member's history. A base of that very
// revision leaves no gap, and needs no trust in the files before it. Turns `store` into that one.
bool GoBackToHead(const FileName& head, const replica::ArchiveFeed& feed,
                  replica::HeldStore& store);

// See GuardPath. Release 1.2.0 skips the names of format 2, and would restore the state before
// them.
absl::Status WriteGuard(ArchiveFiles& files, const std::string& series, const Origin& origin);

}  // namespace pintle::server::archive::writer::previous_release
