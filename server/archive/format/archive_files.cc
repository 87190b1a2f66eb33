#include "server/archive/format/archive_files.h"

#include <cstdint>
#include <string>
#include <utility>

#include "absl/status/statusor.h"
#include "base/log.h"
#include "base/status_macros.h"
#include "server/archive/format/envelope.h"

namespace pintle::server::archive {

absl::StatusOr<uint64_t> ArchiveFiles::Write(const std::string& path, const Contents& contents) {
  const uint64_t version = contents.origin.epochs.empty() ? 1 : 2;
  const std::string bytes = Wrap(path, EncodeContents(contents), keys_, version);
  PINTLE_RETURN_IF_ERROR(bucket_->Put(path, bytes));
  written_bytes_ += bytes.size();
  return bytes.size();
}

absl::StatusOr<std::string> ArchiveFiles::Get(const std::string& path) const {
  absl::StatusOr<std::string> bytes = bucket_->Get(path);
  if (absl::IsNotFound(bytes.status())) return CorruptFile(path, "is missing");
  return bytes;
}

absl::Status ArchiveFiles::Check(const std::string& path) const {
  PINTLE_ASSIGN_OR_RETURN(const std::string bytes, Get(path));
  return CheckEnvelope(path, bytes, keys_);
}

void ArchiveFiles::Warn(const std::string& text) const {
  if (warnings_) return warnings_(text);
  base::LogWarning("{}", text);
}

absl::StatusOr<Contents> ArchiveFiles::Read(const std::string& path) const {
  PINTLE_ASSIGN_OR_RETURN(const std::string bytes, Get(path));
  PINTLE_ASSIGN_OR_RETURN(Unwrapped unwrapped, Unwrap(path, bytes, keys_));
  Contents contents{.key_id = std::move(unwrapped.key_id)};
  if (!DecodeContents(unwrapped.payload, contents)) return CorruptFile(path, "cannot be decoded");
  return contents;
}

}  // namespace pintle::server::archive
