// The histories in one directory. Its files' epochs form a tree (format/trunk.h), and each leaf is
// a Series with the files on its path. Usually there is one, which costs one read. Blocks; errors
// are the bucket's.
#pragma once

#include <vector>

#include "absl/status/statusor.h"
#include "server/archive/format/archive_files.h"
#include "server/archive/reader/series.h"

namespace pintle::server::archive {

// `listed`: a whole directory. The trunk comes first.
absl::StatusOr<std::vector<Series>> SplitIntoLeaves(const ArchiveFiles& files, Series listed);

// The leaves of all directories, without a clone's that another series continues. The most recently
// written comes last. Unless `needs_origins`, it reads files only if their names hint at a fork.
absl::StatusOr<std::vector<Series>> ListArchive(const ArchiveFiles& files,
                                                bool needs_origins = true);

// Of the newest readable one among a few of `names`, which are ordered by EndsBefore.
absl::StatusOr<SourceCluster> ReadOrigin(const ArchiveFiles& files, const std::string& directory,
                                         const std::vector<FileName>& names);

}  // namespace pintle::server::archive
