// Unit tests and the simulator start from the options' own defaults. Those must be what a member
// gets when it has no flags, or the tests would run something that no user does.
#include <gtest/gtest.h>

#include "net/server.h"
#include "server/archive/writer/archiver.h"
#include "server/etcd/etcd_face.h"
#include "server/process/api/api_options.h"
#include "server/process/config/config.h"
#include "server/process/startup/memory_limits.h"
#include "server/replica/core/member_options.h"

namespace pintle::server {
namespace {

class Defaults : public ::testing::Test {
 protected:
  const Config flags_ = ParseCommandLine({"--api-listen-url=http://127.0.0.1:8080"}, {})->config;
  // On a machine that is large enough for every cache.
  const MemoryLimits memory_ = DivideMemory(uint64_t{8} << 30, 10'000, 0);
};

TEST_F(Defaults, OfTheMemberAreThoseOfItsFlags) {
  const replica::MemberOptions own;
  EXPECT_EQ(own.strict_reconfig_check, flags_.strict_reconfig_check);
  EXPECT_EQ(own.avoid_leadership, flags_.avoid_leadership);
  EXPECT_EQ(own.max_learners, flags_.max_learners);
  EXPECT_EQ(own.heartbeat_interval_ms, flags_.heartbeat_interval_ms);
  EXPECT_EQ(own.election_timeout_ms, flags_.election_timeout_ms);
  EXPECT_EQ(static_cast<int64_t>(own.max_request_bytes), flags_.max_request_bytes);
  EXPECT_EQ(own.quota_bytes, QuotaOrDefault(flags_.quota_backend_bytes));
  EXPECT_EQ(own.auth_token_ttl, absl::Seconds(flags_.auth_token_ttl_seconds));
  EXPECT_EQ(own.content_check_interval, flags_.corrupt_check_time);
  EXPECT_EQ(static_cast<int64_t>(own.retention.entries), flags_.snapshot_catchup_entries);
  EXPECT_EQ(own.store.compaction_slice, flags_.compaction_batch_limit);
  EXPECT_EQ(own.store.value_cache_bytes, memory_.value_cache);
  EXPECT_EQ(own.hub.window_bytes, memory_.watch_window);
  EXPECT_EQ(archive::ArchiverOptions().retention, flags_.archive.retention);
}

TEST_F(Defaults, OfTheEtcdPortAreThoseOfItsFlags) {
  const etcd::EtcdFaceOptions own;
  EXPECT_EQ(own.max_txn_ops, flags_.max_txn_ops);
  EXPECT_EQ(own.gateway, flags_.grpc_gateway);
  EXPECT_EQ(own.pprof, flags_.enable_pprof);
  EXPECT_EQ(static_cast<int64_t>(own.max_request_bytes), flags_.max_request_bytes);
  EXPECT_EQ(own.quota_backend_bytes, QuotaOrDefault(flags_.quota_backend_bytes));
  EXPECT_EQ(own.election_timeout, absl::Milliseconds(flags_.election_timeout_ms));
  EXPECT_EQ(own.watch_progress_interval, flags_.watch_progress_notify_interval);
  EXPECT_EQ(own.auth.bcrypt_cost, flags_.bcrypt_cost);
  const net::ServerOptions server;
  EXPECT_EQ(server.max_concurrent_streams, flags_.max_concurrent_streams);
  EXPECT_EQ(server.max_grpc_message_bytes, own.max_request_bytes + etcd::kMessageAllowance);
  EXPECT_EQ(server.goaway_chance, flags_.api.goaway_chance);
}

TEST_F(Defaults, OfTheKubernetesApiAreThoseOfItsFlags) {
  const kube::KubeOptions own;
  const absl::StatusOr<kube::KubeOptions> given = KubeOptionsOf(flags_);
  ASSERT_TRUE(given.ok()) << given.status();
#define EXPECT_DEFAULT(field) EXPECT_EQ(own.field, given->field)
  EXPECT_DEFAULT(service_cluster_ip_range);
  EXPECT_DEFAULT(service_node_port_range);
  EXPECT_DEFAULT(request_timeout);
  EXPECT_DEFAULT(flow.uses_priorities);
  EXPECT_DEFAULT(flow.seats);
  EXPECT_DEFAULT(flow.meters_cpu);
  EXPECT_DEFAULT(compresses_responses);
  EXPECT_DEFAULT(publishes_endpoint);
  EXPECT_DEFAULT(warns_of_missing_controllers);
  EXPECT_DEFAULT(routes_to_endpoints);
  EXPECT_DEFAULT(has_own_roles);
  EXPECT_DEFAULT(authorization);
  EXPECT_DEFAULT(bookmark_interval);
  EXPECT_DEFAULT(default_watch_timeout);
  EXPECT_DEFAULT(compaction.interval);
  EXPECT_DEFAULT(event_ttl);
  EXPECT_DEFAULT(enabled_admission_plugins);
  EXPECT_DEFAULT(disabled_admission_plugins);
  EXPECT_DEFAULT(admission.allows_privileged);
  EXPECT_DEFAULT(kubelet.address_types);
  EXPECT_DEFAULT(authentication.enabled);
  EXPECT_DEFAULT(authentication.anonymous);
  EXPECT_DEFAULT(authentication.bootstrap_tokens);
  EXPECT_DEFAULT(authentication.service_accounts.issuers);
  EXPECT_DEFAULT(authentication.service_accounts.extends_pod_tokens);
  EXPECT_DEFAULT(authentication.service_accounts.longest);
#undef EXPECT_DEFAULT
  EXPECT_EQ(own.derived_cache_bytes, memory_.derived_cache);
  EXPECT_EQ(own.index_bytes, memory_.indexes);
}

}  // namespace
}  // namespace pintle::server
