// The /metrics page from faked sources: what a number comes from, and how it is labelled.
#include "server/metrics/metrics.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cmath>
#include <string>
#include <vector>

#include "tests/unit/server/etcd/fakes.h"

namespace pintle::server::metrics {
namespace {

using ::testing::HasSubstr;
using ::testing::Not;

class MetricsTest : public ::testing::Test {
 protected:
  std::string Text(bool extensive = false) {
    return MetricsText({.member = member_,
                        .counters = counters_,
                        .face = face_,
                        .methods = router_,
                        .log =
                            [] {
                              LogFacts facts;
                              facts.syncs.counts[1] = 3;
                              facts.syncs.sum_seconds = 0.5;
                              facts.bytes_written = 77;
                              return facts;
                            },
                        .peers =
                            [] {
                              return replica::PeerTransport::Stats{.sent_bytes = {{0x32, 5}},
                                                                   .received_bytes = {{0x32, 6}},
                                                                   .send_failures = {{0x32, 1}},
                                                                   .receive_failures = {{0x32, 2}}};
                            },
                        .store_disk_bytes = [] { return uint64_t{4096}; },
                        .quota_bytes = 99,
                        .extensive = extensive});
  }

  etcd::testing::FakeMember member_;
  replica::MemberCounters counters_;
  etcd::FaceCounters face_;
  net::GrpcRouter router_;
};

TEST_F(MetricsTest, Facts) {
  member_.loop.Put("a", "1");
  face_.client_versions.Count("3.5.0", false);
  face_.client_versions.Count("3.5.0", false);
  face_.client_versions.Count("", true);
  face_.probes.Count("readyz", "non_learner", false);
  counters_.reads_failed.Add(3);
  counters_.reads_repeated.Add(4);
  counters_.peers.RoundTrip(0x32, absl::Milliseconds(1));
  counters_.peers.Lost(0x32);
  counters_.peers.Lost(0x32);
  const std::string text = Text();
  for (const char* line : {
           "\netcd_server_has_leader 1\n",
           "\netcd_server_id{server_id=\"31\"} 1\n",
           "\netcd_server_proposals_committed_total 12\n",
           "\netcd_server_quota_backend_bytes 99\n",
           "\netcd_mvcc_db_total_size_in_bytes 4096\n",
           "\netcd_mvcc_db_total_size_in_use_in_bytes 100\n",
           "\npintle_store_disk_bytes 4096\n",
           "\netcd_debugging_mvcc_keys_total 1\n",
           "\netcd_debugging_mvcc_current_revision 2\n",
           "\netcd_server_slow_read_indexes_total 3\n",
           "\netcd_server_read_indexes_failed_total 4\n",
           "\netcd_debugging_server_alarms{alarm_type=\"NOSPACE\",server_id=\"32\"} 0\n",
           "\netcd_network_peer_sent_bytes_total{To=\"32\"} 5\n",
           "\netcd_network_peer_received_bytes_total{From=\"32\"} 6\n",
           "\netcd_network_peer_sent_failures_total{To=\"32\"} 1\n",
           "\netcd_network_peer_received_failures_total{From=\"32\"} 2\n",
           "\netcd_network_peer_round_trip_time_seconds_count{To=\"32\"} 1\n",
           "\netcd_network_known_peers{Local=\"31\",Remote=\"31\"} 1\n",
           "\netcd_network_known_peers{Local=\"31\",Remote=\"32\"} 1\n",
           "\netcd_network_active_peers{Local=\"31\",Remote=\"32\"} 0\n",
           "\netcd_network_disconnected_peers_total{Local=\"31\",Remote=\"32\"} 1\n",
           "\netcd_debugging_mvcc_db_compaction_last 0\n",
           "\netcd_disk_wal_fsync_duration_seconds_bucket{le=\"0.001\"} 0\n",
           "\netcd_disk_wal_fsync_duration_seconds_bucket{le=\"0.002\"} 3\n",
           "\netcd_disk_wal_fsync_duration_seconds_count 3\n",
           "\netcd_disk_wal_write_bytes_total 77\n",
           "\netcd_server_client_requests_total{client_api_version=\"3.5.0\",type=\"unary\"} 2\n",
           "\netcd_server_client_requests_total{client_api_version=\"unknown\",type=\"stream\"} "
           "1\n",
           "\netcd_server_healthcheck{name=\"non_learner\",type=\"readyz\"} 0\n",
           "\netcd_server_healthchecks_total{name=\"non_learner\",status=\"error\",type=\"readyz\"}"
           " 1\n",
           "\netcd_grpc_proxy_cache_hits_total 0\n",
           "# TYPE etcd_server_proposals_committed_total gauge\n",
       }) {
    EXPECT_THAT(text, HasSubstr(line));
  }
}

TEST_F(MetricsTest, SnapshotsByMember) {
  const absl::Time start = absl::UnixEpoch();
  replica::SnapshotCounts& received = counters_.snapshots_received;
  received.Begun(0x32, start);
  received.Ended(0x32, true, start + absl::Milliseconds(150));
  received.Begun(0x33, start);
  received.Ended(0x33, false, start);
  received.Ended(0x33, false, start);  // none is under way
  counters_.snapshots_sent.Begun(0x32, start);
  counters_.snapshots_sent.Begun(0x32, start);  // instead of the one before
  const std::string text = Text();
  for (const char* line : {
           "\netcd_network_snapshot_receive_success{From=\"32\"} 1\n",
           "\netcd_network_snapshot_receive_failures{From=\"33\"} 1\n",
           "\netcd_network_snapshot_receive_total_duration_seconds_bucket{From=\"32\",le=\"0.2\"} "
           "1\n",
           "\netcd_network_snapshot_receive_total_duration_seconds_count{From=\"33\"} 0\n",
           "\netcd_network_snapshot_send_success{To=\"32\"} 0\n",
           "\netcd_network_snapshot_send_failures{To=\"32\"} 1\n",
           "\netcd_network_snapshot_send_inflights_total{To=\"32\"} 1\n",
           "\netcd_snap_db_save_total_duration_seconds_sum 0.15\n",
           "\netcd_snap_db_save_total_duration_seconds_count 1\n",
       }) {
    EXPECT_THAT(text, HasSubstr(line));
  }
}

TEST_F(MetricsTest, CallsByMethodTypeAndCode) {
  router_.Unary("/etcdserverpb.KV/Range",
                [](std::string_view, const std::shared_ptr<net::GrpcCall>&) {});
  router_.Stream("/etcdserverpb.Watch/Watch", [](const std::shared_ptr<net::GrpcCall>&) {
    return std::unique_ptr<net::GrpcStreamHandler>();
  });
  etcd::testing::FakeExecutor executor;
  etcd::testing::FakeCall rpc(executor);
  net::GrpcCallStats call(rpc, rpc.trace());
  call.Begin(*router_.unary().at("/etcdserverpb.KV/Range").stats);
  call.Received(11);
  call.Sent(12);
  call.End(absl::StatusCode::kOutOfRange);
  call.End(absl::StatusCode::kOk);  // too late
  const std::string labels =
      R"(grpc_method="Range",grpc_service="etcdserverpb.KV",grpc_type="unary")";
  const std::string text = Text();
  EXPECT_THAT(text, HasSubstr("\ngrpc_server_started_total{" + labels + "} 1\n"));
  EXPECT_THAT(text, HasSubstr("\ngrpc_server_msg_received_total{" + labels + "} 1\n"));
  EXPECT_THAT(
      text, HasSubstr("\ngrpc_server_handled_total{grpc_code=\"OutOfRange\"," + labels + "} 1\n"));
  EXPECT_THAT(text, HasSubstr("\ngrpc_server_handled_total{grpc_code=\"OK\"," + labels + "} 0\n"));
  EXPECT_THAT(
      text,
      HasSubstr(
          R"(grpc_method="Watch",grpc_service="etcdserverpb.Watch",grpc_type="bidi_stream")"));
  EXPECT_THAT(
      text,
      HasSubstr(
          "\netcd_server_request_duration_seconds_count{success=\"false\",type=\"Range\"} 1\n"));
  EXPECT_THAT(text, HasSubstr("\netcd_network_client_grpc_received_bytes_total 11\n"));
  EXPECT_THAT(text, HasSubstr("\netcd_network_client_grpc_sent_bytes_total 12\n"));
  EXPECT_THAT(text, Not(HasSubstr("grpc_server_handling_seconds")));
  EXPECT_THAT(Text(/*extensive=*/true),
              HasSubstr("\ngrpc_server_handling_seconds_count{" + labels + "} 1\n"));
}

TEST_F(MetricsTest, RequestDurationsHaveEtcdsTypes) {
  for (const char* method : {"KV/Compact", "Auth/UserAdd", "Auth/AuthEnable", "Maintenance/Status"})
    router_.Unary(std::string("/etcdserverpb.") + method, [](std::string_view, const auto&) {});
  const std::string text = Text();
  for (const std::string type : {"Compaction", "AuthUserAdd", "AuthEnable"})
    EXPECT_THAT(text, HasSubstr(",type=\"" + type + "\"} 0\n"));
  EXPECT_THAT(text, Not(HasSubstr(",type=\"Status\"")));
}

TEST_F(MetricsTest, StreamsThatCouldNotBeReceived) {
  router_.Stream("/etcdserverpb.Watch/Watch", [](const std::shared_ptr<net::GrpcCall>&) {
    return std::unique_ptr<net::GrpcStreamHandler>();
  });
  for (const auto code : {absl::StatusCode::kInternal, absl::StatusCode::kResourceExhausted,
                          absl::StatusCode::kUnavailable, absl::StatusCode::kCancelled}) {
    etcd::testing::FakeExecutor executor;
    etcd::testing::FakeCall rpc(executor);
    net::GrpcCallStats call(rpc, rpc.trace());
    call.Begin(*router_.stream().at("/etcdserverpb.Watch/Watch").stats);
    call.End(code);
  }
  EXPECT_THAT(
      Text(),
      HasSubstr("\netcd_network_server_stream_failures_total{API=\"watch\",Type=\"receive\"} 2\n"));
}

TEST_F(MetricsTest, AppliedRequests) {
  const auto nested = std::make_shared<kv::TxnRequest>(
      kv::TxnRequest{.failure = {kv::RangeRequest{}, kv::DeleteRangeRequest{.prev_kv = true}}});
  const kv::Command txn = kv::TxnRequest{.success = {kv::PutRequest{}, nested}};
  const kv::CommandResult result =
      kv::TxnResult{.succeeded = true,
                    .comparisons = 2,
                    .responses = {kv::PutResult{}, std::make_shared<kv::TxnResult>()}};
  counters_.Count(txn, result, /*events=*/1, /*responds=*/true);
  EXPECT_EQ(counters_.ranges.Get(), 4u);
  EXPECT_EQ(counters_.txns.Get(), 2u) << "the comparisons, and the operations";
  counters_.Count(txn, result, /*events=*/1, /*responds=*/false);
  counters_.Count(kv::PutRequest{}, kv::PutResult{}, /*events=*/1, /*responds=*/true);
  counters_.Count(kv::LeaseRevokeRequest{}, kv::LeaseResult{}, /*events=*/2, /*responds=*/true);
  counters_.applies.Observe(replica::RequestKind::kTxn, true, 0.003, 1);
  counters_.applies.Observe(replica::RequestKind::kHashCheck, false, 1, 1);
  const std::string text = Text();
  EXPECT_THAT(text, HasSubstr("\netcd_mvcc_txn_total 5\n"));
  EXPECT_THAT(text, HasSubstr("\netcd_mvcc_range_total 7\n"));
  EXPECT_THAT(text, HasSubstr("\netcd_mvcc_delete_total 4\n"));
  EXPECT_THAT(text, HasSubstr("\netcd_server_apply_duration_seconds_count{op=\"Txn\",success="
                              "\"true\",version=\"v3\"} 1\n"));
  EXPECT_THAT(text, HasSubstr("\netcd_server_apply_duration_seconds_count{op=\"unknown\",success="
                              "\"false\",version=\"v3\"} 1\n"));
}

TEST(ClientVersionsTest, StrangersAreOthersBeyondTheLimit) {
  etcd::ClientVersions versions;
  for (int i = 0; i < 100; ++i) versions.Count("v" + std::to_string(i), false);
  versions.Count(std::string(5000, 'x'), false);
  const auto calls = versions.Read();
  ASSERT_EQ(calls.size(), etcd::ClientVersions::kMost + 1);
  EXPECT_EQ(calls.back().version, "other");
  EXPECT_EQ(calls.back().unary, 100 - etcd::ClientVersions::kMost + 1);
}

TEST(PromotionFailuresTest, AreCountedByReason) {
  etcd::PromotionFailures failures;
  failures.Count("not in sync");
  failures.Count("not in sync");
  for (int i = 0; i < 100; ++i) failures.Count("reason " + std::to_string(i));
  EXPECT_EQ(failures.Read().at("not in sync"), 2u);
  EXPECT_EQ(failures.Read().size(), 32u);
}

TEST(HistogramTest, EdgesBelongToTheBucketBelow) {
  base::Histogram<3> histogram(1, 2);
  for (const double value : {0.5, 1.0, 1.5, 4.0, 4.5}) histogram.Observe(value);
  EXPECT_THAT(histogram.counts(), ::testing::ElementsAre(2, 1, 1, 1));
  EXPECT_DOUBLE_EQ(histogram.sum(), 11.5);
}

TEST(PageTest, SortsFamiliesAndLabelsAndEscapesThem) {
  Page page;
  page.Counter("b", "a \"b\"\\\n", 1, {{"y", "\"\\\n"}, {"x", ""}});
  page.Gauge("a", "", -2);
  page.Counter("b", "other", 3);
  EXPECT_EQ(page.Text(), R"(# TYPE a gauge
a -2
# HELP b a "b"\\\n
# TYPE b counter
b{x="",y="\"\\\n"} 1
b 3
)");
}

TEST(PageTest, HistogramsHaveTheirOwnBounds) {
  Page page;
  page.Histogram("h", "", std::vector{0.0001}, std::vector<uint64_t>{1, 2}, 0.5);
  page.Histogram("h", "", std::vector{1048576.0}, std::vector<uint64_t>{0, 1}, 1e20, {{"z", "1"}});
  page.Gauge("i", "", -HUGE_VAL);
  page.Gauge("i", "", std::nan(""));
  EXPECT_EQ(page.Text(), R"(# TYPE h histogram
h_count 3
h_sum 0.5
h_bucket{le="0.0001"} 1
h_bucket{le="+Inf"} 3
h_count{z="1"} 1
h_sum{z="1"} 1e+20
h_bucket{z="1",le="1048576"} 0
h_bucket{z="1",le="+Inf"} 1
# TYPE i gauge
i -Inf
i NaN
)");
}

}  // namespace
}  // namespace pintle::server::metrics
