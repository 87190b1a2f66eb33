#include "server/kube/storage/store_view.h"

#include "absl/hash/hash.h"
#include "base/status_macros.h"
#include "server/kube/meta/member_error.h"
#include "server/kube/meta/needs.h"
#include "server/kube/storage/cache/derived_cache.h"
#include "server/kube/storage/encryption/encryption.h"
#include "server/kube/storage/encryption/sealed.h"

namespace pintle::server::kube {
namespace {

absl::Status NotedAsNeed(absl::Status unreadable) {
  Needs::Note(FromMember(unreadable, /*was_write=*/false));
  return unreadable;
}

}  // namespace

StoreView StoreView::At(int64_t revision) const {
  StoreView past = *this;
  past.past_revision_ = revision;
  return past;
}

StoreView StoreView::WithMissingKeys() const {
  StoreView view = *this;
  view.shows_missing_keys_ = true;
  return view;
}

absl::StatusOr<kv::RangeResult> StoreView::Range(const kv::RangeRequest& request) const {
  if (request.revision == 0 && past_revision_ != 0) {
    kv::RangeRequest past = request;
    past.revision = past_revision_;
    return Range(past);
  }
  absl::StatusOr<kv::RangeResult> found = view_->Range(request);
  if (absl::IsDataLoss(found.status()))
    return shows_missing_keys_ ? RangeAroundDamage(request) : NotedAsNeed(found.status());
  if (found.ok() && !request.keys_only)
    PINTLE_RETURN_IF_ERROR(Decrypt(request.range.key, found->kvs));
  return found;
}

std::optional<int64_t> StoreView::Count(kv::KeyRange range) const {
  const auto found = Range({.range = std::move(range), .count_only = true});
  return found.ok() ? std::optional(found->count) : std::nullopt;
}

absl::StatusOr<std::vector<kv::EncodedKeyValue>> StoreView::Find(
    std::span<const std::string_view> keys, size_t max_bytes) const {
  auto found = view_->Find(keys, past_revision_, max_bytes);
  if (absl::IsDataLoss(found.status())) return NotedAsNeed(found.status());
  if (found.ok() && !keys.empty()) PINTLE_RETURN_IF_ERROR(Decrypt(keys.front(), *found));
  return found;
}

absl::Status StoreView::Decrypt(std::string_view key, std::span<kv::EncodedKeyValue> pairs) const {
  const ValueKeys* const keys = rules_ == nullptr || pairs.empty() ? nullptr : rules_->For(key);
  if (keys == nullptr) return absl::OkStatus();
  // All of them first, so that their seeds are asked for together.
  for (kv::EncodedKeyValue& pair : pairs) {
    if (pair != nullptr) pair = DecryptPair(*keys, std::move(pair));
  }
  if (shows_missing_keys_ || rules_->kms_plugins().empty()) return absl::OkStatus();
  for (const kv::EncodedKeyValue& encoded : pairs) {
    kv::KeyValueView pair;
    if (kv::ParseKeyValue(*encoded, pair) && IsMissingKey(pair.value))
      return NotedAsNeed(
          MissingKeyStatus(pair.key, WhySealed(pair.value), IsAwaitingKey(pair.value)));
  }
  return absl::OkStatus();
}

absl::StatusOr<kv::RangeResult> StoreView::RangeAroundDamage(kv::RangeRequest request) const {
  request.keys_only = true;
  PINTLE_ASSIGN_OR_RETURN(kv::RangeResult found, view_->Range(request));
  const int64_t revision = request.revision > 0 ? request.revision : found.revision;
  for (size_t i = 0, bytes = 0; i < found.kvs.size(); ++i) {
    if (request.max_bytes > 0 && bytes >= request.max_bytes) {
      found.kvs.resize(i);
      found.more = true;
      break;
    }
    kv::EncodedKeyValue& each = found.kvs[i];
    kv::KeyValueView pair;
    kv::ParseKeyValue(*each, pair);
    const auto one = view_->Range({.range = {std::string(pair.key), ""}, .revision = revision});
    if (one.ok()) {
      each = Decrypted(one->kvs.at(0));
      bytes += each->size();
      continue;
    }
    if (!absl::IsDataLoss(one.status())) return one.status();
    const std::string sealed = SealedByDamage(std::string(one.status().message()));
    pair.value = sealed;
    each = kv::ShareKeyValue(pair);
  }
  return found;
}

kv::EncodedKeyValue StoreView::Record(kv::Revision revision) const {
  return DecryptEvent(view_->Record(revision));
}

kv::EncodedKeyValue StoreView::DecryptEvent(kv::EncodedKeyValue record) const {
  kv::KeyValueView pair;
  if (cache_ == nullptr || !kv::ParseKeyValue(*record, pair) || !IsSealed(pair.value))
    return Decrypted(std::move(record));
  const DerivedCache::Slot slot =
      DerivedCache::SlotOf(absl::HashOf(content_version_), pair.key, pair.mod_revision);
  if (kv::EncodedKeyValue known = cache_->Find(slot)) return known;
  kv::EncodedKeyValue plain = Decrypted(std::move(record));
  if (kv::ParseKeyValue(*plain, pair) && !IsSealed(pair.value))
    cache_->Replace(slot, plain, /*outdated=*/slot);
  return plain;
}

kv::EncodedKeyValue StoreView::Decrypted(kv::EncodedKeyValue record) const {
  kv::KeyValueView pair;
  if (rules_ == nullptr || record == nullptr || !kv::ParseKeyValue(*record, pair)) return record;
  const ValueKeys* const keys = rules_->For(pair.key);
  return keys == nullptr ? record : DecryptPair(*keys, record);
}

bool StoreView::IsStale(const std::string& key) const {
  const ValueKeys* const keys = rules_ == nullptr ? nullptr : rules_->For(key);
  if (keys == nullptr) return false;
  const auto found = view_->Range({.range = {key, ""}, .revision = past_revision_});
  kv::KeyValueView pair;
  if (!found.ok() || found->kvs.empty() || !kv::ParseKeyValue(*found->kvs.front(), pair))
    return false;
  const absl::StatusOr<ValueKeys::Opened> opened = keys->Open(pair.value, pair.key);
  return opened.ok() && opened->is_stale;
}

}  // namespace pintle::server::kube
