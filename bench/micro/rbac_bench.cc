// What it costs to decide on a request by roles and bindings, where there are many of them.
//
//   rbac_bench --benchmark_filter=Decide      one decision
//   rbac_bench --benchmark_filter=Take        one binding is changed
#include <benchmark/benchmark.h>

#include <memory>
#include <string>

#include "object/text.h"
#include "server/kube/authorization/rbac_index.h"
#include "server/kube/selection/edge_table.h"
#include "server/kube/storage/stored_form.h"

namespace pintle::server::kube {
namespace {

constexpr int64_t kNamespaces = 1000;

Json Binding(int64_t number) {
  return {{"metadata", {{"name", "edits"}}},
          {"roleRef", {{"kind", "ClusterRole"}, {"name", "edit"}}},
          {"subjects", {{{"kind", "User"}, {"name", StrCat("user-", number)}}}}};
}

// A role of 20 rules, of which the last is the one that counts, given to one user a binding.
RbacIndex Filled(int64_t bindings) {
  RbacIndex index;
  Json rules = Json::array();
  for (int i = 0; i < 20; ++i) {
    rules.push_back({{"verbs", {"get", "list", "watch"}},
                     {"apiGroups", {""}},
                     {"resources", {StrCat("kind-", i), StrCat("kind-", i, "/status")}}});
  }
  index.SetRole("", "edit", {{"rules", rules}});
  for (int64_t i = 0; i < bindings; ++i)
    index.SetBinding(StrCat("ns-", i % kNamespaces), StrCat("binding-", i), Binding(i));
  index.Settle();
  return index;
}

void Decide(benchmark::State& state, const char* resource, bool allowed) {
  const RbacIndex index = Filled(state.range(0));
  Attributes wanted;
  wanted.user =
      std::make_shared<const User>(User{"user-7", {}, {"devs", "ops", "system:authenticated"}});
  wanted.verb = "watch";
  wanted.resource = resource;
  wanted.name_space = "ns-7";
  for (auto _ : state) {
    if (index.Authorize(wanted).allowed != allowed) state.SkipWithError("decided otherwise");
  }
}
void BM_DecideAllowed(benchmark::State& state) { Decide(state, "kind-19", true); }
void BM_DecideRefused(benchmark::State& state) { Decide(state, "secrets", false); }
BENCHMARK(BM_DecideAllowed)->Arg(100)->Arg(10000);
BENCHMARK(BM_DecideRefused)->Arg(100)->Arg(10000);

void BM_TakeBinding(benchmark::State& state) {
  RbacIndex index = Filled(state.range(0));
  const Json binding = Binding(7);
  for (auto _ : state) index.SetBinding("ns-7", "binding-7", binding);
}
BENCHMARK(BM_TakeBinding)->Arg(10000);

std::string StoredPod() {
  Json pod = {{"kind", "Pod"},
              {"apiVersion", "v1"},
              {"metadata", {{"name", "web"}, {"namespace", "default"}}}};
  for (int i = 0; i < 3; ++i) {
    const Json secret = {{"secretKeyRef", {{"name", StrCat("s", i)}, {"key", "k"}}}};
    Json env = Json::array();
    for (int j = 0; j < 8; ++j)
      env.push_back({{"name", StrCat("NAME_", j)}, {"value", "of some length"}});
    env.push_back({{"name", "SECRET"}, {"valueFrom", secret}});
    pod["spec"]["containers"].push_back({{"name", StrCat("c", i)}, {"env", env}});
    pod["spec"]["volumes"].push_back(
        {{"name", StrCat("v", i)}, {"configMap", {{"name", StrCat("m", i)}}}});
    pod["metadata"]["annotations"][StrCat("example.com/", i)] = std::string(400, 'a');
  }
  pod["spec"]["nodeName"] = "node-7";
  return pod.dump();
}

// What a write of a pod costs the node graph: an update that changes no reference, and a create.
void BM_IndexEdgesOfPod(benchmark::State& state) {
  const std::string stored = EncodeStored(Json::parse(StoredPod()));
  EdgeTable table(*FindResource("", "v1", "pods"));
  for (auto _ : state) {
    table.Put({.key = "p", .value = stored, .lease = {}}, SIZE_MAX);
    if (state.range(0) == 1) table.Remove("p");
  }
}
BENCHMARK(BM_IndexEdgesOfPod)->Arg(0)->Arg(1);

}  // namespace
}  // namespace pintle::server::kube
