#include "bench/kubelets/objects.h"

#include <charconv>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/time/clock.h"
#include "base/byte_codec.h"
#include "bench/load/messages.h"
#include "object/times.h"

namespace pintle::bench {
namespace {

constexpr std::string_view kMagic("k8s\0", 4);
constexpr char kTemplateHash[] = "7d4b9c6f58";
constexpr char kImage[] = "registry.example/shop/web:1.25.3";

std::string Field(uint32_t number, std::string_view bytes) {
  std::string out;
  base::AppendMessageField(out, number, bytes);
  return out;
}

std::string Number(uint32_t number, int64_t value) {
  std::string out;
  base::AppendVarintField(out, number, static_cast<uint64_t>(value));
  return out;
}

// A map entry, or any message of two strings.
std::string Pair(uint32_t number, std::string_view first, std::string_view second) {
  return Field(number, Field(1, first) + Field(2, second));
}

std::string Quantity(uint32_t number, std::string_view resource, std::string_view amount) {
  return Pair(number, resource, Field(1, amount));
}

std::string Wrap(std::string_view api_version, std::string_view kind, std::string_view object) {
  return std::string(kMagic) + Pair(1, api_version, kind) + Field(2, object);
}

std::string OwnerReference(std::string_view api_version, std::string_view kind,
                           std::string_view name, int owner) {
  return Field(1, kind) + Field(3, name) +
         Field(4, absl::StrFormat("5f0c1b7e-3a52-4c1d-9e47-%012d", owner)) + Field(5, api_version);
}

// 64 hexadecimal digits that do not compress, like a real digest.
std::string Digest(int64_t seed) {
  std::string out;
  auto state = static_cast<uint64_t>(seed);
  for (int i = 0; i < 4; ++i) {
    state = (state ^ (state >> 29)) * 6364136223846793005U + 1442695040888963407U;
    absl::StrAppend(&out, absl::Hex(state, absl::kZeroPad16));
  }
  return out;
}

std::string Address(int network, int64_t host) {
  return absl::StrCat("10.", network + host / 65536 % 64, ".", host / 256 % 256, ".", host % 256);
}

std::string WebContainer() {
  const auto probe = [](std::string_view path) {
    return Field(1, Field(2, Field(1, path) + Field(2, Number(2, 8080)))) + Number(2, 5);
  };
  std::string out =
      Field(1, "web") + Field(2, kImage) + Field(6, Field(1, "http") + Number(3, 8080));
  for (int i = 0; i < 6; ++i)
    out += Pair(7, absl::StrCat("SETTING_", i), absl::StrCat("value-", i));
  out += Field(7, Field(1, "POD_NAME") + Field(3, Pair(1, "v1", "metadata.name")));
  out += Field(8, Quantity(1, "memory", "256Mi") + Quantity(2, "cpu", "100m") +
                      Quantity(2, "memory", "128Mi"));
  return out + Field(10, probe("/healthz")) + Field(11, probe("/readyz"));
}

std::string NodeStatus(int node) {
  std::string out;
  for (const uint32_t capacity_or_allocatable : {1U, 2U}) {
    out += Quantity(capacity_or_allocatable, "cpu", "16") +
           Quantity(capacity_or_allocatable, "memory", "64Gi") +
           Quantity(capacity_or_allocatable, "pods", "110");
  }
  const std::string now = Number(1, absl::ToUnixSeconds(absl::Now()));
  for (const std::string type : {"MemoryPressure", "DiskPressure", "PIDPressure", "Ready"}) {
    const bool ready = type == "Ready";
    out += Field(4, Field(1, type) + Field(2, ready ? "True" : "False") + Field(3, now) +
                        Field(4, now) + Field(5, ready ? "KubeletReady" : "KubeletHasNo" + type) +
                        Field(6, ready ? "kubelet is posting ready status" : "no " + type));
  }
  out += Pair(5, "InternalIP", Address(0, node)) + Pair(5, "Hostname", NodeName(node));
  out += Field(7, Field(1, Digest(node).substr(32)) + Field(4, "6.1.0") + Field(5, "Debian 12") +
                      Field(6, "containerd://1.7.24") + Field(7, "v1.34.3") + Field(9, "linux") +
                      Field(10, "amd64"));
  for (int i = 0; i < 10; ++i) {
    const std::string image = absl::StrCat("registry.example/shop/image-", i);
    out += Field(8, Field(1, image + "@sha256:" + Digest(i)) + Field(1, image + ":1.0") +
                        Number(2, 50'000'000 + i));
  }
  return out;
}

std::string ContainerStatuses(const PodId& pod, int64_t restarts, const std::string& now) {
  static const std::string image_digest = Digest(-1);
  return absl::StrCat(
      R"("containerStatuses":[{"name":"web","ready":true,"started":true,"restartCount":)", restarts,
      R"(,"image":")", kImage, R"(","imageID":"registry.example/shop/web@sha256:)", image_digest,
      R"(","containerID":"containerd://)", Digest(pod.serial + (restarts << 32)),
      R"(","lastState":{},"state":{"running":{"startedAt":")", now, R"("}}}])");
}

