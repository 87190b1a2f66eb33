// What each kind needs to be created again. Pure.
#pragma once

#include <cstdint>
#include <initializer_list>
#include <nlohmann/json.hpp>
#include <string>
#include <string_view>

namespace pintle::server::cli {

// The user agent, and so the field manager by which undo recognizes its own writes.
inline constexpr char kUndoManager[] = "pintle-undo";

std::string_view ApiGroupOf(const nlohmann::json& object);
// Empty for a custom resource.
std::string_view BuiltInPluralOf(const nlohmann::json& object);
bool IsBuiltInObject(const nlohmann::json& object);
// Of a built-in kind: a custom resource may have the same kind in another group.
bool IsKind(const nlohmann::json& object, std::string_view kind);
bool IsAnyKind(const nlohmann::json& object, std::initializer_list<std::string_view> kinds);
// "Deployment/web"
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
// Objects of this kind, or of the CRD with this name, restrict which traffic reaches pods.
bool IsolatesPods(std::string_view type);
// Its spec cannot be changed.
bool IsImmutable(const nlohmann::json& object);

// The one that a controller makes in every new namespace, with nothing added.
bool IsUntouchedDefaultAccount(const nlohmann::json& object);

// Without its identity, owners, status and whatever else was derived from its UID.
nlohmann::json ForCreation(nlohmann::json object);
// Of a custom resource only. The server ignores it if the CRD has the status subresource. Without
// that, it is data like any other, and may be all that keeps a finished task from running again.
void CopyCustomStatus(const nlohmann::json& from, nlohmann::json& to);
// A Service without its cluster IPs, or without the node port that `error` names. False: it has
// none.
bool ReleaseClusterIps(nlohmann::json& service);
bool ReleaseNodePort(nlohmann::json& service, const std::string& error);

}  // namespace pintle::server::cli
