#include "bench/kubelets/fleet.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "base/status_macros.h"

namespace pintle::bench {
namespace {

constexpr char kLeases[] = "/apis/coordination.k8s.io/v1/namespaces/kube-node-lease/leases";
constexpr int kPageSize = 500;
constexpr int64_t kAnyLength = -1;

}  // namespace

Fleet::Fleet(Executors executors, FleetOptions options)
    : executors_(executors), options_(std::move(options)) {
  for (size_t i = 0; i < options_.servers.size(); ++i) {
    writes_by_server_.push_back(absl::StrCat("write-", i));
    nodes_by_server_.push_back(absl::StrCat("nodes_on_", i));
  }
  for (int i = 0; i < pods(); ++i) {
    pods_.push_back({.id = {.app = i / kReplicas, .serial = next_serial_++, .node = i % nodes()}});
  }
}

std::string Fleet::PathIn(int app, std::string_view resource) {
  return absl::StrCat("/api/v1/namespaces/", NamespaceName(app), "/", std::string(resource));
}

ApiClient& Fleet::AddClient(int number, const std::shared_ptr<net::TlsPolicy>& identity,
                            std::string_view user_agent) {
  return *clients_.emplace_back(
      std::make_unique<ApiClient>(executors_, options_.servers, number, identity, user_agent));
}

Reflector* Fleet::AddReflector(ApiClient& client, Reflector::Subject subject) {
  auto made = std::make_unique<Reflector>(executors_.requests, client, tally_, std::move(subject));
  return reflectors_.emplace_back(std::move(made)).get();
}

absl::Status Fleet::IssueCertificates() {
  for (int i = 0; i < nodes(); ++i) {
    const std::string name = NodeName(i);
    PINTLE_ASSIGN_OR_RETURN(
        const auto identity,
        MakeIdentity(options_.ca, options_.directory, "system:node:" + name, "system:nodes"));
    ApiClient& client = AddClient(i, identity, "kubelet/v1.34");
    const std::string path = "/api/v1/pods?fieldSelector=spec.nodeName%3D" + name + "&";
    nodes_.push_back({&client, AddReflector(client, {path, "kubelet-list", name})});
  }
  PINTLE_ASSIGN_OR_RETURN(const auto admin,
                          MakeIdentity(options_.ca, options_.directory, "admin", "system:masters"));
  constexpr std::string_view kAgent = "kube-controller-manager/v1.34";
  for (int i = 0; i < std::ssize(options_.servers); ++i) {
    controllers_.push_back(&AddClient(i, admin, kAgent));
  }
  for (int i = 0; i < options_.informers; ++i) {
    informers_.push_back(
        AddReflector(AddClient(i, admin, kAgent), {"/api/v1/pods?", "informer-list"}));
  }
  return is_full() ? SetUpFullWorkload() : absl::OkStatus();
}

ApiClient& Fleet::NextController() {
  return *controllers_[next_controller_++ % controllers_.size()];
}

void Fleet::Write(std::string_view operation, absl::Time due, ApiClient& client,
                  std::string_view method, std::string target, std::string body, Written written) {
  ++in_flight_;
  client.Call(method, std::move(target), std::move(body),
              [this, operation, due, server = noted_servers_[&client],
               written = std::move(written)](const absl::StatusOr<std::string_view>& object) {
                --in_flight_;
                const absl::Duration latency = absl::Now() - due;
                tally_.Record(operation, latency, object.status());
                tally_.Record("write", latency, object.status());
                tally_.Record(writes_by_server_[server], latency, object.status());
                written(object.value_or(""));
              });
}

void Fleet::List(std::string_view operation, absl::Time due, ApiClient& client, std::string target,
                 int64_t expected_items, Done done) {
  ++in_flight_;
  client.Call("GET", std::move(target), "",
              [this, operation, due, expected_items,
               done = std::move(done)](const absl::StatusOr<std::string_view>& list) {
                --in_flight_;
                absl::Status status = list.status();
                const int64_t items = ReadListPage(list.value_or("")).items;
                if (status.ok() && expected_items != kAnyLength && items != expected_items) {
                  status = absl::InternalError(absl::StrCat(items, " pods, not ", expected_items));
                }
                tally_.Record(operation, absl::Now() - due, status);
                tally_.Add("listed_pods", items);
                tally_.Add("listed_bytes", std::ssize(list.value_or("")));
                done();
              });
}

void Fleet::AddNamespace(int index, Done done) {
  const std::string name = NamespaceName(index * kAppsPerNamespace);
  ApiClient& client = NextController();
  Write("namespace-create", absl::Now(), client, "POST", "/api/v1/namespaces",
        NamedObject("Namespace", name),
        [this, &client, name, done = std::move(done)](std::string_view) {
          Write("account-create", absl::Now(), client, "POST",
                "/api/v1/namespaces/" + name + "/serviceaccounts",
                NamedObject("ServiceAccount", "default"), [done](std::string_view) { done(); });
        });
}

void Fleet::AddNode(int index, Done done) {
  Write("node-create", absl::Now(), *NodeAt(index).client, "POST", "/api/v1/nodes",
        NodeObject(index), [this, index, done = std::move(done)](std::string_view) {
          Write("lease-create", absl::Now(), *NodeAt(index).client, "POST", kLeases,
                LeaseObject(index, 0), [this, index, done](std::string_view lease) {
                  NodeAt(index).lease_version = ResourceVersionOf(lease);
                  done();
                });
        });
}

void Fleet::AddPod(int index, Done done) {
  CreateAndStart(pods_[static_cast<size_t>(index)], absl::Now(), std::move(done));
}

void Fleet::StartReflector(int index, Done done) {
  Reflector& reflector = *reflectors_[static_cast<size_t>(index)];
  if (unauthorized_.contains(&reflector)) return executors_.requests.Post(std::move(done));
  reflector.Start(std::move(done));
}

void Fleet::StopReflectors() {
  for (const auto& reflector : reflectors_) reflector->Stop();
}

void Fleet::CreateAndStart(Pod& pod, absl::Time due, Done done) {
  pod.running = false;
  const Written started = [this, &pod, done = std::move(done)](std::string_view object) {
    ExpectEvent(pod.id.node, object);
    pod.running = !object.empty();
    pod.busy = false;
    done();
  };
  const Done report = [this, &pod, started] {
    Write("pod-status", absl::Now(), *NodeAt(pod.id.node).client, "PATCH",
          PathIn(pod.id.app, "pods/" + PodName(pod.id) + "/status"), PodStartedPatch(pod.id),
          started);
  };
  Write("pod-create", due, NextController(), "POST", PathIn(pod.id.app, "pods"),
        PodObject(pod.id, variables_, is_full()),
        [this, &pod, started, report](std::string_view object) {
          if (object.empty()) return started(object);
          ExpectEvent(pod.id.node, object);
          pod.uid = UidOf(object);
          // The pods of the initial load count as started long ago.
          is_full() && pods_replaced_ ? RunContainers(pod, report) : report();
        });
}

void Fleet::ExpectEvent(int node, std::string_view pod) {
  if (pod.empty()) return;
  const int64_t version = ResourceVersionOf(pod);
  if (node >= 0) NodeAt(node).pod_reflector->Expect(version);
  for (Reflector* informer : informers_) informer->Expect(version);
}

void Fleet::RenewLease(absl::Time due, Done done) {
  const int index = std::exchange(next_lease_, (next_lease_ + 1) % nodes());
  if (NodeAt(index).lease_version != 0) return PutLease(index, due, std::move(done));
  // The last renewal failed or is still in flight, so the version must be read, as a kubelet does.
  ++in_flight_;
  NodeAt(index).client->Call(
      "GET", absl::StrCat(kLeases, "/", NodeName(index)), "",
      [this, index, due, done = std::move(done)](const absl::StatusOr<std::string_view>& lease) {
        --in_flight_;
        if (!lease.ok()) {
          tally_.Record("lease", absl::Now() - due, lease.status());
          tally_.Record("write", absl::Now() - due, lease.status());
          return done();
        }
        NodeAt(index).lease_version = ResourceVersionOf(*lease);
        PutLease(index, due, done);
      });
}

void Fleet::PutLease(int index, absl::Time due, Done done) {
  Node& node = NodeAt(index);
  Write("lease", due, *node.client, "PUT", absl::StrCat(kLeases, "/", NodeName(index)),
        LeaseObject(index, std::exchange(node.lease_version, 0)),
        [&node, done = std::move(done)](std::string_view lease) {
          node.lease_version = ResourceVersionOf(lease);
          done();
        });
}

void Fleet::PatchNodeStatus(absl::Time due, Done done) {
  const int index = std::exchange(next_status_, (next_status_ + 1) % nodes());
  Write("node-status", due, *NodeAt(index).client, "PATCH",
        "/api/v1/nodes/" + NodeName(index) + "/status", NodeStatusPatch(++sequence_),
        [done = std::move(done)](std::string_view) { done(); });
}

// Null if every pod is being changed: that counts as a failed write, and `done` runs later.
Fleet::Pod* Fleet::TakeIdlePod(int among, absl::Time due, const Done& done) {
  const int first = Random(among);
  for (int i = 0; i < among; ++i) {
    Pod& pod = pods_[static_cast<size_t>((first + i) % among)];
    if (!pod.running || pod.busy) continue;
    pod.busy = true;
    return &pod;
  }
  tally_.Record("write", absl::Now() - due, absl::UnavailableError("no pod is idle"));
  executors_.requests.Post(done);
  return nullptr;
}

void Fleet::PatchPodStatus(absl::Time due, Done done) {
  Pod* pod = TakeIdlePod(pods(), due, done);
  if (pod == nullptr) return;
  Write("pod-status", due, *NodeAt(pod->id.node).client, "PATCH",
        PathIn(pod->id.app, "pods/" + PodName(pod->id) + "/status"),
        PodRestartedPatch(pod->id, ++sequence_),
        [this, pod, done = std::move(done)](std::string_view object) {
          ExpectEvent(pod->id.node, object);
          if (is_full()) PostEvent(*pod, "Started");
          pod->busy = false;
          done();
        });
}

void Fleet::ReplacePod(absl::Time due, Done done) {
  Pod* pod = TakeIdlePod(pods(), due, done);
  if (pod == nullptr) return;
  pods_replaced_ = true;
  for (Reflector* reflector : pod->config_reflectors) {
    reflector->Stop();
    unauthorized_.insert(reflector);
  }
  const int node = pod->id.node;
  Write("pod-delete", due, *NodeAt(node).client, "DELETE",
        PathIn(pod->id.app, "pods/" + PodName(pod->id) + "?gracePeriodSeconds=0"), "",
        [this, node](std::string_view object) { ExpectEvent(node, object); });
  pod->id.serial = next_serial_++;
  CreateAndStart(*pod, due, std::move(done));
}

// Its app is one that no list selects.
void Fleet::CreateUnscheduledPod(absl::Time due, Done done) {
  const PodId pod{.app = pods() / kReplicas, .serial = next_serial_++};
  Write("pod-create", due, NextController(), "POST", PathIn(pod.app, "pods"),
        PodObject(pod, variables_, /*uses_config=*/false),
        [this, done = std::move(done)](std::string_view object) {
          ExpectEvent(-1, object);
          done();
        });
}

void Fleet::ListByNode(absl::Time due, Done done) {
  const int node = Random(nodes());
  List("list-node", due, *NodeAt(node).client,
       "/api/v1/pods?fieldSelector=spec.nodeName%3D" + NodeName(node),
       pods_replaced_ ? kAnyLength : options_.pods_per_node, std::move(done));
}

void Fleet::ListByLabel(absl::Time due, Done done) {
  List("list-label", due, NextController(),
       "/api/v1/pods?labelSelector=app%3D" + AppName(Random(pods() / kReplicas)),
       pods_replaced_ ? kAnyLength : kReplicas, std::move(done));
}

void Fleet::ListFirstPage(absl::Time due, Done done) {
  List("list-page", due, NextController(), absl::StrCat("/api/v1/pods?limit=", kPageSize),
       pods() > kPageSize ? kPageSize : kAnyLength, std::move(done));
}

void Fleet::NoteServers() {
  for (const auto& client : clients_) noted_servers_[client.get()] = client->server();
}

void Fleet::CountNodesByServer() {
  for (const Node& node : nodes_) tally_.Add(nodes_by_server_[node.client->server()]);
}

int64_t Fleet::CountNotWatching() const {
  return std::ranges::count_if(reflectors_, [](const auto& each) { return each->interrupted(); });
}

int64_t Fleet::CountMissingEvents() {
  int64_t missing = 0;
  for (const auto& reflector : reflectors_) missing += reflector->CountMissing();
  return missing;
}

void Fleet::ForgetEvents() {
  for (const auto& reflector : reflectors_) reflector->ForgetEvents();
}

}  // namespace pintle::bench
