// StoredForm: objects as bytes in the store.
//
// Keys are kube-apiserver's own ("/registry/pods/<namespace>/<name>"). Values are JSON that begins
//   {"kind":"Pod","apiVersion":"v1","metadata":{
// and has no resourceVersion, so that a GET, a list item or a watch event is one cut and one insert
// into the stored bytes (docs/decisions/0014). Any other value goes through stored_decoder.h, and
// served_objects.h brings it into this form. A custom resource with a conversion webhook keeps its
// apiVersion here: the caller converts it (apiextensions/conversions.h). Pure; any thread.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "kv/types.h"
#include "object/model/document/json_projection.h"
#include "object/model/document/json_write.h"
#include "object/model/kinds/resource.h"
#include "object/model/kinds/status_error.h"
#include "server/kube/storage/encryption/sealed.h"
#include "server/kube/storage/store_txn.h"
#include "server/kube/storage/store_view.h"
#include "server/kube/storage/stored_decoder.h"

namespace pintle::server::kube {

struct ObjectKey {
  std::string name_space;  // empty for cluster-scoped kinds
  std::string name;
};

std::string StorageKey(const Resource& resource, const ObjectKey& key);
// All objects of the kind, or those of one namespace.
kv::KeyRange CollectionRange(const Resource& resource, std::string_view name_space);

// `object` has kind, apiVersion and metadata. resourceVersion is left out.
std::string EncodeStored(const Json& object);
// In the version that is stored.
std::string EncodeStored(const Resource& resource, const Json& object);
// With the head of the stored version, and all else as it is in `object`.
std::string EncodeServed(const Resource& resource, const Json& object);

inline constexpr std::string_view kMetadataOpen = "\"metadata\":{";
// What the values of a kind begin with, up to and with metadata's brace.
std::string StoredHead(const Resource& resource);
// What follows that head. Empty: the value has another form.
std::string_view MembersOf(const Resource& resource, std::string_view value);

// Marks a pair whose members are those that clients see, so that it needs no defaults, pruning or
// conversion. The store has no such version, whereas anything can be written into a value.
inline constexpr int64_t kServedVersion = -1;
inline bool IsServed(const kv::KeyValueView& pair) { return pair.version == kServedVersion; }
// Whether that is known of a stored pair without decoding it.
bool IsServedAsStored(const Resource& resource, const kv::KeyValueView& pair);
// Whether the object has known only this schema, and so needs neither pruning nor defaults. One
// that is older than its CRD was left behind by another. False for a built-in kind.
bool HasKnownOneSchema(const Resource& resource, int64_t create_revision);

// `for_list`: a list has to name the object; otherwise it is known.
StatusError SealedError(const kv::KeyValueView& pair, bool for_list);
StatusError UndecodableError(const kv::KeyValueView& pair);
// With metadata.resourceVersion set to the pair's revision. 500 when the bytes are no JSON object.
Result<Json> DecodeStored(const Resource& resource, const kv::KeyValueView& pair,
                          Parsing parsing = Parsing::kWhole);
// The same, but only the projection's paths are sure to be there.
Result<Json> DecodeStoredPart(const Resource& resource, const kv::KeyValueView& pair,
                              const JsonProjection& projection);
// The text that it decodes. Nothing: the whole value.
std::optional<std::string> ProjectStored(const Resource& resource, std::string_view value,
                                         const JsonProjection& projection);

// A pair with the bytes that its key and value point into. False, and all zero, if there is none.
struct StoredPair : kv::KeyValueView {
  kv::EncodedKeyValue encoded;

  explicit operator bool() const { return encoded != nullptr; }
};
Result<StoredPair> ReadPair(const StoreView& view, std::string key);

struct PairPage {
  std::vector<StoredPair> pairs;
  bool more = false;  // both as in kv::RangeResult
  int64_t count = 0;
};
Result<PairPage> ReadPairs(const StoreView& view, const kv::RangeRequest& request);
// 0 if the key is missing. It reads no value, so it also works if that is damaged.
int64_t ModRevisionOfKey(const StoreView& view, std::string key);

// One object of a view.
struct Stored {
  Json object;               // with resourceVersion
  int64_t mod_revision = 0;  // what a guard compares with
  StoredPair pair{};
};
// Fails if `object` lacks a field of the stored protobuf value, so that it must not replace it.
Result<Done> CheckRewritable(const Stored& stored);
// Writes `changed` if the store still has `stored`. Adds nothing if CheckRewritable fails.
Result<Done> AddRewrite(const Resource& resource, const Stored& stored, const Json& changed,
                        StoreTxn& txn);
StatusError UnknownFieldError(std::string_view key, std::string_view field);
// Parses only what the caller then reads.
Result<std::optional<Stored>> ReadObject(const StoreView& view, const Resource& resource,
                                         const ObjectKey& key);

void SetResourceVersion(Json& object, int64_t revision);

}  // namespace pintle::server::kube
