// What the replayed objects in tests/upstream/apiserver cannot state: stored values, and invalid
// old objects.
#include "object/model/kinds/apps/template_check.h"
#include "tests/unit/object/model/kinds/kinds.h"

namespace pintle::model {
namespace {

Json CreatedWithContainer(const Json& container) {
  return Created("Pod", Json{{"spec", {{"containers", Json::array({container})}}},
                             {"status", {{"qosClass", "Sent"}}}}
                            .dump());
}

TEST(PodRules, QosClassComparesAmounts) {
  for (const auto& [resources, qos] :
       {std::pair(R"({"requests":{"cpu":"0"}})", "BestEffort"),
        {R"({"limits":{"cpu":"1","memory":"0"}})", "Burstable"},
        {R"({"limits":{"cpu":"1","memory":"1Ki"},"requests":{"memory":"1024"}})", "Guaranteed"}})
    EXPECT_EQ(CreatedWithContainer({{"resources", Json::parse(resources)}})["status"]["qosClass"],
              qos)
        << resources;
}

TEST(PodRules, KeepsAnAlphaFieldOnlyIfItIsStored) {
  const Json::json_pointer signal("/spec/containers/0/lifecycle/stopSignal");
  const Json created = CreatedWithContainer({{"lifecycle", {{"stopSignal", "SIGINT"}}}});
  EXPECT_FALSE(created.contains(signal));
  Json pod = created;
  pod[signal] = "SIGINT";
  Row("Pod").prepare_for_update(pod, Json(pod));
  EXPECT_TRUE(pod.contains(signal));
  Row("Pod").prepare_for_update(pod, created);
  EXPECT_FALSE(pod.contains(signal));
}

TEST(PodRules, AStoredTimeZonePrefixMayStayInAnotherSchedule) {
  ExpectUpdateProblems("CronJob", R"({"spec":{"schedule":"TZ=UTC @daily","jobTemplate":{"spec":{
      "template":{"spec":{"restartPolicy":"Never","containers":[{"name":"c","image":"i"}]}}}}}})",
                       {{R"({"spec":{"schedule":"TZ=UTC @hourly"}})", {}},
                        {R"({"spec":{"timeZone":"UTC"}})",
                         {"spec.schedule: Invalid value: \"TZ=UTC @daily\": cannot use both "
                          "timeZone field and TZ or CRON_TZ in schedule"}}});
}

TEST(TemplateCheck, FollowsAJobUntilItHasFinished) {
  Json job = Created("Job", R"({"spec":{"template":{"spec":{"restartPolicy":"Never",
      "containers":[{"name":"c","image":"i "}]}}}})");
  EXPECT_THAT(TemplateProblems(Row("Job"), job),
              ::testing::ElementsAre(::testing::StartsWith("Pod: spec.containers[0].image")));
  job["status"] = Json::parse(R"({"conditions":[{"type":"Failed","status":"True"}]})");
  EXPECT_EQ(TemplateProblems(Row("Job"), job), Lines());
}

TEST(TemplateCheck, ValidatesTheClaimOfAResourceClaimTemplate) {
  const Resource& row = Row("ResourceClaimTemplate");
  Json object = Created(row.kind, R"({"spec":{"spec":{"devices":{"requests":[
      {"name":"a","exactly":{"deviceClassName":"c"}}]}}}})");
  EXPECT_EQ(TemplateProblems(row, object), Lines());
  object["spec"]["spec"]["devices"]["requests"][0]["name"] = "A";
  EXPECT_THAT(TemplateProblems(row, object),
              ::testing::ElementsAre(::testing::StartsWith("ResourceClaim: spec.devices")));
}

}  // namespace
}  // namespace pintle::model
