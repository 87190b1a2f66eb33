// Tables for the pure decisions of the controllers other than Deployment.
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "client/controllers/controller_choice.h"
#include "client/controllers/endpoints/endpoints_reconcile.h"
#include "client/controllers/framework/finalizers.h"
#include "client/controllers/framework/ownership.h"
#include "client/controllers/framework/pod_util.h"
#include "client/controllers/garbagecollector/garbage_reconcile.h"
#include "client/controllers/namespace/namespaces.h"
#include "client/controllers/replicaset/replica_set_reconcile.h"
#include "client/controllers/scheduler/pod_requests.h"
#include "client/controllers/simulated/pod_completion.h"
#include "client/controllers/simulated/simulated_objects.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"

namespace pintle::client::controllers {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;

const absl::Time kNow = absl::FromUnixSeconds(1'700'000'000);

Json J(const char* text) {
  std::optional<Json> value = Parse(text);
  EXPECT_TRUE(value.has_value()) << text;
  return value.value_or(Json());
}
ObjectPtr P(Json object) { return std::make_shared<const Json>(std::move(object)); }

Amount Counted(const Json& quantity) { return AmountsOf({{"cpu", quantity}}).at("cpu"); }

TEST(Amounts, ReadEverySuffix) {
  const std::vector<std::pair<const char*, int64_t>> table = {
      {"1", 1000},        {"500m", 500},          {"0.5", 500},       {"1k", 1'000'000},
      {"1Ki", 1'024'000}, {"2Mi", 2'097'152'000}, {"1e3", 1'000'000}, {"1u", 1},
      {"0", 0},           {"110", 110'000}};
  for (const auto& [text, expected] : table) EXPECT_EQ(Counted(text), expected) << text;
  for (const char* bad : {"", "m", "1x", "1.2.3", "ten"}) {
    EXPECT_EQ(Counted(bad), 0) << bad;
  }
  EXPECT_EQ(Counted(1.5), 1500);
}

TEST(Amounts, AreExactBeyondTheDigitsOfADouble) {
  EXPECT_EQ(Counted("9007199254740993"), Amount(9'007'199'254'740'993) * 1000);
  EXPECT_EQ(Counted("1n"), 1);
}

TEST(Ownership, AdoptsReleasesAndLeavesOthersAlone) {
  const Json set = J(R"({"metadata":{"name":"rs","namespace":"d","uid":"u1"},
                         "spec":{"selector":{"matchLabels":{"app":"web"}}}})");
  const auto pod = [](const char* name, const char* app, const char* owner) {
    Json out{{"metadata",
              {{"name", name}, {"namespace", "d"}, {"uid", name}, {"labels", {{"app", app}}}}}};
    if (*owner != '\0') {
      out["metadata"]["ownerReferences"] = Json::array({{{"uid", owner}, {"controller", true}}});
    }
    return P(std::move(out));
  };
  const Claims claims =
      ClaimObjects(ReplicaSets(), set, Pods(),
                   {pod("mine", "web", "u1"), pod("orphan", "web", ""), pod("strayed", "db", "u1"),
                    pod("others", "web", "u2"), pod("stranger", "db", "")});
  ASSERT_EQ(claims.owned.size(), 1u);
  EXPECT_EQ(Name(*claims.owned[0]), "mine");
  ASSERT_EQ(claims.changes.size(), 2u);
  EXPECT_EQ(claims.changes[0].request.path, "/api/v1/namespaces/d/pods/orphan");
  EXPECT_EQ(Str(claims.changes[0].request.body["metadata"]["ownerReferences"][0], "uid"), "u1");
  EXPECT_EQ(Str(claims.changes[0].request.body, "metadata.uid"), "orphan");
  EXPECT_EQ(claims.changes[1].request.path, "/api/v1/namespaces/d/pods/strayed");
  EXPECT_EQ(Str(claims.changes[1].request.body["metadata"]["ownerReferences"][0], "$patch"),
            "delete");
  Json deleting = set;
  deleting["metadata"]["deletionTimestamp"] = Rfc3339(kNow);
  EXPECT_TRUE(
      ClaimObjects(ReplicaSets(), deleting, Pods(), {pod("orphan", "web", "")}).changes.empty());
}

Json PodOf(const std::string& name, const std::string& node, bool ready, int age_seconds) {
  Json pod{{"metadata",
            {{"name", name},
             {"namespace", "d"},
             {"uid", name},
             {"labels", {{"app", "web"}}},
             {"creationTimestamp", Rfc3339(kNow - absl::Seconds(age_seconds))}}},
           {"spec", Json::object()},
           {"status", {{"phase", node.empty() ? "Pending" : "Running"}}}};
  if (!node.empty()) pod["spec"]["nodeName"] = node;
  pod["status"]["conditions"] =
      Json::array({{{"type", "Ready"},
                    {"status", ready ? "True" : "False"},
                    {"lastTransitionTime", Rfc3339(kNow - absl::Seconds(age_seconds))}}});
  return pod;
}

ReplicaSetView ViewOf(int replicas, std::vector<Json> pods) {
  ReplicaSetView view;
  view.now = kNow;
  view.set =
      P({{"metadata", {{"name", "web-abc"}, {"namespace", "d"}, {"uid", "u1"}, {"generation", 2}}},
         {"spec",
          {{"replicas", replicas},
           {"template",
            {{"metadata", {{"labels", {{"app", "web"}}}}},
             {"spec", {{"containers", Json::array()}}}}}}}});
  for (Json& pod : pods) view.pods.push_back(P(std::move(pod)));
  return view;
}

TEST(ReplicaSet, MakesAndTakesPodsWithinTheBurst) {
  EXPECT_EQ(PodsMissing(ViewOf(3, {})), 3);
  EXPECT_EQ(PodsMissing(ViewOf(0, {PodOf("a", "", false, 1)})), -1);
  EXPECT_EQ(PodsMissing(ViewOf(100000, {})), 500);
}

TEST(ReplicaSet, DeletesTheLeastUsefulFirst) {
  std::vector<Json> pods = {
      PodOf("old-ready", "n1", true, 500), PodOf("young-ready", "n1", true, 5),
      PodOf("not-ready", "n2", false, 900), PodOf("unassigned", "", false, 900),
      PodOf("lonely-ready", "n2", true, 500)};
  pods[0]["metadata"]["annotations"] = Json::object();
  Json cheap = PodOf("cheap", "n3", true, 5000);
  cheap["metadata"]["annotations"]["controller.kubernetes.io/pod-deletion-cost"] = "-1";
  pods.push_back(cheap);
  ReplicaSetView view = ViewOf(0, std::move(pods));
  view.related_by_node = {{"n1", 2}, {"n2", 2}, {"n3", 1}};
  std::vector<std::string> order;
  for (const ObjectPtr& pod : PodsToDelete(view, 6)) order.emplace_back(Name(*pod));
  EXPECT_THAT(order, ElementsAre("unassigned", "not-ready", "cheap", "young-ready", "lonely-ready",
                                 "old-ready"));
}

TEST(ReplicaSet, CountsReadyAndAvailable) {
  ReplicaSetView view =
      ViewOf(3, {PodOf("a", "n", true, 100), PodOf("b", "n", true, 5), PodOf("c", "n", false, 5)});
  Json set = *view.set;
  set["spec"]["minReadySeconds"] = 30;
  view.set = P(set);
  const Json status = ReplicaSetStatus(view, "", "");
  EXPECT_EQ(Int(status, "replicas"), 3);
  EXPECT_EQ(Int(status, "fullyLabeledReplicas"), 3);
  EXPECT_EQ(Int(status, "readyReplicas"), 2);
  EXPECT_EQ(Int(status, "availableReplicas"), 1);
  EXPECT_EQ(Int(status, "observedGeneration"), 2);
  const Json failed = ReplicaSetStatus(view, "FailedCreate", "quota");
  EXPECT_EQ(Str(FindCondition(failed["conditions"], "ReplicaFailure"), "reason"), "FailedCreate");
}

TEST(ReplicaSet, PodsAreMadeFromTheTemplate) {
  const Json pod = PodFromTemplate(*ViewOf(1, {}).set, "x2x4x");
  EXPECT_EQ(Name(pod), "web-abc-x2x4x");
  EXPECT_EQ(Str(pod, "metadata.generateName"), "web-abc-");
  EXPECT_EQ(Label(pod, "app"), "web");
  EXPECT_EQ(Str(ControllerRef(pod), "uid"), "u1");
  EXPECT_EQ(Str(ControllerRef(pod), "apiVersion"), "apps/v1");
}

Json ServedPod(const std::string& name, const std::string& ip, bool ready) {
  Json pod = PodOf(name, "node-1", ready, 10);
  pod["status"]["podIP"] = ip;
  pod["spec"]["containers"] = J(R"([{"name":"c","ports":[{"name":"web","containerPort":8080}]}])");
  return pod;
}

TEST(Endpoints, PacksSortsAndResolvesNamedPorts) {
  const Json service = J(R"({"metadata":{"name":"s","namespace":"d"},"spec":{"ports":[
      {"name":"http","port":80,"targetPort":"web","protocol":"TCP"},{"name":"m","port":9,"protocol":"TCP"}]}})");
  Json nameless = ServedPod("d", "10.0.0.9", true);
  nameless["spec"]["containers"][0].erase("ports");
  const Json subsets = EndpointSubsets(
      service, {P(ServedPod("b", "10.0.0.2", true)), P(ServedPod("a", "10.0.0.1", true)),
                P(ServedPod("c", "10.0.0.3", false)), P(nameless)});
  ASSERT_EQ(subsets.size(), 2u) << subsets.dump(1);
  bool seen = false;
  for (const Json& subset : subsets) {
    if (subset["ports"][0]["name"] != "http") continue;
    seen = true;
    EXPECT_EQ(subset["ports"][0]["port"], 8080);
    ASSERT_EQ(subset["addresses"].size(), 2u);
    EXPECT_EQ(subset["addresses"][0]["ip"], "10.0.0.1");
    EXPECT_EQ(Str(subset["addresses"][0], "targetRef.name"), "a");
    EXPECT_EQ(subset["addresses"][0]["nodeName"], "node-1");
    ASSERT_EQ(subset["notReadyAddresses"].size(), 1u);
  }
  EXPECT_TRUE(seen);
}

TEST(Endpoints, SharesASubsetWhenAddressesAreTheSame) {
  const Json service = J(R"({"metadata":{"name":"s","namespace":"d"},"spec":{"ports":[
      {"name":"x","port":80},{"name":"y","port":81}]}})");
  const Json subsets = EndpointSubsets(service, {P(ServedPod("a", "10.0.0.1", true))});
  ASSERT_EQ(subsets.size(), 1u);
  EXPECT_EQ(subsets[0]["ports"].size(), 2u);
}

