#include "server/cli/host/supervisor.h"

#include "server/cli/host/static_pod.h"
#include "server/cli/host/systemd_unit.h"

namespace pintle::server::cli {

SupervisorPtr SupervisorNamed(const std::string& name) {
  if (name.find('/') != std::string::npos) return StaticPod(name);
  return SystemdUnit(name.ends_with(".service") ? name : name + ".service");
}

SupervisorPtr SupervisorOf(const MemberProcess& process) {
  std::string name = ManifestOf(process);
  if (name.empty()) name = UnitOf(process);
  return name.empty() ? nullptr : SupervisorNamed(name);
}

std::vector<SupervisorPtr> SupervisorsOfMigrations() {
  std::vector<SupervisorPtr> found;
  for (const std::string& path : CopiedManifests()) found.push_back(StaticPod(path));
  found.push_back(StaticPod(kKubeadmManifest));
  for (const std::string& unit : CopiedUnits()) found.push_back(SystemdUnit(unit));
  return found;
}

}  // namespace pintle::server::cli
