// From the configuration to what the façade is made with: files are read, and what is not said is
// settled. Errors: one line for the operator.
#pragma once

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "server/kube/handlers/options.h"
#include "server/kube/kube_face.h"
#include "server/process/config/config.h"
#include "server/process/startup/reloader.h"

namespace pintle::server {

absl::StatusOr<kube::KubeOptions> KubeOptionsOf(const Config& config);
// The same, with all that could be read in spite of the errors (base/error_list.h).
absl::Status SetKubeOptions(const Config& config, kube::KubeOptions& options);

// Makes and renews certificates of the keyring; nothing without one.
absl::Status KeepCertificates(const Config& config);

// The files that kube-apiserver rereads. `face` is set before the reloader starts.
void AddApiFiles(const Config& config, const std::unique_ptr<kube::KubeFace>& face,
                 Reloader& reloader);

}  // namespace pintle::server
