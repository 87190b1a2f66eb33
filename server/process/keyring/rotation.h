// Rotation: replaces a running cluster's CAs and sealing key in three steps. Members whose keyrings
// are one step apart accept each other, so each step is a rolling restart (docs/certificates.md).
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "server/process/keyring/keyring.h"

namespace pintle::server::keyring {

enum class RotationStep : uint8_t {
  kStart,   // generate new secrets and trust them; still sign with the old ones
  kSwitch,  // sign with the new ones; still trust the old ones
  kFinish,  // drop the old ones
};

// Every member's keyring after `step`. `members`, unless empty, replaces the keyring's list.
// FAILED_PRECONDITION: another step comes next.
absl::StatusOr<std::vector<Keyring>> Rotate(Keyring keyring, RotationStep step,
                                            const Members& members, absl::Time now);

// The last step taken, "start" or "switch"; empty: no rotation is in progress.
std::string RotationStepOf(const Keyring& keyring);

// Identifies the newest secrets, without revealing them.
std::string RotationId(const Keyring& keyring);

}  // namespace pintle::server::keyring
