// FaceAddresses: where the Service default/kubernetes leads: its Endpoints and EndpointSlices hold
// the address of every façade that lives.
//
// As kube-apiserver's lease reconciler: each façade announces itself under /registry/masterleases
// with a lease that it keeps alive, and whoever looks brings the objects in line with what is
// announced. At rest nothing is written; a façade that died is gone with its lease. Thread: the
// rounds'.
#pragma once

#include <string>

#include "server/kube/handlers/face_context.h"
#include "server/kube/storage/round.h"

namespace pintle::server::kube {

// The port of the API as the Service shows it: "https" at 443, or "http" at 80.
struct ApiPort {
  std::string name;
  int64_t of_service = 0;
  int64_t number = 0;  // where the façade listens
};
ApiPort ApiPortOf(const KubeOptions& options);

// Whether the store has this member's announcement. Any thread.
bool IsAnnounced(const FaceContext& face);

class FaceAddresses {
 public:
  static constexpr absl::Duration kLeaseTtl = absl::Seconds(15);  // upstream's

  explicit FaceAddresses(FaceContext& face) : face_(face) {}

  void Run(const RoundPtr& round);

 private:
  void GrantLease(const RoundPtr& round);
  void Settle(const RoundPtr& round);

  FaceContext& face_;
  kv::LeaseId lease_;
};

}  // namespace pintle::server::kube
