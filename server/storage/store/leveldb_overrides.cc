#include "server/storage/store/leveldb_overrides.h"

#include <leveldb/slice.h>

#include <cstddef>
#include <cstdint>

#include "base/crc32c.h"

namespace pintle::server::storage {

void LinkLeveldbOverrides() {}

// Version::UpdateStats and Version::RecordReadSample: whether a read starts a merge. After a
// hundred reads that pass a table of deletions, LevelDB would rewrite up to 20 MB below it, and so
// the whole store after every compaction.
bool LeveldbGetStartsMerge(void* version, const void* stats) __asm__(
    "__wrap__ZN7leveldb7Version11UpdateStatsERKNS0_8GetStatsE");
bool LeveldbGetStartsMerge(void* /*version*/, const void* /*stats*/) { return false; }

bool LeveldbScanStartsMerge(void* version, leveldb::Slice key) __asm__(
    "__wrap__ZN7leveldb7Version16RecordReadSampleENS_5SliceE");
bool LeveldbScanStartsMerge(void* /*version*/, leveldb::Slice /*key*/) { return false; }

// crc32c::Extend, which Debian builds without the processor's instruction.
uint32_t LeveldbCrc32c(uint32_t crc, const char* data,
                       size_t size) __asm__("__wrap__ZN7leveldb6crc32c6ExtendEjPKcm");
uint32_t LeveldbCrc32c(uint32_t crc, const char* data, size_t size) {
  return base::ExtendCrc32c(crc, {data, size});
}

}  // namespace pintle::server::storage
