// Finds Gardener's etcd-backup-restore, which takes a data directory without etcd's files for
// corrupt, and deletes it (docs/distributions.md). It usually runs in another container, and gets
// the directory from a flag, a file or a default. So what counts is whether it can reach the
// directory at all, by any path. A process that /proc does not show is not found. Blocks; any
// thread.
#pragma once

#include <sys/types.h>

#include <string>

#include "absl/status/status.h"

namespace pintle::server {

inline constexpr char kBackupSidecar[] = "etcdbrctl";

// `data_dir` is as the process `member` sees it: absolute, and without links. FAILED_PRECONDITION:
// such a process can see the directory, or that cannot be ruled out.
absl::Status CheckNoBackupSidecar(pid_t member, const std::string& data_dir);

}  // namespace pintle::server
