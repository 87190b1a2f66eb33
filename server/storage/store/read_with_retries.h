// File::ReadAt for the store's files, where an I/O error counts as damage only if it persists.
#pragma once

#include <cstddef>
#include <cstdint>

#include "absl/status/statusor.h"
#include "server/storage/file_system.h"

namespace pintle::server::storage {

inline absl::StatusOr<size_t> ReadWithRetries(const File& file, uint64_t offset, size_t size,
                                              char* out) {
  constexpr int kAttempts = 3;
  for (int attempt = 1;; ++attempt) {
    absl::StatusOr<size_t> got = file.ReadAt(offset, size, out);
    if (got.ok() || attempt == kAttempts) return got;
  }
}

}  // namespace pintle::server::storage
