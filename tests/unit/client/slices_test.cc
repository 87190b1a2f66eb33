// EndpointSlices: what is in them, and how few writes a change costs.
#include <algorithm>
#include <set>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "client/controllers/endpoints/slices_reconcile.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"

namespace pintle::client::controllers {
namespace {

Json ServiceOfWeb() {
  return *Parse(R"({"metadata":{"name":"web","namespace":"d","uid":"s1","labels":{"team":"a"}},
      "spec":{"clusterIP":"10.96.0.7","selector":{"app":"web"},
              "ports":[{"name":"http","port":80,"targetPort":"web","protocol":"TCP"}]}})");
}

ObjectPtr WebPod(int number, bool ready = true) {
  Json pod = *Parse(R"({"metadata":{"namespace":"d"},"spec":{"nodeName":"n1","containers":[
      {"name":"c","ports":[{"name":"web","containerPort":8080}]}]},"status":{"phase":"Running"}})");
  pod["metadata"]["name"] = absl::StrCat("web-", number);
  pod["metadata"]["uid"] = absl::StrCat("p", number);
  pod["status"]["podIP"] = absl::StrCat("10.1.", number / 250, ".", number % 250 + 1);
  pod["status"]["conditions"] =
      Json::array({{{"type", "Ready"}, {"status", ready ? "True" : "False"}}});
  return std::make_shared<const Json>(std::move(pod));
}

// A store of slices that carries out what is decided.
class SliceStore {
 public:
  // How many writes it took.
  size_t Settle(const SliceSource& source) {
    const std::vector<Action> actions = ReconcileSlices(source, slices);
    for (const Action& action : actions) Do(action.request);
    return actions.size();
  }
  size_t Settle(const Json& service, const std::vector<ObjectPtr>& pods) {
    return Settle(SlicesFromPods(service, pods, [](std::string_view node) {
      return node == "n1" ? std::string("z1") : std::string();
    }));
  }
  std::vector<size_t> sizes() const {
    std::vector<size_t> sizes;
    for (const ObjectPtr& slice : slices) sizes.push_back(Array(*slice, "endpoints").size());
    std::sort(sizes.begin(), sizes.end());
    return sizes;
  }
  std::set<std::string> addresses() const {
    std::set<std::string> all;
    for (const ObjectPtr& slice : slices) {
      for (const Json& endpoint : Array(*slice, "endpoints")) {
        const std::string address = endpoint["addresses"][0];
        EXPECT_TRUE(all.insert(address).second) << address << " is there twice";
      }
    }
    return all;
  }

  std::vector<ObjectPtr> slices;

 private:
  void Do(const ApiRequest& request) {
    const std::string name = request.path.substr(request.path.rfind('/') + 1);
    const auto at = std::find_if(slices.begin(), slices.end(),
                                 [&](const ObjectPtr& each) { return Name(*each) == name; });
    if (request.method == "POST") {
      Json made = request.body;
      made["metadata"]["uid"] = absl::StrCat("slice-", ++made_);
      for (const ObjectPtr& each : slices) EXPECT_NE(Name(*each), Name(made));
      slices.push_back(std::make_shared<const Json>(std::move(made)));
      return;
    }
    ASSERT_NE(at, slices.end()) << request.method << " " << name;
    if (request.method == "DELETE") {
      slices.erase(at);
    } else {
      EXPECT_EQ(At(request.body, "addressType"), At(**at, "addressType"));
      *at = std::make_shared<const Json>(request.body);
    }
  }

  int made_ = 0;
};

std::vector<ObjectPtr> WebPods(int from, int to) {
  std::vector<ObjectPtr> pods;
  for (int i = from; i < to; ++i) pods.push_back(WebPod(i));
  return pods;
}

TEST(Slices, SayWhoseTheyAreAndWhatIsBehindThem) {
  SliceStore store;
  EXPECT_EQ(store.Settle(ServiceOfWeb(), {WebPod(1)}), 1u);
  const Json& slice = *store.slices.at(0);
  EXPECT_EQ(Str(slice, "addressType"), "IPv4");
  EXPECT_EQ(At(slice, "metadata.labels"), *Parse(R"({"team":"a","kubernetes.io/service-name":"web",
                "endpointslice.kubernetes.io/managed-by":"endpointslice-controller.k8s.io"})"));
  EXPECT_EQ(Str(ControllerRef(slice), "kind"), "Service");
  EXPECT_EQ(Str(ControllerRef(slice), "uid"), "s1");
  EXPECT_EQ(slice["ports"], *Parse(R"([{"name":"http","port":8080,"protocol":"TCP"}])"));
  EXPECT_EQ(slice["endpoints"][0], *Parse(R"({"addresses":["10.1.0.2"],"nodeName":"n1","zone":"z1",
      "conditions":{"ready":true,"serving":true,"terminating":false},
      "targetRef":{"kind":"Pod","namespace":"d","name":"web-1","uid":"p1"}})"));
}

TEST(Slices, TellWhoServesAndWhoIsOnTheWayOut) {
  Json leaving = *WebPod(1);
  leaving["metadata"]["deletionTimestamp"] = "2026-01-01T00:00:00Z";
  Json done = *WebPod(2);
  done["status"]["phase"] = "Succeeded";
  const std::vector<ObjectPtr> pods = {std::make_shared<const Json>(leaving), WebPod(3, false),
                                       std::make_shared<const Json>(done)};
  SliceStore store;
  store.Settle(ServiceOfWeb(), pods);
  Json conditions = Json::object();
  for (const Json& endpoint : (*store.slices.at(0))["endpoints"])
    conditions[std::string(Str(endpoint, "targetRef.name"))] = endpoint["conditions"];
  EXPECT_EQ(conditions, *Parse(R"({"web-1":{"ready":false,"serving":true,"terminating":true},
      "web-3":{"ready":false,"serving":false,"terminating":false}})"));
  Json patient = ServiceOfWeb();
  patient["spec"]["publishNotReadyAddresses"] = true;
  EXPECT_EQ(store.Settle(patient, pods), 1u);
  for (const Json& endpoint : (*store.slices.at(0))["endpoints"])
    EXPECT_TRUE(Bool(endpoint, "conditions.ready"));
}

