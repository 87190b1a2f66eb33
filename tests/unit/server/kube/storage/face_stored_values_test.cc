// Values that another program has stored: unknown fields and versions, and defaults on read.
// tests/upstream/apiserver/stores has real ones of every kind.
#include <string>

#include "base/byte_codec.h"
#include "object/model/codec/protobuf_objects.h"
#include "tests/unit/server/kube/harness.h"

namespace pintle::server::kube::testing {
namespace {

using ::testing::HasSubstr;

constexpr char kMapKey[] = "/registry/configmaps/default/a";
constexpr char kMapPath[] = "/api/v1/namespaces/default/configmaps/a";

std::string WireBytes(uint32_t number, std::string_view bytes) {
  std::string field;
  base::AppendMessageField(field, number, bytes);
  return field;
}

std::string WireMeta(const std::string& more = "") {
  return WireBytes(1, WireBytes(1, "a") + WireBytes(3, "default") + WireBytes(5, "u") + more);
}

Json NewLabel() { return {{"metadata", {{"labels", {{"a", "b"}}}}}}; }

TEST_F(FaceTest, AWriteThatWouldLoseAnUnknownFieldFailsAndADeleteDoesNot) {
  for (
      const auto& [value, named] : std::vector<std::pair<std::string, std::string>>{
          {ProtobufEnvelope("v1", "ConfigMap", WireMeta() + WireBytes(99, "new")),
           "number 99 of ConfigMap"},
          {ProtobufEnvelope("v1", "ConfigMap", WireMeta(std::string("\xa0\x06\x00", 3))),
           "number 100 of ObjectMeta"},
          {R"({"kind":"ConfigMap","apiVersion":"v1","metadata":{"name":"a"},"future":1})",
           "(future)"},
          {R"({"apiVersion":"v1","kind":"ConfigMap","metadata":{"name":"a","ownerReferences":[{"apiVersion":"v1",)"
           R"("kind":"K","name":"n","uid":"u","future":false}]}})",
           "metadata.ownerReferences[0].future"}}) {
    PutValue(kMapKey, value);
    Must(200, "GET", kMapPath);
    EXPECT_THAT(Patch(500, kMapPath, "merge", NewLabel()).dump(), HasSubstr(named));
    Must(500, "PUT", kMapPath, ConfigMap("a", {{"k", "v"}}));
    EXPECT_EQ(ValueAt(kMapKey), value);
    Must(200, "DELETE", kMapPath);
    EXPECT_EQ(ValueAt(kMapKey), "");
  }
}

TEST_F(FaceTest, AnUnknownFieldOutlastsTheFinalizers) {
  const std::string future = WireBytes(99, "future");
  PutValue(kMapKey,
           ProtobufEnvelope("v1", "ConfigMap",
                            WireMeta(WireBytes(14, "a/b") + WireBytes(14, "a/c")) + future));
  Must(200, "DELETE", kMapPath);
  EXPECT_TRUE(Must(200, "GET", kMapPath)["metadata"].contains("deletionTimestamp"));
  Patch(200, kMapPath, "merge", {{"metadata", {{"finalizers", {"a/c"}}}}});
  EXPECT_EQ(Must(200, "GET", kMapPath)["metadata"]["finalizers"], Json::array({"a/c"}));
  EXPECT_THAT(ValueAt(kMapKey), HasSubstr(future));
  Patch(200, kMapPath, "merge", {{"metadata", {{"finalizers", nullptr}}}});
  Must(404, "GET", kMapPath);
}

TEST_F(FaceTest, ABindingOrAQuotaChargeLosesNoUnknownField) {
  const auto store_with_unknown_field = [this](const std::string& key, Json object) {
    object["metadata"].erase("resourceVersion");
    const std::string known = *EncodeProtobuf(BuiltInSchema(), object);
    base::ByteReader reader(std::string_view(known).substr(kProtobufMagic.size()));
    base::WireField raw;
    while (base::NextField(reader, raw) && raw.number != 2) {
    }
    PutValue(key, ProtobufEnvelope("v1", object["kind"].get<std::string>(),
                                   std::string(raw.bytes) + WireBytes(99, "future")));
  };
  store_with_unknown_field("/registry/pods/default/p", Must(201, "POST", kPods, Pod("p")));
  Must(500, "POST", std::string(kPods) + "/p/binding",
       {{"metadata", {{"name", "p"}}}, {"target", {{"name", "n"}}}});

  const std::string quotas = "/api/v1/namespaces/default/resourcequotas";
  const std::string quota_key = "/registry/resourcequotas/default/q";
  Must(201, "POST", quotas, {{"metadata", {{"name", "q"}}}, {"spec", {{"hard", {{"pods", "5"}}}}}});
  store_with_unknown_field(quota_key, Must(200, "GET", quotas + "/q"));
  Must(500, "POST", kPods, Pod("other"));
  Must(200, "DELETE", std::string(kPods) + "/p");
  EXPECT_THAT(ValueAt(quota_key), HasSubstr("future"));
}

TEST_F(FaceTest, AFieldThatKubernetesHasRemovedIsDropped) {
  for (
      const std::string& value :
      {ProtobufEnvelope("v1", "ConfigMap", WireMeta(WireBytes(15, "old-cluster"))),
       std::string(
           R"({"kind":"ConfigMap","apiVersion":"v1","metadata":{"name":"a","clusterName":"old-cluster"}})")}) {
    PutValue(kMapKey, value);
    Patch(200, kMapPath, "merge", NewLabel());
    EXPECT_THAT(ValueAt(kMapKey), ::testing::Not(HasSubstr("old-cluster")));
  }
}

TEST_F(FaceTest, AValueInAnUnknownVersionIsNamedAndCanBeDeleted) {
  for (const std::string& value :
       {ProtobufEnvelope("v9", "ConfigMap", WireMeta()),
        std::string(R"({"kind":"ConfigMap","apiVersion":"v9","metadata":{"name":"a"}})")}) {
    for (const char* deleted : {kMapPath, kMaps}) {
      PutValue(kMapKey, value);
      EXPECT_THAT(Must(500, "GET", kMapPath)["message"], HasSubstr("\"v9\""));
      Must(500, "PUT", kMapPath, ConfigMap("a"));
      Must(200, "DELETE", deleted);
      EXPECT_EQ(ValueAt(kMapKey), "");
    }
  }
}

TEST_F(FaceTest, KubeApiServersJsonGetsDefaultsForSelectorsToo) {
  PutValue("/registry/namespaces/old",
           R"({"kind":"Namespace","apiVersion":"v1","metadata":{"name":"old"}})"
           "\n");
  const Json list =
      Must(200, "GET", "/api/v1/namespaces?labelSelector=kubernetes.io/metadata.name%3Dold");
  ASSERT_EQ(list["items"].size(), 1U);
  EXPECT_EQ(list["items"][0]["metadata"]["labels"]["kubernetes.io/metadata.name"], "old");
}

TEST_F(FaceTest, AnEmptySelectorOfAnOldBudgetStillSelectsNoPod) {
  PutValue("/registry/poddisruptionbudgets/default/a",
           ProtobufEnvelope("policy/v1beta1", "PodDisruptionBudget",
                            WireMeta() + WireBytes(2, WireBytes(2, ""))));
  const Json budget = Must(200, "GET", "/apis/policy/v1/namespaces/default/poddisruptionbudgets/a");
  EXPECT_EQ(budget["spec"]["selector"]["matchExpressions"][0]["operator"], "Exists");
}

}  // namespace
}  // namespace pintle::server::kube::testing
