// The node graph against the schema and against a plain model, and what a search costs.
#include "server/kube/authorization/node_graph.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <atomic>
#include <map>
#include <random>
#include <set>
#include <thread>

#include "net/server.h"
#include "object/model/schema/schema.h"
#include "object/text.h"
#include "server/kube/selection/index_set.h"
#include "server/kube/storage/stored_form.h"
#include "tests/unit/base/rounds.h"
#include "tests/unit/server/etcd/fakes.h"

namespace pintle::server::kube {
namespace {

// The ends of paths that look like references, but give a node no access.
constexpr std::string_view kNotEdges =
    // Other objects
    "controllerExpandSecretRef.name controllerPublishSecretRef.name dataSource.name "
    "dataSourceRef.name clusterTrustBundle.name spec.priorityClassName spec.runtimeClassName "
    "spec.storageClassName spec.volumeAttributesClassName spec.volumeName status.nominatedNodeName "
    "nodeAllocatableResourceClaimStatuses.resourceClaimName schedulingGroup.podGroupName "
    // Read together with a field of the table
    "spec.nodeName spec.serviceAccount claimRef.name resourceClaims.name "
    "resourceClaimStatuses.name resourceClaimStatuses.resourceClaimName volumes.name "
    "azureFile.secretNamespace "
    // No objects
    "ontainers.name ontainerStatuses.name ontainerName env.name ports.name httpHeaders.name "
    "claims.name volumeMounts.name volumeDevices.name options.name os.name sysctls.name "
    "schedulingGates.name allocatedResourcesStatus.name .schedulerName .signerName .resourceName "
    ".requestName .gmsaCredentialSpecName .runAsUserName .diskName .shareName .datasetName .pdName "
    ".initiatorName .storagePolicyName fileKeyRef.volumeName scaleIO.volumeName "
    "storageos.volumeName cephfs.secretFile image.imageRef .persistentVolumeReclaimPolicy";

// Each field's path, and whether it may name an object.
void ListSchemaPaths(const Definition& definition, const std::string& prefix,
                     std::map<std::string, bool>& paths) {
  for (const Field& field : definition.fields) {
    const std::string name = Lower(field.name);
    paths[prefix + field.name] =
        field.kind == FieldKind::kString &&
        (name == "name" || field.name.ends_with("Name") || field.name.ends_with("Names") ||
         name.ends_with("ref") || Contains(name, "secret") || Contains(name, "configmap") ||
         Contains(name, "claim") || Contains(name, "account"));
    if (field.kind == FieldKind::kObject && name != "metadata")
      ListSchemaPaths(*field.definition, prefix + field.name + ".", paths);
  }
}

TEST(NodeGraph, ClassifiesEveryReferenceOfTheSchema) {
  for (const char* plural : {"pods", "persistentvolumes"}) {
    const Resource& resource = *FindResource("", "v1", plural);
    std::map<std::string, bool> paths;
    ListSchemaPaths(*BuiltInSchema().Find(resource.definition), "", paths);
    for (const ReferenceField& field : ReferenceFieldsOf(resource))
      EXPECT_EQ(paths.erase(std::string(field.path)), 1U) << field.path << " is no field";
    for (const auto& path : paths) {
      const auto ends = [&](std::string_view end) { return path.first.ends_with(end); };
      EXPECT_TRUE(!path.second || std::ranges::any_of(Split(kNotEdges, ' '), ends))
          << "add " << path.first << " to selection/references.cc or to kNotEdges";
    }
  }
}

// A pod, or without a node's name a volume.
struct GraphObject {
  std::string name_space, node, secret, claim;
  bool is_mirror = false;
  int padding = 0;  // further labels and references

