// StoreView: the store at one revision, with plain values. stored_form.h decodes them.
//
// A value that no key decrypts is read as sealed (encryption/sealed.h): a request that needs
// that object fails, and all others go on. A value that is damaged, or whose key a KMS plugin
// owes, fails the read itself, and is noted as a need (meta/needs.h). A cheap, immutable value;
// any thread.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "kv/read_view.h"

namespace pintle::server::kube {

class DerivedCache;
class EncryptionRules;

// A page ends once it has about so many bytes, however few objects that is.
inline constexpr size_t kMaxPageBytes = size_t{1} << 20;

class StoreView {
 public:
  StoreView() = default;  // only to be assigned to
  // `rules` may be null: nothing is encrypted. So may `cache`, which is the Store's, as is
  // `content_version`.
  StoreView(std::shared_ptr<const kv::ReadView> view, std::shared_ptr<const EncryptionRules> rules,
            DerivedCache* cache = nullptr, uint64_t content_version = 0)
      : view_(std::move(view)),
        rules_(std::move(rules)),
        cache_(cache),
        content_version_(content_version) {}

  int64_t revision() const { return past_revision_ != 0 ? past_revision_ : view_->revision(); }
  int64_t compact_revision() const { return view_->compact_revision(); }
  // The store as it was then. Reads fail with ErrCompacted once that is gone.
  StoreView At(int64_t revision) const;
  // For a reader that checks IsMissingKey: such values are read as sealed too.
  StoreView WithMissingKeys() const;

  // At this view's revision, unless the request names another. May wait for the disk.
  absl::StatusOr<kv::RangeResult> Range(const kv::RangeRequest& request) const;
  std::optional<int64_t> Count(kv::KeyRange range) const;  // nothing: the read has failed
  // As kv::ReadView::Find, at this view's revision, for keys of one resource. Any damage fails it.
  absl::StatusOr<std::vector<kv::EncodedKeyValue>> Find(std::span<const std::string_view> keys,
                                                        size_t max_bytes) const;
  // The pair that was written at exactly this revision; null if it is compacted or unreadable.
  kv::EncodedKeyValue Record(kv::Revision revision) const;
  // The pair of an event, which is decrypted once for all its watchers. `record` may be null.
  kv::EncodedKeyValue DecryptEvent(kv::EncodedKeyValue record) const;
  // Whether the value is stored in plain text, or under another key than a write would use now.
  bool IsStale(const std::string& key) const;

 private:
  absl::StatusOr<kv::RangeResult> RangeAroundDamage(kv::RangeRequest request) const;
  // `key` is any of the pairs' resource.
  absl::Status Decrypt(std::string_view key, std::span<kv::EncodedKeyValue> pairs) const;
  kv::EncodedKeyValue Decrypted(kv::EncodedKeyValue record) const;

  std::shared_ptr<const kv::ReadView> view_;
  std::shared_ptr<const EncryptionRules> rules_;
  DerivedCache* cache_ = nullptr;
  uint64_t content_version_ = 0;
  int64_t past_revision_ = 0;
  bool shows_missing_keys_ = false;
};

}  // namespace pintle::server::kube