TEST(Endpoints, LeavesOutTheGoneAndTheAddressless) {
  const Json service =
      J(R"({"metadata":{"name":"s","namespace":"d"},"spec":{"ports":[{"port":80}]}})");
  Json deleting = ServedPod("a", "10.0.0.1", true);
  deleting["metadata"]["deletionTimestamp"] = Rfc3339(kNow);
  Json failed = ServedPod("b", "10.0.0.2", false);
  failed["status"]["phase"] = "Failed";
  failed["spec"]["restartPolicy"] = "Always";
  EXPECT_TRUE(
      EndpointSubsets(service, {P(deleting), P(failed), P(ServedPod("c", "", true))}).empty());
  Json publishing = service;
  publishing["spec"]["publishNotReadyAddresses"] = true;
  EXPECT_EQ(EndpointSubsets(publishing, {P(deleting)}).size(), 1u);
}

TEST(Endpoints, HoldsAThousandAddresses) {
  const Json service =
      J(R"({"metadata":{"name":"s","namespace":"d"},"spec":{"ports":[{"port":80}]}})");
  std::vector<ObjectPtr> pods;
  for (int i = 0; i < 1200; ++i) {
    const std::string ip = "10.0." + std::to_string(i / 250) + "." + std::to_string(i % 250);
    pods.push_back(P(ServedPod("p" + std::to_string(i), ip, i < 900)));
  }
  const Json many = DesiredEndpoints(service, pods, Json());
  EXPECT_EQ(many["subsets"][0]["addresses"].size(), 900u);
  EXPECT_EQ(many["subsets"][0]["notReadyAddresses"].size(), 100u);
  const Json& annotations = many["metadata"]["annotations"];
  EXPECT_EQ(annotations["endpoints.kubernetes.io/over-capacity"], "truncated");
  pods.resize(900);
  const Json fewer = DesiredEndpoints(service, pods, many);
  EXPECT_EQ(fewer["subsets"][0]["addresses"].size(), 900u);
  EXPECT_TRUE(fewer["metadata"]["annotations"].empty());
}

