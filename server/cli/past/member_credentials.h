// Chooses between the shell's AWS settings and the member's. Credentials always come whole from one
// of them, since a key fits no other token and a file no other profile. Blocks.
#pragma once

#include "server/cli/host/installation.h"
#include "server/cli/past/past_source.h"

namespace pintle::server::cli {

// `source` has the command's flags and the shell's variables. `is_own`: it is the member's archive,
// for which the member's settings come first.
void AddMemberCredentials(const Installation& member, bool is_own, PastSource& source);

}  // namespace pintle::server::cli
