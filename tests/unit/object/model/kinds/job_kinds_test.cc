// Jobs, cron jobs and replication controllers.
#include <gtest/gtest.h>

#include "object/model/kinds/batch/cron_schedule.h"
#include "object/model/kinds/update_errors.h"
#include "tests/unit/object/model/kinds/kinds.h"

namespace pintle::model {
namespace {

constexpr const char* kJob = R"({"spec":{"template":{"spec":{"restartPolicy":"Never",
    "containers":[{"name":"c","image":"i:1"}]}}}})";

TEST(Jobs, GetCountsAndASelector) {
  const Json job = Created("Job", kJob);
  Json spec = job["spec"];
  const Json labels = spec["template"]["metadata"]["labels"];
  spec.erase("template");
  EXPECT_EQ(spec, Json::parse(R"({"backoffLimit":6,"completionMode":"NonIndexed","completions":1,
      "manualSelector":false,"parallelism":1,"podReplacementPolicy":"TerminatingOrFailed",
      "selector":{"matchLabels":{"batch.kubernetes.io/controller-uid":"u"}},"suspend":false})"));
  EXPECT_EQ(labels, Json::parse(R"({"batch.kubernetes.io/controller-uid":"u",
      "batch.kubernetes.io/job-name":"n","controller-uid":"u","job-name":"n"})"));
  EXPECT_EQ(job["metadata"]["labels"], labels);
  Json again = job;
  Row("Job").set_defaults(again);
  EXPECT_EQ(again, job);
}

TEST(Jobs, AreChecked) {
  ExpectProblems(
      "Job", kJob,
      {{"{}", {}},
       {R"({"spec":{"template":{"spec":{"restartPolicy":null}}}})",
        {"spec.template.spec.restartPolicy: Required value: valid values: \"OnFailure\", "
         "\"Never\""}},
       {R"({"spec":{"completions":-1}})",
        {"spec.completions: Invalid value: -1: must be greater than or equal to 0"}},
       {R"({"spec":{"completionMode":"Indexed","parallelism":2}})",
        {"spec.completions: Required value: when completion mode is Indexed"}},
       {R"({"spec":{"backoffLimitPerIndex":1}})",
        {"spec.backoffLimitPerIndex: Invalid value: 1: requires indexed completion mode"}},
       {R"({"spec":{"podFailurePolicy":{"rules":[{"action":"Ignore",
            "onPodConditions":[{"type":"DisruptionTarget"}]}]}}})",
        {}},
       {R"({"spec":{"podFailurePolicy":{"rules":[{"action":"Shrug"}]}}})",
        {"spec.podFailurePolicy.rules[0].action: Unsupported value: \"Shrug\": supported values: "
         "\"Count\", \"FailIndex\", \"FailJob\", \"Ignore\"",
         "spec.podFailurePolicy.rules[0]: Invalid value: specifying one of OnExitCodes and "
         "OnPodConditions is required"}},
       {R"({"spec":{"podFailurePolicy":{"rules":[{"action":"FailJob","onExitCodes":
            {"operator":"In","values":[2,0],"containerName":"d"}}]}}})",
        {"spec.podFailurePolicy.rules[0].onExitCodes.containerName: Invalid value: \"d\": must be "
         "one of the container or initContainer names in the pod template",
         "spec.podFailurePolicy.rules[0].onExitCodes.values[1]: Invalid value: 0: must not be 0 "
         "for the In operator",
         "spec.podFailurePolicy.rules[0].onExitCodes.values: Invalid value: [2,0]: must be "
         "ordered"}},
       {R"({"spec":{"completionMode":"Indexed","completions":5,
            "successPolicy":{"rules":[{"succeededIndexes":"0,2-4","succeededCount":4}]}}})",
        {}},
       {R"({"spec":{"completionMode":"Indexed","completions":5,
            "successPolicy":{"rules":[{"succeededIndexes":"3-5"}]}}})",
        {"spec.successPolicy.rules[0].succeededIndexes: Invalid value: \"3-5\": error parsing "
         "succeededIndexes: too large index: \"5\""}}});
}

