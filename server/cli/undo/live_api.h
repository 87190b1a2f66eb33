// LiveApi: blocking requests to the running cluster's Kubernetes API, Pintle's or kube-apiserver's.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <nlohmann/json.hpp>
#include <string>
#include <utility>

#include "absl/status/statusor.h"
#include "server/cli/client/client.h"

namespace pintle::server::cli {

struct ObjectReference {
  std::string api_version;
  std::string kind;
  std::string name_space;  // ignored for a kind that has none
  std::string name;
};
ObjectReference ReferenceTo(const nlohmann::json& object);

// Errors have the server's message. UNAVAILABLE: worth another attempt. ALREADY_EXISTS.
// INVALID_ARGUMENT: the object is rejected. PERMISSION_DENIED.
class LiveApi {
 public:
  // `token`: may be empty.
  LiveApi(std::shared_ptr<Client> client, std::string token)
      : client_(std::move(client)), token_(std::move(token)) {}

  // A null: the object or its kind does not exist.
  absl::StatusOr<nlohmann::json> Get(const ObjectReference& reference);
  // Create and Replace print the server's warnings.
  absl::StatusOr<nlohmann::json> Create(const nlohmann::json& object);
  absl::StatusOr<nlohmann::json> Replace(const nlohmann::json& object);
  absl::StatusOr<nlohmann::json> MergePatch(const ObjectReference& reference,
                                            const nlohmann::json& patch);
  // The store's revision, from a list of ConfigMaps.
  absl::StatusOr<int64_t> Revision(const std::string& name_space);

 private:
  struct ServedKind {
    std::string plural;
    bool is_namespaced = false;
  };

  absl::StatusOr<std::string> CollectionPath(const ObjectReference& reference);
  absl::StatusOr<nlohmann::json> Write(const char* method, const ObjectReference& reference,
                                       const nlohmann::json& body);
  // NOT_FOUND too.
  absl::StatusOr<nlohmann::json> Send(const char* method, const std::string& target,
                                      const nlohmann::json& body);

  const std::shared_ptr<Client> client_;
  const std::string token_;
  std::map<std::string, ServedKind> kinds_;  // by "apiVersion kind"
};

}  // namespace pintle::server::cli
