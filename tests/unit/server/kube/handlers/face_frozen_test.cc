// Writes that leave the stored object frozen against writes that parse all of it.
#include <thread>

#include "object/model/document/path.h"
#include "server/kube/storage/stored_form.h"
#include "tests/unit/object/model/document/random_json.h"
#include "tests/unit/server/kube/harness.h"

namespace pintle::server::kube::testing {
namespace {

constexpr char kFrozenCrds[] = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions";

constexpr char kFrozenCrd[] = R"({"metadata": {"name": "things.example.com"}, "spec": {
  "group": "example.com", "scope": "Namespaced", "names": {"plural": "things", "kind": "Thing"},
  "versions": [{"name": "v1", "served": true, "storage": true,
    "subresources": {"status": {},
      "scale": {"specReplicasPath": ".spec.replicas", "statusReplicasPath": ".status.replicas"}},
    "schema": {"openAPIV3Schema": {"type": "object", "properties": {
      "spec": {"type": "object", "x-kubernetes-validations": [{"rule": "self.replicas < 3"}],
        "properties": {
          "replicas": {"type": "integer", "default": 1},
          "limits": {"type": "object", "properties": {
            "a": {"type": "number", "maximum": 2}, "b": {"type": "string", "nullable": true}}},
          "tags": {"type": "object", "additionalProperties": {"type": "string", "default": "t"}},
          "free": {"type": "object", "x-kubernetes-preserve-unknown-fields": true},
          "inner": {"type": "object", "x-kubernetes-embedded-resource": true,
                    "properties": {"a": {"type": "object"}}},
          "ports": {"type": "array", "x-kubernetes-list-type": "map",
            "x-kubernetes-list-map-keys": ["name"],
            "items": {"type": "object", "required": ["name"], "properties": {
              "name": {"type": "string"}, "type": {"type": "string", "default": "TCP"}}}}}},
      "status": {"type": "object", "properties": {"replicas": {"type": "integer"},
        "seen": {"type": "object", "properties": {"a": {"type": "string"}}}}}}}}}]}})";

// Makes a field atomic, adds a default and removes a field.
constexpr char kFrozenCrdEdit[] = R"([
  {"op": "add", "path": "/spec/versions/0/schema/openAPIV3Schema/properties/spec/properties/limits",
   "value": {"type": "object", "x-kubernetes-map-type": "atomic", "properties": {
     "a": {"type": "number", "maximum": 1}, "name": {"type": "string", "default": "n"}}}}])";

constexpr char kFrozenPodSpec[] = R"({"nodeName": "n", "containers": [
    {"name": "a", "image": "a:1", "env": [{"name": "A", "value": "1"}, {"name": "B", "value": "2"}],
     "ports": [{"containerPort": 80}], "resources": {"limits": {"cpu": "1", "memory": "1Gi"}},
     "readinessProbe": {"httpGet": {"port": 80}}},
    {"name": "b", "image": "b"}],
  "tolerations": [{"key": "a", "operator": "Exists"}],
  "volumes": [{"name": "v", "configMap": {"name": "c"}}]})";

struct FrozenSubject {
  std::string collection, key;
  Json object, status{};
};

std::vector<FrozenSubject> FrozenSubjects() {
  const Json labels = {{"app", "x"}}, spec = Json::parse(kFrozenPodSpec);
  const Json conditions = Json::parse(R"({"conditions": [
      {"type": "Ready", "status": "True", "lastTransitionTime": "2024-01-01T00:00:00Z"},
      {"type": "Other", "status": "False", "reason": "a"}]})");
  const Json deployment = {{"selector", {{"matchLabels", labels}}},
                           {"template", {{"metadata", {{"labels", labels}}}, {"spec", spec}}}};
  return {{kPods, "pods/default", {{"spec", spec}}, conditions},
          {kDeployments, "deployments/default", {{"spec", deployment}}, conditions},
          {"/api/v1/nodes", "minions", {{"spec", {{"podCIDR", "10.0.0.0/24"}}}}, conditions},
          {std::string(kDefault) + "secrets", "secrets/default", {{"data", {{"a", "QQ=="}}}}},
          {"/apis/example.com/v1/namespaces/default/things",
           "example.com/things/default",
           Json::parse(R"({"kind": "Thing", "apiVersion": "example.com/v1", "spec": {
             "limits": {"a": 0.5, "b": null}, "tags": {"a": "b"}, "free": {"a": [{"b": {"c": 1}}]},
             "inner": {"apiVersion": "v1", "kind": "K", "metadata": {"labels": {"a": "b"}}},
             "ports": [{"name": "a"}, {"name": "b"}]}})"),
           {{"replicas", 1}, {"seen", {{"a", "b"}}}}}};
}

