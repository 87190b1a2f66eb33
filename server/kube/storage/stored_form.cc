#include "server/kube/storage/stored_form.h"

#include <utility>

#include "object/model/codec/protobuf_objects.h"
#include "object/text.h"
#include "server/kube/meta/member_error.h"
#include "server/kube/storage/conforming_values.h"

namespace pintle::server::kube {
namespace {

constexpr std::string_view kMetadataOpen = "\"metadata\":{";
constexpr char kConvertedMark = ' ';  // before the JSON

std::string StoredApiVersion(const Resource& resource) {
  return resource.stored_api_version.empty() ? resource.group_version()
                                             : resource.stored_api_version;
}

// What stored bytes of this kind begin with, up to and with metadata's brace.
std::string StoredPrefix(const Resource& resource) {
  return StrCat("{\"kind\":\"", resource.kind, "\",\"apiVersion\":\"", StoredApiVersion(resource),
                "\",", kMetadataOpen);
}

// If its CRD has been edited or reinstalled, a stored value may need pruning and defaults.
bool NeedsProof(const Resource& resource) {
  return resource.crd != nullptr && resource.from_stored != nullptr &&
         resource.converter == nullptr;
}

void TurnToVersion(const Resource& resource, int64_t create_revision, Json& object) {
  if (resource.from_stored != nullptr && !HasKnownOneSchema(resource, create_revision))
    resource.from_stored(object);
  object["kind"] = resource.kind;
  if (resource.converter == nullptr) object["apiVersion"] = resource.group_version();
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

std::string EncodeConverted(const Json& object) { return kConvertedMark + EncodeStored(object); }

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
  if (resource.converter == nullptr || !pair.value.starts_with(kConvertedMark))
    TurnToVersion(resource, pair.create_revision, object);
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

StoredCut::StoredCut(const Resource& resource) {
  if (NeedsProof(resource)) proof_for_ = &resource;
  const bool is_turned = (resource.from_stored != nullptr && proof_for_ == nullptr) ||
                         (resource.converter != nullptr && !resource.stored_api_version.empty());
  if (!is_turned) prefix_ = StoredPrefix(resource);
}

// An empty metadata is not of our shape: a comma would have to be dropped.
std::string_view StoredCut::Rest(const kv::KeyValueView& pair) const {
  const std::string_view stored = pair.value;
  if (prefix_.empty() || !stored.starts_with(prefix_) || !stored.ends_with('}')) return {};
  if (proof_for_ != nullptr && !HasKnownOneSchema(*proof_for_, pair.create_revision) &&
      !IsKnownToConform(*proof_for_, stored))
    return {};
  const std::string_view rest = stored.substr(prefix_.size());
  return rest.starts_with('"') ? rest : std::string_view();
}

Result<Done> AppendObject(const Resource& resource, const kv::KeyValueView& pair,
                          std::string& out) {
  const std::string_view rest = StoredCut(resource).Rest(pair);
  if (rest.empty()) {
    KUBE_ASSIGN_OR_RETURN(const Json object, DecodeStored(resource, pair));
    const bool may_conform = NeedsProof(resource) && resource.stored_api_version.empty() &&
                             pair.value.starts_with(StoredPrefix(resource));
    if (may_conform && EncodeStored(object) == pair.value) NoteConforming(resource, pair.value);
    AppendJson(object, out);
    return Done{};
  }
  StrAppend(&out, "{\"kind\":\"", resource.kind, "\",\"apiVersion\":\"", resource.group_version(),
            "\",", kMetadataOpen, "\"resourceVersion\":\"", pair.mod_revision, "\",", rest);
  return Done{};
}

Result<Done> AppendListItem(const Resource& resource, const kv::KeyValueView& pair,
                            std::string& out) {
  if (resource.shape != nullptr) return AppendObject(resource, pair, out);
  const std::string_view rest = StoredCut(resource).Rest(pair);
  if (rest.empty()) {
    KUBE_ASSIGN_OR_RETURN(Json object, DecodeStored(resource, pair));
    object.erase("kind");
    object.erase("apiVersion");
    AppendJson(object, out);
    return Done{};
  }
  AppendListItemHead(pair.mod_revision, out);
  out += rest;
  return Done{};
}

void AppendListItemHead(int64_t revision, std::string& out) {
  constexpr size_t kMostBytes = 64;
  out.reserve(out.size() + kMostBytes);  // often it stands alone, and need not grow in steps
  StrAppend(&out, "{", kMetadataOpen, "\"resourceVersion\":\"", revision, "\",");
}

Result<StoredPair> ReadPair(const StoreView& view, std::string key) {
  kv::RangeRequest request;
  request.range.key = std::move(key);
  absl::StatusOr<kv::RangeResult> found = view.Range(request);
  if (!found.ok()) return FromMember(found.status(), false);
  if (found->kvs.empty()) return StoredPair();
  return ParsePair(std::move(found->kvs.front()));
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
