// What each kind uses. The usage that writes keep must equal that of a new count.
#include "object/text.h"
#include "tests/unit/server/kube/harness.h"

namespace pintle::server::kube::testing {
namespace {

class QuotaEvaluatorTest : public FaceTest {
 protected:
  static std::string Path(const std::string& rest) {
    return (rest.starts_with("resourceclaims") ? "/apis/resource.k8s.io/v1/namespaces/default/"
                                               : kDefault) +
           rest;
  }
  Json Make(const std::string& plural, const std::string& name, const std::string& spec,
            int status = 201, Json metadata = {}) {
    metadata["name"] = name;
    return Must(status, "POST", Path(plural),
                {{"metadata", metadata}, {"spec", Json::parse(spec)}});
  }
  Json MakePod(const std::string& name, const std::string& limits, int status = 201,
               const std::string& more = R"("nodeName":"n")") {
    return Make(
        "pods", name,
        StrCat("{", more, R"(,"containers":[{"name":"c","image":"i","resources":{"limits":{)",
               limits, "}}}]}"),
        status);
  }
  void MakeDeviceClaim(const std::string& name, int count, int status, const Json& pod = nullptr) {
    Json metadata;
    if (!pod.is_null()) {
      metadata =
          Json::parse(R"({"annotations":{"resource.kubernetes.io/extended-resource-claim":"true"},
          "ownerReferences":[{"apiVersion":"v1","kind":"Pod","controller":true}]})");
      for (const char* field : {"name", "uid"})
        metadata["ownerReferences"][0][field] = pod["metadata"][field];
    }
    Make("resourceclaims", name,
         StrCat(
             R"({"devices":{"requests":[{"name":"r","exactly":{"deviceClassName":"fpga","count":)",
             count, "}}]}}"),
         status, metadata);
  }
  void MakeDeviceClass() {
    Must(201, "POST", "/apis/resource.k8s.io/v1/deviceclasses",
         {{"metadata", {{"name", "fpga"}}}, {"spec", {{"extendedResourceName", "a.test/fpga"}}}});
  }
  void Limit(const std::string& name, const std::string& amount, Json spec = {}) {
    spec["hard"][limited_ = name] = amount;
    Make("resourcequotas", "q", spec.dump());
  }
  void Report(const std::string& object, const std::string& status) {
    Patch(200, Path(object + "/status"), "merge", {{"status", Json::parse(status)}});
  }
  Json Used() { return Must(200, "GET", Path("resourcequotas/q"))["status"]["used"][limited_]; }
  Json Recounted() {
    Patch(200, Path("resourcequotas/q"), "merge",
          {{"metadata", {{"labels", {{"count", StrCat(++counts_)}}}}}});
    return Used();
  }
  void ExpectUsed(const char* amount) {
    EXPECT_EQ(Used(), amount);
    EXPECT_EQ(Recounted(), amount);
  }

  std::string limited_;
  int counts_ = 0;
};

TEST_F(QuotaEvaluatorTest, OverduePodIsReleasedOnceWhetherOrNotACountHasSeenIt) {
  Limit("pods", "1");
  for (const bool is_counted : {false, true}) {
    MakePod("lost", "");
    Must(200, "DELETE", Path("pods/lost?gracePeriodSeconds=40"));
    now_ += absl::Seconds(80);
    ExpectUsed("1");
    now_ += absl::Seconds(1);
    if (is_counted) {
      EXPECT_EQ(Recounted(), "0");
      MakePod("next", "");
      now_ -= absl::Seconds(5);  // another member's clock
      Report("pods/lost", R"({"phase":"Failed"})");
    }
    Must(200, "DELETE", Path("pods/lost?gracePeriodSeconds=0"));
    if (!is_counted) MakePod("next", "");
    MakePod("extra", "", 403);
    Must(200, "DELETE", Path("pods/next?gracePeriodSeconds=0"));
    EXPECT_EQ(ValueAt("/registry/pintle/quota-recounts/default/q"), "");
  }
}

TEST_F(QuotaEvaluatorTest, UncertainReleasesShareOneCountUntilTheQuotaSeemsFull) {
  Limit("pods", "3");
  for (const char* used : {"1", "2", "3", "1"}) {
    MakePod("brief", "");
    Must(200, "DELETE", Path("pods/brief?gracePeriodSeconds=2"));
    Report("pods/brief", R"({"phase":"Succeeded"})");
    Must(200, "DELETE", Path("pods/brief?gracePeriodSeconds=0"));
    EXPECT_EQ(Used(), used);
  }
  face_->KeepUp(executor_);
  for (int i = 0; i < 6; ++i) executor_.Advance(absl::Seconds(1));
  EXPECT_EQ(Used(), "0");
}

TEST_F(QuotaEvaluatorTest, KeeperReleasesAnOverduePodWithoutAnyWrite) {
  Limit("pods", "1");
  MakePod("lost", "");
  Must(200, "DELETE", Path("pods/lost"));
  now_ += absl::Minutes(2);
  face_->KeepUp(executor_);
  for (int i = 0; i < 6; ++i) executor_.Advance(absl::Seconds(1));
  EXPECT_EQ(Used(), "0");
}

TEST_F(QuotaEvaluatorTest, PodUsesTheLargestOfItsWantedAllocatedAndActualSums) {
  Limit("cpu", "8");
  Make("pods", "p", R"({"containers":[{"name":"a","image":"i","resources":{"requests":{"cpu":"2"}}},
      {"name":"b","image":"i","resources":{"requests":{"cpu":"5"}}}]})");
  const auto report = [&](int actual_a, int actual_b, int allocated_b) {
    Report("pods/p", StrCat(R"({"containerStatuses":[{"name":"a","resources":{"requests":{"cpu":)",
                            actual_a, R"(}}},{"name":"b","resources":{"requests":{"cpu":)",
                            actual_b, R"(}},"allocatedResources":{"cpu":)", allocated_b, "}}]}"));
  };
  report(5, 2, 2);
  ExpectUsed("7");
  report(4, 5, 5);
  ExpectUsed("9");
  report(2, 5, 8);
  ExpectUsed("10");
  report(2, 1, 1);
  Report("pods/p",
         R"({"conditions":[{"type":"PodResizePending","status":"True","reason":"Infeasible"}]})");
  ExpectUsed("3");
}

