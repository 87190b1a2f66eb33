#include "server/kube/storage/encryption/kms_envelope.h"

#include <utility>

#include "absl/status/status.h"
#include "base/crypto/value_cipher.h"
#include "base/status_macros.h"
#include "object/names.h"
#include "object/text.h"
#include "proto/kubernetes/kms.pb.h"
#include "proto/parse.h"

namespace pintle::server::kube {
namespace {

constexpr size_t kMaxKmsFieldBytes = 1024, kMaxKmsAnnotationBytes = size_t{32} << 10;

}  // namespace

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
  kmspb::EncryptedObject object;
  const bool is_parsed = proto::Parse(stored, object);
  if (object.source_type() > 1)
    return absl::InvalidArgumentError(
        StrCat("unknown encryptedDEKSourceType: ", object.source_type()));
  if (!is_parsed || object.data().empty())
    return absl::InvalidArgumentError("the encrypted object is malformed");
  KmsEnvelope envelope{.wrapped = {.type = static_cast<WrappedSeed::Type>(object.source_type()),
                                   .key_id = std::move(*object.mutable_key_id()),
                                   .ciphertext = std::move(*object.mutable_encrypted_source())},
                       .data = std::move(*object.mutable_data())};
  envelope.wrapped.TakeAnnotationsOf(object);
  PINTLE_RETURN_IF_ERROR(envelope.wrapped.Validate());
  return envelope;
}

std::string KmsEnvelope::Seal(const WrappedSeed& wrapped, std::string_view seed,
                              std::string_view value, std::string_view place) {
  kmspb::EncryptedObject object;
  object.set_data(crypto::MakeSeededAesGcm(std::string(seed))->Encrypt(value, place));
  object.set_key_id(wrapped.key_id);
  object.set_encrypted_source(wrapped.ciphertext);
  wrapped.AddAnnotationsTo(object);
  object.set_source_type(static_cast<uint64_t>(wrapped.type));
  return object.SerializeAsString();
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
