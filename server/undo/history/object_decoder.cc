#include "server/undo/history/object_decoder.h"

#include <string>
#include <string_view>
#include <utility>

#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "base/advice.h"
#include "base/bounded_json.h"
#include "base/status_macros.h"
#include "object/model/document/json_write.h"
#include "server/kube/storage/encryption/encryption.h"
#include "server/kube/storage/encryption/sealed.h"
#include "server/kube/storage/stored_decoder.h"

namespace pintle::server::undo {
namespace {

// It writes protobuf, or JSON with a line feed.
bool HasKubeApiserverEncoding(std::string_view plaintext) {
  return plaintext.starts_with("k8s") || plaintext.ends_with('\n');
}

}  // namespace

absl::StatusOr<std::string> ObjectDecoder::Plaintext(const std::string& key,
                                                     std::string value) const {
  if (kube::IsSealed(value)) {
    const auto rules = encryption_ == nullptr ? nullptr : encryption_->rules();
    const kube::ValueKeys* const keys =
        rules == nullptr ? nullptr : rules->For(keys_.UnderDefaultPrefix(key));
    absl::StatusOr<kube::ValueKeys::Opened> opened = absl::NotFoundError("no key is given for it");
    if (keys != nullptr) opened = rules->OpenBlocking(*keys, value, key);
    if (!opened.ok()) {
      return base::WithAdvice(
          absl::PermissionDeniedError(
              absl::StrCat(key, " is encrypted: ", opened.status().message())),
          kube::IsSeedMissing(opened.status())
              ? "Run this where the KMS plugin listens, with the key of that time."
              : "Give --encryption-provider-config the keys of that time.");
    }
    value = std::move(opened->value);
  }
  return value;
}

absl::StatusOr<ObjectDecoder::Decoded> ObjectDecoder::Decode(const std::string& key,
                                                             std::string value) const {
  PINTLE_ASSIGN_OR_RETURN(const std::string plaintext, Plaintext(key, std::move(value)));
  const absl::StatusOr<kube::DecodedValue> decoded =
      kube::DecodeValue(plaintext, kube::Parsing::kLazy);
  if (!decoded.ok())
    return absl::DataLossError(
        absl::StrCat(key, " cannot be decoded: ", decoded.status().message()));
  // The API server's document is a type of its own.
  nlohmann::json object = base::ParseJson(model::Dump(decoded->object));
  if (!object.is_object()) return absl::DataLossError(key + " is nested too deeply");
  return Decoded{std::move(object), decoded->lost_field, HasKubeApiserverEncoding(plaintext)};
}

bool ObjectDecoder::MayBeFromKubeApiserver(const std::string& key, const std::string& value) const {
  const absl::StatusOr<std::string> plaintext = Plaintext(key, value);
  return !plaintext.ok() || HasKubeApiserverEncoding(*plaintext);
}

}  // namespace pintle::server::undo
