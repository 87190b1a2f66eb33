// Evictions and what disruption budgets say to them; requests that only a node could answer.
#include "object/model/codec/protobuf_objects.h"
#include "tests/unit/server/kube/harness.h"

namespace pintle::server::kube::testing {
namespace {

using ::testing::HasSubstr;

constexpr char kBudgets[] = "/apis/policy/v1/namespaces/default/poddisruptionbudgets";

class EvictionTest : public FaceTest {
 protected:
  // A pod of app x that runs on node n.
  void MakePod(const std::string& name, bool ready = true, const std::string& phase = "Running") {
    Json pod = Pod(name, {{"app", "x"}});
    pod["spec"]["nodeName"] = "n";
    Must(201, "POST", kPods, pod);
    pod["status"] = {
        {"phase", phase},
        {"conditions", Json::array({{{"type", "Ready"}, {"status", ready ? "True" : "False"}}})}};
    Must(200, "PUT", StrCatPods(name, "/status"), pod);
  }

  void MakeBudget(const std::string& name, const Json& status, const Json& more = Json::object()) {
    Json spec = {{"minAvailable", 1}, {"selector", {{"matchLabels", {{"app", "x"}}}}}};
    spec.update(more);
    Json budget =
        Must(201, "POST", kBudgets, {{"metadata", {{"name", name}}}, {"spec", std::move(spec)}});
    budget["status"] = status;
    budget["status"]["observedGeneration"] = budget["metadata"]["generation"];
    Must(200, "PUT", std::string(kBudgets) + "/" + name + "/status", budget);
  }
  static Json Allows(int disruptions) {
    return {{"disruptionsAllowed", disruptions},
            {"currentHealthy", 1 + disruptions},
            {"desiredHealthy", 1},
            {"expectedPods", 3}};
  }