struct FrozenWrite {
  std::string method, target, content_type;
  Json body;
};

class ServerWithParsing : public FaceTest {
 public:
  explicit ServerWithParsing(Parsing parsing) {
    KubeOptions options;
    options.now = options.monotonic_now = [this] { return now_; };
    options.parsing = parsing;
    Start(std::move(options));
    Must(201, "POST", kFrozenCrds, Json::parse(kFrozenCrd));
    RunBackground();
  }
  void TestBody() override {}

  // Its stored value.
  std::string Create(const FrozenSubject& subject, const std::string& key) {
    Json object = subject.object;
    object["metadata"] = {{"name", "x"}, {"labels", {{"a", "b"}}}, {"finalizers", {"a.b/c"}}};
    PutValue(key, "");
    Must(201, "POST", subject.collection, object);
    if (!subject.status.is_null())
      Patch(200, subject.collection + "/x/status", "merge", {{"status", subject.status}});
    return ValueAt(key);
  }

  // A forged value can make a rule throw, which a real server turns into a 500.
  Json Outcome(const FrozenWrite& write) try {
    now_ += absl::Seconds(1);
    const int64_t revision = member_.view()->revision();
    const auto exchange =
        Do(write.method, write.target, write.body, {{"content-type", write.content_type}});
    return {{"status", exchange->status()},
            {"body", exchange->json()},
            {"warning", exchange->headers().Get("warning")},
            {"revisions", member_.view()->revision() - revision}};
  } catch (const Json::exception& error) {
    return {{"exception", error.what()}, {"revisions", 0}};
  }

  using FaceTest::Patch;
  using FaceTest::PutValue;
  using FaceTest::ValueAt;
};

// RFC 7386.
Json MergePatchBetween(const Json& before, const Json& after) {
  if (!before.is_object() || !after.is_object()) return after;
  Json patch = Json::object();
  for (const auto& [name, value] : before.items()) {
    if (!after.contains(name)) patch[name] = nullptr;
  }
  for (const auto& [name, value] : after.items()) {
    if (At(before, {name}) != value) patch[name] = MergePatchBetween(At(before, {name}), value);
  }
  return patch;
}

