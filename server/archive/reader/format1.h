// What a reader must allow for in format 1 (docs/formats/archive.md). Pure.
//
// Those files name no epoch, record no changes of leases, users or roles, and are dated by their
// writer's own clock. Each rule here answers for a file of any format, so that the rest of the
// reader need not ask which one it has.
#pragma once

#include <cstdint>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "server/archive/format/contents.h"
#include "server/archive/format/names.h"

namespace pintle::server::archive {

// --- Histories

// Whether the file lies on the way to the end of `chain`, which is of the file's own series. Format
// 1 names no epoch, and counts as the past of the first one.
bool IsOnPath(const FileName& file, const replica::EpochChain& chain);
// Whether a file's contents have the epoch that its name has, or both have none.
bool HasEpochOfName(const FileName& name, const replica::EpochChain& chain);
// Whether nothing shows that the segment continues the file before it. A writer of format 1 put a
// base there instead, which a replay from an older base then bypasses.
bool IsUnverifiedContinuation(const FileName& name, const Contents& segment);

// --- Leases, users and roles

// Whether the file's format has their changes, each with its place between the revisions. Format 1
// has only copies of them, as they were when the file was written.
bool RecordsChanges(const FileName& file);
// Whether a copy in a file of a moment's own revision belongs to that moment. `until` is as in
// Moment. Format 1 does not say what was changed before a write and what after it, so there a
// revision means the last copy that it had.
bool IsCopyWithin(const FileName& file, absl::Time until);
// Whether a replay from `base` to that moment needs a segment that records no changes.
bool NeedsCopyIn(const FileName& segment, const FileName& base, int64_t revision, absl::Time until);

// --- Times

// What the time in a segment's name adds to the marks in its contents.
enum class NamedTime : uint8_t { kNothing, kUpperBound, kAsNamed };
NamedTime WeighNamedTime(const FileName& segment, const absl::StatusOr<Contents>& contents);
// Whether a bound that the segment's name gives must be confirmed by its contents. `low` and `high`
// are the times of the bounds, and `is_near` says that it has a candidate or the write after one.
bool MayHaveFalseBound(const FileName& segment, absl::Time low, absl::Time high, bool is_near);
// Whether the time in a base's name was only copied from one of the segments, and so is no reading.
bool HasCopiedTime(const FileName& base, const std::vector<FileName>& segments);

}  // namespace pintle::server::archive