  kv::PutRequest Put(const std::string& name) const {
    Json object = {
        {"kind", "PersistentVolume"}, {"apiVersion", "v1"}, {"metadata", {{"name", name}}}};
    Json& spec = object["spec"];
    if (node.empty()) {
      spec["claimRef"] = {{"namespace", name_space}, {"name", claim}};
      spec["csi"]["nodeStageSecretRef"] = {{"namespace", "s0"}, {"name", secret}};
      return {.key = "/registry/persistentvolumes/" + name, .value = EncodeStored(object)};
    }
    object["kind"] = "Pod";
    object["metadata"]["namespace"] = name_space;
    if (is_mirror) object["metadata"]["annotations"]["kubernetes.io/config.mirror"] = "";
    spec["nodeName"] = node;
    spec["volumes"][0]["persistentVolumeClaim"]["claimName"] = claim;
    spec["volumes"][1]["secret"]["secretName"] = secret;
    for (int i = 0; i < padding; ++i) {
      spec["imagePullSecrets"][i]["name"] = StrCat(name, "-", i);
      object["metadata"]["labels"][StrCat("l", i)] = std::string(60, 'v');
    }
    return {.key = StrCat("/registry/pods/", name_space, "/", name), .value = EncodeStored(object)};
  }
};

class NodeGraphTest : public ::testing::TestWithParam<size_t> {
 protected:
  using State = std::map<std::string, GraphObject>;

  void Put(const std::string& name, const GraphObject& object) {
    member_.loop.Apply({object.Put(name)});
  }
  GraphSearch Search(const std::string& node, const std::string& resource,
                     const std::string& name_space, const std::string& name) {
    return SearchNodeGraph(store_, indexes_, node,
                           {.user = nullptr,
                            .verb = "get",
                            .group = resource == "resourceclaims" ? "resource.k8s.io" : "",
                            .resource = resource,
                            .name_space = name_space,
                            .name = name});
  }
  static GraphObject RandomObject(std::mt19937& random) {
    return {StrCat("s", random() % 2), StrCat("n", random() % 3), StrCat("x", random() % 6),
            StrCat("c", random() % 4), random() % 8 == 0,         random() % 8 == 0 ? 50 : 0};
  }
  static bool NeedsSecret(const State& state, const GraphObject& asked) {
    for (const auto& [key, pod] : state) {
      if (pod.node != asked.node || pod.is_mirror) continue;
      if (pod.name_space == asked.name_space && pod.secret == asked.secret) return true;
      for (const auto& [name, volume] : state) {
        if (volume.node.empty() && volume.name_space == pod.name_space &&
            volume.claim == pod.claim && asked.name_space == "s0" && volume.secret == asked.secret)
          return true;
      }
    }
    return false;
  }

  etcd::testing::FakeMember member_;
  Store store_{member_, nullptr};
  IndexSet indexes_{store_};
  net::IoThreads io_{1};
};

TEST_F(NodeGraphTest, FollowsNamesThatAreNotInTheSpec) {
  member_.loop.Put("/registry/pods/a/p", R"({"kind":"Pod","apiVersion":"v1",
      "metadata":{"name":"p","namespace":"a"},"spec":{"nodeName":"n",
      "volumes":[{"name":"v","ephemeral":{}}],"resourceClaims":[
        {"name":"t","resourceClaimTemplateName":"template"},{"name":"d","resourceClaimName":"own"}]},
      "status":{"extendedResourceClaimStatus":{"resourceClaimName":"extended"},
      "resourceClaimStatuses":[
        {"name":"t","resourceClaimName":"made"},{"name":"d","resourceClaimName":"stray"}]}})");
  for (const char* name : {"own", "made", "extended"})
    EXPECT_TRUE(Search("n", "resourceclaims", "a", name).is_related) << name;
  for (const char* name : {"template", "stray"})
    EXPECT_FALSE(Search("n", "resourceclaims", "a", name).is_related) << name;
  EXPECT_TRUE(Search("n", "persistentvolumeclaims", "a", "p-v").is_related);
}

TEST(NodeGraph, RepeatedReferencesAreOneEdge) {
  const Json pod = Json::parse(R"({"metadata":{"namespace":"a"},"spec":{"nodeName":"n",
      "imagePullSecrets":[{"name":"s"},{"name":"t"},{"name":"s"}]}})");
  EXPECT_THAT(EdgesOf(*FindResource("", "v1", "pods"), pod).to,
              ::testing::ElementsAre("secrets/a/s", "secrets/a/t"));
}

