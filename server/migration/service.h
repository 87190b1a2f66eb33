// Service: has whatever runs etcd also run Pintle, with the same settings. Pintle thus already
// belongs to its service manager when it takes over, and no handover adds to the pause.
//
// Every operation can be repeated.
#pragma once

#include <memory>
#include <string>

#include "absl/status/statusor.h"
#include "server/migration/etcd_process.h"

namespace pintle::server::migration {

class Service {
 public:
  virtual ~Service() = default;

  // A unit's name or a manifest's path, from which the functions below make the same service again.
  virtual std::string name() const = 0;
  // For the operator.
  virtual std::string Plan() const = 0;
  // Fails as StartPintle would.
  virtual absl::Status Check(const MemberProcess& etcd) const = 0;
  virtual absl::Status StartPintle(const MemberProcess& etcd) = 0;
  // After the switch.
  virtual absl::Status RetireEtcd() = 0;
  // Instead of the switch.
  virtual absl::Status RemovePintle() = 0;
};

// Empty: the process is not the main process of a systemd service.
std::string SystemdUnitOf(const MemberProcess& process);
std::unique_ptr<Service> SystemdService(std::string unit);

inline constexpr char kKubeadmManifest[] = "/etc/kubernetes/manifests/etcd.yaml";
absl::Status WriteManifest(const std::string& path, const std::string& text);
// Empty: the process does not run in a pod, or there is no manifest of kubeadm's.
std::string StaticPodOf(const MemberProcess& process);
std::unique_ptr<Service> StaticPod(std::string manifest, std::string image);

}  // namespace pintle::server::migration
