#include "server/archive/format/encrypted_backup.h"

#include <algorithm>
#include <cstdint>
#include <functional>
#include <optional>
#include <string_view>
#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "base/advice.h"
#include "base/byte_codec.h"
#include "base/check.h"
#include "base/crypto/hmac.h"
#include "base/crypto/sealed.h"
#include "base/status_macros.h"

namespace pintle::server::archive {
namespace {

constexpr std::string_view kBackupMagic = "PINTLEBK";
constexpr char kBackupVersion = 1;
constexpr size_t kBackupKeyIdBytes = 8;
constexpr size_t kBackupHeaderBytes =
    kBackupMagic.size() + 1 + kBackupKeyIdBytes + crypto::kSealingKeyBytes;
constexpr size_t kPlainChunkBytes = size_t{64} << 10;
constexpr size_t kSealBytes = 12 + 16;  // the nonce and the tag
constexpr size_t kSealedChunkBytes = kPlainChunkBytes + kSealBytes;

// Each file has a key of its own, because random nonces are safe for only 2^32 chunks of one key.
std::string KeyOfBackup(const Keys::Key& key, const std::string& header) {
  return crypto::HmacSha256(key.secret, header);
}

// A chunk is valid only in its place. The last one is the only one that is not full.
std::string ContextOfChunk(uint64_t number) {
  std::string context;
  base::AppendFixed64(context, number);
  return context;
}

struct BackupDecryptor {
  absl::StatusOr<std::string> Read(uint64_t offset, size_t bytes) const {
    const uint64_t first = offset / kPlainChunkBytes;
    const uint64_t last = (offset + std::max<size_t>(bytes, 1) - 1) / kPlainChunkBytes;
    const uint64_t start = kBackupHeaderBytes + first * kSealedChunkBytes;
    PINTLE_ASSIGN_OR_RETURN(
        const std::string sealed,
        file.read(start, std::min((last - first + 1) * kSealedChunkBytes, file.size - start)));
    std::string plain;
    plain.reserve(sealed.size());
    for (uint64_t number = first; number <= last; ++number) {
      const std::optional<std::string> chunk = crypto::Unseal(
          key, ContextOfChunk(number),
          std::string_view(sealed).substr((number - first) * kSealedChunkBytes, kSealedChunkBytes));
      if (!chunk) return absl::DataLossError(name + " is truncated or corrupt");
      plain += *chunk;
    }
    return std::move(plain.erase(0, offset % kPlainChunkBytes).erase(bytes));
  }

  std::string name;
  ByteSource file;
  std::string key;
};

}  // namespace

absl::Status EncryptBackup(const Keys::Key& key, ProduceBytes produce, WriteBytes write) {
  std::string unwritten = std::string(kBackupMagic) + kBackupVersion + key.id;
  unwritten += crypto::NewSealingKey();  // as the salt
  PINTLE_CHECK(unwritten.size() == kBackupHeaderBytes, "a key's ID has a fixed length");
  const std::string own_key = KeyOfBackup(key, unwritten);
  std::string chunk;
  uint64_t number = 0;
  uint64_t offset = 0;
  const auto seal = [&] {
    unwritten += crypto::Seal(own_key, ContextOfChunk(number++), chunk);
    chunk.clear();
    const std::string bytes = std::exchange(unwritten, {});
    return write(std::exchange(offset, offset + bytes.size()), bytes);
  };
  const auto take = [&](uint64_t, std::string_view bytes) {
    while (!bytes.empty()) {
      const size_t taken = std::min(bytes.size(), kPlainChunkBytes - chunk.size());
      chunk += bytes.substr(0, taken);
      bytes.remove_prefix(taken);
      if (chunk.size() == kPlainChunkBytes) PINTLE_RETURN_IF_ERROR(seal());
    }
    return absl::OkStatus();
  };
  PINTLE_RETURN_IF_ERROR(produce(take));
  return seal();
}

absl::StatusOr<bool> IsEncryptedBackup(const ByteSource& file) {
  if (file.size < kBackupMagic.size()) return false;
  PINTLE_ASSIGN_OR_RETURN(const std::string magic, file.read(0, kBackupMagic.size()));
  return magic == kBackupMagic;
}

absl::StatusOr<ByteSource> DecryptBackup(const std::string& name, ByteSource file,
                                         const Keys& keys) {
  if (file.size < kBackupHeaderBytes) return absl::DataLossError(name + " is truncated");
  PINTLE_ASSIGN_OR_RETURN(const std::string header, file.read(0, kBackupHeaderBytes));
  if (header[kBackupMagic.size()] != kBackupVersion)
    return absl::UnimplementedError(name + " needs a later release");
  const uint64_t full_chunks = (file.size - kBackupHeaderBytes) / kSealedChunkBytes;
  const uint64_t rest = (file.size - kBackupHeaderBytes) % kSealedChunkBytes;
  if (rest < kSealBytes) return absl::DataLossError(name + " is truncated");
  const std::string id = header.substr(kBackupMagic.size() + 1, kBackupKeyIdBytes);
  const auto key = std::ranges::find(keys.all, id, &Keys::Key::id);
  if (key == keys.all.end()) {
    return base::WithAdvice(absl::UnauthenticatedError(absl::StrCat(
                                name, " is encrypted with a key that is not given (ID ",
                                absl::BytesToHexString(id), ")")),
                            "Pass a file with that key of the archive as --archive-key-file.");
  }
  const ByteSource plain{
      full_chunks * kPlainChunkBytes + rest - kSealBytes,
      std::bind_front(&BackupDecryptor::Read,
                      BackupDecryptor{name, std::move(file), KeyOfBackup(*key, header)})};
  // Only the last chunk proves the size.
  PINTLE_RETURN_IF_ERROR(plain.read(plain.size, 0).status());
  return plain;
}

}  // namespace pintle::server::archive
