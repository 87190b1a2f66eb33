// Runs this release's parsing and loading on a member's settings, as its start would, but changes
// none of the member's files and opens no port. A new reason to refuse a start is covered if it is
// raised in one of the functions that member_check.cc calls. Blocks.
#pragma once

#include "absl/status/statusor.h"
#include "server/cli/host/installation.h"

namespace pintle::server::cli {

// Reads the settings again, as the next start would find them, and puts what could be read into
// `member`. Returns all errors (base/error_list.h). Changes to the member's working directory.
absl::Status ReviewSettings(Installation& member);

// All errors in the files that the settings name.
absl::Status ReviewFiles(const Installation& member);

}  // namespace pintle::server::cli
