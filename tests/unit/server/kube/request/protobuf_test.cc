// Objects in protobuf, as today's controllers send them.
#include "base/byte_codec.h"
#include "object/model/codec/decode.h"
#include "object/model/codec/protobuf_objects.h"
#include "tests/unit/server/kube/harness.h"

namespace pintle::server::kube::testing {
namespace {

using ::testing::HasSubstr;
using std::string_literals::operator""s;

const HeaderList kSends = {{"content-type", "application/vnd.kubernetes.protobuf"}};
const HeaderList kWantsOnly = {{"accept", "application/vnd.kubernetes.protobuf"}};

// Field and length before a text or a message, for those shorter than 128 bytes.
std::string Part(int number, const std::string& bytes) {
  return std::string(1, static_cast<char>(number << 3 | 2)) +
         std::string(1, static_cast<char>(bytes.size())) + bytes;
}

std::string Envelope(const std::string& version, const std::string& kind,
                     const std::string& message) {
  return "k8s\0"s + Part(1, Part(1, version) + Part(2, kind)) + Part(2, message) + Part(3, "") +
         Part(4, "");
}

Json Decode(const std::string& bytes) {
  auto decoded = DecodeProtobuf(BuiltInSchema(), nullptr, bytes);
  EXPECT_TRUE(decoded.ok()) << decoded.status();
  return decoded.value_or(Json());
}

// By the numbers of Kubernetes' own .proto files.
TEST(Protobuf, ReadsWhatClientGoSends) {
  const std::string metadata = Part(1, "a") + Part(2, "") + Part(3, "default") + Part(8, "") +
                               Part(11, Part(1, "app") + Part(2, "x"));
  EXPECT_EQ(Decode(Envelope("v1", "ConfigMap",
                            Part(1, metadata) + Part(2, Part(1, "k") + Part(2, "v")) +
                                Part(3, Part(1, "b") + Part(2, "\1\2\3")))),
            Json::parse(R"({"apiVersion": "v1", "kind": "ConfigMap",
                            "metadata": {"name": "a", "namespace": "default", "labels": {"app": "x"}},
                            "data": {"k": "v"}, "binaryData": {"b": "AQID"}})"));
}

// Zeros that Go writes for what was not set are not there; those that it points to are.
TEST(Protobuf, TellsAZeroFromNothing) {
  const std::string spec = "\x08\0"s + Part(4, Part(1, "")) + "\x28\0"s;
  const Json deployment = Decode(Envelope("apps/v1", "Deployment", Part(2, spec)));
  EXPECT_EQ(deployment["spec"], Json::parse(R"({"replicas": 0, "strategy": {}})"));
}

// Go embeds a volume's source, and a probe's action; intstr, time and quantity are messages.
TEST(Protobuf, KnowsEmbeddedAndSpecialMessages) {
  const std::string probe =
      Part(1, Part(2, Part(1, "/ok") + Part(2, "\x08\1\x10\0\x1a\4http"s))) + "\x10\5"s;
  const std::string limits = Part(1, Part(1, "cpu") + Part(2, Part(1, "500m")));
  const std::string container = Part(1, "c") + Part(8, limits) + Part(10, probe);
  const std::string volume = Part(1, "v") + Part(2, Part(2, Part(1, "Memory")));
  const Json pod = Decode(Envelope("v1", "Pod", Part(2, Part(1, volume) + Part(2, container))));
  EXPECT_EQ(pod["spec"], Json::parse(R"({
    "volumes": [{"name": "v", "emptyDir": {"medium": "Memory"}}],
    "containers": [{"name": "c", "resources": {"limits": {"cpu": "500m"}}, "livenessProbe":
      {"httpGet": {"path": "/ok", "port": "http"}, "initialDelaySeconds": 5}}]})"));
}

TEST(Protobuf, RefusesWhatIsBroken) {
  const std::string good = Envelope("v1", "Pod", Part(1, Part(1, "a")));
  constexpr size_t kEndOfEnvelope = 4;
  for (const size_t length : {size_t{0}, size_t{6}, good.size() - kEndOfEnvelope - 1}) {
    EXPECT_FALSE(DecodeProtobuf(BuiltInSchema(), nullptr, good.substr(0, length)).ok()) << length;
  }
  EXPECT_THAT(DecodeProtobuf(BuiltInSchema(), nullptr, "{}").status().message(),
              HasSubstr("expected prefix [107 56 115 0]"));
}

// An object with all that the schema knows of its kind.
Json Full(const Definition& definition, int depth);

Json FullValue(const Field& field, int depth) {
  switch (field.kind) {
    case FieldKind::kString:
      return field.name;
    case FieldKind::kInteger:
      return 7;
    case FieldKind::kNumber:
      return 1.5;
    case FieldKind::kBoolean:
      return true;
    case FieldKind::kObject:
      return Full(*field.definition, depth + 1);
    case FieldKind::kIntOrString:
      return "25%";
    case FieldKind::kQuantity:
      return "500m";
    case FieldKind::kTime:
      return "2026-01-02T03:04:05Z";
    case FieldKind::kMicroTime:
      return "2026-01-02T03:04:05.000006Z";
    case FieldKind::kBytes:
      return "AQID";
    case FieldKind::kStrings:
      return {"one", "two"};
    case FieldKind::kRaw:
      return {{"any", {1, "thing"}}};
  }
  return nullptr;
}

// Those that hold themselves do so once.
bool HoldsItselfTwice(const Definition* definition, const std::vector<const Definition*>& around) {
  return definition != nullptr && std::count(around.begin(), around.end(), definition) > 1;
}

Json Full(const Definition& definition, int depth) {
  static std::vector<const Definition*>& around = *new std::vector<const Definition*>;
  if (definition.either) {
    const Field& whole = *definition.FindField("object");
    return HoldsItselfTwice(whole.definition, around) ? Json::object() : FullValue(whole, depth);
  }
  Json object = Json::object();
  around.push_back(&definition);
  for (const Field& field : definition.fields) {
    if (field.number == FieldNumber{} || depth > 12) continue;
    if (HoldsItselfTwice(field.definition, around)) continue;
    Json value = FullValue(field, depth);
    if (field.shape == FieldShape::kList) value = Json::array({value, value});
    if (field.shape == FieldShape::kMap) value = Json({{"key", std::move(value)}});
    object[field.name] = std::move(value);
  }
  around.pop_back();
  return object;
}

TEST(Protobuf, EveryFieldOfEveryKindGoesThereAndBack) {
  int kinds = 0;
  for (const Definition* definition : BuiltInSchema().definitions()) {
    if (definition->kind.empty()) continue;
    Json object = Full(*definition, 0);
    object["kind"] = definition->kind;
    object["apiVersion"] = definition->group.empty()
                               ? definition->version
                               : definition->group + "/" + definition->version;
    const auto encoded = EncodeProtobuf(BuiltInSchema(), object);
    ASSERT_TRUE(encoded.ok()) << encoded.status();
    EXPECT_EQ(Decode(*encoded), object) << definition->name;
    ++kinds;
  }
  EXPECT_GT(kinds, 30);
}

TEST(Protobuf, EveryFieldHasANumber) {
  for (const Definition* definition : BuiltInSchema().definitions()) {
    for (const Field& field : definition->fields) {
      const bool of_envelope = field.name == "kind" || field.name == "apiVersion";
      EXPECT_TRUE(of_envelope || field.number != FieldNumber{})
          << definition->name << "." << field.name;
    }
  }
}

TEST_F(FaceTest, TakesBodiesInProtobuf) {
  const std::string pod = *EncodeProtobuf(BuiltInSchema(), Pod("p", {{"app", "x"}}));
  auto created = Begin("POST", kPods, pod, kSends);
  executor_.Run();
  ASSERT_EQ(created->status(), 201) << created->body();
  EXPECT_EQ(created->json()["spec"]["containers"][0]["image"], "nginx:1.25");
  Json changed = created->json();
  changed["metadata"]["labels"]["app"] = "y";
  auto updated =
      Begin("PUT", std::string(kPods) + "/p", *EncodeProtobuf(BuiltInSchema(), changed), kSends);
  executor_.Run();
  EXPECT_EQ(updated->status(), 200) << updated->body();
  // As client-go sends them: in the version of the client, with a kind that is every group's.
  const std::string now = Envelope("apps/v1", "DeleteOptions", "\x08\0"s);
  auto deleted = Begin("DELETE", std::string(kPods) + "/p", now, kSends);
  executor_.Run();
  EXPECT_EQ(deleted->status(), 200) << deleted->body();
  Must(404, "GET", std::string(kPods) + "/p");
  auto wrong = Begin("POST", kMaps, pod, kSends);
  executor_.Run();
  EXPECT_EQ(wrong->status(), 400);
  EXPECT_THAT(wrong->body(),
              HasSubstr("Pod in version \\\"v1\\\" cannot be handled as a ConfigMap"));
}

TEST_F(FaceTest, AnswersInProtobufToWhoTakesNothingElse) {
  Must(201, "POST", kMaps, ConfigMap("a", {{"k", "v"}}));
  const std::string url = std::string(kMaps) + "/a";
  const Json json = Must(200, "GET", url);
  auto object = Do("GET", url, nullptr, kWantsOnly);
  EXPECT_EQ(object->headers().Get("content-type"), "application/vnd.kubernetes.protobuf");
  EXPECT_EQ(Decode(object->body()), json);
  const Json list = Decode(Do("GET", kMaps, nullptr, kWantsOnly)->body());
  EXPECT_EQ(list["kind"], "ConfigMapList");
  EXPECT_EQ(list["items"][0]["data"]["k"], "v");
  const Json missing = Decode(Do("GET", url + "b", nullptr, kWantsOnly)->body());
  EXPECT_EQ(missing["reason"], "NotFound");
  EXPECT_EQ(missing["code"], 404);
}

TEST_F(FaceTest, WatchInProtobuf) {
  Must(201, "POST", kMaps, ConfigMap("a"));
  auto watch = Watch(std::string(kMaps) + "?watch=1", kWantsOnly);
  EXPECT_EQ(watch->headers().Get("content-type"),
            "application/vnd.kubernetes.protobuf;stream=watch");
  const std::string& frame = watch->body();
  ASSERT_GT(frame.size(), 4u);
  EXPECT_EQ(static_cast<uint8_t>(frame[2]) << 8 | static_cast<uint8_t>(frame[3]), frame.size() - 4);
  base::ByteReader reader(std::string_view(frame).substr(4));
  base::WireField field;
  ASSERT_TRUE(base::NextField(reader, field));
  EXPECT_EQ(field.bytes, "ADDED");
  ASSERT_TRUE(base::NextField(reader, field));
  base::ByteReader extension(field.bytes);
  ASSERT_TRUE(base::NextField(extension, field));
  EXPECT_EQ(Decode(std::string(field.bytes))["metadata"]["name"], "a");
}

// As a kube-apiserver leaves them, which had the store before.
TEST_F(FaceTest, ReadsWhatIsStoredInProtobuf) {
  const Json taken = {{"kind", "RangeAllocation"},
                      {"apiVersion", "v1"},
                      {"range", "30000-32767"},
                      {"data", "Bw=="}};
  ASSERT_TRUE(member_.loop
                  .Try(kv::PutRequest{.key = "/registry/ranges/servicenodeports",
                                      .value = *EncodeProtobuf(BuiltInSchema(), taken)})
                  .ok());
  const Json service =
      Service("s", {{"type", "NodePort"}, {"ports", {{{"port", 80}, {"nodePort", 30002}}}}});
  EXPECT_THAT(Do("POST", kServices, service)->body(),
              ::testing::HasSubstr("provided port is already allocated"));
  Json pod = Must(201, "POST", kPods, Pod("old", {{"app", "x"}}));
  pod["metadata"].erase("resourceVersion");
  ASSERT_TRUE(member_.loop
                  .Try(kv::PutRequest{.key = "/registry/pods/default/old",
                                      .value = *EncodeProtobuf(BuiltInSchema(), pod)})
                  .ok());
  const std::string path = std::string(kPods) + "/old";
  EXPECT_EQ(Must(200, "GET", path)["spec"], pod["spec"]);
  EXPECT_EQ(Must(200, "GET", std::string(kPods) + "?labelSelector=app%3Dx")["items"].size(), 1u);
  Patch(200, path, "merge", {{"metadata", {{"labels", {{"app", "y"}}}}}});
  const Json changed = Must(200, "GET", path);
  EXPECT_EQ(changed["metadata"]["labels"]["app"], "y");
  EXPECT_EQ(changed["metadata"]["uid"], pod["metadata"]["uid"]);
}

}  // namespace
}  // namespace pintle::server::kube::testing
