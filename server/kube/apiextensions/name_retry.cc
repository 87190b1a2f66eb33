#include "server/kube/apiextensions/name_retry.h"

#include <optional>
#include <utility>

#include "net/io/guarded_executor.h"
#include "object/path.h"
#include "server/kube/apiextensions/definition_status.h"
#include "server/kube/storage/store_txn.h"
#include "server/kube/storage/stored_form.h"

namespace pintle::server::kube {
namespace {

void SettleFirst(replica::LocalMember& member, const Registry& registry,
                 const std::vector<std::string>& waiting) {
  const Resource& row = *FindResource("apiextensions.k8s.io", "v1", "customresourcedefinitions");
  const std::shared_ptr<const kv::ReadView> view = member.view();
  for (const std::string& name : waiting) {
    const Result<std::optional<Stored>> found = ReadObject(*view, row, {"", name});
    if (!found.ok() || !*found) continue;
    Json settled = (*found)->object;
    SettleDefinitionStatus(registry, settled, absl::Now());
    if (!HasCondition(settled, "NamesAccepted") || settled == (*found)->object) continue;
    StoreTxn txn;
    txn.guards.push_back({StorageKey(row, {"", name}), (*found)->mod_revision});
    txn.puts.push_back({StorageKey(row, {"", name}), EncodeStored(settled), kv::LeaseId()});
    return member.Propose(replica::RequestKind::kTxn, EncodeTxn(txn),
                          [](const absl::StatusOr<replica::Applied>&) {});
  }
}

}  // namespace

void RetryNames(replica::LocalMember& member, RegistryPtr registry,
                std::vector<std::string> waiting) {
  member.RunInBackground([&member, registry = std::move(registry), waiting = std::move(waiting)] {
    net::InvokeGuarded("CRD names", [&] { SettleFirst(member, *registry, waiting); });
  });
}

}  // namespace pintle::server::kube
