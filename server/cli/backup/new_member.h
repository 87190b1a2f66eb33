// Whether an unattended restore (`snapshot restore --if-new`) applies to this machine's member.
#pragma once

#include <memory>

#include "absl/status/statusor.h"
#include "server/cli/host/installation.h"
#include "server/cli/member/procedures.h"
#include "server/cli/past/past_options.h"
#include "server/cli/past/scratch.h"
#include "server/replica/peers/founder_port.h"

namespace pintle::server::cli {

struct NewMemberCheck {
  bool is_new = false;
  bool founds_cluster = false;  // it has waited for the others, and none of them runs
  // While it exists, it tells the other initial members that they may restore too. May be null.
  std::unique_ptr<replica::FounderPort> port{};
};

// A member is new if it has no data, and no cluster that responds has seen it run. With
// `waits_for_members`, this blocks until every other initial member has responded.
absl::StatusOr<NewMemberCheck> CheckIsNewMember(const Installation& installation,
                                                bool waits_for_members);

// Writes a state of an archive as a backup, which the rest of the restore takes like any other.
// An empty `request.file` means the member's archive. Null: it is a local backup already.
absl::StatusOr<std::unique_ptr<Scratch>> ExportForRestore(PastOptions options, bool is_unattended,
                                                          RestoreRequest& request);

// A restore that stays in a deployment's settings runs again once all volumes are lost. Fails if
// the member's archive has gone on from an earlier restore of that backup, or cannot be read.
absl::Status CheckRestoreIsFirst(const Installation& installation, const RestoreRequest& request);

}  // namespace pintle::server::cli
