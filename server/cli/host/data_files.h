// The data and WAL directories of this machine's member, seen from outside the member. Blocks.
// Data is never deleted: it is moved into a subdirectory, which also works on a mount point.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "server/cli/core/plan.h"
#include "server/cli/host/installation.h"
#include "server/convert/offline/stopped_member.h"
#include "server/replica/timelines/fork.h"
#include "server/storage/data_dir.h"
#include "server/storage/layout.h"

namespace pintle::server::cli {

storage::Layout LayoutOf(const Config& config);
// Pintle's own directory, which after a migration from etcd is inside --data-dir.
std::string OwnDataDir(const Config& config);
// nullopt: the member has no data.
std::optional<storage::DataDirIdentity> IdentityOf(const Config& config);
absl::StatusOr<std::unique_ptr<offline::StoppedMember>> OpenStopped(const Config& config);
// The fork of timelines that keeps the member from starting; nullopt: none.
std::optional<replica::Fork> YieldedIn(const Config& config);
// Where the other members were when this one last ran.
std::vector<std::string> NotedPeerUrls(const Config& config);

absl::Status CheckStopped(const Config& config);
// For a member with a supervisor. The first waits until it has exited.
Step StopStep(const Installation& installation);
Step StartStep(const Installation& installation);
// Or, if it does not exist yet, the directory above it.
absl::Status CheckWritable(std::string path);

// The directories are writable, the WAL has one of its own, and what is staged may be deleted.
absl::Status CheckDirectories(const Config& config);

// For what is set aside now.
std::string SetAsideName();
// Checks that the directories can be replaced, and adds the step that stops the member.
absl::Status PlanStop(const Installation& installation, Plan& plan);
// After PlanStop. Adds the steps that move the member's files aside. An earlier step must keep a
// start on the empty directories from founding a cluster.
absl::Status PlanSettingAside(const Installation& installation, Plan& plan);
// Those that are missing. All are then the member's user's.
absl::Status CreateDirectories(const Installation& installation);
// Removes what a restore has built and not activated. That lets a member without data start.
absl::Status RemoveUnfinishedRestore(const Config& config);
// Gives what this process has created in the directories to the member's user.
absl::Status GiveToMember(const Installation& installation);
// The same for one file or directory.
absl::Status GiveToMember(const Installation& installation, const std::string& path);

}  // namespace pintle::server::cli
