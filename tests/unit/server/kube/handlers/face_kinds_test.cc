// Kinds with ways of their own, through the whole façade: several versions of the same objects,
// parts beside .status, objects that are not stored, and what is not there yet.
#include "tests/unit/object/model/kinds/certificate_requests.h"
#include "tests/unit/object/model/kinds/issued_certificate.h"
#include "tests/unit/server/kube/harness.h"

namespace pintle::server::kube::testing {
namespace {

using ::testing::HasSubstr;

constexpr const char* kEvents = "/api/v1/namespaces/default/events";
constexpr const char* kNewerEvents = "/apis/events.k8s.io/v1/namespaces/default/events";

Json NewEvent() {
  return Json::parse(R"({"metadata":{"name":"e"},"eventTime":"2023-11-14T22:13:10.000000Z",
      "type":"Normal","reason":"Scheduled","action":"Binding","note":"done",
      "reportingController":"default-scheduler","reportingInstance":"s-1",
      "regarding":{"kind":"Pod","namespace":"default","name":"p"}})");
}

TEST_F(FaceTest, VersionsAreTheSameObjects) {
  auto watch = Watch(std::string(kEvents) + "?watch=1");
  const Json made = Must(201, "POST", kNewerEvents, NewEvent());
  EXPECT_EQ(made["apiVersion"], "events.k8s.io/v1");
  EXPECT_EQ(made["note"], "done");
  const Json read = Must(200, "GET", std::string(kEvents) + "/e");
  EXPECT_EQ(read["apiVersion"], "v1");
  EXPECT_EQ(read["message"], "done");
  EXPECT_EQ(read["metadata"]["uid"], made["metadata"]["uid"]);
  const std::vector<Json> frames = watch->TakeFrames();
  ASSERT_EQ(frames.size(), 1U);
  EXPECT_EQ(frames[0]["object"]["involvedObject"]["name"], "p");

  Patch(200, std::string(kNewerEvents) + "/e", "strategic-merge",
        {{"series", {{"count", 2}, {"lastObservedTime", "2023-11-14T22:13:20.000000Z"}}}});
  EXPECT_EQ(Must(200, "GET", std::string(kEvents) + "/e")["series"]["count"], 2);
  const auto found = [&](const std::string& query) {
    return Must(200, "GET", std::string(kNewerEvents) + query)["items"].size();
  };
  EXPECT_EQ(found("?fieldSelector=regarding.name%3Dp"), 1U);
  EXPECT_EQ(found("?fieldSelector=regarding.name%3Dq"), 0U);
  const Json list = Must(200, "GET", kNewerEvents);
  EXPECT_EQ(list["apiVersion"], "events.k8s.io/v1");
  EXPECT_EQ(list["items"][0]["note"], "done");
}

// kube-controller-manager 1.20 writes what it observed in the form of autoscaling/v1.
TEST_F(FaceTest, AutoscalersKeepWhatTheirFirstVersionCannotSay) {
  const std::string old = "/apis/autoscaling/v1/namespaces/default/horizontalpodautoscalers";
  const std::string now = "/apis/autoscaling/v2/namespaces/default/horizontalpodautoscalers";
  Must(201, "POST", now, Json::parse(R"({"metadata":{"name":"a"},"spec":{"maxReplicas":3,
      "scaleTargetRef":{"apiVersion":"apps/v1","kind":"Deployment","name":"d"},"metrics":[{"type":"Pods","pods":{
      "metric":{"name":"hits"},"target":{"type":"AverageValue","averageValue":"10"}}}]}})"));
  Json seen = Must(200, "GET", old + "/a");
  seen["status"]["currentReplicas"] = 2;
  seen["metadata"]["annotations"]["autoscaling.alpha.kubernetes.io/conditions"] =
      R"([{"type":"AbleToScale","status":"True"}])";
  Must(200, "PUT", old + "/a/status", seen);
  const Json kept = Must(200, "GET", now + "/a");
  EXPECT_EQ(kept["spec"]["metrics"][0]["pods"]["metric"]["name"], "hits");
  EXPECT_EQ(kept["status"]["currentReplicas"], 2);
  EXPECT_EQ(kept["status"]["conditions"][0]["type"], "AbleToScale");
  EXPECT_FALSE(kept["metadata"].contains("annotations"));
}

TEST_F(FaceTest, RequestsForCertificatesAreApprovedThroughAPartOfTheirOwn) {
  const std::string requests = "/apis/certificates.k8s.io/v1/certificatesigningrequests";
  Json request =
      Must(201, "POST", requests, CertificateRequestFor("example.com/s", kRequestOfJane));
  request["status"]["conditions"] = Json::parse(R"([{"type":"Approved","status":"True"}])");
  EXPECT_THAT(Must(422, "PUT", requests + "/r/status", request)["message"].get<std::string>(),
              HasSubstr("updates may not add a condition of type \"Approved\""));
  Must(200, "PUT", requests + "/r", request);
  EXPECT_FALSE(Must(200, "GET", requests + "/r")["status"].contains("conditions"));
  request = Must(200, "GET", requests + "/r");
  request["status"]["conditions"] = Json::parse(R"([{"type":"Approved","status":"True"}])");
  const Json approved = Must(200, "PUT", requests + "/r/approval", request);
  EXPECT_TRUE(approved["status"]["conditions"][0].contains("lastUpdateTime"));
  Patch(200, requests + "/r/status", "merge", {{"status", {{"certificate", kIssuedCertificate}}}});
  const Json issued = Must(200, "GET", requests + "/r");
  EXPECT_EQ(issued["status"]["certificate"], kIssuedCertificate);
  EXPECT_EQ(issued["status"]["conditions"][0]["type"], "Approved");
}

TEST_F(FaceTest, ComponentStatusesAreMadeForTheAnswer) {
  EXPECT_EQ(Must(200, "GET", "/api/v1/componentstatuses")["items"][0]["metadata"]["name"],
            "etcd-0");
  EXPECT_EQ(Must(200, "GET", "/api/v1/componentstatuses/etcd-0")["conditions"][0]["status"],
            "True");
  Must(404, "GET", "/api/v1/componentstatuses/other");
  Must(405, "POST", "/api/v1/componentstatuses", Json::object());
}

}  // namespace
}  // namespace pintle::server::kube::testing
