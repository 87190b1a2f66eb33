// The places in which a salvage looks for missing records. These functions block, and print what
// they take and why they reject a source.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "server/cli/past/past_source.h"
#include "server/cli/salvage/damaged_member.h"
#include "server/cli/salvage/missing_records.h"

namespace pintle::server::cli {

// How far a source reaches. It may reveal lost writes that left no trace in the WAL.
struct SourceEnd {
  std::string name;
  int64_t revision = 0;
  archive::Origin origin;
};
using SourceEnds = std::vector<SourceEnd>;

// Up to which revision a source can have the member's history.
struct SharedPast {
  int64_t revision = INT64_MAX;
  bool is_certain = false;  // otherwise it also needs a record in common with the store
};

// It has no values, but names the keys of unknown spans.
void SearchIndexFile(DamagedMember& member, MissingRecords& missing);

// A backup, or every series of an archive. Fails if it cannot be opened.
absl::Status SearchPast(const PastSource& source, const DamagedMember& member,
                        MissingRecords& missing, SourceEnds& ends);

}  // namespace pintle::server::cli
