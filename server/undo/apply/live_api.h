// LiveApi: the running cluster's Kubernetes API, Pintle's or kube-apiserver's. Any thread. Blocks.
#pragma once

#include <cstddef>
#include <cstdint>
#include <nlohmann/json.hpp>
#include <string>
#include <string_view>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"

namespace pintle::server::undo {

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
  virtual ~LiveApi() = default;

  // The file with which kubectl reaches this cluster, for advice. Empty: its default.
  virtual const std::string& kubeconfig() const = 0;

  // How many requests may be under way at once.
  virtual size_t max_parallel_requests() const = 0;

  virtual bool Serves(const ObjectReference& kind) = 0;
  // A null: the object or its kind does not exist.
  virtual absl::StatusOr<nlohmann::json> Get(const ObjectReference& reference) = 0;
  // Cheaper, and returns only the outline (packed_object.h). So do the writes.
  virtual absl::StatusOr<nlohmann::json> GetOutline(const ObjectReference& reference) = 0;
  // The objects of a kind, in one namespace if it has those. `collection.name` is ignored.
  absl::StatusOr<std::vector<nlohmann::json>> List(const ObjectReference& collection) {
    return ListByLabels(collection, "");
  }
  virtual absl::StatusOr<std::vector<nlohmann::json>> ListByLabels(
      const ObjectReference& collection, const std::string& labels) = 0;
  // An empty `field_manager`: kUndoManager.
  virtual absl::StatusOr<nlohmann::json> Create(const nlohmann::json& object,
                                                std::string_view field_manager) = 0;
  virtual absl::StatusOr<nlohmann::json> Replace(const nlohmann::json& object) = 0;
  // A dry run of Replace.
  virtual absl::Status TryReplace(const nlohmann::json& object) = 0;
  // Only the object with that UID, and its dependents after it.
  virtual absl::Status Delete(const nlohmann::json& object) = 0;
  virtual absl::StatusOr<nlohmann::json> MergePatch(const ObjectReference& reference,
                                                    const nlohmann::json& patch) = 0;
  // NOT_FOUND: the kind has no such subresource.
  virtual absl::Status PatchStatus(const ObjectReference& reference,
                                   const nlohmann::json& status) = 0;
  // The store's revision, from a list of ConfigMaps.
  virtual absl::StatusOr<int64_t> Revision(const std::string& name_space) = 0;
};

// Calls `work` for each number below `count`, on as many threads as `api` allows and the count is
// worth. A few calls are made in order, on the calling thread. It stops at the first error.
absl::Status ForEachInParallel(const LiveApi& api, size_t count,
                               absl::FunctionRef<absl::Status(size_t)> work);

}  // namespace pintle::server::undo