TEST(Endpoints, HeadlessServicesAreMarkedAndNeedNoPorts) {
  const Json service = J(
      R"({"metadata":{"name":"s","namespace":"d","labels":{"a":"b"}},"spec":{"clusterIP":"None"}})");
  const Json endpoints = DesiredEndpoints(service, {P(ServedPod("a", "10.0.0.1", true))}, Json());
  EXPECT_EQ(Label(endpoints, "a"), "b");
  EXPECT_TRUE(endpoints["metadata"]["labels"].contains("service.kubernetes.io/headless"));
  ASSERT_EQ(endpoints["subsets"].size(), 1u);
  EXPECT_FALSE(endpoints["subsets"][0].contains("ports"));
}

Dependent ItemWithOwners(int owners) {
  Json pod{
      {"metadata", {{"name", "p"}, {"namespace", "d"}, {"uid", "pu"}, {"resourceVersion", "7"}}}};
  for (int i = 0; i < owners; ++i) {
    pod["metadata"]["ownerReferences"].push_back(
        {{"uid", absl::StrCat("o", i)}, {"blockOwnerDeletion", true}});
  }
  return {Pods(), P(std::move(pod))};
}

TEST(GarbageCollection, DeletesOnlyWhatNobodyOwns) {
  using enum OwnerState;
  EXPECT_TRUE(CollectDependent(ItemWithOwners(1), {kSolid}, false).actions.empty());
  Plan plan = CollectDependent(ItemWithOwners(2), {kAbsent, kAbsent}, false);
  ASSERT_EQ(plan.actions.size(), 1u);
  EXPECT_EQ(plan.actions[0].request.method, "DELETE");
  EXPECT_EQ(Str(plan.actions[0].request.body, "preconditions.uid"), "pu");
  EXPECT_EQ(Str(plan.actions[0].request.body, "propagationPolicy"), "Background");
  plan = CollectDependent(ItemWithOwners(2), {kAbsent, kSolid}, false);
  ASSERT_EQ(plan.actions.size(), 1u);
  EXPECT_EQ(plan.actions[0].request.method, "PATCH");
  ASSERT_EQ(plan.actions[0].request.body["metadata"]["ownerReferences"].size(), 1u);
  EXPECT_EQ(plan.actions[0].request.body["metadata"]["ownerReferences"][0]["uid"], "o1");
  plan = CollectDependent(ItemWithOwners(1), {kWaiting}, true);
  EXPECT_EQ(Str(plan.actions[0].request.body, "propagationPolicy"), "Foreground");
}

