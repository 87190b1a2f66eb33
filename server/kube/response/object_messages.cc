#include "server/kube/response/object_messages.h"

#include <array>
#include <memory>
#include <utility>

#include "base/hash64.h"
#include "object/model/codec/protobuf_objects.h"
#include "object/text.h"
#include "server/kube/storage/cache_slot.h"

namespace pintle::server::kube {
namespace {

constexpr size_t kSpareBytes = 128;  // for resourceVersion and the transcoder's padding

}  // namespace

ObjectMessages::ObjectMessages(const Resource& resource, const ResponseForm& form,
                               MessageCache& kept)
    : api_version_(form.transform == Transform::kNone ? resource.group_version()
                                                      : StrCat("meta.k8s.io/", form.meta_version)),
      kind_(form.transform == Transform::kNone ? resource.kind : "PartialObjectMetadata"),
      text_(resource, form, absl::Time()),
      definition_(FindProtobufKind(BuiltInSchema(), api_version_, kind_)),
      seed_(base::Hash64(StrCat(resource.group_version(), kind_), 0)),
      kept_(kept) {}

FindCached ObjectMessages::Finder() const {
  return [&kept = kept_, seed = seed_](std::string_view key, int64_t mod_revision) {
    kv::EncodedKeyValue message = kept.items.Get(CacheSlot(seed, key, mod_revision));
    const size_t size = message == nullptr ? 0 : message->size();
    return CachedItem{std::move(message), size};
  };
}

FindCached ObjectMessages::SizeFinder() const {
  return [&kept = kept_, seed = seed_](std::string_view key, int64_t mod_revision) {
    const kv::Revision slot = CacheSlot(seed, key, mod_revision);
    if (const size_t size = kept.sizes.Get(slot); size > 0) return CachedItem{.size = size};
    const kv::EncodedKeyValue message = kept.items.Get(slot);
    return CachedItem{.size = message == nullptr ? 0 : message->size()};
  };
}

Result<kv::EncodedKeyValue> ObjectMessages::Of(const kv::KeyValueView& pair,
                                               std::optional<int64_t> replaced) {
  const kv::Revision place = CacheSlot(seed_, pair.key, pair.mod_revision);
  if (kv::EncodedKeyValue known = kept_.items.Get(place)) return known;
  json_.clear();
  json_.reserve(pair.value.size() + kSpareBytes);
  KUBE_RETURN_IF_ERROR(text_.AppendItem(pair, json_));
  const std::optional<std::string_view> message = transcoder_.Message(*definition_, json_);
  if (!message) return UndecodableError(pair);
  auto made = base::SharedBytes(*message);
  kept_.sizes.Put(place, message->size());
  if (!replaced) {
    kept_.items.Offer(std::array{kv::RecordSlot{place, made}});
  } else {
    kv::ValueCache::Written written{.revision = place,
                                    .pair = made,
                                    .outdated = CacheSlot(seed_, pair.key, *replaced),
                                    .outdated_bytes = made->size()};
    kept_.items.Put({&written, 1});
  }
  return kv::EncodedKeyValue(std::move(made));
}

Result<std::string> ObjectMessages::EnvelopeOf(const kv::KeyValueView& pair,
                                               std::optional<int64_t> replaced) {
  KUBE_ASSIGN_OR_RETURN(const kv::EncodedKeyValue message, Of(pair, replaced));
  return ProtobufEnvelope(api_version_, kind_, *message);
}

}  // namespace pintle::server::kube
