#include "server/kube/storage/served_objects.h"

#include <algorithm>
#include <cstring>
#include <string>
#include <utility>

#include "absl/hash/hash.h"
#include "object/model/document/path.h"
#include "object/model/kinds/structural/custom_shape.h"
#include "object/text.h"

namespace pintle::server::kube {
namespace {

// The start of a cache entry. The served form's members are the first `same_start` bytes of the
// stored value's, then the rest of the entry, and then the last `same_end` bytes. A default or a
// conversion changes little, so the cache holds many times as many objects this way.
struct Difference {
  uint32_t same_start = 0, same_end = 0;
};

// From the metadata on, which is where the JSON of Pintle and that of kube-apiserver agree.
std::string_view ComparedPart(std::string_view value) {
  constexpr size_t kMaxHeadBytes = 512;
  const size_t start = value.substr(0, kMaxHeadBytes).find(kMetadataOpen);
  if (start == std::string_view::npos) return {};
  if (value.ends_with('\n')) value.remove_suffix(1);
  return value.substr(start + kMetadataOpen.size());
}

base::SharedBytes EncodeDifference(std::string_view stored, std::string_view served) {
  const auto start = std::ranges::mismatch(stored, served).in1 - stored.begin();
  stored.remove_prefix(start);
  served.remove_prefix(start);
  const auto end =
      std::mismatch(stored.rbegin(), stored.rend(), served.rbegin(), served.rend()).first -
      stored.rbegin();
  served.remove_suffix(end);
  const Difference difference{static_cast<uint32_t>(start), static_cast<uint32_t>(end)};
  return base::SharedBytes::Join(
      {{reinterpret_cast<const char*>(&difference), sizeof difference}, served});
}

// `owner` is null if the stored value is the served one.
ServedPair MakeServedPair(const kv::KeyValueView& stored, base::SharedBytes owner) {
  ServedPair served{stored, std::move(owner)};
  if (served.owner != nullptr) served.value = *served.owner;
  served.version = kServedVersion;
  return served;
}

ServedPair ApplyDifference(const Resource& resource, const kv::KeyValueView& stored,
                           std::string_view entry) {
  Difference difference;
  std::memcpy(&difference, entry.data(), sizeof difference);
  entry.remove_prefix(sizeof difference);
  const std::string_view part = ComparedPart(stored.value);
  if (entry.empty() && difference.same_start == part.size() &&
      !MembersOf(resource, stored.value).empty())
    return MakeServedPair(stored, nullptr);
  return MakeServedPair(
      stored, base::SharedBytes::Join({StoredHead(resource), part.substr(0, difference.same_start),
                                       entry, part.substr(part.size() - difference.same_end)}));
}

base::SharedBytes EntryOf(const Resource& resource, const kv::KeyValueView& stored,
                          const Json& object) {
  const std::string served = EncodeServed(resource, object);
  return EncodeDifference(ComparedPart(stored.value), MembersOf(resource, served));
}

// A CRD that is edited back to its first spec prunes objects that it served as they were before.
uint64_t HashOfDefinition(const Resource& resource, DerivedCache& cache) {
  if (resource.crd == nullptr) return 0;
  const uint32_t corrections =
      resource.converter == nullptr ? 0 : cache.corrections(resource.group).load();
  return absl::HashOf(resource.crd->identity, resource.crd->unedited_since, corrections);
}

}  // namespace

ServedObjects::ServedObjects(const Store& store, const Resource& resource)
    : resource_(resource),
      cache_(store.derived()),
      seed_(absl::HashOf(resource.group, resource.version, resource.plural, store.content_version(),
                         HashOfDefinition(resource, cache_))) {}

DerivedCache::Slot ServedObjects::SlotOf(uint64_t form, std::string_view key,
                                         int64_t mod_revision) const {
  return DerivedCache::SlotOf(absl::HashOf(seed_, form), key, mod_revision);
}

std::optional<ServedPair> ServedObjects::Find(const kv::KeyValueView& stored) const {
  if (IsServed(stored) || IsServedAsStored(resource_, stored))
    return MakeServedPair(stored, nullptr);
  // The difference is one from the decrypted value.
  if (IsSealed(stored.value)) return std::nullopt;
  const DerivedCache::Slot slot = SlotOf(kServed, stored.key, stored.mod_revision);
  base::SharedBytes entry = cache_.Find(slot);
  if (entry == nullptr && resource_.converter != nullptr) entry = cache_.conversions().Get(slot);
  if (entry == nullptr) return std::nullopt;
  return ApplyDifference(resource_, stored, *entry);
}

Result<ServedPair> ServedObjects::Of(const kv::KeyValueView& stored, Use use) const {
  if (std::optional<ServedPair> known = Find(stored)) return *std::move(known);
  KUBE_ASSIGN_OR_RETURN(const Json object, DecodeStored(resource_, stored));
  if (resource_.converter != nullptr &&
      StringAt(object, {"apiVersion"}) != resource_.group_version())
    return InternalError(StrCat("the value of ", stored.key, " has not been converted"));
  const base::SharedBytes entry = EntryOf(resource_, stored, object);
  const auto admission = DerivedCache::AdmissionFor(entry->size(), stored.value.size());
  if (use == Use::kSent || admission == DerivedCache::Admission::kAlways ||
      cache_.is_mostly_empty())
    cache_.Add(SlotOf(kServed, stored.key, stored.mod_revision), entry, admission);
  return ApplyDifference(resource_, stored, *entry);
}

ServedPair ServedObjects::AddConverted(const kv::KeyValueView& stored, const Json& object) const {
  const base::SharedBytes entry = EntryOf(resource_, stored, object);
  const DerivedCache::Slot slot = SlotOf(kServed, stored.key, stored.mod_revision);
  cache_.Add(slot, entry, DerivedCache::Admission::kAlways);
  if (DerivedCache::AdmissionFor(entry->size(), stored.value.size()) ==
      DerivedCache::Admission::kAlways) {
    kv::ValueCache::Written written{.revision = slot, .pair = entry};
    cache_.conversions().Put({&written, 1});
  }
  return ApplyDifference(resource_, stored, *entry);
}

}  // namespace pintle::server::kube
