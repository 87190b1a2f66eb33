// A backup that is encrypted with a key of the archive (docs/formats/backup.md). It is sealed in
// chunks, so it is written as a stream, and any range can be read alone. Any thread.
#pragma once

#include <string>

#include "absl/status/statusor.h"
#include "server/archive/bucket/byte_source.h"
#include "server/archive/format/keys.h"

namespace pintle::server::archive {

// Passes the encrypted form of what `produce` writes to `write`. If `produce` fails, the result
// lacks its end, so no reader accepts it.
absl::Status EncryptBackup(const Keys::Key& key, ProduceBytes produce, WriteBytes write);

absl::StatusOr<bool> IsEncryptedBackup(const ByteSource& file);

// The plaintext. Errors, also those of its reads, begin with `name`. DATA_LOSS: the file is
// truncated or changed. UNAUTHENTICATED: its key is not among `keys`. UNIMPLEMENTED: a later
// release wrote it.
absl::StatusOr<ByteSource> DecryptBackup(const std::string& name, ByteSource file,
                                         const Keys& keys);

}  // namespace pintle::server::archive
