// The envelope of every archive file: its path, compression, encryption and checksum
// (docs/formats/archive.md). Any thread.
#pragma once

#include <string>
#include <string_view>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "server/archive/format/keys.h"

namespace pintle::server::archive {

// Of a payload. Only one huge revision comes near it.
inline constexpr size_t kMaxPayloadBytes = size_t{768} << 20;

// `version`: that of the format, 1 or 2.
std::string Wrap(const std::string& path, std::string_view payload, const Keys& keys,
                 uint64_t version = 1);

struct Unwrapped {
  std::string payload;
  std::string key_id;  // empty: it was not encrypted
};
// Errors name the path. DATA_LOSS: truncated, corrupt, or another file's content.
// UNAUTHENTICATED: the keys do not fit. UNIMPLEMENTED: a later release wrote it.
absl::StatusOr<Unwrapped> Unwrap(const std::string& path, std::string_view bytes, const Keys& keys);
// As Unwrap, but it neither decrypts nor decompresses.
absl::Status CheckEnvelope(const std::string& path, std::string_view bytes, const Keys& keys);

// The file is whole, but was copied from another series. So its name says nothing about this one.
bool IsForeignFile(const absl::Status& status);
absl::Status CorruptFile(const std::string& path, const std::string& what);
inline bool IsKeyError(const absl::Status& status) { return absl::IsUnauthenticated(status); }

}  // namespace pintle::server::archive
