// FakeApi: a Kubernetes API over a FakeStore, with the controllers that delete: the garbage
// collector and those of namespaces and CRDs. It validates nothing. Any thread.
#pragma once

#include <functional>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "base/mutex.h"
#include "server/undo/apply/live_api.h"
#include "tests/unit/server/undo/fake_store.h"

namespace pintle::server::undo {

// "shop/ConfigMap/app" or "Namespace/shop". A kind that is not built in is of example.com/v1.
ObjectReference ReferenceOfPath(std::string_view path);
std::string StorageKeyOf(const ObjectReference& object);

class FakeApi final : public LiveApi {
 public:
  explicit FakeApi(FakeStore& store) : store_(store) {}

  // `policy`: Background, Foreground or Orphan.
  void DeleteWith(const ObjectReference& reference, std::string_view policy);
  // Makes one write that a controller owes. False: there is none.
  bool RunController();
  // After keys were deleted in the store itself.
  void ForgetDeletedKeys();

  const std::string& kubeconfig() const override { return kubeconfig_; }
  size_t max_parallel_requests() const override { return parallel_requests; }
  bool Serves(const ObjectReference& kind) override;
  absl::StatusOr<nlohmann::json> Get(const ObjectReference& reference) override;
  absl::StatusOr<nlohmann::json> GetOutline(const ObjectReference& reference) override;
  absl::StatusOr<std::vector<nlohmann::json>> ListByLabels(const ObjectReference& collection,
                                                           const std::string& labels) override;
  absl::StatusOr<nlohmann::json> Create(const nlohmann::json& object,
                                        std::string_view field_manager) override;
  absl::StatusOr<nlohmann::json> Replace(const nlohmann::json& object) override;
  absl::Status TryReplace(const nlohmann::json& object) override {
    return Get(ReferenceTo(object)).status();
  }
  absl::Status Delete(const nlohmann::json& object) override;
  absl::StatusOr<nlohmann::json> MergePatch(const ObjectReference& reference,
                                            const nlohmann::json& patch) override;
  absl::Status PatchStatus(const ObjectReference& reference, const nlohmann::json& status) override;
  absl::StatusOr<int64_t> Revision(const std::string& name_space) override;

  size_t parallel_requests = 1;
  // It runs before each write of a client, and may reject it, or write something itself.
  std::function<absl::Status(const ObjectReference&)> before_write = [](const ObjectReference&) {
    return absl::OkStatus();
  };

 private:
  struct Stored {
    nlohmann::json object;
    std::string uid{};
    std::vector<std::string> owners{};
    std::vector<std::string> containers{};  // the keys of its namespace and CRD
    std::set<std::string> finalizers{};
    bool is_terminating = false;
  };

  nlohmann::json Store(const std::string& key, nlohmann::json object);
  void Remove(const std::string& key);
  void BeginDeletion(const std::string& key, std::string_view policy);
  void RemoveFinalizer(const std::string& key, const std::string& finalizer);
  bool CollectGarbage(const std::string& key, const Stored& stored);
  bool EndDeletion(const std::string& key, const Stored& stored);

  FakeStore& store_;
  const std::string kubeconfig_;
  base::Mutex mutex_;                      // for all below, and for the store
  std::map<std::string, Stored> objects_;  // by key
  std::map<std::string, const Stored*> by_uid_;
};

}  // namespace pintle::server::undo
