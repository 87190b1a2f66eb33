// What became of the storage behind a deleted PersistentVolume, as far as the past shows. Pure.
#pragma once

#include <cstdint>

#include "server/undo/plan/lives.h"

namespace pintle::server::undo {

enum class VolumeStorage : uint8_t { kUnknown, kIntact, kReclaimed };

// Such a finalizer lets the provisioner delete the storage after the volume's deletion has begun.
bool HasProvisionersFinalizer(const nlohmann::json& volume);

// `volume`: the last life of its name. `has_gaps`: some of its changes may be missing.
VolumeStorage StorageOf(const Life& volume, bool has_gaps);

}  // namespace pintle::server::undo
