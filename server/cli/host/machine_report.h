// MachineReport: the disks, certificates and settings of this machine's member. Blocks.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/time/time.h"
#include "server/cli/host/installation.h"
#include "server/process/certificate_metrics.h"
#include "server/replica/timelines/fork.h"
#include "server/storage/data_dir.h"

namespace pintle::server::cli {

struct DiskReport {
  std::string name;
  uint64_t free_bytes = 0;
};

struct MachineReport {
  std::string name;
  std::vector<std::string> peer_urls{};
  std::optional<keyring::Keyring> keyring;
  std::optional<storage::DataDirIdentity> identity;
  bool forces_new_cluster = false;
  std::optional<replica::Fork> yielded;
  std::vector<std::string> unmatched{};  // as in health::OwnData
  bool backup_has_failed = false;
  // What cannot be read is left out.
  std::vector<DiskReport> disks;
  std::vector<CertificateReport> certificates;
  std::string damage_note;  // health/damage.h
};

MachineReport ExamineMachine(const Installation& installation);

}  // namespace pintle::server::cli
