// Coordinator: the steps of a live migration on one machine, in their order. Blocks.
//
// It keeps nothing on disk but the migration's files, so any step can be interrupted and the whole
// run again.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "server/cli/client/connector.h"
#include "server/cli/host/installation.h"
#include "server/cli/migrate/etcd/agreement.h"
#include "server/cli/migrate/etcd/comparison.h"
#include "server/cli/migrate/etcd/own_endpoint.h"
#include "server/cli/migrate/etcd/standby_link.h"

namespace pintle::server::cli {

struct MigrationOptions {
  std::string endpoint;  // empty: one of the member's URLs
  std::string image;     // Pintle's, for a static pod
  std::string supervisor;
  bool no_supervisor = false;  // the operator starts Pintle
  bool drops_v2_keys = false;
};

class Coordinator {
 public:
  // `installation` has a process. It and `connector` outlive this.
  Coordinator(const Installation& installation, const Connector& connector,
              MigrationOptions options);

  const MemberProcess& member() const { return *installation_.process; }
  // Valid even after etcd's container has ended.
  const takeover::Place& place() const { return place_; }
  // etcd's. Null: none.
  const SupervisorPtr& supervisor() const { return supervisor_; }
  // An earlier run has begun; it has decided to switch.
  bool has_begun() const;
  bool is_fenced() const;
  // DATA_LOSS: etcd has v2 keys, and their loss is not accepted.
  absl::Status CheckV2Keys();
  // FAILED_PRECONDITION: a tool that would delete Pintle's data can see the directory.
  absl::Status CheckTools() const;

  // Before the steps that need etcd.
  absl::Status Connect();
  absl::Status OpenAgreement();
  Client& client() const { return *client_; }

  absl::Status StartStandby();
  absl::Status Convert() { return standby_.Convert(*client_); }
  absl::Status Prove();
  // Compares again and again, until all members decide to switch.
  absl::Status WaitForOthers();
  // After a failure of one of those four: aborts, and returns the error for the operator.
  absl::Status GiveUp(absl::Status failure);

  // Fences and kills etcd.
  absl::Status Switch();
  absl::Status Finish();
  // Until Pintle has taken a write, and lists all members.
  absl::Status Verify();

  // Removes all that a migration has added. FAILED_PRECONDITION: it is too late for that.
  absl::Status Abort();

 private:
  absl::Status Compare();
  absl::Status CheckServes();

  const Installation& installation_;
  const Connector& connector_;
  const MigrationOptions options_;
  const std::vector<std::string> urls_;
  const std::unique_ptr<storage::FileSystem> files_ = storage::MakePosixFileSystem();
  const storage::Descriptor wal_dir_;
  const takeover::Place place_;
  const SupervisorPtr supervisor_;
  StandbyLink standby_;
  V2Watch v2_keys_;
  std::shared_ptr<Client> client_;
  std::optional<Agreement> agreement_;
  absl::Time next_comparison_;
};

}  // namespace pintle::server::cli
