#include "client/controllers/garbagecollector/garbage_reconcile.h"

#include <utility>

namespace pintle::client::controllers {
namespace {

std::string VersionOf(const Dependent& item) {
  return std::string(Str(*item.object, "metadata.resourceVersion"));
}

Action DeleteAt(const Dependent& item, const std::string& policy, const std::string& version) {
  return {.request = DeleteObject(item.type, Namespace(*item.object), Name(*item.object),
                                  {.uid = std::string(Uid(*item.object)),
                                   .propagation_policy = policy,
                                   .resource_version = version}),
          .tolerated = {404, 409}};
}

// The resourceVersion protects an object that was adopted or orphaned meanwhile. It is dropped if
// only other fields changed, or an object that is written often would never be deleted.
Action Delete(const Dependent& item, const std::string& policy) {
  Action reread{.request = GetObject(item.type, Namespace(*item.object), Name(*item.object)),
                .tolerated = {404}};
  reread.follow_up = [item, policy](const ApiReply& reply) -> std::optional<Action> {
    for (const char* path :
         {"metadata.uid", "metadata.ownerReferences", "metadata.deletionTimestamp"}) {
      if (At(reply.body, path) != At(*item.object, path)) return std::nullopt;
    }
    return DeleteAt(item, policy, "");
  };
  Action action = DeleteAt(item, policy, VersionOf(item));
  action.follow_up = [reread](const ApiReply& reply) {
    return reply.Conflict() ? std::optional(reread) : std::nullopt;
  };
  return action;
}

// A merge patch, because custom resources take no strategic one.
Action ReplaceOwners(const Dependent& item, const Json& list) {
  return {.request =
              PatchObject(item.type, Namespace(*item.object), Name(*item.object), PatchType::kMerge,
                          {{"metadata",
                            {{"resourceVersion", VersionOf(item)},
                             {"ownerReferences", list.empty() ? Json() : list}}}}),
          .tolerated = {404}};
}

}  // namespace

OwnerState StateOfOwner(const Json& owner) {
  if (!Deleting(owner)) return OwnerState::kSolid;
  if (HasFinalizer(owner, kOrphanFinalizer)) return OwnerState::kOrphaning;
  return HasFinalizer(owner, kForegroundFinalizer) ? OwnerState::kWaiting : OwnerState::kSolid;
}

bool SaysObjectIsAbsent(const ApiReply& reply) {
  return reply.NotFound() && !Str(reply.body, "details.name").empty();
}

Plan CollectDependent(const Dependent& item, const std::vector<OwnerState>& owners,
                      bool has_dependents) {
  const Json& references = Array(*item.object, "metadata.ownerReferences");
  Json solid = Json::array();
  bool any_orphaning = false;
  bool any_waiting = false;
  for (size_t i = 0; i < owners.size(); ++i) {
    if (owners[i] == OwnerState::kSolid) solid.push_back(references[i]);
    any_orphaning |= owners[i] == OwnerState::kOrphaning;
    any_waiting |= owners[i] == OwnerState::kWaiting;
  }
  Plan plan;
  if (solid.size() == owners.size()) return plan;
  if (!solid.empty() || any_orphaning) {
    plan.actions.push_back(ReplaceOwners(item, solid));
  } else if (any_waiting && has_dependents) {
    plan.actions.push_back(Delete(item, "Foreground"));
  } else if (HasFinalizer(*item.object, kOrphanFinalizer)) {
    plan.actions.push_back(Delete(item, "Orphan"));
  } else if (HasFinalizer(*item.object, kForegroundFinalizer)) {
    plan.actions.push_back(Delete(item, "Foreground"));
  } else {
    plan.actions.push_back(Delete(item, "Background"));
  }
  return plan;
}

bool Blocks(const Json& dependent, std::string_view owner_uid) {
  for (const Json& owner : Array(dependent, "metadata.ownerReferences")) {
    if (Str(owner, "uid") == owner_uid && Bool(owner, "blockOwnerDeletion")) return true;
  }
  return false;
}

}  // namespace pintle::client::controllers
