// Whether two series of one timeline and one set of data directories have one history. Members may
// each have begun one; but a machine that was rolled back begins one too. Blocks.
#pragma once

#include <cstdint>

#include "absl/status/statusor.h"
#include "server/archive/format/archive_files.h"
#include "server/archive/reader/series.h"

namespace pintle::server::archive {

enum class Kinship : uint8_t {
  kSame,       // they agree where their overlap begins and ends, so their files can be mixed
  kEarlier,    // the shorter one ends before the other begins
  kOvertaken,  // nothing shows that they agree or differ, and the shorter one was given up
  kOther,
};

// `shorter` has no later revision than `longer`. `first_revision`: the timeline's.
absl::StatusOr<Kinship> CompareHistories(const ArchiveFiles& files, const Series& shorter,
                                         const Series& longer, int64_t first_revision);

}  // namespace pintle::server::archive
