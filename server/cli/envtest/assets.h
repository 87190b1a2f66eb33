// The directory for KUBEBUILDER_ASSETS: the scripts etcd and kube-apiserver, which run this binary,
// and a link to the kubectl on PATH, if there is one.
//
// Scripts rather than links: operators link etcd to pintle, and that must stay an ordinary member.
#pragma once

#include <string>

#include "absl/status/statusor.h"

namespace pintle::server::cli::envtest {

// Returns the absolute path. An empty `directory` means one per binary in the user's cache.
// Idempotent and safe to run concurrently; programs that it did not write are never replaced.
absl::StatusOr<std::string> WriteAssets(const std::string& directory);

}  // namespace pintle::server::cli::envtest
