// Fleet: the nodes, pods and informers that the generator plays, and the requests that they send.
//
// Pod i runs on node i % nodes and belongs to app i / kReplicas. Nodes write with their own
// identities; pods are created, and informers run, as an administrator. Each operation picks its
// own target, records its latency from `due`, and then calls `done`. Thread: the executor's.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <random>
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
};

class Fleet {
 public:
  using Done = std::function<void()>;

  Fleet(net::Executor& executor, FleetOptions options);
  absl::Status IssueCertificates();

  int nodes() const { return options_.nodes; }
  int pods() const { return options_.nodes * options_.pods_per_node; }
  int namespaces() const { return pods() / (kReplicas * kAppsPerNamespace) + 1; }
  int reflectors() const { return static_cast<int>(reflectors_.size()); }
  Tally& tally() { return tally_; }

  // Loading, by index, in this order.
  void AddNamespace(int index, Done done);
  void AddNode(int index, Done done);
  void AddPod(int index, Done done);
  void StartReflector(int index, Done done);

  void RenewLease(absl::Time due, Done done);
  void PatchNodeStatus(absl::Time due, Done done);
  void PatchPodStatus(absl::Time due, Done done);
  // Three changes: a pod is deleted, and its successor is created and started.
  void ReplacePod(absl::Time due, Done done);
  void CreateUnscheduledPod(absl::Time due, Done done);
  void ListByNode(absl::Time due, Done done);
  void ListByLabel(absl::Time due, Done done);
  void ListFirstPage(absl::Time due, Done done);

  int64_t in_flight() const { return in_flight_; }
  int64_t CountNotWatching() const;
  int64_t CountMissingEvents();
  void ForgetEvents();

 private:
  struct Node {
    std::unique_ptr<ApiClient> client;
    int64_t lease_version = 0;  // 0: unknown
  };
  struct Pod {
    PodId id;
    bool running = false;
    bool busy = false;
  };
  // The resourceVersion that was written; 0 after a failure.
  using Written = std::function<void(int64_t)>;

  void Write(std::string_view operation, absl::Time due, ApiClient& client, std::string_view method,
             std::string target, std::string body, Written written);
  void List(std::string_view operation, absl::Time due, ApiClient& client, std::string target,
            int64_t expected_items, Done done);
  void PutLease(int index, absl::Time due, Done done);
  void CreateAndStart(Pod& pod, absl::Time due, Done done);
  void ExpectEvent(int node, int64_t resource_version);
  Pod* TakeIdlePod(absl::Time due, const Done& done);
  Node& NodeAt(int index) { return nodes_[static_cast<size_t>(index)]; }
  ApiClient& NextController();
  int Random(int bound) { return static_cast<int>(random_() % static_cast<uint64_t>(bound)); }

  net::Executor& executor_;
  const FleetOptions options_;
  const std::string variables_ = ExtraVariables(options_.extra_variables);
  std::vector<std::string> writes_by_server_;  // names in the tally, by a client's first server
  Tally tally_;
  std::vector<Node> nodes_;
  std::vector<Pod> pods_;
  std::vector<std::unique_ptr<ApiClient>> controllers_;  // one for each server
  std::vector<std::unique_ptr<ApiClient>> informers_;
  std::vector<std::unique_ptr<Reflector>> reflectors_;  // the nodes', then the informers'
  std::mt19937_64 random_;
  int64_t in_flight_ = 0;
  int64_t sequence_ = 0;
  int64_t next_serial_ = 0;
  size_t next_controller_ = 0;
  int next_lease_ = 0;
  int next_status_ = 0;
  bool pods_replaced_ = false;  // lists no longer have a known length
};

}  // namespace pintle::bench
