#include "server/archive/format/envelope.h"

#include <zstd.h>

#include <algorithm>
#include <cstdint>
#include <optional>
#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "base/advice.h"
#include "base/byte_codec.h"
#include "base/check.h"
#include "base/crypto/sealed.h"
#include "base/hash64.h"
#include "base/status_macros.h"

namespace pintle::server::archive {
namespace {

constexpr std::string_view kMagic = "PINTLEAR";
constexpr uint64_t kNewestVersion = 2;
constexpr size_t kChecksumBytes = 8;
constexpr char kForeignFileMark[] = "pintle/foreign-file";
constexpr int kCompressionLevel = 1;

std::string Compress(std::string_view bytes) {
  std::string out(ZSTD_compressBound(bytes.size()), '\0');
  const size_t size =
      ZSTD_compress(out.data(), out.size(), bytes.data(), bytes.size(), kCompressionLevel);
  PINTLE_CHECK(ZSTD_isError(size) == 0, "the buffer has the size of the worst case");
  out.resize(size);
  return out;
}

std::optional<std::string> Decompress(std::string_view bytes) {
  const uint64_t size = ZSTD_getFrameContentSize(bytes.data(), bytes.size());
  if (size > kMaxPayloadBytes) return std::nullopt;  // as are its error codes
  std::string out(size, '\0');
  if (ZSTD_decompress(out.data(), out.size(), bytes.data(), bytes.size()) != size)
    return std::nullopt;
  return out;
}

bool HasValidChecksum(std::string_view bytes) {
  if (bytes.size() < kMagic.size() + kChecksumBytes) return false;
  const size_t covered = bytes.size() - kChecksumBytes;
  uint64_t checksum = 0;
  return base::ByteReader(bytes.substr(covered)).TakeFixed64(checksum) &&
         checksum == base::Hash64(bytes.substr(0, covered), 0);
}

absl::StatusOr<const Keys::Key*> KeyFor(const std::string& path, const std::string& id,
                                        const Keys& keys) {
  if (id.empty()) {
    if (keys.all.empty() || keys.accepts_unencrypted) return nullptr;
    return base::WithAdvice(
        absl::UnauthenticatedError(absl::StrCat("the archive's file ", path, " is not encrypted")),
        "If it was written before the key was set, add --allow-unencrypted.");
  }
  const auto key = std::ranges::find(keys.all, id, &Keys::Key::id);
  if (key != keys.all.end()) return &*key;
  return base::WithAdvice(
      absl::UnauthenticatedError(absl::StrCat("the archive's file ", path,
                                              " is encrypted with a key that is not given (ID ",
                                              absl::BytesToHexString(id), ")")),
      "Add that key to the file of --archive-key-file.");
}

struct EnvelopeParts {
  std::string_view header;
  std::string_view body;
  const Keys::Key* key = nullptr;
};

absl::StatusOr<EnvelopeParts> SplitEnvelope(const std::string& path, std::string_view bytes,
                                            const Keys& keys) {
  if (!bytes.starts_with(kMagic.substr(0, bytes.size())))
    return CorruptFile(path, "is not an archive file");
  if (!HasValidChecksum(bytes)) return CorruptFile(path, "is truncated or corrupt");
  bytes.remove_suffix(kChecksumBytes);
  base::ByteReader reader(bytes.substr(kMagic.size()));
  uint64_t version = 0;
  if (reader.TakeVarint(version) && (version == 0 || version > kNewestVersion))
    return absl::UnimplementedError(
        absl::StrCat("the archive's file ", path, " needs a later release"));
  std::string_view written_as;
  std::string_view key_id;
  if (!reader.TakeDelimited(written_as) || !reader.TakeDelimited(key_id))
    return CorruptFile(path, "is corrupt");
  if (written_as != path) {
    absl::Status moved =
        CorruptFile(path, "does not belong there: it was written as " +
                              absl::CEscape(std::string(written_as.substr(0, 200))));
    if (written_as.ends_with(path.substr(path.find('/') + 1)))
      moved.SetPayload(kForeignFileMark, absl::Cord());
    return moved;
  }
  PINTLE_ASSIGN_OR_RETURN(const Keys::Key* key, KeyFor(path, std::string(key_id), keys));
  return EnvelopeParts{bytes.substr(0, bytes.size() - reader.rest().size()), reader.rest(), key};
}

}  // namespace

absl::Status CorruptFile(const std::string& path, const std::string& what) {
  return absl::DataLossError(absl::StrCat("the archive's file ", path, " ", what));
}

std::string Wrap(const std::string& path, std::string_view payload, const Keys& keys,
                 uint64_t version) {
  std::string out(kMagic);
  base::AppendVarint(out, version);
  for (const std::string& text : {path, keys.writing_id()}) {
    base::AppendVarint(out, text.size());
    out += text;
  }
  const std::string body = Compress(payload);
  out += keys.all.empty() ? body : crypto::Seal(keys.all.front().secret, out, body);
  base::AppendFixed64(out, base::Hash64(out, 0));
  return out;
}

absl::StatusOr<Unwrapped> Unwrap(const std::string& path, std::string_view bytes,
                                 const Keys& keys) {
  PINTLE_ASSIGN_OR_RETURN(const EnvelopeParts parts, SplitEnvelope(path, bytes, keys));
  const Keys::Key* const key = parts.key;
  std::string_view body = parts.body;
  std::optional<std::string> decrypted;
  if (key != nullptr) {
    decrypted = crypto::Unseal(key->secret, parts.header, body);
    if (!decrypted) return CorruptFile(path, "was changed after it was encrypted");
    body = *decrypted;
  }
  std::optional<std::string> payload = Decompress(body);
  if (!payload) return CorruptFile(path, "cannot be decompressed");
  return Unwrapped{*std::move(payload), key == nullptr ? "" : key->id};
}

absl::Status CheckEnvelope(const std::string& path, std::string_view bytes, const Keys& keys) {
  return SplitEnvelope(path, bytes, keys).status();
}

bool IsForeignFile(const absl::Status& status) {
  return status.GetPayload(kForeignFileMark).has_value();
}

}  // namespace pintle::server::archive
