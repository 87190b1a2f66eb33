// Whether a member can take kube-apiserver's place, and whether it can give it back. Changes
// nothing.
#pragma once

#include <string>
#include <vector>

#include "server/migration/etcd_client.h"
#include "server/migration/etcd_process.h"
#include "server/migration/preflight.h"

namespace pintle::server::api_migration {

// `file`: as for ApiServer::Find. Empty: this is not a Kubernetes cluster.
std::vector<migration::Finding> CheckApiSwitch(const migration::MemberProcess& member,
                                               migration::EtcdClient& client,
                                               const std::string& file);

// The objects that an older kube-apiserver would reject or truncate: of a running member, and in a
// database of etcd's. `encryption_file` may be empty.
std::vector<migration::Finding> CheckApiRollback(const migration::MemberProcess& member,
                                                 migration::EtcdClient& client);
std::vector<migration::Finding> CheckApiRollback(const std::string& database,
                                                 const std::string& encryption_file);

}  // namespace pintle::server::api_migration
