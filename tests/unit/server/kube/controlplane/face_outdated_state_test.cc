// What the API server keeps for a CRD, a webhook or a FlowSchema goes when that does.
#include <random>

#include "object/model/document/path.h"
#include "object/model/kinds/structural/custom_shape.h"
#include "object/text.h"
#include "server/kube/selection/index_set.h"
#include "server/kube/storage/encryption/encryption.h"
#include "tests/unit/server/kube/authorization/rbac_harness.h"

namespace pintle::server::kube::testing {
namespace {

class OutdatedStateTest : public RbacTest {
 protected:
  static constexpr char kToyCrd[] =
      "/apis/apiextensions.k8s.io/v1/customresourcedefinitions/toys.example.com";
  static constexpr char kToys[] = "/apis/example.com/v1/toys";
  static constexpr char kFlow[] = "/apis/flowcontrol.apiserver.k8s.io/v1/";

  void Apply(const std::string& target, const std::string& object) {
    HeaderList headers = Admin();
    headers.emplace_back("content-type", "application/apply-patch+yaml");
    const auto response = Do("PATCH", target + "?fieldManager=test", Json::parse(object), headers);
    ASSERT_LT(response->status(), 300) << response->body();
  }
  void Delete(const std::string& target) {
    Do("DELETE", target, nullptr, Admin());
    RunBackground();
  }
  void DefineToys(int edition) {
    Apply(kToyCrd, StrCat(R"({"apiVersion":"apiextensions.k8s.io/v1",
      "kind":"CustomResourceDefinition","metadata":{"name":"toys.example.com"},
      "spec":{"group":"example.com","scope":"Cluster","names":{"plural":"toys","kind":"Toy"},
      "versions":[{"name":"v1","served":true,"storage":true,"deprecated":true,
      "schema":{"openAPIV3Schema":{"type":"object","description":")",
                          edition, R"("}}}]}})"));
  }
  void CreateRedToy(const std::string& name) {
    Must(201, "POST", kToys,
         {{"apiVersion", "example.com/v1"},
          {"kind", "Toy"},
          {"metadata", {{"name", name}, {"labels", {{"color", "red"}}}}}},
         Admin());
  }
  // For the user of the same name.
  void ApplyFlowSchema(const std::string& name, const std::string& level) {
    Apply(StrCat(kFlow, "flowschemas/", name),
          StrCat(R"({"apiVersion":"flowcontrol.apiserver.k8s.io/v1","kind":"FlowSchema",
            "metadata":{"name":")",
                 name, R"("},"spec":{"priorityLevelConfiguration":{"name":")", level,
                 R"("},"rules":[{"subjects":[{"kind":"User","user":{"name":")", name,
                 R"("}}],"nonResourceRules":[{"verbs":["*"],"nonResourceURLs":["*"]}]}]}})"));
  }
  void ApplyLevel(const std::string& name) {
    Apply(StrCat(kFlow, "prioritylevelconfigurations/", name),
          StrCat(R"({"apiVersion":"flowcontrol.apiserver.k8s.io/v1",
            "kind":"PriorityLevelConfiguration","metadata":{"name":")",
                 name,
                 R"("},"spec":{"type":"Limited","limited":{"limitResponse":{"type":"Reject"}}}})"));
  }
  void ExpectSchemaFollowsItsLevel(const Json& schema) {
    const std::string name = StringAt(schema, {"metadata", "name"});
    const auto level = Do("GET",
                          StrCat(kFlow, "prioritylevelconfigurations/",
                                 StringAt(schema, {"spec", "priorityLevelConfiguration", "name"})),
                          nullptr, Admin());
    const bool exists = level->status() == 200;
    ASSERT_EQ(At(schema, {"status", "conditions"}).size(), 1U) << name;
    EXPECT_EQ(HasCondition(schema, "Dangling"), !exists) << name;
    const auto response = Do("GET", "/version", nullptr, As(name));
    const net::Headers& headers = response->headers();
    EXPECT_EQ(
        headers.Get("x-kubernetes-pf-flowschema-uid") == StringAt(schema, {"metadata", "uid"}),
        exists);
    if (!exists) return;
    EXPECT_EQ(headers.Get("x-kubernetes-pf-prioritylevel-uid"),
              StringAt(level->json(), {"metadata", "uid"}));
  }

  bool MetricsHave(std::string_view text) { return Contains(Metrics(), text); }
  double IndexBytes() {
    constexpr std::string_view kName = "\npintle_selector_index_bytes ";
    const std::string page = Metrics();
    return std::stod(page.substr(page.find(kName) + kName.size()));
  }

