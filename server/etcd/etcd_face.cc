#include "server/etcd/etcd_face.h"

#include <utility>

#include "server/etcd/auth/auth_service.h"
#include "server/etcd/auth/serving_gate.h"
#include "server/etcd/call_observer.h"
#include "server/etcd/cluster/cluster_service.h"
#include "server/etcd/cluster/health_service.h"
#include "server/etcd/cluster/maintenance_service.h"
#include "server/etcd/cluster/top_service.h"
#include "server/etcd/http/gateway.h"
#include "server/etcd/http/http_endpoints.h"
#include "server/etcd/kv/kv_service.h"
#include "server/etcd/leases/lease_service.h"
#include "server/etcd/locks/election_service.h"
#include "server/etcd/locks/lock_service.h"
#include "server/etcd/service.h"
#include "server/etcd/watch/watch_stream.h"

namespace pintle::server::etcd {

struct EtcdFace::Impl {
  Impl(replica::LocalMember& member, EtcdFaceOptions options)
      : service(std::make_shared<const Service>(member, std::move(options))), http(service) {}

  const ServicePtr service;
  std::unique_ptr<Gateway> gateway;  // null: not offered
  HttpEndpoints http;
};

EtcdFace::EtcdFace(replica::LocalMember& member, EtcdFaceOptions options)
    : impl_(std::make_unique<Impl>(member, std::move(options))) {}

EtcdFace::~EtcdFace() = default;

void EtcdFace::Register(net::GrpcRouter& router) {
  RegisterKv(router, impl_->service);
  AddStream<WatchStream>(router, "/etcdserverpb.Watch/Watch", impl_->service);
  RegisterLease(router, impl_->service);
  RegisterCluster(router, impl_->service);
  RegisterMaintenance(router, impl_->service);
  RegisterLock(router, impl_->service);
  RegisterElection(router, impl_->service);
  RegisterAuth(router, impl_->service);
  RegisterHealth(router, impl_->service);
  RegisterTop(router, impl_->service);
  GateUntilServing(router, impl_->service);
  ObserveCalls(router, impl_->service);
  if (!impl_->service->options.gateway) return;
  impl_->gateway = std::make_unique<Gateway>(
      router, impl_->service->options.max_request_bytes + kMessageAllowance);
  impl_->http.UseGateway(*impl_->gateway);
}

const FaceCounters& EtcdFace::counters() const { return *impl_->service->counters; }
void EtcdFace::Stop() {
  impl_->service->passwords->Stop();
  impl_->service->long_reads->Stop();
  impl_->service->write_responses->Stop();
  impl_->service->catch_ups->Stop();
}

net::HttpHandler& EtcdFace::http() { return impl_->http; }

}  // namespace pintle::server::etcd
