// Labels and texts are those that kube-apiserver 1.34 gives for the same requests.
#include <chrono>
#include <thread>

#include "object/text.h"
#include "server/kube/metrics/metric_family.h"
#include "server/kube/metrics/recent_peak.h"
#include "server/metrics/page.h"
#include "tests/unit/server/kube/harness.h"

namespace pintle::server::kube::testing {
namespace {

using ::testing::HasSubstr;
using ::testing::Not;

std::string MapRequests(int code, const char* dry_run, const char* scope, const char* verb) {
  return StrCat("apiserver_request_total{code=\"", code, "\",component=\"apiserver\",dry_run=\"",
                dry_run, "\",group=\"\",resource=\"configmaps\",scope=\"", scope,
                "\",subresource=\"\",verb=\"", verb, "\",version=\"v1\"} 1\n");
}

TEST_F(FaceTest, MetricsCountRequestsWatchesAndObjects) {
  const std::string map = StrCat(kMaps, "/a");
  Must(201, "POST", StrCat(kMaps, "?dryRun=All"), ConfigMap("a"));
  Must(201, "POST", kMaps, ConfigMap("a"));
  Must(409, "POST", kMaps, ConfigMap("a"));
  Must(404, "POST", "/api/v1/namespaces/none/configmaps", ConfigMap("a"));
  Must(200, "PATCH", map + "?fieldManager=x", ConfigMap("a"),
       {{"content-type", "application/apply-patch+yaml"}});
  Must(200, "GET", "/api/v1/configmaps");
  const auto watch = Watch(StrCat(kMaps, "?watch=1"));
  const std::string open_watches =
      R"(apiserver_longrunning_requests{component="apiserver",group="",resource="configmaps",)"
      R"(scope="namespace",subresource="",verb="WATCH",version="v1"} )";
  std::string page = Do("GET", "/metrics")->body();
  for (const std::string& line : std::vector<std::string>{
           MapRequests(201, "All", "resource", "POST"), MapRequests(201, "", "resource", "POST"),
           MapRequests(409, "", "resource", "POST"), MapRequests(200, "", "resource", "APPLY"),
           MapRequests(200, "", "cluster", "LIST"), open_watches + "1\n",
           R"(apiserver_storage_objects{resource="namespaces"} 4)",
           R"(apiserver_watch_events_total{group="",resource="configmaps",version="v1"} 1)",
           R"(admission_duration_seconds_count{operation="CREATE",rejected="true",type="admit"} 1)",
           R"(verb="LIST",version="v1",le="60"} 1)"})
    EXPECT_THAT(page, HasSubstr(line));
  EXPECT_THAT(page, Not(HasSubstr("tokenreviews")));
  watch->Close();
  executor_.Run();
  page = Do("GET", "/metrics")->body();
  EXPECT_THAT(page, HasSubstr(open_watches + "0\n"));
  EXPECT_THAT(page, HasSubstr(MapRequests(200, "", "namespace", "WATCH")));
}

TEST_F(FaceTest, MetricsCountTheAdmissionOfARepeatedAttemptOnce) {
  const Json created = Must(201, "POST", kMaps, ConfigMap("a"));
  Must(200, "PUT", StrCat(kMaps, "/a"), created);  // changes nothing, which takes a second attempt
  EXPECT_THAT(Do("GET", "/metrics")->body(),
              HasSubstr(R"(step_admission_duration_seconds_count{operation="UPDATE",)"
                        R"(rejected="false",type="validate"} 1)"
                        "\n"));
}

TEST_F(FaceTest, MetricsCountWhatKubeApiServerLeavesOutByItsCodeAlone) {
  Must(404, "GET", "/api/v1/unknown");
  Must(404, "GET", "/unknown");
  Must(405, "PUT", kMaps, ConfigMap("a"));
  Must(200, "GET", "/version");
  const std::string page = Do("GET", "/metrics")->body();
  for (const char* series : {R"({code="404"} 2)", R"({code="405"} 1)", R"({code="200"} 1)"})
    EXPECT_THAT(page, HasSubstr(StrCat("pintle_api_other_requests_total", series, "\n")));
  EXPECT_THAT(page, Not(HasSubstr("apiserver_request_total{")));
}

TEST_F(FaceTest, MetricsCountTheTimeoutOfAThrottledRequestAsARejection) {
  Must(200, "GET", kPods);
  const auto unread = std::make_shared<Exchange>(executor_);
  unread->room.bytes = 0;
  const auto begun = std::chrono::steady_clock::now();
  BeginOn(unread, "GET", StrCat(kMaps, "?timeout=1s"));
  executor_.Run();
  // The metrics use the real clock, by which the request must spend most of its life waiting.
  std::this_thread::sleep_for(2 * (std::chrono::steady_clock::now() - begun));
  executor_.Advance(absl::Seconds(1));
  EXPECT_EQ(unread->status(), 504);
  unread->room.Give();
  const std::string page = Do("GET", "/metrics")->body();
  EXPECT_THAT(page, HasSubstr(MapRequests(429, "", "namespace", "LIST")));
  EXPECT_THAT(page, Not(HasSubstr(R"(code="504")")));
}

TEST_F(FaceTest, MetricsNameTheReleaseThatRemovedAVersion) {
  KubeOptions options;
  options.runtime_config = {"batch/v1beta1=true"};
  Start(std::move(options));
  Must(200, "GET", "/apis/batch/v1beta1/cronjobs");
  EXPECT_THAT(Do("GET", "/metrics")->body(),
              HasSubstr(R"(deprecated_apis{group="batch",removed_release="1.25",)"));
}

TEST(RecentPeak, IsTheMaximumOfThisSecondAndTheLast) {
  const auto at = [](int milliseconds) {
    return RecentPeak::Time(std::chrono::milliseconds(milliseconds));
  };
  RecentPeak requests;
  requests.Add(5, at(10'100));
  requests.Add(-4, at(10'200));
  EXPECT_EQ(requests.Peak(at(10'300)), 5);
  EXPECT_EQ(requests.Peak(at(11'900)), 5);
  EXPECT_EQ(requests.Peak(at(12'000)), 1);
  requests.Add(-1, at(20'000));
  EXPECT_EQ(requests.Peak(at(20'500)), 1);
  EXPECT_EQ(requests.Peak(at(22'000)), 0);
}

TEST(MetricFamily, HasABoundedNumberOfSeries) {
  MetricFamily family({"calls", "Calls.", MetricFamily::Type::kCounter, {"name"}});
  for (size_t i = 0; i < MetricFamily::kMaxSeries + 7; ++i)
    family.Record(LabelValues({StrCat(i)}), 1);
  metrics::Page page;
  family.AddTo(page);
  EXPECT_TRUE(Contains(page.Text(), "calls{name=\"other\"} 7\n"));
}

TEST(MetricFamily, KeepsAGaugeUntilItIsBackAtZero) {
  MetricFamily family({"open", "Open.", MetricFamily::Type::kGauge, {"name"}});
  const auto drop_and_list = [&family] {
    family.DropUnless([](MetricFamily::Values) { return false; });
    metrics::Page page;
    family.AddTo(page);
    return page.Text();
  };
  for (size_t i = 0; i < MetricFamily::kMaxSeries; ++i) family.Record(LabelValues({StrCat(i)}), 0);
  family.Record(LabelValues({"last"}), 1);
  EXPECT_THAT(drop_and_list(), HasSubstr("open{name=\"last\"} 1\n"));
  family.Record(LabelValues({"last"}), -1);
  EXPECT_THAT(drop_and_list(), Not(HasSubstr("open{")));
}

TEST_F(FaceTest, HealthChecksCanBeAskedAloneOrExcluded) {
  for (const char* path : {"/readyz/ping", "/readyz/etcd?verbose", "/livez/etcd",
                           "/readyz?exclude=foo", "/healthz/poststarthook/rbac/bootstrap-roles"})
    EXPECT_EQ(Do("GET", path)->body(), "ok") << path;
  for (const char* path : {"/readyz/nope", "/readyz/", "/healthz/shutdown"})
    EXPECT_EQ(Do("GET", path)->status(), 404) << path;

  member_.refuse_reads = absl::UnavailableError("etcdserver: no leader");
  EXPECT_THAT(Do("GET", "/readyz")->body(), HasSubstr("[-]etcd failed: reason withheld\n"));
  EXPECT_EQ(Do("GET", "/readyz/etcd")->body(), "internal server error: etcdserver: no leader\n");
  EXPECT_EQ(Do("GET", "/readyz/ping")->status(), 200);
  EXPECT_EQ(Do("GET", "/livez")->status(), 200);
  const int reads = member_.reads;
  const auto excluded =
      Do("GET", "/readyz?verbose&exclude=etcd&exclude=etcd-readiness&exclude=foo");
  EXPECT_EQ(member_.reads, reads) << "it would wait for a quorum";
  EXPECT_THAT(excluded->body(), HasSubstr("[+]etcd excluded: ok\n"));
  EXPECT_THAT(excluded->body(), Not(HasSubstr("[-]")));
  EXPECT_THAT(excluded->body(),
              HasSubstr("cannot be excluded: no matches for \"foo\"\nreadyz check passed\n"));
}

}  // namespace
}  // namespace pintle::server::kube::testing
