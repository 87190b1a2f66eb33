#include "server/kube/storage/encryption/sealed.h"

#include "object/text.h"
#include "server/kube/storage/encryption/value_keys.h"

namespace pintle::server::kube {
namespace {

constexpr std::string_view kSealedPrefix = "k8s:enc:";
constexpr std::string_view kReasonPrefix = "k8s:enc:\n";  // no provider is called so

}  // namespace

bool IsSealed(std::string_view stored) { return stored.starts_with(kSealedPrefix); }

std::string SealedBecause(std::string_view reason) { return StrCat(kReasonPrefix, reason); }

std::string_view WhySealed(std::string_view sealed) {
  return sealed.starts_with(kReasonPrefix) ? sealed.substr(kReasonPrefix.size())
                                           : "identity transformer tried to read encrypted data";
}

kv::EncodedKeyValue DecryptPair(const ValueKeys& keys, kv::EncodedKeyValue pair) {
  kv::KeyValueView parsed;
  if (pair == nullptr || !kv::ParseKeyValue(*pair, parsed)) return pair;
  const absl::StatusOr<ValueKeys::Opened> opened = keys.Open(parsed.value, parsed.key);
  const std::string value =
      opened.ok() ? std::string() : SealedBecause(std::string(opened.status().message()));
  const std::string_view shown = opened.ok() ? std::string_view(opened->value) : value;
  if (shown == parsed.value) return pair;
  parsed.value = shown;
  return kv::ShareKeyValue(parsed);
}

}  // namespace pintle::server::kube