TEST(Slices, HoldAtMostAHundredAndChangeOneByOne) {
  SliceStore store;
  std::vector<ObjectPtr> pods = WebPods(0, 250);
  EXPECT_EQ(store.Settle(ServiceOfWeb(), pods), 3u);
  EXPECT_EQ(store.sizes(), (std::vector<size_t>{50, 100, 100}));
  EXPECT_EQ(store.addresses().size(), 250u);
  EXPECT_EQ(store.Settle(ServiceOfWeb(), pods), 0u) << "nothing changed";
  pods.erase(pods.begin());
  EXPECT_EQ(store.Settle(ServiceOfWeb(), pods), 1u);
  pods.push_back(WebPod(900));
  EXPECT_EQ(store.Settle(ServiceOfWeb(), pods), 1u);
  pods.erase(pods.begin());
  pods.push_back(WebPod(901));
  EXPECT_EQ(store.Settle(ServiceOfWeb(), pods), 1u) << "one came where another went";
  EXPECT_EQ(store.addresses().size(), 250u);
}

TEST(Slices, AreReusedWhenThePortsChange) {
  SliceStore store;
  store.Settle(ServiceOfWeb(), WebPods(0, 3));
  Json moved = ServiceOfWeb();
  moved["spec"]["ports"][0]["targetPort"] = 9090;
  EXPECT_EQ(store.Settle(moved, WebPods(0, 3)), 1u);
  ASSERT_EQ(store.slices.size(), 1u);
  EXPECT_EQ(Int((*store.slices[0])["ports"][0], "port"), 9090);
  EXPECT_EQ(Str(ControllerRef(*store.slices[0]), "uid"), "s1");
}

TEST(Slices, OneIsLeftWhenNothingIsBehindTheService) {
  SliceStore store;
  EXPECT_EQ(store.Settle(ServiceOfWeb(), {}), 1u);
  EXPECT_EQ(store.Settle(ServiceOfWeb(), {}), 0u);
  EXPECT_EQ(store.Settle(ServiceOfWeb(), {WebPod(1)}), 1u);
  EXPECT_EQ(store.sizes(), (std::vector<size_t>{1}));
  EXPECT_EQ(store.Settle(ServiceOfWeb(), {}), 1u);
  EXPECT_EQ(store.sizes(), (std::vector<size_t>{0}));
}

TEST(Slices, OfAnEarlierServiceOfThatNameGo) {
  SliceStore store;
  store.Settle(ServiceOfWeb(), {WebPod(1)});
  Json anew = ServiceOfWeb();
  anew["metadata"]["uid"] = "s2";
  EXPECT_EQ(store.Settle(anew, {WebPod(1)}), 2u);
  ASSERT_EQ(store.slices.size(), 1u);
  EXPECT_EQ(Str(ControllerRef(*store.slices[0]), "uid"), "s2");
}

TEST(Slices, HeadlessServicesNeedNoPorts) {
  Json headless = ServiceOfWeb();
  headless["spec"]["clusterIP"] = "None";
  headless["spec"].erase("ports");
  SliceStore store;
  store.Settle(headless, {WebPod(1)});
  const Json& slice = *store.slices.at(0);
  EXPECT_EQ(slice["ports"], Json::array());
  EXPECT_EQ(slice["endpoints"].size(), 1u);
  EXPECT_TRUE(At(slice, "metadata.labels").contains("service.kubernetes.io/headless"));
}

TEST(Slices, MirrorWhatSomebodyWroteIntoEndpoints) {
  const Json endpoints = *Parse(R"({"metadata":{"name":"db","namespace":"d","uid":"e1"},"subsets":[
      {"addresses":[{"ip":"192.0.2.1"},{"ip":"2001:DB8:0::1"},{"ip":"::1.2.3.4"}],
       "notReadyAddresses":[{"ip":"192.0.2.2","nodeName":"n"}],
       "ports":[{"port":5432,"protocol":"TCP"}]}]})");
  EXPECT_TRUE(IsMirrored(endpoints));
  SliceStore store;
  EXPECT_EQ(store.Settle(SlicesFromEndpoints(endpoints)), 2u) << "one for each family";
  EXPECT_EQ(store.Settle(SlicesFromEndpoints(endpoints)), 0u);
  EXPECT_EQ(store.addresses(),
            (std::set<std::string>{"192.0.2.1", "192.0.2.2", "2001:db8::1", "::102:304"}));
  EXPECT_EQ(Str(ControllerRef(*store.slices[0]), "kind"), "Endpoints");
  Json emptied = endpoints;
  emptied["subsets"] = Json::array();
  store.Settle(SlicesFromEndpoints(emptied));
  EXPECT_TRUE(store.slices.empty());
  Json skipped = endpoints;
  skipped["metadata"]["labels"] = {{"endpointslice.kubernetes.io/skip-mirror", "true"}};
  EXPECT_FALSE(IsMirrored(skipped));
}

}  // namespace
}  // namespace pintle::client::controllers