TEST(GarbageCollection, AnOrphanStaysAndOtherFinalizersAreKept) {
  const Plan orphaned =
      CollectDependent(ItemWithOwners(2), {OwnerState::kAbsent, OwnerState::kOrphaning}, false);
  ASSERT_EQ(orphaned.actions.size(), 1u);
  EXPECT_EQ(orphaned.actions[0].request.body,
            J(R"({"metadata":{"resourceVersion":"7","ownerReferences":null}})"));
  Dependent owner = ItemWithOwners(0);
  Json object = *owner.object;
  object["metadata"]["finalizers"] = {"orphan", "mine"};
  owner.object = P(object);
  const Plan released = RemoveFinalizer(owner.type, *owner.object, kOrphanFinalizer);
  EXPECT_EQ(released.actions.at(0).request.body["metadata"]["finalizers"], J(R"(["mine"])"));
  EXPECT_TRUE(Blocks(*ItemWithOwners(1).object, "o0"));
  EXPECT_FALSE(Blocks(*ItemWithOwners(1).object, "pu"));
}

TEST(Namespaces, OnlyKubernetesOwnFinalizerIsTaken) {
  const Json changed =
      WithoutKubernetesFinalizer(J(R"({"spec":{"finalizers":["kubernetes","mine"]}})"));
  EXPECT_EQ(changed["spec"]["finalizers"], J(R"(["mine"])"));
}

