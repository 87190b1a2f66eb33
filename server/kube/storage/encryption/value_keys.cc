#include "server/kube/storage/encryption/value_keys.h"

#include <algorithm>
#include <utility>

#include "base/status_macros.h"
#include "object/model/codec/protobuf_objects.h"
#include "object/text.h"
#include "server/kube/meta/model.h"
#include "server/kube/storage/encryption/kms_plugin.h"
#include "server/kube/storage/encryption/sealed.h"
#include "server/kube/storage/encryption/transformations.h"

namespace pintle::server::kube {
namespace {

// One reason as it is, several in brackets; each of them once.
absl::Status Refusal(const std::vector<std::string>& reasons) {
  std::vector<std::string> known;
  for (const std::string& reason : reasons) {
    if (std::find(known.begin(), known.end(), reason) == known.end()) known.push_back(reason);
  }
  return absl::InvalidArgumentError(known.size() == 1 ? known.front()
                                                      : StrCat("[", Join(known, ", "), "]"));
}

// AES-CBC takes one in 256 wrong keys for right, by the padding, and gives noise. One in 256 of
// that begins like JSON, so the end counts, too, and so many bytes that noise always fails.
bool MayBeObject(std::string_view value) {
  if (value.starts_with(kProtobufMagic)) return true;
  constexpr size_t kCheckedBytes = 512;
  const std::string_view text = Trim(value);
  return text.starts_with('{') && text.ends_with('}') &&
         std::ranges::none_of(text.substr(0, kCheckedBytes), [](char c) {
           return static_cast<unsigned char>(c) < ' ' && c != '\t' && c != '\n' && c != '\r';
         });
}

absl::StatusOr<ValueKeys::Opened> OpenWith(const ValueProvider& provider, std::string_view stored,
                                           std::string_view place) {
  if (provider.kms != nullptr) {
    PINTLE_ASSIGN_OR_RETURN(KmsPlugin::Opened opened, provider.kms->Open(stored, place));
    return ValueKeys::Opened{std::move(opened.value), opened.is_stale};
  }
  std::vector<std::string> reasons;
  for (const ValueProvider::Key& key : provider.keys) {
    if (!stored.starts_with(key.prefix)) continue;
    absl::StatusOr<std::string> value =
        key.cipher->Decrypt(stored.substr(key.prefix.size()), place);
    if (value.ok() && MayBeObject(*value))
      return ValueKeys::Opened{*std::move(value), &key != &provider.keys.front()};
    reasons.emplace_back(value.ok() ? "invalid padding on input"
                                    : std::string(value.status().message()));
  }
  if (reasons.empty()) reasons.push_back(provider.no_key);
  return Refusal(reasons);
}

}  // namespace

ValueKeys::ValueKeys(std::vector<ValueProvider> providers) : providers_(std::move(providers)) {}

void ValueKeys::Append(const std::vector<ValueProvider>& more) {
  providers_.insert(providers_.end(), more.begin(), more.end());
}

std::vector<std::string> ValueKeys::KeyIds() const {
  std::vector<std::string> ids;
  for (const ValueProvider& provider : providers_) {
    if (provider.prefix.empty()) ids.emplace_back("identity");
    if (provider.kms != nullptr) ids.push_back("kms/" + provider.kms->settings().name);
    for (const ValueProvider::Key& key : provider.keys) ids.push_back(key.id);
  }
  return ids;
}

absl::StatusOr<std::string> ValueKeys::Seal(std::string value, std::string_view place) const {
  absl::StatusOr<std::string> stored = Encrypt(std::move(value), place);
  if (counts_ != nullptr)
    counts_->Count(place, /*to_storage=*/true, stored.ok() ? std::string_view(*stored) : "");
  return stored;
}

absl::StatusOr<ValueKeys::Opened> ValueKeys::Open(std::string_view stored,
                                                  std::string_view place) const {
  absl::StatusOr<Opened> opened = Decrypt(stored, place);
  if (counts_ != nullptr && !IsSeedPending(opened.status()))
    counts_->Count(place, /*to_storage=*/false, opened.ok() ? stored : "");
  return opened;
}

absl::StatusOr<std::string> ValueKeys::Encrypt(std::string value, std::string_view place) const {
  const ValueProvider& provider = providers_.front();
  if (provider.prefix.empty()) return value;
  if (provider.kms != nullptr) {
    PINTLE_ASSIGN_OR_RETURN(const std::string envelope, provider.kms->Seal(value, place));
    return provider.prefix + envelope;
  }
  const ValueProvider::Key& key = provider.keys.front();
  return StrCat(provider.prefix, key.prefix, key.cipher->Encrypt(value, place));
}

absl::StatusOr<ValueKeys::Opened> ValueKeys::Decrypt(std::string_view stored,
                                                     std::string_view place) const {
  std::vector<std::string> reasons;
  for (const ValueProvider& provider : providers_) {
    const bool is_first = &provider == &providers_.front();
    if (provider.prefix.empty()) {
      if (!IsSealed(stored)) return Opened{std::string(stored), !is_first};
      continue;
    }
    if (!stored.starts_with(provider.prefix)) continue;
    // Two providers may be of one sort, the new key's and the old one's: each has its turn.
    absl::StatusOr<Opened> opened =
        OpenWith(provider, stored.substr(provider.prefix.size()), place);
    if (opened.ok()) {
      opened->is_stale = opened->is_stale || !is_first;
      return opened;
    }
    if (provider.kms != nullptr) return opened;  // no other provider has its prefix
    reasons.emplace_back(opened.status().message());
  }
  if (reasons.empty()) reasons.emplace_back("no matching prefix found");
  return Refusal(reasons);
}

}  // namespace pintle::server::kube
