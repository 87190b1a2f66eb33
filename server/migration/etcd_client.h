// EtcdClient: blocking calls to one member, which runs etcd or Pintle. One thread at a time.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "base/status_macros.h"
#include "net/client/endpoint.h"
#include "net/client/grpc_client.h"
#include "net/io_threads.h"
#include "server/backup/credentials.h"

namespace pintle::server::migration {

struct ClientSettings {
  net::Endpoint endpoint;
  std::optional<backup::Credentials> credentials;
};

class EtcdClient {
 public:
  explicit EtcdClient(ClientSettings settings);
  ~EtcdClient();
  EtcdClient(const EtcdClient&) = delete;
  EtcdClient& operator=(const EtcdClient&) = delete;

  const ClientSettings& settings() const { return settings_; }

  // `method`: as in "Lease/LeaseGrant". Logs in whenever etcd asks for it.
  template <typename Response, typename Request>
  absl::StatusOr<Response> Call(const std::string& method, const Request& request,
                                absl::Duration timeout = absl::Seconds(5)) {
    PINTLE_ASSIGN_OR_RETURN(
        const std::string bytes,
        CallAsUser("/etcdserverpb." + method, request.SerializeAsString(), timeout));
    Response response;
    if (!response.ParseFromString(bytes))
      return absl::DataLossError("invalid response to " + method);
    return response;
  }

  bool IsPintle();
  // A simple token that is accepted starts its TTL again.
  absl::StatusOr<bool> AcceptsToken(const std::string& token);

 private:
  absl::StatusOr<std::string> CallAsUser(const std::string& path, const std::string& request,
                                         absl::Duration timeout);
  absl::StatusOr<std::string> Send(const std::string& path, const std::string& request,
                                   absl::Duration timeout, const std::string& token = "");

  const ClientSettings settings_;
  net::IoThreads thread_{1};
  std::unique_ptr<net::GrpcChannel> channel_;  // on that thread
  std::string token_;
};

}  // namespace pintle::server::migration