  Json Evict(int status, const std::string& name, const std::string& query = "",
             const Json& options = nullptr, const char* version = "policy/v1") {
    Json body = {{"kind", "Eviction"},
                 {"apiVersion", version},
                 {"metadata", {{"name", name}, {"namespace", "default"}}}};
    if (!options.is_null()) body["deleteOptions"] = options;
    return Must(status, "POST", StrCatPods(name, "/eviction") + query, body);
  }
  static std::string StrCatPods(const std::string& name, const std::string& rest) {
    return std::string(kPods) + "/" + name + rest;
  }
  bool IsLeaving(const std::string& name) {
    return Must(200, "GET", StrCatPods(name, ""))["metadata"].contains("deletionTimestamp");
  }
  Json BudgetStatus(const std::string& name) {
    return Must(200, "GET", std::string(kBudgets) + "/" + name)["status"];
  }
};

TEST_F(EvictionTest, DeletesWhatNoBudgetCovers) {
  MakePod("a");
  const Json answer = Evict(201, "a");
  EXPECT_EQ(answer["kind"], "Status");
  EXPECT_EQ(answer["status"], "Success");
  EXPECT_EQ(answer["code"], 201);
  const Json pod = Must(200, "GET", StrCatPods("a", ""));
  EXPECT_TRUE(pod["metadata"].contains("deletionTimestamp"));
  EXPECT_EQ(pod["status"]["conditions"].back()["type"], "DisruptionTarget");
  EXPECT_EQ(pod["status"]["conditions"].back()["reason"], "EvictionByEvictionAPI");
  Evict(201, "a");  // it is on its way
  Evict(404, "b");
}

TEST_F(EvictionTest, TakesProtobuf) {
  MakePod("a");
  const auto body =
      EncodeProtobuf(BuiltInSchema(), {{"kind", "Eviction"},
                                       {"apiVersion", "policy/v1"},
                                       {"metadata", {{"name", "a"}}},
                                       {"deleteOptions", {{"gracePeriodSeconds", 3}}}});
  ASSERT_TRUE(body.ok()) << body.status();
  const auto exchange = Begin("POST", StrCatPods("a", "/eviction"), *body,
                              {{"content-type", "application/vnd.kubernetes.protobuf"}});
  executor_.Run();
  EXPECT_EQ(exchange->status(), 201) << exchange->body();
  EXPECT_EQ(Must(200, "GET", StrCatPods("a", ""))["metadata"]["deletionGracePeriodSeconds"], 3);
}

TEST_F(EvictionTest, SpendsTheBudgetInTheSameWrite) {
  for (const char* name : {"a", "b", "c"}) MakePod(name);
  MakeBudget("x", Allows(2));
  Evict(201, "a", "", {{"gracePeriodSeconds", 7}}, "policy/v1beta1");
  EXPECT_EQ(Must(200, "GET", StrCatPods("a", ""))["metadata"]["deletionGracePeriodSeconds"], 7);
  Json status = BudgetStatus("x");
  EXPECT_EQ(status["disruptionsAllowed"], 1);
  EXPECT_EQ(status["disruptedPods"], (Json{{"a", "2023-11-14T22:13:20Z"}}));
  Evict(201, "b");
  status = BudgetStatus("x");
  EXPECT_EQ(status["disruptionsAllowed"], 0);
  EXPECT_EQ(status["conditions"][0]["reason"], "InsufficientPods");
  status["currentHealthy"] = 1;

  const Json refused = Evict(429, "c");
  EXPECT_EQ(refused["reason"], "TooManyRequests");
  EXPECT_EQ(refused["message"],
            "Cannot evict pod as it would violate the pod's disruption budget.");
  EXPECT_EQ(refused["details"]["causes"][0]["reason"], "DisruptionBudget");
  EXPECT_FALSE(IsLeaving("c"));
  EXPECT_EQ(BudgetStatus("x")["disruptedPods"].size(), 2u);
}

TEST_F(EvictionTest, SaysWhyNotNow) {
  MakePod("a");
  MakeBudget("x", {{"disruptionsAllowed", 0},
                   {"currentHealthy", 1},
                   {"desiredHealthy", 2},
                   {"expectedPods", 2}});
  EXPECT_EQ(Evict(429, "a")["details"]["causes"][0]["message"],
            "The disruption budget x needs 2 healthy pods and has 1 currently");
  Json budget = Must(200, "GET", std::string(kBudgets) + "/x");
  budget["spec"]["minAvailable"] = 0;
  Must(200, "PUT", std::string(kBudgets) + "/x", budget);
  const Json unseen = Evict(429, "a");
  EXPECT_EQ(unseen["details"]["causes"][0]["message"],
            "The disruption budget x is still being processed by the server.");
  EXPECT_EQ(unseen["details"]["retryAfterSeconds"], 10);
  MakeBudget("y", Allows(1));
  const Json both = Evict(500, "a");
  EXPECT_EQ(both["message"],
            "This pod has more than one PodDisruptionBudget, which the eviction subresource does "
            "not support.");
  EXPECT_FALSE(IsLeaving("a"));
}

TEST_F(EvictionTest, WhatDoesNotServeGoesAnyway) {
  MakeBudget("x", Allows(0));
  MakePod("done", false, "Succeeded");
  MakePod("pending", false, "Pending");
  Evict(201, "done");
  Must(404, "GET", StrCatPods("done", ""));
  Evict(201, "pending");
  EXPECT_TRUE(IsLeaving("pending"));
  // Not ready, and enough others are.
  MakePod("sick", false);
  Evict(201, "sick");
  EXPECT_FALSE(BudgetStatus("x").contains("disruptedPods"));
}

TEST_F(EvictionTest, UnreadyPodsWaitForAHealthyBudgetUnlessItIsWaived) {
  const Json short_of_pods = {
      {"disruptionsAllowed", 0}, {"currentHealthy", 0}, {"desiredHealthy", 1}, {"expectedPods", 2}};
  MakePod("sick", false);
  MakeBudget("x", short_of_pods);
  Evict(429, "sick");
  Must(200, "DELETE", std::string(kBudgets) + "/x");
  MakeBudget("x", short_of_pods, {{"unhealthyPodEvictionPolicy", "AlwaysAllow"}});
  Evict(201, "sick");
}

TEST_F(EvictionTest, TriesOutAndChecksWhatItIsTold) {
  MakePod("a");
  MakeBudget("x", Allows(1));
  Evict(201, "a", "?dryRun=All");
  Evict(201, "a", "", {{"dryRun", {"All"}}});
  EXPECT_FALSE(IsLeaving("a"));
  EXPECT_EQ(BudgetStatus("x")["disruptionsAllowed"], 1);
  Evict(409, "a", "", {{"preconditions", {{"uid", "another"}}}});
  EXPECT_EQ(BudgetStatus("x")["disruptionsAllowed"], 1) << "paid for nothing";
  const std::string url = StrCatPods("a", "/eviction");
  EXPECT_EQ(Must(400, "POST", url, {{"metadata", {{"name", "b"}}}})["message"],
            "name in URL does not match name in Eviction object");
  Must(400, "POST", url, {{"kind", "Pod"}, {"metadata", {{"name", "a"}}}});
  Must(405, "GET", url);
}

TEST_F(EvictionTest, IsShownWhereDrainLooksForIt) {
  const Json resources = Must(200, "GET", "/api/v1")["resources"];
  const auto found = std::find_if(resources.begin(), resources.end(),
                                  [](const Json& each) { return each["name"] == "pods/eviction"; });
  ASSERT_NE(found, resources.end());
  EXPECT_EQ((*found)["kind"], "Eviction");
  EXPECT_EQ((*found)["group"], "policy");
  EXPECT_EQ((*found)["version"], "v1");
}

TEST_F(EvictionTest, SimulatedPodsSayThatNothingIsBehindThem) {
  MakePod("a");
  const auto ask = [&](int status, const char* method, const char* what) {
    return Must(status, method, StrCatPods("a", what)).value("message", std::string());
  };
  EXPECT_EQ(ask(404, "GET", "/log?container=c"), "nodes \"n\" not found");
  Must(201, "POST", "/api/v1/nodes",
       {{"metadata", {{"name", "n"}, {"annotations", {{"pintle.dev/simulated", "true"}}}}}});
  EXPECT_EQ(ask(400, "GET", "/log"),
            "pod \"a\" has no logs: pods are simulated on node \"n\", which runs no containers");
  EXPECT_THAT(ask(400, "POST", "/exec?command=ls"), HasSubstr("cannot run commands in pod \"a\""));
  EXPECT_THAT(ask(400, "GET", "/attach"), HasSubstr("simulated"));
  EXPECT_THAT(ask(400, "POST", "/portforward"), HasSubstr("no port of pod \"a\" is open"));
  EXPECT_THAT(ask(400, "GET", "/proxy/"), HasSubstr("simulated"));
  Must(404, "GET", StrCatPods("b", "/log"));
  Must(201, "POST", kPods, Pod("nowhere"));
  EXPECT_EQ(Do("GET", StrCatPods("nowhere", "/log"))->body(), "");
  EXPECT_EQ(Must(400, "POST", StrCatPods("nowhere", "/exec"))["message"],
            "pod nowhere does not have a host assigned");
}

}  // namespace
}  // namespace pintle::server::kube::testing
