#include "server/etcd/cluster/top_service.h"

#include <google/protobuf/empty.pb.h>
#include <google/protobuf/wrappers.pb.h>

#include <memory>
#include <string>
#include <utility>

namespace pintle::server::etcd {
namespace {

void ServeTop(const ServicePtr& service, const google::protobuf::BoolValue& with_keys,
              const std::string& /*bytes*/, const std::shared_ptr<net::GrpcCall>& call) {
  service->options.top(with_keys.value(), [call](absl::StatusOr<std::string> text) {
    OnCallThread(call, [call, text = std::move(text)]() mutable {
      if (!text.ok()) return call->Finish(text.status());
      google::protobuf::StringValue response;
      response.set_value(*std::move(text));
      call->Reply(response.SerializeAsString());
    });
  });
}

void ServeFacts(const ServicePtr& service, const google::protobuf::Empty& /*request*/,
                const std::string& /*bytes*/, const std::shared_ptr<net::GrpcCall>& call) {
  google::protobuf::StringValue response;
  response.set_value(service->options.facts());
  call->Reply(response.SerializeAsString());
}

}  // namespace

void RegisterTop(net::GrpcRouter& router, const ServicePtr& service) {
  if (service->options.top != nullptr)
    AddUnary<google::protobuf::BoolValue>(router, kTopMethod, service, ServeTop);
  if (service->options.facts != nullptr)
    AddUnary<google::protobuf::Empty>(router, kFactsMethod, service, ServeFacts);
}

}  // namespace pintle::server::etcd