TEST_F(NodeGraphTest, CostsTheSameWhateverOthersStore) {
  Put("p", {"s0", "n", "own", "c"});
  Put("v", {"s0", "", "driver", "c"});
  const auto costs = [&] {
    std::vector<std::string> all;
    for (const GraphSearch& each :
         {Search("n", "secrets", "s0", "own"), Search("n", "secrets", "s0", "none"),
          Search("n", "secrets", "s0", "driver"), Search("n", "persistentvolumes", "", "v")})
      all.push_back(StrCat(each.is_related ? "yes " : "no ", each.lookups, " ", each.reads));
    return all;
  };
  const std::vector<std::string> expected = {"yes 1 0", "no 4 0", "yes 6 0", "yes 1 1"};
  EXPECT_EQ(costs(), expected);
  for (int i = 0; i < 100; ++i) {
    const std::string name = StrCat("o", i);
    Put(name, {i % 4 < 2 ? "a" : "z", i % 2 == 0 ? "n" : "m", name, name, false, 80});
    Put(name, {"a", "", name, name});
    if (i != 50) continue;
    EXPECT_EQ(costs(), expected);
    indexes_.budget().max_bytes = 2 * indexes_.budget().used_bytes;  // the rest is not indexed
  }
  member_.loop.Put("/registry/pods/a/unreadable", "?");
  EXPECT_EQ(costs(), expected);
}

TEST_F(NodeGraphTest, PodWithManyLabelsIsNoCandidateForTheListOfAnotherNode) {
  Put("p", {"a", "m", "s", "c", false, 80});
  const Resource& pods = *FindResource("", "v1", "pods");
  const auto index = indexes_.Of(pods);
  const int64_t revision = member_.loop.revision();
  index->BlockUntil(revision);
  for (const std::string node : {"m", "n"}) {
    const LabelSelector::Requirement on_node[] = {{.key = FieldKey(pods, "spec.nodeName"),
                                                   .op = LabelSelector::Operator::kIn,
                                                   .values = {node}}};
    EXPECT_EQ(
        index->Find(on_node, CollectionRange(pods, ""), revision, 9).candidates->sorted.size(),
        node == "m" ? 1U : 0U);
  }
}

// Searches that overlap a write only run. The writer waits for some that do not.
TEST_P(NodeGraphTest, AgreesWithAModelOnSeveralThreads) {
  constexpr int kWrites = base::Rounds(200);
  indexes_.budget().max_bytes = GetParam();
  indexes_.budget().max_feed_bytes = 0;
  std::vector<State> states(kWrites + 1);
  std::atomic<int> begun = 0, ended = 0, checked = 0, related = 0;
  std::vector<std::jthread> readers;
  for (uint32_t seed : {1, 2, 3}) {
    readers.emplace_back([&, random = std::mt19937(seed)]() mutable {
      for (int at = ended; at < kWrites; at = ended) {
        const GraphObject asked = RandomObject(random);
        const bool found = Search(asked.node, "secrets", asked.name_space, asked.secret).is_related;
        if (begun != at) continue;
        EXPECT_EQ(found, NeedsSecret(states[at], asked)) << "after write " << at;
        related += found ? 1 : 0;
        ++checked;
        checked.notify_one();
      }
    });
  }
  std::mt19937 random(GetParam());
  for (int i = 1; i <= kWrites; ++i) {
    GraphObject object = RandomObject(random);
    if (random() % 3 == 0) object.node.clear();
    const kv::PutRequest put = object.Put(StrCat("o", random() % 7));
    const std::string key(put.key);
    (states[i] = states[i - 1])[key] = object;
    if (random() % 4 == 0) states[i].erase(key);
    ++begun;
    states[i].contains(key) ? member_.loop.Apply({put}) : member_.loop.Delete(key);
    if (i % 40 == 0) member_.loop.Compact(member_.loop.revision());
    if (i % 30 == 0) {
      for (int sweeps = 0; sweeps < 2; ++sweeps) indexes_.Sweep();
    }
    if (i % 20 == 0) indexes_.Of(*FindResource("", "v1", "pods"))->RunOn(io_.executor(0));
    ++ended;
    for (int seen = checked, goal = seen + 6; i < kWrites && seen < goal; seen = checked)
      checked.wait(seen);
  }
  readers.clear();
  EXPECT_GT(related, 0);
  EXPECT_LT(related, checked);
}

INSTANTIATE_TEST_SUITE_P(Budgets, NodeGraphTest,
                         ::testing::Values(size_t{1}, size_t{12'000}, IndexBudget::kDefaultBytes));

}  // namespace
}  // namespace pintle::server::kube
