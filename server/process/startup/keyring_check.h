// Rejects a keyring of several members on the data of an unrelated single member. Existing data
// decides the membership, so every machine would otherwise come up as a healthy cluster of one.
// Likewise rejects an empty data directory if other settings leave the member alone.
//
// Data that was restored for this member, whose cluster has shrunk, or that already belongs to this
// keyring is accepted. Only reads; call it before the keyring's certificates are written. Blocks.
#pragma once

#include "absl/status/status.h"
#include "server/process/config/config.h"

namespace pintle::server {

// FAILED_PRECONDITION, with advice on how to keep the data.
absl::Status CheckKeyringFitsData(const Config& config);

}  // namespace pintle::server
