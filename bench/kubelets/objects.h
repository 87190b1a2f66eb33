// The request bodies of the fleet workload, and the few fields that it reads from responses.
//
// Objects are Kubernetes protobuf, written by field number (k8s.io/api, generated.proto) so that
// the generator costs little. Patches are strategic merge patches in JSON, as a kubelet's are.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

namespace pintle::bench {

inline constexpr int kReplicas = 30;           // pods with the same `app` label
inline constexpr int kAppsPerNamespace = 100;  // 3,000 pods, upstream's limit for a namespace

std::string NodeName(int node);
std::string AppName(int app);
std::string NamespaceName(int app);

struct PodId {
  int app = 0;
  int64_t serial = 0;  // unique among all pods
  int node = -1;       // -1: not scheduled
};
std::string PodName(const PodId& pod);

std::string NamedObject(std::string_view kind, std::string_view name);
std::string NodeObject(int node);
// `resource_version` 0: for a create.
std::string LeaseObject(int node, int64_t resource_version);
// `uses_config`: it takes variables from its app's Secret and ConfigMap.
std::string PodObject(const PodId& pod, std::string_view variables, bool uses_config);
// More of a container's environment, for PodObject.
std::string ExtraVariables(int count);

// `kind`: Secret or ConfigMap. These three have the app's name.
std::string ConfigObject(std::string_view kind, int app);
std::string ServiceObject(int app);
std::string SliceObject(int app, int64_t sequence);
std::string TokenRequestObject(const PodId& pod, std::string_view uid);
std::string EventObject(const PodId& pod, std::string_view uid, std::string_view reason,
                        int64_t sequence);
// May get ConfigMaps.
std::string ClusterRoleObject(std::string_view name);
std::string ClusterRoleBindingObject(std::string_view role, std::string_view group);

// A different `sequence` gives a different object, so that no patch is a no-op.
std::string NodeStatusPatch(int64_t sequence);
std::string PodStartedPatch(const PodId& pod);
std::string PodRestartedPatch(const PodId& pod, int64_t sequence);

// The message inside the "k8s\0" envelope; empty if `body` is something else.
std::string_view Unwrap(std::string_view body);
int64_t ResourceVersionOf(std::string_view object);
std::string_view UidOf(std::string_view object);
std::string_view TokenOf(std::string_view token_request);
std::string_view NodeNameOf(std::string_view pod);
// The message of a Status response, or the start of any other body.
std::string ErrorMessageOf(std::string_view body);

struct ListPage {
  int64_t resource_version = 0;
  std::string_view continue_token;
  int64_t items = 0;
};
ListPage ReadListPage(std::string_view list);

}  // namespace pintle::bench
