#include "server/migration/etcd_client.h"

#include <future>
#include <utility>

#include "absl/strings/match.h"
#include "proto/etcd/health.pb.h"
#include "proto/etcd/rpc.pb.h"

namespace pintle::server::migration {
namespace {

bool NeedsLogin(const absl::Status& status) {
  return absl::IsUnauthenticated(status) ||
         absl::StrContains(status.message(), "user name is empty") ||
         absl::StrContains(status.message(), "revision of auth store is old") ||
         absl::IsPermissionDenied(status);
}

}  // namespace

EtcdClient::EtcdClient(ClientSettings settings) : settings_(std::move(settings)) {}

EtcdClient::~EtcdClient() {
  std::promise<void> promise;
  const std::future<void> closed = promise.get_future();
  thread_.executor(0).Post([this, promise = std::move(promise)]() mutable {
    channel_.reset();
    promise.set_value();
  });
  closed.wait();
}

bool EtcdClient::IsPintle() {
  grpc::health::v1::HealthCheckRequest request;
  request.set_service("pintle");
  return Send("/grpc.health.v1.Health/Check", request.SerializeAsString(), absl::Milliseconds(500))
      .ok();
}

absl::StatusOr<bool> EtcdClient::AcceptsToken(const std::string& token) {
  etcdserverpb::RangeRequest request;
  request.set_key("pintle migrate");
  request.set_serializable(true);
  const absl::Status status =
      Send("/etcdserverpb.KV/Range", request.SerializeAsString(), absl::Seconds(5), token).status();
  if (status.ok() || absl::IsPermissionDenied(status)) return true;
  if (absl::IsUnauthenticated(status) || absl::IsInvalidArgument(status)) return false;
  return status;
}

absl::StatusOr<std::string> EtcdClient::CallAsUser(const std::string& path,
                                                   const std::string& request,
                                                   absl::Duration timeout) {
  absl::StatusOr<std::string> response = Send(path, request, timeout, token_);
  if (!settings_.credentials || !NeedsLogin(response.status())) return response;
  etcdserverpb::AuthenticateRequest login;
  login.set_name(settings_.credentials->user);
  login.set_password(settings_.credentials->password);
  token_.clear();
  PINTLE_ASSIGN_OR_RETURN(const std::string bytes, Send("/etcdserverpb.Auth/Authenticate",
                                                        login.SerializeAsString(), timeout));
  etcdserverpb::AuthenticateResponse granted;
  if (granted.ParseFromString(bytes)) token_ = granted.token();
  return Send(path, request, timeout, token_);
}

absl::StatusOr<std::string> EtcdClient::Send(const std::string& path, const std::string& request,
                                             absl::Duration timeout, const std::string& token) {
  std::promise<absl::StatusOr<std::string>> promise;
  std::future<absl::StatusOr<std::string>> response = promise.get_future();
  thread_.executor(0).Post(
      [this, path, request, timeout, token, promise = std::move(promise)]() mutable {
        const net::Endpoint& member = settings_.endpoint;
        if (channel_ == nullptr)
          channel_ = std::make_unique<net::GrpcChannel>(thread_.executor(0), member.host,
                                                        member.port, member.tls);
        channel_->Unary(
            path, request, timeout,
            [promise = std::move(promise)](absl::StatusOr<std::string> result) mutable {
              promise.set_value(std::move(result));
            },
            token);
      });
  return response.get();
}

}  // namespace pintle::server::migration