FrozenWrite RandomWriteOf(const Json& stored, const std::string& url, RandomJson& random) {
  Json content = stored;
  if (random.Below(8) != 0 && content["metadata"].is_object())
    content["metadata"].erase("managedFields");
  Json changed = content;
  const bool of_status = random.Below(3) == 0 && !At(changed, {"status"}).empty();
  const size_t part = random.Below(8);
  if (part < 2 && At(changed, {"metadata", "labels"}).is_object()) {
    changed["metadata"]["labels"][random.Below(2) == 0 ? "a" : "c"] =
        std::to_string(random.Below(9));
  } else if (part < 7) {
    random.Change(of_status ? changed["status"] : changed);
  }
  const std::string query = "?fieldManager=m" + std::to_string(random.Below(3));
  const std::string target = url + (of_status ? "/status" : "") + query;
  const auto patch = [&](const char* type, Json body) {
    return FrozenWrite{"PATCH", target, std::string("application/") + type, std::move(body)};
  };
  switch (random.Below(15)) {
    case 0:
    case 1:
    case 2:
      return patch("merge-patch+json", MergePatchBetween(content, changed));
    case 3:
    case 4:
    case 5:
      return patch("strategic-merge-patch+json", MergePatchBetween(content, changed));
    case 6:
      return patch("json-patch+json", Json::diff(content, changed));
    case 7:
    case 8:
      return patch("json-patch+json",
                   Json::array({{{"op", random.Below(2) == 0 ? "copy" : "move"},
                                 {"from", random.Place(content).parent_pointer().to_string()},
                                 {"path", random.Place(content).parent_pointer().to_string()}}}));
    case 9:
    case 10: {
      Json applied = random.Below(2) == 0 ? changed : MergePatchBetween(content, changed);
      for (const char* name : {"kind", "apiVersion"}) applied[name] = At(stored, {name});
      return {"PATCH", target + (random.Below(2) == 0 ? "&force=true" : ""),
              "application/apply-patch+yaml", applied};
    }
    case 11:
      return {"PATCH",
              url + "/scale" + query,
              "application/merge-patch+json",
              {{"spec", {{"replicas", random.Below(3)}}}}};
    case 12:
      return {"DELETE", url + (random.Below(4) == 0 ? "" : "?dryRun=All"), "application/json", {}};
    default:
      return {"PUT", target, "application/json", changed};
  }
}

struct ServerPair {
  ServerWithParsing lazy{Parsing::kLazy}, whole{Parsing::kWhole};
};

void CompareWrites(ServerPair& servers, uint32_t seed) {
  RandomJson random(seed);
  ServerWithParsing &lazy = servers.lazy, &whole = servers.whole;
  const std::vector<FrozenSubject> subjects = FrozenSubjects();
  constexpr int kRounds = 50, kWrites = 16;
  int written = 0;
  for (int round = 0; round < kRounds; ++round) {
    const FrozenSubject& subject = subjects[round % subjects.size()];
    const std::string key = "/registry/" + subject.key + "/x";
    lazy.Create(subject, key);  // so that the revisions agree
    std::string value = whole.Create(subject, key);
    // Whatever is written through the etcd port can look like one of our own values.
    if (random.Below(2) == 0) {
      Json forged = Json::parse(value);
      for (const char* part : {"spec", "spec", "status", "metadata"}) {
        if (!At(forged, {part}).empty() && random.Below(2) == 0) random.Change(forged[part]);
      }
      value = EncodeStored(forged);
    }
    for (ServerWithParsing* server : {&lazy, &whole}) {
      server->PutValue(key, value);
      if (round == kRounds / 2 - 1)
        server->Patch(200, std::string(kFrozenCrds) + "/things.example.com", "json",
                      Json::parse(kFrozenCrdEdit));
    }
    for (int i = 0; i < kWrites && !value.empty(); ++i) {
      const FrozenWrite write =
          RandomWriteOf(Json::parse(value), subject.collection + "/x", random);
      SCOPED_TRACE(write.method + " " + write.target + " " + write.body.dump() + " of " + value);
      const Json expected = whole.Outcome(write);
      ASSERT_EQ(lazy.Outcome(write).dump(), expected.dump());
      value = whole.ValueAt(key);
      ASSERT_EQ(lazy.ValueAt(key), value);
      if (expected["revisions"] != 0) ++written;
    }
  }
  EXPECT_GT(written, kRounds * kWrites / 8);
}

// --gtest_shuffle --gtest_repeat=N tries other seeds.
TEST(FrozenWritesTest, AreTheSameAsWritesOfParsedObjects) {
  const uint32_t first =
      GTEST_FLAG_GET(shuffle) ? 2 * ::testing::UnitTest::GetInstance()->random_seed() : 0;
  ServerPair servers[2];  // on this thread: a fixture saves and restores GoogleTest's flags
  const std::jthread other([&] { CompareWrites(servers[1], first + 1); });
  CompareWrites(servers[0], first);
}

}  // namespace
}  // namespace pintle::server::kube::testing
