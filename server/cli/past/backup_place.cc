#include "server/cli/past/backup_place.h"

#include <fcntl.h>

#include <algorithm>
#include <cstdint>
#include <span>
#include <utility>

#include "absl/time/clock.h"
#include "base/status_macros.h"
#include "re2/re2.h"
#include "server/archive/format/encrypted_backup.h"
#include "server/cli/client/download.h"
#include "server/cli/core/report.h"
#include "server/cli/core/terminal.h"
#include "server/convert/backup/backup_file.h"
#include "server/storage/descriptor.h"

namespace pintle::server::cli {
namespace {

absl::StatusOr<archive::ByteSource> BytesOfFile(const std::string& path) {
  PINTLE_ASSIGN_OR_RETURN(const std::shared_ptr<storage::File> file,
                          storage::MakePosixFileSystem()->OpenForRead(path));
  PINTLE_ASSIGN_OR_RETURN(const uint64_t size, file->Size());
  const auto read = [file, path](uint64_t offset, size_t bytes) -> absl::StatusOr<std::string> {
    std::string range(bytes, '\0');
    PINTLE_ASSIGN_OR_RETURN(const size_t found, file->ReadAt(offset, bytes, range.data()));
    if (found == bytes) return range;
    return absl::DataLossError(path + " was cut off while it was being read");
  };
  return archive::ByteSource{size, read};
}

// A file that cannot be read is reported by whatever reads it next.
bool IsEncryptedFile(const std::string& path) {
  const absl::StatusOr<archive::ByteSource> file = BytesOfFile(path);
  return file.ok() && archive::IsEncryptedBackup(*file).value_or(false);
}

// It lies beyond the data, since on SMB a lock also blocks the writer's other descriptor.
struct flock LockOfPart() {
  struct flock lock {};
  lock.l_type = F_WRLCK;
  lock.l_start = off_t{1} << 62;
  lock.l_len = 1;
  return lock;
}

absl::Status WriteLockedFile(const std::string& path, archive::ProduceBytes produce) {
  storage::Descriptor part;
  return WriteSnapshotFile(path, [&](SnapshotWriter write) {
    part = storage::Descriptor(open((path + ".part").c_str(), O_WRONLY | O_CLOEXEC));
    struct flock lock = LockOfPart();
    // A file system without locks can still hold backups.
    fcntl(part.get(), F_OFD_SETLK, &lock);
    return produce(write);
  });
}

BackupPlace PlaceNamed(const std::string& text) {
  const bool is_s3 = text.starts_with("s3://");
  std::string path = is_s3 ? text.substr(0, text.find('?')) : text;
  const std::string query = text.substr(path.size());
  if (is_s3 && std::ranges::count(path, '/') == 2) path += '/';  // only a bucket
  const bool is_stamped = path.ends_with('/');
  // With whole seconds, clusters that share a place and a schedule would replace each other's.
  if (is_stamped)
    path += absl::FormatTime("pintle-%Y%m%dT%H%M%E6SZ.db", absl::Now(), absl::UTCTimeZone());
  const size_t name = path.rfind('/') + 1;
  return {path + query, path.substr(0, name), path.substr(name), is_stamped};
}

std::string UrlOfPrefix(const BackupPlace& place) {
  return place.directory + place.text.substr(place.directory.size() + place.name.size());
}

}  // namespace

absl::StatusOr<BackupPlace> BackupPlace::Of(const std::string& text, PastOptions past) {
  const bool is_s3 = text.starts_with("s3://");
  if (!is_s3 && text.find("://") != std::string::npos)
    return past.context.UsageError("a backup's URL must begin with s3://");
  if (!is_s3 && !past.source.credentials_file.empty())
    return past.context.UsageError("--archive-credentials-file needs an s3:// URL");
  past.source.from = is_s3 ? UrlOfPrefix(PlaceNamed(text)) : text;
  if (is_s3 || IsEncryptedFile(text)) PINTLE_RETURN_IF_ERROR(CompleteSource(past).status());
  past.source.from = text;
  return At(past.source);
}

absl::StatusOr<BackupPlace> BackupPlace::At(const PastSource& source) {
  BackupPlace place = PlaceNamed(source.from);
  place.key_file = source.key_file.empty() ? source.backup_key_file : source.key_file;
  if (!source.from.starts_with("s3://")) return place;
  archive::Location location = LocationOf(source);
  location.url = UrlOfPrefix(place);
  location.max_retry_after = absl::Minutes(15);
  location.is_interrupted = HasDeferredSignal;
  PINTLE_ASSIGN_OR_RETURN(place.s3, archive::OpenS3Bucket(location));
  return place;
}

bool BackupPlace::IsStampedName(const std::string& name) {
  static const LazyRE2 kStamped = {R"(pintle-\d{8}T\d{6}(\.\d{6})?Z\.db)"};
  return RE2::FullMatch(name, *kStamped);
}

absl::StatusOr<archive::ByteSource> BackupPlace::Open(const std::string& other) const {
  PINTLE_ASSIGN_OR_RETURN(archive::ByteSource file,
                          s3 != nullptr ? s3->Open(other) : BytesOfFile(directory + other));
  PINTLE_ASSIGN_OR_RETURN(const bool is_encrypted, archive::IsEncryptedBackup(file));
  if (!is_encrypted) return file;
  if (!known_keys) {
    PINTLE_ASSIGN_OR_RETURN(known_keys, archive::Keys::Read(key_file));
  }
  return archive::DecryptBackup(directory + other, std::move(file), *known_keys);
}

absl::StatusOr<std::string> BackupPlace::Fetch(std::unique_ptr<Scratch>& scratch) const {
  if (s3 == nullptr && is_stamped) return directory;  // its reader rejects that
  if (s3 == nullptr && !IsEncryptedFile(text)) return text;
  PINTLE_ASSIGN_OR_RETURN(const archive::ByteSource plain, Open(name));
  PINTLE_ASSIGN_OR_RETURN(scratch, Scratch::Create());
  const std::string path = scratch->PathOf("backup.db");
  PINTLE_RETURN_IF_ERROR(backup::WriteWholeFile(scratch->files(), path, [&](storage::File& file) {
    return CopyBytes(plain, [&](uint64_t offset, std::string_view bytes) {
      return file.WriteAt(offset, std::span(&bytes, 1));
    });
  }));
  return path;
}

absl::Status BackupPlace::Write(const archive::Keys& keys, archive::ProduceBytes produce) const {
  const auto produce_stored = [&](archive::WriteBytes write) {
    if (keys.all.empty()) return produce(write);
    return archive::EncryptBackup(keys.all.front(), produce, write);
  };
  if (s3 != nullptr) return s3->PutInParts(name, produce_stored);
  if (!is_output()) return WriteLockedFile(text, produce_stored);
  return produce_stored(
      [](uint64_t, std::string_view bytes) { return WriteAndFlush(ReserveOutput(), bytes); });
}

absl::Status BackupPlace::CheckNotInterrupted() const {
  return s3 != nullptr && Interrupted() ? absl::CancelledError("interrupted") : absl::OkStatus();
}

absl::Status CopyBytes(const archive::ByteSource& from, archive::WriteBytes write) {
  constexpr uint64_t kCopiedBytes = uint64_t{16} << 20;
  for (uint64_t offset = 0; offset < from.size; offset += kCopiedBytes) {
    PINTLE_ASSIGN_OR_RETURN(const std::string bytes,
                            from.read(offset, std::min(kCopiedBytes, from.size - offset)));
    PINTLE_RETURN_IF_ERROR(write(offset, bytes));
  }
  return absl::OkStatus();
}

bool IsBeingWritten(const std::string& part) {
  const storage::Descriptor file(open(part.c_str(), O_RDONLY | O_CLOEXEC));
  struct flock lock = LockOfPart();
  return fcntl(file.get(), F_OFD_GETLK, &lock) == 0 && lock.l_type != F_UNLCK;
}

}  // namespace pintle::server::cli
