// What waits until no member is older, in a rolling upgrade.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>

#include "tests/unit/server/kube/harness.h"

namespace pintle::server::kube::testing {
namespace {

TEST_F(FaceTest, NewKindsWaitForEveryMember) {
  for (const uint32_t level : {4U, 5U, 4U}) {
    member_.level = level;
    for (const char* path : {"/apis/certificates.k8s.io/v1/clustertrustbundles",
                             "/apis/certificates.k8s.io/v1/podcertificaterequests",
                             "/apis/resource.k8s.io/v1/devicetaintrules",
                             "/apis/storagemigration.k8s.io/v1/storageversionmigrations"})
      Must(level == 5 ? 200 : 404, "GET", path);
    EXPECT_EQ(Do("GET", "/apis")->body().find("storagemigration") != std::string::npos, level == 5);
  }
}

TEST_F(FaceTest, ANewFieldWaitsForEveryMemberUnlessTheObjectHasIt) {
  const auto with_volume = [](const std::string& name) {
    Json deployment = Deployment(name);
    deployment["spec"]["template"]["spec"]["volumes"] = Json::parse(R"([{"name":"v","projected":{
      "sources":[{"podCertificate":{"signerName":"example.com/s","keyType":"ED25519",
      "credentialBundlePath":"b"}}]}}])");
    return deployment;
  };
  const auto has_field = [](const Json& object) {
    return object["spec"].dump().find("podCertificate") != std::string::npos;
  };
  EXPECT_TRUE(has_field(Must(201, "POST", kDeployments, with_volume("before"))));
  member_.level = 4;
  const auto created = Do("POST", kDeployments, with_volume("during"));
  EXPECT_FALSE(has_field(created->json()));
  EXPECT_THAT(std::string(created->headers().Get("warning")),
              ::testing::HasSubstr("podCertificate"));
  Json copy = with_volume("copy");
  copy["kind"] = "ReplicaSet";
  copy["metadata"]["ownerReferences"] = Json::parse(
      R"([{"apiVersion":"apps/v1","kind":"Deployment","name":"before","uid":"u","controller":true}])");
  EXPECT_TRUE(has_field(Must(201, "POST", "/apis/apps/v1/namespaces/default/replicasets", copy)));
  EXPECT_TRUE(has_field(
      Patch(200, std::string(kDeployments) + "/before", "merge", {{"spec", {{"replicas", 1}}}})));
}

}  // namespace
}  // namespace pintle::server::kube::testing
