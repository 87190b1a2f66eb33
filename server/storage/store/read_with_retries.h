// File::ReadAt for the store's files, where an I/O error counts as damage only if it persists.
#pragma once

#include <cstddef>
#include <cstdint>

#include "absl/status/statusor.h"
#include "server/storage/file_system.h"

namespace pintle::server::storage {

inline constexpr int kReadAttempts = 3;

inline absl::StatusOr<size_t> ReadWithRetries(const File& file, uint64_t offset, size_t size,
                                              char* out) {
  for (int attempt = 1;; ++attempt) {
    absl::StatusOr<size_t> got = file.ReadAt(offset, size, out);
    if (got.ok() || attempt == kReadAttempts) return got;
  }
}

}  // namespace pintle::server::storage
