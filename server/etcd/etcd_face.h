// EtcdFace: etcd's client API on one member. gRPC services KV, Watch, Lease, Cluster, Maintenance,
// Auth, Lock, Election and grpc.health.v1.Health; /health, /livez, /readyz, /version and /metrics
// over HTTP.
//
// Owner: server/server.cc, which makes it before the net::Server and destroys it after it (the
// router and the handler point into it). Thread: no thread of its own; every call is handled on its
// connection's I/O thread, answers of the member come back there with Executor::Post.
// Limits: EtcdFaceOptions. Errors: kv/errors.h, server/replica/errors.h, server/etcd/errors.h; what
// is not built answers UNIMPLEMENTED and says which method.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "kv/validate.h"
#include "net/grpc/grpc.h"
#include "net/http/http.h"
#include "server/activity/activity.h"
#include "server/etcd/auth/auth_jwt.h"
#include "server/etcd/auth/auth_passwords.h"
#include "server/etcd/face_counters.h"
#include "server/etcd/version.h"
#include "server/replica/local_member.h"

namespace pintle::server::etcd {

struct AuthOptions {
  std::shared_ptr<const Jwt> jwt;        // --auth-token=jwt,…; absent: simple tokens
  bool client_certificates = false;      // --client-cert-auth: their names are users'
  bool is_required = false;              // --client-cert-optional: see serving_gate.h
  int bcrypt_cost = kDefaultBcryptCost;  // --bcrypt-cost
  int password_threads = 0;              // 0: passwords are hashed where they come in
};

// How much larger than --max-request-bytes a message may be, as with etcd.
inline constexpr size_t kMessageAllowance = size_t{512} << 10;

inline constexpr char kTopMethod[] = "/pintle.Activity/Top";              // cluster/top_service.h
inline constexpr char kFactsMethod[] = "/pintle.Status/Facts";            // cluster/top_service.h
inline constexpr char kFinishUpgradeMethod[] = "/pintle.Upgrade/Finish";  // cluster/downgrade.h

struct EtcdFaceOptions {
  std::string version{ReportedVersion()};
  std::string cluster_version{ReportedClusterVersion()};  // major.minor.0
  int max_txn_ops = kv::kDefaultMaxTxnOps;
  bool gateway = true;                          // --enable-grpc-gateway
  size_t max_request_bytes = 1'572'864;         // --max-request-bytes: also bounds watch fragments
  int64_t quota_backend_bytes = 2'147'483'648;  // --quota-backend-bytes: told by Status; 0: none
  absl::Duration election_timeout = absl::Seconds(1);  // pace of the "hasleader" check of streams
  absl::Duration watch_progress_interval =
      absl::Minutes(10);  // --watch-progress-notify-interval; at least 100 ms
  // Unsent bytes of one watch stream above which nothing more is pulled from its subscriptions.
  size_t watch_stream_bytes = size_t{1} << 20;
  size_t watch_memory_bytes = size_t{4} << 30;  // of all watches themselves, without their events
  // Asks another member to take leadership over; `done`, on any thread, says whether that has
  // begun. Absent: MoveLeader is not supported.
  std::function<void(uint64_t target, absl::AnyInvocable<void(absl::Status)> done)> move_leader;
  // The member's disk; the defaults are those of a store in memory. `done` on any thread.
  using DefragmentDone = absl::AnyInvocable<void(absl::Status)>;
  std::function<void(DefragmentDone)> defragment = [](DefragmentDone done) { done({}); };
  std::function<uint64_t()> store_disk_bytes = [] { return uint64_t{0}; };
  std::function<bool()> disk_full = [] { return false; };
  std::function<bool()> is_stopping = [] { return false; };  // it still serves, but is not ready
  std::string name;                                          // the member's, for its backups
  // A backup of that time has been sent. Must not block.
  std::function<void(absl::Time)> on_backup = [](absl::Time) {};
  int read_threads = 0;  // for reads of many keys; 0: they are read where they are asked for
  AuthOptions auth;
  bool records_authors = false;               // in the log, for the archive
  std::function<std::string()> metrics_text;  // body of /metrics; absent: 404
  std::shared_ptr<activity::Activity> activity = std::make_shared<activity::Activity>();
  // `done` on any thread. Absent: the RPC does not exist.
  using TopDone = absl::AnyInvocable<void(absl::StatusOr<std::string>)>;
  std::function<void(bool with_keys, TopDone done)> top;
  std::function<std::string()> facts;  // for `pintle status`. Absent: the RPC does not exist.
  bool pprof = false;                  // --enable-pprof
};

class EtcdFace {
 public:
  EtcdFace(replica::LocalMember& member, EtcdFaceOptions options);
  ~EtcdFace();
  EtcdFace(const EtcdFace&) = delete;
  EtcdFace& operator=(const EtcdFace&) = delete;

  // Adds every method. Once, before the server starts; the router outlives the server.
  void Register(net::GrpcRouter& router);

  const FaceCounters& counters() const;
  // Ends the work that goes on beside the I/O threads; before they end.
  void Stop();

  // Answers everything that is not gRPC; unknown paths with 404.
  net::HttpHandler& http();

 private:
  struct Impl;
  std::unique_ptr<Impl> impl_;
};

}  // namespace pintle::server::etcd
