#include "server/cli/client/client.h"

#include <atomic>
#include <future>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "proto/etcd/health.pb.h"
#include "proto/etcd/rpc.pb.h"

namespace pintle::server::cli {

// With --client-cert-auth, a request without a token is that of the certificate's user, who need
// not exist.
bool NeedsLogin(const absl::Status& status) {
  return absl::IsUnauthenticated(status) || absl::IsPermissionDenied(status) ||
         absl::StrContains(status.message(), "user name is empty") ||
         absl::StrContains(status.message(), "user name not found") ||
         absl::StrContains(status.message(), "revision of auth store is old");
}

namespace {

// The promise is shared, so that it outlives a set_value that has already woken the waiter.
template <typename Value>
class Awaited {
 public:
  auto Setter() const {
    return [promise = promise_](Value value) { promise->set_value(std::move(value)); };
  }
  std::future<Value>& future() { return future_; }

 private:
  const std::shared_ptr<std::promise<Value>> promise_ = std::make_shared<std::promise<Value>>();
  std::future<Value> future_ = promise_->get_future();
};

}  // namespace

Client::Client(net::Endpoint endpoint, std::optional<Credentials> credentials, MemoryFiles files,
               const std::string& server_name)
    : endpoint_(std::move(endpoint)),
      credentials_(std::move(credentials)),
      files_(std::move(files)) {
  OnThread([&] {
    net::Executor& executor = thread_.executor(0);
    grpc_ = std::make_unique<net::GrpcChannel>(executor, endpoint_.host, endpoint_.port,
                                               endpoint_.tls, endpoint_.socket_path);
    http_ = std::make_unique<net::HttpClient>(
        executor, endpoint_.host, endpoint_.port,
        net::HttpClientOptions{.tls = endpoint_.tls,
                               .server_name = server_name,
                               .socket_path = endpoint_.socket_path});
  });
}

Client::~Client() {
  OnThread([this] {
    grpc_.reset();
    http_.reset();
  });
}

void Client::OnThread(absl::FunctionRef<void()> work) {
  Awaited<bool> done;
  thread_.executor(0).Post([work, set = done.Setter()] {
    work();
    set(true);
  });
  done.future().wait();
}

void Client::AddMetadata(const net::Headers& metadata) {
  OnThread([&] {
    for (const auto& [name, value] : metadata.fields()) grpc_->AddMetadata(name, value);
  });
}

absl::StatusOr<etcdserverpb::StatusResponse> Client::MemberStatus(absl::Duration timeout) {
  return Call<etcdserverpb::StatusResponse>("Maintenance/Status", etcdserverpb::StatusRequest(),
                                            timeout);
}

absl::StatusOr<etcdserverpb::MemberListResponse> Client::ListMembers() {
  return Call<etcdserverpb::MemberListResponse>("Cluster/MemberList",
                                                etcdserverpb::MemberListRequest());
}

absl::Status Client::GrantLease(int64_t id, int64_t ttl_seconds, absl::Duration timeout) {
  etcdserverpb::LeaseGrantRequest request;
  request.set_id(id);
  request.set_ttl(ttl_seconds);
  return Call<etcdserverpb::LeaseGrantResponse>("Lease/LeaseGrant", request, timeout).status();
}

void Client::RevokeLease(int64_t id, absl::Duration timeout) {
  etcdserverpb::LeaseRevokeRequest request;
  request.set_id(id);
  Call<etcdserverpb::LeaseRevokeResponse>("Lease/LeaseRevoke", request, timeout).IgnoreError();
}

absl::Status Client::Receive(const std::string& method, const std::string& request,
                             absl::Duration patience, Take take) {
  // A member authorizes a stream before its first message, so none is taken twice.
  return AsUser(patience,
                [&] { return ReceiveOnce("/etcdserverpb." + method, request, patience, take); });
}

absl::StatusOr<net::HttpClientResponse> Client::Send(net::HttpClientRequest request,
                                                     absl::Duration timeout) {
  request.timeout = timeout;
  Awaited<absl::StatusOr<net::HttpClientResponse>> response;
  std::unique_ptr<net::HttpClient::Handle> handle;
  OnThread([&] { handle = http_->Send(std::move(request), response.Setter()); });
  response.future().wait();
  OnThread([&] { handle.reset(); });
  return response.future().get();
}

bool Client::IsPintle(absl::Duration timeout) {
  grpc::health::v1::HealthCheckRequest request;
  request.set_service("pintle");
  return Unary("/grpc.health.v1.Health/Check", request.SerializeAsString(), timeout).ok();
}

// The metrics need no login, but may be on another port.
bool Client::IsPintleMember(uint64_t id) {
  if (!IsPintle()) return false;
  const absl::StatusOr<net::HttpClientResponse> metrics = Send({.target = "/metrics"});
  if (metrics.ok() && metrics->status == 200) {
    return absl::StrContains(metrics->body,
                             absl::StrCat("etcd_server_id{server_id=\"", absl::Hex(id), "\"}"));
  }
  const auto status = MemberStatus();
  return status.ok() && status->header().member_id() == id;
}

absl::StatusOr<bool> Client::AcceptsToken(const std::string& token) {
  etcdserverpb::RangeRequest request;
  request.set_key("pintle migrate");
  request.set_serializable(true);
  const absl::Status status =
      Unary("/etcdserverpb.KV/Range", request.SerializeAsString(), absl::Seconds(5), token)
          .status();
  if (status.ok() || absl::IsPermissionDenied(status)) return true;
  if (absl::IsUnauthenticated(status) || absl::IsInvalidArgument(status)) return false;
  return status;
}

// Not in advance: a login needs a quorum, and many calls do not.
absl::Status Client::AsUser(absl::Duration timeout, absl::FunctionRef<absl::Status()> call) {
  absl::Status status = call();
  if (!credentials_ || !NeedsLogin(status)) return status;
  etcdserverpb::AuthenticateRequest login;
  login.set_name(credentials_->user);
  login.set_password(credentials_->password);
  token_.clear();
  PINTLE_ASSIGN_OR_RETURN(const std::string bytes, Unary("/etcdserverpb.Auth/Authenticate",
                                                         login.SerializeAsString(), timeout));
  etcdserverpb::AuthenticateResponse granted;
  if (granted.ParseFromString(bytes)) token_ = granted.token();
  return call();
}

absl::StatusOr<std::string> Client::Unary(const std::string& path, const std::string& request,
                                          absl::Duration timeout, const std::string& token) {
  Awaited<absl::StatusOr<std::string>> response;
  OnThread([&] { grpc_->Unary(path, request, timeout, response.Setter(), token); });
  return response.future().get();
}

absl::Status Client::ReceiveOnce(const std::string& path, const std::string& request,
                                 absl::Duration patience, Take take) {
  Awaited<absl::Status> end;
  bool has_ended = false;  // on the I/O thread
  const auto finish = [&has_ended, set = end.Setter()](absl::Status status) {
    if (!std::exchange(has_ended, true)) set(std::move(status));
  };
  std::atomic<bool> has_heard = false;
  const auto on_message = [&](const std::string& message) {
    if (has_ended) return;
    if (absl::Status taken = take(message); !taken.ok()) finish(std::move(taken));
    has_heard = true;
  };
  std::unique_ptr<net::GrpcChannel::Stream> stream;
  OnThread([&] {
    stream = grpc_->Open(path, {.on_message = on_message, .on_end = finish}, token_);
    stream->Send(request);
    stream->HalfClose();
  });
  const auto wait = absl::ToChronoMilliseconds(patience);
  while (end.future().wait_for(wait) != std::future_status::ready && has_heard.exchange(false)) {
  }
  OnThread([&] {
    finish(absl::DeadlineExceededError("timed out waiting for data from the member"));
    stream.reset();
  });
  return end.future().get();
}

}  // namespace pintle::server::cli
