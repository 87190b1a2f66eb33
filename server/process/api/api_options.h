// From the configuration to what the façade is made with: files are read, and what is not said is
// settled. Errors: one line for the operator.
#pragma once

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "server/kube/handlers/options.h"
#include "server/kube/kube_face.h"
#include "server/process/api/reloader.h"
#include "server/process/config/config.h"

namespace pintle::server {

absl::StatusOr<kube::KubeOptions> KubeOptionsOf(const Config& config);
// The same, with all that could be read in spite of the errors (base/error_list.h).
absl::Status SetKubeOptions(const Config& config, kube::KubeOptions& options);

// Config::warnings, and those about settings that only the API server can judge.
std::vector<std::string> AllWarningsOf(const Config& config);
// What the API would find wrong with one of kube-apiserver's flags only when it starts.
absl::Status CheckApiServerFlag(const std::string& name, const std::string& value);

// The first address of --service-cluster-ip-range, under which pods reach the API.
absl::StatusOr<std::string> ApiServiceAddressOf(const Config& config);
// KeepKeyringCertificates with that address.
absl::Status KeepCertificates(const Config& config);

// The files that kube-apiserver rereads. `face` is set before the reloader starts.
void AddApiFiles(const Config& config, const std::unique_ptr<kube::KubeFace>& face,
                 Reloader& reloader);

}  // namespace pintle::server
