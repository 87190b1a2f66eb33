// StoredForm: objects as bytes in the store, and from there to bytes on the wire.
//
// Keys are kube-apiserver's own ("/registry/pods/<namespace>/<name>"). Values are JSON that begins
//   {"kind":"Pod","apiVersion":"v1","metadata":{
// and has no resourceVersion, so that a GET, a list item or a watch event is one cut and one insert
// into the stored bytes (docs/decisions/0014). Any other value goes through stored_decoder.h. A
// custom resource with a conversion webhook keeps its apiVersion here: the caller converts it
// (apiextensions/conversions.h). Pure functions; any thread.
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
// What a conversion webhook has made of a value, to stand in for it. DecodeStored adds no defaults
// to it: only those of the stored version apply to a read.
std::string EncodeConverted(const Json& object);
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

// Wire forms. The pair's revision becomes metadata.resourceVersion. A value that begins in our own
// form is not parsed; others fail as in DecodeStored.
Result<Done> AppendObject(const Resource& resource, const kv::KeyValueView& pair, std::string& out);
// With kind and apiVersion only if it is custom.
Result<Done> AppendListItem(const Resource& resource, const kv::KeyValueView& pair,
                            std::string& out);
// What such an item begins with. Behind it stands, as it is stored, the rest that StoredCut finds.
void AppendListItemHead(int64_t revision, std::string& out);

// Where resourceVersion is inserted into stored values of one kind.
class StoredCut {
 public:
  // `resource` outlives this.
  explicit StoredCut(const Resource& resource);
  // What follows metadata's opening brace; empty: this value has to be written anew.
  std::string_view Rest(const kv::KeyValueView& pair) const;

 private:
  const Resource* proof_for_ = nullptr;  // only its conforming values are cut
  std::string prefix_;  // up to and with the brace; empty: all have to be written anew
};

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
