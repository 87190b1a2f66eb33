// HttpApi: blocking requests to the running cluster's Kubernetes API, Pintle's or kube-apiserver's.
// Any thread may send them, once the headers are set.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "base/mutex.h"
#include "server/cli/client/client.h"
#include "server/undo/apply/live_api.h"

namespace pintle::server::cli {

using undo::ObjectReference;

class HttpApi final : public undo::LiveApi {
 public:
  // `token`: may be empty.
  HttpApi(std::shared_ptr<Client> client, std::string token);
  // An empty `file`: as kubectl finds it. An exec plugin runs at once, and again whenever its
  // credential has expired or is rejected.
  static absl::StatusOr<HttpApi> OfKubeconfig(const std::string& file);

  // For all later requests.
  void set_headers(net::Headers headers) { headers_ = std::move(headers); }

  bool has_written() const { return shared_->has_written; }
  // NOT_FOUND too.
  absl::StatusOr<nlohmann::json> Read(const std::string& path);
  // With server-side apply, which RBAC can limit to one name. It overwrites no field.
  absl::StatusOr<nlohmann::json> CreateByName(const nlohmann::json& object);

  const std::string& kubeconfig() const override { return kubeconfig_; }
  size_t max_parallel_requests() const override { return 16; }
  bool Serves(const ObjectReference& kind) override { return CollectionPath(kind).ok(); }
  absl::StatusOr<nlohmann::json> Get(const ObjectReference& reference) override;
  absl::StatusOr<nlohmann::json> GetOutline(const ObjectReference& reference) override;
  absl::StatusOr<std::vector<nlohmann::json>> ListByLabels(const ObjectReference& collection,
                                                           const std::string& labels) override;
  // These print the server's warnings.
  absl::StatusOr<nlohmann::json> Create(const nlohmann::json& object,
                                        std::string_view field_manager) override;
  absl::StatusOr<nlohmann::json> Replace(const nlohmann::json& object) override;
  absl::Status TryReplace(const nlohmann::json& object) override;
  absl::Status Delete(const nlohmann::json& object) override;
  absl::StatusOr<nlohmann::json> MergePatch(const ObjectReference& reference,
                                            const nlohmann::json& patch) override;
  absl::Status PatchStatus(const ObjectReference& reference, const nlohmann::json& status) override;
  absl::StatusOr<int64_t> Revision(const std::string& name_space) override;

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

  // What the threads share. It is behind a pointer, so that an HttpApi can be moved.
  struct Shared {
    base::Mutex mutex;
    std::shared_ptr<const Session> session ABSL_GUARDED_BY(mutex);
    absl::Status login_failure
        ABSL_GUARDED_BY(mutex);  // final: a plugin may prompt at each attempt
    std::map<std::string, ServedKind> kinds ABSL_GUARDED_BY(mutex);  // by "apiVersion kind"
    std::atomic<bool> has_written = false;
  };
  enum class Wanted : uint8_t { kDocument, kOutline };

  std::optional<ServedKind> FindKind(const std::string& id) const;
  absl::StatusOr<std::string> CollectionPath(const ObjectReference& reference);
  absl::StatusOr<nlohmann::json> ReadObject(const ObjectReference& reference, Wanted wanted);
  absl::StatusOr<nlohmann::json> Write(const char* method, const ObjectReference& reference,
                                       const nlohmann::json& body, const std::string& query = "");
  // NOT_FOUND too.
  absl::StatusOr<nlohmann::json> Send(const char* method, const std::string& target,
                                      const nlohmann::json& body, Wanted wanted);
  absl::StatusOr<net::HttpClientResponse> SendAsUser(const net::HttpClientRequest& request);
  // Logs in again if the session is `outdated`, unless another thread has done so.
  absl::StatusOr<std::shared_ptr<const Session>> SessionAfter(const Session* outdated);

  std::function<absl::StatusOr<Session>()> log_in_;  // null: the session cannot be renewed
  std::string kubeconfig_;
  net::Headers headers_;
  std::unique_ptr<Shared> shared_ = std::make_unique<Shared>();
};

}  // namespace pintle::server::cli
