// What a disruption budget allows, as a table.
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "client/controllers/disruption/disruption_reconcile.h"
#include "gtest/gtest.h"

namespace pintle::client::controllers {
namespace {

const absl::Time kNoon = absl::FromUnixSeconds(1'700'000'000);

ObjectPtr OwnedPod(int number, bool ready, const char* owner) {
  Json pod{
      {"metadata", {{"name", absl::StrCat("p", number)}, {"namespace", "d"}}},
      {"status",
       {{"conditions", Json::array({{{"type", "Ready"}, {"status", ready ? "True" : "False"}}})}}}};
  if (*owner != '\0') {
    pod["metadata"]["ownerReferences"] =
        Json::array({{{"uid", owner}, {"kind", "ReplicaSet"}, {"controller", true}}});
  }
  return std::make_shared<const Json>(std::move(pod));
}

// `ready` of `all` pods of one controller that wants `scale`.
DisruptionView ViewWith(Json spec, int all, int ready, int64_t scale, const char* owner = "rs") {
  DisruptionView view;
  view.now = kNoon;
  view.budget = std::make_shared<const Json>(
      Json{{"metadata", {{"name", "b"}, {"namespace", "d"}, {"generation", 3}}},
           {"spec", std::move(spec)}});
  for (int i = 0; i < all; ++i) view.pods.push_back(OwnedPod(i, i < ready, owner));
  view.find_controller = [scale](const Json& reference) -> std::optional<PodController> {
    if (Str(reference, "uid") == "stranger") return std::nullopt;
    return PodController{"deployment", scale};  // several sets may belong to it
  };
  return view;
}

TEST(Disruption, CountsAsUpstream) {
  struct Row {
    const char* spec;
    int all, ready, scale;
    int healthy, desired, expected, allowed;
  };
  for (const Row& row : std::vector<Row>{{R"({"minAvailable":2})", 3, 3, 3, 3, 2, 3, 1},
                                         {R"({"minAvailable":2})", 3, 1, 3, 1, 2, 3, 0},
                                         {R"({"minAvailable":0})", 0, 0, 0, 0, 0, 0, 0},
                                         {R"({"minAvailable":"50%"})", 3, 3, 5, 3, 3, 5, 0},
                                         {R"({"maxUnavailable":1})", 3, 3, 3, 3, 2, 3, 1},
                                         {R"({"maxUnavailable":"30%"})", 5, 5, 5, 5, 3, 5, 2},
                                         {R"({"maxUnavailable":9})", 2, 2, 2, 2, 0, 2, 2}}) {
    const DisruptionView view = ViewWith(*Parse(row.spec), row.all, row.ready, row.scale);
    const Json status = DisruptionStatus(view).status;
    EXPECT_EQ(Int(status, "currentHealthy"), row.healthy) << row.spec;
    EXPECT_EQ(Int(status, "desiredHealthy"), row.desired) << row.spec;
    EXPECT_EQ(Int(status, "expectedPods"), row.expected) << row.spec;
    EXPECT_EQ(Int(status, "disruptionsAllowed"), row.allowed) << row.spec;
    EXPECT_EQ(Int(status, "observedGeneration"), 3);
    const Json& condition = FindCondition(status["conditions"], "DisruptionAllowed");
    EXPECT_EQ(Str(condition, "status"), row.allowed > 0 ? "True" : "False");
    EXPECT_EQ(Str(condition, "reason"), row.allowed > 0 ? "SufficientPods" : "InsufficientPods");
  }
}

TEST(Disruption, GrantedEvictionsCountUntilTheyRunOut) {
  DisruptionView view = ViewWith(*Parse(R"({"minAvailable":1})"), 3, 3, 3);
  Json budget = *view.budget;
  budget["status"]["disruptedPods"] = {{"p0", Rfc3339(kNoon - absl::Seconds(30))},
                                       {"p1", Rfc3339(kNoon - absl::Minutes(3))},
                                       {"gone", Rfc3339(kNoon)}};
  view.budget = std::make_shared<const Json>(std::move(budget));
  const DisruptionResult result = DisruptionStatus(view);
  EXPECT_EQ(result.status["disruptedPods"].size(), 1u);
  EXPECT_TRUE(result.status["disruptedPods"].contains("p0"));
  EXPECT_EQ(Int(result.status, "currentHealthy"), 2);
  EXPECT_EQ(Int(result.status, "disruptionsAllowed"), 1);
  EXPECT_EQ(result.look_again, absl::Seconds(91));
}

TEST(Disruption, NothingMayGoWhileAControllerIsUnknown) {
  const DisruptionView view = ViewWith(*Parse(R"({"maxUnavailable":1})"), 1, 1, 1, "stranger");
  const Json status = DisruptionStatus(view).status;
  EXPECT_EQ(Int(status, "disruptionsAllowed", -1), 0);
  const Json& condition = FindCondition(status["conditions"], "DisruptionAllowed");
  EXPECT_EQ(Str(condition, "reason"), "SyncFailed");
  EXPECT_EQ(Str(condition, "message"), "found no controllers for pod \"p0\"");
}

TEST(Disruption, TheConditionKeepsItsTimeWhileItHolds) {
  DisruptionView view = ViewWith(*Parse(R"({"minAvailable":1})"), 2, 2, 2);
  Json budget = *view.budget;
  budget["status"] = DisruptionStatus(view).status;
  view.budget = std::make_shared<const Json>(budget);
  view.now += absl::Hours(1);
  EXPECT_EQ(DisruptionStatus(view).status, budget["status"]);
}

}  // namespace
}  // namespace pintle::client::controllers
