// Updates that differ from the stored object only in what is empty, or in what admission adds.
#include "tests/unit/server/kube/harness.h"

namespace pintle::server::kube::testing {
namespace {

using ::testing::HasSubstr;

TEST_F(FaceTest, ASuspendedJobMayChangeOnlyWhereItRuns) {
  const std::string jobs = "/apis/batch/v1/namespaces/default/jobs";
  Must(201, "POST", jobs, Json::parse(R"({"metadata":{"name":"j"},"spec":{"suspend":true,"template":
      {"spec":{"restartPolicy":"Never","containers":[{"name":"c","image":"i"}]}}}})"));
  const auto change = [&](int status, const char* spec) {
    Patch(status, jobs + "/j", "merge", {{"spec", {{"template", {{"spec", Json::parse(spec)}}}}}});
  };
  change(200, R"({"nodeSelector":{"a":"b"}})");
  change(200, R"({"affinity":{"nodeAffinity":{}}})");
  change(200, R"({"affinity":null,"volumes":[]})");
  change(422, R"({"affinity":{"podAffinity":{}}})");
  change(422, R"({"dnsConfig":{}})");
}

TEST_F(FaceTest, TheCreatorOfAPodOwnsNothingThatAdmissionAdds) {
  const Json pod = Must(201, "POST", "/api/v1/namespaces/default/pods", Json::parse(R"({
      "metadata":{"name":"p"},"spec":{"containers":[{"name":"c","image":"i"}]}})"));
  EXPECT_EQ(pod["spec"]["tolerations"].size(), 2);
  EXPECT_EQ(pod["spec"]["serviceAccountName"], "default");
  const Json tolerant = Must(201, "POST", "/api/v1/namespaces/default/pods", Json::parse(R"({
      "metadata":{"name":"q"},"spec":{"containers":[{"name":"c","image":"i"}],
      "tolerations":[{"operator":"Exists"}]}})"));
  EXPECT_EQ(tolerant["spec"]["tolerations"].size(), 1);
  const Json& owned = pod["metadata"]["managedFields"][0]["fieldsV1"]["f:spec"];
  EXPECT_FALSE(owned.contains("f:tolerations") || owned.contains("f:serviceAccountName"));
}

TEST_F(FaceTest, AClaimGrowsOnlyIfItsClassAllowsIt) {
  const std::string claims = "/api/v1/namespaces/default/persistentvolumeclaims";
  const std::string classes = "/apis/storage.k8s.io/v1/storageclasses";
  Must(201, "POST", classes, {{"metadata", {{"name", "s"}}}, {"provisioner", "example.com/p"}});
  Must(201, "POST", claims, Json::parse(R"({"metadata":{"name":"c"},"spec":{"storageClassName":"s",
      "accessModes":["ReadWriteOnce"],"resources":{"requests":{"storage":"1Gi"}}}})"));
  Patch(200, claims + "/c/status", "merge", {{"status", {{"phase", "Bound"}}}});
  const Json larger = Json::parse(R"({"spec":{"resources":{"requests":{"storage":"2Gi"}}}})");
  EXPECT_THAT(Patch(403, claims + "/c", "merge", larger).value("message", ""),
              HasSubstr("must support resize"));
  Patch(200, classes + "/s", "merge", {{"allowVolumeExpansion", true}});
  Patch(200, claims + "/c", "merge", larger);
}

TEST_F(FaceTest, AnUpdateKeepsWhatItsWriterNeedNotKnow) {
  const std::string claims = std::string(kDefault) + "persistentvolumeclaims";
  const Json claim = Must(201, "POST", claims, Json::parse(R"({"metadata":{"name":"c"},"spec":{
      "accessModes":["ReadWriteOnce"],"resources":{"requests":{"storage":"1Gi"}},
      "dataSourceRef":{"apiGroup":"g","kind":"K","name":"a"}}})"));
  for (const char* name : {"dataSource", "dataSourceRef"})
    EXPECT_EQ(Patch(200, claims + "/c", "merge", {{"spec", {{name, nullptr}}}})["spec"],
              claim["spec"]);
  const std::string sets = "/apis/apps/v1/namespaces/default/statefulsets";
  Json set = Deployment("s");
  set["kind"] = "StatefulSet";
  EXPECT_EQ(Must(201, "POST", sets, set)["spec"]["serviceName"], "");
  const Json replaced = Must(200, "PUT", sets + "/s", set);
  EXPECT_EQ(replaced["spec"]["serviceName"], "");
  EXPECT_EQ(replaced["metadata"]["generation"], 1);
}

}  // namespace
}  // namespace pintle::server::kube::testing
