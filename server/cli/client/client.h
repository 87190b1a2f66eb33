// Client: blocking gRPC and HTTP requests to one address, where Pintle, etcd or kube-apiserver
// listens. Connector makes them. One thread at a time, but several may call Send at once.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "base/status_macros.h"
#include "net/client/endpoint.h"
#include "net/client/grpc_client.h"
#include "net/client/http_client.h"
#include "net/io_threads.h"
#include "net/tls/memory_file.h"
#include "server/cli/client/credentials.h"

namespace etcdserverpb {
class MemberListResponse;
class StatusResponse;
}  // namespace etcdserverpb

namespace pintle::server::cli {

using MemoryFiles = std::vector<std::shared_ptr<net::MemoryFile>>;

// The request was rejected for want of a login, or of a permission.
bool NeedsLogin(const absl::Status& status);

class Client {
 public:
  static constexpr absl::Duration kCallTimeout = absl::Seconds(5);

  // `files`: those that the endpoint's TLS policy reads. `server_name`: the one that HTTP
  // requests expect in the certificate; empty: the host.
  explicit Client(net::Endpoint endpoint, std::optional<Credentials> credentials = std::nullopt,
                  MemoryFiles files = {}, const std::string& server_name = {});
  ~Client();
  Client(const Client&) = delete;
  Client& operator=(const Client&) = delete;

  const net::Endpoint& endpoint() const { return endpoint_; }
  // Of the latest login; empty: none was needed.
  const std::string& token() const { return token_; }
  void set_token(const std::string& token) { token_ = token; }

  // For all later unary calls.
  void AddMetadata(const net::Headers& metadata);

  // `method`: as in "Lease/LeaseGrant", or a whole path. Logs in whenever etcd asks for it.
  template <typename Response, typename Request>
  absl::StatusOr<Response> Call(const std::string& method, const Request& request,
                                absl::Duration timeout = kCallTimeout) {
    const std::string path = method.starts_with('/') ? method : "/etcdserverpb." + method;
    std::string bytes;
    PINTLE_RETURN_IF_ERROR(AsUser(timeout, [&] {
      PINTLE_ASSIGN_OR_RETURN(bytes, Unary(path, request.SerializeAsString(), timeout, token_));
      return absl::OkStatus();
    }));
    Response response;
    if (!response.ParseFromString(bytes))
      return absl::DataLossError("invalid response to " + method);
    return response;
  }

  absl::StatusOr<etcdserverpb::StatusResponse> MemberStatus(absl::Duration timeout = kCallTimeout);
  absl::StatusOr<etcdserverpb::MemberListResponse> ListMembers();
  absl::Status GrantLease(int64_t id, int64_t ttl_seconds, absl::Duration timeout = kCallTimeout);
  // A failure is ignored, since the lease expires anyway.
  void RevokeLease(int64_t id, absl::Duration timeout = kCallTimeout);

  // Does not log in. `token` may be empty.
  absl::Status CallWithToken(const std::string& method, const std::string& request,
                             const std::string& token) {
    return Unary("/etcdserverpb." + method, request, kCallTimeout, token).status();
  }

  // For a stream of responses. `take` runs on another thread, and holds the sender back meanwhile.
  // `patience`: for each message.
  using Take = absl::FunctionRef<absl::Status(const std::string&)>;
  absl::Status Receive(const std::string& method, const std::string& request,
                       absl::Duration patience, Take take);

  absl::StatusOr<net::HttpClientResponse> Send(net::HttpClientRequest request,
                                               absl::Duration timeout = absl::Seconds(10));

  bool IsPintle(absl::Duration timeout = absl::Milliseconds(500));
  // Another cluster on the same machine may listen at a URL that a member advertises.
  bool IsPintleMember(uint64_t id);
  // A simple token that is accepted starts its TTL again.
  absl::StatusOr<bool> AcceptsToken(const std::string& token);

 private:
  absl::Status AsUser(absl::Duration timeout, absl::FunctionRef<absl::Status()> call);
  absl::StatusOr<std::string> Unary(const std::string& path, const std::string& request,
                                    absl::Duration timeout, const std::string& token = "");
  absl::Status ReceiveOnce(const std::string& path, const std::string& request,
                           absl::Duration patience, Take take);
  // Waits until the I/O thread has done it.
  void OnThread(absl::FunctionRef<void()> work);

  const net::Endpoint endpoint_;
  const std::optional<Credentials> credentials_;
  const MemoryFiles files_;
  std::string token_;
  net::IoThreads thread_{1};
  // On that thread. Neither connects before its first request.
  std::unique_ptr<net::GrpcChannel> grpc_;
  std::unique_ptr<net::HttpClient> http_;
};

}  // namespace pintle::server::cli
