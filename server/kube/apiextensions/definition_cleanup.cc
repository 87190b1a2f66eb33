#include "server/kube/apiextensions/definition_cleanup.h"

#include <algorithm>
#include <memory>
#include <optional>
#include <utility>

#include "net/io/guarded_executor.h"
#include "object/model/document/json_limits.h"
#include "object/model/document/path.h"
#include "object/text.h"
#include "server/kube/apiextensions/definition_status.h"
#include "server/kube/meta/object_meta.h"
#include "server/kube/storage/store_txn.h"
#include "server/kube/storage/stored_form.h"

namespace pintle::server::kube {
namespace {

constexpr size_t kBatch = 50;  // objects of one transaction

class DefinitionCleanup : public std::enable_shared_from_this<DefinitionCleanup> {
 public:
  DefinitionCleanup(Store& store, std::string name, RoundPtr round)
      : store_(store),
        round_(std::move(round)),
        row_(*FindResource("apiextensions.k8s.io", "v1", "customresourcedefinitions")),
        name_(std::move(name)) {}

  void Continue() {
    store_.RunInBackground([self = shared_from_this()] {
      net::InvokeGuarded("CRD cleanup", [&self] { self->Step(); });
    });
  }

 private:
  void Step() {
    const StoreView view = store_.view();
    Result<std::optional<Stored>> found = ReadObject(view, row_, {"", name_});
    if (!found.ok() || !*found || !IsBeingDeleted((*found)->object)) return;
    StoreTxn txn;
    if (!AddObjects(view, (*found)->object, txn)) AddDefinition(**found, txn);
    if (txn.empty()) return;  // what is left has finalizers
    store_.Commit(txn, [self = shared_from_this()](const absl::StatusOr<Committed>& outcome) {
      if (outcome.ok()) self->Continue();
    });
  }

  // The first objects that can go, or be told to. False: there are none at all.
  bool AddObjects(const StoreView& view, const Json& definition, StoreTxn& txn) {
    Resource objects;
    objects.storage_prefix = StrCat("/registry/", StringAt(definition, {"spec", "group"}), "/",
                                    StringAt(definition, {"spec", "names", "plural"}));
    kv::RangeRequest request;
    request.range = CollectionRange(objects, "");
    request.limit = kBatch;
    bool any = false;
    for (bool more = true; more && txn.guards.size() < kBatch;) {
      const Result<PairPage> page = ReadPairs(view, request);
      if (!page.ok()) return true;
      for (const StoredPair& pair : page->pairs) {
        any = true;
        AddObject(pair, txn);
        request.range.key = kv::KeyAfter(pair.key);
      }
      more = page->more;
    }
    return any;
  }

  void AddObject(const kv::KeyValueView& pair, StoreTxn& txn) {
    Json object = ParseBoundedJson(pair.value);
    const bool is_held = !At(object, {"metadata", "finalizers"}).empty();
    if (is_held && IsBeingDeleted(object)) return;  // somebody is at it
    txn.guards.push_back({std::string(pair.key), pair.mod_revision});
    if (!is_held) {
      txn.deletes.emplace_back(pair.key);
      return;
    }
    MarkDeleted(object, absl::Now(), 0);
    // Controllers that filter on the generation must see this.
    object["metadata"]["generation"] = IntAt(object, {"metadata", "generation"}) + 1;
    txn.puts.push_back({std::string(pair.key), EncodeStored(object), pair.lease});
  }

  void AddDefinition(const Stored& stored, StoreTxn& txn) {
    Json object = stored.object;
    Json kept = Json::array();
    for (const Json& finalizer : At(object, {"metadata", "finalizers"})) {
      if (finalizer != std::string(kDefinitionCleanup)) kept.push_back(finalizer);
    }
    if (!kept.empty() && kept == At(object, {"metadata", "finalizers"})) return;  // done before
    if (kept.empty()) {
      const std::string key = StorageKey(row_, {"", name_});
      return txn.Add({.guards = {{key, stored.mod_revision}}, .puts = {}, .deletes = {key}});
    }
    object["metadata"]["finalizers"] = std::move(kept);
    SetCondition(object, "Terminating", false, "InstanceDeletionCompleted", "removed all instances",
                 absl::Now());
    (void)AddRewrite(row_, stored, object, txn);  // or it stays as it is
  }

  Store& store_;
  const RoundPtr round_;
  const Resource& row_;
  const std::string name_;
};

}  // namespace

void CleanUpDefinition(Store& store, std::string name, RoundPtr round) {
  std::make_shared<DefinitionCleanup>(store, std::move(name), std::move(round))->Continue();
}

}  // namespace pintle::server::kube
