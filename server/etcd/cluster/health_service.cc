#include "server/etcd/cluster/health_service.h"

#include <memory>
#include <string>
#include <utility>

#include "proto/etcd/health.pb.h"

namespace pintle::server::etcd {
namespace {

using CallPtr = std::shared_ptr<net::GrpcCall>;
using grpc::health::v1::HealthCheckRequest;
using grpc::health::v1::HealthCheckResponse;
using grpc::health::v1::HealthListRequest;

std::string Encode(HealthCheckResponse::ServingStatus status) {
  HealthCheckResponse response;
  response.set_status(status);
  return response.SerializeAsString();
}

HealthCheckResponse::ServingStatus StatusOfServer(const Service& service) {
  return service.member.awaits_listing() ? HealthCheckResponse::NOT_SERVING
                                         : HealthCheckResponse::SERVING;
}

// Sends the status, and again when it becomes SERVING. Stays open, as the protocol wants.
class HealthWatch final : public net::GrpcStreamHandler {
 public:
  HealthWatch(ServicePtr service, const CallPtr& call)
      : service_(std::move(service)), call_(call) {}

  void OnMessage(std::string message) override {
    const auto call = call_.lock();
    if (call == nullptr) return;
    HealthCheckRequest request;
    if (!proto::Parse(message, request)) {
      call->Finish(ErrNotAMessage());
      return;
    }
    const auto status = request.service().empty() ? StatusOfServer(*service_)
                                                  : HealthCheckResponse::SERVICE_UNKNOWN;
    call->Send(Encode(status));
    if (status == HealthCheckResponse::NOT_SERVING) SendWhenServing();
  }
  void OnHalfClose() override {}

 private:
  static constexpr absl::Duration kPollInterval = absl::Milliseconds(100);

  void SendWhenServing() {
    const auto call = call_.lock();
    if (call == nullptr) return;
    if (StatusOfServer(*service_) == HealthCheckResponse::SERVING) {
      call->Send(Encode(HealthCheckResponse::SERVING));
    } else {
      poll_ = call->executor().After(kPollInterval, [this] { SendWhenServing(); });
    }
  }

  const ServicePtr service_;
  const std::weak_ptr<net::GrpcCall> call_;
  std::unique_ptr<net::Executor::Timer> poll_;
};

void Check(const ServicePtr& service, const HealthCheckRequest& request, std::string,
           CallPtr call) {
  // By the second name, pintle migrate tells a member that has switched from one that runs etcd.
  if (request.service().empty() || request.service() == "pintle") {
    call->Reply(Encode(StatusOfServer(*service)));
  } else {
    call->Finish(absl::NotFoundError("unknown service"));
  }
}

// As in etcd, the only entry is that of the whole server, whose name is empty.
void ListHealth(const ServicePtr& service, const HealthListRequest&, std::string, CallPtr call) {
  grpc::health::v1::HealthListResponse response;
  (*response.mutable_statuses())[""].set_status(StatusOfServer(*service));
  call->Reply(response.SerializeAsString());
}

}  // namespace

void RegisterHealth(net::GrpcRouter& router, ServicePtr service) {
  AddUnary<HealthCheckRequest>(router, "/grpc.health.v1.Health/Check", service, Check);
  AddUnary<HealthListRequest>(router, "/grpc.health.v1.Health/List", service, ListHealth);
  router.Stream("/grpc.health.v1.Health/Watch",
                [service = std::move(service)](const CallPtr& call) {
                  return std::make_unique<HealthWatch>(service, call);
                });
}

}  // namespace pintle::server::etcd
