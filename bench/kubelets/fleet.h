// Fleet: the nodes, pods and informers that the generator plays, and the requests that they send.
//
// Pod i runs on node i % nodes and belongs to app i / kReplicas. Nodes write with their own
// identities; pods are created, and informers run, as an administrator. Each operation picks its
// own target, records its latency from `due`, and then calls `done`. Thread: that of the requests.
#pragma once

#include <algorithm>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <random>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "bench/kubelets/api_client.h"
#include "bench/kubelets/objects.h"
#include "bench/kubelets/reflector.h"
#include "bench/kubelets/tally.h"

namespace pintle::bench {

struct FleetOptions {
  std::vector<net::Endpoint> servers;
  net::CertifiedKey ca;
  std::string directory;  // for the clients' certificates
  int nodes = 100;
  int pods_per_node = 30;
  int extra_variables = 0;  // in each pod
  int informers = 3;
  bool full = false;   // with tokens, Events and the nodes' other watches (full_workload.cc)
  int services = 100;  // with `full`; one for each app at most
};

class Fleet {
 public:
  using Done = std::function<void()>;

  Fleet(Executors executors, FleetOptions options);
  absl::Status IssueCertificates();

  int nodes() const { return options_.nodes; }
  int pods() const { return options_.nodes * options_.pods_per_node; }
  int namespaces() const { return pods() / (kReplicas * kAppsPerNamespace) + 1; }
  bool is_full() const { return options_.full; }
  int configured_apps() const { return is_full() ? (pods() + kReplicas - 1) / kReplicas : 0; }
  // The first pods, which call the API.
  int token_users() const { return is_full() ? std::max(pods() / 100, kReplicas) : 0; }
  int reflectors() const { return static_cast<int>(reflectors_.size()); }
  Tally& tally() { return tally_; }

  // Loading, by index, in this order.
  void AddNamespace(int index, Done done);
  void AddRoles(int index, Done done);
  void AddApp(int index, Done done);
  void AddNode(int index, Done done);
  void AddPod(int index, Done done);
  void AddToken(int index, Done done);
  void StartReflector(int index, Done done);
  void StopReflectors();

  void RenewLease(absl::Time due, Done done);
  void PatchNodeStatus(absl::Time due, Done done);
  void PatchPodStatus(absl::Time due, Done done);
  // Three changes: a pod is deleted, and its successor is created and started.
  void ReplacePod(absl::Time due, Done done);
  void CreateUnscheduledPod(absl::Time due, Done done);
  void ListByNode(absl::Time due, Done done);
  void ListByLabel(absl::Time due, Done done);
  void ListFirstPage(absl::Time due, Done done);
  // Of the full workload.
  void RenewToken(absl::Time due, Done done);
  void UseToken(absl::Time due, Done done);
  void UpdateSlice(absl::Time due, Done done);

  int64_t in_flight() const { return in_flight_; }
  // Until the next call, a client's writes count for the server that it uses now.
  void NoteServers();
  void CountNodesByServer();
  int64_t CountNotWatching() const;
  int64_t CountMissingEvents();
  void ForgetEvents();

 private:
  struct Node {
    ApiClient* client = nullptr;
    Reflector* pod_reflector = nullptr;
    Reflector* slice_reflector = nullptr;
    int64_t lease_version = 0;  // 0: unknown
  };
  struct Pod {
    PodId id;
    bool running = false;
    bool busy = false;
    std::string uid{};
    std::string token{};
    std::vector<Reflector*> config_reflectors{};  // its node's, for its Secret and its ConfigMap
  };
  // The object that was written, valid during the call; empty after a failure.
  using Written = std::function<void(std::string_view)>;

  static std::string PathIn(int app, std::string_view resource);
  ApiClient& AddClient(int number, const std::shared_ptr<net::TlsPolicy>& identity,
                       std::string_view user_agent);
  Reflector* AddReflector(ApiClient& client, Reflector::Subject subject);

  void Write(std::string_view operation, absl::Time due, ApiClient& client, std::string_view method,
             std::string target, std::string body, Written written);
  void List(std::string_view operation, absl::Time due, ApiClient& client, std::string target,
            int64_t expected_items, Done done);
  void PutLease(int index, absl::Time due, Done done);
  void CreateAndStart(Pod& pod, absl::Time due, Done done);
  void ExpectEvent(int node, std::string_view pod);
  // One of the first `among`.
  Pod* TakeIdlePod(int among, absl::Time due, const Done& done);
  absl::Status SetUpFullWorkload();
  int services() const { return std::min(options_.services, configured_apps()); }
  void RequestToken(Pod& pod, absl::Time due, Done done);
  void PostEvent(const Pod& pod, std::string_view reason);
  void RunContainers(Pod& pod, Done done);
  Node& NodeAt(int index) { return nodes_[static_cast<size_t>(index)]; }
  ApiClient& NextController();
  int Random(int bound) { return static_cast<int>(random_() % static_cast<uint64_t>(bound)); }

  const Executors executors_;
  const FleetOptions options_;
  const std::string variables_ = ExtraVariables(options_.extra_variables);
  std::vector<std::string> writes_by_server_, nodes_by_server_;  // names in the tally
  Tally tally_;
  std::vector<Node> nodes_;
  std::vector<Pod> pods_;
  std::vector<std::unique_ptr<ApiClient>> clients_;
  std::map<const ApiClient*, size_t> noted_servers_;
  std::vector<ApiClient*> controllers_;  // one for each server
  std::vector<ApiClient*> anonymous_;    // likewise, for the pods' requests
  std::vector<std::unique_ptr<Reflector>> reflectors_;
  std::vector<Reflector*> informers_;
  std::set<const Reflector*> unauthorized_;  // of pods whose successor has not been created
  std::mt19937_64 random_;
  int64_t in_flight_ = 0;
  int64_t sequence_ = 0;
  int64_t next_serial_ = 0;
  size_t next_controller_ = 0;
  int next_lease_ = 0;
  int next_status_ = 0;
  int next_slice_ = 0;
  bool pods_replaced_ = false;  // lists no longer have a known length
};

}  // namespace pintle::bench