TEST_F(QuotaEvaluatorTest, PodThatEntersAScopeStatesItsResourcesUnlessItHasSomeAsAWhole) {
  Limit("memory", "1Gi", {{"scopes", {"Terminating"}}});
  MakePod("plain", "");
  MakePod("whole", "", 201, R"("resources":{"limits":{"cpu":"1"}})");
  const Json deadline = {{"spec", {{"activeDeadlineSeconds", 9}}}};
  Patch(403, Path("pods/plain"), "merge", deadline);
  Patch(200, Path("pods/whole"), "merge", deadline);
}

TEST_F(QuotaEvaluatorTest, VolumeClaimCountsWholeAllocatedBytesUnderEachOfItsClasses) {
  Limit("requests.storage", "20", Json::parse(R"({"scopeSelector":{"matchExpressions":[
      {"scopeName":"VolumeAttributesClass","operator":"NotIn","values":["cold"]}]}})"));
  Make("persistentvolumeclaims", "c", R"({"accessModes":["ReadWriteOnce"],
      "volumeAttributesClassName":"cold","resources":{"requests":{"storage":"10200m"}}})");
  ExpectUsed("0");
  Report("persistentvolumeclaims/c", R"({"currentVolumeAttributesClassName":"hot"})");
  ExpectUsed("11");
  Report("persistentvolumeclaims/c", R"({"allocatedResources":{"storage":"30"}})");
  ExpectUsed("30");
}

TEST_F(QuotaEvaluatorTest, PodsAndClaimsShareTheImplicitNameOfAClassEvenBeforeItExists) {
  Limit("requests.deviceclass.resource.kubernetes.io/fpga", "3");
  MakePod("p", R"("deviceclass.resource.kubernetes.io/fpga":2)");
  MakeDeviceClaim("c", 2, 403);
  MakeDeviceClaim("c", 1, 201);
  ExpectUsed("3");
}

TEST_F(QuotaEvaluatorTest, PodCoversOneClaimForItsExtendedResource) {
  MakeDeviceClass();
  Limit("requests.a.test/fpga", "4");
  const Json pod = MakePod("p", R"("a.test/fpga":3)");
  Json namesake = pod;
  namesake["metadata"]["uid"] = "other";
  MakeDeviceClaim("z", 3, 403, namesake);
  MakeDeviceClaim("z", 3, 201, pod);
  now_ += absl::Seconds(1);
  MakeDeviceClaim("later", 3, 403, pod);
  ExpectUsed("3");
  Report("pods/p", R"({"extendedResourceClaimStatus":{"resourceClaimName":"z","requestMappings":[
      {"containerName":"c","resourceName":"a.test/fpga","requestName":"r"}]}})");
  ExpectUsed("3");
  Must(200, "DELETE", Path("pods/p?gracePeriodSeconds=0"));
  MakeDeviceClaim("own", 2, 403);
  Must(200, "DELETE", Path("resourceclaims/z"));
  MakeDeviceClaim("own", 4, 201);
  ExpectUsed("4");
}

TEST_F(QuotaEvaluatorTest, ClaimFromBeforeItsClassReleasesNothingOfOthers) {
  Limit("requests.a.test/fpga", "2");
  MakeDeviceClaim("early", 2, 201);
  MakePod("p", R"("a.test/fpga":2)");
  MakeDeviceClass();
  Must(200, "DELETE", Path("resourceclaims/early"));
  MakeDeviceClaim("late", 1, 403);
}

}  // namespace
}  // namespace pintle::server::kube::testing