TEST(SimulatedNodes, PodsRunInNameOnlyAndKeepTheirTimes) {
  Json pod = PodOf("p", "n", false, 1);
  pod["spec"]["containers"] = J(R"([{"name":"c","image":"nginx:1"}])");
  EXPECT_TRUE(NeedsRunning(pod));
  pod["status"] = RunningStatus(pod, "10.200.0.1", "10.244.1.2", kNow);
  EXPECT_FALSE(NeedsRunning(pod));
  EXPECT_THAT(std::string(Str(pod, "status.message")), HasSubstr("runs no containers"));
  const Json later = RunningStatus(pod, "10.200.0.1", "10.244.1.2", kNow + absl::Hours(1));
  EXPECT_EQ(later, pod["status"]) << "telling it again must change nothing";
  pod["spec"]["containers"][0]["image"] = "nginx:2";
  EXPECT_TRUE(NeedsRunning(pod));
  const Json restarted = RunningStatus(pod, "10.200.0.1", "10.244.1.2", kNow + absl::Hours(1));
  EXPECT_EQ(Int(restarted["containerStatuses"][0], "restartCount"), 1);
  pod["status"]["phase"] = "Failed";
  EXPECT_FALSE(NeedsRunning(pod));
}

TEST(SimulatedNodes, PodsOfJobsFinishByDefault) {
  Json pod = PodOf("p", "n", false, 1);
  pod["spec"]["containers"] = J(R"([{"name":"c","image":"nginx:1"}])");
  pod["status"] = RunningStatus(pod, "10.200.0.1", "10.244.1.2", kNow);
  pod["metadata"]["ownerReferences"] = J(R"([{"kind":"ReplicaSet","uid":"u","controller":true}])");
  EXPECT_FALSE(CompletionOf(pod).finishes());
  pod["metadata"]["ownerReferences"][0]["kind"] = "Job";
  EXPECT_TRUE(CompletionOf(pod).finishes());
  pod["status"].update(FinishedStatus(pod, 0, kNow + absl::Seconds(1)));
  EXPECT_FALSE(CompletionOf(pod).finishes());
  EXPECT_FALSE(NeedsRunning(pod));
  EXPECT_FALSE(IsReady(pod));
  const Json& state = pod["status"]["containerStatuses"][0]["state"];
  EXPECT_FALSE(state.contains("running"));
  EXPECT_EQ(Int(state, "terminated.exitCode", -1), 0);
  EXPECT_EQ(Str(state, "terminated.startedAt"), Rfc3339(kNow));
}

TEST(ControllerChoice, MeansWhatKubeControllerManagersFlagMeans) {
  EXPECT_TRUE(IsChosen("deployment", {"*"}));
  EXPECT_FALSE(IsChosen("deployment", {"*", "-deployment"}));
  EXPECT_TRUE(IsChosen("deployment", {"deployment", "-deployment"}));
  EXPECT_FALSE(IsChosen("deployment", {"replicaset"}));
  EXPECT_TRUE(AnyChosen({"replicaset"}));
  EXPECT_FALSE(AnyChosen({}));
  EXPECT_EQ(CheckChoice({"*", "-endpoint"}), "");
  EXPECT_EQ(CheckChoice({"-no-such"}), "\"no-such\" is not in the list of known controllers");
}

}  // namespace
}  // namespace pintle::client::controllers
