// ApiServer: the kube-apiserver that uses a member's store, as its process or its manifest shows
// it.
#pragma once

#include <optional>
#include <string>

#include "absl/status/statusor.h"
#include "net/client/http_client.h"
#include "server/cli/host/member_process.h"
#include "server/process/config/apiserver_flags.h"

namespace pintle::server::cli {

struct ApiServer {
  // From `file` if it is not empty, else from kubeadm's manifest or a process on this machine.
  // NOT_FOUND: there is none.
  static absl::StatusOr<ApiServer> Find(const MemberProcess& member, const std::string& file);

  std::string Flag(const std::string& name) const;
  // Asks whatever listens on its port. UNAVAILABLE: nothing does.
  absl::StatusOr<net::HttpClientResponse> Get(const std::string& path) const;

  std::string origin;    // for the operator
  ApiServerFlags flags;  // with paths that this process can open
};

}  // namespace pintle::server::cli
