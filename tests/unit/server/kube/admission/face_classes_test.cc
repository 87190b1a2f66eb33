// What objects get from the classes that they name, or that are the default.
#include "tests/unit/server/kube/harness.h"

namespace pintle::server::kube::testing {
namespace {

constexpr char kPriorityClasses[] = "/apis/scheduling.k8s.io/v1/priorityclasses";
constexpr char kRuntimeClasses[] = "/apis/node.k8s.io/v1/runtimeclasses";
constexpr char kIngresses[] = "/apis/networking.k8s.io/v1/namespaces/default/ingresses";
constexpr char kClaims[] = "/api/v1/namespaces/default/persistentvolumeclaims";

class ClassesTest : public FaceTest {
 protected:
  Json PodWith(const std::string& name, const Json& spec) {
    Json pod = Pod(name);
    pod["spec"].update(spec);
    return pod;
  }
  std::string Refusal(const Json& spec) {
    return Must(403, "POST", kPods, PodWith("p", spec)).value("message", "");
  }
  void Default(const std::string& path, const std::string& name, const std::string& annotation,
               Json object) {
    object["metadata"] = {{"name", name}, {"annotations", {{annotation, "true"}}}};
    Must(201, "POST", path, object);
  }
};

TEST_F(ClassesTest, APodHasThePriorityOfItsClass) {
  Must(201, "POST", kPriorityClasses,
       {{"metadata", {{"name", "high"}}}, {"value", 1000}, {"preemptionPolicy", "Never"}});
  const Json pod = Must(201, "POST", kPods, PodWith("a", {{"priorityClassName", "high"}}));
  EXPECT_EQ(pod["spec"]["priority"], 1000);
  EXPECT_EQ(pod["spec"]["preemptionPolicy"], "Never");
  const Json critical =
      Must(201, "POST", kPods, PodWith("b", {{"priorityClassName", "system-node-critical"}}));
  EXPECT_EQ(critical["spec"]["priority"], 2'000'001'000);

  EXPECT_EQ(Refusal({{"priorityClassName", "x"}}),
            "pods \"p\" is forbidden: no PriorityClass with name x was found");
  EXPECT_EQ(Refusal({{"priority", 5}}),
            "pods \"p\" is forbidden: the integer value of priority (5) must not be provided in "
            "pod spec; priority admission controller computed 0 from the given PriorityClass name");
  EXPECT_EQ(
      Refusal({{"preemptionPolicy", "Never"}}),
      "pods \"p\" is forbidden: the string value of PreemptionPolicy (Never) must not be "
      "provided in pod spec; priority admission controller computed PreemptLowerPriority from "
      "the given PriorityClass name");
}

TEST_F(ClassesTest, PodsWithoutAClassHaveTheGlobalDefault) {
  const Json none = Must(201, "POST", kPods, Pod("none"));
  EXPECT_EQ(none["spec"]["priority"], 0);
  EXPECT_EQ(none["spec"]["preemptionPolicy"], "PreemptLowerPriority");
  EXPECT_FALSE(none["spec"].contains("priorityClassName"));
  const auto make = [](const char* name) {
    return Json{{"metadata", {{"name", name}}}, {"value", 7}, {"globalDefault", true}};
  };
  Must(201, "POST", kPriorityClasses, make("usual"));
  const Json pod = Must(201, "POST", kPods, Pod("p"));
  EXPECT_EQ(pod["spec"]["priority"], 7);
  EXPECT_EQ(pod["spec"]["priorityClassName"], "usual");
  EXPECT_EQ(Must(403, "POST", kPriorityClasses, make("other"))["message"],
            "priorityclasses.scheduling.k8s.io \"other\" is forbidden: PriorityClass usual is "
            "already marked as default. Only one default can exist");
  // Who sends a pod again need not know what it got.
  const Json again = Pod("none", {{"a", "b"}});
  EXPECT_EQ(Must(200, "PUT", std::string(kPods) + "/none", again)["spec"]["priority"], 0);
}

TEST_F(ClassesTest, ARuntimeClassBringsOverheadAndScheduling) {
  EXPECT_EQ(Refusal({{"runtimeClassName", "kata"}}),
            "pods \"p\" is forbidden: pod rejected: RuntimeClass \"kata\" not found");
  const Json toleration = {{"key", "kata"}, {"operator", "Exists"}};
  Must(201, "POST", kRuntimeClasses,
       {{"metadata", {{"name", "kata"}}},
        {"handler", "kata"},
        {"overhead", {{"podFixed", {{"memory", "64Mi"}}}}},
        {"scheduling",
         {{"nodeSelector", {{"vm", "yes"}}}, {"tolerations", Json::array({toleration})}}}});
  const Json pod =
      Must(201, "POST", kPods,
           PodWith("a", {{"runtimeClassName", "kata"}, {"nodeSelector", {{"a", "b"}}}}));
  EXPECT_EQ(pod["spec"]["overhead"], Json({{"memory", "64Mi"}}));
  EXPECT_EQ(pod["spec"]["nodeSelector"], Json({{"a", "b"}, {"vm", "yes"}}));
  EXPECT_EQ(pod["spec"]["tolerations"].back(), toleration);
  EXPECT_EQ(Refusal({{"runtimeClassName", "kata"}, {"nodeSelector", {{"vm", "no"}}}}),
            "pods \"p\" is forbidden: conflict: runtimeClass.scheduling.nodeSelector[vm] = yes; "
            "pod.spec.nodeSelector[vm] = no");
  EXPECT_EQ(Refusal({{"runtimeClassName", "kata"}, {"overhead", {{"memory", "1Mi"}}}}),
            "pods \"p\" is forbidden: pod rejected: Pod's Overhead doesn't match RuntimeClass's "
            "defined Overhead");
  EXPECT_EQ(Refusal({{"overhead", {{"memory", "1Mi"}}}}),
            "pods \"p\" is forbidden: pod rejected: Pod Overhead set without corresponding "
            "RuntimeClass defined Overhead");
}

TEST_F(ClassesTest, ClaimsAndIngressesGetTheNewestDefault) {
  const auto claim = [](const char* name) {
    return Json{{"metadata", {{"name", name}}},
                {"spec",
                 {{"accessModes", {"ReadWriteOnce"}},
                  {"resources", {{"requests", {{"storage", "1Gi"}}}}}}}};
  };
  EXPECT_FALSE(Must(201, "POST", kClaims, claim("a"))["spec"].contains("storageClassName"));
  const char* storage = "/apis/storage.k8s.io/v1/storageclasses";
  const char* of_storage = "storageclass.kubernetes.io/is-default-class";
  Default(storage, "old", of_storage, {{"provisioner", "a.b/c"}});
  now_ += absl::Minutes(1);
  Default(storage, "new", of_storage, {{"provisioner", "a.b/c"}});
  EXPECT_EQ(Must(201, "POST", kClaims, claim("b"))["spec"]["storageClassName"], "new");
  Json without = claim("c");
  without["spec"]["storageClassName"] = "";
  EXPECT_EQ(Must(201, "POST", kClaims, without)["spec"]["storageClassName"], "");

  Default("/apis/networking.k8s.io/v1/ingressclasses", "web",
          "ingressclass.kubernetes.io/is-default-class", {{"spec", {{"controller", "a.b/c"}}}});
  const Json backend = {{"service", {{"name", "s"}, {"port", {{"number", 80}}}}}};
  const Json ingress = {{"metadata", {{"name", "i"}}}, {"spec", {{"defaultBackend", backend}}}};
  EXPECT_EQ(Must(201, "POST", kIngresses, ingress)["spec"]["ingressClassName"], "web");
}

TEST_F(ClassesTest, NewObjectsAreMarkedWhereControllersTakeTheMarksOff) {
  const Json by_default = Must(201, "POST", "/api/v1/nodes", {{"metadata", {{"name", "plain"}}}});
  EXPECT_FALSE(by_default["spec"].contains("taints"));
  KubeOptions options;
  options.enabled_admission_plugins = {"StorageObjectInUseProtection", "TaintNodesByCondition"};
  Start(std::move(options));
  const Json claim = Must(201, "POST", kClaims,
                          {{"metadata", {{"name", "a"}}},
                           {"spec",
                            {{"accessModes", {"ReadWriteOnce"}},
                             {"resources", {{"requests", {{"storage", "1Gi"}}}}}}}});
  EXPECT_EQ(claim["metadata"]["finalizers"], Json::array({"kubernetes.io/pvc-protection"}));
  const Json node = Must(201, "POST", "/api/v1/nodes", {{"metadata", {{"name", "n"}}}});
  EXPECT_EQ(node["spec"]["taints"],
            Json::array({{{"key", "node.kubernetes.io/not-ready"}, {"effect", "NoSchedule"}}}));
}

}  // namespace
}  // namespace pintle::server::kube::testing
