// What each kind needs to be created again. Pure.
#pragma once

#include <cstdint>
#include <initializer_list>
#include <nlohmann/json.hpp>
#include <string>
#include <string_view>

namespace pintle::server::undo {

// On an object from its creation until it has its owners and field managers, with its old UID.
inline constexpr char kUndoPending[] = "pintle.dev/undo-pending";
bool IsPendingUndoOf(const nlohmann::json& live, const nlohmann::json& past);

inline constexpr std::string_view kReclaimPolicy = "spec.persistentVolumeReclaimPolicy";

std::string_view ApiGroupOf(const nlohmann::json& object);
// Empty for a custom resource.
std::string_view BuiltInPluralOf(const nlohmann::json& object);
bool IsBuiltInObject(const nlohmann::json& object);
// Of a built-in kind: a custom resource may have the same kind in another group.
bool IsKind(const nlohmann::json& object, std::string_view kind);
bool IsAnyKind(const nlohmann::json& object, std::initializer_list<std::string_view> kinds);
// "Deployment/web", escaped for a terminal.
std::string LabelOf(const nlohmann::json& object);

bool IsBeingDeleted(const nlohmann::json& object);
bool WasBeingDeletedAllAlong(const nlohmann::json& live, const nlohmann::json& past);
bool HasTrueCondition(const nlohmann::json& object, std::string_view type);
bool HasOwnerWithUid(const nlohmann::json& object, std::string_view uid);
// A null: it has none.
const nlohmann::json& ControllerReferenceOf(const nlohmann::json& object);

int64_t SucceededPodsOf(const nlohmann::json& job);
// It is a Job or a pod, and has ended by itself.
bool HasFinished(const nlohmann::json& object);
// Empty: it is restored.
std::string WhySkipped(const nlohmann::json& object);

// The controller of `object` creates that claim if it is missing.
bool IsClaimOf(const nlohmann::json& object, const nlohmann::json& claim);
// It might do so with `data`: a claim, Secret or ConfigMap.
bool MayGenerate(const nlohmann::json& object, const nlohmann::json& data);
// Objects of this kind, or of the CRD with this name, restrict what others may be or do.
bool IsGuard(std::string_view type);
// Admission rules. `plural` is empty for a custom resource, which any rule for its group may mean.
bool RulesCover(const nlohmann::json& rules, std::string_view group, std::string_view plural);
// Its deletion may have been meant to lock somebody out.
bool GrantsAccess(const nlohmann::json& object);
// A claim has its volume, a volume its claim, or a pod its node.
bool IsBound(const nlohmann::json& object);
// Its spec cannot be changed.
bool IsImmutable(const nlohmann::json& object);

// The one that a controller makes in every new namespace, with nothing added.
bool IsUntouchedDefaultAccount(const nlohmann::json& object);

// Without its identity, owners, status and whatever else was derived from its UID.
nlohmann::json ForCreation(nlohmann::json object);
// Null for a built-in kind. The server ignores it if the CRD has the status subresource. Without
// that, it is data like any other, and may be all that keeps a finished task from running again.
nlohmann::json CustomStatusOf(const nlohmann::json& object);
// A Service without its cluster IPs, or without the node port that `error` names. False: it has
// none.
bool ReleaseClusterIps(nlohmann::json& service);
bool ReleaseNodePort(nlohmann::json& service, const std::string& error);

}  // namespace pintle::server::undo
