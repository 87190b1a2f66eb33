// ControlPlane: what kube-apiserver does in the background, as one list of tasks.
//
// Owner: KubeFace. Threads: any; the tasks run on Start's executor.
#pragma once

#include <functional>
#include <vector>

#include "server/kube/controlplane/availability.h"
#include "server/kube/controlplane/bootstrap.h"
#include "server/kube/controlplane/compactor.h"
#include "server/kube/controlplane/face_addresses.h"
#include "server/kube/controlplane/quota_keeper.h"
#include "server/kube/controlplane/task_runner.h"

namespace pintle::server::kube {

class ControlPlane {
 public:
  // `drop_outdated_pages`: frees the cached discovery and OpenAPI documents of deleted CRDs.
  ControlPlane(FaceContext& face, std::function<void()> drop_outdated_pages);

  // Once. The executor stops before this is destroyed.
  void Start(net::Executor& executor) { runner_.Start(executor); }
  // Checks the default objects and the Service default/kubernetes now.
  void RunSoon() { runner_.RunSoon(); }

  bool is_bootstrapped() const { return bootstrap_.done() || face_.options.is_read_only; }
  // `done` runs on the executor's thread; at once if it is bootstrapped.
  void EnsureBootstrapped(net::Executor& executor, Bootstrap::Finished done);
  // For each authorized resource request.
  void NoteApiUse();
  // After their files have changed.
  void Publish(PublishedCas cas);

  Availability& availability() { return availability_; }

 private:
  std::vector<Task> Tasks();
  // A store that no API request has reached is left alone: it may be used as an etcd only.
  Task OnceInUse(std::function<void(const RoundPtr&)> run);

  FaceContext& face_;
  const std::function<void()> drop_outdated_pages_;
  Compactor compactor_{face_.store, face_.options.compaction};
  Bootstrap bootstrap_{face_, compactor_};
  FaceAddresses addresses_{face_};
  QuotaKeeper quotas_{face_.store, face_.kinds, face_.options.now,
                      face_.options.workers.empty() ? nullptr : face_.options.workers.front()};
  Availability availability_{face_};
  TaskRunner runner_;
};

}  // namespace pintle::server::kube