std::string TrueCondition(const char* type, const std::string& now) {
  return absl::StrCat(R"({"type":")", type, R"(","status":"True","lastTransitionTime":")", now,
                      R"("})");
}

int64_t Decimal(std::string_view text) {
  int64_t value = 0;
  std::from_chars(text.data(), text.data() + text.size(), value);
  return value;
}

}  // namespace

std::string NodeName(int node) { return absl::StrFormat("node-%05d", node); }
std::string AppName(int app) { return absl::StrFormat("app-%05d", app); }
std::string NamespaceName(int app) { return absl::StrFormat("team-%03d", app / kAppsPerNamespace); }

std::string PodName(const PodId& pod) {
  return absl::StrFormat("%s-%s-%06x", AppName(pod.app), kTemplateHash, pod.serial);
}

std::string NamedObject(std::string_view kind, std::string_view name) {
  return Wrap("v1", kind, Field(1, Field(1, name)));
}

std::string NodeObject(int node) {
  const std::string name = NodeName(node);
  const std::string metadata =
      Field(1, name) + Pair(11, "kubernetes.io/arch", "amd64") +
      Pair(11, "kubernetes.io/hostname", name) + Pair(11, "kubernetes.io/os", "linux") +
      Pair(11, "topology.kubernetes.io/zone", absl::StrCat("zone-", node % 3));
  return Wrap("v1", "Node", Field(1, metadata) + Field(2, "") + Field(3, NodeStatus(node)));
}

std::string LeaseObject(int node, int64_t resource_version) {
  const std::string name = NodeName(node);
  std::string metadata = Field(1, name) + Field(3, "kube-node-lease");
  if (resource_version != 0) metadata += Field(6, absl::StrCat(resource_version));
  metadata += Field(13, OwnerReference("v1", "Node", name, node));
  const int64_t micros = absl::ToUnixMicros(absl::Now());
  const std::string now = Number(1, micros / 1'000'000) + Number(2, micros % 1'000'000 * 1000);
  return Wrap("coordination.k8s.io/v1", "Lease",
              Field(1, metadata) + Field(2, Field(1, name) + Number(2, 40) + Field(4, now)));
}

std::string ExtraVariables(int count) {
  std::string out;
  for (int i = 0; i < count; ++i) {
    out += Pair(7, absl::StrCat("EXTRA_", i),
                absl::StrCat(Digest(3 * i), " ", Digest(3 * i + 1), " ", Digest(3 * i + 2)));
  }
  return out;
}

