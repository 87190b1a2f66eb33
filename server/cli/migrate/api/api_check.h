// Whether a member can take kube-apiserver's place, and whether it can give it back. Changes
// nothing.
#pragma once

#include <string>
#include <vector>

#include "server/cli/client/client.h"
#include "server/cli/host/member_process.h"
#include "server/health/finding.h"

namespace pintle::server::cli {

// `file`: as for ApiServer::Find. Empty: this is not a Kubernetes cluster.
std::vector<health::Finding> CheckApiSwitch(const MemberProcess& member, Client& client,
                                            const std::string& file);

// The objects that an older kube-apiserver would reject or truncate: of a running member, and in a
// database of etcd's. `encryption_file` may be empty.
std::vector<health::Finding> CheckApiRollback(const MemberProcess& member, Client& client);
std::vector<health::Finding> CheckApiRollback(const std::string& database,
                                              const std::string& encryption_file);

}  // namespace pintle::server::cli
