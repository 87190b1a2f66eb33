// The places in which a salvage looks for missing records. These functions block, and print what
// they take and why they reject a source.
#pragma once

#include "absl/status/status.h"
#include "server/cli/past/past_source.h"
#include "server/cli/salvage/damaged_member.h"
#include "server/cli/salvage/missing_records.h"
#include "server/cli/salvage/source_rules.h"

namespace pintle::server::cli {

// It has no values, but names the keys of unknown spans.
void SearchIndexFile(DamagedMember& member, MissingRecords& missing);

// A backup, or every series of an archive. Fails if it cannot be opened.
absl::Status SearchPast(const PastSource& source, const DamagedMember& member,
                        MissingRecords& missing, SourceEnds& ends);

}  // namespace pintle::server::cli