// Admission adds the service account token's volume and the default tolerations.
std::string PodObject(const PodId& pod, std::string_view variables, bool uses_config) {
  static const std::string web = WebContainer();
  const std::string app = AppName(pod.app);
  const std::string reference = Field(1, Field(1, app));
  const std::string env_from =
      uses_config ? Field(19, Field(2, reference)) + Field(19, Field(3, reference)) : "";
  const std::string container = Field(2, absl::StrCat(web, std::string(variables), env_from));
  const std::string replica_set = absl::StrCat(app, "-", kTemplateHash);
  const std::string metadata =
      Field(1, PodName(pod)) + Field(2, replica_set + "-") + Pair(11, "app", app) +
      Pair(11, "pod-template-hash", kTemplateHash) + Pair(11, "tier", "frontend") +
      Pair(12, "prometheus.io/scrape", "true") +
      Field(13, OwnerReference("apps/v1", "ReplicaSet", replica_set, pod.app) + Number(6, 1) +
                    Number(7, 1));
  const std::string spec = pod.node < 0 ? container : container + Field(10, NodeName(pod.node));
  return Wrap("v1", "Pod", Field(1, metadata) + Field(2, spec));
}

std::string ConfigObject(std::string_view kind, int app) {
  std::string object = Field(1, Field(1, AppName(app)));
  for (int i = 0; i < 10; ++i) object += Pair(2, absl::StrCat("KEY_", i), Digest(10 * app + i));
  return Wrap("v1", kind, object);
}

std::string ServiceObject(int app) {
  const std::string port = Field(1, "http") + Number(3, 80) + Field(4, Number(2, 8080));
  return Wrap(
      "v1", "Service",
      Field(1, Field(1, AppName(app))) + Field(2, Field(1, port) + Pair(2, "app", AppName(app))));
}

std::string SliceObject(int app, int64_t sequence) {
  std::string object =
      Field(1, Field(1, AppName(app)) + Pair(11, "kubernetes.io/service-name", AppName(app)));
  for (int i = 0; i < kReplicas; ++i) {
    const PodId pod{.app = app, .serial = app * kReplicas + i + (i == 0 ? sequence : 0)};
    const std::string target =
        Field(1, "Pod") + Field(2, NamespaceName(app)) + Field(3, PodName(pod));
    object += Field(2, Field(1, Address(128, pod.serial)) + Field(2, Number(1, 1) + Number(2, 1)) +
                           Field(4, target) + Field(6, NodeName(i)));
  }
  object += Field(3, Field(1, "http") + Number(3, 8080)) + Field(4, "IPv4");
  return Wrap("discovery.k8s.io/v1", "EndpointSlice", object);
}

std::string TokenRequestObject(const PodId& pod, std::string_view uid) {
  const std::string bound =
      Field(1, "Pod") + Field(2, "v1") + Field(3, PodName(pod)) + Field(4, uid);
  return Wrap("authentication.k8s.io/v1", "TokenRequest",
              Field(2, Field(3, bound) + Number(4, 3607)));
}

std::string EventObject(const PodId& pod, std::string_view uid, std::string_view reason,
                        int64_t sequence) {
  const std::string name = PodName(pod);
  const std::string involved = Field(1, "Pod") + Field(2, NamespaceName(pod.app)) + Field(3, name) +
                               Field(4, uid) + Field(5, "v1") + Field(7, "spec.containers{web}");
  const std::string now = Number(1, absl::ToUnixSeconds(absl::Now()));
  return Wrap("v1", "Event",
              Field(1, Field(1, absl::StrFormat("%s.%016x", name, sequence))) + Field(2, involved) +
                  Field(3, reason) + Field(4, std::string(reason) + " container web") +
                  Pair(5, "kubelet", NodeName(pod.node)) + Field(6, now) + Field(7, now) +
                  Number(8, 1) + Field(9, "Normal"));
}

std::string ClusterRoleObject(std::string_view name) {
  return Wrap(
      "rbac.authorization.k8s.io/v1", "ClusterRole",
      Field(1, Field(1, name)) + Field(2, Field(1, "get") + Field(2, "") + Field(3, "configmaps")));
}

