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

std::string PodsPath(const PodId& pod) {
  return absl::StrCat("/api/v1/namespaces/", NamespaceName(pod.app), "/pods");
}

std::string PodPath(const PodId& pod) { return absl::StrCat(PodsPath(pod), "/", PodName(pod)); }

}  // namespace

Fleet::Fleet(net::Executor& executor, FleetOptions options)
    : executor_(executor), options_(std::move(options)) {
  for (size_t i = 0; i < options_.servers.size(); ++i) {
    writes_by_server_.push_back(absl::StrCat("write-", i));
  }
  for (int i = 0; i < pods(); ++i) {
    pods_.push_back({.id = {.app = i / kReplicas, .serial = next_serial_++, .node = i % nodes()}});
  }
}

absl::Status Fleet::IssueCertificates() {
  for (int i = 0; i < nodes(); ++i) {
    PINTLE_ASSIGN_OR_RETURN(const auto identity,
                            MakeIdentity(options_.ca, options_.directory,
                                         "system:node:" + NodeName(i), "system:nodes"));
    nodes_.push_back(
        {std::make_unique<ApiClient>(executor_, options_.servers, i, identity, "kubelet/v1.34")});
    reflectors_.push_back(
        std::make_unique<Reflector>(executor_, *nodes_.back().client, tally_, NodeName(i)));
  }
  PINTLE_ASSIGN_OR_RETURN(const auto admin,
                          MakeIdentity(options_.ca, options_.directory, "admin", "system:masters"));
  const auto make_client = [&](int number) {
    return std::make_unique<ApiClient>(executor_, options_.servers, number, admin,
                                       "kube-controller-manager/v1.34");
  };
  for (int i = 0; i < std::ssize(options_.servers); ++i) controllers_.push_back(make_client(i));
  for (int i = 0; i < options_.informers; ++i) {
    informers_.push_back(make_client(i));
    reflectors_.push_back(std::make_unique<Reflector>(executor_, *informers_.back(), tally_, ""));
  }
  return absl::OkStatus();
}

ApiClient& Fleet::NextController() {
  return *controllers_[next_controller_++ % controllers_.size()];
}

void Fleet::Write(std::string_view operation, absl::Time due, ApiClient& client,
                  std::string_view method, std::string target, std::string body, Written written) {
  ++in_flight_;
  client.Call(method, std::move(target), std::move(body),
              [this, operation, due, server = client.first_server(),
               written = std::move(written)](const absl::StatusOr<std::string_view>& object) {
                --in_flight_;
                const absl::Duration latency = absl::Now() - due;
                tally_.Record(operation, latency, object.status());
                tally_.Record("write", latency, object.status());
                tally_.Record(writes_by_server_[server], latency, object.status());
                written(object.ok() ? ResourceVersionOf(*object) : 0);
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
        NamedObject("Namespace", name), [this, &client, name, done = std::move(done)](int64_t) {
          Write("account-create", absl::Now(), client, "POST",
                "/api/v1/namespaces/" + name + "/serviceaccounts",
                NamedObject("ServiceAccount", "default"), [done](int64_t) { done(); });
        });
}

void Fleet::AddNode(int index, Done done) {
  Write("node-create", absl::Now(), *NodeAt(index).client, "POST", "/api/v1/nodes",
        NodeObject(index), [this, index, done = std::move(done)](int64_t) {
          Write("lease-create", absl::Now(), *NodeAt(index).client, "POST", kLeases,
                LeaseObject(index, 0), [this, index, done](int64_t version) {
                  NodeAt(index).lease_version = version;
                  done();
                });
        });
}

void Fleet::AddPod(int index, Done done) {
  CreateAndStart(pods_[static_cast<size_t>(index)], absl::Now(), std::move(done));
}

void Fleet::StartReflector(int index, Done done) {
  reflectors_[static_cast<size_t>(index)]->Start(std::move(done));
}

void Fleet::CreateAndStart(Pod& pod, absl::Time due, Done done) {
  pod.running = false;
  const Written started = [this, &pod, done = std::move(done)](int64_t version) {
    ExpectEvent(pod.id.node, version);
    pod.running = version != 0;
    pod.busy = false;
    done();
  };
  Write("pod-create", due, NextController(), "POST", PodsPath(pod.id),
        PodObject(pod.id, variables_), [this, &pod, started](int64_t version) {
          if (version == 0) return started(0);
          ExpectEvent(pod.id.node, version);
          Write("pod-status", absl::Now(), *NodeAt(pod.id.node).client, "PATCH",
                PodPath(pod.id) + "/status", PodStartedPatch(pod.id), started);
        });
}

void Fleet::ExpectEvent(int node, int64_t resource_version) {
  if (resource_version == 0) return;
  if (node >= 0) reflectors_[static_cast<size_t>(node)]->Expect(resource_version);
  for (size_t i = nodes_.size(); i < reflectors_.size(); ++i) {
    reflectors_[i]->Expect(resource_version);
  }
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
        [&node, done = std::move(done)](int64_t version) {
          node.lease_version = version;
          done();
        });
}

void Fleet::PatchNodeStatus(absl::Time due, Done done) {
  const int index = std::exchange(next_status_, (next_status_ + 1) % nodes());
  Write("node-status", due, *NodeAt(index).client, "PATCH",
        "/api/v1/nodes/" + NodeName(index) + "/status", NodeStatusPatch(++sequence_),
        [done = std::move(done)](int64_t) { done(); });
}

// Null if every pod is being changed: that counts as a failed write, and `done` runs later.
Fleet::Pod* Fleet::TakeIdlePod(absl::Time due, const Done& done) {
  const int first = Random(pods());
  for (int i = 0; i < pods(); ++i) {
    Pod& pod = pods_[static_cast<size_t>((first + i) % pods())];
    if (!pod.running || pod.busy) continue;
    pod.busy = true;
    return &pod;
  }
  tally_.Record("write", absl::Now() - due, absl::UnavailableError("no pod is idle"));
  executor_.Post(done);
  return nullptr;
}

void Fleet::PatchPodStatus(absl::Time due, Done done) {
  Pod* pod = TakeIdlePod(due, done);
  if (pod == nullptr) return;
  Write("pod-status", due, *NodeAt(pod->id.node).client, "PATCH", PodPath(pod->id) + "/status",
        PodRestartedPatch(pod->id, ++sequence_),
        [this, pod, done = std::move(done)](int64_t version) {
          ExpectEvent(pod->id.node, version);
          pod->busy = false;
          done();
        });
}

void Fleet::ReplacePod(absl::Time due, Done done) {
  Pod* pod = TakeIdlePod(due, done);
  if (pod == nullptr) return;
  pods_replaced_ = true;
  const int node = pod->id.node;
  Write("pod-delete", due, *NodeAt(node).client, "DELETE",
        PodPath(pod->id) + "?gracePeriodSeconds=0", "",
        [this, node](int64_t version) { ExpectEvent(node, version); });
  pod->id.serial = next_serial_++;
  CreateAndStart(*pod, due, std::move(done));
}

// Its app is one that no list selects.
void Fleet::CreateUnscheduledPod(absl::Time due, Done done) {
  const PodId pod{.app = pods() / kReplicas, .serial = next_serial_++};
  Write("pod-create", due, NextController(), "POST", PodsPath(pod), PodObject(pod, variables_),
        [this, done = std::move(done)](int64_t version) {
          ExpectEvent(-1, version);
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
