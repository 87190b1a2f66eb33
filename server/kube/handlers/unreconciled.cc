#include "server/kube/handlers/unreconciled.h"

#include "object/model/document/path.h"
#include "object/text.h"
#include "object/times.h"
#include "server/kube/storage/stored_form.h"

namespace pintle::server::kube {

std::shared_ptr<void> UpstreamControllers::NoteWatch(const net::HttpRequest& request) {
  if (!request.headers.Get("user-agent").starts_with("kube-controller-manager/")) return nullptr;
  ++*watches_;
  return {nullptr, [watches = watches_](void*) { --*watches; }};
}

bool UpstreamControllers::AreRunning(const StoreView& view, absl::Time now) const {
  constexpr absl::Duration kFailover = absl::Minutes(1);
  if (*watches_ > 0) return true;
  const Result<std::optional<Stored>> lease =
      ReadObject(view, *FindResource("coordination.k8s.io", "v1", "leases"),
                 {"kube-system", "kube-controller-manager"});
  if (!lease.ok() || !*lease) return false;
  const Json& spec = At((*lease)->object, {"spec"});
  const std::optional<absl::Time> renewed = TimeOf(At(spec, {"renewTime"}));
  return renewed &&
         now < *renewed + absl::Seconds(IntAt(spec, {"leaseDurationSeconds"})) + kFailover;
}

std::string UnreconciledWarning(const Resource& resource, const UpstreamControllers& upstream,
                                const StoreView& view, absl::Time now) {
  if (resource.unobeyed.empty() || resource.reconciler == Reconciler::kApiServer)
    return resource.unobeyed;
  if (upstream.AreRunning(view, now)) return {};
  if (resource.reconciler == Reconciler::kAddOn) return resource.unobeyed;
  return StrCat(resource.unobeyed, "; run upstream's controllers instead (docs/workloads.md)");
}

}  // namespace pintle::server::kube