TEST(Jobs, KeepTheirPods) {
  const Json old = Created("Job", kJob);
  Json changed = old;
  changed["spec"]["parallelism"] = 3;
  EXPECT_EQ(Problems("Job", changed, &old), Lines{});
  changed["spec"]["template"]["spec"]["containers"][0]["image"] = "i:2";
  const Lines problems = Problems("Job", changed, &old);
  ASSERT_EQ(problems.size(), 1u);
  EXPECT_TRUE(problems[0].starts_with("spec.template: Invalid value: ")) << problems[0];
  EXPECT_TRUE(problems[0].ends_with(": field is immutable")) << problems[0];
  Json waiting = old;
  waiting["spec"]["suspend"] = true;
  Json moved = waiting;
  moved["spec"]["template"]["spec"]["nodeSelector"] = {{"a", "b"}};
  moved["spec"]["template"]["spec"]["containers"][0]["resources"]["requests"] = {{"cpu", "1"}};
  EXPECT_EQ(Problems("Job", moved, &waiting), Lines{});
  waiting["status"]["startTime"] = "2023-11-14T22:12:20Z";
  EXPECT_EQ(Problems("Job", moved, &waiting).size(), 1u);
  waiting["status"]["conditions"] = Json::parse(R"([{"type":"Suspended","status":"True"}])");
  EXPECT_EQ(Problems("Job", moved, &waiting), Lines{});
  waiting["status"]["active"] = 1;
  EXPECT_EQ(Problems("Job", moved, &waiting).size(), 1u);
}

TEST(Jobs, PrintHowFarTheyAre) {
  EXPECT_EQ(CellsOf("Job", R"({"spec":{"completions":3,"selector":{"matchLabels":{"a":"b"}},
                       "template":{"spec":{"containers":[{"name":"c","image":"i"}]}}},
                       "status":{"succeeded":1,"startTime":"2023-11-14T22:12:20Z"}})"),
            (Lines{"n", "Running", "1/3", "60s", "5m", "c", "i", "a=b"}));
  EXPECT_EQ(CellsOf("Job", R"({"spec":{"parallelism":2},"status":{"succeeded":1,
                       "startTime":"2023-11-14T22:12:20Z","completionTime":"2023-11-14T22:12:25Z",
                       "conditions":[{"type":"Complete","status":"True"}]}})"),
            (Lines{"n", "Complete", "1/1 of 2", "5s", "5m", "", "", "<none>"}));
}

TEST(CronSchedules, AreRead) {
  const struct {
    const char* schedule;
    const char* problem;
  } kCases[] = {
      {"*/5 * * * *", ""},
      {"0 4,16 1-7 jan-mar mon", ""},
      {"? 5/2 * * SUN", ""},
      {"@daily", ""},
      {"@every 1h30m", ""},
      {"@every 5000000µs", ""},
      {"@every inf", "failed to parse duration @every inf: time: invalid duration \"inf\""},
      {"* * * *", "expected exactly 5 fields, found 4: [* * * *]"},
      {"60 * * * *", "end of range (60) above maximum (59): 60"},
      {"* * 0 * *", "beginning of range (0) below minimum (1): 0"},
      {"5-2 * * * *", "beginning of range (5) beyond end of range (2): 5-2"},
      {"*/0 * * * *", "step of range should be a positive number: */0"},
      {"1-2-3 * * * *", "too many hyphens: 1-2-3"},
      {"1/2/3 * * * *", "too many slashes: 1/2/3"},
      {"x * * * *", "failed to parse int from x: strconv.Atoi: parsing \"x\": invalid syntax"},
      {"@noon", "unrecognized descriptor: @noon"},
      {"@every day", "failed to parse duration @every day: time: invalid duration \"day\""},
  };
  for (const auto& test : kCases) EXPECT_EQ(CheckCronSchedule(test.schedule), test.problem);
}

