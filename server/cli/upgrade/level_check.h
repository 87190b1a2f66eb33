// Whether a running cluster may be upgraded to this release one member at a time. Pure.
#pragma once

#include "absl/status/status.h"
#include "server/health/survey.h"

namespace pintle::server::cli {

// The error has advice that the cluster's present release can follow.
absl::Status CheckLevelAllowsUpgrade(const health::Survey& survey);

}  // namespace pintle::server::cli
