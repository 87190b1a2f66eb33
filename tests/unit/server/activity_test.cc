// The bounded tables behind `pintle top`, against exact counts; and where a request's time goes.
#include "server/activity/activity.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <chrono>
#include <map>
#include <nlohmann/json.hpp>
#include <random>
#include <span>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "server/activity/key_tally.h"
#include "server/activity/member_report.h"
#include "server/activity/printable.h"

namespace pintle::server::activity {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;
using testing::ElementsAre;

constexpr Clock::time_point kStart{std::chrono::hours(1)};

TEST(Printable, KeepsEveryScript) {
  for (const char* text :
       {"ключ/鍵/열쇠/שלום", "e\u0301", "हिन्दी", "می\u200cخواهم", "👩\u200d💻", "<b>"})
    EXPECT_EQ(Printable(text), text);
}

TEST(Printable, EscapesWhatIsInvisibleOrInvalid) {
  const std::vector<std::pair<std::string, std::string>> cases = {
      {"a b/\x1b[2J\n\x7f`\\", R"(a b/\x1b[2J\x0a\x7f\x60\x5c)"},
      {"\xc2\x9b", R"(\xc2\x9b)"},                        // a terminal's CSI
      {{'\xe2', '\x80', '\xae'}, R"(\xe2\x80\xae)"},      // right-to-left override
      {"\u2028\u00a0", R"(\xe2\x80\xa8\xc2\xa0)"},        // a line separator, and a space
      {"a\u200d\u3164", R"(a\xe2\x80\x8d\xe3\x85\xa4)"},  // both would look like "a"
      {"\xd0я\x9b\xff", R"(\xd0я\x9b\xff)"},
      {"\xc0\xaf\xe0\x80\xaf", R"(\xc0\xaf\xe0\x80\xaf)"},                   // overlong
      {"\xed\xa0\x80\xf4\x90\x80\x80", R"(\xed\xa0\x80\xf4\x90\x80\x80)"}};  // no code points
  for (const auto& [bytes, text] : cases) {
    EXPECT_EQ(Printable(bytes), text);
    EXPECT_EQ(PrintableMessage(text), text);
    EXPECT_EQ(PrintableFromEscaped(absl::CHexEscape(bytes)), text);
  }
  EXPECT_EQ(PrintableMessage("`я`\x1b"), R"(`я`\x1b)");
  EXPECT_EQ(PrintableLines("a\n\tb\r\xff\xc2\x9b"), "a\n\tb\\x0d\\xff\\xc2\\x9b");
}

TEST(Printable, CutsBetweenCharacters) {
  for (size_t left = 0; left <= 4; ++left) {
    const std::string beginning(kMaxNameBytes - left, 'k');
    EXPECT_EQ(Printable(beginning + "💻💻"), beginning + (left == 4 ? "💻..." : "..."));
  }
}

TEST(ClientTable, RemembersABurstButNoSteadyClient) {
  ClientTable table;
  const ClientPtr steady = table.Find(Api::kEtcd, "steady", "");
  table.Find(Api::kEtcd, "importer", "")->Count(1000, 5000);
  const auto pass = [&](Clock::time_point now) {
    steady->Count(2000, 0);
    table.Rotate(now);
    return table.Bursts(kReportRows);
  };
  EXPECT_TRUE(pass(kStart).empty());
  const std::vector<ClientTable::Burst> bursts = pass(kStart + ClientTable::kBurstsKept);
  ASSERT_EQ(bursts.size(), 1);
  EXPECT_EQ(bursts[0].row.user, "importer");
  EXPECT_EQ(bursts[0].row.usage[kRequests], 1000);
  EXPECT_EQ(bursts[0].ended, kStart);
  EXPECT_TRUE(pass(kStart + ClientTable::kBurstsKept + seconds(1)).empty());
}

TEST(ClusterTables, ListTheHeaviestBurstFirst) {
  const auto idle = nlohmann::json::parse(
      R"({"others": [0, 0, 0, 0], "clients": [], "bursts": [], "slowRequests": [], "delays": []})");
  nlohmann::json busy = idle;
  busy["bursts"] = {{{"requests", 60}, {"bytes", 0}}, {{"requests", 1}, {"bytes", 1'000'000}}};
  nlohmann::json top;
  AddClusterTables({{"m1", &idle}, {"m2", &busy}}, top);
  ASSERT_EQ(top["bursts"].size(), 2);
  EXPECT_EQ(top["bursts"][0]["requests"], 1);
  EXPECT_EQ(top["bursts"][0]["member"], "m2");
}

// A few heavy clients among many that come once or twice.
std::map<std::string, int64_t> SendRequests(ClientTable& table, unsigned seed) {
  std::mt19937 random(seed);
  std::map<std::string, int64_t> sent;
  for (int i = 0; i < 20'000; ++i) {
    const std::string user = random() % 4 == 0 ? absl::StrCat("heavy", random() % 5)
                                               : absl::StrCat("light", random() % 20'000);
    table.Find(Api::kKubernetes, user, "")->Count(1, 100);
    ++sent[user];
  }
  return sent;
}

TEST(ClientTable, KeepsHeavyClientsAndAllCountsBeyondItsLimit) {
  ClientTable table(/*limit=*/256);
  std::vector<std::map<std::string, int64_t>> parts(4);
  {
    std::vector<std::jthread> threads;
    for (unsigned i = 0; i < parts.size(); ++i)
      threads.emplace_back([&, i] { parts[i] = SendRequests(table, i); });
    table.Read(10);
    table.Rotate(kStart);
  }
  std::map<std::string, int64_t> exact;
  for (const auto& part : parts) {
    for (const auto& [user, count] : part) exact[user] += count;
  }
  const ClientTable::Busiest busiest = table.Read(1000);
  EXPECT_LE(busiest.rows.size(), 256);
  int64_t all = busiest.others[kRequests];
  for (const ClientTable::Row& row : busiest.rows) {
    all += row.usage[kRequests];
    EXPECT_LE(row.usage[kRequests], exact[row.user]);
    EXPECT_GE(row.usage[kRequests] + row.missing[kRequests], exact[row.user]) << row.user;
    exact.erase(row.user);
  }
  EXPECT_EQ(all, 80'000);
  for (const auto& [user, count] : exact) {
    EXPECT_THAT(user, testing::StartsWith("light"));
    EXPECT_LE(count, busiest.unlisted[kRequests]);
  }
}

TEST(ClientTable, ForgetsRequestsAfterTwoPeriodsButNotOpenWatches) {
  ClientTable table;
  table.Find(Api::kEtcd, "", "10.0.0.1")->Count(3, 0);
  const ClientPtr watching = table.Find(Api::kEtcd, "", "10.0.0.2");
  watching->AddWatches(2);
  table.Rotate(kStart);
  EXPECT_EQ(table.Read(5).rows.size(), 2);
  table.Rotate(kStart);
  const ClientTable::Busiest busiest = table.Read(5);
  ASSERT_EQ(busiest.rows.size(), 1);
  EXPECT_EQ(busiest.rows[0].usage, (Usage{0, 0, 0, 2}));
}

TEST(ClientTable, CountsNewClientsAsOthersWhileAllAreConnected) {
  ClientTable table(/*limit=*/32);
  std::vector<ClientPtr> connected;
  for (int i = 0; i < 100; ++i)
    connected.emplace_back(table.Find(Api::kEtcd, absl::StrCat(i), ""))->Count(1, 0);
  EXPECT_EQ(table.Read(100).rows.size(), 32);
  EXPECT_EQ(table.Read(100).others[kRequests], 68);
}

TEST(ClusterTables, AddUpMembersAndMarkWhatOneMayHaveLeftOut) {
  Activity small, crowded;
  for (Activity* member : {&small, &crowded})
    member->clients().Find(Api::kKubernetes, "everywhere", "")->Count(1000, 0);
  small.clients().Find(Api::kKubernetes, "local", "")->Count(500, 0);
  for (int i = 0; i < 100; ++i)
    crowded.clients().Find(Api::kKubernetes, absl::StrCat("node", i), "")->Count(10, 0);
  const nlohmann::json first = MemberReport(small, 10, kStart);
  const nlohmann::json second = MemberReport(crowded, 10, kStart);
  nlohmann::json top;
  AddClusterTables({{"m1", &first}, {"m2", &second}}, top);
  const nlohmann::json& rows = top["clients"];
  ASSERT_EQ(rows.size(), kReportRows);
  EXPECT_EQ(rows[0]["user"], "everywhere");
  EXPECT_EQ(rows[0]["requestsPerSecond"], 200);
  EXPECT_THAT(rows[0]["estimated"], testing::IsEmpty());
  EXPECT_EQ(rows[1]["user"], "local");
  EXPECT_THAT(rows[1]["estimated"], ElementsAre("requestsPerSecond"));
  EXPECT_EQ(top["otherClients"]["requestsPerSecond"], 100 - (kReportRows - 2));
}

TEST(KeyTally, KeysAreCountedByTheBeginningsThatTheyShare) {
  const std::map<std::string, std::string> beginnings = {
      {"/registry/pods/default/web", "/registry/pods/"},
      {"/registry/pods", "/registry/"},
      {"/registry/example.com/widgets/default/w", "/registry/example.com/"},
      {"/alone", "/alone"},
      {"jobs/7", "jobs/"},
      {"jobs/today/7", "jobs/"},
      {"bench000123", "bench"},
      {"greeting", "greeting"},
      {"42", "4"},
      {"", ""}};
  for (const auto& [key, beginning] : beginnings) EXPECT_EQ(SharedBeginning(key), beginning) << key;
}

TEST(KeyTally, FindsTheNamespaceOfEachLayoutOfKeys) {
  const std::map<std::string, std::string> namespaces = {
      {"/registry/pods/shop/web", "shop"},
      {"/registry/services/specs/shop/web", "shop"},
      {"/registry/example.com/widgets/shop/w", "shop"},
      {"/registry/example.com/widgets/w", ""},
      {"/registry/minions/node.example.com", ""},
      {"/registry/namespaces/shop", ""},
      {"/registry/pintle/web-ui/sessions/1", ""},
      {"/registry/", ""},
      {"/registry/pintle/quota-recounts/shop", ""},
      {"/tenants/a/pods/shop/web", "shop"},
      {"/other/pods/shop/web", ""}};
  for (const auto& [key, name] : namespaces) {
    KeyTally tally({"/tenants/a/"});
    tally.Add({.key = key, .live = true, .live_bytes = 1});
    const std::vector<Tally> rows = std::move(tally).Finish().namespaces;
    EXPECT_EQ(rows.empty() ? "" : rows[0].name, name) << key;
  }
}

TEST(KeyTally, CountsResourcesApartUnderAnyRoot) {
  KeyTally tally({"/tenants/a/"});
  tally.Add({.key = "/tenants/a/pods/shop/web", .live = true, .live_bytes = 2});
  tally.Add({.key = "/tenants/a/secrets/shop/web", .live = true, .live_bytes = 1});
  const KeyTally::Result result = std::move(tally).Finish();
  ASSERT_EQ(result.prefixes.size(), 2);
  EXPECT_EQ(result.prefixes[0].name, "/tenants/a/pods/");
}

TEST(KeyTally, FindsALargeGroupAmongMoreThanItKeeps) {
  std::map<std::string, int64_t> keys;
  for (size_t i = 0; i < 3 * KeyTally::kMaxGroups; ++i) {
    keys[absl::StrCat("p", i, "/key")] = 10;
    for (const char* resource : {"pods", "secrets"})
      keys[absl::StrCat("/registry/", resource, "/n", i, "/a")] = 10;
  }
  keys["/registry/pods/n5/a"] = keys["/registry/secrets/n5/a"] = 5'000'000;
  keys["zz/last"] = 9'000'000;
  KeyTally tally;
  for (const auto& [key, bytes] : keys)
    tally.Add({.key = key, .live = true, .live_bytes = bytes, .writes = key == "p7/key" ? 3 : 0});
  const KeyTally::Result result = std::move(tally).Finish();
  EXPECT_EQ(result.total.keys, keys.size());
  EXPECT_EQ(result.prefixes[0].name, "zz/");
  EXPECT_EQ(result.namespaces[0].name, "n5");
  EXPECT_EQ(result.namespaces[0].live_bytes, 10'000'000);
  EXPECT_FALSE(result.namespaces[0].is_estimate);
  for (const Tally& row : std::span(result.namespaces).subspan(1))
    EXPECT_TRUE(row.live_bytes == 20 || row.is_estimate) << row.name;
  EXPECT_EQ(result.keys[0].name, "zz/last");
  ASSERT_EQ(result.written_keys.size(), 1);
  EXPECT_EQ(result.written_keys[0].name, "p7/key");
}

TEST(ClusterWait, BlamesTheDiskOnlyForTheSyncsThatAWriteNeeds) {
  const auto at = [](int ms) {
    return absl::UnixEpoch() + absl::Hours(1) + absl::Milliseconds(ms);
  };
  const auto divided = [](const replica::Delays& delays) {
    SlowRequest request{.took = seconds(1)};
    AddClusterWait(delays, kStart, kStart + seconds(1), request.shares);
    return request.TimeText();
  };
  replica::Delays busy, hanging, applying;
  for (int ms = -100; ms < 1100; ms += 20) busy.wal_writes.End(at(ms), at(ms + 20));
  EXPECT_EQ(divided(busy), "disk 40ms, quorum 960ms");
  hanging.wal_writes.Begin(at(100));
  EXPECT_EQ(divided(hanging), "disk 900ms, quorum 100ms");
  applying.applies.End(at(-500), at(700));
  EXPECT_EQ(divided(applying), "apply 700ms, quorum 300ms");
}

TEST(RequestTimer, CountsWaitsThatAreStillOpenAndOverlap) {
  const replica::Delays delays;
  RequestTimer timer(delays);
  const Clock::time_point begun = Clock::now();
  timer.Begin(Cause::kWebhook, "a");
  timer.Begin(Cause::kWebhook, "b");
  std::map<std::string, Nanoseconds> times;
  for (const TimeShare& share : timer.Finish(begun, begun + std::chrono::hours(10)))
    times[share.Label()] = share.time;
  EXPECT_GT(times["webhook a"], std::chrono::hours(9));
  EXPECT_GT(times["webhook b"], std::chrono::hours(9));
  EXPECT_LT(times["processing"], std::chrono::hours(1));
}

TEST(RequestTimer, CountsParallelWaitsForOneCauseOnce) {
  const replica::Delays delays;
  RequestTimer timer(delays);
  const Clock::time_point begun = Clock::now();
  std::vector<uint32_t> open;
  for (int i = 0; i < 5000; ++i) {
    open.push_back(timer.Begin(Cause::kCluster));
    if (i % 50 != 49) continue;
    const Clock::time_point committed = Clock::now();
    for (const uint32_t number : std::exchange(open, {})) timer.End(number, committed);
  }
  const Clock::time_point now = Clock::now();
  for (const TimeShare& share : timer.Finish(begun, now))
    EXPECT_LE(share.time, now - begun) << share.Label();
}

TEST(Activity, SamplesAFloodOfSlowRequestsButPassesSlowerOnes) {
  Activity activity;
  int passed = 0;
  for (int i = 0; i < 1000; ++i) passed += activity.IsSampled(seconds(1), kStart) ? 1 : 0;
  EXPECT_EQ(passed, LineLimit::kBurst);
  EXPECT_TRUE(activity.HasSampledSince(kStart));
  EXPECT_TRUE(activity.IsSampled(seconds(2), kStart));
  EXPECT_TRUE(activity.IsSampled(seconds(1), kStart + seconds(1)));
  EXPECT_FALSE(activity.HasSampledSince(kStart + seconds(1)));
}

SlowRequest Slow(Cause cause, Nanoseconds took, Nanoseconds at, std::string user = "ann") {
  return {
      .user = std::move(user), .ended = kStart + at, .took = took, .shares = {{cause, "", took}}};
}

TEST(SlowRequests, ReportsOnlyACauseThatKeepsRecurring) {
  SlowRequests requests;
  for (int i = 0; i < 100; ++i) requests.Add(Slow(Cause::kQuorum, seconds(2), milliseconds(i)));
  for (int i = 0; i < 5; ++i) {
    requests.Add(Slow(Cause::kWebhook, seconds(2), seconds(2 * i)));
    requests.Add(Slow(Cause::kClient, seconds(2), seconds(2 * i)));
  }
  const auto troubles = requests.Troubles(kStart + seconds(9));
  ASSERT_EQ(troubles.size(), 1);
  EXPECT_EQ(troubles[0].longest.cause, Cause::kWebhook);
  EXPECT_THAT(requests.Troubles(kStart + seconds(30)), testing::IsEmpty());
  EXPECT_EQ(requests.Rows(kStart + seconds(30)).size(), 3);
  EXPECT_THAT(requests.Rows(kStart + seconds(400)), testing::IsEmpty());
}

TEST(SlowRequests, KeepsTheSlowestOfManyUsers) {
  SlowRequests requests;
  requests.Add(Slow(Cause::kKms, seconds(9), seconds(0), "slowest"));
  for (int i = 0; i < 1000; ++i)
    requests.Add(Slow(Cause::kQueue, seconds(1), seconds(1), absl::StrCat(i)));
  const auto rows = requests.Rows(kStart + seconds(2));
  EXPECT_EQ(rows.size(), SlowRequests::kMaxRows);
  EXPECT_TRUE(
      std::ranges::any_of(rows, [](const auto& row) { return row.slowest.user == "slowest"; }));
}

TEST(Activity, LimitsItsLinesAndSaysHowManyItDropped) {
  std::vector<std::string> lines;
  Activity activity({.log = [&](const Activity::Line& line) {
    lines.push_back(absl::StrCat(std::string(line.message), " ", line.dropped));
  }});
  activity.Report(Slow(Cause::kQuorum, milliseconds(200), seconds(0)));
  EXPECT_THAT(lines, testing::IsEmpty());
  for (int i = 0; i < 100; ++i) activity.Report(Slow(Cause::kQuorum, seconds(1), seconds(0)));
  EXPECT_EQ(std::exchange(lines, {}).size(), LineLimit::kBurst);
  SlowRequest quick = Slow(Cause::kWebhook, milliseconds(1), seconds(0));
  quick.skipped = "scanner: refused";
  activity.Report(quick);
  activity.Report(Slow(Cause::kQuorum, milliseconds(200), seconds(1)), /*is_etcd_read=*/true);
  activity.Report(Slow(Cause::kApply, milliseconds(200), seconds(2)));
  EXPECT_THAT(lines, ElementsAre("request skipped a webhook 0", "apply request took too long 80",
                                 "apply request took too long 0"));
}

}  // namespace
}  // namespace pintle::server::activity
