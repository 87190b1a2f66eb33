// HttpApi: blocking requests to the running cluster's Kubernetes API, Pintle's or kube-apiserver's.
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
#include "server/undo/apply/live_api.h"

namespace pintle::server::cli {

using undo::ObjectReference;

class HttpApi final : public undo::LiveApi {
 public:
  // `token`: may be empty.
  HttpApi(std::shared_ptr<Client> client, std::string token)
      : session_{std::move(client), std::move(token)} {}
  // An empty `file`: as kubectl finds it. An exec plugin runs at once, and again whenever its
  // credential has expired or is rejected.
  static absl::StatusOr<HttpApi> OfKubeconfig(const std::string& file);

  // For all later requests.
  void set_headers(net::Headers headers) { headers_ = std::move(headers); }

  bool has_written() const { return has_written_; }
  // NOT_FOUND too.
  absl::StatusOr<nlohmann::json> Read(const std::string& path) {
    return Send("GET", path, nullptr);
  }
  // With server-side apply, which RBAC can limit to one name. It overwrites no field.
  absl::StatusOr<nlohmann::json> CreateByName(const nlohmann::json& object);

  const std::string& kubeconfig() const override { return kubeconfig_; }
  bool Serves(const ObjectReference& kind) override { return CollectionPath(kind).ok(); }
  absl::StatusOr<nlohmann::json> Get(const ObjectReference& reference) override;
  absl::StatusOr<std::vector<nlohmann::json>> ListByLabels(const ObjectReference& collection,
                                                           const std::string& labels) override;
  // These print the server's warnings.
  absl::StatusOr<nlohmann::json> Create(const nlohmann::json& object) override;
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
