// The places in which a salvage looks for missing records. These functions block, and print what
// they take and why they reject a source.
#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "absl/status/status.h"
#include "server/cli/past/past.h"
#include "server/cli/salvage/damaged_member.h"
#include "server/cli/salvage/missing_records.h"

namespace pintle::server::cli {

// The source that reaches furthest. It reveals lost writes that left no trace in the WAL.
struct NewestSource {
  int64_t revision = 0;
  std::string name;
};
using NewestSources = std::map<uint64_t, NewestSource>;  // by timeline

// It has no values, but names the keys of unknown spans.
void SearchIndexFile(DamagedMember& member, MissingRecords& missing);

// A backup, or every series of an archive. Fails if it cannot be opened.
absl::Status SearchPast(const PastSource& source, const DamagedMember& member,
                        MissingRecords& missing, NewestSources& newest);

}  // namespace pintle::server::cli
