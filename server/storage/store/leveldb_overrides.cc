#include "server/storage/store/leveldb_overrides.h"

#include <cstddef>
#include <cstdint>

#include "base/crc32c.h"

namespace pintle::server::storage {

void LinkLeveldbOverrides() {}

// crc32c::Extend
uint32_t LeveldbCrc32c(uint32_t crc, const char* data,
                       size_t size) __asm__("__wrap__ZN7leveldb6crc32c6ExtendEjPKcm");
uint32_t LeveldbCrc32c(uint32_t crc, const char* data, size_t size) {
  return base::ExtendCrc32c(crc, {data, size});
}

}  // namespace pintle::server::storage
