// What each kind needs to be created again. Pure.
#pragma once

#include <nlohmann/json.hpp>
#include <string>
#include <string_view>

namespace pintle::server::cli {

// Of a built-in kind: a custom resource may have the same kind in another group.
bool IsKind(const nlohmann::json& object, std::string_view kind);
// "Deployment/web"
std::string LabelOf(const nlohmann::json& object);

// Empty: it is restored.
std::string WhySkipped(const nlohmann::json& object);

// Lower ranks are created first.
int RankOf(const nlohmann::json& object);
// It holds data, and exists before its owner does. An operator would make an empty one otherwise.
bool PrecedesOwner(const nlohmann::json& object);
// Its controller would make up the claims and Secrets that it does not find.
bool NeedsData(const nlohmann::json& object);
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
