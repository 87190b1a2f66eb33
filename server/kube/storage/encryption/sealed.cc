#include "server/kube/storage/encryption/sealed.h"

#include "server/kube/storage/encryption/kms_plugin.h"
#include "server/kube/storage/encryption/value_keys.h"

namespace pintle::server::kube {
namespace {

constexpr std::string_view kSealedPrefix = "k8s:enc:";
constexpr std::string_view kReasonPrefix = "k8s:enc:\n";  // no provider is called so
// One of these follows it, and then the reason.
constexpr char kPendingMark = 'p', kMissingMark = 'm', kFinalMark = 'f';

std::string SealedBecause(const absl::Status& status) {
  const char mark = IsSeedPending(status)   ? kPendingMark
                    : IsSeedMissing(status) ? kMissingMark
                                            : kFinalMark;
  return std::string(kReasonPrefix) + mark + std::string(status.message());
}

char MarkOfSealed(std::string_view stored) {
  const bool has_mark = stored.starts_with(kReasonPrefix) && stored.size() > kReasonPrefix.size();
  return has_mark ? stored[kReasonPrefix.size()] : '\0';
}

}  // namespace

bool IsSealed(std::string_view stored) { return stored.starts_with(kSealedPrefix); }

std::string_view WhySealed(std::string_view sealed) {
  return MarkOfSealed(sealed) != '\0' ? sealed.substr(kReasonPrefix.size() + 1)
                                      : "identity transformer tried to read encrypted data";
}

bool IsAwaitingKey(std::string_view stored) { return MarkOfSealed(stored) == kPendingMark; }

bool IsAwaitingKey(const kv::EncodedKeyValue& pair) {
  kv::KeyValueView parsed;
  return pair != nullptr && kv::ParseKeyValue(*pair, parsed) && IsAwaitingKey(parsed.value);
}

bool IsMissingKey(std::string_view stored) {
  return IsAwaitingKey(stored) || MarkOfSealed(stored) == kMissingMark;
}

std::string SealedByDamage(std::string_view why) {
  return (std::string(kReasonPrefix) + kMissingMark).append(why);
}

kv::EncodedKeyValue DecryptPair(const ValueKeys& keys, kv::EncodedKeyValue pair) {
  kv::KeyValueView parsed;
  if (pair == nullptr || !kv::ParseKeyValue(*pair, parsed)) return pair;
  const absl::StatusOr<ValueKeys::Opened> opened = keys.Open(parsed.value, parsed.key);
  const std::string value = opened.ok() ? std::string() : SealedBecause(opened.status());
  const std::string_view shown = opened.ok() ? std::string_view(opened->value) : value;
  if (shown == parsed.value) return pair;
  parsed.value = shown;
  return kv::ShareKeyValue(parsed);
}

}  // namespace pintle::server::kube
