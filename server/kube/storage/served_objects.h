// ServedObjects: the objects of one resource as its clients see them, whatever was stored.
//
// Pintle's own values are served as they are. Any other is decoded, defaulted, pruned or converted
// once, and is then cached as its difference from the stored value. Messages, metadata, table rows
// and selector values are all made from this served form, and are cached beside it.
//
// A cheap value for one piece of work; any thread. Make it before the values are read: it finds
// only what was decrypted with the keys of that moment.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "base/shared_bytes.h"
#include "server/kube/storage/cache/derived_cache.h"
#include "server/kube/storage/store.h"
#include "server/kube/storage/stored_form.h"

namespace pintle::server::kube {

// IsServed is true of it.
struct ServedPair : kv::KeyValueView {
  base::SharedBytes owner;  // of `value`; null: it lies in the stored pair
};

class ServedObjects {
 public:
  // What is derived from an object. Each ResponseForm has a number of its own, from kItem on.
  enum Form : uint64_t { kServed, kSelectorValues, kItem };
  // A served form that is only a step to another form may never be needed again.
  enum class Use { kSent, kIntermediate };

  // Both outlive this.
  ServedObjects(const Store& store, const Resource& resource);

  const Resource& resource() const { return resource_; }
  DerivedCache& cache() const { return cache_; }
  // Another Store::content_version, a change to the CRD's spec, or a correction of its conversion
  // webhook makes all earlier entries unreachable.
  DerivedCache::Slot SlotOf(uint64_t form, std::string_view key, int64_t mod_revision) const;

  // `stored` is decrypted, and its mod_revision belongs to this very value. Fails as DecodeStored
  // does, and for an object that still needs its conversion webhook.
  Result<ServedPair> Of(const kv::KeyValueView& stored, Use use) const;
  // The same, if it takes no decoding.
  std::optional<ServedPair> Find(const kv::KeyValueView& stored) const;
  // `object` is what a conversion webhook has made of `stored`.
  ServedPair AddConverted(const kv::KeyValueView& stored, const Json& object) const;

 private:
  const Resource& resource_;
  DerivedCache& cache_;
  const uint64_t seed_;
};

}  // namespace pintle::server::kube
