// The handover of a member from envtest's etcd to its kube-apiserver.
//
// Pintle's API server shares a process with its store, but envtest starts two programs. So etcd
// listens on an abstract Unix socket named after its client URL. When kube-apiserver connects, etcd
// stops its member and sends its settings; kube-apiserver then runs that member, with the API, on
// the same data directory and ports. When the connection closes, etcd resumes.
//
// Both ends accept only a peer with their own user id. A message has at most 64 KiB. All calls
// block; errors are FAILED_PRECONDITION.
#pragma once

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "server/process/config/config.h"
#include "server/storage/descriptor.h"

namespace pintle::server::cli::envtest {

using storage::Descriptor;

struct MemberSettings {
  std::vector<std::string> arguments;
  std::vector<std::string> environment;  // "ETCD_NAME=value"
  // Absolute, because the two programs may have different working directories.
  std::string data_dir;
  std::string wal_dir;
};

// etcd's side.
absl::StatusOr<Descriptor> ListenForApiServer(const Url& client_url);
Descriptor AcceptApiServer(const Descriptor& listener);  // invalid: no acceptable peer
void SendSettings(const Descriptor& connection, const MemberSettings& settings);
void SendRejection(const Descriptor& connection, const std::string& reason);

// kube-apiserver's side. The member is the caller's until `connection` closes.
struct Handover {
  Descriptor connection;
  MemberSettings settings;
};
absl::StatusOr<Handover> RequestHandover(const Url& client_url);

}  // namespace pintle::server::cli::envtest