std::string ClusterRoleBindingObject(std::string_view role, std::string_view group) {
  constexpr char kRbac[] = "rbac.authorization.k8s.io";
  return Wrap("rbac.authorization.k8s.io/v1", "ClusterRoleBinding",
              Field(1, Field(1, "fleet:" + std::string(group))) +
                  Field(2, Field(1, "Group") + Field(2, kRbac) + Field(3, group)) +
                  Field(3, Field(1, kRbac) + Field(2, "ClusterRole") + Field(3, role)));
}

std::string NodeStatusPatch(int64_t sequence) {
  const std::string heartbeat = R"(","lastHeartbeatTime":")" +
                                Rfc3339Seconds(absl::FromUnixSeconds(1'700'000'000 + sequence));
  std::string order;
  std::string conditions;
  for (const char* type : {"MemoryPressure", "DiskPressure", "PIDPressure", "Ready"}) {
    const char* start = order.empty() ? R"({"type":")" : R"(,{"type":")";
    absl::StrAppend(&order, start, type, R"("})");
    absl::StrAppend(&conditions, start, type, heartbeat, R"("})");
  }
  return absl::StrCat(R"({"status":{"$setElementOrder/conditions":[)", order, R"(],"conditions":[)",
                      conditions, "]}}");
}

std::string PodStartedPatch(const PodId& pod) {
  const std::string now = Rfc3339Seconds(absl::Now());
  const std::string host = Address(0, pod.node);
  const std::string own = Address(128, pod.serial);
  std::string out = R"({"status":{"conditions":[)";
  for (const char* type :
       {"PodReadyToStartContainers", "Initialized", "Ready", "ContainersReady"}) {
    absl::StrAppend(&out, TrueCondition(type, now), ",");
  }
  absl::StrAppend(&out, TrueCondition("PodScheduled", now), "],", ContainerStatuses(pod, 0, now),
                  R"(,"phase":"Running","startTime":")", now, R"(","hostIP":")", host,
                  R"(","hostIPs":[{"ip":")", host, R"("}],"podIP":")", own,
                  R"(","podIPs":[{"ip":")", own, R"("}]}})");
  return out;
}

std::string PodRestartedPatch(const PodId& pod, int64_t sequence) {
  const std::string now = Rfc3339Seconds(absl::Now());
  return absl::StrCat(R"({"status":{"conditions":[)", TrueCondition("Ready", now), ",",
                      TrueCondition("ContainersReady", now), "],",
                      ContainerStatuses(pod, sequence, now), "}}");
}

std::string_view Unwrap(std::string_view body) {
  return body.starts_with(kMagic) ? Submessage(body.substr(kMagic.size()), 2) : std::string_view();
}

int64_t ResourceVersionOf(std::string_view object) {
  return Decimal(Submessage(Submessage(object, 1), 6));
}

std::string_view UidOf(std::string_view object) { return Submessage(Submessage(object, 1), 5); }

std::string_view TokenOf(std::string_view token_request) {
  return Submessage(Submessage(token_request, 3), 1);
}

std::string_view NodeNameOf(std::string_view pod) { return Submessage(Submessage(pod, 2), 10); }

std::string ErrorMessageOf(std::string_view body) {
  const std::string_view status = Unwrap(body);
  return std::string((status.empty() ? body : Submessage(status, 3)).substr(0, 300));
}

ListPage ReadListPage(std::string_view list) {
  const std::string_view metadata = Submessage(list, 1);
  ListPage page{.resource_version = Decimal(Submessage(metadata, 2)),
                .continue_token = Submessage(metadata, 3)};
  base::ByteReader reader(list);
  for (base::WireField field; base::NextField(reader, field);) {
    if (field.number == 2) ++page.items;
  }
  return page;
}

}  // namespace pintle::bench
