#include "server/kube/apiextensions/definition_cleanup.h"

#include <algorithm>
#include <memory>
#include <optional>
#include <utility>
#include <variant>

#include "net/io/guarded_executor.h"
#include "object/path.h"
#include "object/text.h"
#include "server/kube/apiextensions/definition_status.h"
#include "server/kube/meta/object_meta.h"
#include "server/kube/openapi/json_limits.h"
#include "server/kube/storage/store_txn.h"
#include "server/kube/storage/stored_form.h"

namespace pintle::server::kube {
namespace {

constexpr size_t kBatch = 50;  // objects of one transaction

class DefinitionCleanup : public std::enable_shared_from_this<DefinitionCleanup> {
 public:
  DefinitionCleanup(replica::LocalMember& member, std::string name)
      : member_(member),
        row_(*FindResource("apiextensions.k8s.io", "v1", "customresourcedefinitions")),
        name_(std::move(name)) {}

  void Continue() {
    member_.RunInBackground([self = shared_from_this()] {
      net::InvokeGuarded("CRD cleanup", [&self] { self->Step(); });
    });
  }

 private:
  void Step() {
    const std::shared_ptr<const kv::ReadView> view = member_.view();
    Result<std::optional<Stored>> found = ReadObject(*view, row_, {"", name_});
    if (!found.ok() || !*found || !IsBeingDeleted((*found)->object)) return;
    StoreTxn txn;
    if (!AddObjects(*view, (*found)->object, txn)) AddDefinition(**found, txn);
    if (txn.empty()) return;  // what is left has finalizers
    member_.Propose(replica::RequestKind::kTxn, EncodeTxn(txn),
                    [self = shared_from_this()](const absl::StatusOr<replica::Applied>& applied) {
                      if (applied.ok()) self->Continue();
                    });
  }

  // The first objects that can go, or be told to. False: there are none at all.
  bool AddObjects(const kv::ReadView& view, const Json& definition, StoreTxn& txn) {
    Resource objects;
    objects.storage_prefix = StrCat("/registry/", StringAt(definition, {"spec", "group"}), "/",
                                    StringAt(definition, {"spec", "names", "plural"}));
    kv::RangeRequest request;
    request.range = CollectionRange(objects, "");
    request.limit = kBatch;
    bool any = false;
    for (bool more = true; more && txn.guards.size() < kBatch;) {
      const absl::StatusOr<kv::RangeResult> page = view.Range(request);
      if (!page.ok()) return true;
      for (const kv::EncodedKeyValue& each : page->kvs) {
        kv::KeyValueView pair;
        if (!kv::ParseKeyValue(*each, pair)) continue;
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
    std::string key = StorageKey(row_, {"", name_});
    txn.guards.push_back({key, stored.mod_revision});
    if (kept.empty()) {
      txn.deletes.push_back(std::move(key));
      return;
    }
    object["metadata"]["finalizers"] = std::move(kept);
    SetCondition(object, "Terminating", false, "InstanceDeletionCompleted", "removed all instances",
                 absl::Now());
    txn.puts.push_back({std::move(key), EncodeStored(object), kv::LeaseId()});
  }

  replica::LocalMember& member_;
  const Resource& row_;
  const std::string name_;
};

}  // namespace

std::weak_ptr<const void> CleanUpDefinition(replica::LocalMember& member, std::string name) {
  const auto cleanup = std::make_shared<DefinitionCleanup>(member, std::move(name));
  cleanup->Continue();
  return cleanup;
}

}  // namespace pintle::server::kube
