#include "server/kube/storage/encryption/kms_envelope.h"

#include "absl/status/status.h"
#include "base/byte_codec.h"
#include "base/crypto/value_cipher.h"
#include "base/status_macros.h"
#include "object/names.h"
#include "object/text.h"

namespace pintle::server::kube {
namespace {

constexpr size_t kMaxKmsFieldBytes = 1024, kMaxKmsAnnotationBytes = size_t{32} << 10;

}  // namespace

void WrappedSeed::AddAnnotation(std::string_view entry) {
  std::string_view name, value;
  base::ByteReader reader(entry);
  for (base::WireField field; base::NextField(reader, field);) {
    if (field.number == 1) name = field.bytes;
    if (field.number == 2) value = field.bytes;
  }
  annotations.insert_or_assign(std::string(name), std::string(value));
}

void WrappedSeed::AppendAnnotations(uint32_t field, std::string& message) const {
  for (const auto& [name, value] : annotations) {
    std::string entry;
    base::AppendBytesField(entry, 1, name);
    base::AppendBytesField(entry, 2, value);
    base::AppendMessageField(message, field, entry);
  }
}

absl::Status ValidateKmsKeyId(std::string_view key_id) {
  if (!key_id.empty() && key_id.size() <= kMaxKmsFieldBytes) return absl::OkStatus();
  return absl::InvalidArgumentError("the key ID is empty, or longer than 1024 bytes");
}

absl::Status WrappedSeed::Validate() const {
  PINTLE_RETURN_IF_ERROR(ValidateKmsKeyId(key_id));
  if (ciphertext.empty() || ciphertext.size() > kMaxKmsFieldBytes)
    return absl::InvalidArgumentError("the encrypted seed is empty, or longer than 1024 bytes");
  size_t bytes = 0;
  for (const auto& [name, value] : annotations) {
    bytes += name.size() + value.size();
    const std::string_view domain =
        std::string_view(name).substr(0, name.size() - size_t{name.ends_with('.')});
    if (!Contains(domain, ".") || !CheckDns1123Subdomain(domain).empty())
      return absl::InvalidArgumentError("an annotation's key is not a fully qualified domain name");
  }
  if (bytes <= kMaxKmsAnnotationBytes) return absl::OkStatus();
  return absl::InvalidArgumentError("the annotations are larger than 32 KiB");
}

absl::StatusOr<KmsEnvelope> KmsEnvelope::Parse(std::string_view stored) {
  KmsEnvelope envelope{.wrapped = {.type = WrappedSeed::Type::kKey}, .data = {}};
  base::ByteReader reader(stored);
  for (base::WireField field; base::NextField(reader, field);) {
    if (field.number == 1) envelope.data = field.bytes;
    if (field.number == 2) envelope.wrapped.key_id = field.bytes;
    if (field.number == 3) envelope.wrapped.ciphertext = field.bytes;
    if (field.number == 4) envelope.wrapped.AddAnnotation(field.bytes);
    if (field.number != 5) continue;
    if (field.integer > 1)
      return absl::InvalidArgumentError(StrCat("unknown encryptedDEKSourceType: ", field.integer));
    envelope.wrapped.type = static_cast<WrappedSeed::Type>(field.integer);
  }
  if (!reader.ok() || envelope.data.empty())
    return absl::InvalidArgumentError("the encrypted object is malformed");
  PINTLE_RETURN_IF_ERROR(envelope.wrapped.Validate());
  return envelope;
}

std::string KmsEnvelope::Seal(const WrappedSeed& wrapped, std::string_view seed,
                              std::string_view value, std::string_view place) {
  std::string stored;
  base::AppendBytesField(stored, 1,
                         crypto::MakeSeededAesGcm(std::string(seed))->Encrypt(value, place));
  base::AppendBytesField(stored, 2, wrapped.key_id);
  base::AppendBytesField(stored, 3, wrapped.ciphertext);
  wrapped.AppendAnnotations(4, stored);
  base::AppendVarintField(stored, 5, static_cast<uint64_t>(wrapped.type));
  return stored;
}

absl::StatusOr<std::string> KmsEnvelope::Open(std::string_view seed, std::string_view place) const {
  const bool is_seed = wrapped.type == WrappedSeed::Type::kSeed;
  const size_t size = seed.size();
  if (is_seed ? size < crypto::kSeedBytes : size != 16 && size != 24 && size != 32)
    return absl::InvalidArgumentError(StrCat("the KMS plugin returned a key of ", size, " bytes"));
  return (is_seed ? crypto::MakeSeededAesGcm : crypto::MakeAesGcm)(std::string(seed))
      ->Decrypt(data, place);
}

}  // namespace pintle::server::kube
