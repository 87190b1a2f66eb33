#include "server/kube/storage/stored_form.h"

#include <utility>

#include "object/model/codec/protobuf_objects.h"
#include "object/model/kinds/structural/custom_shape.h"
#include "object/text.h"
#include "server/kube/meta/member_error.h"

namespace pintle::server::kube {
namespace {

std::string StoredApiVersion(const Resource& resource) {
  return resource.stored_api_version.empty() ? resource.group_version()
                                             : resource.stored_api_version;
}

void TurnToVersion(const Resource& resource, const kv::KeyValueView& pair, Json& object) {
  if (!IsServed(pair) && resource.from_stored != nullptr &&
      !HasKnownOneSchema(resource, pair.create_revision))
    resource.from_stored(object);
  object["kind"] = resource.kind;
  if (IsServed(pair) || resource.converter == nullptr)
    object["apiVersion"] = resource.group_version();
}

void AppendStoredMember(std::string_view name, const Json& value, std::string& out) {
  if (out.back() != '{') out += ',';
  AppendJsonString(name, out);
  out += ':';
  AppendJson(value, out);
}

std::string EncodeAs(const Json& object, const std::string& api_version) {
  constexpr size_t kUsualBytes = 4096;
  std::string out;
  out.reserve(kUsualBytes);
  out += '{';
  AppendStoredMember("kind", object.at("kind"), out);
  AppendStoredMember("apiVersion", api_version, out);
  StrAppend(&out, ",", kMetadataOpen);
  const Json& metadata = object.at("metadata");
  for (auto it = metadata.begin(); it != metadata.end(); ++it) {
    if (it.key() != "resourceVersion") AppendStoredMember(it.key(), *it, out);
  }
  out += '}';
  for (auto it = object.begin(); it != object.end(); ++it) {
    if (it.key() != "kind" && it.key() != "apiVersion" && it.key() != "metadata")
      AppendStoredMember(it.key(), *it, out);
  }
  out += '}';
  return out;
}

Result<StoredPair> ParsePair(kv::EncodedKeyValue encoded) {
  StoredPair pair{{}, std::move(encoded)};
  if (kv::ParseKeyValue(*pair.encoded, pair)) return pair;
  return InternalError("unreadable key-value pair in the store");
}

}  // namespace

std::string StorageKey(const Resource& resource, const ObjectKey& key) {
  if (!resource.namespaced) return StrCat(resource.storage_prefix, "/", key.name);
  return StrCat(resource.storage_prefix, "/", key.name_space, "/", key.name);
}

kv::KeyRange CollectionRange(const Resource& resource, std::string_view name_space) {
  std::string prefix = StrCat(resource.storage_prefix, "/");
  if (!name_space.empty()) StrAppend(&prefix, name_space, "/");
  std::string end = prefix;
  end.back() = '/' + 1;
  return {std::move(prefix), std::move(end)};
}

std::string EncodeStored(const Resource& resource, const Json& object) {
  if (resource.converter != nullptr) return EncodeStored(object);
  if (resource.to_stored == nullptr) return EncodeAs(object, StoredApiVersion(resource));
  Json turned = object;
  resource.to_stored(turned);
  return EncodeAs(turned, StoredApiVersion(resource));
}

std::string EncodeStored(const Json& object) {
  return EncodeAs(object, object.at("apiVersion").get_ref<const std::string&>());
}

std::string EncodeServed(const Resource& resource, const Json& object) {
  return EncodeAs(object, StoredApiVersion(resource));
}

std::string StoredHead(const Resource& resource) {
  return StrCat("{\"kind\":\"", resource.kind, "\",\"apiVersion\":\"", StoredApiVersion(resource),
                "\",", kMetadataOpen);
}

// It runs for every object of a list, so it does not build the head.
std::string_view MembersOf(const Resource& resource, std::string_view value) {
  const auto skip = [&value](std::string_view text) {
    if (!value.starts_with(text)) return false;
    value.remove_prefix(text.size());
    return true;
  };
  if (!value.ends_with('}') || !skip("{\"kind\":\"") || !skip(resource.kind) ||
      !skip("\",\"apiVersion\":\""))
    return {};
  const bool has_version = !resource.stored_api_version.empty()
                               ? skip(resource.stored_api_version)
                               : (resource.group.empty() || (skip(resource.group) && skip("/"))) &&
                                     skip(resource.version);
  return has_version && skip("\",") && skip(kMetadataOpen) ? value : std::string_view();
}

bool HasKnownOneSchema(const Resource& resource, int64_t create_revision) {
  const CustomDefinition* crd = resource.crd.get();
  return crd != nullptr && create_revision > crd->unedited_since && resource.converter == nullptr &&
         resource.to_stored == nullptr;
}

bool IsServedAsStored(const Resource& resource, const kv::KeyValueView& pair) {
  return (resource.from_stored == nullptr || HasKnownOneSchema(resource, pair.create_revision)) &&
         MembersOf(resource, pair.value).starts_with('"');
}

void SetResourceVersion(Json& object, int64_t revision) {
  object["metadata"]["resourceVersion"] = StrCat(revision);
}

StatusError SealedError(const kv::KeyValueView& pair, bool for_list) {
  const std::string_view why = WhySealed(pair.value);
  StatusError error =
      InternalError(for_list ? StrCat("unable to transform key ", Quoted(pair.key), ": ", why)
                             : std::string(why));
  error.lacks_key = IsMissingKey(pair.value);
  error.awaits_key = IsAwaitingKey(pair.value);
  return error;
}

StatusError UndecodableError(const kv::KeyValueView& pair) {
  return InternalError(StrCat("unable to decode the value of ", pair.key));
}

Result<Json> DecodeStored(const Resource& resource, const kv::KeyValueView& pair, Parsing parsing) {
  absl::StatusOr<DecodedValue> value = DecodeValue(pair.value, parsing);
  if (!value.ok() && IsSealed(pair.value)) return SealedError(pair, false);
  if (!value.ok()) {
    StatusError error = UndecodableError(pair);
    if (absl::IsUnimplemented(value.status()))
      StrAppend(&error.message, ": ", std::string(value.status().message()));
    return error;
  }
  Json& object = value->object;
  if (!object["metadata"].is_object()) object["metadata"] = Json::object();
  TurnToVersion(resource, pair, object);
  SetResourceVersion(object, pair.mod_revision);
  return std::move(object);
}

std::optional<std::string> ProjectStored(const Resource& resource, std::string_view value,
                                         const JsonProjection& projection) {
  if (resource.shape == nullptr && !IsOwnValue(value)) return std::nullopt;
  return projection.Apply(value);
}

Result<Json> DecodeStoredPart(const Resource& resource, const kv::KeyValueView& pair,
                              const JsonProjection& projection) {
  const std::optional<std::string> part = ProjectStored(resource, pair.value, projection);
  kv::KeyValueView projected = pair;
  if (part) projected.value = *part;
  return DecodeStored(resource, projected);
}

Result<StoredPair> ReadPair(const StoreView& view, std::string key) {
  kv::RangeRequest request;
  request.range.key = std::move(key);
  absl::StatusOr<kv::RangeResult> found = view.Range(request);
  if (!found.ok()) return FromMember(found.status(), false);
  if (found->kvs.empty()) return StoredPair();
  return ParsePair(std::move(found->kvs.front()));
}

int64_t ModRevisionOfKey(const StoreView& view, std::string key) {
  const auto found = ReadPairs(view, {.range = {std::move(key), ""}, .keys_only = true});
  return found.ok() && !found->pairs.empty() ? found->pairs.front().mod_revision : 0;
}

Result<PairPage> ReadPairs(const StoreView& view, const kv::RangeRequest& request) {
  absl::StatusOr<kv::RangeResult> found = view.Range(request);
  if (!found.ok()) return FromMember(found.status(), false);
  PairPage page{.more = found->more, .count = found->count};
  page.pairs.reserve(found->kvs.size());
  for (kv::EncodedKeyValue& encoded : found->kvs) {
    KUBE_ASSIGN_OR_RETURN(page.pairs.emplace_back(), ParsePair(std::move(encoded)));
  }
  return page;
}

Result<std::optional<Stored>> ReadObject(const StoreView& view, const Resource& resource,
                                         const ObjectKey& key) {
  KUBE_ASSIGN_OR_RETURN(const StoredPair pair, ReadPair(view, StorageKey(resource, key)));
  if (!pair) return std::optional<Stored>();
  KUBE_ASSIGN_OR_RETURN(Json object, DecodeStored(resource, pair, Parsing::kLazy));
  return std::optional<Stored>(Stored{std::move(object), pair.mod_revision, pair});
}

Result<Done> CheckRewritable(const Stored& stored) {
  const StoredPair& pair = stored.pair;
  if (!pair.value.starts_with(kProtobufMagic)) return Done{};
  const std::string field = DecodeValue(pair.value)->lost_field;
  if (field.empty()) return Done{};
  return UnknownFieldError(pair.key, field);
}

Result<Done> AddRewrite(const Resource& resource, const Stored& stored, const Json& changed,
                        StoreTxn& txn) {
  KUBE_RETURN_IF_ERROR(CheckRewritable(stored));
  const StoredPair& pair = stored.pair;
  if (!pair) return InternalError("unreadable key-value pair in the store");
  txn.guards.push_back({std::string(pair.key), stored.mod_revision});
  txn.puts.push_back({std::string(pair.key), EncodeStored(resource, changed), kv::LeaseId()});
  return Done{};
}

StatusError UnknownFieldError(std::string_view key, std::string_view field) {
  return InternalError(StrCat("the stored value of ", key,
                              " has a field that this release of Pintle does not know (", field,
                              "), and a write would lose it; the object can only be deleted"));
}

}  // namespace pintle::server::kube