constexpr const char* kCronJob = R"({"spec":{"schedule":"@hourly","jobTemplate":{"spec":{"template":
    {"spec":{"restartPolicy":"OnFailure","containers":[{"name":"c","image":"i:1"}]}}}}}})";

TEST(CronJobs, AreFilledInAndChecked) {
  Json spec = Arrive("CronJob", kCronJob)["spec"];
  spec.erase("jobTemplate");
  EXPECT_EQ(spec, Json::parse(R"({"concurrencyPolicy":"Allow","failedJobsHistoryLimit":1,
      "schedule":"@hourly","successfulJobsHistoryLimit":3,"suspend":false})"));
  ExpectProblems(
      "CronJob", kCronJob,
      {{"{}", {}},
       {R"({"spec":{"schedule":null}})", {"spec.schedule: Required value"}},
       {R"({"spec":{"schedule":"often"}})",
        {"spec.schedule: Invalid value: \"often\": expected exactly 5 fields, found 1: [often]"}},
       {R"({"spec":{"schedule":"TZ=UTC @daily"}})",
        {"spec.schedule: Invalid value: \"TZ=UTC @daily\": cannot use TZ or CRON_TZ in schedule, "
         "use timeZone field instead"}},
       {R"({"spec":{"timeZone":"Etc/UTC","concurrencyPolicy":"Forbid"}})", {}},
       {R"({"spec":{"timeZone":"Middle/of/-nowhere"}})",
        {"spec.timeZone: Invalid value: \"Middle/of/-nowhere\": unknown time zone "
         "Middle/of/-nowhere"}},
       {R"({"metadata":{"name":"a-name-that-is-too-long-for-the-names-of-jobs-made-for-it"}})",
        {"metadata.name: Invalid value: "
         "\"a-name-that-is-too-long-for-the-names-of-jobs-made-for-it\": must be no more than 52 "
         "characters"}},
       {R"({"spec":{"jobTemplate":{"spec":{"template":{"spec":{"restartPolicy":"Always"}}}}}})",
        {"spec.jobTemplate.spec.template.spec.restartPolicy: Required value: valid values: "
         "\"OnFailure\", \"Never\""}}});
  EXPECT_EQ(CellsOf("CronJob", kCronJob),
            (Lines{"n", "@hourly", "<none>", "False", "0", "<none>", "5m", "c", "i:1", "<none>"}));
}

TEST(CronJobs, KeepAStoredScheduleThatIsNoLongerValid) {
  Json stored = Created("CronJob", kCronJob);
  stored["spec"]["schedule"] = "@every inf";
  Json suspended = stored;
  suspended["spec"]["suspend"] = true;
  EXPECT_TRUE(NewErrorsOf(Row("CronJob"), nullptr, suspended, stored).empty());
}

constexpr const char* kController = R"({"spec":{"template":{"metadata":{"labels":{"app":"a"}},
    "spec":{"containers":[{"name":"c","image":"i:1"}]}}}})";

TEST(ReplicationControllers, SelectWhatTheyMake) {
  const Json controller = Created("ReplicationController", kController);
  EXPECT_EQ(controller["spec"]["selector"], Json::parse(R"({"app":"a"})"));
  EXPECT_EQ(controller["metadata"]["labels"], Json::parse(R"({"app":"a"})"));
  EXPECT_EQ(controller["spec"]["replicas"], 1);
  ExpectProblems("ReplicationController", kController,
                 {{"{}", {}},
                  {R"({"spec":{"template":null}})",
                   {"spec.selector: Required value", "spec.template: Required value"}},
                  {R"({"spec":{"selector":{"app":"b"}}})",
                   {"spec.template.metadata.labels: Invalid value: "
                    "{\"app\":\"a\"}: `selector` does not match template "
                    "`labels`"}}});
  EXPECT_EQ(CellsOf("ReplicationController", R"({"spec":{"replicas":2,"selector":{"app":"a"}},
                       "status":{"replicas":1}})"),
            (Lines{"n", "2", "1", "0", "5m", "", "", "app=a"}));
}

}  // namespace
}  // namespace pintle::model