 private:
  std::string Metrics() { return Do("GET", "/metrics", nullptr, Admin())->body(); }
};

TEST_F(OutdatedStateTest, ACustomResourceHasOneIndexUntilItsCrdIsDeleted) {
  DefineToys(0);
  face_->KeepUp(executor_);
  executor_.Advance(absl::Seconds(5));
  const double without = IndexBytes();
  for (int i = 0; i < 40; ++i) CreateRedToy(StrCat("t", i));
  const std::string red = StrCat(kToys, "?labelSelector=color%3Dred");
  const std::string version = Version(Must(200, "GET", red, nullptr, Admin()));
  const double with_one = IndexBytes();
  ASSERT_GT(with_one, without);
  // Its client reads nothing, so it holds the first index throughout.
  const auto stalled = std::make_shared<Exchange>(executor_);
  stalled->hold_unsent = true;
  BeginOn(stalled, "GET", StrCat(red, "&watch=1&resourceVersion=", version), "", Admin());
  streams_.push_back(stalled);
  for (int edition = 1; edition < 5; ++edition) {
    DefineToys(edition);
    EXPECT_EQ(Must(200, "GET", red, nullptr, Admin())["items"].size(), 40U);
    EXPECT_LT(IndexBytes(), 1.5 * with_one);
  }
  executor_.Advance(absl::Seconds(5));
  EXPECT_GT(IndexBytes(), without);
  Delete(kToyCrd);
  executor_.Advance(absl::Seconds(5));
  EXPECT_EQ(IndexBytes(), without);
}

TEST_F(OutdatedStateTest, TheSeriesOfACrdGoWithIt) {
  DefineToys(0);
  CreateRedToy("a");
  Must(200, "GET", kToys, nullptr, Admin());
  Watch(StrCat(kToys, "?watch=1"), Admin());
  DefineToys(1);
  EXPECT_TRUE(MetricsHave(R"(resource="toys",scope="resource")"));
  Delete(kToyCrd);
  EXPECT_FALSE(MetricsHave("toys"));
  EXPECT_TRUE(MetricsHave(R"(resource="customresourcedefinitions",scope="resource")"));
}

class OutdatedEncryptionTest : public OutdatedStateTest {
 protected:
  void Choose(KubeOptions& options) override {
    options.encryption = std::make_shared<Encryption>(*EncryptionRules::Parse(
        R"({"apiVersion":"apiserver.config.k8s.io/v1","kind":"EncryptionConfiguration",
        "resources":[{"resources":["*.*"],"providers":[{"aesgcm":{"keys":[
        {"name":"k","secret":"MTIzNDU2Nzg5MDEyMzQ1Ng=="}]}}]}]})"));
  }
};

TEST_F(OutdatedEncryptionTest, TheSeriesOfACrdGoWithIt) {
  DefineToys(0);
  CreateRedToy("a");
  Must(201, "POST", kMaps, ConfigMap("a"), Admin());
  const auto is_counted = [this](std::string_view resource) {
    return MetricsHave(StrCat("transformation_operations_total{resource=", Quoted(resource)));
  };
  EXPECT_TRUE(is_counted("toys.example.com"));
  Delete(kToyCrd);
  EXPECT_FALSE(is_counted("toys.example.com"));
  EXPECT_TRUE(is_counted("configmaps"));
  EXPECT_TRUE(is_counted("customresourcedefinitions.apiextensions.k8s.io"));
}

TEST_F(OutdatedStateTest, AnOutdatedIndexFinishesItsLoadBeforeItIsDropped) {
  Store store(member_, nullptr);
  IndexSet indexes(store);
  Resource resource = *FindResource("", "v1", "configmaps");
  const auto crd = std::make_shared<CustomDefinition>();
  crd->revision = 1;
  crd->identity = "old";
  resource.crd = crd;
  const auto is_current = [](const Resource&) { return false; };
  const std::shared_ptr<CollectionIndex> index = indexes.Of(resource);
  indexes.DropOutdated(is_current);
  EXPECT_EQ(indexes.Of(resource), index);
  index->BlockUntil(store.view().revision());
  EXPECT_TRUE(index->status().ok());
  indexes.DropOutdated(is_current);
  EXPECT_FALSE(index->status().ok());
  EXPECT_EQ(indexes.Find(resource), nullptr);
}

TEST_F(OutdatedStateTest, TheSeriesOfAWebhookGoWithIt) {
  const std::string configuration =
      "/apis/admissionregistration.k8s.io/v1/validatingwebhookconfigurations/a";
  Apply(configuration, R"({"apiVersion":"admissionregistration.k8s.io/v1",
    "kind":"ValidatingWebhookConfiguration","metadata":{"name":"a"},
    "webhooks":[{"name":"hook.example.com","sideEffects":"None","admissionReviewVersions":["v1"],
    "clientConfig":{"service":{"namespace":"default","name":"missing"}},"failurePolicy":"Ignore",
    "rules":[{"apiGroups":[""],"apiVersions":["v1"],"operations":["*"],"resources":["*"]}]}]})");
  Must(201, "POST", kMaps, ConfigMap("a"), Admin());
  EXPECT_TRUE(MetricsHave("hook.example.com"));
  Delete(configuration);
  EXPECT_FALSE(MetricsHave("hook.example.com"));
}

TEST_F(OutdatedStateTest, TheSeriesOfAFlowSchemaGoWithIt) {
  ApplyFlowSchema("jane", "workload-low");
  Must(200, "GET", "/version", nullptr, As("jane"));
  EXPECT_TRUE(MetricsHave(R"(flow_schema="jane")"));
  Delete(StrCat(kFlow, "flowschemas/jane"));
  EXPECT_FALSE(MetricsHave(R"(flow_schema="jane")"));
}

TEST_F(OutdatedStateTest, FlowSchemasFollowTheirLevelsThroughRandomChanges) {
  ApplyLevel("l0");
  face_->KeepUp(executor_);
  std::mt19937 random(1);
  for (int step = 0; step < 150 && !HasFailure(); ++step) {
    const std::string schema = StrCat("own", random() % 4), level = StrCat("l", random() % 3);
    const auto choice = random() % 6;
    if (choice < 2) ApplyFlowSchema(schema, level);
    if (choice == 2) Delete(StrCat(kFlow, "flowschemas/", schema));
    if (choice == 3 || choice == 4) Delete(StrCat(kFlow, "prioritylevelconfigurations/", level));
    if (choice >= 4) ApplyLevel(level);
    executor_.Advance(absl::Seconds(5));
    const Json all = Must(200, "GET", StrCat(kFlow, "flowschemas"), nullptr, Admin());
    for (const Json& each : all["items"]) {
      if (StringAt(each, {"metadata", "name"}).starts_with("own"))
        ExpectSchemaFollowsItsLevel(each);
    }
  }
}

}  // namespace
}  // namespace pintle::server::kube::testing
