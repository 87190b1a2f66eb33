// The operator's side of a live migration, on one machine: starts the standby, gives it a snapshot,
// compares hashes, waits for the other members, then fences and kills etcd.
//
// It keeps no state of its own, so any step can be interrupted and the whole run again.
#pragma once

#include <functional>
#include <string>

#include "absl/status/status.h"
#include "server/backup/progress.h"
#include "server/migration/etcd_client.h"
#include "server/migration/etcd_process.h"
#include "server/migration/service.h"
#include "server/takeover/layout.h"

namespace pintle::server::migration {

struct Migration {
  const MemberProcess& member;
  takeover::Place place;  // as this process finds it
  Service* service;       // null: the operator starts Pintle
  std::function<void(const std::string&)> say;
  backup::Progress progress;
  std::function<bool()> interrupted;
};

// `member` is etcd. A failure or an interruption before the switch is followed by Abort.
absl::Status Migrate(const Migration& migration, EtcdClient& client,
                     const net::ClientTlsFlags& tls);
// For a member whose etcd cannot serve because the others have switched: kills etcd at once, and
// Pintle converts its files.
absl::Status MigrateNow(const Migration& migration);
// The rest of it, once etcd has been fenced and killed.
absl::Status FinishMigration(const Migration& migration);
// Removes all that a migration has added. FAILED_PRECONDITION: it is too late for that.
absl::Status AbortMigration(const Migration& migration);

}  // namespace pintle::server::migration
