// What the page's doors let through: who gets the page, what a signed-in browser may ask for, and
// how long a link is good. The doors as a whole: tests/e2e/web_ui/test_page.py.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <array>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <map>
#include <string>
#include <vector>

#include "server/activity/response_totals.h"
#include "server/process/webui/api_paths.h"
#include "server/process/webui/disk_usage.h"
#include "server/process/webui/page_answers.h"
#include "server/process/webui/page_files.h"
#include "server/process/webui/recent_traffic.h"
#include "server/process/webui/sign_ins.h"

namespace pintle::server::webui {
namespace {

using testing::HasSubstr;
using testing::Not;

TEST(SignInsTest, LinkSignsInOnce) {
  SignIns sign_ins;
  const std::string link = sign_ins.MakeLink({.user = "jane"});
  const std::optional<std::string> cookie = sign_ins.Open(link);
  ASSERT_TRUE(cookie);
  EXPECT_NE(*cookie, link);
  EXPECT_EQ(sign_ins.Find(*cookie)->user, "jane");
  EXPECT_FALSE(sign_ins.Open(link));
  EXPECT_FALSE(sign_ins.Find(link));
  EXPECT_FALSE(sign_ins.Open(""));
  EXPECT_FALSE(sign_ins.Find(""));
}

TEST(SignInsTest, LinkIsGoodForAMinuteAndACookieForEightHours) {
  absl::Time now = absl::FromUnixSeconds(1'700'000'000);
  SignIns sign_ins([&now] { return now; });
  const std::string late = sign_ins.MakeLink({.user = "late"});
  const std::string timely = sign_ins.MakeLink({.user = "timely"});
  now += absl::Seconds(59);
  const std::string cookie = sign_ins.Open(timely).value();
  now += absl::Seconds(1);
  EXPECT_FALSE(sign_ins.Open(late));
  now += absl::Hours(8) - absl::Seconds(2);
  EXPECT_TRUE(sign_ins.Find(cookie));
  now += absl::Seconds(1);
  EXPECT_FALSE(sign_ins.Find(cookie));
}

TEST(SignInsTest, WhoSignsOutIsForgotten) {
  SignIns sign_ins;
  const std::string jane = sign_ins.Open(sign_ins.MakeLink({.user = "jane"})).value();
  const std::string joe = sign_ins.Open(sign_ins.MakeLink({.user = "joe"})).value();
  sign_ins.SignOut(jane);
  EXPECT_FALSE(sign_ins.Find(jane));
  EXPECT_TRUE(sign_ins.Find(joe));
}

TEST(SignInsTest, TheOldestGoWhenThereAreTooMany) {
  absl::Time now = absl::FromUnixSeconds(1'700'000'000);
  SignIns sign_ins([&now] { return now; });
  std::vector<std::string> links;
  for (size_t i = 0; i <= SignIns::kMostLinks; ++i) {
    links.push_back(sign_ins.MakeLink({}));
    now += absl::Milliseconds(1);
  }
  EXPECT_FALSE(sign_ins.Open(links[0]));
  EXPECT_TRUE(sign_ins.Open(links[1]));
  EXPECT_TRUE(sign_ins.Open(links.back()));
}

TEST(PageTest, ACookieReadsWhatThePageShowsAndNothingElse) {
  for (const char* path :
       {"/api/v1/nodes", "/api/v1/namespaces", "/api/v1/pods", "/api/v1/namespaces/default/pods",
        "/api/v1/namespaces/a-1/events", "/apis/apps/v1/deployments",
        "/apis/apps/v1/namespaces/default/replicasets", "/api/v1/nodes/n1.example",
        "/api/v1/services", "/apis/batch/v1/namespaces/default/jobs/backup",
        "/api/v1/namespaces/default/pods/web", "/api/v1/namespaces/default/pods/web/log"}) {
    EXPECT_TRUE(IsShownByPage(path)) << path;
  }
  for (const char* path : {"/",
                           "/metrics",
                           "/api/v1",
                           "/api/v1/",
                           "/api/v1/secrets",
                           "/api/v1/namespaces/default",
                           "/api/v1/namespaces/default/secrets",
                           "/api/v1/namespaces/default/pods/web/exec",
                           "/api/v1/namespaces/default/pods/web/proxy",
                           "/api/v1/namespaces/default/pods/web/log/x",
                           "/api/v1/namespaces/default/pods/../log",
                           "/api/v1/namespaces/default/services/web/log",
                           "/api/v1/namespaces/default/secrets/pods",
                           "/api/v1/nodes/n1/proxy",
                           "/api/v1/pods/web",
                           "/api/v1/namespaces/default/pods/",
                           "/api/v1/namespaces//pods",
                           "/api/v1/namespaces/../pods",
                           "/api/v1/namespaces/%73ecrets/pods",
                           "/api/v1/namespaces/secrets%2fx/pods",
                           "/api/v1//pods",
                           "/api/v1/nodes/pods/pods",
                           "/api/v1/watch/pods",
                           "/api/v1/deployments",
                           "/apis/apps/v1/pods",
                           "/apis/rbac.authorization.k8s.io/v1/clusterroles",
                           "/apis/apps/v1/namespaces/default/deployments/web/scale"}) {
    EXPECT_FALSE(IsShownByPage(path)) << path;
  }
}

TEST(PageTest, SearchStaysInTheNamespaceOfItsPath) {
  EXPECT_EQ(KeyPrefixOfCollection("/api/v1/namespaces/dev/pods"), "/registry/pods/dev/");
  EXPECT_EQ(KeyPrefixOfCollection("/api/v1/pods"), "/registry/pods/");
  EXPECT_FALSE(KeyPrefixOfCollection("/api/v1/namespaces/dev/pods/web"));
  EXPECT_FALSE(KeyPrefixOfCollection("/api/v1/secrets"));
}

constexpr std::array kTestEdges = {0.001, 0.002, 0.004};

RequestTotals Puts(std::vector<uint64_t> counts, uint64_t errors = 0) {
  return {.name = "Put", .edges = kTestEdges, .counts = std::move(counts), .errors = errors};
}

TEST(RequestTotalsTest, QuantilesStayWithinWhatTheBucketsTell) {
  EXPECT_EQ(Puts({0, 0, 0, 0}).Quantile(0.5), std::nullopt);
  EXPECT_EQ(Puts({10, 0, 0, 0}).Quantile(0.5), 0.001);
  EXPECT_DOUBLE_EQ(*Puts({0, 0, 10, 0}).Quantile(0.5), 0.003);
  EXPECT_EQ(Puts({90, 0, 0, 10}).Quantile(0.99), 0.004);
}

TEST(HistoryTest, PointsDescribeTheirOwnInterval) {
  RecentTraffic history;
  history.Add({.seconds = 0, .etcd = {Puts({100, 0, 0, 0}, 7)}});
  EXPECT_TRUE(history.points().empty());
  history.Add({.seconds = 2, .etcd = {Puts({100, 0, 0, 10}, 11)}, .api = {Puts({2, 0, 0, 0})}});
  history.Add({.seconds = 6, .etcd = {Puts({100, 0, 0, 10}, 11)}, .api = {Puts({4, 0, 0, 0})}});
  const std::vector<RecentTraffic::Point> points = history.points();
  ASSERT_EQ(points.size(), 2);
  EXPECT_EQ(points[0].etcd.per_second, 5);
  EXPECT_EQ(points[0].etcd.errors_per_second, 2);
  EXPECT_EQ(points[0].etcd.p99_seconds, 0.004);
  EXPECT_EQ(points[0].api.per_second, 1);
  EXPECT_EQ(points[1].etcd.p99_seconds, std::nullopt);
  EXPECT_EQ(points[1].api.per_second, 0.5);
  EXPECT_EQ(history.window().seconds, 6);
  EXPECT_EQ(history.window().etcd.at(0).errors, 4);
}

TEST(HistoryTest, IsBoundedAndCountsOnlyWatchesThatKeepLagging) {
  RecentTraffic history;
  for (uint64_t i = 0; i < 1000; ++i) {
    history.Add({.seconds = 2.0 * static_cast<double>(i), .lagging_watches = 1 + i % 2});
  }
  EXPECT_EQ(history.points().size(), RecentTraffic::kMaxPoints);
  EXPECT_EQ(history.points().back().seconds, 1998);
  EXPECT_EQ(history.window().seconds, 10);
  EXPECT_EQ(history.window().slow_watches, 1);
}

TEST(HistoryTest, MarksEachNewTermOfALeaderButNotTheFirst) {
  RecentTraffic history;
  double seconds = 0;
  // Starts, finds 7, loses it, sees a failed campaign, 7 again, then 8.
  const std::vector<std::pair<uint64_t, uint64_t>> leaders_and_terms = {
      {0, 1}, {7, 2}, {0, 2}, {7, 2}, {0, 3}, {7, 4}, {7, 4}, {8, 5}};
  for (const auto& [leader, term] : leaders_and_terms)
    history.Add({.seconds = seconds += 2, .leader_id = leader, .term = term});
  std::vector<uint64_t> elected;
  for (const RecentTraffic::Point& point : history.points()) elected.push_back(point.elected);
  EXPECT_THAT(elected, testing::ElementsAre(0, 0, 0, 0, 7, 0, 8));
}

TEST(ResponseTotalsTest, ServerErrorsAndOverloadAreFailuresAndClientErrorsAreNot) {
  using Kind = activity::ResponseTotals::Kind;
  activity::ResponseTotals responses;
  for (const int status : {201, 403, 409, 429, 500, 503, 504})
    responses.Observe(Kind::kWrite, status, 0.001);
  const activity::ResponseTotals::Totals writes = responses.Read(Kind::kWrite);
  EXPECT_EQ(RequestTotals{.counts = writes.counts}.count(), 7);
  EXPECT_EQ(writes.errors, 4);
  EXPECT_EQ(writes.rejected, 2);
  EXPECT_EQ(RequestTotals{.counts = responses.Read(Kind::kRead).counts}.count(), 0);
}

TEST(DiskUsageTest, CountsAWalDirectoryOnceWhereverItIs) {
  std::string root = testing::TempDir() + "disk-usage-XXXXXX";
  ASSERT_NE(mkdtemp(root.data()), nullptr);
  for (const char* name : {"/data", "/data/wal", "/wal"}) {
    std::filesystem::create_directory(root + name);
    std::ofstream(root + name + "/file") << std::string(100'000, 'x');
  }
  const auto used = [&root](const std::string& wal) {
    return DiskUsage::Measure(std::vector{root + "/data", wal}).value().used_bytes;
  };
  EXPECT_GE(used(""), 200'000);
  EXPECT_EQ(used(root + "/data/wal"), used(""));
  EXPECT_GE(used(root + "/wal"), used("") + 100'000);
  EXPECT_FALSE(DiskUsage::Measure(std::vector{root + "/missing"}));
  std::filesystem::remove_all(root);
}

class FakeExchange final : public net::HttpExchange {
 public:
  void Respond(int code, net::Headers with, std::string text) override {
    status = code;
    headers = std::move(with);
    body = std::move(text);
  }
  void Start(int code, net::Headers with) override { Respond(code, std::move(with), ""); }
  bool Write(std::string) override { return true; }
  void Finish() override {}
  size_t unsent_bytes() const override { return 0; }
  void OnDrain(absl::AnyInvocable<void()>) override {}
  void OnClose(absl::AnyInvocable<void()>) override {}
  net::Executor& executor() override { std::abort(); }

  int status = 0;
  net::Headers headers;
  std::string body;
};

net::HttpRequest RequestFor(std::string path, std::string accept = "*/*") {
  net::HttpRequest request{.method = "GET", .path = std::move(path)};
  request.headers.Add("accept", std::move(accept));
  return request;
}

TEST(PageTest, OnlyWhoAsksForHtmlGetsThePage) {
  FakeExchange exchange;
  EXPECT_FALSE(AnswerFile(RequestFor("/"), exchange));
  EXPECT_FALSE(AnswerFile(RequestFor("/", "application/json"), exchange));
  EXPECT_FALSE(AnswerFile(RequestFor("/version", "text/html"), exchange));
  EXPECT_EQ(exchange.status, 0);
  ASSERT_TRUE(AnswerFile(RequestFor("/", "text/html,application/xhtml+xml,*/*;q=0.8"), exchange));
  EXPECT_EQ(exchange.status, 200);
  EXPECT_THAT(exchange.body, HasSubstr("<title>Pintle</title>"));
  EXPECT_THAT(std::string(exchange.headers.Get("content-security-policy")),
              AllOf(HasSubstr("default-src 'none'"), HasSubstr("frame-ancestors 'none'"),
                    Not(HasSubstr("unsafe"))));
}

TEST(PageTest, FilesAreWhole) {
  for (const PageFile& file : PageFiles()) {
    FakeExchange exchange;
    ASSERT_TRUE(AnswerFile(RequestFor(std::string(file.path)), exchange)) << file.path;
    EXPECT_GT(exchange.body.size(), 100) << file.path;
    EXPECT_TRUE(exchange.body.ends_with('\n')) << file.path;
  }
}

TEST(PageTest, OtherSitesAndStrangeNamesAreSentAway) {
  const auto with = [](const char* name, const char* value) {
    net::HttpRequest request{.method = "GET", .path = std::string(kOverviewPath)};
    request.headers.Add(name, value);
    return request;
  };
  for (const char* host : {"127.0.0.1:2379", "[::1]:2379", "localhost", "db1:2379"}) {
    EXPECT_TRUE(IsAskedByOwnName(with("host", host), {"db1"})) << host;
  }
  EXPECT_FALSE(IsAskedByOwnName(with("host", "evil.example:2379"), {"db1"}));
  EXPECT_FALSE(IsAskedByOwnName(with("host", ""), {"db1"}));
  net::HttpRequest by_tls = with("host", "evil.example:2379");
  by_tls.secure = true;
  EXPECT_TRUE(IsAskedByOwnName(by_tls, {}));
  EXPECT_TRUE(IsFromThisPage(with("sec-fetch-site", "same-origin")));
  EXPECT_TRUE(IsFromThisPage(with("accept", "*/*")));
  EXPECT_FALSE(IsFromThisPage(with("sec-fetch-site", "cross-site")));
  EXPECT_FALSE(IsFromThisPage(with("sec-fetch-site", "same-site")));
}

}  // namespace
}  // namespace pintle::server::webui
