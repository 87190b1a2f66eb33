#include "server/process/startup/keyring_certificates.h"

#include <vector>

#include "absl/time/clock.h"
#include "base/status_macros.h"
#include "server/process/config/keyring_config.h"
#include "server/process/keyring/keyring.h"
#include "server/process/keyring/member_certificates.h"
#include "server/process/keyring/rotation.h"
#include "server/process/logging/logging.h"

namespace pintle::server {
namespace {

// Lets an operator check that all members are at the same step of the same rotation.
void LogKeyRotation(const keyring::Keyring& own) {
  const std::string step = keyring::RotationStepOf(own);
  if (step.empty()) return;
  Log(spdlog::level::info, "a key rotation is in progress",
      {{"step", step}, {"rotation-id", keyring::RotationId(own)}});
}

}  // namespace

absl::Status KeepKeyringCertificates(const Config& config, const std::string& service_address) {
  if (config.keyring.empty()) return absl::OkStatus();
  PINTLE_ASSIGN_OR_RETURN(const keyring::Keyring own, keyring::ReadKeyring(config.keyring));
  LogKeyRotation(own);
  PINTLE_ASSIGN_OR_RETURN(const std::vector<std::string> hosts, CertificateHostsOf(config));
  return keyring::KeepMemberCertificates(own, hosts, keyring::CertificateFolder(config.data_dir),
                                         service_address, absl::Now());
}

}  // namespace pintle::server
