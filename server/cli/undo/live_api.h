// LiveApi: blocking requests to the running cluster's Kubernetes API, Pintle's or kube-apiserver's.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <nlohmann/json.hpp>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "server/cli/client/client.h"

namespace pintle::server::cli {

struct ObjectReference {
  std::string api_version;
  std::string kind;
  std::string name_space;  // ignored for a kind that has none
  std::string name;
};
ObjectReference ReferenceTo(const nlohmann::json& object);
ObjectReference ReferenceToOwner(const nlohmann::json& owner_reference,
                                 const nlohmann::json& dependent);

// Errors have the server's message. UNAVAILABLE: worth another attempt. ALREADY_EXISTS.
// INVALID_ARGUMENT: the object is rejected. PERMISSION_DENIED. UNAUTHENTICATED.
class LiveApi {
 public:
  // `token`: may be empty.
  LiveApi(std::shared_ptr<Client> client, std::string token)
      : session_{std::move(client), std::move(token)} {}
  // An empty `file`: as kubectl finds it. An exec plugin runs at once, and again whenever its
  // credential has expired or is rejected.
  static absl::StatusOr<LiveApi> OfKubeconfig(const std::string& file);

  // The file of OfKubeconfig, for advice. May be empty.
  const std::string& kubeconfig() const { return kubeconfig_; }

  // For all later requests.
  void set_headers(net::Headers headers) { headers_ = std::move(headers); }

  bool has_written() const { return has_written_; }
  bool Serves(const ObjectReference& kind) { return CollectionPath(kind).ok(); }
  // A null: the object or its kind does not exist.
  absl::StatusOr<nlohmann::json> Get(const ObjectReference& reference);
  // The objects of a kind, in one namespace if it has those. `collection.name` is ignored.
  absl::StatusOr<std::vector<nlohmann::json>> List(const ObjectReference& collection,
                                                   const std::string& labels = "");
  // NOT_FOUND too.
  absl::StatusOr<nlohmann::json> Read(const std::string& path) {
    return Send("GET", path, nullptr);
  }
  // Create and Replace print the server's warnings.
  absl::StatusOr<nlohmann::json> Create(const nlohmann::json& object);
  // With server-side apply, which RBAC can limit to one name. It overwrites no field.
  absl::StatusOr<nlohmann::json> CreateByName(const nlohmann::json& object);
  absl::StatusOr<nlohmann::json> Replace(const nlohmann::json& object, bool is_dry_run = false);
  // Only the object with that UID, and its dependents after it.
  absl::Status Delete(const nlohmann::json& object);
  absl::StatusOr<nlohmann::json> MergePatch(const ObjectReference& reference,
                                            const nlohmann::json& patch);
  // NOT_FOUND: the kind has no such subresource.
  absl::Status PatchStatus(const ObjectReference& reference, const nlohmann::json& status);
  // The store's revision, from a list of ConfigMaps.
  absl::StatusOr<int64_t> Revision(const std::string& name_space);

 private:
  struct Session {
    std::shared_ptr<Client> client;
    std::string token;
    absl::Time expiry = absl::InfiniteFuture();
  };
  struct ServedKind {
    std::string plural;
    bool is_namespaced = false;
  };

  absl::StatusOr<std::string> CollectionPath(const ObjectReference& reference);
  absl::StatusOr<nlohmann::json> Write(const char* method, const ObjectReference& reference,
                                       const nlohmann::json& body, const char* query = "");
  // NOT_FOUND too.
  absl::StatusOr<nlohmann::json> Send(const char* method, const std::string& target,
                                      const nlohmann::json& body);
  absl::StatusOr<net::HttpClientResponse> SendAsUser(const net::HttpClientRequest& request);

  Session session_;
  std::function<absl::StatusOr<Session>()> log_in_;  // null: the session cannot be renewed
  absl::Status login_failure_;                       // final: a plugin may prompt at each attempt
  std::string kubeconfig_;
  net::Headers headers_;
  bool has_written_ = false;
  std::map<std::string, ServedKind> kinds_;  // by "apiVersion kind"
};

}  // namespace pintle::server::cli
