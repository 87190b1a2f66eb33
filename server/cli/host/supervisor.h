// Supervisor: what runs a member and restarts it: a systemd unit of any name, or a static pod.
//
// Blocks. Every operation can be repeated.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "server/cli/host/member_process.h"

namespace pintle::server::cli {

class Supervisor {
 public:
  virtual ~Supervisor() = default;

  // A unit's name or a manifest's path, from which SupervisorNamed makes it again.
  virtual std::string name() const = 0;
  // NOT_FOUND: there is no such unit or manifest.
  virtual absl::StatusOr<Launch> ReadLaunch() const = 0;

  // The member may take a moment longer to exit.
  virtual absl::Status Stop() = 0;
  // Also for later boots. Does not wait for the member.
  virtual absl::Status Start() = 0;
  virtual std::string StartCommand() const = 0;
  // An error if the member is known to have exited since it was started.
  virtual absl::Status CheckRuns() const = 0;

  // For etcd's supervisor in a live migration. A copy of it runs Pintle with the same settings, so
  // Pintle is supervised before it takes over, and no handover adds to the pause.

  virtual std::string DescribeCopy() const = 0;
  // Fails as StartCopy would. `image`: Pintle's, for a pod.
  virtual absl::Status CheckCopy(const MemberProcess& etcd, const std::string& image) const = 0;
  virtual absl::Status StartCopy(const MemberProcess& etcd, const std::string& image) = 0;
  // After the switch.
  virtual absl::Status Retire() = 0;
  // Instead of the switch.
  virtual absl::Status RemoveCopy() = 0;
};
using SupervisorPtr = std::shared_ptr<Supervisor>;

SupervisorPtr SupervisorNamed(const std::string& name);
// Null: the operator runs it in another way.
SupervisorPtr SupervisorOf(const MemberProcess& process);
// Those that may run a migrated member, whether it runs at the moment or not.
std::vector<SupervisorPtr> SupervisorsOfMigrations();

}  // namespace pintle::server::cli
