// What `pintle migrate check` reports, and what `pintle migrate` checks first. Changes nothing.
#pragma once

#include <string>
#include <vector>

#include "server/config/config.h"
#include "server/migration/etcd_client.h"
#include "server/migration/etcd_process.h"

namespace pintle::server::migration {

struct Finding {
  enum class Level { kOk, kWarning, kObstacle };

  Level level = Level::kOk;
  std::string topic;
  std::string text;
};

std::vector<Finding> Preflight(const MemberProcess& etcd, const Config& config, EtcdClient& client);

}  // namespace pintle::server::migration
