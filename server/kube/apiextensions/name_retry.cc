#include "server/kube/apiextensions/name_retry.h"

#include <optional>
#include <utility>

#include "net/io/guarded_executor.h"
#include "object/model/document/path.h"
#include "server/kube/apiextensions/definition_status.h"
#include "server/kube/storage/store_txn.h"
#include "server/kube/storage/stored_form.h"

namespace pintle::server::kube {
namespace {

void SettleFirst(Store& store, const Registry& registry, const std::vector<std::string>& waiting) {
  const Resource& row = *FindResource("apiextensions.k8s.io", "v1", "customresourcedefinitions");
  const StoreView view = store.view();
  for (const std::string& name : waiting) {
    const Result<std::optional<Stored>> found = ReadObject(view, row, {"", name});
    if (!found.ok() || !*found) continue;
    Json settled = (*found)->object;
    SettleDefinitionStatus(registry, settled, absl::Now());
    if (!HasCondition(settled, "NamesAccepted") || settled == (*found)->object) continue;
    StoreTxn txn;
    if (AddRewrite(row, **found, settled, txn).ok()) return store.Commit(txn, nullptr);
  }
}

}  // namespace

void RetryNames(Store& store, RegistryPtr registry, std::vector<std::string> waiting) {
  store.RunInBackground([&store, registry = std::move(registry), waiting = std::move(waiting)] {
    net::InvokeGuarded("CRD names", [&] { SettleFirst(store, *registry, waiting); });
  });
}

}  // namespace pintle::server::kube
